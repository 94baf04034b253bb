// Touch on a phone.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { locate } from "./controls.mjs";
import { Board, Host, chromium, cleanUp, colors, isNear, settle, showsPixel, until } from "./lab.mjs";

afterEach(cleanUp);

const PHONE = { viewport: { width: 390, height: 780, hasTouch: true, isMobile: true, deviceScaleFactor: 1 } };
const SELECTED = [227, 226, 254];

/** Opens an empty board on a phone. Returns it with ways to touch it and to type. */
async function openOnPhone(size = {}) {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url, { viewport: { ...PHONE.viewport, ...size } });
    await board.wait("a leader", (status) => status.role === "leader");
    await settle(board.page, 8);
    const session = await board.page.createCDPSession();
    const fingers = (type, ...points) =>
        session.send("Input.dispatchTouchEvent", { type, touchPoints: points.map(([x, y], id) => ({ x, y, id })) });
    const tap = async (...places) => {
        const points = await Promise.all(places.map((place) => (Array.isArray(place) ? place : locate(board.page, place))));
        // All at once, or a slow frame would make it a long press.
        await Promise.all(points.flatMap((point) => [fingers("touchStart", point), fingers("touchEnd")]));
        await settle(board.page, 8);
    };
    return { board, session, fingers, tap };
}

test("one finger draws and opens menus, and pinching leaves no stroke", async () => {
    const { board, fingers, tap } = await openOnPhone();
    const { touchscreen } = board.page;
    await touchscreen.touchStart(100, 300);
    for (let step = 1; step < 12; step++) await touchscreen.touchMove(100 + step * 15, 300 + Math.sin(step) * 40);
    await touchscreen.touchEnd();
    const drawn = await board.wait("a stroke", (status) => status.strokes === 1 && status.pending === 0);

    await fingers("touchStart", [150, 400]);
    await fingers("touchStart", [150, 400], [250, 400]);
    for (let step = 1; step < 8; step++) await fingers("touchMove", [150 - step * 8, 400], [250 + step * 8, 400]);
    await fingers("touchEnd");
    // A stroke left by the pinch would be committed before this one.
    await touchscreen.touchStart(100, 500);
    await touchscreen.touchMove(200, 520);
    await touchscreen.touchEnd();
    const after = await board.wait("another stroke", (status) => status.commit > drawn.commit && status.pending === 0);
    assert.equal(after.strokes, 2);

    // A long press opens the menu.
    await fingers("touchStart", [60, 340]);
    await locate(board.page, "Draw a frame");
    await fingers("touchEnd");
    await tap("Draw a frame");
    await touchscreen.touchStart(100, 400);
    await touchscreen.touchMove(200, 460);
    await touchscreen.touchEnd();
    assert.equal((await board.wait("a frame", ({ elements }) => elements.frame === 1)).strokes, 2);
    await tap("Menu");
    await tap("Settings");
    await tap("Light or dark");
    await until("the dark theme", async () => (await colors(board.page)).light < 50_000);
});

test("a phone that is held sideways reaches every property, undo and the lasso", async () => {
    const { board, fingers, tap } = await openOnPhone({ width: 844, height: 390 });
    const swipe = async (from, ...points) => {
        await Promise.all([fingers("touchStart", from), fingers("touchMove", points.shift())]);
        for (const point of points) {
            await settle(board.page);
            await fingers("touchMove", point);
        }
        await settle(board.page, 8);
        await fingers("touchEnd");
        await settle(board.page, 8);
    };
    const has = (count) => board.wait(`${count} rectangles`, ({ elements }) => (elements.rectangle ?? 0) === count);
    await tap("Rectangle");
    await swipe([250, 120], [350, 220]);
    await has(1);
    await tap("More choices");
    // All properties don't fit, so the board's backgrounds appear only after scrolling.
    for (let count = 0; count < 3; count++) await swipe([778, 290], [778, 270], [778, 150], [778, 10]);
    await board.picture("a phone that is held sideways");
    await tap("Background of the board/Yellow");
    await showsPixel(board, "a yellow background", [444, 204], isNear([255, 249, 219]));
    await tap("Fewer choices");
    await tap("Delete");
    await has(0);
    await tap("Undo");
    await has(1);

    await tap([450, 280]);
    await tap("Menu");
    await swipe([132, 260], [132, 240], [132, 140], [132, 20]);
    await board.picture("the menu's end on a phone that is held sideways");
    await tap("Settings");
    await tap("Select with a lasso");
    await swipe([220, 100], [400, 100], [400, 250], [220, 250]);
    await tap("Delete");
    await has(0);
});

/** Types a word as Android's keyboard does: every key has the code 229, and the word is corrected when it ends. */
async function compose(session, typed, corrected) {
    for (let end = 1; end <= typed.length; end++) {
        await session.send("Input.dispatchKeyEvent", { type: "rawKeyDown", key: "Unidentified", windowsVirtualKeyCode: 229 });
        await session.send("Input.imeSetComposition", { text: typed.slice(0, end), selectionStart: end, selectionEnd: end });
    }
    if (corrected) await session.send("Input.insertText", { text: corrected });
}

/** Runs in the page. Lays a keyboard over all but this height, which Chromium can't emulate. */
function coverBelow(height) {
    Object.defineProperty(visualViewport, "height", { get: () => Math.min(height, innerHeight), configurable: true });
    visualViewport.dispatchEvent(new Event("resize"));
}

/** Runs in the page. Safari shows its keyboard only if a field is focused while a tap is being handled. */
function watchFocus() {
    HTMLTextAreaElement.prototype.focus = function () {
        window.isFocusedByTap ||= window.event?.type === "touchend";
        HTMLElement.prototype.focus.call(this);
    };
}

test("a tap opens the keyboard, the text stays above it, and a double tap opens the text again", async () => {
    const { board, session, fingers, tap } = await openOnPhone();
    const { page } = board;
    await page.evaluate(watchFocus);
    await tap("Note");
    await fingers("touchStart", [200, 520]);
    const field = await page.waitForSelector("textarea:focus");
    await fingers("touchEnd");
    await settle(page);
    assert.ok(await page.evaluate(() => window.isFocusedByTap));

    const isAbove = (field, y) => field.offsetTop > 0 && field.offsetTop + field.scrollHeight <= y;
    const staysAbove = (y) => until(`the text above ${y}`, () => field.evaluate(isAbove, y));
    await page.evaluate(coverBelow, 440);
    await staysAbove(440);
    await compose(session, "helo", "Hello");
    // Safari reports the key that has ended a composition afterwards.
    await session.send("Input.dispatchKeyEvent", { type: "rawKeyDown", key: "Escape", windowsVirtualKeyCode: 229 });
    await page.keyboard.type("\n\n\n");
    await compose(session, "all");
    await staysAbove(440);
    await showsPixel(board, "the note, which has moved with its text", [120, 330], isNear([255, 236, 153]));
    await board.picture("a keyboard over the page");
    // Other browsers shrink the page, so the panels move up.
    await page.setViewport({ ...PHONE.viewport, height: 440 });
    await staysAbove(306);
    await board.picture("a keyboard below the page");

    await page.evaluate(coverBelow, 780);
    await page.setViewport(PHONE.viewport);
    await showsPixel(board, "the toolbar in its place", [224, 736], isNear(SELECTED));
    await tap([40, 400]);
    await page.waitForSelector("textarea", { hidden: true });
    await tap([130, 240], [140, 246]);
    const again = await page.waitForSelector("textarea:focus");
    assert.equal(await again.evaluate(({ value }) => value), "Hello\n\n\nall", "the unfinished word is kept");

    // The finger is beside the field when it is lifted, and the browser then clicks on the board.
    await tap([40, 400]);
    await tap("Text");
    await tap([120, 250]);
    assert.ok(await page.$("textarea:focus"), "the field stays open");

    await tap([40, 400]);
    await tap("Rectangle");
    for (const [from, to] of [[[40, 200], [80, 240]], [[370, 340], [5, 20]]]) {
        await Promise.all([fingers("touchStart", from), fingers("touchMove", to), fingers("touchEnd")]);
        await settle(page, 8);
    }
    await page.keyboard.press("s");
    await settle(page, 8);
    await board.picture("all properties on a phone");
    await tap("Align/Center horizontally");
    await page.keyboard.press("s");
    await showsPixel(board, "the note, centred on the square", [90, 150], isNear([255, 236, 153]));
});
