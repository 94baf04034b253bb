// Many members in one room, all from one address.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Board, Host, Program, agreed, chromium, cleanUp } from "../lab.mjs";
import { all, assertNoPanic, countRoutes, drawing, isLinked, peer, signalOf } from "./site.mjs";

afterEach(cleanUp);

const PICTURE = fileURLToPath(new URL("../../../assets/whiteboard.png", import.meta.url));

function besideBusyLoop() {
    new Program("sh", ["-c", "while :; do :; done"]);
    return [];
}

for (const [count, where, server] of [
    [40, "with a host", async () => signalOf(await Host.start())],
    [12, "with a host", async () => signalOf(await Host.start())],
    [16, "without a server", () => []],
    [40, "without a server, beside a busy loop", besideBusyLoop],
]) {
    test(`${count} peers join, draw and agree ${where}`, async (context) => {
        const teacher = await peer(...(await server()), ...(await drawing(0, 5)));
        const [link, start] = [await teacher.link(), performance.now()];
        const pupils = await Promise.all(Array.from({ length: count - 2 }, async (_, it) => peer(link, ...(await drawing(it + 1, 5)))));
        await agreed(5 * (count - 1), teacher, ...pupils);
        const everybody = [teacher, ...pupils, await peer(link, "--paste", PICTURE, ...(await drawing(count, 5)))];
        await all(everybody, "the picture", (status) => status.blobs.held === 1 && status.blobs.wanted === 0);
        await all(everybody, "all links", isLinked(count));
        await agreed(5 * count, ...everybody);
        context.diagnostic(`${((performance.now() - start) / 1_000).toFixed(1)} s in all`);
        assertNoPanic(everybody);
    });
}

test("quiet pairs of a crowd stay on a late relay, and survive its loss together with the leader's", async () => {
    const host = await Host.start();
    const everybody = [await peer(...signalOf(host))];
    const link = await everybody[0].link();
    everybody.push(...(await Promise.all(Array.from({ length: 13 }, () => peer(link)))));
    await all(everybody, "all links", (status) => isLinked(14)(status) && status.voters.length === 5);
    // Long enough for all calls, if they weren't postponed.
    await sleep(5_000);
    host.child.kill("SIGSTOP");
    await sleep(10_000);
    host.child.kill("SIGCONT");
    const before = await Promise.all(everybody.map((it) => it.status()));
    assert.ok(before.some((status) => countRoutes(status, "relay") > 3 && status.peers.length === 13), JSON.stringify(before));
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
