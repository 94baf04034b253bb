// A page and a native player fight each other in the arena.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { Host, Program, Story, chromium, cleanUp, until } from "./lab.mjs";

after(cleanUp);

const ARENA = join(dirname(process.env.QUORUM_WHITEBOARD), "arena");
const VIEWPORT = { width: 640, height: 440, hasTouch: true };

test("a page fights a native bot with keyboard, mouse and fingers", async () => {
    const host = await Host.start();
    const server = host.url.replace("http", "ws");
    const native = new Program(ARENA, ["--headless", "--bots", "--server", server], { RUST_LOG: "error,arena=trace" });
    const hash = await until("the link", () => native.errors.match(/To join: .*(#[^']+)'/)?.[1], () => native.errors);
    const story = await Story.open(await chromium(), host.url, `arena/${hash}`, (page) => page.setViewport(VIEWPORT));
    const { keyboard, mouse, touchscreen } = story.page;

    // The native player logs each committed hit, with the place at which it sees the shooter.
    const hits = (by) => [...native.errors.matchAll(new RegExp(`${by} hits \\w+ from \\[(-?\\d+), (-?\\d+)\\]`, "g"))];
    const hitsAgain = async (what, matches) => {
        const before = hits("Rose").length;
        const hasHit = () => hits("Rose").slice(before).some(([, x, y]) => matches(Number(x), Number(y)));
        await until(what, hasHit, () => `${native.errors}\n${story.logs.join("\n")}`);
    };
    await until("the arena", () => story.page.evaluate(() => document.body.dataset.stage === "running"));
    await until("the bot to hit the page", () => hits("Sky").length > 0, () => native.errors);
    assert.equal(hits("Rose").length, 0, "a page does nothing by itself");

    // No starting place is on a wall, so a fighter gets there only by moving.
    await story.page.focus("#board");
    for (const key of ["KeyW", "Space"]) await keyboard.down(key);
    await hitsAgain("a hit from the upper wall", (_, y) => y > 325);
    for (const key of ["KeyW", "Space"]) await keyboard.up(key);

    const stick = await touchscreen.touchStart(150, 200);
    await stick.move(150, 300);
    const trigger = await touchscreen.touchStart(500, 300);
    await hitsAgain("a hit from the lower wall", (_, y) => y < -325);
    for (const finger of [stick, trigger]) await finger.end();

    // The mouse aims. Its places are below and above the arena, wherever the fighter is.
    const shots = () => [...native.errors.matchAll(/fires towards \[\S+, (\S+)\]/g)].map(([, y]) => Math.sign(Number(y)));
    await mouse.move(320, 435);
    await mouse.down();
    for (const [y, sign] of [[435, -1], [5, 1]]) {
        await mouse.move(320, y);
        const before = shots().length;
        const hasAimed = () => shots().length >= before + 6 && shots().slice(-6).every((shot) => shot === sign);
        await until(`shots towards y = ${y}`, hasAimed, () => native.errors);
    }
    assert.equal(story.logs.find((line) => line.includes("panicked")), undefined);
});
