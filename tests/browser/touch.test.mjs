// Touch on a phone.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Board, Host, chromium, cleanUp, colors, settle, until } from "./lab.mjs";

after(cleanUp);

const PHONE = { viewport: { width: 390, height: 780, hasTouch: true, isMobile: true, deviceScaleFactor: 1 } };

test("one finger draws and opens menus, and pinching leaves no stroke", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url, PHONE);
    await board.wait("a leader", (status) => status.role === "leader");
    const { touchscreen } = board.page;
    await touchscreen.touchStart(100, 300);
    for (let step = 1; step < 12; step++) await touchscreen.touchMove(100 + step * 15, 300 + Math.sin(step) * 40);
    await touchscreen.touchEnd();
    const drawn = await board.wait("a stroke", (status) => status.strokes === 1 && status.pending === 0);

    const session = await board.page.createCDPSession();
    const fingers = (type, ...points) =>
        session.send("Input.dispatchTouchEvent", { type, touchPoints: points.map(([x, y], id) => ({ x, y, id })) });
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

    const tap = async (x, y) => {
        // Both at once, or a slow frame would make it a long press.
        await Promise.all([fingers("touchStart", [x, y]), fingers("touchEnd")]);
        await settle(board.page, 8);
    };
    // A long press opens the menu, whose third entry draws a frame.
    await fingers("touchStart", [60, 340]);
    await settle(board.page, 45);
    await fingers("touchEnd");
    await tap(120, 448);
    await touchscreen.touchStart(100, 400);
    await touchscreen.touchMove(200, 460);
    await touchscreen.touchEnd();
    assert.equal((await board.wait("a frame", ({ elements }) => elements.frame === 1)).strokes, 2);
    // The last button of the toolbar opens the main menu.
    await tap(327, 736);
    await tap(250, 638);
    await until("the dark theme", async () => (await colors(board.page)).light < 50_000);
});
