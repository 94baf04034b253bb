// Pictures on the whiteboard.

import { after, test } from "node:test";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Board, Host, Native, chromium, firefox, cleanUp, folder, settle, showsRed, until } from "./lab.mjs";

after(cleanUp);

/** A red picture of 300 by 200 pixels, as a PNG file in base64. */
const RED = "iVBORw0KGgoAAAANSUhEUgAAASwAAADIAQMAAABoEU4WAAAABlBMVEX/AAD/AAD/OybuAAAAHklEQVR42u3BMQEAAADCoPVPbQdvoAAAAAAAAADgNx54AAG94zQeAAAAAElFTkSuQmCC";

/** A red picture of 100 by 100 pixels, as a WebP file. The whiteboard shares it as a photo, in the format JPEG. */
const RED_WEBP = "UklGRiIAAABXRUJQVlA4TBYAAAAvY8AYAAcQ/Y/+hwFICP/3SxH9TyUC";

/** High enough for a picture between the panels of a phone. */
const PHONE = { viewport: { width: 480, height: 720 } };

/** Waits for the picture's file, and looks at everything on the board. */
async function seesPicture(board) {
    await board.wait("the picture's file", (status) => status.blobs.held === 1 && status.blobs.wanted === 0);
    await board.page.focus("#board");
    await board.page.keyboard.down("Shift");
    await board.page.keyboard.press("Digit1");
    await board.page.keyboard.up("Shift");
    await until("the picture", () => showsRed(board.page));
}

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

test("a photo appears in browsers", async () => {
    const [host, file] = [await Host.start(), join(await folder(), "red.webp")];
    await writeFile(file, Buffer.from(RED_WEBP, "base64"));
    const signal = host.url.replace("http", "ws");
    const native = Native.start(["--headless", "--signal", signal, "--data", await folder(), "--paste", file]);
    await seesPicture(await Board.open(await chromium(), await native.link(), PHONE));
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
        const draw = context.drawArrays.bind(context);
        context.drawArrays = (...values) => ((window.hasDrawn = true), draw(...values));
    });
    await page.keyboard.up("Control");
    await until("a frame", () => page.evaluate(() => window.hasDrawn));
    await until("the page to stop drawing", async () => {
        await page.evaluate(() => (window.hasDrawn = false));
        await settle(page, 10);
        return page.evaluate(() => !window.hasDrawn);
    });
});
