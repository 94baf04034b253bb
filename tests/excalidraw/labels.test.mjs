// Labels break at the same words on the whiteboard and in Excalidraw.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { launch } from "puppeteer-core";
import { Native, cleanUp, folder, onCleanUp } from "../browser/lab.mjs";
import { Excalidraw } from "./excalidraw.mjs";

const FONTS = { Virgil: 1, Helvetica: 2, Cascadia: 3, Excalifont: 5, Nunito: 6, "Lilita One": 7, "Comic Shanns": 8 };
/** Every font has these letters. For others, Excalidraw uses the system's fonts. */
const WORDS = `Payment service handles refunds a I of To AVATAR Yes, office workflow well-known read/write f(x)(y) 3.14 = 42%
    Köln café (optional) Type: API-Gateway Incomprehensibilities user_id it's WAY. queue`.split(/\s+/);

let excalidraw;

before(async () => {
    // With hinting, Linux rounds each letter's width, unlike other systems.
    const args = ["--font-render-hinting=none", ...(process.getuid?.() === 0 ? ["--no-sandbox"] : [])];
    const browser = await launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args });
    onCleanUp(() => browser.close());
    excalidraw = await Excalidraw.start(browser);
});

after(cleanUp);

function shapes(fontFamily) {
    return Array.from({ length: 50 }, (_, nth) => {
        const [width, count, size, ...words] = createHash("sha256").update(`${fontFamily} ${nth}`).digest();
        const text = words.slice(0, 3 + (count % 9)).map((word) => WORDS[word % WORDS.length]).join(" ");
        const type = ["rectangle", "ellipse", "rectangle", "diamond"][nth % 4];
        // Lines in Comic Shanns can fill a multiple of 11 pixels exactly. Then the rounding of the system's fonts decides.
        const isTie = (Math.round((130 + width) * [1, Math.SQRT1_2, 1, 0.5][nth % 4]) - 10) % 11 === 0;
        return { type, x: 500 * nth, y: 0, width: (isTie ? 134 : 130) + width, height: 4_000, label: { text, fontFamily, fontSize: [16, 20, 28][size % 3] } };
    });
}

/** Returns the lines of each label on the board. It breaks them itself, as it does for typed ones. */
async function linesOnBoard(file) {
    const home = await folder();
    const [opened, saved] = [join(home, "labels.excalidraw"), join(home, "labels.svg")];
    await writeFile(opened, file);
    await Native.start(["--headless", "--data", await folder(), "--open", opened, "--export", saved]).exited;
    const labels = (await readFile(saved, "utf8")).split("<g class=").slice(1);
    return labels.map((label) => [...label.matchAll(/>([^<]*)<\/text>/g)].map(([, line]) => line).join("\n"));
}

for (const [name, family] of Object.entries(FONTS)) {
    test(`fifty labels in ${name} have the same lines in both programs`, async () => {
        const file = await excalidraw.label(shapes(family));
        const lines = JSON.parse(file).elements.filter(({ type }) => type === "text").map(({ text }) => text);
        assert.ok(lines.length === 50 && lines.filter((text) => text.includes("\n")).length > 40);
        assert.deepEqual(await linesOnBoard(file), lines);
    });
}
