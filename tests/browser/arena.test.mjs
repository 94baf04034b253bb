// A page and native players fight each other in the arena.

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
    const native = new Program(ARENA, ["--headless", "--server", server], { RUST_LOG: "error,arena=trace" });
    const hash = await until("the link", () => native.errors.match(/To join: .*(#[^']+)'/)?.[1], () => native.errors);
    const story = await Story.open(await chromium(), host.url, `arena/${hash}`, (page) => page.setViewport(VIEWPORT));
    const { keyboard, mouse, touchscreen } = story.page;

    // The native player logs each committed hit and each shot, with the place at which it sees the shooter.
    const logs = () => `${native.errors}\n${story.logs.join("\n")}`;
    const logsNext = (what, pattern) => {
        const before = native.errors.length;
        return until(what, () => pattern.test(native.errors.slice(before)), logs);
    };
    await until("the arena", () => story.page.evaluate(() => document.body.dataset.stage === "running"));
    await story.page.focus("#board");
    await keyboard.down("Space");
    await logsNext("a shot in the lobby", /fires/);
    await keyboard.up("Space");

    // A bot starts the fight. A slow page would hit it only by luck, so it leaves again.
    const bot = new Program(ARENA, ["--headless", "--bots", `${host.url}/${hash}`]);
    await logsNext("the bot to hit the page", /Lime hits Rose/);
    assert.doesNotMatch(native.errors, /Rose hits/, "a page does nothing by itself");
    await bot.kill();

    // No starting place is on a wall, so a fighter gets there only by moving. No pillar hides the native player from there.
    for (const key of ["KeyW", "Space"]) await keyboard.down(key);
    await Promise.all([
        logsNext("a hit by the page", /Rose hits Sky/),
        logsNext("a shot from the upper wall", /fires .* from \[\S+ 33\d\]/),
    ]);
    for (const key of ["KeyW", "Space"]) await keyboard.up(key);

    const stick = await touchscreen.touchStart(150, 200);
    await stick.move(150, 300);
    const trigger = await touchscreen.touchStart(500, 300);
    await logsNext("a shot from the lower wall", /fires .* from \[\S+ -33\d\]/);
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
