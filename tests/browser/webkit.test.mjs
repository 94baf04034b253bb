// The whiteboard in Safari's engine, with a real pointer.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { PICTURES, WebKit, run, xdotool } from "./desktop.mjs";
import { Host, Native, cleanUp, display, folder, until } from "./lab.mjs";

const DOCUMENT = fileURLToPath(new URL("../../examples/whiteboard/tests/support/term/marked.pdf", import.meta.url));

after(cleanUp);

/** Waits for the document's yellow highlight, which only the worker can have drawn. */
function showsDocument(browser, name) {
    return until(name, async () => {
        await setTimeout(1_000);
        const picture = browser.screenshot();
        writeFileSync(join(PICTURES, `${name}.png`), picture);
        const pixels = run("convert", ["png:-", "-depth", "8", "rgb:-"], picture);
        return pixels.filter((red, at) => at % 3 === 0 && red > 240 && pixels[at + 1] > 240 && pixels[at + 2] < 60).length > 100;
    }, () => browser.lines.join("\n") + browser.errors);
}

test("WebKit shows a document, draws on it, and is the only one to keep the board over a restart", async (context) => {
    process.env.DISPLAY = await display();
    const host = await Host.start();
    const options = ["--signal", host.url.replace("http", "ws"), "--open", DOCUMENT];
    const tutor = Native.start(["--headless", "--data", await folder(), ...options]);
    const link = await tutor.link();
    const address = `${host.url}/whiteboard/?name=Pupil${new URL(link).hash}`;
    const home = await folder();
    const first = new WebKit(address, home);
    await showsDocument(first, "WebKit shows the document");
    const moveTo = (x, y) => ["mousemove", "--window", first.window, x, y, "sleep", 0.5];
    xdotool(...moveTo(350, 400), "mousedown", 1, ...moveTo(400, 450), ...moveTo(480, 380), "mouseup", 1);
    // A further command pins that stroke to its page. One beside the page needs none, so it is the last change.
    xdotool(...moveTo(80, 400), "mousedown", 1, ...moveTo(160, 450), "mouseup", 1);
    const together = await tutor.wait("the strokes", (status) => status.strokes === 2 && status.voters.length === 2);
    context.diagnostic(`route: ${Object.values(together.routes)}`);
    await tutor.kill();
    await first.kill("SIGTERM");

    const second = new WebKit(address, home);
    const newcomer = Native.start(["--headless", "--data", await folder(), link]);
    const later = await newcomer.wait("the board", (status) => status.digest === together.digest && status.blobs.held === 1);
    assert.deepEqual(later.peers, together.peers);
    await showsDocument(second, "WebKit has kept the board");
    assert.doesNotMatch([...first.lines, ...second.lines].join("\n"), /panicked/);
});
