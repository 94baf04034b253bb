// Boards in pages go on without their missing members.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Board, Host, chromium, cleanUp, strokes } from "./lab.mjs";

afterEach(cleanUp);

const has = (board, count) => board.wait(`${count} strokes`, (status) => status.strokes === count && status.pending === 0);

test("an owner invites a newcomer while her guest is away, and the strokes of all three arrive", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const open = async (url, name) => Board.open(await browser.createBrowserContext(), url, { query: `&name=${name}` });
    const close = (board) => board.page.goto(`${host.url}/health`);
    const owner = await open(host.url, "Ada");
    const link = await owner.link();
    const guest = await open(link, "Bob");
    await guest.wait("two voters", (status) => status.voters.length === 2);
    await close(owner);
    await guest.draw(strokes(0, 3));
    await has(guest, 3);
    await close(guest);

    await owner.go(link);
    await owner.wait("her board", (status) => status.role === "leader");
    await owner.draw(strokes(1, 4));
    const newcomer = await open(link, "Cleo");
    await has(newcomer, 4);
    await newcomer.draw(strokes(2, 5));
    await has(owner, 9);
    await close(newcomer);

    await guest.go(link);
    const { digest } = await has(guest, 12);
    assert.equal((await has(owner, 12)).digest, digest);

    // Each browser has stored the result of the meeting.
    await close(guest);
    for (const board of [owner, guest]) {
        await close(owner);
        await board.go(link);
        assert.equal((await has(board, 12)).digest, digest);
    }
});
