// A tutor's window and a pupil's page, which are never open at the same time.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { follow } from "./input.mjs";
import { Board, Host, Native, chromium, cleanUp, display, folder, until } from "./lab.mjs";

afterEach(cleanUp);

const BOOK = fileURLToPath(new URL("../../examples/whiteboard/tests/support/term/book.pdf", import.meta.url));

const pagesOf = (input) => execFileSync("pdftotext", ["-", "-"], { input, encoding: "utf8" }).split("\f").slice(0, -1);
const numberOf = (text) => Number(text.match(/page (\d+)/)?.[1]);

/** Opens the tutor's board. Its dialog for files chooses the book. */
async function openWindow(home, DISPLAY, host) {
    await writeFile(join(home, "zenity"), `#!/bin/sh\necho "$BOOK"\n`, { mode: 0o755 });
    const folders = { HOME: home, XDG_CONFIG_HOME: home, XDG_DATA_HOME: home, PATH: `${home}:${process.env.PATH}` };
    const env = { ...process.env, ...folders, BOOK, DISPLAY, DBUS_SESSION_BUS_ADDRESS: "unix:path=/nonexistent" };
    const program = Native.start(["--controls", "--name", "Ada", "--signal", host.url.replace("http", "ws")], env);
    const controls = () => JSON.parse(program.lines.findLast((line) => line.startsWith("controls:"))?.slice(9) ?? "{}");
    const locate = (name) => until(name, async () => controls().targets?.findLast(([other]) => other === name)?.[1]);
    // The tenth button asks the window to say when it has handled everything before.
    const act = async (actions) => {
        const { pings } = controls();
        for (const words of [actions, "click 10"]) execFileSync("xdotool", words.split(" "), { env });
        await until("the window", async () => controls().pings > pings);
    };
    const choose = async (...names) => {
        for (const name of names) {
            await act(`mousemove ${(await locate(name)).join(" ")}`);
            await act("click 1");
        }
    };
    await locate("Menu");
    await act("search --sync --name Whiteboard windowfocus --sync mousemove 600 600");
    await program.wait("the board", (status) => status.role === "leader");
    return { program, locate, act, choose };
}

/** Returns everything in a page's databases that is a PDF document. */
async function storedDocuments(page) {
    const values = await page.evaluate(async () => {
        const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
        const values = [];
        for (const { name } of await indexedDB.databases()) {
            const database = await result(indexedDB.open(name));
            for (const store of database.objectStoreNames) {
                values.push(...(await result(database.transaction(store).objectStore(store).getAll())));
            }
            database.close();
        }
        return Promise.all(values.map(async (value) => [...new Uint8Array(await new Blob([value]).arrayBuffer())]));
    });
    const documents = values.map((bytes) => Buffer.from(bytes)).filter((bytes) => bytes.includes("%PDF-"));
    return documents.map((bytes) => bytes.subarray(bytes.indexOf("%PDF-")));
}

test("homework comes back on its pages, which the tutor has reordered offline", async () => {
    const host = await Host.start(["--saves", await folder()]);
    const home = await folder();
    const screen = await display();
    let tutor = await openWindow(home, screen, host);
    const link = await tutor.program.link();
    await tutor.choose("Add a PDF or picture");
    await tutor.locate("Pages to add");
    await tutor.act("key 1 2 minus 1 4 Return");
    await tutor.program.wait("saved pages", (status) => status.elements.picture === 3 && status.saving === "saved");
    await tutor.program.kill("SIGTERM");

    const pupil = await Board.open(await chromium(), link, { viewport: { width: 1280, height: 800 }, query: "&name=Bob" });
    await pupil.wait("the pages", (status) => status.elements.picture === 3 && status.blobs.wanted === 0);
    for (const [page, answer] of [[12, "Twelfth"], [14, "Fourteenth"]]) {
        const jump = ["choose Menu", "choose Pages and slides", `choose Page ${page} · book`, "choose Close"];
        for (const instruction of [...jump, "key t", "click 500 560", `write ${answer}`]) await follow(pupil.page, instruction);
    }
    await pupil.wait("saved answers", (status) => status.elements.text === 2 && status.pending === 0 && status.saving === "saved");
    await pupil.picture("homework");
    await pupil.page.goto(`${host.url}/health`);
    const stored = await storedDocuments(pupil.page);
    assert.deepEqual(stored.map((file) => pagesOf(file).map(numberOf)), [[12, 13, 14]]);
    assert.equal(stored[0].toString("latin1").match(/ASCII85Decode/g)?.length, 3, "the book has one such stream for each page");

    await host.kill();
    tutor = await openWindow(home, screen, host);
    await tutor.choose("Menu", "Pages and slides", "Page 14 · book", "Move earlier", "Move earlier");
    assert.equal((await tutor.program.status()).elements.text, undefined);
    await tutor.program.kill("SIGTERM");

    await host.restart();
    tutor = await openWindow(home, screen, host);
    await tutor.program.wait("the answers", (status) => status.elements.text === 2 && status.pending === 0);
    await tutor.choose("Menu", "Pages and slides", "Page 12 · book", "Close", "Text");
    for (const actions of ["mousemove 500 620 click 1", "type Correct", "key Escape"]) await tutor.act(actions);
    await tutor.choose("Menu", "Save", "Save as PDF");
    await tutor.program.until("the export", (line) => line.includes("whiteboard.pdf") || undefined);
    const marked = await readFile(join(home, "whiteboard.pdf"));
    const pages = pagesOf(marked).map((text) => [numberOf(text), ...(text.match(/Twelfth|Fourteenth|Correct/g) ?? [])]);
    assert.deepEqual(pages, [[14, "Fourteenth"], [12, "Twelfth", "Correct"], [13]]);
    assert.equal(marked.toString("latin1").match(/ASCII85Decode/g)?.length, 3);
});
