// A page and a native player push one crate in the co-op game.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { Host, Program, Story, chromium, cleanUp, until } from "./lab.mjs";

after(cleanUp);

const COOP = join(dirname(process.env.QUORUM_WHITEBOARD), "coop");

test("a page and a native player push one crate", async () => {
    const host = await Host.start();
    const display = new Program("Xvfb", ["-displayfd", "2", "-screen", "0", "640x360x24"]);
    const DISPLAY = `:${await until("a display", () => display.errors.match(/^\d+$/m)?.[0])}`;
    const xdotool = (...words) => execFileSync("xdotool", words, { env: { ...process.env, DISPLAY } });
    const native = new Program(COOP, ["--server", host.url.replace("http", "ws")], { DISPLAY, RUST_LOG: "error,coop=trace" });
    const log = () => native.errors.slice(-8000);
    const hash = await until("the link", () => native.errors.match(/To join.*(#[^']+)'/)?.[1], log);
    xdotool("search", "--sync", "--name", "Co-op", "windowsize", "320", "180", "windowfocus");

    // The native player logs where it shows each thing. The crate is the lower one of the stack.
    const id = await until("the crate", () => log().match(/Crate (#\d+) at \[-4\.\d+, -(5|4\.9)/)?.[1], log);
    const isPushed = (beyond, isNative) => {
        const [, x, mine] = [...log().matchAll(new RegExp(`Crate ${id} at \\[(\\S+), \\S+ mine: (\\w+)`, "g"))].at(-1) ?? [];
        return Number(x) > beyond && mine === String(isNative) && { x: Number(x) };
    };
    xdotool("keydown", "Right");
    await until("the native player's push", () => isPushed(-4.2, true), log);
    xdotool("keyup", "Right", "keydown", "Left");
    await until("the native player to make way", () => log().match(/Hero \S+ at \[-11\.5/), log);
    xdotool("keyup", "Left");

    const viewport = { width: 640, height: 360 };
    const story = await Story.open(await chromium(), host.url, `coop/${hash}`, (page) => page.setViewport(viewport));
    await until("the page's hero", () => log().match(/Hero .* mine: false/), () => story.logs.join("\n"));
    await until("the game", () => story.page.evaluate(() => document.body.dataset.stage === "running"));
    const { x } = await until("the crate's place", () => isPushed(-12, true), log);
    await story.page.focus("#board");
    await story.page.keyboard.down("ArrowRight");
    await until("the page's push", () => isPushed(x + 0.5, false), log);
    assert.equal(story.logs.find((line) => line.includes("panicked")), undefined);
});
