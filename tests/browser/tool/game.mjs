// Starts the tool, and looks at games in pages and windows.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PICTURES, run, xdotool } from "../desktop.mjs";
import { Program, onCleanUp, until } from "../lab.mjs";

/** A replay's slider is below the field. */
const WINDOW = { width: 480, height: 600 };
const BUTTON_GRAY = 60;
export const [DEVELOPER, GUEST, COIN] = [[85, 219, 246], [246, 85, 179], [255, 204, 51]];

export function quorum(...args) {
    const program = new Program("cargo", ["quorum", ...args]);
    onCleanUp(() => program.kill("SIGINT"));
    return program;
}

/** Returns the newest window of the game, at a size that is quick to draw. */
export function focusWindow(title) {
    const id = xdotool("search", "--sync", "--onlyvisible", "--name", title).split("\n").at(-1);
    xdotool("windowsize", id, WINDOW.width, WINDOW.height, "windowraise", id, "windowfocus", id);
    return id;
}

/** Waits until a page or a window shows a square of this colour at a place in the field that `matches`. Returns that. */
export function sees(view, what, color, matches = () => true) {
    return until(what, async () => {
        await new Promise((resolve) => setTimeout(resolve, 200));
        const png = Buffer.from(view.screenshot ? await view.screenshot() : run("import", ["-window", view, "png:-"]));
        writeFileSync(join(PICTURES, `${what}.png`), png);
        const [width, height] = [png.readUInt32BE(16), png.readUInt32BE(20)];
        const [pixels, found] = [run("convert", ["png:-", "-depth", "8", "rgb:-"], png), []];
        for (let at = 0; at < width * height; at++) {
            if (color.every((value, channel) => Math.abs(value - pixels[3 * at + channel]) < 6)) found.push(at);
        }
        const median = (values) => (values.sort((a, b) => a - b)[values.length >> 1] * 630) / Math.min(width, height);
        const place = [median(found.map((at) => (at % width) - width / 2)), median(found.map((at) => height / 2 - at / width))];
        return found.length > 100 && matches(place) && place;
    });
}

/** Waits until a page shows this many of egui's buttons below each other. */
export function seesButtons(page, what, count) {
    return until(what, async () => {
        const png = Buffer.from(await page.screenshot({ path: join(PICTURES, `${what}.png`) }));
        const width = png.readUInt32BE(16);
        const pixels = run("convert", ["png:-", "-depth", "8", "gray:-"], png);
        let rows = "";
        for (let start = 0; start < pixels.length; start += width) {
            const gray = pixels.subarray(start, start + width).filter((value) => Math.abs(value - BUTTON_GRAY) < 2);
            rows += gray.length > 20 ? "#" : " ";
        }
        // A window's border has the same colour, but is thinner.
        return rows.match(/#{20,}/g)?.length === count;
    });
}

export const near = ([x, y]) => (place) => Math.hypot(place[0] - x, place[1] - y) < 15;
