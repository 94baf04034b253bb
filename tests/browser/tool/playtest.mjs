// A playtest of the game that `cargo quorum new` has written. `.ci/install tool` runs this on a network of its own.

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { after, before, test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { PICTURES, run, xdotool } from "../desktop.mjs";
import { Program, TIMEOUT_MS, chromium, cleanUp, display, printed, until } from "../lab.mjs";
import { COIN, DEVELOPER, GUEST, focusWindow, near, quorum, sees, seesButtons } from "./game.mjs";

const PHONE = { width: 390, height: 780, isMobile: true, hasTouch: true };

async function openPhone(address) {
    const page = await browser.newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.setViewport(PHONE);
    await page.goto(address);
    return page;
}

async function answer(page, what, text, choice) {
    await page.locator("dialog.card input").fill(text);
    await page.screenshot({ path: join(PICTURES, `${what}.png`) });
    await page.locator(`dialog.card button[value="${choice}"]`).click();
}

/** Holds a finger in a corner until the player is there. */
async function walk(page, right, up) {
    await page.touchscreen.touchStart(PHONE.width / 2 + right * 194, PHONE.height / 2 - up * 250);
    const place = await sees(page, "the phone plays", GUEST, near([right * 278, up * 278]));
    await page.touchscreen.touchEnd();
    return sees(developer, "the window sees the phone", GUEST, near(place));
}

let playtest, browser, link, code, developer, phone;
const places = {};

before(async () => {
    process.chdir(process.env.QUORUM_GAME);
    process.env.DISPLAY = await display();
    // The software renderer leaves a core for the browser.
    process.env.LP_NUM_THREADS = "0";
    mkdirSync("assets/maps", { recursive: true });
    writeFileSync("assets/maps/first level.txt", "walls");
    [playtest, browser] = [quorum("playtest"), await chromium()];
    [, link] = await printed(playtest, /^Link: (http:\/\/10\.77\.0\.2:8080\/#.*)/);
    [, code] = await printed(playtest, /^Code: (.*)/);
    developer = focusWindow(".");
});
after(cleanUp);

test("the QR code has the link, and the page has its assets", async () => {
    const lines = playtest.lines.filter((line) => line.includes("[30;107m")).map(stripVTControlCharacters);
    const rows = lines.flatMap((line) => ["█▀", "█▄"].map((dark) => [...line].map((it) => +dark.includes(it)).join(" ")));
    const png = run("convert", ["pbm:-", "-scale", "400%", "png:-"], `P1 ${lines[0].length} ${rows.length}\n${rows.join("\n")}\n`);
    assert.equal(String(run("zbarimg", ["--quiet", "--raw", "--nodbus", "png:-"], png)).trim(), link);
    assert.equal(await (await fetch(new URL("assets/maps/first level.txt", link))).text(), "walls");
});

test("a phone on plain http joins by the code, and plays with the window", async () => {
    phone = await openPhone(new URL(link).origin);
    assert.equal(await phone.evaluate(() => isSecureContext), false);
    await phone.locator("#quorum-link-dialog input").fill(code.toLowerCase());
    await phone.screenshot({ path: join(PICTURES, "the code.png") });
    await Promise.all([phone.waitForNavigation(), phone.keyboard.press("Enter")]);
    await answer(phone, "consent", "../Zoë <b>", "Send reports");
    await sees(phone, "the lobby", GUEST);
    await phone.keyboard.press("Space");
    await sees(developer, "the match", COIN);
    xdotool("keydown", "Up");
    await sees(phone, "the phone sees the window", DEVELOPER, near([-245, 278]));
    xdotool("keyup", "Up");
});

test("notes and a panic arrive", async () => {
    places["2.1"] = await walk(phone, 1, 1);
    await phone.locator("#note").click();
    await answer(phone, "a note", "stuck in a corner $(date)", "Send");
    places["2.2"] = await walk(phone, 1, -1);
    await phone.keyboard.press("F9");
    await printed(playtest, /^2\.1 .*Zoë <b>.*Note: stuck in a corner \$\(date\)$/);
    await printed(playtest, /^2\.2 .*Panic: .*main\.rs.*F9 was pressed/);
    await phone.screenshot({ path: join(PICTURES, "a panic.png") });
    await phone.close();

    xdotool("key", "F2");
    // The field dims the game.
    await sees(developer, "a note in the window", [68, 175, 197]);
    xdotool("type", "--delay", 150, "too slow\r");
    await printed(playtest, /^1\.1 .*Developer.*Note: too slow/);
});

test("a tester who declines plays, and sends nothing", async () => {
    const [page, posts] = [await openPhone(link), []];
    page.on("request", (request) => request.method() === "POST" && posts.push(request.url()));
    await sees(developer, "a second guest", [139, 246, 85]);
    await answer(page, "no consent", "Bob", "Just play");
    await sees(page, "the second guest plays", DEVELOPER);
    await page.keyboard.press("F9");
    await page.waitForSelector("#failure:not([hidden])");
    await page.goto("about:blank");
    assert.deepEqual(posts, []);
});

test("the summary lists the moments, and their replays show them with the blobs", async (context) => {
    xdotool("key", "F9");
    await printed(playtest, /Your window has crashed/);
    await playtest.kill("SIGINT");
    const summary = String(run("cargo", ["quorum", "summary"]));
    context.diagnostic(summary);
    assert.match(summary, /1\.2 .*F9 was pressed[^]*Chrome.*390 × 780[^]*2\.1 .*Note[^]*2\.2 .*Panic[^]*peers: 1/);
    assert.deepEqual(readdirSync(summary.match(/in (.*)/)[1]), [".gitignore", "build", "pages.json", "tester-1", "tester-2"]);
    for (const [moment, ...options] of [["2.1"], ["2.2", "--rebuild"]]) {
        const replay = quorum("replay", moment, ...options);
        await printed(replay, /This is the moment/);
        await printed(replay, /The poster has 140000 bytes/);
        const window = focusWindow("Replay");
        await sees(window, `the replay of ${moment}`, GUEST, near(places[moment]));
        process.kill(Number(xdotool("getwindowpid", window)));
        await replay.exited;
    }
});

test("a friend's program plays and reports through a forwarded port", async () => {
    const router = createServer((socket) => pipeline(socket, connect(8080, "127.0.0.1"), socket, () => {}));
    router.listen(9000, "10.77.0.2").unref();
    playtest = quorum("playtest", "--listen", "127.0.0.1:8080", "--public-url", "http://10.77.0.2:9000", "--stun", "stun:10.77.0.2:3478");
    [, link] = await printed(playtest, /^Link: (http:\/\/10\.77\.0\.2:9000\/#.*)/);
    const [, folder] = await printed(playtest, /Reports go to (.*)\. Ctrl/);
    await printed(playtest, /^Code: /);
    developer = focusWindow(".");
    new Program(join(folder, "build/game"), [], { QUORUM_JOIN: link }, "yes\nAda\n");
    await printed(playtest, /^Tester 2 \(Ada\) reports/);
    await until("the friend's window", () => xdotool("search", "--onlyvisible", "--name", "coins").includes("\n"));
    xdotool("windowunmap", "--sync", developer);
    await sees(focusWindow("."), "the friend plays", GUEST);
    xdotool("key", "F9");
    await printed(playtest, /^2\.1 .*Ada.*Panic/);
});

test("a tester in an empty room can type another code, but can't open a lobby or look for a match", async () => {
    process.kill(Number(xdotool("getwindowpid", developer)), "SIGKILL");
    await printed(playtest, /Your window has crashed/);
    const page = await openPhone(link);
    const logs = [];
    page.on("console", (message) => logs.push(message.text()));
    await answer(page, "a late tester", "Cleo", "Just play");
    await until("an empty room", () => logs.some((line) => line.includes("nobody is in the room")), () => logs.join("\n"));
    // While it connects, the lobby has one button too.
    await page.evaluate(async () => {
        for (let frame = 0; frame < 10; frame++) await new Promise(requestAnimationFrame);
    });
    await seesButtons(page, "a tester's empty room", 1);
});
