// The parts of the browser's storage that the whiteboard uses itself. See `storage.rs`.

const LIBRARY = "whiteboard-library";

/** @type {Map<string, FileSystemFileHandle>} The file that this person has chosen for each board. */
const chosen = new Map();

/** @returns {Promise<boolean>} */
export async function isPersistent() {
    return (await navigator.storage?.persisted().catch(() => false)) ?? false;
}

/** @param {string} id The room's id, which is a part of the names of its databases and locks. */
export async function deleteBoard(id) {
    const locks = await navigator.locks?.query();
    if (locks?.held?.some(({ name }) => name?.includes(id))) throw new Error("it is open in another tab");
    for (const { name } of await indexedDB.databases()) {
        if (!name?.includes(id)) continue;
        const request = indexedDB.deleteDatabase(name);
        // This page may still have a connection to a board that it has left. The browser goes on once that is closed.
        await Promise.race([result(request), new Promise((resolve) => (request.onblocked = resolve))]);
    }
}

/**
 * Stores the library if there is a text, and otherwise returns it.
 * @param {string} [text]
 * @returns {Promise<unknown>}
 */
export async function accessLibrary(text) {
    const opening = indexedDB.open(LIBRARY);
    opening.onupgradeneeded = () => opening.result.createObjectStore(LIBRARY);
    const database = await result(opening);
    const transaction = database.transaction(LIBRARY, "readwrite");
    const table = transaction.objectStore(LIBRARY);
    const request = text === undefined ? table.get(0) : table.put(text, 0);
    database.close();
    return new Promise((resolve, reject) => {
        transaction.oncomplete = () => resolve(request.result);
        transaction.onabort = () => reject(transaction.error);
    });
}

/**
 * Writes a board to its file. Returns that file's name, `null` if the person has cancelled, and nothing without a file.
 * @param {string} board
 * @param {Uint8Array<ArrayBuffer>} bytes
 * @param {string} [suggestedName] Asks for another file first, if the browser can.
 * @returns {Promise<string | null | undefined>}
 */
export async function saveBoard(board, bytes, suggestedName) {
    if (suggestedName && "showSaveFilePicker" in window && typeof window.showSaveFilePicker === "function") {
        try {
            chosen.set(board, await window.showSaveFilePicker({ suggestedName }));
        } catch (error) {
            return error instanceof DOMException && error.name === "AbortError" ? null : undefined;
        }
    }
    const file = chosen.get(board);
    const stream = await file?.createWritable();
    await stream?.write(bytes);
    await stream?.close();
    return file?.name;
}

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
function result(request) {
    return new Promise((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(request.error);
    });
}
