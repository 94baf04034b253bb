// The pen and the laser pointer: what people see while they use them, and what is stored.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { follow } from "./input.mjs";
import { Board, Host, chromium, cleanUp, firefox, isNear, showsPixel, until } from "./lab.mjs";

afterEach(cleanUp);

/** No panel covers the strokes in a window of this size. */
const VIEWPORT = { width: 800, height: 600 };

/** Returns the thickness in pixels of the black ink in some columns, between two rows. Pale pixels count partially. */
async function thickness(board, columns, [top, bottom]) {
    const picture = await board.page.screenshot({ encoding: "base64" });
    return board.page.evaluate(async (picture, columns, top, bottom) => {
        const image = await createImageBitmap(await (await fetch(`data:image/png;base64,${picture}`)).blob());
        const context = new OffscreenCanvas(image.width, image.height).getContext("2d");
        context.drawImage(image, 0, 0);
        const inked = (column) => {
            const { data } = context.getImageData(column, top, 1, bottom - top);
            const reds = data.filter((_, at) => at % 4 === 0);
            return reds.reduce((ink, red) => ink + (255 - red) / (255 - 0x1e), 0);
        };
        return columns.map(inked);
    }, picture, columns, top, bottom);
}

/** Draws a line along a row from left to right. `force` maps the position, from 0 to 1, to the pressure. */
async function draw(board, pointerType, row, force) {
    const session = await board.page.createCDPSession();
    const send = (type, x, force, buttons) => session.send("Input.dispatchMouseEvent", {
        type, x, y: row, force, pointerType, button: "left", buttons, clickCount: type === "mouseMoved" ? 0 : 1,
    });
    await send("mousePressed", 260, force(0), 1);
    for (let step = 1; step <= 100; step++) await send("mouseMoved", 260 + step * 3, force(step / 100), 1);
    await send("mouseReleased", 560, 0, 0);
}

test("pen pressure widens the line, and a mouse's line is even", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url, { viewport: VIEWPORT });
    await board.wait("a leader", (status) => status.role === "leader");
    await draw(board, "pen", 136, (share) => 0.05 + 0.95 * share);
    await board.wait("the pen's stroke", (status) => status.strokes === 1 && status.pending === 0);
    await draw(board, "mouse", 165, () => 0.5);
    const drawn = await board.wait("the mouse's stroke", (status) => status.strokes === 2 && status.pending === 0);

    // Move the pointer away from the strokes.
    await board.page.mouse.move(410, 300);
    await board.picture("a pen's stroke above a mouse's");
    const columns = [280, 410, 540];
    const [light, middle, hard] = await thickness(board, columns, [122, 150]);
    assert.ok(light > 0.8 && light + 1 < middle && middle + 1 < hard, `${light}, ${middle} and ${hard} pixels`);
    const even = await thickness(board, columns, [157, 173]);
    assert.ok(even.every((pixels) => Math.abs(pixels - 4) < 1), `${even} pixels`);

    // The pressure is stored with the board.
    await board.page.reload();
    const again = await board.wait("the board again", (status) => status.strokes === 2);
    assert.equal(again.digest, drawn.digest);
    const [before, now] = [[light, middle, hard], await thickness(board, columns, [122, 150])];
    assert.ok(now.every((pixels, at) => Math.abs(pixels - before[at]) < 1), `${before} and then ${now} pixels`);
});

test("a stroke follows the pointer between frames, but not while a hand rests on the screen", async () => {
    const board = await Board.open(await chromium(), (await Host.start()).url, { viewport: VIEWPORT });
    await board.wait("a leader", (status) => status.role === "leader");
    const { page } = board;
    const isInk = isNear([30, 30, 30]);
    await follow(page, "hold 300 300 400 300");
    await showsPixel(board, "the stroke under the pen", [395, 300], isInk);
    // The board's frames no longer hear of the pointer.
    await page.evaluate(() => addEventListener("pointermove", (event) => event.stopPropagation(), { capture: true }));
    await page.mouse.move(500, 300);
    await showsPixel(board, "the stroke up to the pointer", [490, 300], isInk);
    await page.evaluate(() => dispatchEvent(new PointerEvent("pointerdown", { pointerId: 77 })));
    await page.mouse.move(500, 400);
    assert.ok((await thickness(board, [500], [340, 360]))[0] < 1);
});

for (const launch of [chromium, firefox]) {
    test(`${launch.name} shows a stroke below the panels while it is drawn, and the laser's trail`, async () => {
        const board = await Board.open(await launch(), (await Host.start()).url, { viewport: VIEWPORT });
        await board.wait("a leader", (status) => status.role === "leader");
        const does = async (...instructions) => {
            for (const instruction of instructions) await follow(board.page, instruction);
        };
        const [red, white] = [isNear([224, 49, 49]), isNear([255, 255, 255])];
        await board.page.focus("#board");
        await does("choose Colour/Red", "hold 500 85 120 85");
        await showsPixel(board, "the stroke under the pen", [350, 85], red);
        await showsPixel(board, "the panel above the stroke", [150, 85], white);
        await does("key Escape", "release");
        await showsPixel(board, "that the stroke is abandoned", [350, 85], white);
        await does("drag 500 85 120 85");
        await board.wait("the stroke", (status) => status.strokes === 1 && status.pending === 0);
        await showsPixel(board, "the finished stroke", [350, 85], red);

        await does("key k", "hold 300 470 500 470");
        let x = 300;
        await until("the laser's trail", async () => {
            await board.page.mouse.move((x = 800 - x), 470);
            return (await thickness(board, [410], [462, 478]))[0] > 0.3;
        });
        await does("release");
        await showsPixel(board, "that the trail has faded", [410, 470], white);
    });
}
