// Fetches the converter for PDF documents, and runs it in a worker.

const SCRIPT = `onmessage = async ({ data: { address, file } }) => {
    let converter;
    try {
        converter = await import(address);
        await converter.default({ module_or_path: new URL("worker_bg.wasm", address) });
    } catch {
        return postMessage({ isMissing: true });
    }
    try {
        postMessage({ answer: converter.answer(file) });
    } catch {
        postMessage({});
    }
};`;

/**
 * Returns the converter's answer, or nothing if it crashes or takes too long. Fails if it can't be loaded.
 * @param {Uint8Array} file
 * @param {number} timeMaxMs
 * @returns {Promise<string | undefined>}
 */
export async function convert(file, timeMaxMs) {
    const address = new URL(`${document.body.dataset.files}/worker.js`, location.href).href;
    const script = URL.createObjectURL(new Blob([SCRIPT], { type: "text/javascript" }));
    const worker = new Worker(script, { type: "module" });
    let timer = 0;
    try {
        return await new Promise((resolve, reject) => {
            timer = window.setTimeout(resolve, timeMaxMs);
            worker.onmessage = ({ data }) => (data.isMissing ? reject(new Error(address)) : resolve(data.answer));
            worker.onerror = (event) => {
                event.preventDefault();
                reject(new Error(event.message));
            };
            worker.postMessage({ address, file }, [file.buffer]);
        });
    } finally {
        clearTimeout(timer);
        worker.terminate();
        URL.revokeObjectURL(script);
    }
}
