// WebRTC connections that are slow, abandoned or numerous.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Board, Host, Native, agreed, chromium, cleanUp, folder, onCleanUp, until } from "../lab.mjs";
import { all, assertNoPanic, countRoutes, drawing, peer, signalOf } from "./site.mjs";

afterEach(cleanUp);

/** The types of DTLS records. */
const [HANDSHAKE, DATA] = [22, 23];

const hasDirect = (count) => (status) => countRoutes(status, "direct") === count;

/** Drops one type of record, while connectivity checks still pass. Returns the function that ends this. */
function drop(type) {
    execFileSync("nft", [`table inet stall { chain input { type filter hook input priority 0; meta l4proto udp @th,64,8 ${type} counter drop; }; }`]);
    return onCleanUp(async () => execFileSync("nft", ["flush ruleset"]));
}

/** Waits until handshakes have stalled, and these native peers have closed all sockets that they then had for WebRTC. */
async function attemptsEnd(peers) {
    const run = (program, ...args) => execFileSync(program, args, { encoding: "utf8" });
    const sockets = ({ child }) => {
        const own = run("ss", "-Huanpe", "sport != 5353").split("\n").filter((line) => line.includes(`pid=${child.pid},`));
        return own.map((line) => line.match(/ino:\d+/)[0]);
    };
    const hasStalled = () => /packets [1-9]/.test(run("nft", "list ruleset")) && peers.every((it) => sockets(it).length > 0);
    await until("a stalled handshake", hasStalled);
    const stalled = peers.flatMap(sockets);
    await until("its end", () => !peers.flatMap(sockets).some((socket) => stalled.includes(socket)), () => run("ss", "-uanpe"));
}

/** Starts a proxy that passes on the host's messages late, by its current `ms`. */
async function delayed(host, ms) {
    const line = { ms };
    const proxy = createServer((client) => {
        const server = connect(new URL(host.url).port, "127.0.0.1");
        let written;
        client.pipe(server).on("data", (bytes) => {
            written = Promise.all([written, sleep(line.ms)]).then(() => client.write(bytes));
        });
        for (const [one, other] of [[client, server], [server, client]]) one.on("error", () => other.destroy());
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    onCleanUp(async () => proxy.close());
    return Object.assign(line, { url: `http://127.0.0.1:${proxy.address().port}` });
}

test("a callee that gives up doesn't make its caller panic, whose handshake began later", async () => {
    const [mend, line] = [drop(DATA), await delayed(await Host.start(), 3_000)];
    const first = await peer(...signalOf(line), ...(await drawing(0, 2)));
    const boards = [first, await peer(await first.link())];
    await attemptsEnd(boards);
    line.ms = 0;
    await mend();
    await all(boards, "a direct link", hasDirect(1));
    await agreed(2, ...boards);
    assertNoPanic(boards);
});

test("handshakes that stall or are abandoned end without a panic", async () => {
    const mend = drop(HANDSHAKE);
    const first = await peer(...signalOf(await Host.start()), ...(await drawing(0, 2)));
    const link = await first.link();
    const boards = [first, await Board.open(await chromium(), link), await peer(link)];
    await agreed(2, ...boards);
    const leaver = await peer(link);
    await agreed(2, leaver);
    await leaver.kill();
    await attemptsEnd([first, boards[2]]);
    await all(boards, "no direct link", hasDirect(0));
    await mend();
    await all(boards, "direct links", hasDirect(2));
    assertNoPanic(boards);
});

test("a peer that closes in the last step of a handshake shows only in the debug log", async () => {
    drop(DATA);
    const args = ["--headless", "--status-json", "--data", await folder(), ...signalOf(await Host.start())];
    const first = new Native(process.env.QUORUM_WHITEBOARD, args, { RUST_LOG: "bevy_quorum::link=debug" });
    const page = await (await chromium()).newPage();
    await page.evaluateOnNewDocument(() => {
        globalThis.RTCPeerConnection = class extends RTCPeerConnection {
            constructor(settings) {
                super(settings);
                this.addEventListener("connectionstatechange", () => this.connectionState === "connected" && this.close());
            }
        };
    });
    await page.goto(await first.link());
    await until("matchbox's complaint", () => first.errors.includes("Failed: Sender closed before channel was ready"), () => first.errors);
    assertNoPanic([first]);
});

const SOAK = { skip: process.env.QUORUM_CROWDS !== "all" && "takes minutes; .ci/crowd runs it" };

test("people who come and go don't use up a page's connections", SOAK, async () => {
    const page = await Board.open(await chromium(), (await Host.start()).url);
    const link = await page.link();
    const held = await page.page.evaluate(() => {
        globalThis.held = [];
        try {
            while (globalThis.held.length < 1_000) globalThis.held.push(new RTCPeerConnection());
        } catch {
            globalThis.held.splice(-40).forEach((connection) => connection.close());
        }
        return globalThis.held.length;
    });
    assert.ok(held <= 460, "the browser has a limit of 500");
    await (await page.page.createCDPSession()).send("HeapProfiler.collectGarbage");
    // The visitors need 120 connections, and 40 are left.
    for (let round = 0; round < 15; round++) {
        const visitors = await Promise.all([0, 1, 2, 3].map(() => peer(link)));
        await all([page, ...visitors], `direct links in round ${round}`, hasDirect(4));
        await Promise.all(visitors.map((visitor) => visitor.kill("SIGTERM")));
    }
    assertNoPanic([page]);
});
