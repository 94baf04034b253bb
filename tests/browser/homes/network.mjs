// The test network: servers and homes with routers, on an internet with a round trip of 50 ms.
//
// Every machine is a network namespace. `homes/run` starts the tests in namespaces that have no way out.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Native, Program, chromium, folder, onCleanUp, until } from "../lab.mjs";

const { QUORUM_HOST, QUORUM_PAGES, QUORUM_WHITEBOARD, QUORUM_PYTHON = "python3", QUORUM_HOMES } = process.env;

/** Whether to run every case and check how long each takes, as `.ci/release` does. */
export const IS_THOROUGH = QUORUM_HOMES === "all";

/** Large packets let a browser load a test page through the slow switch. WebRTC's packets stay small. */
const MTU = 60_000;

/** The options of the current internet's default routes. */
let routeOptions = "";

/** What each kind of router does to outgoing packets, and what it refuses to forward. */
const ROUTERS = {
    ordinary: ["masquerade", ""],
    strict: ["masquerade fully-random", ""],
    blocking: ["masquerade", "meta l4proto udp drop;"],
};

const run = (program, args, input) => execFileSync(program, args, { input, encoding: "utf8" });
const here = (file) => fileURLToPath(new URL(file, import.meta.url));

assert.equal(run("ip", ["route"]), "", "start these tests with `homes/run`, so that they can reach nothing else");

let machines = 0;

/** A network namespace. */
export class Machine {
    constructor() {
        this.name = `machine-${process.pid}-${++machines}`;
        run("ip", ["netns", "add", this.name]);
        onCleanUp(async () => run("ip", ["netns", "delete", this.name]));
        this.ip("link set lo up");
    }

    ip(...commands) {
        run("ip", ["-n", this.name, "-batch", "-"], commands.join("\n"));
    }

    /** Returns the arguments with which `ip` runs a program here. */
    inside(...command) {
        return ["netns", "exec", this.name, ...command];
    }

    start(...command) {
        return new Program("ip", this.inside(...command));
    }

    /** Replaces the address of an interface. Connections from the old one go silent. */
    setAddress(device, address, route) {
        this.address = address;
        this.ip(`address flush dev ${device}`, `address add ${address}/24 dev ${device}`, `route replace default ${route} ${routeOptions}`);
    }

    /** Starts a whiteboard without a window. It gets a new folder unless `args` name one. */
    whiteboard(...args) {
        return this.whiteboardOf(QUORUM_WHITEBOARD, ...args);
    }

    /** Does the same with any build. */
    async whiteboardOf(build, ...args) {
        const data = args.includes("--data") ? [] : ["--data", await folder()];
        return new Native("ip", this.inside(build, "--headless", "--status-json", ...data, ...args));
    }

    /** Runs `whiteboard --check-connection`, and returns its exit code and its report. */
    async checkConnection(link) {
        const check = this.start(QUORUM_WHITEBOARD, "--check-connection", link);
        await until("the report", () => check.closed);
        return { code: check.child.exitCode, report: check.lines.join("\n") };
    }

    /** Starts Chromium. */
    async browser() {
        const script = join(await folder(), "chromium");
        const command = this.inside(process.env.CHROMIUM ?? "/usr/bin/chromium").join(" ");
        await writeFile(script, `#!/bin/sh\nexec ip ${command} "$@"\n`, { mode: 0o755 });
        return chromium({ executablePath: script, pipe: true, args: ["--no-proxy-server"] });
    }
}

/** A machine with a public address. */
class Public extends Machine {
    constructor(number) {
        super();
        this.number = number;
        run("ip", ["link", "set", `wan${number}`, "netns", this.name, "name", "wan"]);
        this.ip(`link set wan mtu ${MTU} txqueuelen 4000 up`);
        this.setAddress("wan", `198.18.${number}.2`, "dev wan");
    }

    /** Starts the host with nothing but its address and the pages. Returns it with its `url` for websockets. */
    async host(...args) {
        const host = this.start(QUORUM_HOST, "--listen", `${this.address}:8080`, "--pages", QUORUM_PAGES, ...args);
        await host.until("its address", (line) => line.match(/^serving/)?.[0]);
        return Object.assign(host, { url: `ws://${this.address}:8080` });
    }

    /** Starts coturn as a STUN server. Returns its address. */
    stun(options = ["--stun-only"]) {
        const files = ["--no-cli", "--no-tls", "--no-dtls", "--log-file", "stdout", "--pidfile", "/run/turnserver.pid"];
        this.start("turnserver", "-n", ...options, "--listening-ip", this.address, ...files);
        return `stun:${this.address}:3478`;
    }

    /** Starts coturn as a TURN server. Returns the whiteboard's arguments for it. */
    turn() {
        const url = this.stun(["--lt-cred-mech", "--realm", "quorum", "--user", "ada:secret", "--userdb", "/run/turnserver.db"]);
        return ["--ice-server", url.replace("stun", "turn"), "--ice-username", "ada", "--ice-credential", "secret"];
    }

    /** Starts the relay of the package `nostr-relay`, which has a limit for each address. Returns it with its `url`. */
    async strictNostrRelay() {
        const [home, settings] = await folder().then((home) => [home, join(home, "relay.yaml")]);
        const storage = { "sqlalchemy.url": `sqlite+aiosqlite:///${home}/events`, validators: ["nostr_relay.validators.is_signed"] };
        const gunicorn = { bind: `${this.address}:6969`, workers: 1, loglevel: "info" };
        await writeFile(settings, JSON.stringify({ storage, gunicorn, rate_limits: { ip: { EVENT: "8/minute" } } }));
        const relay = this.start(join(QUORUM_PYTHON, "../nostr-relay"), "-c", settings, "serve");
        // Its worker would outlive SIGKILL.
        onCleanUp(() => relay.kill("SIGQUIT"));
        await until("its start", () => relay.errors.includes("Booting worker"), () => relay.errors);
        return Object.assign(relay, { url: `ws://${gunicorn.bind}` });
    }

    /** Starts a Nostr relay. Returns it with its `url` and a function that lists its `events`. */
    async nostrRelay(port = 7777, work = 0) {
        const relay = this.start(QUORUM_PYTHON, here("nostr_relay.py"), this.address, `${port}`, `${work}`);
        await relay.until("its start", (line) => line.match(/^ready/)?.[0]);
        const events = () => relay.lines.filter((line) => line.startsWith("event")).map((line) => line.split(" "));
        return Object.assign(relay, { url: `ws://${this.address}:${port}`, events });
    }

    /** Serves the pages with Python's file server, under `/games/ours/`. Returns that address, and the root's folder. */
    async staticSite(settings) {
        const root = await folder();
        const site = join(root, "games", "ours");
        run("mkdir", ["-p", site]);
        for (const name of run("ls", [QUORUM_PAGES]).trim().split("\n")) await symlink(join(QUORUM_PAGES, name), join(site, name));
        await writeFile(join(site, "config.json"), JSON.stringify(settings));
        const server = this.start(QUORUM_PYTHON, "-u", "-m", "http.server", "--directory", root, "8000");
        await server.until("its start", (line) => line.match(/^Serving/)?.[0]);
        return { url: `http://${this.address}:8000/games/ours/`, root };
    }
}

/** A router and the network behind it. All homes use the same private addresses. */
class Home extends Public {
    constructor(number, kind) {
        super(number);
        this.devices = 1;
        this.ip(`link add lan mtu ${MTU} type bridge mcast_snooping 0`, "address add 192.168.1.1/24 dev lan", "link set lan up");
        run("ip", this.inside("sysctl", "-q", "net.ipv4.ip_forward=1"));
        const [translate, refuse] = ROUTERS[kind];
        // Without the rule for the router itself, an early packet would occupy the port that a device is about to use.
        run("ip", this.inside("nft", "-f", "-"), `table ip home {
            chain leave { type nat hook postrouting priority srcnat; oifname "wan" ${translate}; }
            chain router { type filter hook input priority filter; iifname "wan" ct state new drop; }
            chain through { type filter hook forward priority filter; ${refuse} iifname "wan" ct state new drop; }
        }`);
    }

    /** Connects another device. */
    device() {
        const [device, port] = [new Machine(), `port${++this.devices}`];
        this.ip(`link add ${port} mtu ${MTU} type veth peer name cable mtu ${MTU} netns ${device.name}`, `link set ${port} master lan up`);
        device.ip("link set cable up");
        this.lease(device);
        return device;
    }

    /** Gives a device an address that nobody has had. */
    lease(device) {
        device.setAddress("cable", `192.168.1.${++this.devices}`, "via 192.168.1.1");
    }

    /** Gives the router another public address. */
    reconnect() {
        this.setAddress("wan", this.address.replace(/\d+$/, (last) => `${Number(last) + 1}`), "dev wan");
    }
}

export class Internet {
    /** A line with a limit has packets of the usual size. `tcp` names a congestion control other than the system's. */
    constructor({ bytesPerSecond = Infinity, loss = 0, tcp = "" } = {}) {
        routeOptions = `${bytesPerSecond < Infinity ? "mtu 1500" : ""} ${tcp && `congctl ${tcp}`}`;
        this.lines = 0;
        this.switch = spawn(QUORUM_PYTHON, [here("internet.py"), `${bytesPerSecond}`, `${loss}`], { stdio: ["pipe", "pipe", "inherit"] });
        onCleanUp(async () => {
            this.switch.kill();
            await once(this.switch, "exit");
        });
    }

    async line() {
        this.switch.stdin.write(`${++this.lines}\n`);
        await once(this.switch.stdout, "data");
        return this.lines;
    }

    async server() {
        return new Public(await this.line());
    }

    /** Creates a home with an `ordinary`, a `strict` or a UDP-`blocking` router. */
    async home(kind) {
        return new Home(await this.line(), kind);
    }

    /** Creates a home, and returns its only device. */
    async device(kind) {
        return (await this.home(kind)).device();
    }
}

/** Writes strokes to a file for `--draw`. */
export async function strokeFile(strokes) {
    const path = join(await folder(), "strokes.json");
    await writeFile(path, JSON.stringify(strokes));
    return path;
}

/** Waits until the latest status of a board `matches`. */
export function becomes(board, what, matches) {
    const ask = async () => ((status) => status && matches(status) && status)(await board.status());
    return until(what, ask, async () => `${JSON.stringify(await board.status())} ${board.errors ?? board.logs.join("\n")}`);
}

/** Waits until a board reaches its peers by these routes, in any order. */
export function hasRoutes(board, ...routes) {
    return becomes(board, `the routes ${routes}`, (status) => `${Object.values(status.routes).sort()}` === `${routes.sort()}`);
}

/** Makes a change, and waits until a native follower has its leader again, or its direct route if it kept the leader. */
export function recovers(board, change) {
    const before = board.lines.length;
    change();
    const hasReturned = (isMissing) => board.lines.slice(before).map((line) => (isMissing(line) ? "-" : "+")).join("").includes("-+");
    const isBack = () => hasReturned((line) => line.includes('"leader":null')) || hasReturned((line) => !line.includes('"direct"'));
    return until("the leader", isBack, () => board.lines.slice(before).join("\n"));
}

/** Reports how long `work` takes. A thorough run fails beyond `limit` seconds. */
export async function timed(context, what, work, limit = Infinity) {
    const start = performance.now();
    const result = await work();
    const seconds = (performance.now() - start) / 1_000;
    context.diagnostic(`${what}: ${seconds.toFixed(2)} s`);
    assert.ok(!IS_THOROUGH || seconds <= limit, `${what} took ${seconds} s`);
    return result;
}
