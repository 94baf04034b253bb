// Two people on one board. `examples/whiteboard/tests/desktop/together.rs` does the same natively.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { follow } from "./input.mjs";
import { Board, Host, chromium, cleanUp, isNear, showsPixel } from "./lab.mjs";

afterEach(cleanUp);

const [isInk, isPaper] = [isNear([30, 30, 30]), isNear([255, 255, 255])];

/** Opens a board for two people, on which Ada has drawn and selected a rectangle. */
async function withRectangle() {
    const [host, viewport] = [await Host.start(), { width: 1280, height: 800 }];
    const ada = await Board.open(await chromium(), host.url, { viewport, query: "&name=Ada" });
    const bob = await Board.open(await chromium(), await ada.link(), { viewport, query: "&name=Bob" });
    await bob.wait("two voters", (status) => status.voters.length === 2);
    await ada.page.focus("#board");
    for (const instruction of ["key r", "drag 400 300 600 450"]) await follow(ada.page, instruction);
    await showsPixel(bob, "the rectangle", [510, 300], isInk);
    return { ada, bob };
}

test("neither stray keys nor undo destroy a guest's text", async () => {
    const { ada, bob } = await withRectangle();
    const empty = await ada.wait("the rectangle", (status) => status.elements.rectangle === 1 && status.pending === 0);
    await bob.page.focus("#board");
    for (const instruction of ["key t", "click 500 375", "type Mine"]) await follow(bob.page, instruction);
    await ada.wait("his text", (status) => status.digest !== empty.digest);

    // As shortcuts, these keys would delete the shape and take the eraser.
    for (const instruction of ["key Return", "key BackSpace", "key e", "drag 500 200 500 330"]) await follow(ada.page, instruction);
    await follow(bob.page, "key Escape");
    for (const instruction of ["key ctrl+z", "key o", "drag 700 500 800 600"]) await follow(ada.page, instruction);
    const { elements } = await bob.wait("the ellipse", (status) => status.elements.ellipse === 1);
    assert.deepEqual(elements, { ellipse: 1, rectangle: 1 });
    for (const instruction of ["key t", "click 500 375"]) await follow(bob.page, instruction);
    const field = await bob.page.waitForSelector("textarea#text-field");
    assert.equal(await field.evaluate((area) => area.value), "Mine");
});

test("a guest sees the host's selection, follows her, and is asked to follow again", async () => {
    const { ada, bob } = await withRectangle();
    await showsPixel(bob, "the box around it", [510, 292], (pixel) => Math.min(...pixel) < 190);

    await follow(bob.page, "choose Another person");
    await showsPixel(bob, "the frame of a follower", [1, 400], (pixel) => !isPaper(pixel));
    await follow(ada.page, "middle 800 500 800 600");
    await showsPixel(bob, "the rectangle where Ada sees it", [510, 400], isInk);
    await follow(bob.page, "middle 800 500 800 550");
    await showsPixel(bob, "that he is on his own again", [1, 400], isPaper);

    await follow(ada.page, "key alt+p");
    await showsPixel(bob, "the button that accepts", [680, 131], isNear([84, 80, 201]));
    await follow(bob.page, "choose Follow");
    await showsPixel(bob, "the rectangle where Ada sees it", [510, 400], isInk);
});
