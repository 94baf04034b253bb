// Boards that are saved at their host.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { click, locate } from "./controls.mjs";
import { choose } from "./input.mjs";
import { Board, Host, Native, chromium, cleanUp, folder, settle, strokes, until } from "./lab.mjs";
import { PHONE, RED, seesPicture } from "./red_picture.mjs";

afterEach(cleanUp);

const hasSaved = (board, count) => board.wait(`${count} saved strokes`, (status) => status.elements.stroke === count && status.saving === "saved");

test("a link works while everybody sleeps, also after the host was killed", async () => {
    const host = await Host.start(["--saves", await folder()], { first: strokes(0, 3) });
    const file = join(await folder(), "red.png");
    await writeFile(file, Buffer.from(RED, "base64"));
    const flags = ["--headless", "--signal", host.url.replace("http", "ws"), "--data", await folder()];
    const tutor = Native.start([...flags, "--draw", host.file("first"), "--paste", file]);
    const link = await tutor.link();
    await tutor.wait("her work", (status) => status.elements.picture === 1 && status.elements.stroke === 3);
    await tutor.kill("SIGTERM");
    await host.restart();

    const pupil = await Board.open(await chromium(), link, { ...PHONE, query: "&name=Bob" });
    await seesPicture(pupil);
    await pupil.draw(strokes(1, 2));
    const { digest } = await hasSaved(pupil, 5);
    await pupil.page.goto(`${host.url}/health`);
    assert.deepEqual(pupil.dialogs, []);

    assert.equal((await hasSaved(Native.start(flags), 5)).digest, digest);
});

test("a page asks before it closes during an upload, although the browser stores the board", async () => {
    const host = await Host.start(["--saves", await folder()]);
    const board = await Board.open(await chromium(), host.url, { query: "&name=Ada", viewport: { width: 1000, height: 640 } });
    await board.wait("a saved board", (status) => status.saving === "saved");
    const noise = await board.page.evaluate(() => {
        const canvas = Object.assign(document.createElement("canvas"), { width: 600, height: 600 });
        const pixels = new Uint8ClampedArray(4 * 600 * 600).map((_, index) => (index % 4 === 3 ? 255 : 256 * Math.random()));
        canvas.getContext("2d")?.putImageData(new ImageData(pixels, 600), 0, 0);
        return canvas.toDataURL().split(",")[1];
    });
    const file = join(await folder(), "noise.png");
    await writeFile(file, Buffer.from(noise, "base64"));
    await board.page.emulateNetworkConditions({ upload: 5_000, download: -1, latency: 0 });
    await choose(board.page, file);
    await board.wait("the upload", (status) => status.upload_percent !== undefined && status.pending === 0 && status.unsaved);
    await board.page.goto(`${host.url}/health`);
    assert.deepEqual(board.dialogs, ["beforeunload"]);
});

test("a page that is hidden saves without waiting for a pause, in a request that would outlast it", async () => {
    const host = await Host.start(["--saves", await folder()]);
    const board = await Board.open(await chromium(), host.url, { query: "&name=Ada" });
    await board.wait("a saved board", (status) => status.saving === "saved");
    await board.page.evaluate(() => {
        const send = window.fetch;
        window.saves = [];
        window.fetch = (address, options) => {
            if (String(address).endsWith("/order")) window.saves.push(options?.keepalive);
            return send(address, options);
        };
    });
    const saves = () => board.page.evaluate(() => window.saves);
    /** Draws a stroke twice a second until there is another save. Returns the number of strokes. */
    const drawUntilSave = async () => {
        const before = (await saves()).length;
        let count = 0;
        for (; (await saves()).length === before; count++) {
            await board.draw(strokes(count, 1));
            await sleep(500);
        }
        return count;
    };
    const hideWithUnsavedWork = async (strokesBefore) => {
        await board.wait("an unsaved stroke", (status) => status.strokes > strokesBefore && status.pending === 0);
        await board.hide();
    };
    const firstCount = await drawUntilSave();
    // The count begins before the page is hidden, because the save may be sent before `hide` returns.
    const [secondCount] = await Promise.all([drawUntilSave(), hideWithUnsavedWork(firstCount)]);
    // While somebody draws, a visible page would save after 30 strokes.
    assert.ok(secondCount < 15, `the page saved only after ${secondCount} strokes`);
    assert.equal((await saves()).at(-1), true);
});

test("an owner enters the token, is warned of unsaved work, and turns saving off", async () => {
    const token = join(await folder(), "token");
    await writeFile(token, "sesame");
    const host = await Host.start(["--saves", await folder(), "--saves-token-file", token]);
    const board = await Board.open(await chromium(), host.url, { query: "&name=Ada", viewport: { width: 900, height: 800 } });
    const link = await board.link();
    await board.draw(strokes(0, 300));
    await board.wait("the refusal", (status) => status.saving === "failed" && status.strokes === 300 && status.pending === 0);
    assert.match((await board.status()).saving_problem, /token/);
    await click(board.page, "Share");
    await locate(board.page, "Enter the token…");
    await board.picture("not saved");
    await board.page.goto(`${host.url}/health`);
    assert.deepEqual(board.dialogs, ["beforeunload"]);

    await board.go(link);
    for (const control of ["Share", "Enter the token…"]) await click(board.page, control);
    await locate(board.page, "Use this token");
    await board.page.keyboard.type("sesame");
    await settle(board.page);
    await click(board.page, "Use this token");
    await hasSaved(board, 300);
    await board.picture("saved");

    const hasOneBlock = async () => (await (await fetch(`${host.url}/metrics`)).text()).includes("saved_bytes 4096\n");
    assert.equal(await hasOneBlock(), false);
    for (const control of ["More", "Save online", "Delete the online copy"]) await click(board.page, control);
    await board.wait("saving to be off", (status) => status.saving === "off");
    await until("the files to be gone", hasOneBlock);
});
