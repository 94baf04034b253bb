// Compares the whiteboard with Excalidraw on a large board: how long it takes until input is visible, and until the
// picture is complete. Without a graphics card, WebGL takes most of the time, so compare that with the bare page.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Board, Host, Native, cleanUp, folder, onCleanUp } from "../../tests/browser/lab.mjs";
import { LARGE } from "./page.mjs";
import { memoryMb, processorSeconds } from "./processes.mjs";
import { percentile } from "./table.mjs";

/** The drawing that both show, as an Excalidraw file. */
const DRAWING = process.env.QUORUM_DRAWING;
const ROUNDS = Number(process.env.ROUNDS ?? 3);
/** An even number, so that the view ends where it began. */
const STEPS = 2 * Math.ceil((process.env.STEPS ?? 4) / 2);
const ZOOMS = (process.env.ZOOMS ?? "0.1,1").split(",").map(Number);
const NOTCH_PX = 60;
const [X, Y] = [LARGE.width / 2, LARGE.height / 2];

/** How far the wheel turns to zoom by a tenth: in from 10 %, and out from 100 %. */
const ZOOM_STEPS = { whiteboard: { 0.1: -50, 1: 56 }, excalidraw: { 0.1: -1, 1: 10 } };

/** Each action yields after every input that is measured. */
const ACTIONS = {
    /** Up and down. */
    async *pan({ page }) {
        for (let step = 0; step < STEPS; step++) yield page.mouse.wheel({ deltaY: step % 2 ? -NOTCH_PX : NOTCH_PX });
    },
    /** Pans on to parts that haven't been in sight for a while. The whiteboard draws ahead between the steps. */
    async *explore({ page }) {
        for (const deltaY of [-700, -700, 700, 700 - STEPS * NOTCH_PX]) {
            await page.mouse.wheel({ deltaY });
            await finishStep(page);
        }
        for (let step = 0; step < STEPS; step++) yield page.mouse.wheel({ deltaY: NOTCH_PX });
    },
    /** Pans so far at once that nothing is cached. */
    async *jump({ page }) {
        for (let step = 0; step < STEPS; step++) {
            for (const deltaY of [-LARGE.height, -LARGE.height]) {
                await page.mouse.wheel({ deltaY });
                await finishStep(page);
            }
            yield page.mouse.wheel({ deltaY: 2 * LARGE.height });
        }
    },
    async *zoom({ page, name }, zoom) {
        await page.keyboard.down("Control");
        await finishStep(page);
        for (let step = 0; step < STEPS; step++) yield page.mouse.wheel({ deltaY: ZOOM_STEPS[name][zoom] * (-1) ** step });
        await page.keyboard.up("Control");
    },
    async *stroke({ page }) {
        await page.keyboard.press("p");
        await page.mouse.down();
        await finishStep(page);
        for (let step = 1; step <= STEPS; step++) yield page.mouse.move(X + (180 * step) / STEPS, Y + (step % 2) * 60);
        await page.mouse.up();
        await finishStep(page);
        await withControl(page, () => page.keyboard.press("z"));
    },
};

export async function excalidraw(table, browsers) {
    const count = JSON.parse(readFileSync(DRAWING)).elements.length;
    for (const [browser, launch] of Object.entries(browsers)) {
        table.heading(`${browser}, with ${count} elements at ${LARGE.width}×${LARGE.height}`);
        const host = await Host.start();
        await table.measure("bare_page: a frame", async () => measureBarePage(await launch(), host), milliseconds);
        const apps = [await openBoard(await launch(), host, count), await openExcalidraw(await launch())];
        for (const zoom of ZOOMS) {
            for (const { name, page } of apps) {
                // A busy Excalidraw merges turns of the wheel, and limits how far one turn zooms.
                do await zoomTo(page, zoom, count);
                while (name === "excalidraw" && (await zoomOf(page)) !== zoom);
                table.row(`${name}: picture at ${zoom * 100} %`, await new Board(page).picture(`${browser} ${name} ${zoom}`));
            }
            for (const action of process.env.ACTIONS?.split(",") ?? Object.keys(ACTIONS)) {
                await compare(table, apps, action, zoom, `elements=${count} action=${action} zoom=${zoom}`);
                assert.equal(await zoomOf(apps[1].page), zoom);
            }
            const { page, emptyMb } = apps[0];
            table.row("whiteboard: memory above an empty board", `${Math.ceil(memoryMb(pid(page)) - emptyMb)} MB`);
        }
        await measureBytes(table, apps[0].page);
        await cleanUp();
    }
}

/** Measures both apps in turns, and prints the medians and their ratios. */
async function compare(table, apps, action, zoom, label) {
    const [steps, finishTrace] = [apps.map(() => []), await trace(apps[0].page)];
    for (let round = 0; round < ROUNDS; round++) {
        for (const [index, app] of apps.entries()) steps[index].push(...(await measure(app, action, zoom)));
    }
    for (const part of ["visible", "complete", "processor"]) {
        const [ours, theirs] = steps.map((all) => milliseconds(all.map((step) => step[part])));
        table.row(`${action}, ${part}`, `whiteboard ${ours.text}   excalidraw ${theirs.text}`);
        table.ratio(`board/excalidraw ${label}${part === "visible" ? "" : ` ${part}`}:`, theirs.value, ours.value);
    }
    const frames = steps[0].flatMap((step) => step.frames);
    const most = (part) => Math.max(...frames.map((frame) => frame[part]));
    const { text } = milliseconds(frames.map((frame) => frame.ms));
    table.row(`${action}, whiteboard's frames`, `main thread ${text}, up to ${most("calls")} draw calls and ${most("triangles")} triangles`);
    if (finishTrace) table.row(`${action}, main thread's processor time`, milliseconds(await finishTrace(frames)).text);
}

/**
 * Returns a function that finds out how long the main thread has worked on each frame. That leaves out the time in which
 * the software renderer had its core. Only Chromium tells.
 */
async function trace(page) {
    if (!(await page.browser().version()).includes("Chrome")) return undefined;
    await page.tracing.start({ categories: ["-*", "devtools.timeline"] });
    return async (frames) => {
        const { traceEvents } = JSON.parse(Buffer.from(await page.tracing.stop()));
        const worked = new Map(traceEvents.map(({ args, tts }) => [args?.data?.message, tts / 1000]));
        return frames.map(({ began }) => worked.get(`end ${began}`) - worked.get(`begin ${began}`));
    };
}

async function measure(app, action, zoom) {
    const [{ page }, steps] = [app, []];
    await page.mouse.move(X, Y);
    await finishStep(page);
    for await (const _ of ACTIONS[action](app, zoom)) {
        const { changes, frames, processor } = await finishStep(page);
        assert.ok(changes.length > 0, `${app.name} shows each ${action}`);
        steps.push({ visible: changes[0], complete: changes.at(-1), processor, frames });
    }
    await finishStep(page);
    return steps;
}

/** The processor time that each page's browser had used at the end of its last step. */
const used = new WeakMap();

async function finishStep(page) {
    const [before, step] = [used.get(page), await page.evaluate(() => window.finishStep())];
    used.set(page, processorSeconds(pid(page)));
    return { ...step, processor: 1000 * (used.get(page) - before) };
}

/** Prints what a page sends to one peer during a gesture with 60 points, including previews and heartbeats. */
async function measureBytes(table, page) {
    for (const [gesture, key] of [["stroke", "p"], ["drag", "v"]]) {
        await page.keyboard.press(key);
        await page.mouse.move(X, Y);
        await finishStep(page);
        await page.mouse.down();
        for (let point = 1; point < 60; point++) await page.mouse.move(X + 2 * point, Y + 20 * Math.sin(point / 5));
        await page.mouse.up();
        table.row(`whiteboard: sent for a ${gesture}`, `${(await finishStep(page)).sent} bytes`);
    }
}

async function measureBarePage(browser, host) {
    const page = await open(browser, `${host.url}/bare_page/`);
    await page.waitForFunction(async () => (await window.finishStep()).frames.length > 0);
    const steps = await measure({ name: "bare_page", page }, "pan").finally(() => browser.close());
    return steps.map((step) => step.visible);
}

/** Zooms out so that the drawing covers the window's middle, or back in to that middle. */
async function zoomTo(page, zoom, count) {
    // The drawing begins at the board's origin, and 10,000 elements fill the window.
    const margin = Math.max(0, 1 - Math.sqrt(count / 10_000));
    await page.mouse.move(1 + Math.round(margin * X), 1 + Math.round(margin * Y));
    await finishStep(page);
    await withControl(page, async () => {
        if (zoom === 1) return page.keyboard.press("Digit0");
        for (let turn = 0; turn < 12; turn++) await page.mouse.wheel({ deltaY: 400 });
    });
    // The edges of the window may still change after its middle is complete.
    while ((await finishStep(page)).frames.length > 1);
}

/** Returns the zoom that Excalidraw shows. */
function zoomOf(page) {
    return page.$eval(".reset-zoom-button", (button) => parseInt(button.textContent) / 100);
}

async function withControl(page, action) {
    await page.keyboard.down("Control");
    await action();
    await finishStep(page);
    await page.keyboard.up("Control");
}

/** Opens an empty board in a page. A native peer then adds the drawing. */
async function openBoard(browser, host, count) {
    const board = new Board(await open(browser, `${host.url}/whiteboard/?status-json&name=Ada`));
    await board.wait("a leader", (status) => status.role === "leader");
    await finishStep(board.page);
    const emptyMb = memoryMb(pid(board.page));
    Native.start([await board.link(), "--headless", "--data", await folder(), "--open", DRAWING]);
    const total = ({ elements }) => Object.values(elements).reduce((sum, kind) => sum + kind, 0);
    for (let shown = 0; shown !== count; ) shown = total(await board.wait("more elements", (status) => total(status) > shown));
    return { name: "whiteboard", page: board.page, emptyMb };
}

/** Excalidraw draws no stroke without pressures, and tries again in every frame. So strokes get even ones. */
async function openExcalidraw(browser) {
    const drawing = JSON.parse(readFileSync(DRAWING));
    for (const stroke of drawing.elements.filter(({ type }) => type === "freedraw")) {
        stroke.pressures ??= stroke.points.map(() => 0.5);
    }
    const { serve } = await import("../../tests/excalidraw/site.mjs");
    const script = fileURLToPath(new URL("../../tests/excalidraw/editor.js", import.meta.url));
    const { server, url } = await serve(script, { "/drawing": JSON.stringify(drawing) });
    onCleanUp(async () => server.close());
    const page = await open(browser, url);
    await page.waitForSelector(".reset-zoom-button");
    return { name: "excalidraw", page };
}

async function open(browser, url) {
    const page = await browser.newPage();
    await page.setViewport(LARGE);
    await page.evaluateOnNewDocument(new Function(readFileSync(new URL("frames.js", import.meta.url), "utf8")));
    await page.goto(url);
    return page;
}

function pid(page) {
    return page.browser().process().pid;
}

function milliseconds(values) {
    const [p50, p95] = [percentile(values, 50), percentile(values, 95)];
    return { text: `p50 ${p50.toFixed(1)} ms, p95 ${p95.toFixed(1)} ms`, value: p50 };
}
