// The tutorial's game runs as a page, and another page takes over the director's systems.

import { after, test } from "node:test";
import { Host, Story, chromium, cleanUp, showsPixel, until } from "./lab.mjs";

after(cleanUp);

const SIZE = 640;
const isBerry = ([red, green]) => red > 200 && green < 80;
const isSecondHero = ([red, green]) => red < 120 && green > 200;

async function open(host, hash) {
    const story = await Story.open(await chromium(), host.url, `tutorial/${hash}`);
    await story.page.setViewport({ width: SIZE, height: SIZE });
    return story;
}

/** `x` and `y` are in the game's own units. */
function shows({ page, logs }, what, [x, y], matches) {
    return showsPixel({ page, picture: () => logs.join("\n") }, what, [SIZE / 2 + x, SIZE / 2 - y], matches);
}

/** Walks to an edge, where no berry grows by itself, and plants one. */
async function plantAtEdge(player, key, x) {
    await player.page.keyboard.down(key);
    await shows(player, "the hero at the edge", [x + 14 * Math.sign(x), 0], isSecondHero);
    await player.page.keyboard.press("Space", { delay: 100 });
    await player.page.keyboard.up(key);
}

test("a friend's berries appear for the director, and after the director has gone", async () => {
    const host = await Host.start();
    const ada = await open(host, "");
    const hash = await until("the link", () => ada.page.evaluate(() => location.hash.length > 1 && location.hash));
    const bob = await open(host, hash);
    await shows(bob, "a hero", [0, 0], ([, green]) => green > 150);
    await bob.page.mouse.click(SIZE / 2, SIZE / 2);

    await plantAtEdge(bob, "ArrowRight", 280);
    await shows(ada, "the first berry", [277, 50], isBerry);
    await ada.page.close();

    await plantAtEdge(bob, "ArrowLeft", -280);
    await shows(bob, "the second berry", [-277, 50], isBerry);
    await shows(bob, "the first berry", [277, 50], isBerry);
});
