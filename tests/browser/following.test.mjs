// Following a person, and seeing what they have selected. `tests/whiteboard/desktop/together.rs` does the same natively.

import { after, test } from "node:test";
import { follow } from "./input.mjs";
import { Board, Host, chromium, cleanUp, isNear, showsPixel } from "./lab.mjs";

after(cleanUp);

const [isInk, isPaper] = [isNear([30, 30, 30]), isNear([255, 255, 255])];

test("a guest sees the host's selection, follows her, and is asked to follow again", async () => {
    const [host, viewport] = [await Host.start(), { width: 1280, height: 800 }];
    const ada = await Board.open(await chromium(), host.url, { viewport, query: "&name=Ada" });
    const bob = await Board.open(await chromium(), await ada.link(), { viewport, query: "&name=Bob" });
    await bob.wait("two voters", (status) => status.voters.length === 2);
    await ada.page.focus("#board");
    for (const instruction of ["key r", "drag 400 300 600 450"]) await follow(ada.page, instruction);
    await showsPixel(bob, "the rectangle", [510, 300], isInk);
    await showsPixel(bob, "the box around it", [510, 292], (pixel) => Math.min(...pixel) < 190);

    await follow(bob.page, "click 1113 39");
    await showsPixel(bob, "the frame of a follower", [1, 400], (pixel) => !isPaper(pixel));
    await follow(ada.page, "middle 800 500 800 600");
    await showsPixel(bob, "the rectangle where Ada sees it", [510, 400], isInk);
    await follow(bob.page, "middle 800 500 800 550");
    await showsPixel(bob, "that he is on his own again", [1, 400], isPaper);

    await follow(ada.page, "key alt+p");
    await showsPixel(bob, "the button that accepts", [680, 131], isNear([84, 80, 201]));
    await follow(bob.page, "click 680 143");
    await showsPixel(bob, "the rectangle where Ada sees it", [510, 400], isInk);
});
