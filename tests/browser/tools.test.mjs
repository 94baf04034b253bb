// The whiteboard's tools, with a mouse and a keyboard.

import assert from "node:assert/strict";
import { readFile, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { click } from "./controls.mjs";
import { drag, follow, press } from "./input.mjs";
import { Board, Host, Native, chromium, cleanUp, firefox, folder, isNear, settle, showsPixel, until } from "./lab.mjs";
import { differences } from "./likeness.mjs";

afterEach(cleanUp);

const TOURS = new URL("../../examples/whiteboard/tests/support/tours/", import.meta.url);

/** The number of pixels in which a page may differ from the picture that it saves. */
const DIFFERENCES_MAX = 10;

/** Waits for a saved file that contains a text this often, and removes it. */
async function findsSaved(downloads, [ending, text, count]) {
    const file = join(downloads, `whiteboard.${ending}`);
    const found = async () => (await readFile(file, "latin1").catch(() => "")).split(text).length - 1;
    await until(`${count} times ${text} in ${file}`, async () => (await found()) === count, found);
    await rm(file);
}

/** Drops the selection, saves a picture of the board, and waits until the page shows the same. */
async function seesWhatIsSaved(board, downloads) {
    await press(board.page, "Escape");
    await press(board.page, "ctrl+shift+e");
    const file = join(downloads, "whiteboard.png");
    const saved = await until("a picture", () => readFile(file).then((bytes) => bytes.length > 0 && bytes, () => false));
    await rm(file);
    let count;
    const isSame = async () => (count = await differences(board.page, saved)) <= DIFFERENCES_MAX;
    await until("the saved picture", isSame, async () => `${count} pixels differ in ${await board.picture("tour")}`);
}

/** Returns what a saved drawing says about its elements. See `summary` in `examples/whiteboard/tests/desktop/tours.rs`. */
function summary({ elements }) {
    return elements.map((element) => {
        const words = ["type", "strokeStyle", "strokeColor", "backgroundColor", "originalText", "name"];
        const sides = element.type === "freedraw" ? [] : ["x", "y", "width", "height"];
        const known = words.filter((word) => word in element).map((word) => element[word]);
        const names = ["opacity", "strokeWidth", "roughness", "fontSize", ...sides].filter((name) => name in element);
        const numbers = [...names.map((name) => element[name]), (element.angle * 180) / Math.PI, element.groupIds.length];
        return [...known, ...numbers.map(Math.round)];
    });
}

/** Waits until the board has exactly these elements. */
async function sees(board, elements) {
    const what = JSON.stringify(elements);
    return board.wait(what, (status) => JSON.stringify(status.elements) === what && status.pending === 0);
}

test("shapes and text are drawn, moved and undone in Firefox, and the list of boards leads back to them", async () => {
    const host = await Host.start();
    const viewport = { width: 1000, height: 640 };
    const board = await Board.open(await firefox(), host.url, { viewport });
    await board.wait("a leader", (status) => status.role === "leader");
    const { page } = board;
    await page.focus("#board");
    await page.keyboard.press("r");
    await drag(page, [400, 250], [600, 380]);
    const drawn = await sees(board, { rectangle: 1 });
    await drag(page, [500, 250], [530, 300]);
    const moved = await board.wait("a move", ({ digest, pending }) => digest !== drawn.digest && pending === 0);
    await page.keyboard.press("Enter");
    await page.waitForSelector("textarea#text-field");
    const hasFont = () => [...document.fonts].some(({ family, status }) => /Patrick Hand/.test(family) && status === "loaded");
    await until("the board's font in the browser", () => page.evaluate(hasFont));
    await page.keyboard.type("inside");
    await page.keyboard.press("Escape");
    const written = await board.wait("a text", ({ digest, pending }) => digest !== moved.digest && pending === 0);
    await page.keyboard.press("t");
    await page.mouse.click(450, 480);
    await page.waitForSelector("textarea#text-field");
    await page.keyboard.type("Grüße\nan alle");
    // A click beside the text ends it.
    await page.mouse.click(700, 540);
    await page.waitForSelector("textarea#text-field", { hidden: true });
    await sees(board, { rectangle: 1, text: 1 });
    await page.keyboard.down("Control");
    await page.keyboard.press("z");
    assert.equal((await sees(board, { rectangle: 1 })).digest, written.digest);
    await page.keyboard.press("z");
    await board.wait("an empty shape", (status) => status.digest === moved.digest);
    await page.keyboard.press("z");
    await page.keyboard.up("Control");
    await board.wait("the first place", (status) => status.digest === drawn.digest);

    const chooseInList = async (name) => {
        for (const instruction of ["choose Menu", "choose Your boards"]) await follow(page, instruction);
        await Promise.all([page.waitForNavigation(), click(page, name)]);
    };
    await chooseInList("New board");
    await board.wait("a new board", ({ role, digest }) => role === "leader" && digest !== drawn.digest);
    await settle(page);
    await chooseInList("Board");
    await board.wait("the first board", (status) => status.digest === drawn.digest);

    // Firefox opens its menus with Alt and a letter, unless the page prevents that.
    await page.focus("#board");
    await page.evaluate(() => addEventListener("keydown", (event) => (window.isPrevented = event.defaultPrevented)));
    for (const keys of ["alt+s", "alt+r", "alt+z", "alt+shift+c", "alt+shift+d", "alt+q"]) {
        await press(page, keys);
        assert.equal(await page.evaluate(() => window.isPrevented), keys !== "alt+q", keys);
    }
    // The address bar, the search field and the developer tools stay the browser's.
    for (const [key, shiftKey] of [["l", false], ["e", false], ["I", true], ["L", true]]) {
        const init = { key, code: `Key${key.toUpperCase()}`, ctrlKey: true, shiftKey, cancelable: true };
        const isLeft = await page.$eval("#board", (board, init) => board.dispatchEvent(new KeyboardEvent("keydown", init)), init);
        assert.equal(isLeft, key !== "L", key);
    }
    await showsPixel(board, "the dark theme", [705, 505], ([red]) => red < 100);
});

test("a guest is asked for a name, and others see the guest drag and write", async () => {
    const [host, viewport] = [await Host.start(), { width: 800, height: 520 }];
    const ada = await Board.open(await chromium(), host.url, { viewport, query: "&name=Ada" });
    const bob = await Board.open(await chromium(), await ada.link(), { viewport });
    const does = async (...instructions) => {
        for (const instruction of instructions) await follow(bob.page, instruction);
    };
    const isInk = (pixel) => Math.min(...pixel) < 150;
    await bob.wait("two voters", (status) => status.voters.length === 2);
    const name = await bob.page.waitForSelector("input#text-field");
    await settle(bob.page);
    await name.click({ count: 3 });
    await bob.page.keyboard.type("Bob\n");
    await bob.page.waitForSelector("input#text-field", { hidden: true });
    assert.equal(await bob.page.evaluate(() => localStorage["whiteboard-name"]), "Bob");

    await does("key r", "drag 300 200 460 260");
    const { digest } = await sees(ada, { rectangle: 1 });
    await does("hold 420 200 420 300");
    await showsPixel(ada, "the dragged shape", [340, 300], isInk);
    await showsPixel(ada, "its empty place", [340, 200], (pixel) => !isInk(pixel));
    assert.equal((await ada.status()).digest, digest, "nothing is committed during a drag");
    await does("release", "key t", "click 500 400");
    await bob.page.waitForSelector("textarea#text-field");
    await showsPixel(ada, "who is writing", [503, 372], isInk);

    // Escape belongs to an input method while it composes a letter.
    const session = await bob.page.createCDPSession();
    await session.send("Input.imeSetComposition", { text: "´", selectionStart: 1, selectionEnd: 1 });
    await does("key Escape");
    await settle(bob.page);
    await session.send("Input.insertText", { text: "é" });
    assert.equal(await bob.page.$eval("textarea#text-field", (field) => field.value), "é");
    await sees(ada, { rectangle: 1, text: 1 });
    await ada.picture("somebody is writing");
    await does("key Escape");
    await showsPixel(ada, "that nobody is writing", [503, 372], (pixel) => !isInk(pixel));

    // A pinch on a touchpad is a wheel with Ctrl, although no key is pressed.
    await bob.page.mouse.move(500, 330);
    await session.send("Input.dispatchMouseEvent", { type: "mouseWheel", x: 500, y: 330, deltaX: 0, deltaY: -12, modifiers: 2 });
    await showsPixel(bob, "the shape at 112 %", [276, 330], isInk);

    await does("hold 276 320 276 220");
    await ada.page.focus("#board");
    for (const keys of ["ctrl+a", "Delete"]) await press(ada.page, keys);
    await sees(bob, {});
    await does("release");
    await showsPixel(bob, "the offer to bring the shape back", [360, 166], isNear([84, 80, 201]));
    await does("choose Bring it back");
    await sees(ada, { rectangle: 1 });
});

/** Follows a tour, and checks that it leaves the same drawing as natively. Returns the board. */
async function followTour(name) {
    const tour = JSON.parse(await readFile(new URL(name, TOURS)));
    const host = await Host.start();
    const downloads = await folder();
    const browser = await chromium({ downloadBehavior: { policy: "allow", downloadPath: downloads } });
    await browser.defaultBrowserContext().overridePermissions(host.url, ["clipboard-read", "clipboard-sanitized-write"]);
    const board = await Board.open(browser, host.url, { viewport: { width: 1280, height: 800 } });
    await board.wait("a leader", (status) => status.role === "leader");
    const { page } = board;
    await page.focus("#board");
    let digest, elements;
    for (const { what, do: instructions, elements: counts, same, saves, pixels = [], picture } of tour.steps) {
        elements = counts ?? elements;
        for (const instruction of instructions) await follow(page, instruction);
        for (const [x, y, color] of pixels) {
            await showsPixel(board, what, [x, y], isNear(Array.isArray(color) ? color : [color, color, color]));
        }
        if (saves) {
            await findsSaved(downloads, saves);
        } else if (same) {
            await settle(page);
            assert.equal((await sees(board, elements)).digest, digest, what);
        } else {
            await board.wait(what, (status) => status.digest !== digest && status.pending === 0);
            digest = (await sees(board, elements)).digest;
        }
        if (picture) await seesWhatIsSaved(board, downloads);
    }
    const file = join(await folder(), "board.excalidraw");
    const saved = Native.start(["--headless", "--data", await folder(), "--export", file, await board.link()]);
    await saved.exited;
    assert.deepEqual(summary(JSON.parse(await readFile(file))), tour.drawing);
    return board;
}

for (const name of (await readdir(TOURS)).filter((name) => name !== "tools.json")) {
    test(`the tour in ${name} leaves the same drawing as natively`, () => followTour(name));
}

test("a tour of all tools leaves the same drawing as natively, and copies it as a picture", async () => {
    const board = await followTour("tools.json");
    const { page } = board;
    await press(page, "alt+shift+c");
    const copied = () => page.evaluate(async () => (await navigator.clipboard.read()).flatMap(({ types }) => types));
    await until("a picture in the clipboard", async () => (await copied()).includes("image/png"));
    await press(page, "ctrl+v", { commands: ["Paste"] });
    await board.wait("the picture", ({ elements }) => elements.picture === 1);

    // Copied pictures travel in Excalidraw's format, and the menu pastes them, too.
    await press(page, "ctrl+a");
    await press(page, "ctrl+x");
    await sees(board, {});
    const text = () => page.evaluate(() => navigator.clipboard.readText().catch(() => ""));
    await until("the picture's file in the clipboard", async () => (await text()).includes("data:image/png"));
    const scene = JSON.parse(await text());
    scene.elements = scene.elements.filter(({ type }) => type === "image");
    assert.equal(scene.elements.length, 1, "the keys pasted once");
    await page.evaluate((text) => navigator.clipboard.writeText(text), JSON.stringify(scene));
    await follow(page, "menu 1000 300");
    await follow(page, "choose Paste");
    await sees(board, { picture: 1 });
});
