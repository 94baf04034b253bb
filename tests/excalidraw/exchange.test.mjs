// Drawings made by Excalidraw open on the whiteboard, and the other way round.
//
// `.ci/release` runs the tests in this folder.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { launch } from "puppeteer-core";
import { serve } from "./site.mjs";

const WHITEBOARD = process.env.QUORUM_WHITEBOARD;
/** Pictures are compared in this many squares, which are about 8 pixels wide. */
const [COLUMNS, ROWS] = [74, 74];
/** How much of a square a visible line covers at least, and what is left of it in a neighbouring square. */
const [LINE, TRACE] = [0.12, 0.02];

const folder = mkdtempSync(join(tmpdir(), "quorum-excalidraw-"));
let server, browser, page;

before(async () => {
    const site = await serve(fileURLToPath(new URL("drawing.js", import.meta.url)));
    server = site.server;
    browser = await launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
    page = await browser.newPage();
    await page.goto(site.url);
});

after(async () => {
    await browser?.close();
    server?.close();
    rmSync(folder, { recursive: true, force: true });
});

/** Fields that change with every save, and those of which the board has its own, almost equal values. */
const CHANGING = ["version", "versionNonce", "seed", "index", "updated", "fileId"];
const PLACE = ["x", "y", "width", "height", "angle", "points", "pressures"];

/** Returns these fields of an element, with rounded numbers. By default, those that have to stay the same. */
function fields(element, names) {
    const isKept = (name) => !CHANGING.includes(name) && !PLACE.includes(name);
    const kept = (names ?? Object.keys(element).filter(isKept)).map((name) => [name, element[name] ?? null]);
    return JSON.parse(JSON.stringify(Object.fromEntries(kept)), (_, value) => (typeof value === "number" ? Math.round(value) : value));
}

/** Opens a file on a new whiteboard, and saves the board in another format. */
function convert(file, ending) {
    const [data, saved] = [join(folder, "board"), join(folder, `saved.${ending}`)];
    rmSync(data, { recursive: true, force: true });
    execFileSync(WHITEBOARD, ["--headless", "--data", data, "--open", file, "--export", saved], { stdio: "ignore" });
    return readFileSync(saved).toString("base64");
}

/** Asserts that wherever one picture has ink or a colour, the other has it nearby. Fonts and arrows aren't quite the same. */
async function assertAlike(picture, other, what) {
    const ink = (png) => page.evaluate((...args) => window.excalidraw.ink(...args), png, COLUMNS, ROWS);
    const pictures = [await ink(picture), await ink(other)];
    for (const [squares, others] of [pictures, pictures.toReversed()]) {
        for (const tone of ["ink", "red", "green", "blue"]) {
            const isNear = (index) => [-1, 0, 1].some((row) => [-1, 0, 1].some((column) => others[index + row * COLUMNS + column]?.[tone] > TRACE));
            const inked = squares.flatMap((square, index) => (square[tone] > LINE ? [index] : []));
            assert.ok(inked.length > (tone === "ink" ? 500 : 50), `${what} has no ${tone}`);
            const missing = inked.filter((index) => !isNear(index));
            assert.equal(missing.length, 0, `${what}: ${missing.length} of ${inked.length} squares differ in ${tone}`);
        }
    }
}

test("drawings are the same in Excalidraw and on the whiteboard", async () => {
    const { file, picture, withScene } = await page.evaluate(() => window.excalidraw.draw());
    const [drawing, image] = [join(folder, "drawing.excalidraw"), join(folder, "image.png")];
    writeFileSync(drawing, file);
    writeFileSync(image, Buffer.from(withScene, "base64"));
    await assertAlike(convert(drawing, "png"), picture, "a drawing from Excalidraw");
    await assertAlike(convert(image, "png"), picture, "a drawing inside an image from Excalidraw");
    const svg = await page.evaluate((file) => window.excalidraw.render(file), convert(drawing, "svg"));
    await assertAlike(svg, picture, "the same drawing as SVG");
    for (const [ending, type] of [["excalidraw", "application/json"], ["png", "image/png"], ["svg", "image/svg+xml"]]) {
        const saved = convert(drawing, ending);
        const open = (...args) => window.excalidraw.open(...args);
        const opened = await page.evaluate(`(${open})(...${JSON.stringify([saved, `drawing.${ending}`, type])})`);
        assert.equal(opened.types.length, 18, opened.types.join(", "));
        await assertAlike(opened.picture, picture, `a drawing that the whiteboard saved as .${ending}`);
    }
});

test("a file that the whiteboard opens and saves keeps every field", async () => {
    const scene = JSON.parse((await page.evaluate(() => window.excalidraw.draw())).file);
    const [box] = scene.elements;
    box.frameId = "frame";
    scene.elements.push({ ...box, id: "frame", type: "frame", name: "A plan", frameId: null, roughness: 0 });
    const drawing = join(folder, "fields.excalidraw");
    writeFileSync(drawing, JSON.stringify(scene));
    const before = scene.elements;
    const after = JSON.parse(Buffer.from(convert(drawing, "excalidraw"), "base64")).elements;
    assert.ok(before.some(({ link, customData }) => link && customData));
    for (const element of before) {
        const saved = after.find(({ id }) => id === element.id);
        assert.ok(saved, `${element.type} ${element.id} is missing`);
        const expected = fields(element);
        assert.deepEqual(fields(saved, Object.keys(expected)), expected);
        if (element.type === "arrow" && element.points.length > 2) {
            // Saved points are relative to the first one, which Excalidraw's own needn't be.
            const onBoard = ({ x, y, points }) => points.map((point) => [x + point[0], y + point[1]]);
            assert.deepEqual(onBoard(saved), onBoard(element));
        }
    }
});
