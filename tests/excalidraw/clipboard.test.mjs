// People copy elements between Excalidraw and a whiteboard's window, which share a display and its clipboard.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { press } from "../browser/input.mjs";
import { Native, chromium, cleanUp, display, folder, onCleanUp, until } from "../browser/lab.mjs";
import { serve } from "./site.mjs";

after(cleanUp);

const BOX = { type: "rectangle", id: "box", x: 300, y: 200, width: 160, height: 100, customData: { from: "Excalidraw" } };
const ELLIPSE = { type: "ellipse", id: "ellipse", x: 500, y: 200, width: 90, height: 60, strokeColor: "#e03131" };

test("elements are copied from Excalidraw to the whiteboard, and back", async () => {
    process.env.DISPLAY = await display();
    const drawing = JSON.stringify({ elements: [BOX, ELLIPSE] });
    const { server, url } = await serve(fileURLToPath(new URL("editor.js", import.meta.url)), { "/drawing": drawing });
    onCleanUp(async () => server.close());
    const page = await (await chromium({ headless: false })).newPage();
    await page.goto(url);
    const elements = () => page.evaluate(() => window.editor?.getSceneElements() ?? []);
    await until("Excalidraw's drawing", async () => (await elements()).length === 2);
    await page.mouse.click(600, 400);
    await press(page, "ctrl+a");
    await press(page, "ctrl+c", { commands: ["Copy"] });

    const board = Native.start(["--controls", "--data", await folder(), "--listen", "127.0.0.1:0"]);
    const keys = (...names) => execFileSync("xdotool", ["search", "--sync", "--name", "^Whiteboard", "windowfocus", "--sync", "key", ...names]);
    await board.wait("a leader", (status) => status.role === "leader");
    const shows = (text) => board.until(text, (line) => (line.startsWith("controls:") && line.includes(text)) || undefined);
    await shows("Menu");
    keys("ctrl+v");
    await board.wait("both elements", ({ elements }) => elements.rectangle === 1 && elements.ellipse === 1);
    keys("ctrl+d");
    const { applied } = await board.wait("the duplicates", ({ elements }) => elements.ellipse === 2);
    keys("ctrl+a", "ctrl+x");
    await board.wait("an empty board", (status) => status.applied > applied && !status.elements.ellipse);
    await shows("Copied");

    await press(page, "ctrl+v", { commands: ["Paste"] });
    await until("four more elements", async () => (await elements()).length === 6);
    const look = ({ type, width, height, strokeColor, customData }) => ({ type, width, height, strokeColor, customData });
    const [box, ellipse, ...pasted] = (await elements()).map(look);
    assert.deepEqual(pasted, [box, ellipse, box, ellipse]);
});
