// Measures how long a guest takes to load pictures between two homes, beside plain TCP.
// `.ci/homes --bench [OTHER_WHITEBOARD]` runs it, and docs/benchmarks.md explains it.

import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { deflateSync, gzipSync } from "node:zlib";
import { Internet, becomes } from "../../tests/browser/homes/network.mjs";
import { cleanUp, folder } from "../../tests/browser/lab.mjs";
import { Table } from "../browser/table.mjs";

/** @typedef {{blobs: {held: number}}} Status */

const { QUORUM_WHITEBOARD = "", QUORUM_LOSSES = "0 1 5", QUORUM_ROUTES = "all webrtc relay", QUORUM_TCP = "" } = process.env;
const [PICTURES, SIDE] = [8, 500];

/**
 * Writes a PNG of noise, which takes a megabyte.
 * @returns {Promise<string>}
 */
async function picture() {
    /** @type {(value: number) => Buffer} */
    const number = (value) => Buffer.from(value.toString(16).padStart(8, "0"), "hex");
    /** @type {(name: string, ...parts: Buffer[]) => Buffer} */
    const chunk = (name, ...parts) => {
        const body = Buffer.concat([Buffer.from(name), ...parts]);
        // gzip's trailer has the same checksum.
        return Buffer.concat([number(body.length - 4), body, gzipSync(body).subarray(-8, -4).reverse()]);
    };
    const rows = Buffer.concat(Array.from({ length: SIDE }, () => randomBytes(1 + 4 * SIDE).fill(0, 0, 1)));
    const header = chunk("IHDR", number(SIDE), number(SIDE), Buffer.from([8, 6, 0, 0, 0]));
    const path = join(await folder(), "noise.png");
    await writeFile(path, [Buffer.from("89504e470d0a1a0a", "hex"), header, chunk("IDAT", deflateSync(rows)), chunk("IEND")]);
    return path;
}

/**
 * Returns the seconds from the start of a guest until it has all pictures.
 * @param {Internet} internet
 * @param {string} whiteboard
 * @param {string} routes
 * @returns {Promise<number>}
 */
async function load(internet, whiteboard, routes) {
    const host = await (await internet.server()).host(...(routes === "webrtc" ? ["--relay-connections", "0"] : []));
    const pictures = (await Promise.all(Array.from({ length: PICTURES }, picture))).flatMap((path) => ["--paste", path]);
    const owner = await (await internet.device("ordinary")).whiteboardOf(whiteboard, "--signal", host.url, ...pictures);
    /** @type {(status: Status) => boolean} */
    const hasAll = (status) => status.blobs.held === PICTURES;
    await becomes(owner, "the pictures", hasAll);
    const [device, link, start] = [await internet.device("ordinary"), await owner.link(), performance.now()];
    await becomes(await device.whiteboardOf(whiteboard, link, ...(routes === "relay" ? ["--no-webrtc"] : [])), "the pictures", hasAll);
    return (performance.now() - start) / 1_000;
}

/**
 * Returns the seconds that the same number of bytes take over TCP.
 * @param {Internet} internet
 * @returns {Promise<number>}
 */
async function loadPlainly(internet) {
    const server = await internet.server();
    const serve = `net.createServer((it) => it.end(Buffer.alloc(${PICTURES * SIDE * SIDE * 4}))).listen(80, () => console.log("ready"))`;
    await server.start("node", "-e", serve).until("its start", String);
    const read = `const start = Date.now(); net.connect(80, "${server.address}").resume().on("end", () => console.log(Date.now() - start))`;
    return (await (await internet.device("ordinary")).start("node", "-e", read).until("the bytes", Number)) / 1_000;
}

const table = new Table();
for (const percent of QUORUM_LOSSES.split(" ")) {
    const internet = () => new Internet({ bytesPerSecond: 2_500_000, loss: Number(percent) / 100, tcp: QUORUM_TCP });
    table.heading(`8 MB over 20 Mbit/s at ${percent} % loss`);
    const plain = await loadPlainly(internet()).finally(cleanUp);
    table.row("TCP", `${plain.toFixed(1)} s`);
    for (const routes of QUORUM_ROUTES.split(" ")) {
        for (const [index, whiteboard] of [QUORUM_WHITEBOARD, ...process.argv.slice(2)].entries()) {
            await table.measure(
                `${routes}, ${index ? whiteboard : "this build"}`,
                () => load(internet(), whiteboard, routes).finally(cleanUp),
                (/** @type {number} */ value) => ({ value, text: `${value.toFixed(1)} s, ratio ${(plain / value).toFixed(2)}` }),
            );
        }
    }
}
