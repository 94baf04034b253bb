// Excalidraw's own package in a page, which opens files and compares pictures. Files and pictures are in Base64.

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { serve } from "./site.mjs";

const { QUORUM_PICTURES = join(tmpdir(), "quorum-pictures") } = process.env;

const MEDIA_TYPES = { excalidraw: "application/json", png: "image/png", svg: "image/svg+xml" };
/** Pictures are compared in squares of about 8 board pixels. They are saved at twice their size. */
const SQUARE_PX = 16;
/** How much of a square a visible line covers at least, and what is left of it in a neighbouring square. */
const [LINE, TRACE] = [0.12, 0.02];
/** The tones that are compared, each with the minimum number of squares that have it. Blank pictures are alike, too. */
const TONES = { ink: 500, silhouette: 500, red: 50, green: 50, blue: 50 };

export class Excalidraw {
    static async start(browser) {
        const page = await browser.newPage();
        const { server, url } = await serve(fileURLToPath(new URL("drawing.js", import.meta.url)));
        // A test that fails before it stops the server must still end.
        server.unref();
        await page.goto(url);
        return Object.assign(new Excalidraw(), { page, server });
    }

    stop() {
        this.server.close();
    }

    /** Returns a drawing with its picture, and another picture that contains the drawing. */
    draw() {
        return this.#call("draw");
    }

    /** Returns the elements that Excalidraw restores from a file, and their picture. */
    open(file, ending) {
        return this.#call("open", file, `drawing.${ending}`, MEDIA_TYPES[ending]);
    }

    /** Returns the text of a file with these labelled shapes. */
    label(shapes) {
        return this.#call("label", shapes);
    }

    /** Returns how the browser shows an SVG file. */
    render(svg) {
        return this.#call("render", svg);
    }

    /** Asserts that wherever one picture has ink or a colour, the other has it nearby. Fonts and arrows differ a little. */
    async assertAlike(picture, other, what) {
        const paths = keep([picture, other], what);
        const [columns, rows] = sizeOf(picture).map((side) => Math.round(side / SQUARE_PX));
        const pictures = [await this.#call("ink", picture, columns, rows), await this.#call("ink", other, columns, rows)];
        const neighbours = [-columns, 0, columns].flatMap((row) => [row - 1, row, row + 1]);
        for (const [squares, others] of [pictures, pictures.toReversed()]) {
            for (const [tone, minimum] of Object.entries(TONES)) {
                const isNear = (index) => neighbours.some((offset) => others[index + offset]?.[tone] > TRACE);
                const inked = squares.flatMap((square, index) => (square[tone] > LINE ? [index] : []));
                assert.ok(inked.length > minimum, `${what} has no ${tone}; see ${paths}`);
                const missing = inked.filter((index) => !isNear(index));
                const first = `column ${missing[0] % columns}, row ${Math.floor(missing[0] / columns)}`;
                assert.equal(missing.length, 0, `${what}: squares differ in ${tone}, first in ${first}; see ${paths}`);
            }
        }
    }

    #call(name, ...args) {
        return this.page.evaluate((name, args) => window.excalidraw[name](...args), name, args);
    }
}

/** Returns the width and the height in the header of a PNG file. */
function sizeOf(png) {
    const file = Buffer.from(png, "base64");
    return [file.readUInt32BE(16), file.readUInt32BE(20)];
}

/** Saves pictures for people who investigate a failure. Returns their paths. */
function keep(pictures, what) {
    mkdirSync(QUORUM_PICTURES, { recursive: true });
    const paths = pictures.map((_, index) => join(QUORUM_PICTURES, `${what.replace(/\W+/g, "-")}-${index + 1}.png`));
    paths.forEach((path, index) => writeFileSync(path, pictures[index], "base64"));
    return paths.join(" and ");
}
