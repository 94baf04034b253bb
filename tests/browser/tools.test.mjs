// The whiteboard's tools, with a mouse and a keyboard.

import assert from "node:assert/strict";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import { Board, Host, Native, chromium, cleanUp, firefox, folder, settle, until } from "./lab.mjs";
import { differences } from "./likeness.mjs";

after(cleanUp);

const tour = JSON.parse(await readFile(new URL("../support/tour.json", import.meta.url)));

/** The number of pixels in which a page may differ from the picture that it saves. */
const DIFFERENCES_MAX = 10;

/** Drags from the first point along the others. */
async function drag(page, ...points) {
    await hold(page, ...points);
    await follow(page, "release");
}

/** The same without releasing. */
async function hold(page, [fromX, fromY], ...points) {
    await page.mouse.move(fromX, fromY);
    await page.mouse.down();
    for (const [x, y] of points) await page.mouse.move(x, y, { steps: 4 });
    // Otherwise, the board may see the last motion and the next keys in the same frame.
    await settle(page);
}

/** Presses keys with the names that the native tests use, such as `ctrl+shift+Up`. */
async function press(page, keys, options) {
    const names = keys.split("+").map(keyName);
    const last = names.pop();
    for (const modifier of names) await page.keyboard.down(modifier);
    await page.keyboard.press(last, options);
    for (const modifier of names.reverse()) await page.keyboard.up(modifier);
}

function keyName(key) {
    const names = { ctrl: "Control", shift: "Shift", alt: "Alt", Up: "ArrowUp", Return: "Enter" };
    const signs = { bracketleft: "BracketLeft", bracketright: "BracketRight", equal: "Equal", minus: "Minus", 0: "Digit0" };
    return names[key] ?? signs[key] ?? (key.length === 1 ? `Key${key.toUpperCase()}` : key);
}

/** Follows an instruction of the tour. */
async function follow(page, instruction) {
    const [verb, ...words] = instruction.split(" ");
    const points = words.flatMap((_, index) => (index % 2 ? [] : [words.slice(index, index + 2).map(Number)]));
    const actions = {
        key: () => (words[0] === "ctrl+v" ? paste(page) : press(page, words[0])),
        down: () => page.keyboard.down(keyName(words[0])),
        up: () => page.keyboard.up(keyName(words[0])),
        click: () => page.mouse.click(...points[0]),
        menu: () => page.mouse.click(...points[0], { button: "right" }),
        drag: () => drag(page, ...points),
        double: () => page.mouse.click(...points[0], { count: 2 }),
        hold: () => hold(page, ...points),
        release: () => page.mouse.up(),
        write: async () => {
            await page.waitForSelector("textarea#text-field");
            await page.keyboard.type(words.join(" "));
            await page.keyboard.press("Escape");
        },
    };
    await actions[verb]();
    if (["click", "menu", "release", "write"].includes(verb)) await settle(page);
}

async function paste(page) {
    await until("a text in the clipboard", () => page.evaluate(async () => (await navigator.clipboard.readText()) !== ""));
    await press(page, "ctrl+v", { commands: ["Paste"] });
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

/** Returns what a saved drawing says about its elements. See `summary` in `tests/tools.rs`. */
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

    const chooseInList = async (click) => {
        for (const instruction of ["click 39 39", "click 100 90"]) await follow(page, instruction);
        await settle(page);
        await Promise.all([page.waitForNavigation(), page.mouse.click(...click)]);
    };
    await chooseInList([265, 252]);
    await board.wait("a new board", ({ role, digest }) => role === "leader" && digest !== drawn.digest);
    await settle(page);
    await chooseInList([300, 370]);
    await board.wait("the first board", (status) => status.digest === drawn.digest);
});

test("a tour of all tools leaves the same drawing as natively, and copies it as a picture", async () => {
    const host = await Host.start();
    const downloads = await folder();
    const browser = await chromium({ downloadBehavior: { policy: "allow", downloadPath: downloads } });
    await browser.defaultBrowserContext().overridePermissions(host.url, ["clipboard-read", "clipboard-sanitized-write"]);
    const board = await Board.open(browser, host.url, { viewport: { width: 1280, height: 800 } });
    await board.wait("a leader", (status) => status.role === "leader");
    const { page } = board;
    await page.focus("#board");
    let digest, elements;
    for (const { what, do: instructions, elements: counts, same, picture } of tour.steps) {
        elements = counts ?? elements;
        for (const instruction of instructions) await follow(page, instruction);
        if (same) {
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
    await follow(page, "click 1070 352");
    await sees(board, { picture: 1 });
});
