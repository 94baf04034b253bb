// The fonts that a page fetches when a text needs them.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import { choose, follow, includeDrawing } from "./input.mjs";
import { Board, Host, Native, chromium, cleanUp, folder, settle, until } from "./lab.mjs";
import { differences } from "./likeness.mjs";

after(cleanUp);

/** The number of pixels in which a page may differ from a saved picture. */
const DIFFERENCES_MAX = 10;

/** Takes a tool, clicks, and enters a text as an input method does. */
async function write(board, tool, at, text) {
    const [{ page }, before] = [board, await board.status()];
    await page.keyboard.press(tool);
    // The finest lines of smaller letters fall between the pixels of a page without smooth edges.
    await follow(page, "choose Text/Large");
    await page.mouse.click(...at);
    await page.waitForSelector("textarea#text-field");
    await page.keyboard.sendCharacter(text);
    await page.keyboard.press("Escape");
    await board.wait("the text", ({ digest, pending }) => digest !== before.digest && pending === 0);
    // The finished text is selected, and its box would be in the picture.
    await page.keyboard.press("Escape");
    await settle(page);
}

/** Waits until a picture has been saved and the page looks like it. */
async function sees(board, file, most = DIFFERENCES_MAX) {
    const saved = await until(file, () => readFile(file).then((bytes) => bytes.length > 0 && bytes, () => false));
    let count;
    const isSame = async () => (count = await differences(board.page, saved)) <= most;
    await until("the letters", isSame, async () => `${count} pixels differ in ${await board.picture("fonts")}`);
}

/** Saves the board as SVG. That file and the saved PNG contain the drawing, and look the same in a browser. */
async function reopensPictures(board, downloads) {
    const [png, svg] = ["png", "svg"].map((ending) => join(downloads, `whiteboard.${ending}`));
    for (const instruction of ["choose Menu", "choose Save", "choose Save as SVG"]) await follow(board.page, instruction);
    const markup = await until(svg, () => readFile(svg, "utf8").then((text) => text.includes("</svg>") && text, () => false));
    for (const [file, copies] of [[png, 2], [svg, 3]]) {
        await choose(board.page, file);
        await board.wait("the drawing", ({ elements }) => elements.text === 2 * copies && elements.rectangle === copies);
    }
    await board.page.goto("about:blank");
    // Smooth edges would make thin lines paler than in the PNG file, which has twice the size.
    await board.page.setContent(`<body style="margin: 100px 300px; shape-rendering: crispEdges">${markup}`);
    // Letters are text there, which a browser always smooths.
    await sees(board, png, 4 * DIFFERENCES_MAX);
}

test("fonts are fetched when needed, and what was written or saved without them looks as it does natively", async () => {
    const [host, downloads] = [await Host.start(), await folder()];
    const browser = await chromium({ downloadBehavior: { policy: "allow", downloadPath: downloads } });
    // Requests for fonts wait until the test answers them.
    const requests = [];
    let network;
    const prepare = async (page) => {
        network = await page.createCDPSession();
        network.on("Fetch.requestPaused", ({ requestId, request }) => requests.push({ requestId, url: request.url }));
        await network.send("Fetch.enable", { patterns: [{ urlPattern: "*.ttf" }] });
    };
    const take = async (...scripts) => {
        await until(`requests for ${scripts}`, async () => requests.length >= scripts.length);
        assert.deepEqual(requests.map(({ url }) => basename(url)).sort(), scripts.map((name) => `NotoSans${name}.ttf`));
        return requests.splice(0).map(({ requestId }) => ({ requestId }));
    };
    const board = await Board.open(browser, host.url, { viewport: { width: 1280, height: 800 }, prepare });
    await board.wait("a leader", (status) => status.role === "leader");
    const { page } = board;
    await page.focus("#board");

    await write(board, "t", [400, 200], "Hello, Grüße");
    await includeDrawing(page);
    assert.deepEqual(requests, []);

    await write(board, "t", [400, 260], "你好，世界");
    const [first] = await take("Han");
    await network.send("Fetch.fulfillRequest", { ...first, responseCode: 200, body: btoa("<p>Not a font") });
    const [retry] = await take("Han");
    await network.send("Fetch.continueRequest", retry);
    await until("the font", () => page.evaluate(() => [...document.fonts].some(({ family }) => family === "NotoSansHan")));

    await write(board, "n", [800, 300], "歡迎來臺灣。こんにちは、안녕하세요 नमस्ते दुनिया สวัสดีครับ\nمرحبا بالعالم (12) שלום עולם!");
    const others = await take("Arabic", "Devanagari", "HanExtra", "Hangul", "Hebrew", "Thai");
    for (const action of ["down", "up"]) for (const key of ["Control", "Shift", "KeyE"]) await page.keyboard[action](key);
    await settle(page);
    for (const request of others) await network.send("Fetch.continueRequest", request);

    const native = join(downloads, "native.png");
    await Native.start(["--headless", "--data", await folder(), "--export", native, await board.link()]).exited;
    await sees(board, native);
    await sees(board, join(downloads, "whiteboard.png"));
    assert.deepEqual(requests, []);
    await reopensPictures(board, downloads);
});
