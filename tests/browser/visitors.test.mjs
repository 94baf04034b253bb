// People come and go, as seen on a phone.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { click } from "./controls.mjs";
import { choose, follow } from "./input.mjs";
import { Board, Host, Native, agreed, chromium, cleanUp, folder, isNear, settle, showsPixel, until } from "./lab.mjs";

afterEach(cleanUp);

const PHONE = { viewport: { width: 390, height: 780 }, query: "&name=Ada" };
const UNSUPPORTED = fileURLToPath(new URL("../../examples/whiteboard/tests/support/unsupported.excalidraw", import.meta.url));

const isInk = (pixel) => Math.min(...pixel) < 190;
const [isWhite, isBorder] = [isNear([255, 255, 255]), isNear([230, 232, 238])];

/** Waits for this many avatars in colour, with no grey one beside them. */
async function showsAvatars(board, count) {
    for (let slot = 0; slot <= count; slot++) {
        await showsPixel(board, `${count} avatars`, [300 - 22 * slot, 34], slot < count ? isInk : isWhite);
    }
}

test("a person goes on alone while five visitors are away, and is the same person in a second tab", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const ada = await Board.open(browser, host.url, PHONE);
    const does = async (...instructions) => {
        for (const instruction of instructions) await follow(ada.page, instruction);
    };
    const [link, data] = [await ada.link(), await folder()];
    const visit = (name) => Native.start(["--headless", "--name", name, "--data", `${data}/${name}`, link]);
    const names = ["Bob", "Cy", "Di", "Eve", "Fay"];
    const visitors = names.map(visit);
    await ada.wait("six members", ({ voters, learners }) => voters.length >= 3 && voters.length + learners.length === 6);
    await showsAvatars(ada, 6);

    await Promise.all(visitors.map((visitor) => visitor.kill()));
    await ada.wait("nobody else", ({ peers }) => peers.length === 0);
    await showsAvatars(ada, 1);
    await ada.page.focus("#board");
    await does("key p", "drag 150 300 250 300");
    await ada.wait("that she goes on alone", ({ strokes, pending }) => strokes === 1 && pending === 0);
    await showsPixel(ada, "a green dot", [37, 106], isNear([43, 138, 62]));
    await showsPixel(ada, "the stroke in full colour", [200, 300], isNear([30, 30, 30]));
    await does("choose People");
    await showsPixel(ada, "the last absent person in the list", [44, 315], (pixel) => !isWhite(pixel) && !isInk(pixel));
    await does("key Escape");
    await agreed(1, ada, ...names.map(visit));

    await does("key n", "click 200 340", "write Plan");
    const { digest } = await ada.wait("a note", ({ elements, pending }) => elements.rectangle === 1 && pending === 0);
    await does("choose People", "choose Your boards…");
    await showsPixel(ada, "the note in the small picture", [87, 430], isInk);
    assert.equal(await ada.page.evaluate(() => JSON.parse(localStorage["whiteboard-boards"])[0].title), "Plan");

    const tab = await Board.open(browser, host.url, PHONE);
    await tab.wait("the last board at the bare address", (status) => status.digest === digest && status.peers.length === 6);
    await showsAvatars(tab, 6);

    await choose(tab.page, UNSUPPORTED);
    await showsPixel(tab, "a long notice about what the board can't show", [60, 589], isBorder);
});

test("the bare address opens the last board, and lists all boards if there are several", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url, PHONE);
    const cards = () => board.page.evaluate(() => JSON.parse(localStorage["whiteboard-boards"] ?? "[]").length);
    const digests = [];
    for (const count of [1, 2]) {
        await board.wait("an empty board", ({ role, strokes }) => role === "leader" && strokes === 0);
        await settle(board.page, 8);
        await board.drawLine(200 * count);
        digests.push((await board.wait("a stroke", ({ strokes, pending }) => strokes === 1 && pending === 0)).digest);
        await until(`${count} cards`, async () => (await cards()) === count);
        if (count === 1) await board.page.evaluate(() => (sessionStorage["whiteboard-new"] = "yes"));
        await board.go(host.url);
    }
    await board.wait("the last board", ({ digest }) => digest === digests[1]);
    await showsPixel(board, "the list, which dims the board", [5, 5], isNear([228, 228, 228]));
    await board.picture("the list at the bare address");
    await Promise.all([board.page.waitForNavigation(), click(board.page, "Board")]);
    await board.wait("the first board", ({ digest }) => digest === digests[0]);

    const addOlder = (cards) => [...cards, ...Array.from({ length: 30 }, (_, opened) => ({ ...cards[0], place: "", opened }))];
    const stored = () => board.page.evaluate(() => JSON.parse(localStorage["whiteboard-boards"]));
    await board.page.evaluate((cards) => (localStorage["whiteboard-boards"] = JSON.stringify(cards)), addOlder(await stored()));
    await board.go(host.url);
    await until("that the oldest card loses its picture", async () => (await stored()).at(-1).lines.length === 0);
    assert.equal(await cards(), 32, "every board can still be found");
});
