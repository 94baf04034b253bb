// With a graphics card, the whiteboard keeps its meshes visible from frame to frame, and doesn't cache their pixels.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { choose, follow } from "./input.mjs";
import { Board, Host, chromium, cleanUp, folder, isNear, showsPixel } from "./lab.mjs";

afterEach(cleanUp);

const BROWN = [180, 100, 40];
const BLUE = [40, 100, 180];
const VIEWPORT = { width: 1000, height: 640 };
const MIDDLE = [VIEWPORT.width / 2, VIEWPORT.height / 2];

/** Runs in the page, and makes WebGL report the name of a graphics card. The software renderer still draws. */
function claimGraphicsCard() {
    const UNMASKED_RENDERER = 0x9246;
    const { getParameter } = WebGL2RenderingContext.prototype;
    WebGL2RenderingContext.prototype.getParameter = function (parameter) {
        return parameter === UNMASKED_RENDERER ? "NVIDIA GeForce" : getParameter.call(this, parameter);
    };
}

/** Adds a picture of one colour in the middle of the window. */
async function addPicture(board, color) {
    const base64 = await board.page.evaluate((color) => {
        const canvas = Object.assign(document.createElement("canvas"), { width: 200, height: 200 });
        const context = canvas.getContext("2d");
        context.fillStyle = `rgb(${color})`;
        context.fillRect(0, 0, canvas.width, canvas.height);
        return canvas.toDataURL().split(",")[1];
    }, color);
    const file = join(await folder(), "picture.png");
    await writeFile(file, Buffer.from(base64, "base64"));
    await choose(board.page, file);
    await showsPixel(board, `the picture in ${color}`, MIDDLE, isNear(color));
}

test("a picture that is sent to the back disappears behind another one", async () => {
    const host = await Host.start();
    const prepare = (page) => page.evaluateOnNewDocument(claimGraphicsCard);
    const board = await Board.open(await chromium(), host.url, { viewport: VIEWPORT, query: "&name=Ada", prepare });
    await board.wait("a leader", (status) => status.role === "leader");
    await addPicture(board, BROWN);
    await addPicture(board, BLUE);
    await board.wait("both pictures", (status) => status.elements.picture === 2 && status.pending === 0);

    for (const instruction of ["key v", `click ${MIDDLE.join(" ")}`, "key ctrl+shift+bracketleft"]) {
        await follow(board.page, instruction);
    }
    await showsPixel(board, "the first picture in front", MIDDLE, isNear(BROWN));
});
