// Many members in one room, all from one address.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Board, Host, agreed, chromium, cleanUp, onCleanUp } from "../lab.mjs";
import { all, assertNoPanic, drawing, isLinked, peer, pupil } from "./site.mjs";

afterEach(cleanUp);

const PICTURE = fileURLToPath(new URL("../../../assets/whiteboard.png", import.meta.url));

const signalOf = (host) => ["--signal", host.url.replace("http", "ws")];
const hasDirect = (count) => (status) => Object.values(status.routes).filter((it) => it === "direct").length === count;

for (const [count, where, server] of [
    [40, "with a host", async () => signalOf(await Host.start())],
    [16, "without a server", () => []],
]) {
    test(`${count} peers join, draw and agree ${where}`, async () => {
        const teacher = await peer(...(await server()), ...(await drawing(0, 5)));
        const link = await teacher.link();
        const pupils = await Promise.all(Array.from({ length: count - 2 }, async (_, it) => pupil(link, ...(await drawing(it + 1, 5)))));
        await agreed(5 * (count - 1), teacher, ...pupils);
        const everybody = [teacher, ...pupils, await pupil(link, "--paste", PICTURE, ...(await drawing(count, 5)))];
        await all(everybody, "the picture", (status) => status.blobs.held === 1 && status.blobs.wanted === 0);
        await all(everybody, "all links", isLinked(count));
        await agreed(5 * count, ...everybody);
        assertNoPanic(everybody);
    });
}

test("quiet pairs of a crowd stay on the relay, and survive its loss together with the leader's", async () => {
    const host = await Host.start();
    const everybody = [await peer(...signalOf(host))];
    const link = await everybody[0].link();
    everybody.push(...(await Promise.all(Array.from({ length: 13 }, () => peer(link)))));
    await all(everybody, "all links", (status) => isLinked(14)(status) && status.voters.length === 5);
    // Long enough for all calls, if they weren't postponed.
    await sleep(8_000);
    const before = await Promise.all(everybody.map((it) => it.status()));
    assert.ok(before.some((status) => status.relayed.length > 3));
    const index = before.findIndex((status) => status.role === "leader");
    await Promise.all([host.kill(), everybody.splice(index, 1)[0].kill()]);
    await all(everybody, "the next leader's commit", (status) => isLinked(13)(status) && status.commit > before[index].commit);
    assertNoPanic(everybody);
});

test("a person who doesn't fit learns that the room is full, and gets in once somebody has left", async () => {
    // One address gets half of the seats.
    const first = await peer(...signalOf(await Host.start(["--seats-per-room", "4"])), ...(await drawing(0, 2)));
    const second = await peer(await first.link());
    await agreed(2, first, second);
    const page = await Board.open(await chromium(), await first.link());
    await page.wait("the refusal", (status) => status.rendezvous === "full");
    await page.picture("a full room");
    await second.kill("SIGTERM");
    await agreed(2, first, page);
});

test("handshakes that stall or are abandoned end without a panic", async () => {
    // Connectivity checks pass, but the records of a DTLS handshake don't.
    const rule = "table inet stall { chain input { type filter hook input priority 0; meta l4proto udp @th,64,8 22 drop; }; }";
    execFileSync("nft", [rule]);
    const mend = onCleanUp(async () => execFileSync("nft", ["flush ruleset"]));
    const first = await peer(...signalOf(await Host.start()), ...(await drawing(0, 2)));
    const link = await first.link();
    const boards = [first, await Board.open(await chromium(), link), await peer(link)];
    await agreed(2, ...boards);
    const leaver = await peer(link);
    await agreed(2, leaver);
    await leaver.kill();
    // Longer than any timeout of a handshake.
    await sleep(35_000);
    await all(boards, "no direct link", hasDirect(0));
    await mend();
    await all(boards, "direct links", hasDirect(2));
    assertNoPanic(boards);
});

const SOAK = { skip: process.env.QUORUM_CROWDS !== "all" && "takes minutes; .ci/release runs it" };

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
