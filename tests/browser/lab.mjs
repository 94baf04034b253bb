// The test lab: whiteboards in real browsers, native whiteboards, and the host program, each in its own process.
//
// `.ci/browsers` builds the programs and the pages beforehand, and sets the variables that point to them.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { inflateSync } from "node:zlib";
import puppeteer from "puppeteer-core";

/** How long a test waits for anything before it fails, in milliseconds. Generous, for busy machines. */
export const TIMEOUT_MS = 120_000;

/** How long a browser may take to close before it is killed, in milliseconds. */
const CLOSE_TIMEOUT_MS = 10_000;

const { QUORUM_PAGES, QUORUM_HOST, QUORUM_WHITEBOARD } = process.env;
export const QUORUM_PICTURES = process.env.QUORUM_PICTURES ?? join(tmpdir(), "quorum-pictures");

for (const [name, value] of Object.entries({ QUORUM_PAGES, QUORUM_HOST, QUORUM_WHITEBOARD })) {
    if (!value) throw new Error(`${name} is not set; start these tests with .ci/browsers`);
}

/** Puppeteer disables the throttling of hidden tabs by default. Players' browsers throttle them, so these do too. */
const CHROMIUM = {
    browser: "chrome",
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: [
        "--no-sandbox",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--no-first-run",
        "--disable-features=WebRtcHideLocalIpsWithMdns",
        "--enable-unsafe-swiftshader",
    ],
    ignoreDefaultArgs: [
        "--disable-background-timer-throttling",
        "--disable-backgrounding-occluded-windows",
        "--disable-renderer-backgrounding",
        "--disable-back-forward-cache",
    ],
};

const FIREFOX = {
    browser: "firefox",
    executablePath: process.env.FIREFOX ?? "/usr/bin/firefox-esr",
    extraPrefsFirefox: {
        "media.peerconnection.ice.obfuscate_host_addresses": false,
        "webgl.force-enabled": true,
        "dom.disable_beforeunload": true,
    },
};

const cleanups = new Set();

/** Stops everything the test started, most recent first. Tests pass it to `after` or `afterEach`. */
export async function cleanUp() {
    for (const clean of [...cleanups].reverse()) {
        try {
            await clean();
        } catch {
            // The other things still have to be stopped.
        }
    }
    cleanups.clear();
}

/** Registers a function that `cleanUp` calls. */
export function onCleanUp(clean) {
    cleanups.add(clean);
    return clean;
}

/** Creates a temporary folder. */
export async function folder() {
    const path = await mkdtemp(join(tmpdir(), "quorum-"));
    onCleanUp(() => rm(path, { recursive: true, force: true }));
    return path;
}

/** A running program and the lines of its standard output. */
export class Program {
    constructor(path, args, env = {}, input = undefined) {
        this.lines = [];
        this.errors = "";
        this.child = spawn(path, args, { stdio: [input ? "pipe" : "ignore", "pipe", "pipe"], env: { ...process.env, ...env } });
        this.child.stdin?.end(input);
        this.child.stderr.on("data", (text) => (this.errors += text));
        createInterface({ input: this.child.stdout }).on("line", (line) => this.lines.push(line));
        this.child.on("close", () => (this.closed = true));
        this.exited = once(this.child, "exit").catch((error) => (this.errors += error.message));
        this.clean = onCleanUp(() => this.kill());
    }

    async kill(signal = "SIGKILL") {
        if (this.child.exitCode === null && this.child.signalCode === null) this.child.kill(signal);
        await this.exited;
        cleanups.delete(this.clean);
    }

    /** Waits for a line for which `find` returns a value. Returns the value of the last such line. */
    async until(what, find) {
        return until(what, () => {
            for (const line of [...this.lines].reverse()) {
                const value = find(line);
                if (value !== undefined) return value;
            }
            if (this.closed) throw new Error(`the program exited before ${what}: ${this.errors}`);
        }, () => `${this.errors}\nits last line: ${this.lines.at(-1)}`);
    }
}

/** Calls `ask` until it returns an answer. `details` explains a timeout. */
export async function until(what, ask, details = () => "") {
    const deadline = Date.now() + TIMEOUT_MS;
    for (;;) {
        const answer = await ask();
        if (answer !== undefined && answer !== false && answer !== null) return answer;
        if (Date.now() > deadline) throw new Error(`timed out waiting for ${what}; ${await details()}`);
        await new Promise((resolve) => setTimeout(resolve, 20));
    }
}

/** The host program. It serves the pages and the test's stroke files. */
export class Host extends Program {
    static async start(args = [], strokes = {}) {
        const pages = await folder();
        await promisify(execFile)("cp", ["--recursive", "--link", `${QUORUM_PAGES}/.`, pages]);
        await mkdir(join(pages, "strokes"));
        for (const [name, list] of Object.entries(strokes)) {
            await writeFile(join(pages, "strokes", `${name}.json`), JSON.stringify(list));
        }
        const host = new Host(QUORUM_HOST, ["--pages", pages, "--listen", "127.0.0.1:0", ...args]);
        host.folder = pages;
        await host.starts();
        return host;
    }

    /** Starts a host that keeps a room. Waits until the room has `voters` voters. */
    static async keep(link, voters) {
        const args = ["--data", await folder(), "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0"];
        const host = new Host(QUORUM_HOST, args, { QUORUM_KEEP: link });
        const admin = await host.until("its admin address", (line) => line.match(/^admin: (\S+)/)?.[1]);
        const health = async () => (await fetch(`${admin}health`)).json();
        await until(`${voters} voters`, async () => (await health()).kept[0]?.voters === voters);
    }

    /** Kills the host, and starts another one with the same address and flags. */
    async restart() {
        await this.kill();
        const args = this.child.spawnargs.slice(1).map((arg) => (arg === "127.0.0.1:0" ? new URL(this.url).host : arg));
        await new Host(QUORUM_HOST, args).starts();
    }

    async starts() {
        this.url = await this.until("its address", (line) => line.match(/http:\/\/[^\s/]+/)?.[0]);
    }

    /** Replaces text in a page. Removes the page's compressed versions, which the host would send instead. */
    async change(page, from, to) {
        const path = join(this.folder, page);
        const text = await readFile(path, "utf8");
        assert.ok(text.includes(from), `${page} contains ${from}`);
        await replaceFile(path, text.replace(from, to));
        for (const extension of ["br", "gz"]) await rm(`${path}.${extension}`, { force: true });
    }

    /** Returns the path of a stroke file. */
    file(name) {
        return join(this.folder, "strokes", `${name}.json`);
    }
}

/** Replaces a file with a new one, because the old one is a hard link to a file shared by all tests. */
export async function replaceFile(path, content) {
    await rm(path);
    await writeFile(path, content);
}

/** Kills a page's process. Only Chromium supports that. */
export async function crash(page) {
    const session = await page.createCDPSession();
    const gone = new Promise((resolve) => page.once("error", resolve));
    // The crashed process never answers.
    session.send("Page.crash").catch(() => {});
    await gone;
}

/** A native whiteboard that prints its status. */
export class Native extends Program {
    static start(args, env) {
        return new Native(QUORUM_WHITEBOARD, ["--status-json", ...args], env);
    }

    /** Waits for a status that `matches` and returns it. */
    wait(what, matches) {
        return this.until(what, (line) => {
            const status = line.startsWith("{") ? JSON.parse(line) : undefined;
            return status && matches(status) ? status : undefined;
        });
    }

    /** Returns the invitation link. */
    link() {
        return this.until("its link", (line) => line.match(/^invite: (\S+)/)?.[1]);
    }

    async status() {
        const line = [...this.lines].reverse().find((line) => line.startsWith("{"));
        return line && JSON.parse(line);
    }
}

/** Starts a virtual display and returns its name. */
export async function display() {
    // By default, the server resets when its last client leaves, which drops a program that is just connecting.
    const server = spawn("Xvfb", ["-displayfd", "3", "-screen", "0", "1600x1000x24", "-nolisten", "tcp", "-noreset"], {
        stdio: ["ignore", "ignore", "ignore", "pipe"],
    });
    onCleanUp(async () => server.kill());
    const [number] = await once(server.stdio[3], "data");
    return `:${String(number).trim()}`;
}

export async function chromium(options = {}) {
    return launch({ ...CHROMIUM, ...options, args: [...CHROMIUM.args, ...(options.args ?? [])] });
}

/** Firefox supports WebGL only with a display, even when it is headless. */
export async function firefox(preferences = {}) {
    const extraPrefsFirefox = { ...FIREFOX.extraPrefsFirefox, ...preferences };
    return launch({ ...FIREFOX, extraPrefsFirefox, env: { ...process.env, DISPLAY: await display() } });
}

async function launch(options) {
    const browser = await puppeteer.launch({ headless: true, ...options });
    onCleanUp(async () => {
        // A browser with a hung page may never close.
        const timeout = setTimeout(() => browser.process()?.kill("SIGKILL"), CLOSE_TIMEOUT_MS);
        await browser.close();
        clearTimeout(timeout);
    });
    return browser;
}

/** A whiteboard in a browser page. */
export class Board {
    /** The viewport is small by default, because test machines render in software. */
    static async open(browser, url, { query = "", viewport = { width: 480, height: 320 }, prepare } = {}) {
        const page = await browser.newPage();
        await page.setViewport(viewport);
        const board = new Board(page);
        await prepare?.(page);
        await board.go(url, query);
        return board;
    }

    constructor(page) {
        this.page = page;
        this.logs = [];
        /** The types of the dialogs opened by the page. All are accepted. */
        this.dialogs = [];
        page.on("console", (message) => this.logs.push(message.text()));
        page.on("pageerror", (error) => this.logs.push(String(error)));
        page.on("dialog", (dialog) => {
            this.dialogs.push(dialog.type());
            dialog.accept().catch(() => {});
        });
    }

    async go(url, query = "") {
        const [path, hash = ""] = url.split("#");
        const address = new URL("/whiteboard/", path);
        await this.page.goto(`${address}?status-json${query}${hash && `#${hash}`}`);
    }

    async status() {
        const line = await this.page.evaluate(() => document.documentElement?.dataset.status).catch((error) => {
            // A page that is about to reload has no status.
            if (!error.message.includes("context was destroyed")) throw error;
        });
        return line ? JSON.parse(line) : undefined;
    }

    /**
     * Returns the consensus status, without the strokes or the digest. Also works in hidden pages, which don't draw
     * frames.
     */
    async consensus() {
        return JSON.parse(await this.page.evaluate(() => window.whiteboard.status()));
    }

    /** Draws strokes with a script. Also works in hidden pages. */
    async draw(list) {
        return this.page.evaluate((json) => window.whiteboard.draw(json), JSON.stringify(list));
    }

    /** Hides the page behind another tab and returns that tab. */
    async hide() {
        const front = await this.page.browserContext().newPage();
        await front.bringToFront();
        await until("the page to be hidden", () => this.page.evaluate(() => document.visibilityState === "hidden"));
        return front;
    }

    /** Waits for a status that `matches`. On a timeout, saves a screenshot and reports the console output. */
    async wait(what, matches) {
        let last;
        const ask = async () => ((last = await this.status()) && matches(last) ? last : undefined);
        return until(what, ask, async () => {
            const picture = await this.picture(what).catch((error) => error.message);
            return `last status: ${JSON.stringify(last)}; picture: ${picture}; console: ${this.logs.slice(-20).join("\n")}`;
        });
    }

    /** Waits for the invitation link in the address bar. */
    async link() {
        return until("a link", async () => {
            const { origin, hash } = new URL(this.page.url());
            const current = hash || (await this.page.evaluate(() => location.hash));
            return current.length > 1 ? `${origin}/${current}` : undefined;
        });
    }

    /** Draws a line with the mouse, in a part of the board that no panel covers even in a small window. */
    async drawLine(top) {
        const { mouse } = this.page;
        await mouse.move(40, top);
        await mouse.down();
        for (let step = 1; step < 8; step++) await mouse.move(40 + step * 14, top + Math.sin(step) * 12);
        await mouse.up();
    }

    /** Saves a screenshot and returns its path. */
    async picture(name) {
        await mkdir(QUORUM_PICTURES, { recursive: true });
        const path = join(QUORUM_PICTURES, `${name.replace(/\W+/g, "-")}.png`);
        await this.page.screenshot({ path });
        return path;
    }
}

/** A page from `tests/pages`. */
export class Story {
    /** Opens `address`, for example `browser_stores/?story=write`. */
    static async open(context, url, address, prepare) {
        const page = await context.newPage();
        const story = new Story(page);
        await prepare?.(page);
        page.on("console", (message) => story.logs.push(message.text()));
        await page.goto(`${url}/${address}`);
        return story;
    }

    constructor(page) {
        this.page = page;
        this.logs = [];
    }

    /** Returns the value that the story last showed under a name, or `null`. */
    value(name) {
        return this.page.evaluate((name) => document.documentElement.getAttribute(`data-${name}`), name);
    }

    /** Waits until the story shows a value under a name. Fails if the story panics. */
    wait(name) {
        return until(`the story's ${name}`, async () => {
            const value = await this.value(name);
            const panic = this.logs.find((line) => line.includes("panicked"));
            assert.equal(panic, undefined);
            return value === null ? undefined : { value };
        }, () => this.logs.join("\n")).then(({ value }) => value);
    }
}

/** Waits until the board has seen the latest input. No status shows that, and frames can take long here. */
export function settle(page, frames = 4) {
    return page.evaluate(async (frames) => {
        for (let frame = 0; frame < frames; frame++) await new Promise((resolve) => requestAnimationFrame(resolve));
    }, frames);
}

/** Returns whether the page shows a large red area. */
export async function showsRed(page) {
    return (await colors(page)).red > 2_000;
}

/**
 * Returns the numbers of red pixels and of light ones in the page. Waits a moment before, because screenshots slow the
 * page down.
 */
export async function colors(page) {
    await new Promise((resolve) => setTimeout(resolve, 500));
    const screenshot = await page.screenshot({ encoding: "base64" });
    return page.evaluate(async (screenshot) => {
        const bytes = Uint8Array.from(atob(screenshot), (letter) => letter.charCodeAt(0));
        const picture = await createImageBitmap(new Blob([bytes], { type: "image/png" }));
        const context = new OffscreenCanvas(picture.width, picture.height).getContext("2d");
        context.drawImage(picture, 0, 0);
        const { data } = context.getImageData(0, 0, picture.width, picture.height);
        let [red, light] = [0, 0];
        for (let pixel = 0; pixel < data.length; pixel += 4) {
            red += data[pixel] > 240 && data[pixel + 1] < 15 && data[pixel + 2] < 15;
            light += Math.min(data[pixel], data[pixel + 1], data[pixel + 2]) > 100;
        }
        return { red, light };
    }, screenshot);
}

/** Waits until the pixel at a point `matches`. It is given as red, green and blue. */
export function showsPixel(board, what, [x, y], matches) {
    let pixel;
    const ask = async () => {
        const clip = { x, y, width: 1, height: 1 };
        pixel = firstPixel(Buffer.from(await board.page.screenshot({ clip, captureBeyondViewport: false })));
        return matches(pixel);
    };
    return until(what, ask, async () => `the pixel is ${pixel} in ${await board.picture(what)}`);
}

/** Returns a function that matches pixels of about this colour. */
export const isNear = (color) => (pixel) => pixel.every((value, channel) => Math.abs(value - color[channel]) <= 8);

/** Reads a PNG file without a canvas, which the browser may scramble. PNG's filters don't change the first pixel. */
function firstPixel(file) {
    const parts = [];
    for (let at = 8, end; at < file.length; at = end + 4) {
        end = at + 8 + file.readUInt32BE(at);
        if (file.toString("latin1", at + 4, at + 8) === "IDAT") parts.push(file.subarray(at + 8, end));
    }
    return [...inflateSync(Buffer.concat(parts)).subarray(1, 4)];
}

/** Returns `count` strokes. Each is unique, even among strokes with a different `seed`. */
export function strokes(seed, count) {
    return Array.from({ length: count }, (_, number) => {
        const [left, top] = [(number % 60) * 21, Math.floor(number / 60) * 22 + seed * 200];
        const points = Array.from({ length: 12 }, (_, step) => [left + step, top + Math.sin(step * 0.9 + seed) * 6 + 10]);
        return { color: ["#1971c2", "#e03131", "#2f9e44", "#f08c00"][seed % 4], width: 2, points };
    });
}

/** Waits until all boards have nothing pending and show the same `count` strokes. */
export async function agreed(count, ...boards) {
    return until(`${count} strokes on every board`, async () => {
        const all = await Promise.all(boards.map((board) => board.status()));
        const [first] = all;
        const same = all.every((one) => one?.pending === 0 && one.strokes === count && one.digest === first.digest);
        return same ? first : undefined;
    }, async () => JSON.stringify(await Promise.all(boards.map((board) => board.status()))));
}

/** Waits until a program has printed a line with this pattern. Returns the match. */
export const printed = (program, pattern) => program.until(pattern, (line) => line.match(pattern) ?? undefined);
