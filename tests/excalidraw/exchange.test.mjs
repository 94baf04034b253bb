// Drawings made by Excalidraw open on the whiteboard, and the other way round.
//
// `.ci/release` runs the tests in this folder.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { launch } from "puppeteer-core";
import { Excalidraw } from "./excalidraw.mjs";

const WHITEBOARD = process.env.QUORUM_WHITEBOARD;

const folder = mkdtempSync(join(tmpdir(), "quorum-excalidraw-"));
let browser, excalidraw;

before(async () => {
    browser = await launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
    excalidraw = await Excalidraw.start(browser);
});

after(async () => {
    await browser?.close();
    excalidraw?.stop();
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
function convert(file, ending, ...options) {
    const [data, saved] = [join(folder, "board"), join(folder, `saved.${ending}`)];
    rmSync(data, { recursive: true, force: true });
    execFileSync(WHITEBOARD, ["--headless", "--data", data, "--open", file, "--export", saved, ...options], { stdio: "ignore" });
    return readFileSync(saved).toString("base64");
}

test("drawings are the same in Excalidraw and on the whiteboard", async () => {
    const { file, picture, withScene } = await excalidraw.draw();
    const [drawing, image] = [join(folder, "drawing.excalidraw"), join(folder, "image.png")];
    writeFileSync(drawing, file);
    writeFileSync(image, Buffer.from(withScene, "base64"));
    await excalidraw.assertAlike(convert(drawing, "png"), picture, "a drawing from Excalidraw");
    await excalidraw.assertAlike(convert(image, "png"), picture, "a drawing inside an image from Excalidraw");
    const svg = await excalidraw.render(convert(drawing, "svg"));
    await excalidraw.assertAlike(svg, picture, "the same drawing as SVG");
    const types = (elements) => elements.map(({ type }) => type).sort();
    for (const ending of ["excalidraw", "png", "svg"]) {
        const options = ending === "excalidraw" ? [] : ["--with-drawing"];
        const opened = await excalidraw.open(convert(drawing, ending, ...options), ending);
        assert.deepEqual(types(opened.elements), types(JSON.parse(file).elements));
        await excalidraw.assertAlike(opened.picture, picture, `a drawing that the whiteboard saved as .${ending}`);
    }
});

test("a file that the whiteboard opens and saves keeps every field", async () => {
    const scene = JSON.parse((await excalidraw.draw()).file);
    const drawing = join(folder, "fields.excalidraw");
    writeFileSync(drawing, JSON.stringify(scene));
    const before = scene.elements;
    const after = JSON.parse(Buffer.from(convert(drawing, "excalidraw"), "base64")).elements;
    assert.ok(before.some(({ link, customData }) => link && customData));
    for (const name of ["frameId", "crop", "elbowed"]) assert.ok(before.some((element) => element[name]), name);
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
