// The new game's page in Safari's engine. `.ci/install tool` runs this on a network of its own.

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { WebKit, xdotool } from "../desktop.mjs";
import { Program, chromium, cleanUp, display, folder, printed } from "../lab.mjs";
import { COIN, DEVELOPER, GUEST, near, sees } from "./game.mjs";

/** Where the lobby's button is, from the page's middle. */
const QUICK_MATCH_BELOW_PX = 60;

after(cleanUp);

async function matchInWebKit(site, home) {
    const browser = new WebKit(site, home);
    await sees(browser, "WebKit's lobby", DEVELOPER);
    xdotool("sleep", 3, "mousemove", "--window", browser.window, 400, 340 + QUICK_MATCH_BELOW_PX, "sleep", 1, "click", 1);
    await sees(browser, "WebKit has found the match", GUEST);
    return browser;
}

test("WebKit finds a quick match, plays, and is the same player after a restart", async () => {
    process.env.DISPLAY = await display();
    const pages = join(process.env.QUORUM_GAME, "site");
    const host = new Program(process.env.QUORUM_HOST, ["--pages", pages, "--listen", "127.0.0.1:0"]);
    const [site] = await printed(host, /http:\/\/[^\s/]+/);
    const opener = await (await chromium()).newPage();
    await opener.setViewport({ width: 480, height: 480 });
    await opener.goto(site);
    await sees(opener, "the opener's lobby", DEVELOPER);
    const ownRoom = opener.url();
    await opener.mouse.click(240, 240 + QUICK_MATCH_BELOW_PX, { delay: 300 });
    await opener.waitForFunction((former) => location.href !== former, {}, ownRoom);

    const home = await folder();
    const first = await matchInWebKit(site, home);
    await opener.keyboard.press("Space");
    await sees(first, "the match in WebKit", COIN);
    xdotool("keydown", "Up");
    await sees(opener, "the opener sees WebKit", GUEST, near([-175, 278]));
    xdotool("keyup", "Up");
    await first.kill("SIGTERM");

    // A new player would get the third colour.
    const second = await matchInWebKit(site, home);
    xdotool("keydown", "Right");
    await sees(opener, "the opener sees WebKit again", GUEST, near([278, 278]));
    await sees(second, "WebKit after its restart", GUEST, near([278, 278]));
    assert.doesNotMatch([...first.lines, ...second.lines].join("\n"), /panicked/);
});
