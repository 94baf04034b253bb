// Dropping files on the board.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Board, Host, chromium, strokes, cleanUp } from "./lab.mjs";

after(cleanUp);

/** Drops a text file on the board. Returns whether the page handled each event; if not, the browser opens the file. */
async function drop(board, text) {
    return board.page.evaluate((text) => {
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File([text], "strokes.json", { type: "application/json" }));
        const canvas = document.getElementById("board");
        const isHandled = (type) => {
            const event = new DragEvent(type, { dataTransfer, bubbles: true, cancelable: true });
            return !canvas.dispatchEvent(event);
        };
        return ["dragover", "drop"].map(isHandled);
    }, text);
}

test("a dropped stroke file is drawn and can be undone, and other files are ignored", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url);
    await board.wait("a leader", (status) => status.role === "leader");
    assert.deepEqual(await drop(board, "This is not a stroke file."), [true, true]);
    assert.deepEqual(await drop(board, JSON.stringify(strokes(0, 30))), [true, true]);
    await board.wait("the file's strokes", (status) => status.strokes === 30 && status.pending === 0);
    await board.page.focus("#board");
    await board.page.keyboard.down("Control");
    await board.page.keyboard.press("z");
    await board.page.keyboard.up("Control");
    await board.wait("an empty board", (status) => status.strokes === 0 && status.pending === 0);
});
