// The CPU time of an idle board.

import { Host, Native, display, folder, cleanUp } from "../../tests/browser/lab.mjs";
import { LARGE, Page } from "./page.mjs";
import { processorSeconds } from "./processes.mjs";

/** The length of the measurement, in milliseconds. */
const MEASURED_MS = Number(process.env.IDLE_SECONDS ?? 10) * 1000;
/** The pause before the measurement, so that startup isn't counted. */
const PAUSE_MS = MEASURED_MS;

export async function idle(table, browsers) {
    table.heading("CPU use of one idle peer with an empty board, including all its processes");
    const native = await table.measure("native window", nativeWindow, share);
    await cleanUp();
    for (const [name, launch] of Object.entries(browsers)) {
        const blank = await table.measure(`${name}: an empty page`, () => emptyPage(launch), share);
        await cleanUp();
        const page = await table.measure(`${name}: whiteboard`, () => whiteboard(launch), share);
        await cleanUp();
        table.ratio(`${name}: whiteboard / native window`, page, native);
        table.ratio(`${name}: whiteboard / an empty page`, page, blank);
    }
}

async function nativeWindow() {
    const data = ["--data", await folder(), "--listen", "127.0.0.1:0"];
    const native = Native.start(data, { DISPLAY: await display(), WINIT_X11_SCALE_FACTOR: "1" });
    await native.wait("a leader", (status) => status.role === "leader");
    return used(native.child.pid);
}

async function emptyPage(launch) {
    const browser = await launch();
    const page = await browser.newPage();
    await page.setViewport(LARGE);
    return used(browser.process().pid);
}

async function whiteboard(launch) {
    const host = await Host.start();
    const browser = await launch();
    const page = await Page.open(browser, host.url, { viewport: LARGE });
    await page.board.wait("a leader", (status) => status.role === "leader");
    await page.usable();
    return used(browser.process().pid);
}

/** Returns the share of one core that a process and all its descendants use. */
async function used(root) {
    await sleep(PAUSE_MS);
    const [before, since] = [processorSeconds(root), performance.now()];
    await sleep(MEASURED_MS);
    return (1000 * (processorSeconds(root) - before)) / (performance.now() - since);
}

function sleep(time) {
    return new Promise((resolve) => setTimeout(resolve, time));
}

function share(value) {
    return { text: `${(value * 100).toFixed(1)}% of a core`, value };
}
