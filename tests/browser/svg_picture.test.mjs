// A page leaves SVG pictures to the browser.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import { follow } from "./input.mjs";
import { Board, Host, TIMEOUT_MS, chromium, cleanUp, folder, isNear, settle, showsPixel } from "./lab.mjs";

after(cleanUp);

const DOT = '<svg xmlns="http://www.w3.org/2000/svg" width="80" height="80"><circle cx="40" cy="40" r="36" fill="green"/></svg>';

test("the toolbar's button adds an SVG picture, which is selected", async () => {
    const [host, file] = [await Host.start(), join(await folder(), "dot.svg")];
    await writeFile(file, DOT);
    const board = await Board.open(await chromium(), host.url, { viewport: { width: 1280, height: 800 } });
    await board.wait("a leader", (status) => status.role === "leader");
    const dialog = board.page.waitForFileChooser({ timeout: TIMEOUT_MS });
    await settle(board.page, 8);
    await follow(board.page, "choose Add a PDF or picture");
    await (await dialog).accept([file]);
    await showsPixel(board, "the dot", [640, 400], isNear([0, 128, 0]));
    await board.page.focus("#board");
    await follow(board.page, "key Delete");
    await showsPixel(board, "no dot", [640, 400], (pixel) => Math.min(...pixel) > 150);
});
