// Failures say what happened and what to do, and no data is lost.

import assert from "node:assert/strict";
import { readFile, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import {
    Board, Host, Native, agreed, chromium, cleanUp, folder, replaceFile, strokes, until,
} from "./lab.mjs";
import { failure } from "./messages.mjs";

afterEach(cleanUp);

test("an incomplete link is reported, and the page says what to do", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), `${host.url}/#q6.broken`);
    const { reason, text } = await failure(board);
    assert.equal(reason, "link");
    assert.match(text, /mistyped/);
    assert.match(text, /copy the whole link/);
    assert.match(text, /Start a new board/);
    await board.page.click("#reload");
    await board.wait("a new board", (status) => status.role === "leader");
});

test("a link from another version is reported, and the page says what to do", async () => {
    const host = await Host.start();
    const browser = await chromium();
    const current = await Board.open(browser, host.url);
    const link = await current.link();
    const board = await Board.open(browser, link.replace("#q6.", "#q2."));
    const { text } = await failure(board);
    assert.match(text, /older version/);
    assert.match(text, /sent it for a new one/);
    assert.ok(!board.logs.some((line) => line.includes("panicked")), "nothing panics");
});

test("a full server turns newcomers away, says so, and lets them in once a place is free", async () => {
    const host = await Host.start(["--connections-per-address", "2"]);
    const browser = await chromium();
    const first = await Board.open(browser, host.url);
    const link = await first.link();
    await first.wait("the signaling server", (status) => status.rendezvous === "connected");
    const second = await Board.open(browser, link);
    const native = Native.start(["--headless", "--data", await folder(), link]);
    await native.wait("a full server", (status) => status.rendezvous === "full");
    await second.wait("a full server", (status) => status.rendezvous === "full");
    await native.kill();
    await first.page.close();
    await second.wait("a free place", (status) => status.rendezvous === "connected");
});

test("a page that can't open more connections keeps the ones it has", async () => {
    const host = await Host.start();
    const prepare = (page) => page.evaluateOnNewDocument(() => {
        window.RTCPeerConnection = class extends RTCPeerConnection {
            constructor(...settings) {
                super(...settings);
                if (!window.exhausted) return;
                window.refused = true;
                throw new DOMException("Cannot create so many PeerConnections", "UnknownError");
            }
        };
    });
    const board = await Board.open(await chromium(), host.url, { prepare });
    const native = Native.start(["--headless", "--data", await folder(), await board.link()]);
    await board.wait("two voters", (status) => status.voters.length === 2);
    await board.page.evaluate(() => (window.exhausted = true));
    Native.start(["--headless", "--data", await folder(), await board.link()]);
    await until("a refused connection", () => board.page.evaluate(() => window.refused));
    await board.drawLine(200);
    await agreed(1, board, native);
    assert.equal(await board.page.$eval("#failure", (card) => card.hidden), true);
});

test("a damaged store is reported, and left unchanged", async () => {
    const host = await Host.start();
    const browser = await chromium();
    const board = await Board.open(browser, host.url);
    await board.wait("its board", (status) => status.role === "leader");
    const link = await board.link();
    await board.page.close();
    // A page with the same origin, but without the app.
    const editor = await browser.newPage();
    await editor.goto(`${host.url}/config.json`);
    const damaged = await editor.evaluate(records, [7, 7, 7]);
    const { text } = await failure(await Board.open(browser, link));
    assert.match(text, /damaged/);
    assert.match(text, /open its link in another browser/);
    assert.deepEqual(await editor.evaluate(records), damaged);

    /** Runs in a page. Returns the store's records. If `bytes` is given, overwrites each of them first. */
    async function records(bytes) {
        // The board's pictures are in a database of their own.
        const { name } = (await indexedDB.databases()).find(({ name }) => !name.includes("/blobs/"));
        const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
        const database = await done(indexedDB.open(name));
        const table = database.transaction("meta", "readwrite").objectStore("meta");
        for (const key of bytes ? await done(table.getAllKeys()) : []) await done(table.put(new Uint8Array(bytes), key));
        const records = (await done(table.getAll())).map((record) => [...record]);
        database.close();
        return records;
    }
});

test("an incomplete or missing module is reported", async () => {
    const host = await Host.start();
    const browser = await chromium();
    const truncate = async (file) => replaceFile(file, (await readFile(file)).subarray(0, 500_000));
    for (const [name, damage] of Object.entries({ truncate, rm })) {
        const files = await readdir(host.folder, { recursive: true });
        const isModule = (file) => /^whiteboard.*\.wasm/.test(file.split("/").at(-1));
        for (const file of files.filter(isModule)) await damage(join(host.folder, file));
        // A separate context has an empty cache.
        const board = await Board.open(await browser.createBrowserContext(), host.url);
        const { reason, text } = await failure(board);
        assert.equal(reason, "incomplete", name);
        assert.match(text, /Check your internet connection, then reload/, name);
    }
});

test("a connection that is lost while the page loads is reported, and reloading works", async () => {
    const host = await Host.start();
    const browser = await chromium();
    const page = await browser.newPage();
    const board = new Board(page);
    await page.setRequestInterception(true);
    let offline = true;
    page.on("request", (request) => {
        if (offline && request.url().endsWith(".wasm")) request.abort("connectionreset");
        else request.continue();
    });
    await board.go(host.url);
    assert.equal((await failure(board)).reason, "incomplete");
    offline = false;
    await page.click("#reload");
    await board.wait("a leader", (status) => status.role === "leader");
});

test("a page that loses its graphics says so, and reloading brings the board back", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url);
    await board.wait("a leader", (status) => status.role === "leader");
    await board.drawLine(200);
    await board.wait("a stroke", (status) => status.strokes === 1 && status.pending === 0);
    const lose = (canvas) => canvas.getContext("webgl2").getExtension("WEBGL_lose_context").loseContext();
    await board.page.$eval("#board", lose);
    const { reason, text } = await failure(board);
    assert.equal(reason, "graphics-lost");
    assert.match(text, /Reload the page/);
    await board.page.click("#reload");
    await board.wait("the stroke", (status) => status.strokes === 1 && status.role === "leader");
});

test("a page whose storage is full stops, and the other peers continue with every committed stroke", async () => {
    const host = await Host.start();
    const browser = await chromium();
    const board = await Board.open(browser, host.url);
    await board.wait("a leader", (status) => status.role === "leader");
    const native = Native.start(["--headless", "--data", await folder(), await board.link()]);
    const third = Native.start(["--headless", "--data", await folder(), await board.link()]);
    await third.wait("three voters", (status) => status.voters.length === 3);
    await board.drawLine(200);
    await board.draw(strokes(2, 40));
    const committed = await board.wait("all strokes", (status) => status.strokes === 41 && status.pending === 0);
    const session = await board.page.createCDPSession();
    await session.send("Storage.overrideQuotaForOrigin", { origin: host.url, quotaSize: 1_000 });
    // Browsers take a while to update their count of the storage a site uses.
    let shown = committed.strokes;
    await until("full storage", async () => {
        for (const peer of [board, native, third]) shown = Math.max(shown, (await peer.status()).strokes);
        const full = await board.page.$eval("#failure", (card) => !card.hidden);
        if (!full) await board.draw(strokes(1, 100)).catch(() => {});
        return full;
    });
    assert.match((await failure(board)).text, /no space is left/i);
    const leadsWithoutPage = (status) => status.role === "leader" && !status.peers.includes(committed.node);
    await Promise.any([native, third].map((peer) => peer.wait("a new leader", leadsWithoutPage)));
    shown = Math.max(shown, (await board.status()).strokes);
    await until(`the same board with all ${shown} committed strokes`, async () => {
        const [one, other] = [await native.status(), await third.status()];
        return one.strokes >= shown && one.digest === other.digest;
    });
});

test("connected pages continue without their server", async () => {
    const host = await Host.start();
    const first = await Board.open(await chromium(), host.url);
    await first.wait("a leader", (status) => status.role === "leader");
    const second = await Board.open(await chromium(), await first.link());
    await second.wait("two voters", (status) => status.voters.length === 2 && status.peers.length === 1);
    await host.kill();
    await first.drawLine(200);
    await second.wait("a stroke", (status) => status.strokes === 1);
    await second.drawLine(260);
    await first.wait("another stroke", (status) => status.strokes === 2 && status.pending === 0);
});

test("a page waits for a board that nobody has open, and joins once somebody opens it", async () => {
    const host = await Host.start([], { one: strokes(0, 1) });
    const data = await folder();
    const before = Native.start(["--headless", "--data", data, "--listen", "127.0.0.1:0", "--draw", host.file("one")]);
    const link = await before.link();
    await before.wait("its stroke", (status) => status.strokes === 1 && status.pending === 0);
    await before.kill();
    const board = await Board.open(await chromium(), `${host.url}/${new URL(link).hash}`);
    const waiting = await board.wait("a node", (status) => status.node !== null);
    assert.deepEqual([waiting.role, waiting.voters, waiting.strokes], ["waiting", [], 0]);
    Native.start(["--headless", "--data", data]);
    await board.wait("the board", (status) => status.strokes === 1 && status.voters.includes(waiting.node));
});

test("a page asks again for settings that fail to arrive, and opens no board without them", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const failing = (count) => (page) =>
        page.evaluateOnNewDocument((left) => {
            const real = globalThis.fetch;
            globalThis.fetch = async (...args) => (`${args[0]}`.endsWith("config.json") && left-- > 0 ? new Response("", { status: 503 }) : real(...args));
        }, count);
    assert.match((await failure(await Board.open(browser, host.url, { prepare: failing(9) }))).text, /settings can't be fetched/);
    await (await Board.open(browser, host.url, { prepare: failing(2) })).link();
});
