// The page opens the boards that the releases stored in IndexedDB. `tests/releases/stores/README.md` describes them.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { press } from "./input.mjs";
import { Board, Host, chromium, cleanUp, crash, firefox, settle, strokes, until } from "./lab.mjs";

afterEach(cleanUp);

const STORES = new URL("../releases/stores/", import.meta.url);
/** The first four releases left the pictures out of their digests. */
const WITH_PICTURES = JSON.parse(await readFile(new URL("digests-with-pictures.json", STORES), "utf8"));

/** Returns what a release showed for a store, with its link on this host. */
async function expectation(host, release, name) {
    const expected = JSON.parse(await readFile(new URL(`${release}/expected.json`, STORES), "utf8"))[name];
    return { ...expected, link: `${host.url}/${new URL(expected.link).hash}` };
}

/** Gives the host's site the stored data of a release. */
async function restore(browser, host, release, name) {
    const stored = JSON.parse(gunzipSync(await readFile(new URL(`${release}/${name}.json.gz`, STORES))).toString());
    await writeFile(join(host.folder, "blank.html"), "<!doctype html>");
    const page = await browser.newPage();
    await page.goto(`${host.url}/blank.html`);
    await page.evaluate(async ({ databases, local }) => {
        Object.entries(local).forEach(([key, value]) => localStorage.setItem(key, value));
        for (const { name, version, tables } of databases) {
            const request = indexedDB.open(name, version);
            request.onupgradeneeded = () => {
                for (const [table, records] of Object.entries(tables)) {
                    const store = request.result.createObjectStore(table);
                    records.forEach(([key, text]) => store.put(Uint8Array.from(atob(text), (it) => it.charCodeAt(0)), key));
                }
            };
            await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
            request.result.close();
        }
    }, stored);
    await page.close();
}

function shows(board, { strokes: count, digest }) {
    return board.wait("the stored board", (status) => status.strokes === count && status.digest === digest);
}

for (const [release, name] of [["49ecc69", "page"], ["49ecc69", "page-killed"], ["13dc858", "page"]]) {
    test(`${release}: the old link opens ${name} with every element, and again after a crash`, async () => {
        const [host, browser] = [await Host.start(), await chromium()];
        const expected = await expectation(host, release, name);
        await restore(browser, host, release, name);
        const board = await Board.open(browser, expected.link);
        await shows(board, expected);
        const link = await until("a current link", async () => (await board.link()).includes("#q6.") && board.link());
        await board.draw(strokes(3, 1));
        const drawn = await board.wait("a new stroke", (status) => status.strokes === expected.strokes + 1);
        await crash(board.page);

        const again = await Board.open(browser, expected.link);
        await shows(again, drawn);
        assert.equal(await again.link(), link);
    });
}

test("49ecc69: Firefox upgrades a board, too", async () => {
    const [host, browser] = [await Host.start(), await firefox()];
    const expected = await expectation(host, "49ecc69", "page-killed");
    await restore(browser, host, "49ecc69", "page-killed");
    await shows(await Board.open(browser, expected.link), expected);
});

test("13dc858: a page that was killed has its snapshot, its blobs and its pending strokes", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const expected = await expectation(host, "13dc858", "page-killed");
    await restore(browser, host, "13dc858", "page-killed");
    const board = await Board.open(browser, expected.link);
    await board.wait("the stored board", (status) => status.digest === WITH_PICTURES[expected.committed] && status.pending === 2);
    await board.wait("the picture and the history", (status) => status.blobs.held === 2);
});

for (const [name, launch] of Object.entries({ chromium, firefox })) {
    test(`b14225a9: ${name} opens the board with its files, and redoes and undoes its stored steps`, async () => {
        const [host, browser] = [await Host.start(), await launch()];
        const expected = await expectation(host, "b14225a9", "page");
        await restore(browser, host, "b14225a9", "page");
        const board = await Board.open(browser, expected.link);
        assert.equal((await shows(board, expected)).node, expected.node);
        // The page adds two blobs: the trimmed picture, and the archive of the stored commands.
        await board.wait("the picture and the document", ({ blobs }) => blobs.held === 4 && blobs.wanted === 0);
        await board.page.focus("#board");
        for (const [keys, digest] of [["ctrl+shift+z", expected.redone], ["ctrl+z", expected.digest], ["ctrl+z", expected.undone]]) {
            await settle(board.page);
            await press(board.page, keys);
            await board.wait(keys, (status) => status.pending === 0 && status.digest === digest);
        }
    });
}

test("49ecc69: a browser without the board says that its link is too old", async () => {
    const [host, browser] = [await Host.start(), await chromium()];
    const { page } = await Board.open(browser, (await expectation(host, "49ecc69", "page")).link);
    await until("the message", () => page.evaluate(() => document.body.innerText.includes("older version")));
});
