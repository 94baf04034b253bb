// Dropping files on the board.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import { press } from "./input.mjs";
import { Board, Host, chromium, cleanUp, folder, isNear, showsPixel, strokes } from "./lab.mjs";

after(cleanUp);

const ELLIPSE = { type: "ellipse", x: 300, y: 200, width: 90, height: 90, backgroundColor: "#ff0000" };

/** Drags a file with this text onto the board, as from a file manager, and drops it once the board shows its hint. */
async function drop(board, text) {
    const file = join(await folder(), "file");
    await writeFile(file, text);
    const session = await board.page.createCDPSession();
    const data = { items: [], files: [file], dragOperationsMask: 1 };
    const send = (type) => session.send("Input.dispatchDragEvent", { type, x: 400, y: 300, data });
    await send("dragEnter");
    await send("dragOver");
    await showsPixel(board, "a frame around the board", [7, 300], isNear([84, 80, 201]));
    await send("drop");
    await showsPixel(board, "no more frame", [7, 300], isNear([255, 255, 255]));
}

test("dropped drawings are added and can be undone, and other files are ignored", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const board = await Board.open(browser, host.url, { viewport: { width: 800, height: 420 } });
    await board.wait("a leader", (status) => status.role === "leader");
    const tabs = (await browser.pages()).length;
    await drop(board, "This is not a drawing.");
    await drop(board, JSON.stringify({ type: "excalidraw", elements: [ELLIPSE] }));
    await showsPixel(board, "the file's ellipse", [345, 245], isNear([255, 0, 0]));
    await drop(board, JSON.stringify(strokes(0, 30)));
    await board.wait("the file's strokes", (status) => status.strokes === 30 && status.pending === 0);
    await press(board.page, "ctrl+z");
    await board.wait("no strokes", (status) => status.strokes === 0 && status.pending === 0);
    assert.equal((await browser.pages()).length, tabs, "the browser opens none of the files itself");
});
