// Codes and quick matches, through a host, through a Nostr relay, and on a network without a server.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { afterEach, test } from "node:test";
import { agreed, cleanUp, strokes, until } from "../lab.mjs";
import { Internet, becomes, strokeFile, timed } from "./network.mjs";

afterEach(cleanUp);

/** Opens a board, and lets two people join with its code. The second one comes after the opener is killed. */
async function joinWithCode(context, device, ...args) {
    const ada = await (await device()).whiteboard(...args, "--code", "draw", "--draw", await strokeFile(strokes(0, 3)));
    const code = await ada.until("a code", (line) => line.match(/^code: (.*)/)?.[1]);
    const bob = await (await device()).whiteboard(...args, code.toLowerCase().replaceAll("-", " "));
    await timed(context, "from the code to the board", () => agreed(3, ada, bob));
    await becomes(bob, "a voter", (status) => status.voters.length === 2);
    await ada.kill();
    await becomes(bob, "a leader", (status) => status.role === "leader" && status.peers.length === 0);
    await agreed(3, bob, await (await device()).whiteboard(...args, code));
    return { code, link: await bob.link() };
}

test("a code works on a local network, and outlives its opener", async (context) => {
    const home = await new Internet().home("ordinary");
    await joinWithCode(context, () => home.device());
});

test("a code works through a host, and outlives its opener", async (context) => {
    const internet = new Internet();
    const server = await internet.server();
    await server.host();
    await joinWithCode(context, () => internet.device("ordinary"), "--signal", `ws://${server.address}:8080`);
});

test("a code works through a Nostr relay, outlives its opener, and stays secret", async (context) => {
    const internet = new Internet();
    const server = await internet.server();
    const relay = await server.nostrRelay();
    const online = ["--online", "--nostr-relay", relay.url, "--ice-server", server.stun()];
    const { code, link } = await joinWithCode(context, () => internet.device("ordinary"), ...online);

    const events = relay.events().map(([, , , json]) => json);
    assert.ok(events.length >= 16, "two exchanges and two calls");
    const heard = Buffer.concat(events.flatMap((json) => [Buffer.from(json), Buffer.from(JSON.parse(json).content, "base64")]));
    const invitation = link.split(".").at(-1);
    for (const secret of [code, code.replaceAll("-", ""), invitation].map((text) => Buffer.from(text)).concat(Buffer.from(invitation, "base64url"))) {
        for (let at = 0; at + 8 <= secret.length; at++) assert.ok(!heard.includes(secret.subarray(at, at + 8)), `${secret}`);
    }
});

for (const kind of ["nostrRelay", "strictNostrRelay"]) {
    test(`seven friends type one code at once (${kind})`, async (context) => {
        const internet = new Internet();
        const server = await internet.server();
        const online = ["--online", "--nostr-relay", (await server[kind]()).url, "--ice-server", server.stun()];
        const devices = [];
        while (devices.length < 8) devices.push(await internet.device("ordinary"));
        const ada = await devices.pop().whiteboard(...online, "--code", "draw", "--draw", await strokeFile(strokes(0, 3)));
        const code = await ada.until("a code", (line) => line.match(/^code: (.*)/)?.[1]);
        const friends = await Promise.all(devices.map((device) => device.whiteboard(...online, code)));
        await timed(context, "from the code to the links", () => Promise.all(friends.map((friend) => becomes(friend, "a room", Boolean))));
        await timed(context, "from there to the board", () => agreed(3, ada, ...friends));
    });
}

test("players on a local network who ask for a quick match end up together", async () => {
    const home = await new Internet().home("ordinary");
    const start = (device) => device.start(join(dirname(process.env.QUORUM_WHITEBOARD), "arena"), "--headless", "--quick");
    const link = (player) => until("a link", () => player.errors.match(/To join: .*(#[^']+)'/)?.[1], () => player.errors);
    const links = await Promise.all([0, 1, 2, 3].map(() => home.device()).map(start).map(link));
    assert.equal(new Set([...links, await link(start(home.device()))]).size, 1);
});
