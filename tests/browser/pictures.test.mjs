// Pictures on the whiteboard.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { click } from "./controls.mjs";
import { choose, follow, press } from "./input.mjs";
import { Board, Host, Native, chromium, firefox, cleanUp, folder, isNear, settle, showsPixel, showsRed, until } from "./lab.mjs";
import { PHONE, RED, seesPicture } from "./red_picture.mjs";

afterEach(cleanUp);

/** A red picture of 100 by 100 pixels, as a WebP file. The whiteboard shares it as a photo, in the format JPEG. */
const RED_WEBP = "UklGRiIAAABXRUJQVlA4TBYAAAAvY8AYAAcQ/Y/+hwFICP/3SxH9TyUC";

/** A red PNG file that is 2,100 pixels wide, which is more than some browsers allow for a texture. */
const WIDE = "iVBORw0KGgoAAAANSUhEUgAACDQAAAABAQMAAAARwv7zAAAAA1BMVEX/AAAZ4gk3AAAAD0lEQVR4nGNgGAUMDAwMAAEIAAGRKR9tAAAAAElFTkSuQmCC";

/** A black pixel, as a GIF file. */
const GIF = "R0lGODdhAQABAIAAAAAAAAAAACwAAAAAAQABAAAIBAABBAQAOw==";

/** The EXIF segment of a phone that was held upright: turn the picture by 90° clockwise. */
const UPRIGHT = Buffer.from("ffe1002245786966000049492a0008000000010012010300010000000600000000000000", "hex");

/** Medium tones, which change if a colour space is confused. */
const [BROWN, BLUE] = [[180, 100, 40], [40, 100, 180]];

test("a picture pasted natively appears in browsers, even after its author has left", async () => {
    const [host, file] = [await Host.start(), join(await folder(), "red.png")];
    await writeFile(file, Buffer.from(RED, "base64"));
    const signal = host.url.replace("http", "ws");
    const native = Native.start(["--headless", "--signal", signal, "--data", await folder(), "--paste", file]);
    const link = await native.link();
    const first = await Board.open(await chromium(), link, PHONE);
    await seesPicture(first);
    // The board outlives its author only if somebody else votes.
    await first.wait("two voters", (status) => status.voters.length === 2);
    await native.kill("SIGTERM");
    const second = await Board.open(await firefox(), link, PHONE);
    await seesPicture(second);
});

test("a person who is left alone adds and enlarges a picture, which is still there after a reload", async () => {
    const host = await Host.start();
    const native = Native.start(["--headless", "--signal", host.url.replace("http", "ws"), "--data", await folder()]);
    const viewport = { width: 1000, height: 640 };
    const board = await Board.open(await chromium(), await native.link(), { viewport, query: "&name=Ada" });
    await board.wait("two voters", (status) => status.voters.length === 2);
    await native.kill("SIGKILL");
    await choose(board.page, await written(Buffer.from(RED, "base64")));
    await showsPixel(board, "the picture", [500, 320], isNear([255, 0, 0]));
    const added = await board.wait("the committed picture", (status) => status.elements.picture === 1 && status.voters.length === 1 && status.pending === 0);
    for (const instruction of ["key v", "click 500 320", "drag 650 420 725 470"]) await follow(board.page, instruction);
    await showsPixel(board, "the larger picture", [700, 450], isNear([255, 0, 0]));
    await board.wait("the committed size", (status) => status.applied > added.applied && status.pending === 0);
    await board.page.reload();
    await until("the picture after the reload", () => showsRed(board.page));
});

/** Writes a temporary file and returns its path. */
async function written(contents) {
    const file = join(await folder(), "file");
    await writeFile(file, contents);
    return file;
}

/** Returns a file with a row of pictures, which are given in base64. A shape takes the place of each `null`. */
function scene(pictures, y = 300) {
    const element = (file, at) => ({ type: file ? "image" : "ellipse", fileId: `${at}`, x: 40 + 60 * at, y, width: 60, height: 60 });
    const files = { ...pictures.map((file) => ({ dataURL: `data:image/png;base64,${file}` })) };
    return written(JSON.stringify({ type: "excalidraw", elements: pictures.map(element), files }));
}

/** Returns a phone's photo. Once it is turned, it is brown above and blue below. */
async function photo(page) {
    const address = await page.evaluate((colors) => {
        const canvas = Object.assign(document.createElement("canvas"), { width: 2400, height: 1800 });
        const context = canvas.getContext("2d", { willReadFrequently: true });
        colors.forEach((color, half) => Object.assign(context, { fillStyle: `rgb(${color})` }).fillRect(1200 * half, 0, 1200, 1800));
        return canvas.toDataURL("image/jpeg");
    }, [BROWN, BLUE]);
    const file = Buffer.from(address.split(",")[1], "base64");
    return written(Buffer.concat([file.subarray(0, 2), UPRIGHT, file.subarray(2)]));
}

/** Presses keys that save the board, and returns the file instead of downloading it. */
async function saved(page, keys) {
    await page.evaluate(() => {
        window.saved = new Promise((resolve) => {
            HTMLAnchorElement.prototype.click = function () {
                resolve(fetch(this.href).then((response) => response.bytes()));
            };
        });
    });
    await press(page, keys);
    return Buffer.from(await page.evaluate(async () => (await window.saved).toBase64()), "base64");
}

/** Runs in the page. Returns the size of a picture, and a pixel in its upper half. */
async function inspect(base64) {
    const picture = await createImageBitmap(new Blob([Uint8Array.fromBase64(base64)]));
    const context = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
    context.drawImage(picture, -picture.width / 2, -picture.height / 4);
    return { size: [picture.width, picture.height], pixel: [...context.getImageData(0, 0, 1, 1).data.slice(0, 3)] };
}

for (const [name, launch] of Object.entries({ chromium, firefox })) {
    test(`${name}: the browser converts, shows and saves pictures`, async () => {
        const board = await Board.open(await launch(), (await Host.start()).url, PHONE);
        const { page } = board;
        await board.wait("a leader", (status) => status.role === "leader");
        // Only workers can decode pictures for now.
        await page.evaluate(() => ([window.decode, window.createImageBitmap] = [createImageBitmap, undefined]));
        await choose(page, await photo(page));
        await showsPixel(board, "the photo's top", [300, 260], isNear(BROWN));
        await showsPixel(board, "the photo's bottom", [180, 420], isNear(BLUE));
        const png = await saved(page, "ctrl+shift+e");

        // From here on, the page has to do without workers.
        await page.evaluate(() => ([window.createImageBitmap, window.Worker] = [window.decode, undefined]));
        assert.ok(isNear(BROWN)((await page.evaluate(inspect, png.toString("base64"))).pixel));
        const damaged = RED_WEBP.slice(0, 36);
        await choose(page, await scene([damaged, RED_WEBP, null, GIF]));
        await board.wait("the scene", ({ elements, pending }) => elements.picture === 3 && pending === 0);
        await showsPixel(board, "the GIF", [250, 330], isNear([0, 0, 0]));
        const { elements, files } = JSON.parse(await saved(page, "ctrl+s"));
        const kinds = elements.map(({ type, fileId }) => files[fileId]?.mimeType ?? type);
        assert.deepEqual(kinds, ["image/jpeg", "image/jpeg", "ellipse", "image/png"]);
        const shared = files[elements[0].fileId].dataURL.split(",")[1];
        assert.deepEqual((await page.evaluate(inspect, shared)).size, [1536, 2048]);
        assert.ok(!atob(shared).includes("Exif"));
        await press(page, "ctrl+z");
        await board.wait("only the photo", ({ elements }) => elements.picture === 1 && !elements.ellipse);
    });
}

test("a guest whose browser resists fingerprinting sees distant pictures, and shares no scrambled ones", async () => {
    const [signal, file] = [(await Host.start()).url.replace("http", "ws"), await scene([RED_WEBP, WIDE], 9000)];
    const native = Native.start(["--headless", "--signal", signal, "--data", await folder(), "--open", file]);
    await native.wait("the pictures", ({ elements }) => elements.picture === 2);
    const browser = await firefox({ "privacy.resistFingerprinting": true });
    const board = await Board.open(browser, await native.link(), { ...PHONE, query: "&name=Ada" });
    // Screenshots would slow the page down while it joins.
    await board.wait("the pictures' files", ({ blobs }) => blobs.held === 2);
    for (const x of [210, 270]) await showsPixel(board, "a picture", [x, 340], isNear([255, 0, 0]));
    // This browser sends no events for the Ctrl key.
    await choose(board.page, await scene([RED_WEBP, RED, null]), "9");
    const { elements } = await board.wait("the scene", ({ elements }) => elements.ellipse === 1);
    await board.picture("a refused picture");
    assert.equal(elements.picture, 3, "only the picture that needs no conversion is added");
    // This browser doubles every pixel, so this window is wider than its largest texture.
    await board.page.setViewport({ width: 1200, height: 300 });
    await settle(board.page);
    await click(board.page, "Undo");
    await board.wait("an undo", ({ elements }) => elements.picture === 2);
});

test("a picture is stacked like a shape, and the page then sleeps", async () => {
    const [host, file] = [await Host.start(), join(await folder(), "stack.excalidraw")];
    const elements = [
        { type: "rectangle", x: 60, y: 230, width: 360, height: 260, backgroundColor: "#a5d8ff", fillStyle: "solid" },
        { type: "image", x: 90, y: 260, width: 300, height: 200, fileId: "red" },
    ];
    const files = { red: { mimeType: "image/png", dataURL: `data:image/png;base64,${RED}` } };
    await writeFile(file, JSON.stringify({ type: "excalidraw", elements, files }));
    const signal = host.url.replace("http", "ws");
    const native = Native.start(["--headless", "--signal", signal, "--data", await folder(), "--open", file]);
    const board = await Board.open(await chromium(), await native.link(), { ...PHONE, query: "&name=Ada" });
    await seesPicture(board);
    const { page } = board;
    await page.keyboard.press("v");
    await settle(page);
    await page.mouse.click(240, 340);
    await settle(page);
    await page.keyboard.down("Control");
    await page.keyboard.press("BracketLeft");
    await until("the shape to cover the picture", async () => !(await showsRed(page)));
    await page.keyboard.press("BracketRight");
    await until("the picture on top", () => showsRed(page));

    await page.evaluate(() => {
        const context = document.getElementById("board").getContext("webgl2");
        // Each frame ends with a fence, even if it draws nothing.
        for (const name of ["fenceSync", "drawArrays"]) {
            const original = context[name].bind(context);
            context[name] = (...values) => (window.called.add(name), original(...values));
        }
        window.called = new Set();
    });
    const callsDuring = async (action) => {
        await page.evaluate(() => window.called.clear());
        await action();
        await settle(page, 10);
        return page.evaluate(() => [...window.called].join());
    };
    await page.keyboard.up("Control");
    assert.match(await callsDuring(() => page.mouse.wheel({ deltaY: 10 })), /drawArrays/);
    await until("frames that draw nothing", async () => (await callsDuring(() => page.keyboard.press("Shift"))) === "fenceSync");
    await until("the page to sleep", async () => (await callsDuring(() => {})) === "");
});
