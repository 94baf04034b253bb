// The new game's page at a host, also in Safari's engine. `.ci/install tool` runs this on a network of its own.

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { WebKit, xdotool } from "../desktop.mjs";
import { Program, chromium, cleanUp, display, folder, printed, until } from "../lab.mjs";
import { COIN, DEVELOPER, GUEST, near, sees, seesButtons } from "./game.mjs";

/** Where the lobby's buttons are, from the page's middle. */
const QUICK_MATCH_BELOW_PX = 60;
const INVITE_ABOVE_PX = 33;
const NEW_LOBBY_ABOVE_PX = 21;
const NOTICE_BUTTON = [611, 108];

let site;

before(async () => {
    process.env.DISPLAY = await display();
    const pages = join(process.env.QUORUM_GAME, "site");
    const host = new Program(process.env.QUORUM_HOST, ["--pages", pages, "--listen", "127.0.0.1:0"]);
    [site] = await printed(host, /http:\/\/[^\s/]+/);
});
after(cleanUp);

async function matchInWebKit(home) {
    const browser = new WebKit(site, home);
    await sees(browser, "WebKit's lobby", DEVELOPER);
    const click = (x, y) => xdotool("mousemove", "--window", browser.window, x, y, "sleep", 2, "click", 1, "sleep", 1);
    // The notice about WebRTC covers the top of the field.
    click(...NOTICE_BUTTON);
    click(400, 340 + QUICK_MATCH_BELOW_PX);
    await sees(browser, "WebKit has found the match", GUEST);
    return browser;
}

async function openInChromium(address, color) {
    const page = await (await chromium()).newPage();
    await page.setViewport({ width: 480, height: 480 });
    await page.goto(address);
    await sees(page, "Chromium's lobby", color);
    return page;
}

test("a friend joins with the address that a page has after its player has invited, and can leave an empty room", async () => {
    const opener = await openInChromium(site, DEVELOPER);
    await opener.mouse.click(240, 240 - INVITE_ABOVE_PX, { delay: 300 });
    await opener.waitForFunction(() => location.hash);
    const friend = await openInChromium(opener.url(), GUEST);
    await opener.close();

    const logs = [];
    await friend.reload();
    friend.on("console", (message) => logs.push(message.text()));
    await until("an empty room", () => logs.some((line) => line.includes("nobody is in the room")), () => logs.join("\n"));
    await seesButtons(friend, "an empty room", 3);
    await friend.mouse.click(240, 240 - NEW_LOBBY_ABOVE_PX, { delay: 300 });
    await friend.waitForFunction(() => !location.hash);
    await sees(friend, "a new lobby", DEVELOPER);
    await friend.close();
});

test("WebKit finds a quick match, plays, and is the same player after a restart", async () => {
    const opener = await openInChromium(site, DEVELOPER);
    await opener.mouse.click(240, 240 + QUICK_MATCH_BELOW_PX, { delay: 300 });
    await opener.waitForFunction(async () => (await indexedDB.databases()).length > 0);

    const walk = async (key, place) => {
        xdotool("keydown", key);
        await sees(opener, `the opener sees WebKit after ${key}`, GUEST, near(place));
        xdotool("keyup", key);
    };

    const home = await folder();
    const first = await matchInWebKit(home);
    await opener.keyboard.press("Space");
    await sees(first, "the match in WebKit", COIN);
    await walk("Up", [-175, 278]);
    // A restarted player begins at its last checkpoint, which is about a second old. So it stays at the top for longer.
    await walk("Right", [278, 278]);
    await walk("Left", [-278, 278]);
    await first.kill("SIGTERM");

    // A new player would get the third colour.
    const second = await matchInWebKit(home);
    xdotool("keydown", "Right");
    await sees(opener, "the opener sees WebKit again", GUEST, near([278, 278]));
    await sees(second, "WebKit after its restart", GUEST, near([278, 278]));
    assert.doesNotMatch([...first.lines, ...second.lines].join("\n"), /panicked/);
});
