// A page whose database connection is cut, as Safari does to pages in the background.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Board, Host, chromium, cleanUp, strokes, until } from "./lab.mjs";

afterEach(cleanUp);

/** Keeps the page's connections to databases in `window.databases`. */
const keepDatabases = (page) =>
    page.evaluateOnNewDocument(() => {
        window.databases = new Set();
        const { transaction } = IDBDatabase.prototype;
        IDBDatabase.prototype.transaction = function (...settings) {
            window.databases.add(this);
            return transaction.apply(this, settings);
        };
    });

test("a page opens its database again and loses nothing, but stops if the data is gone", async () => {
    const host = await Host.start();
    const board = await Board.open(await chromium(), host.url, { prepare: keepDatabases });
    const stored = (count) => board.wait(`${count} strokes`, (status) => status.strokes === count && status.pending === 0);
    const { node } = await board.wait("a leader", (status) => status.role === "leader");
    for (const round of [0, 1]) {
        await board.page.evaluate(() => window.databases.forEach((database) => database.close()));
        await board.draw(strokes(round, 2));
        await stored(2 * round + 2);
    }
    await board.page.reload();
    assert.equal((await stored(4)).node, node);

    await board.page.evaluate(() => window.databases.forEach((database) => (database.close(), indexedDB.deleteDatabase(database.name))));
    await board.draw(strokes(2, 1));
    await until("the room to stop", () => board.draw(strokes(3, 1)).then(() => false, (error) => /closed/.test(error.message)));
    assert.equal((await board.status()).strokes, 4);
});
