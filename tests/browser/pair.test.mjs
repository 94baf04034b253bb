// A hidden tab draws no frames, but it carries out commands and takes snapshots.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Host, Story, chromium, cleanUp, until } from "./lab.mjs";

after(cleanUp);

async function number(story, name) {
    return Number(await story.value(name));
}

test("a pair with one hidden tab keeps agreeing on snapshots", async () => {
    const host = await Host.start();
    const visible = await Story.open(await chromium(), host.url, "browser_pair/");
    const browser = await chromium();
    const hidden = await Story.open(browser, host.url, `browser_pair/#${await visible.wait("invitation")}`);
    await until("two voters", async () => (await number(hidden, "voters")) === 2);

    await (await browser.newPage()).bringToFront();
    await until("the page to be hidden", () => hidden.page.evaluate(() => document.visibilityState === "hidden"));
    // A snapshot counts only once both voters have computed the same one. Here, one is due every 20 entries.
    const advance = async (entries) => {
        const goal = (await number(visible, "snapshot")) + entries;
        await until("more snapshots", async () => (await number(visible, "snapshot")) >= goal);
    };
    await advance(40);
    const frames = await number(hidden, "frames");
    await advance(200);
    assert.equal(await number(hidden, "frames"), frames, "the hidden page draws no frames");
    assert.equal(await number(visible, "voters"), 2);
    assert.equal(await visible.value("trouble"), "None");

    const ticks = await number(visible, "ticks");
    await hidden.page.bringToFront();
    await until("the page to show the present", async () => (await number(hidden, "ticks")) >= ticks);
    assert.equal(await hidden.value("trouble"), "None");
});
