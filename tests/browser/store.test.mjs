// The browser store works like any other store, and survives a page crash at any moment.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Host, Story, chromium, crash, firefox, cleanUp, until } from "./lab.mjs";

after(cleanUp);

const ROUNDS = 8;
/** Creating a store takes thirteen changes in one transaction. It is torn after each of these numbers of changes. */
const TORN_DURING_CREATION = [1, 2, 5, 9, 12];
/** The same for later transactions: the first, which is large, and those after it. */
const TORN_LATER = [1, 40, 150, 300, 500, 800];

/** Opens the page that runs one of the stories in `tests/pages/stores.rs`. */
function open(context, url, story, prepare) {
    return Story.open(context, url, `browser_stores/?story=${story}`, prepare);
}

/** Kills a page, or closes it in browsers that can't kill one. */
async function kill(browser, story) {
    if (!(await browser.version()).includes("Chrome")) return story.page.close();
    await crash(story.page);
}

/**
 * Writes in a page whose transaction is torn after `count` changes. Returns the number of writes reported as durable.
 */
async function writeTorn(context, url, count) {
    const writer = await open(context, url, "write", (page) => page.evaluateOnNewDocument(tear, count));
    await until("a torn transaction", () => writer.value("torn"));
    const reached = Number(await writer.value("reached"));
    await writer.page.close();
    return reached;

    /** Runs in the page. Requests after the first `count` fail, and the transaction commits the earlier ones. */
    function tear(count) {
        let left = count;
        for (const kind of ["put", "delete"]) {
            const real = IDBObjectStore.prototype[kind];
            IDBObjectStore.prototype[kind] = function (...args) {
                if (left-- > 0) return real.apply(this, args);
                this.transaction.addEventListener("complete", () => (document.documentElement.dataset.torn = "yes"));
                throw new DOMException("the page is gone", "AbortError");
            };
        }
        IDBTransaction.prototype.abort = () => {};
    }
}

/** Returns the number of writes in the store, once the unfinished ones are done. */
async function countWrites(context, url) {
    const reader = await open(context, url, "check");
    const written = Number(await reader.wait("written"));
    await reader.page.close();
    return written;
}

for (const [name, launch] of Object.entries({ chromium, firefox })) {
    test(`${name}: a store passes the conformance checks`, async () => {
        const host = await Host.start();
        const story = await open(await launch(), host.url, "conformance");
        await story.wait("done");
    });

    test(`${name}: durable writes survive when the page is killed at any moment`, async () => {
        const host = await Host.start();
        const browser = await launch();
        let before = 0;
        for (let round = 1; round <= ROUNDS; round++) {
            const writer = await open(browser, host.url, "write");
            const goal = before + 1 + ((round * 7919) % 61);
            const reached = await until(`write ${goal}`, async () => {
                const reached = Number(await writer.wait("reached"));
                return reached >= goal && reached;
            });
            await kill(browser, writer);
            const written = await countWrites(browser, host.url);
            assert.ok(written >= reached, `round ${round}: ${reached} durable, ${written} stored`);
            assert.ok(written > before, `round ${round} adds writes`);
            before = written;
        }
    });

    test(`${name}: a partly durable transaction is completed by the next page`, async () => {
        const host = await Host.start();
        const browser = await launch();
        for (const count of TORN_DURING_CREATION) {
            const context = await browser.createBrowserContext();
            await writeTorn(context, host.url, count);
            assert.equal(await countWrites(context, host.url), 0);
            await context.close();
        }
        await writeTorn(browser, host.url, 1);
        let [before, reachedMost] = [await countWrites(browser, host.url), 0];
        for (const count of TORN_LATER) {
            const reached = await writeTorn(browser, host.url, count);
            const written = await countWrites(browser, host.url);
            const report = `torn after ${count}: ${before} before, ${reached} durable, ${written} stored`;
            assert.ok(written > before && written >= reached, report);
            [before, reachedMost] = [written, Math.max(reached, reachedMost)];
        }
        assert.ok(reachedMost > 0, "some writes were durable before the torn transaction");
        // The transaction that completes a torn one may be torn too.
        await writeTorn(browser, host.url, 40);
        assert.equal(await writeTorn(browser, host.url, 5), 0);
        assert.ok((await countWrites(browser, host.url)) > before);
    });

    test(`${name}: a store is open in only one page, and is free when that page is gone`, async () => {
        const host = await Host.start();
        const browser = await launch();
        const holder = await open(browser, host.url, "hold");
        await holder.wait("held");
        const second = await open(browser, host.url, "try");
        assert.match(await second.wait("failure"), /open/);
        await kill(browser, holder);
        const third = await open(browser, host.url, "hold");
        await third.wait("held");
    });
}

test("chromium: on plain http, which has no locks, a store is still open in only one page", async () => {
    const host = await Host.start();
    const browser = await chromium({ args: ["--host-resolver-rules=MAP board.test 127.0.0.1"] });
    const url = host.url.replace("127.0.0.1", "board.test");
    const holder = await open(browser, url, "hold");
    await holder.wait("held");
    assert.ok(await holder.page.evaluate(() => !isSecureContext && navigator.locks === undefined));
    const second = await open(browser, url, "try");
    await holder.page.bringToFront();
    assert.match(await second.wait("failure"), /open/);
    await crash(holder.page);
    const third = await open(browser, url, "hold");
    await third.wait("held");
});

/** Fills the storage that the browser grants the site. */
async function fill(browser, host) {
    const story = await open(browser, host.url, "fill");
    assert.match(await story.wait("failure"), /no space is left/);
}

test("chromium: a store reports a full disk, and stops", async () => {
    const host = await Host.start();
    const browser = await chromium();
    const session = await (await browser.newPage()).createCDPSession();
    await session.send("Storage.overrideQuotaForOrigin", { origin: host.url, quotaSize: 2_000_000 });
    await fill(browser, host);
});

test("firefox: a store reports a full disk, and stops", async () => {
    const host = await Host.start();
    await fill(await firefox({ "dom.quotaManager.temporaryStorage.fixedLimit": 5_120 }), host);
});
