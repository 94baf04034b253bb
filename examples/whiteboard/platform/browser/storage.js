// The parts of the browser's storage that the whiteboard uses itself. See `storage.rs`.

const LIBRARY = "whiteboard-library";

/**
 * The file that this person has chosen for each board, and when it was saved last.
 * @type {Map<string, { file: FileSystemFileHandle, time?: number }>}
 */
const chosen = new Map();

/** @returns {Promise<boolean>} */
export async function isPersistent() {
    return (await navigator.storage?.persisted().catch(() => false)) ?? false;
}

/** @returns {Promise<(string | undefined)[]>} */
export async function databaseNames() {
    return (await indexedDB.databases()).map(({ name }) => name);
}

/** @param {string} name */
export async function deleteDatabase(name) {
    await result(indexedDB.deleteDatabase(name));
}

/**
 * Returns the stored library. If that is `before`, this also replaces it.
 * @param {string} [before]
 * @param {string} [after]
 * @returns {Promise<unknown>}
 */
export async function accessLibrary(before, after) {
    const opening = indexedDB.open(LIBRARY);
    opening.onupgradeneeded = () => opening.result.createObjectStore(LIBRARY);
    const database = await result(opening);
    const transaction = database.transaction(LIBRARY, "readwrite");
    const table = transaction.objectStore(LIBRARY);
    const request = table.get(0);
    request.onsuccess = () => (request.result ?? "") === before && table.put(after, 0);
    database.close();
    return new Promise((resolve, reject) => {
        transaction.oncomplete = () => resolve(request.result);
        transaction.onabort = () => reject(transaction.error);
    });
}

/**
 * Writes a board to its file. Returns that file's name, `null` if the person has cancelled, and nothing without a file
 * or if another program has changed it.
 * @param {string} board
 * @param {Uint8Array<ArrayBuffer>} bytes
 * @param {string} [suggestedName] Asks for another file first, if the browser can.
 * @returns {Promise<string | null | undefined>}
 */
export async function saveBoard(board, bytes, suggestedName) {
    if (suggestedName && "showSaveFilePicker" in window && typeof window.showSaveFilePicker === "function") {
        try {
            chosen.set(board, { file: await window.showSaveFilePicker({ suggestedName }) });
        } catch (error) {
            return error instanceof DOMException && error.name === "AbortError" ? null : undefined;
        }
    }
    const { file, time } = chosen.get(board) ?? {};
    const changedAt = async () => (await file?.getFile().catch(() => undefined))?.lastModified;
    if (!file || (time !== undefined && time !== (await changedAt()))) return undefined;
    const stream = await file.createWritable();
    await stream.write(bytes);
    await stream.close();
    chosen.set(board, { file, time: await changedAt() });
    return file.name;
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
