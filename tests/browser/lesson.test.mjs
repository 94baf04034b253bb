// Teaching with a page. `examples/whiteboard/tests/desktop/lesson.rs` does the same natively.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { afterEach, test } from "node:test";
import { click, locate } from "./controls.mjs";
import { follow } from "./input.mjs";
import { Board, Host, chromium, cleanUp, firefox, isNear, settle, showsPixel, until } from "./lab.mjs";

afterEach(cleanUp);

const FILES = new URL("../../examples/whiteboard/tests/", import.meta.url);
const viewport = { width: 1280, height: 800 };

async function sitDown(browser, site = "127.0.0.1") {
    const url = (await Host.start()).url.replace("127.0.0.1", site);
    const board = await Board.open(await browser(), url, { viewport, query: "&name=Ada" });
    await board.wait("a board that goes on", (status) => status.role === "leader" && status.branch);
    await board.page.focus("#board");
    await listen(board);
    return board;
}

async function act({ page }, ...instructions) {
    for (const instruction of instructions) await follow(page, instruction);
}

/** Types into a panel's field, and presses Enter. */
async function answer({ page }, label, text) {
    await page.waitForSelector(`input[aria-label="${label}"]:focus`);
    await page.keyboard.type(text);
    await page.keyboard.press("Enter");
    await settle(page);
}

async function drop({ page }, name) {
    const bytes = [...(await readFile(new URL(name, FILES)))];
    await page.evaluate((bytes) => {
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File([new Uint8Array(bytes)], "file"));
        window.dispatchEvent(new DragEvent("drop", { dataTransfer }));
    }, bytes);
}

/** Keeps all notices, because a slow page may show one for a single frame. */
function listen({ page }) {
    return page.evaluate(() => {
        const root = document.documentElement;
        const keep = () => (window.notices += `\n${JSON.parse(root.dataset.controls).notice}`);
        window.notices = "";
        new MutationObserver(keep).observe(root, { attributeFilter: ["data-controls"] });
    });
}

function isTold({ page }, text) {
    const notices = () => page.evaluate(() => window.notices);
    return until(text, async () => (await notices()).includes(text), notices);
}

/** Runs a command of the palette, and returns the file instead of downloading it. */
async function saved(board, command) {
    await board.page.evaluate(() => {
        HTMLAnchorElement.prototype.click = async function () {
            window.saved = [...new Uint8Array(await (await fetch(this.href)).arrayBuffer())];
        };
    });
    await act(board, "key ctrl+slash");
    await answer(board, "Find a command", command);
    return Buffer.from(await until("a file", () => board.page.evaluate(() => window.saved)));
}

for (const browser of [chromium, firefox]) {
    test(`${browser.name}: a teacher writes on a PDF, presents it, and exports it`, async () => {
        const ada = await sitDown(browser);
        await drop(ada, "support/first_hour/encrypted.pdf");
        await ada.page.waitForSelector("input#text-field[type=password]");
        await act(ada, "choose Cancel");
        await drop(ada, "support/first_hour/worksheet.pdf");
        await act(ada, "choose Add");
        await ada.wait("the pages", ({ elements }) => elements.frame === 3 && elements.picture === 3);
        await act(ada, "drag 500 320 600 330", "key t", "click 520 270", "write Forty-two");
        await act(ada, "key m", "drag 650 200 750 200");
        await showsPixel(ada, "the highlight", [700, 200], ([red, green, blue]) => red > 245 && green > 220 && blue < 180);

        const phone = { viewport: { width: 400, height: 800 }, query: "&name=Bob" };
        const bob = await Board.open(await chromium(), await ada.link(), phone);
        await act(ada, "key alt+shift+p");
        await act(bob, "choose Follow");
        await listen(bob);
        for (const color of [[255, 200, 200], [200, 255, 200], [200, 200, 255]]) {
            await showsPixel(bob, `the slide in ${color}`, [50, 480], isNear(color));
            await act(ada, "key Right");
        }
        await act(ada, "key Escape");
        await isTold(bob, "stopped presenting");

        const input = await saved(ada, "save as pdf");
        const pages = execFileSync("pdftotext", ["-", "-"], { input, encoding: "utf8" }).split("\f");
        assert.deepEqual(pages.slice(0, -1).map((text) => text.includes("Forty-two")), [true, false, false]);
        assert.ok(pages.slice(0, -1).every((text) => text.trim()), "each page has its own text");
        const pixel = execFileSync("pdftoppm", "-f 3 -r 72 -x 400 -y 400 -W 1 -H 1 -".split(" "), { input });
        assert.deepEqual([...pixel.subarray(-3)], [200, 200, 255]);
    });
}

test("a board is renamed, duplicated and deleted, and the library outlives it", async () => {
    const ada = await sitDown(chromium);
    const hasTitle = (name) => until(name, async () => (await ada.page.title()) === `${name} – Whiteboard`);
    const databases = () => ada.page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name));
    await act(ada, "key r", "drag 400 300 600 450", "menu 500 300", "choose Add to the library…");
    await answer(ada, "Name in your library", "Crate");
    await isTold(ada, "Added 1 shape");
    await act(ada, "choose Menu", "choose Your boards", "choose Rename this board…");
    await answer(ada, "Name of the board", "Maths");
    await hasTitle("Maths");
    const first = await databases();
    await act(ada, "choose Menu", "choose Your boards", "choose Duplicate this board");
    await hasTitle("Copy of Maths");
    await act(ada, "choose Menu", "choose Your boards", "choose Delete the board…");
    await click(ada.page, "Delete the only copy");
    await isTold(ada, "Deleted the board");
    assert.deepEqual((await databases()).filter((name) => first.includes(name)), ["whiteboard-library"]);

    await ada.page.reload();
    await hasTitle("Copy of Maths");
    await drop(ada, "headless/files/cases/18-library.excalidrawlib");
    await locate(ada.page, "Shape");
    await act(ada, "choose Crate");
    assert.deepEqual((await ada.wait("the crate", ({ elements }) => elements.rectangle === 2)).elements, { rectangle: 2 });
});

test("on plain http, a board that is open in another tab isn't deleted", async () => {
    const browser = await chromium({ args: ["--host-resolver-rules=MAP board.test 127.0.0.1"] });
    const ada = await sitDown(() => browser, "board.test");
    const link = await ada.link();
    await act(ada, "key r", "drag 400 300 600 450", "choose Menu", "choose Your boards");
    // Without HTTPS, no browser promises to keep the boards.
    await locate(ada.page, "Warning");
    await Promise.all([ada.page.waitForNavigation(), click(ada.page, "New board")]);
    await ada.wait("an empty board", ({ elements }) => !elements.rectangle);
    await listen(ada);
    const tab = await Board.open(browser, link, { viewport });
    await tab.wait("the first board", ({ elements }) => elements.rectangle === 1);
    const steps = ["choose Delete the board…", "choose Delete the only copy"];
    await ada.page.bringToFront();
    await act(ada, "choose Menu", "choose Your boards", ...steps);
    await isTold(ada, "it is open in another tab");
    await tab.page.close();
    await act(ada, ...steps);
    await isTold(ada, "Deleted the board");
});

test("Save writes to the file that Save As has asked for, until another program changes it", async () => {
    const ada = await sitDown(chromium);
    // No script can answer the system's dialog, but the file is a real one of the browser's.
    await ada.page.evaluate(async () => {
        window.chosen = await (await navigator.storage.getDirectory()).getFileHandle("plan.excalidraw", { create: true });
        window.showSaveFilePicker = async () => window.chosen;
    });
    const text = () => ada.page.evaluate(async () => (await window.chosen.getFile()).text().catch(() => ""));
    await act(ada, "key ctrl+shift+s");
    await isTold(ada, "Saved as plan.excalidraw");
    await act(ada, "key o", "drag 400 300 600 450", "key ctrl+s");
    await until("the ellipse in that file", async () => (await text()).includes("ellipse"));
    await settle(ada.page);
    await ada.page.evaluate(async () => new Blob(["Other work"]).stream().pipeTo(await window.chosen.createWritable()));
    assert.match(String(await saved(ada, "save to a file")), /ellipse/);
    assert.equal(await text(), "Other work");
});
