// Sends a tester's files while they grow. File 0 has the reports, and the others are recordings.

const PART_BYTES = 256 * 1024;
/** Browsers finish 64 KiB of requests after their page is gone. */
const LAST_PART_BYTES = 30_000;
/** A file ends if this much of it is waiting. */
const WAITING_BYTES_MAX = 96 * 1024 * 1024;
export const TEXT_CHARS_MAX = 2_000;
/** The number of reports of each kind. */
const REPORTS_MAX = 200;
/** Tunnels count requests, so only these reports are sent at once. */
const URGENT = ["note", "panic", "failure"];
const INTERVAL_MS = 10_000;
const TIMEOUT_MS = 60_000;

/** @typedef {{ sent: number, due: number, length: number, waiting: Uint8Array<ArrayBuffer>[], isBusy?: boolean, isOver?: boolean }} File */

export class Uploads {
    /** @type {File[]} */
    #files = [];
    /** @type {Record<string, number>} */
    #counts = {};
    #url = "";
    #isStopped = false;
    #onRefusal;

    /** @param {(status: number) => void} onRefusal */
    constructor(onRefusal) {
        this.#onRefusal = onRefusal;
        this.addFile();
    }

    /**
     * Nothing leaves the page before this call.
     * @param {string} token
     */
    start(token) {
        this.#url = `playtest/${token}/${crypto.getRandomValues(new BigUint64Array(1))[0]}`;
        this.#flush();
        setInterval(() => this.#flush(), INTERVAL_MS);
        // A phone may end a hidden page without another event.
        document.addEventListener("visibilitychange", () => this.#flush());
        addEventListener("pagehide", () => this.#files.forEach((file) => this.#post(file, true)));
    }

    stop() {
        this.#isStopped = true;
        this.#files.forEach(end);
    }

    addFile() {
        return this.#files.push({ sent: 0, due: 0, length: 0, waiting: [], isOver: this.#isStopped }) - 1;
    }

    /**
     * Returns whether the file takes these bytes.
     * @param {number} number
     * @param {Uint8Array} bytes
     */
    append(number, bytes) {
        const file = this.#files[number];
        if (file.isOver || file.length - file.sent + bytes.length > WAITING_BYTES_MAX) return false;
        for (let at = 0; at < bytes.length; at += LAST_PART_BYTES) file.waiting.push(bytes.slice(at, at + LAST_PART_BYTES));
        file.length += bytes.length;
        return true;
    }

    /** Returns this moment: the length of the latest recording. */
    mark() {
        const recording = this.#files.length - 1;
        return { seconds: Math.floor(performance.now() / 1000), recording, bytes: this.#files[recording].length };
    }

    /**
     * @param {string} kind
     * @param {string} whole
     */
    report(kind, whole, at = this.mark()) {
        this.#counts[kind] = (this.#counts[kind] ?? 0) + 1;
        if (this.#counts[kind] > REPORTS_MAX) return;
        // Half of an emoji would make the line unreadable.
        const text = whole.slice(0, TEXT_CHARS_MAX).replace(/\p{Surrogate}/gu, "");
        this.append(0, new TextEncoder().encode(`${JSON.stringify({ kind, text, at })}\n`));
        if (URGENT.includes(kind)) this.#flush();
    }

    /** Sends all that has been written so far. */
    #flush() {
        if (!this.#url) return;
        for (const file of this.#files) {
            file.due = file.length;
            this.#send(file);
        }
    }

    /** @param {File} file */
    async #send(file) {
        if (file.isBusy) return;
        file.isBusy = true;
        const { status, chunks, bytes } = await this.#post(file, false);
        file.isBusy = false;
        if (status === 204) {
            file.waiting.splice(0, chunks);
            file.sent += bytes;
            if (file.sent < file.due) this.#send(file);
        } else if ([403, 409, 413].includes(status)) {
            end(file);
            this.#onRefusal(status);
        }
    }

    /**
     * Posts the first of the waiting bytes. The server skips what it has already.
     * @param {File} file
     * @param {boolean} keepalive
     */
    async #post(file, keepalive) {
        const body = new Uint8Array(Math.min(keepalive ? LAST_PART_BYTES : PART_BYTES, file.length - file.sent));
        let [chunks, bytes] = [0, 0];
        for (const chunk of file.waiting) {
            if (bytes + chunk.length > body.length) break;
            body.set(chunk, bytes);
            [chunks, bytes] = [chunks + 1, bytes + chunk.length];
        }
        if (bytes === 0) return { status: 0, chunks, bytes };
        const options = { method: "POST", body: body.subarray(0, bytes), keepalive, signal: AbortSignal.timeout(TIMEOUT_MS) };
        const answer = await fetch(`${this.#url}/${this.#files.indexOf(file)}/${file.sent}`, options).catch(() => null);
        return { status: answer?.status ?? 0, chunks, bytes };
    }
}

/** @param {File} file */
function end(file) {
    Object.assign(file, { isOver: true, waiting: [] });
}
