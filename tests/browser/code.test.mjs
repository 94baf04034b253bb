// Pages make codes, and join with them.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { click } from "./controls.mjs";
import { Board, Host, Native, TIMEOUT_MS, agreed, chromium, cleanUp, folder, strokes, until } from "./lab.mjs";

afterEach(cleanUp);

/** Opens a board under a name that isn't the host's, and the field for a code. */
async function openField(host) {
    const browser = await chromium({ args: [`--host-resolver-rules=MAP board.test ${new URL(host.url).host}`] });
    const board = await Board.open(browser, "http://board.test", { viewport: { width: 400, height: 800 }, query: "&name=Bob" });
    await board.wait("a board", (status) => status.role === "leader");
    for (const name of ["Invite other people", "More", "Join another board…"]) await click(board.page, name);
    return board;
}

async function enter({ page }, text) {
    await page.locator("#quorum-link-dialog input").fill(text);
    await page.keyboard.press("Enter");
}

function fieldSays({ page }, words) {
    return until(words, async () => (await page.$eval("#quorum-link-dialog p", (it) => it.textContent)).includes(words));
}

test("a phone on plain http joins with a program's code, and makes one for a viewer", async () => {
    const host = await Host.start(["--origin", "http://board.test"]);
    const start = async (...args) => Native.start(["--headless", "--signal", host.url.replace("http", "ws"), "--data", await folder(), ...args]);
    const ada = await start("--code", "draw");
    const code = await ada.until("a code", (line) => line.match(/^code: (.*)/)?.[1]);
    const bob = await openField(host);
    await enter(bob, "100-000-002");
    await fieldSays(bob, "mistyped");
    await bob.picture("a mistyped code");
    await Promise.all([bob.page.waitForNavigation({ timeout: TIMEOUT_MS }), enter(bob, code.toLowerCase())]);
    await bob.wait("the other board", (status) => status.voters.length === 2);
    await bob.draw(strokes(1, 2));

    for (const name of ["Invite other people", "Can only watch", "Code to watch"]) await click(bob.page, name);
    const controls = () => bob.page.evaluate(() => document.documentElement.dataset.controls);
    const cleo = await start("--relay-only", await until("a code", async () => (await controls()).match(/to watch: ([\w-]+)/)?.[1]));
    await agreed(2, ada, bob, cleo);
    await bob.picture("two codes");
    assert.equal((await cleo.status()).permission, "viewer");
    await click(bob.page, "Can draw");
    await until("the code to draw", async () => (await controls()).includes(`Code to draw: ${code}`));
});

test("a page that the host doesn't accept says so", async () => {
    const board = await openField(await Host.start());
    await enter(board, "100-000-001");
    await fieldSays(board, "doesn't accept this web page");
    await board.picture("a page that is not accepted");
});
