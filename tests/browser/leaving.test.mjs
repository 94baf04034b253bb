// Leaving a page and coming back.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Board, Host, Native, agreed, chromium, folder, strokes, cleanUp, settle, until } from "./lab.mjs";

afterEach(cleanUp);

/** Opens a new board in a page and draws some strokes. */
async function alone(count = 0) {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url);
    await board.wait("its board", (status) => status.role === "leader");
    await board.draw(strokes(0, count));
    const { node } = await board.wait("its strokes", (status) => status.strokes === count && status.pending === 0);
    await board.link();
    return { host, board, node };
}

/** Closes a page as its user would and waits until it is closed. */
async function close({ page }) {
    await page.close({ runBeforeUnload: true });
    await until("the page to be closed", () => page.isClosed());
}

test("closing a drawing that the browser has stored asks nothing", async () => {
    const { board } = await alone();
    await board.drawLine(200);
    await board.wait("the stroke", (status) => status.strokes === 1 && status.pending === 0);
    await close(board);
    assert.deepEqual(board.dialogs, []);
});

test("closing a page while typing asks for confirmation", async () => {
    const { board } = await alone();
    const { page } = board;
    await page.focus("#board");
    await page.keyboard.press("t");
    await page.mouse.click(40, 200);
    await page.waitForSelector("textarea#text-field");
    // The clock stops, because a text that is saved after a while would be another reason to ask.
    await page.evaluate(() => {
        const now = performance.now();
        performance.now = () => now;
    });
    await page.keyboard.type("Hi");
    await settle(page);
    const { elements, pending } = await board.status();
    assert.deepEqual([elements, pending], [{}, 0]);
    await close(board);
    assert.deepEqual(board.dialogs, ["beforeunload"]);
});

test("closing a page with pending strokes asks for confirmation", async () => {
    // Only a newcomer can't go on alone.
    const host = await Host.start();
    const owner = Native.start(["--headless", "--data", await folder(), "--signal", host.url.replace("http", "ws")]);
    const link = await owner.link();
    await owner.kill();
    const board = await Board.open(await chromium(), link);
    await board.wait("its store", (status) => status.node);
    await board.draw(strokes(0, 1));
    // A browser asks only on a page that was used.
    await board.page.keyboard.press("v");
    await board.wait("a pending stroke", (status) => status.pending === 1);
    await close(board);
    assert.deepEqual(board.dialogs, ["beforeunload"]);
});

test("closing a page asks nothing while another peer has the drawing", async () => {
    const { board } = await alone();
    await board.drawLine(200);
    const native = Native.start(["--headless", "--data", await folder(), await board.link()]);
    await agreed(1, board, native);
    await board.wait("two voters", (status) => status.voters.length === 2);
    await close(board);
    assert.deepEqual(board.dialogs, []);
});

test("changing the address to another board's link opens that board", async () => {
    const { board, host } = await alone(20);
    const other = await Board.open(await chromium(), host.url);
    await other.wait("its board", (status) => status.role === "leader");
    await other.draw(strokes(1, 3));
    const { digest } = await other.wait("its strokes", (status) => status.strokes === 3 && status.pending === 0);
    const { hash } = new URL(await other.link());
    await board.page.evaluate((hash) => (location.hash = hash), hash);
    await until("the other board", async () => {
        // A loading page doesn't answer.
        const status = await board.status().catch(() => undefined);
        return status?.digest === digest;
    });
    const address = await board.page.evaluate(() => location.href);
    assert.ok(address.endsWith(hash) && !/[?&]#/.test(address), address);
});

test("a person who chooses to stay keeps their board's address", async () => {
    const { board, host } = await alone(20);
    const other = await Board.open(await chromium(), host.url);
    const { hash } = new URL(await other.link());
    const own = await board.link();
    let questions = 0;
    board.page.removeAllListeners("dialog").on("dialog", (dialog) => dialog.dismiss().then(() => questions++));
    await board.page.evaluate(() => addEventListener("beforeunload", (event) => event.preventDefault()));
    await board.drawLine(200);
    for (const attempt of [1, 2]) {
        await board.page.evaluate((hash) => void setTimeout(() => (location.hash = hash)), hash);
        await until("the question", () => questions === attempt);
        assert.equal(await board.page.evaluate(() => location.hash), new URL(own).hash);
    }
});

test("going back to the page reopens the board as the same node", async () => {
    const { board, node } = await alone(20);
    await board.page.evaluate(() => (window.left = true));
    await board.page.goto("about:blank");
    await board.page.goBack();
    const status = await until("the board in a new document", async () => {
        // A page restored from the back/forward cache reloads itself and doesn't answer in the meantime.
        const isNew = await board.page.evaluate(() => !window.left).catch(() => false);
        const status = isNew && (await board.status());
        return status?.strokes === 20 && status.role === "leader" && status;
    });
    assert.equal(status.node, node);
});

test("a page restored from the back/forward cache reloads as the same node", async () => {
    const { board, node } = await alone(20);
    // Browsers decide for themselves which pages to cache, so the test dispatches the events itself.
    const dispatch = (type) => window.dispatchEvent(new PageTransitionEvent(type, { persisted: true }));
    await board.page.evaluate(dispatch, "pagehide");
    const isLocked = async () => (await navigator.locks.query()).held.length > 0;
    await until("its store to be released", async () => !(await board.page.evaluate(isLocked)));
    await Promise.all([board.page.waitForNavigation(), board.page.evaluate(dispatch, "pageshow")]);
    const status = await board.wait("the board", (status) => status.strokes === 20 && status.role === "leader");
    assert.equal(status.node, node);
});
