// Labels break at the same words on the whiteboard and in Excalidraw.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import { launch } from "puppeteer-core";
import { Native, cleanUp, display, folder, onCleanUp } from "../browser/lab.mjs";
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

/** Returns the lines of each label on the board. It breaks them itself. */
async function linesOnBoard(file) {
    const home = await folder();
    const [opened, saved] = [join(home, "labels.excalidraw"), join(home, "labels.svg")];
    await writeFile(opened, file);
    await Native.start(["--headless", "--data", await folder(), "--open", opened, "--export", saved]).exited;
    const labels = (await readFile(saved, "utf8")).split("<g class=").slice(1);
    return labels.map((label) => [...label.matchAll(/>([^<]*)<\/text>/g)].map(([, line]) => line).join("\n"));
}

/** Types the labels in a window, and returns the file that it saves. The shapes lie on a pile, with the first on top. */
async function typed(labelled) {
    const home = await folder();
    const [data, opened, saved] = ["board", "opened.excalidraw", "saved.excalidraw"].map((name) => join(home, name));
    const place = ({ width }) => ({ x: 640 - Math.round(width / 2), y: 200, height: 400, backgroundColor: "#ffec99" });
    const pile = labelled.map((shape) => ({ ...shape, ...place(shape), label: { ...shape.label, text: "?" } }));
    await writeFile(opened, await excalidraw.label(pile.reverse()));

    process.env.DISPLAY = await display();
    const board = Native.start(["--controls", "--data", data, "--listen", "127.0.0.1:0", "--open", opened]);
    const act = (words, ...text) => promisify(execFile)("xdotool", [...words.split(" "), ...text]);
    await board.wait("the shapes", ({ elements, pending }) => elements.rectangle === 25 && pending === 0);
    await board.until("the panels", (line) => line.includes("Menu") || undefined);
    await act("search --sync --name ^Whiteboard windowfocus --sync key v");
    const commits = async (what, keys) => {
        const { applied } = await board.wait("a pause", ({ pending }) => pending === 0);
        await act(`key ${keys}`);
        await board.wait(what, (status) => status.applied > applied && status.pending === 0);
    };
    for (const [nth, { label }] of labelled.entries()) {
        // Two clicks at the same place would be a double click.
        await act(`mousemove 640 ${390 + 20 * (nth % 2)} click 1 key Return ctrl+a type --delay 1`, label.text);
        await commits(label.text, "Escape");
        await commits("the next shape", "ctrl+shift+bracketleft Escape");
    }
    await board.kill();
    await Native.start(["--headless", "--data", data, "--export", saved]).exited;
    return readFile(saved, "utf8");
}

function linesIn(file) {
    const lines = JSON.parse(file).elements.filter(({ type }) => type === "text").map(({ text }) => text);
    assert.ok(lines.length === 50 && lines.filter((text) => text.includes("\n")).length > 40, JSON.stringify(lines));
    return lines;
}

for (const [name, family] of Object.entries(FONTS)) {
    test(`fifty of Excalidraw's labels in ${name} have the same lines here`, async () => {
        const file = await excalidraw.label(shapes(family));
        assert.deepEqual(await linesOnBoard(file), linesIn(file));
    });

    test(`fifty labels that are typed here in ${name} have the same lines in Excalidraw`, async () => {
        const labelled = shapes(family);
        // The display's keyboard has no accents.
        for (const { label } of labelled) label.text = label.text.normalize("NFD").replace(/\p{M}/gu, "");
        assert.deepEqual(linesIn(await typed(labelled)).reverse(), linesIn(await excalidraw.label(labelled)));
    });
}
