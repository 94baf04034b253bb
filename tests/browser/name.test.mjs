// The name people enter.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { click, locate } from "./controls.mjs";
import { Board, Host, Native, chromium, cleanUp, folder, settle } from "./lab.mjs";

after(cleanUp);

const VIEWPORT = { width: 800, height: 600 };

/** Opens the invitation dialog and returns its text field, which is an HTML element. */
async function field(board) {
    await board.page.focus("#board");
    await board.page.keyboard.down("Control");
    await board.page.keyboard.press("i");
    await board.page.keyboard.up("Control");
    await click(board.page, "More");
    return board.page.waitForSelector("#text-field");
}

test("a name is entered in a text field of the page, and survives a reload", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url, { viewport: VIEWPORT });
    await board.wait("a leader", (status) => status.role === "leader");
    const name = await field(board);
    await name.click({ count: 3 });
    // If the board received the `h`, it would select the hand tool, and nothing could be drawn.
    await board.page.keyboard.type("Zoë h");
    await board.picture("a name in its field");
    await board.page.keyboard.press("Enter");
    await board.page.keyboard.press("Escape");
    await board.page.waitForSelector("#text-field", { hidden: true });
    const { mouse } = board.page;
    await mouse.move(200, 300);
    await mouse.down();
    await mouse.move(300, 350, { steps: 8 });
    await mouse.up();
    await board.wait("a stroke", (status) => status.strokes === 1 && status.pending === 0);

    await board.page.reload();
    await board.wait("the board again", (status) => status.strokes === 1);
    const again = await field(board);
    assert.equal(await again.evaluate((input) => input.value), "Zoë h");
});

test("a phone asks for the name in a single row", async () => {
    const viewport = { width: 390, height: 780, hasTouch: true, isMobile: true };
    const board = await Board.open(await chromium(), (await Host.start()).url, { viewport });
    Native.start(["--headless", "--data", await folder(), await board.link()]);
    const name = await board.page.waitForSelector("#text-field");
    await settle(board.page, 8);
    await board.picture("the name prompt on a phone");
    const { y, height } = await name.boundingBox();
    assert.ok(y + height < viewport.height / 4, `the field ends at ${y + height}`);
    const [, buttonY] = await locate(board.page, "Done");
    assert.ok(y < buttonY && buttonY < y + height, `the button is at ${buttonY}`);
    await click(board.page, "Done");
    await board.page.waitForSelector("#text-field", { hidden: true });
});
