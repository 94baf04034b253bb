// A playtest of the game in `ordinary/`. `.ci/install ordinary_game` runs this on a network of its own.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { after, before, test } from "node:test";
import { PICTURES, xdotool } from "../desktop.mjs";
import { TIMEOUT_MS, chromium, cleanUp, display, printed, until } from "../lab.mjs";
import { failure } from "../messages.mjs";
import { focusWindow, quorum, sees } from "./game.mjs";

const MODEL = [0, 255, 0];
const TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".wasm": "application/wasm" };

before(async () => {
    process.chdir(process.env.QUORUM_GAME);
    process.env.DISPLAY = await display();
    // The software renderer leaves a core for the browser.
    process.env.LP_NUM_THREADS = "0";
});
after(cleanUp);

async function open(address) {
    const page = await (await chromium()).newPage();
    const logs = [];
    page.on("console", (message) => logs.push(message.text()));
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.setViewport({ width: 480, height: 480 });
    await page.goto(address);
    return { page, logs };
}

async function playsSound({ page, logs }) {
    await page.mouse.click(20, 400);
    await until("the sound", () => logs.some((line) => line.includes("The sound has played")), () => logs.join("\n"));
    assert.match(logs.join("\n"), /The die shows [1-6]/);
}

test("the page has its model and its sound on a site that answers unknown paths with the page", async () => {
    createServer((request, response) => {
        const asked = join("site", new URL(request.url, "http://site").pathname);
        const file = extname(asked) && existsSync(asked) ? asked : "site/index.html";
        response.setHeader("content-type", TYPES[extname(file)] ?? "application/octet-stream");
        response.end(readFileSync(file));
    }).listen(9000, "10.77.0.2").unref();
    const visitor = await open("http://10.77.0.2:9000/");
    await sees(visitor.page, "the model on a static site", MODEL);
    await playsSound(visitor);
    await visitor.page.close();
});

test("a tester plays with the window, and graphics errors of both reach the developer", async () => {
    const playtest = quorum("playtest");
    const [, link] = await printed(playtest, /^Link: (.*)/);
    await printed(playtest, /^Code: /);
    const window = focusWindow(".");
    await sees(window, "the model in the window", MODEL, ([x]) => x < 0);
    const tester = await open(link);
    await tester.page.locator('dialog.card button[value="Send reports"]').click();
    await sees(tester.page, "the model in the tester's page", MODEL, ([x]) => x > 0);
    await sees(window, "the window with a tester", MODEL, ([x]) => x > 0);
    await playsSound(tester);

    await tester.page.keyboard.press("F8");
    assert.equal((await failure(tester)).reason, "graphics-error");
    await tester.page.screenshot({ path: join(PICTURES, "a graphics error.png") });
    await printed(playtest, /^2\.\d+ .*100000/);
    xdotool("key", "F8");
    await printed(playtest, /^1\.\d+ .*100000/);
    await printed(playtest, /Your window has crashed/);
});
