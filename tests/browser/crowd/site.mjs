// Four hosts behind nginx, with the configuration from the documentation, and the people who use them.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Native, Program, folder, onCleanUp, strokes, until } from "../lab.mjs";

const { QUORUM_HOST, QUORUM_PAGES, QUORUM_WHITEBOARD } = process.env;
const PORTS = [8081, 8082, 8083, 8084];

export class Site {
    url = "http://127.0.0.1";
    servers = ["ws://127.0.0.1/a", "ws://127.0.0.1/b"];
    hosts = new Map();
    nginx;

    static async start() {
        const [site, home] = [new Site(), await folder()];
        await Promise.all(PORTS.map((port) => site.startHost(port)));
        const documented = await readFile(new URL("../../../examples/host/nginx.conf", import.meta.url), "utf8");
        const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((use) => `${use}_temp_path ${use};`);
        await writeFile(
            join(home, "nginx.conf"),
            `daemon off; user root; pid pid; events { worker_connections 16384; }
            http { access_log off; ${temporary.join(" ")} ${documented.replace("/var/cache/nginx-quorum", "cache")} }`,
        );
        site.nginx = new Program("/usr/sbin/nginx", ["-e", "stderr", "-p", home, "-c", "nginx.conf"]);
        // Its workers would outlive SIGKILL.
        onCleanUp(() => site.nginx.kill("SIGTERM"));
        await until("nginx", () => answers(site.url), () => site.nginx.errors);
        return site;
    }

    async startHost(port) {
        const servers = this.servers.flatMap((server) => ["--rendezvous", server]);
        const options = ["--listen", `127.0.0.1:${port}`, "--pages", QUORUM_PAGES, "--behind-proxy", "--feeds", "8"];
        this.hosts.set(port, new Program(QUORUM_HOST, [...options, ...servers]));
        await until("a host", () => answers(`http://127.0.0.1:${port}`), () => this.hosts.get(port).errors);
    }

    async killHost(port) {
        await this.hosts.get(port).kill();
        this.hosts.delete(port);
    }

    /** Returns the port and the value of each running host for which a metric isn't 0. */
    async metric(name) {
        const read = async (port) => {
            const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
            return { port, value: Number(text.match(new RegExp(`^quorum_host_${name} (.+)$`, "m"))[1]) };
        };
        return (await Promise.all([...this.hosts.keys()].map(read))).filter(({ value }) => value > 0);
    }

    /** Starts a new board. */
    board(...args) {
        return peer(...this.servers.flatMap((server) => ["--signal", server]), ...args);
    }

    /** Starts a board with three members and a broadcast. A fourth member draws, while light clients watch. */
    async lecture(watchers) {
        const first = await this.board("--broadcast");
        const [invitation, link] = [await first.link(), await audienceLink(first)];
        const members = [first, await peer(invitation), await peer(invitation)];
        await first.wait("three voters", (status) => status.voters.length === 3);
        const begin = async () => {
            const audience = new Program(join(dirname(QUORUM_WHITEBOARD), "audience"), [invitation, link, `${watchers}`]);
            await audience.until("the watchers", (line) => line === "ready" || undefined);
            const end = () => {
                audience.child.kill("SIGTERM");
                return audience.until("its report", (line) => (line.startsWith("{") ? JSON.parse(line) : undefined));
            };
            return { audience, end };
        };
        return { members, link, begin };
    }
}

const answers = (url) => fetch(`${url}/health`).then(({ ok }) => ok, () => false);

export const audienceLink = (member) => member.until("its audience", (line) => line.match(/^audience: (\S+)/)?.[1]);

export const signalOf = (host) => ["--signal", host.url.replace("http", "ws")];

export const countRoutes = (status, route) => Object.values(status.routes).filter((it) => it === route).length;

export async function peer(...args) {
    return Native.start(["--headless", "--data", await folder(), ...args]);
}

/** Returns the arguments with which a whiteboard draws `count` strokes. */
export async function drawing(seed, count) {
    const path = join(await folder(), "strokes.json");
    await writeFile(path, JSON.stringify(strokes(seed, count)));
    return ["--draw", path];
}

/** Waits until the latest status of each board `matches`. */
export function all(boards, what, matches) {
    const others = async () => (await Promise.all(boards.map((one) => one.status()))).filter((it) => !it || !matches(it));
    return until(what, async () => (await others()).length === 0, async () => JSON.stringify((await others()).slice(0, 2)));
}

/** Matches the status of a peer that hears all others of `count`, and its leader through WebRTC. */
export const isLinked = (count) => ({ peers, role, routes, leader }) =>
    peers.length === count - 1 && (role === "leader" || routes[leader] === "direct");

export function assertNoPanic(boards) {
    for (const board of boards) assert.doesNotMatch(board.errors ?? board.logs.join("\n"), /panic|closure invoked/);
}
