// Browsers that lack a feature the whiteboard uses: the whiteboard says what to do, and works as well as it can.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Board, Host, Native, agreed, chromium, cleanUp, firefox, folder, strokes } from "./lab.mjs";
import { failure, notice } from "./messages.mjs";

afterEach(cleanUp);

/** How to disable each feature: with a browser setting if there is one, otherwise with a script. */
const WITHOUT = {
    webGl: { chromium: { args: ["--disable-3d-apis"] }, firefox: { settings: { "webgl.disabled": true } } },
    webAssembly: { chromium: remove("WebAssembly"), firefox: { settings: { "javascript.options.wasm": false } } },
    webRtc: {
        chromium: remove("RTCPeerConnection"),
        firefox: { settings: { "media.peerconnection.enabled": false } },
    },
    storage: {
        "chromium with a failing database": { prepare: (page) => page.evaluateOnNewDocument(failToOpen) },
        "chromium without a database": remove("indexedDB"),
        "firefox that blocks site data": { settings: { "network.cookie.cookieBehavior": 2 } },
    },
};

/** Opens a board in a browser without a feature. */
async function open(browser, { args, settings, prepare }, url) {
    const started = browser.startsWith("chromium") ? await chromium({ args }) : await firefox(settings);
    return Board.open(started, url, { prepare });
}

/** Removes a global from a page before it loads. */
function remove(name) {
    const script = (name) => {
        delete window[name];
        // Properties inherited from the window's prototype remain, so they are hidden.
        if (name in window) Object.defineProperty(window, name, { value: undefined });
    };
    return { prepare: (page) => page.evaluateOnNewDocument(script, name) };
}

/** Runs in the page and fails the way browsers do when a site isn't allowed to store data. */
function failToOpen() {
    IDBFactory.prototype.open = () => {
        throw new DOMException("The operation is insecure.", "SecurityError");
    };
}

for (const [name, how] of Object.entries(WITHOUT.webGl)) {
    test(`${name}: without WebGL, the page says what to turn on`, async () => {
        const host = await Host.start();
        const { reason, text } = await failure(await open(name, how, host.url));
        assert.equal(reason, "no-webgl");
        assert.match(text, /hardware acceleration/);
    });
}

for (const [name, how] of Object.entries(WITHOUT.webAssembly)) {
    test(`${name}: without WebAssembly, the page says to update the browser`, async () => {
        const host = await Host.start();
        const { reason, text } = await failure(await open(name, how, host.url));
        assert.equal(reason, "no-webassembly");
        assert.match(text, /Update the browser/);
    });
}

for (const [name, how] of Object.entries(WITHOUT.webRtc)) {
    test(`${name}: without WebRTC, a person can draw alone, is told the reason, and keeps the board`, async () => {
        const host = await Host.start();
        const board = await open(name, how, host.url);
        assert.match(await notice(board), /WebRTC is blocked/);
        await board.wait("a leader", (status) => status.role === "leader");
        await board.drawLine(200);
        const { node } = await board.wait("a stroke", (status) => status.strokes === 1 && status.pending === 0);
        await board.page.reload();
        const again = await board.wait("the stroke", (status) => status.strokes === 1);
        assert.equal(again.node, node);
    });
}

test("a page without WebRTC joins a board through the host's relay", async () => {
    const host = await Host.start([], { one: strokes(0, 1) });
    const server = ["--signal", host.url.replace("http", "ws"), "--draw", host.file("one")];
    const native = Native.start(["--headless", "--data", await folder(), ...server]);
    const page = await open("chromium", WITHOUT.webRtc.chromium, await native.link());
    await agreed(1, native, page);
    assert.deepEqual(Object.values((await page.status()).routes), ["relay"]);
});

test("without a relay, a page without WebRTC can't join a board, and doesn't disturb the room", async () => {
    const host = await Host.start(["--relay-connections", "0"], { one: strokes(0, 1) });
    const server = ["--signal", host.url.replace("http", "ws"), "--draw", host.file("one")];
    const native = Native.start(["--headless", "--data", await folder(), ...server]);
    const link = await native.link();
    const alone = await open("chromium", WITHOUT.webRtc.chromium, link);
    await alone.wait("a node", (status) => status.role === "waiting");
    // The room would have heard from the waiting page before it hears from this one.
    const other = await Board.open(await chromium(), link);
    await agreed(1, native, other);
    assert.equal(await alone.page.$eval("#failure", (card) => card.hidden), true);
    assert.equal((await alone.status()).role, "waiting");
});

for (const [name, how] of Object.entries(WITHOUT.storage)) {
    test(`${name}: a person can draw, is told that nothing is stored, and the other peers store it`, async () => {
        const host = await Host.start();
        const board = await open(name, how, host.url);
        const text = await notice(board);
        assert.match(text, /only in this tab/);
        assert.match(text, /it is lost/);
        assert.match(text, /allow the site to store data/);
        await board.wait("a leader", (status) => status.role === "leader");
        const native = Native.start(["--headless", "--data", await folder(), await board.link()]);
        await native.wait("two voters", (status) => status.voters.length === 2);
        await board.drawLine(200);
        await native.wait("the stroke", (status) => status.strokes === 1);
    });
}

test("without free space, a person can draw, and the page says that nothing is stored", async () => {
    const host = await Host.start();
    const prepare = async (page) => {
        const session = await page.createCDPSession();
        await session.send("Storage.overrideQuotaForOrigin", { origin: host.url, quotaSize: 1 });
    };
    const board = await Board.open(await chromium(), host.url, { prepare });
    const text = await notice(board);
    assert.match(text, /only in this tab/);
    assert.match(text, /Free some space/);
    await board.wait("a leader", (status) => status.role === "leader");
    await board.drawLine(200);
    await board.wait("a stroke", (status) => status.strokes === 1 && status.pending === 0);
});
