// Unusual networks and servers.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterEach, test } from "node:test";
import { Native, agreed, cleanUp, folder, strokes, until } from "../lab.mjs";
import { Internet, Machine, hasRoutes, strokeFile } from "./network.mjs";

afterEach(cleanUp);

const { QUORUM_WHITEBOARD, QUORUM_HOST } = process.env;
const drawing = async () => ["--draw", await strokeFile(strokes(0, 3))];

/** Starts a whiteboard through another command. */
async function start(machine, wrapper, ...args) {
    return new Native("ip", machine.inside(...wrapper, QUORUM_WHITEBOARD, "--headless", "--status-json", "--data", await folder(), ...args));
}

for (const [what, address] of [["no network", "127.0.0.1"], ["only IPv6", "[fd00::2]"]]) {
    test(`a machine with ${what} connects directly, without a panic`, async () => {
        const machine = new Machine();
        if (what === "only IPv6") {
            machine.ip("link add cable type veth peer name end", "link set cable up", "link set end up");
            machine.ip("address add fd00::2/64 dev cable nodad", "route add ::/0 dev cable");
        }
        await machine.start(QUORUM_HOST, "--listen", `${address}:8080`).until("its address", (line) => line.match(/^serving/)?.[0]);
        const logging = ["env", "RUST_LOG=bevy_quorum::link=debug"];
        const ada = await start(machine, logging, "--signal", `ws://${address}:8080`, ...(await drawing()));
        const bob = await start(machine, logging, await ada.link());
        const log = () => ada.errors + bob.errors;
        await agreed(3, ada, bob);
        await hasRoutes(bob, "direct");
        assert.match(log(), /route: relay: a connection was proven/);
        assert.doesNotMatch(log(), /panicked/);
    });
}

test("a guest whose only way out is a proxy joins through it, or learns that it needs a password", async () => {
    const internet = new Internet();
    const host = await (await internet.server()).host();
    const ada = await (await internet.device("ordinary")).whiteboard("--signal", host.url, ...(await drawing()));
    const [office, settings] = [await internet.home("blocking"), join(await folder(), "proxy.conf")];
    await writeFile(settings, "Port 3128\nListen 192.168.1.1\nBasicAuth bob secret\n");
    await office.start("tinyproxy", "-d", "-c", settings).until("its start", (line) => line.match(/Accepting/)?.[0]);
    const desk = office.device();
    desk.ip("route delete default");
    const bob = await start(desk, ["env", "http_proxy=http://bob:secret@192.168.1.1:3128"], await ada.link());
    await bob.link();
    await agreed(3, ada, bob);
    const check = desk.start("env", "http_proxy=192.168.1.1:3128", QUORUM_WHITEBOARD, "--check-connection", await ada.link());
    await check.until("the reason", (line) => line.match(/through this machine's proxy: HTTP status 407/)?.[0]);
});

test("a server is reached although all packets to its IPv6 address vanish, and learns the program's name", async () => {
    const internet = new Internet();
    const [server, device, hosts] = [await internet.server(), await internet.server(), join(await folder(), "hosts")];
    const listener = server.start("node", "-e", "net.createServer((it) => it.pipe(process.stdout)).listen(80, () => console.log(1))");
    await listener.until("its start", Number);
    device.ip("address add 2001:db8::2/64 dev wan nodad");
    await writeFile(hosts, `2001:db8::1 board.example\n${server.address} board.example\n`);
    await start(device, ["sh", "-c", `mount --bind ${hosts} /etc/hosts && exec "$@"`, "sh"], "--signal", "ws://board.example");
    await listener.until("a request", (line) => line.match(/^user-agent: bevy_quorum\/\d/i)?.[0]);
});

test("three people in one home meet at a relay that takes eight events a minute from each address", async () => {
    const internet = new Internet();
    const [server, home] = [await internet.server(), await internet.home("ordinary")];
    const online = ["--online", "--nostr-relay", (await server.strictNostrRelay()).url, "--ice-server", server.stun()];
    const boards = [await (await internet.device("ordinary")).whiteboard(...online, ...(await drawing()))];
    for (let count = 0; count < 3; count++) {
        boards.push(await home.device().whiteboard(await boards[0].link()));
        await agreed(3, ...boards);
    }
    await hasRoutes(boards[0], "direct", "direct", "direct");
});

test("a guest who finds an online room through a neighbour learns its STUN server", async () => {
    const internet = new Internet();
    const [server, home] = [await internet.server(), await internet.home("ordinary")];
    const relay = await server.nostrRelay();
    const online = ["--online", "--nostr-relay", relay.url, "--ice-server", server.stun()];
    const ada = await (await internet.device("ordinary")).whiteboard(...online, ...(await drawing()));
    await agreed(3, ada, await home.device().whiteboard(await ada.link()));
    await relay.kill();
    await hasRoutes(await home.device().whiteboard(await ada.link()), "direct", "direct");
});

test("the check of servers tells those that work from those that don't", async () => {
    const internet = new Internet();
    const server = await internet.server();
    const good = [(await server.nostrRelay()).url, (await server.strictNostrRelay()).url, server.stun()];
    const bad = [(await server.nostrRelay(7778, 30)).url, `ws://${server.address}:1`, `stun:${server.address}:1`];
    const check = (await internet.device("ordinary")).start(join(dirname(QUORUM_WHITEBOARD), "check_servers"), ...good, ...bad);
    await until("the end", () => check.closed);
    assert.match(check.lines.join("\n"), /^(ok .*\n){3}FAILED .* pow.*\nFAILED .*refused\nFAILED .*doesn't answer$/);
    assert.equal(check.child.exitCode, 1);
});
