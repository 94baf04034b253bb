// How pages connect: without a signaling server, at a second address, and through a relay.

import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { Board, Host, Native, agreed, chromium, firefox, folder, strokes, cleanUp, until } from "./lab.mjs";
import { relay } from "./relay.mjs";

afterEach(cleanUp);
after(cleanUp);

/** Longer than the silence after which a node considers a link lost. */
const SILENCE_MS = 12_000;

/** Keeps the connections of a page in `window.connections`, so that a test can close them. */
const keepConnections = (page) =>
    page.evaluateOnNewDocument(() => {
        window.connections = [];
        window.RTCPeerConnection = class extends RTCPeerConnection {
            constructor(...settings) {
                super(...settings);
                window.connections.push(this);
            }
        };
    });

/** Closes the page's connections, newest first, until a board misses a peer. Bulk data connections don't count. */
async function cut(board, boards) {
    const isMissing = async () => {
        const all = await Promise.all(boards.map((one) => one.status()));
        return all.some(({ peers }) => peers.length < boards.length - 1);
    };
    // The page replaces closed connections. The new ones stay open.
    await board.page.evaluate(() => {
        window.established = window.connections.filter(({ connectionState }) => connectionState === "connected");
    });
    for (let missing = false; !missing; ) {
        const left = await board.page.evaluate(() => (window.established.pop()?.close(), window.established.length));
        assert.ok(left > 0, "a peer is missed before the last connection is closed");
        const deadline = Date.now() + SILENCE_MS;
        await until("a missing peer", async () => (missing = await isMissing()) || Date.now() > deadline);
    }
}

test("two pages reconnect through a third peer while the signaling server is down", async () => {
    const host = await Host.start();
    const native = Native.start(["--headless", "--data", await folder(), "--signal", host.url.replace("http", "ws")]);
    const link = await native.link();
    const visit = (browser) => Board.open(browser, link, { prepare: keepConnections });
    const [first, second] = [await visit(await chromium()), await visit(await firefox())];
    const boards = [first, second, native];
    const isComplete = (status) => status.peers.length === 2 && status.voters.length === 3;
    for (const board of boards) await board.wait("both peers", isComplete);

    await host.kill();
    await cut(first, boards);
    for (const board of boards) await board.wait("both peers again", isComplete);
    await first.draw(strokes(0, 3));
    await agreed(3, first, second, native);
});

test("a page joins at the room's second address when the first is down", async () => {
    const first = await Host.start([], { some: strokes(0, 10) });
    const second = await Host.start();
    const socket = (host) => host.url.replace("http", "ws");
    const native = Native.start([
        "--headless", "--data", await folder(), "--draw", first.file("some"),
        "--signal", socket(first), "--signal", socket(second),
    ]);
    const link = await native.link();
    await first.kill();
    // The page itself comes from a different server, which doesn't know the room.
    const pages = await Host.start();
    const page = await Board.open(await chromium(), `${pages.url}/${new URL(link).hash}`);
    await page.wait("two voters", (status) => status.voters.length === 2);
    await agreed(10, page, native);
});

test("pages that hide their addresses connect through a relay, and their status says so", async () => {
    const through = await relay();
    const host = await Host.start([...through.host, "--relay-connections", "0"], { some: strokes(0, 10) });
    const hidden = { query: "&relay-only" };
    const first = await Board.open(await chromium(), host.url, { query: "&relay-only&draw=/strokes/some.json" });
    // Firefox ignores relays on loopback without this preference.
    const second = await Board.open(await firefox({ "media.peerconnection.ice.loopback": true }), await first.link(), hidden);
    const relayed = (status) => status.peers.length === 1 && status.relayed.length === 1;
    await first.wait("a relayed peer", relayed);
    await second.wait("a relayed peer", relayed);
    await agreed(10, first, second);
});
