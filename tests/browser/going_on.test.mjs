// Boards in pages go on without their missing members.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { click, locate } from "./controls.mjs";
import { Board, Host, chromium, cleanUp, settle, strokes, until } from "./lab.mjs";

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

test("work that can't be added opens as a copy, which can be deleted", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const viewport = { width: 900, height: 700 };
    const open = async (url, name) => Board.open(await browser.createBrowserContext(), url, { query: `&name=${name}`, viewport });
    const close = (board) => board.page.goto(`${host.url}/health`);
    const owner = await open(host.url, "Ada");
    const link = await owner.link();
    const guest = await open(link, "Bob");
    const { node } = await guest.wait("two voters", (status) => status.voters.length === 2);
    await close(owner);
    const stranger = await open(link, "Eve");
    await stranger.wait("the board", (status) => status.commit > 0);
    await stranger.draw(strokes(0, 3));
    await has(guest, 3);
    await close(stranger);
    await close(guest);

    await owner.go(link);
    for (const control of ["Share", "More", "Renew the links…", "Renew the links"]) await click(owner.page, control);
    await until("a new link", async () => (await owner.link()) !== link);
    await guest.go(link);
    for (const control of ["Status", "A copy was kept…", "Open the copy"]) await click(guest.page, control);
    const isAlone = (status) => status.voters.length === 1 && status.voters[0] === node && status.peers.length === 0;
    await guest.wait("the copy", (status) => status.strokes === 3 && status.node === node && isAlone(status));
    await guest.draw(strokes(1, 1));
    await has(guest, 4);
    await guest.page.reload();
    await has(guest, 4);

    await close(guest);
    await guest.go(await owner.link());
    for (const control of ["Status", "A copy was kept…", "Delete the copy…"]) await click(guest.page, control);
    await locate(guest.page, "Delete it for good");
    await guest.picture("deleting a copy");
    for (const control of ["Delete it for good", "Status"]) await click(guest.page, control);
    await settle(guest.page, 8);
    assert.doesNotMatch(await guest.page.evaluate(() => document.documentElement.dataset.controls), /A copy was kept/);
});
