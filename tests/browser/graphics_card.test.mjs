// With a graphics card, the whiteboard keeps its meshes visible from frame to frame, and doesn't cache their pixels.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { choose, follow } from "./input.mjs";
import { Board, Host, chromium, cleanUp, folder, isNear, settle, showsPixel, until } from "./lab.mjs";

afterEach(cleanUp);

const BROWN = [180, 100, 40];
const BLUE = [40, 100, 180];
const VIEWPORT = { width: 1000, height: 640 };
const MIDDLE = [VIEWPORT.width / 2, VIEWPORT.height / 2];

const WORKSHEET = fileURLToPath(new URL("../../examples/whiteboard/tests/support/first_hour/worksheet.pdf", import.meta.url));
/** The colours of the worksheet's first and last page, and a point on each while the window shows all three. */
const FIRST_PAGE = { color: [255, 200, 200], point: [365, 350] };
const LAST_PAGE = { color: [200, 200, 255], point: [875, 350] };

/** Runs in the page, and makes WebGL report the name of a graphics card. The software renderer still draws. */
function claimGraphicsCard() {
    const UNMASKED_RENDERER = 0x9246;
    const { getParameter } = WebGL2RenderingContext.prototype;
    WebGL2RenderingContext.prototype.getParameter = function (parameter) {
        if (parameter !== UNMASKED_RENDERER) return getParameter.call(this, parameter);
        window.hasAskedForGraphicsCard = true;
        return "NVIDIA GeForce";
    };
}

/** Runs in the page, and counts the requests to the worker that reads PDF documents, and its answers. */
function watchReader() {
    window.reader = { requests: 0, answers: 0 };
    const { postMessage } = Worker.prototype;
    Worker.prototype.postMessage = function (message, transfer) {
        if (message?.request) {
            window.reader.requests += 1;
            this.addEventListener("message", () => (window.reader.answers += 1), { once: true });
        }
        postMessage.call(this, message, transfer);
    };
}

async function openWithGraphicsCard() {
    const host = await Host.start();
    const prepare = async (page) => {
        await page.evaluateOnNewDocument(claimGraphicsCard);
        await page.evaluateOnNewDocument(watchReader);
    };
    const board = await Board.open(await chromium(), host.url, { viewport: VIEWPORT, query: "&name=Ada", prepare });
    await board.wait("a leader", (status) => status.role === "leader");
    assert.ok(await board.page.evaluate(() => window.hasAskedForGraphicsCard), "the board reads the card's name");
    return board;
}

/** Changes the zoom, and waits until the pages have been drawn for it. Until then, they show their earlier pixels. */
async function zoomAndWaitForPages({ page }, zoom) {
    const counts = () => page.evaluate(() => window.reader);
    const before = await counts();
    await zoom();
    await until("the pages at the new zoom", async () => {
        const { answers } = await counts();
        await settle(page, 8);
        const { requests } = await counts();
        return requests > before.requests && answers === requests;
    });
}

async function zoomIn(page, point) {
    await page.mouse.move(...point);
    await page.keyboard.down("Control");
    for (let turn = 0; turn < 12; turn++) await page.mouse.wheel({ deltaY: -120 });
    await settle(page);
    await page.keyboard.up("Control");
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
    const board = await openWithGraphicsCard();
    await addPicture(board, BROWN);
    await addPicture(board, BLUE);
    await board.wait("both pictures", (status) => status.elements.picture === 2 && status.pending === 0);

    for (const instruction of ["key v", `click ${MIDDLE.join(" ")}`, "key ctrl+shift+bracketleft"]) {
        await follow(board.page, instruction);
    }
    await showsPixel(board, "the first picture in front", MIDDLE, isNear(BROWN));
});

// A page's depth falls when pages beneath it leave the window. The pages' order is random, but at most one of these two
// is the lowest.
test("a page of a PDF stays in front of its blank paper when the other pages leave the window", async () => {
    const board = await openWithGraphicsCard();
    await choose(board.page, WORKSHEET);
    await follow(board.page, "choose Add");
    await board.wait("the pages", (status) => status.elements.picture === 3 && status.pending === 0);

    // The last page comes first, so that each page first becomes visible while all three are in the window.
    for (const { color, point } of [LAST_PAGE, FIRST_PAGE]) {
        await zoomAndWaitForPages(board, () => follow(board.page, "key shift+1"));
        await showsPixel(board, `the small page in ${color}`, point, isNear(color));
        await zoomAndWaitForPages(board, () => zoomIn(board.page, point));
        await showsPixel(board, `the large page in ${color}`, point, isNear(color));
    }
});
