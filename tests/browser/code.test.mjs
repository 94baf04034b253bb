// Pages make codes, and join with them.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { click } from "./controls.mjs";
import { Board, Host, Native, TIMEOUT_MS, agreed, chromium, cleanUp, folder, strokes, until } from "./lab.mjs";
import { failure } from "./messages.mjs";

afterEach(cleanUp);

test("a phone on plain http joins with a program's code, and makes one for a viewer", async () => {
    const host = await Host.start(["--origin", "http://board.test"]);
    const start = async (...args) => Native.start(["--headless", "--signal", host.url.replace("http", "ws"), "--data", await folder(), ...args]);
    const ada = await start("--code", "draw");
    const code = await ada.until("a code", (line) => line.match(/^code: (.*)/)?.[1]);
    const browser = await chromium({ args: [`--host-resolver-rules=MAP board.test ${new URL(host.url).host}`] });
    const phone = { viewport: { width: 400, height: 800 }, query: "&name=Bob" };
    const bob = await Board.open(browser, "http://board.test", phone);
    await bob.wait("a board", (status) => status.role === "leader");
    for (const name of ["Invite other people", "Join another board with a link or a code…"]) await click(bob.page, name);
    const enter = async (text) => {
        await bob.page.locator("#quorum-link-dialog input").fill(text);
        await bob.page.keyboard.press("Enter");
    };
    await enter("100-000-002");
    await bob.page.waitForFunction(() => document.querySelector("#quorum-link-dialog p").textContent.includes("mistyped"));
    await bob.picture("a mistyped code");
    await Promise.all([bob.page.waitForNavigation({ timeout: TIMEOUT_MS }), enter(code.toLowerCase())]);
    await bob.wait("the other board", (status) => status.voters.length === 2);
    await bob.draw(strokes(1, 2));

    for (const name of ["Invite other people", "Code to watch"]) await click(bob.page, name);
    const controls = () => bob.page.evaluate(() => document.documentElement.dataset.controls);
    const cleo = await start("--relay-only", await until("a code", async () => (await controls()).match(/to watch: ([\w-]+)/)?.[1]));
    await agreed(2, ada, bob, cleo);
    await bob.picture("two codes");
    assert.equal((await cleo.status()).permission, "viewer");
    assert.ok((await controls()).includes(`Code to draw: ${code}`));
});

test("a page that the host doesn't accept says so", async () => {
    const host = await Host.start();
    const browser = await chromium({ args: [`--host-resolver-rules=MAP board.test ${new URL(host.url).host}`] });
    const { text } = await failure(await Board.open(browser, "http://board.test/#100-000-001"));
    assert.match(text, /doesn't accept this web page/);
});
