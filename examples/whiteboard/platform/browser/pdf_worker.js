// Fetches the reader for PDF documents, and runs it in workers.

const SCRIPT = `let reader;
onmessage = async ({ data: { address, request } }) => {
    try {
        reader ??= await import(address);
        await reader.default({ module_or_path: new URL("worker_bg.wasm", address) });
    } catch {
        return postMessage({ isMissing: true });
    }
    try {
        const answer = reader.answer(request);
        postMessage({ answer }, [answer.buffer]);
    } catch {
        postMessage({});
    }
};`;

/** @type {Map<number, Worker>} */
const workers = new Map();
let started = 0;
let script = "";

/** @returns {number} The new worker's number. */
export function startReader() {
    script ||= URL.createObjectURL(new Blob([SCRIPT], { type: "text/javascript" }));
    started += 1;
    workers.set(started, new Worker(script, { type: "module" }));
    return started;
}

/**
 * Returns the reader's answer, or nothing if it crashes or takes too long. Fails if it can't be loaded.
 * @param {number} number
 * @param {Uint8Array} request
 * @param {number} timeMaxMs
 * @returns {Promise<Uint8Array | undefined>}
 */
export async function askReader(number, request, timeMaxMs) {
    const address = new URL(`${document.body.dataset.files}/worker.js`, location.href).href;
    const worker = workers.get(number);
    if (!worker) return undefined;
    let timer = 0;
    try {
        return await new Promise((resolve, reject) => {
            timer = window.setTimeout(resolve, timeMaxMs);
            worker.onmessage = ({ data }) => (data.isMissing ? reject(new Error(address)) : resolve(data.answer));
            worker.onerror = (event) => {
                event.preventDefault();
                reject(new Error(event.message));
            };
            worker.postMessage({ address, request }, [request.buffer]);
        });
    } finally {
        clearTimeout(timer);
    }
}

/** @param {number} number */
export function stopReader(number) {
    workers.get(number)?.terminate();
    workers.delete(number);
}
