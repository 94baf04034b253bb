// The tutorial's game runs as a page, and another page takes over the director's systems.

import { after, test } from "node:test";
import { Host, Story, chromium, cleanUp, showsPixel, until } from "./lab.mjs";

after(cleanUp);

/** Bevy's default window, which shows 640 of the game's units from top to bottom. */
const WINDOW = { width: 1280, height: 720 };
const SCALE = WINDOW.height / 640;
const isBerry = ([red, green]) => red > 200 && green < 80;
const isSecondHero = ([red, green]) => red < 120 && green > 200;

async function open(host, hash) {
    const story = await Story.open(await chromium(), host.url, `tutorial/${hash}`);
    await story.page.setViewport(WINDOW);
    // The examples' page lacks the script with which `cargo quorum` puts a game's own canvas in place.
    const canvas = await until("the canvas", () => story.page.$("body > canvas"), () => story.logs.join("\n"));
    await canvas.evaluate((it) => Object.assign(it.style, { position: "fixed", left: 0, top: 0, zIndex: 99 }));
    return story;
}

/** `x` and `y` are in the game's own units. */
function shows({ page, logs }, what, [x, y], matches) {
    return showsPixel({ page, picture: () => logs.join("\n") }, what, [WINDOW.width / 2 + SCALE * x, WINDOW.height / 2 - SCALE * y].map(Math.floor), matches);
}

/** Walks to an edge, where no berry grows by itself, and plants one. */
async function plantAtEdge(player, key, x, director = player) {
    await player.page.keyboard.down(key);
    // The berry grows where the director sees the hero, which is a little behind.
    await shows(director, "the hero at the edge", [x + 12 * Math.sign(x), 0], isSecondHero);
    await player.page.keyboard.press("Space", { delay: 100 });
    await player.page.keyboard.up(key);
}

test("a friend's berries appear for the director, and after the director has gone", async () => {
    const host = await Host.start();
    const ada = await open(host, "");
    const hash = await until("the link", () => ada.page.evaluate(() => location.hash.length > 1 && location.hash));
    const bob = await open(host, hash);
    await shows(bob, "a hero", [0, 0], ([, green]) => green > 150);
    await bob.page.mouse.click(100, 100);

    await plantAtEdge(bob, "ArrowRight", 280, ada);
    await shows(ada, "the first berry", [277, 50], isBerry);
    await ada.page.close();

    await plantAtEdge(bob, "ArrowLeft", -280);
    await shows(bob, "the second berry", [-277, 50], isBerry);
    await shows(bob, "the first berry", [277, 50], isBerry);
});
