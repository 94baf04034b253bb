// The scope, with real clicks in a window and in a page.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { afterEach, test } from "node:test";
import { Board, Host, Native, chromium, cleanUp, display, settle, until } from "./lab.mjs";

afterEach(cleanUp);

class Scope {
    static async inWindow(...args) {
        const env = { ...process.env, DISPLAY: await display() };
        const program = new Native(join(dirname(process.env.QUORUM_WHITEBOARD), "scope"), ["--status-json", ...args], env);
        await program.wait("its window", (status) => status.targets.Play);
        const xdotool = (...words) => execFileSync("xdotool", words.map(String), { env, encoding: "utf8" }).trim();
        const window = xdotool("search", "--sync", "--name", "Raft scope");
        return new Scope(program, (x, y) => xdotool("mousemove", "--window", window, x, y, "sleep", 0.1, "click", 1));
    }

    static async inPage(fragment = "", viewport = { width: 1280, height: 800 }) {
        const [host, page] = [await Host.start(), await (await chromium()).newPage()];
        const board = new Board(page);
        await page.setViewport(viewport);
        await page.goto(`${host.url}/scope/?status-json${fragment}`);
        await board.wait("the scope", (status) => status.targets.Play);
        await until("the end of loading", () => page.$eval("#loading", (it) => getComputedStyle(it).visibility === "hidden"));
        return new Scope(board, async (x, y) => {
            await page.mouse.move(x, y);
            await settle(page, 2);
            await Promise.all([page.mouse.down(), page.mouse.up()]);
        });
    }

    constructor(app, clickAt) {
        Object.assign(this, { app, clickAt });
    }

    wait(what, matches) {
        let status;
        return until(what, async () => (status = await this.app.status()) && matches(status) && status, () => JSON.stringify(status));
    }

    /** Clicks things by their names. Returns the status afterwards. */
    async click(...names) {
        for (const name of names) {
            const { targets, clicks } = await this.wait(name, (status) => status.targets[name]);
            await this.clickAt(...targets[name]);
            await this.wait(`the click on ${name}`, (status) => status.clicks > clicks);
        }
        return this.app.status();
    }

    /** Goes through the rest of a story. Returns the status after each chapter. */
    async follow() {
        const chapters = [];
        while ((await this.app.status()).targets.Skip) chapters.push(await this.click("Skip"));
        return chapters;
    }
}

const leaders = ({ nodes }) => nodes.flatMap((node, index) => (node.role === "leader" ? [index + 1] : []));
const commands = (log) => log.map((entry) => entry.split(":")[1]).filter((label) => /^[A-Z]$/.test(label)).join("");
const stored = ({ nodes }) => nodes.map((node) => commands(node.log));
const committed = ({ nodes }) => nodes.map((node) => commands(node.log.slice(0, node.commit)));
const each = ({ nodes }, field) => nodes.map((node) => node[field]);

/** The words with which each story ends, and what they claim: pairs of what is shown and what is expected. */
const STORIES = {
    "An election": [/all three learn that/, ([, , end]) => [[leaders(end), [1]], [committed(end), ["A", "A", "A"]]]],
    "A split vote": [/It wins term 3/, ([, split, end]) => [
        [each(split, "role"), ["candidate", "follower", "follower", "candidate"]],
        [[leaders(end).length, each(end, "term")], [1, [3, 3, 3, 3]]],
    ]],
    "A partition": [/commit B and then A, once each/, ([, apart, end]) => [
        [committed(apart), ["", "", "B", "B", "B"]],
        [committed(end), Array(5).fill("BA")],
    ]],
    "Figure 8": [/A was never committed/, ([, , copied, end]) => [
        [[stored(copied), committed(copied).join("")], [["A", "A", "A", "A", ""], ""]],
        [[leaders(end), stored(end).slice(1).join("")], [[5], ""]],
    ]],
    "A snapshot": [/All three have the same state/, ([, taken, end]) => [
        [each(taken, "snapshot"), [11, 11, 0]],
        [[each(end, "snapshot"), each(end, "commit")], [[11, 11, 11], [12, 12, 12]]],
    ]],
    "New members": [/The voters are S1, S3 and S4/, (chapters) => [
        [chapters.map(({ nodes }) => nodes[3].voters), [[1, 2, 3], [1, 2, 3, 4], [1, 3, 4]]],
    ]],
    "From two to one": [/commits A alone/, ([crashed, end]) => [
        [[committed(crashed)[0], committed(end)[0], end.nodes[0].voters], ["", "A", [1]]],
    ]],
    "Going on apart": [/decided again, after B/, ([apart, , end]) => [
        [[leaders(apart), committed(apart)], [[1, 2], ["A", "B", "B"]]],
        [[leaders(end), committed(end)], [[2], ["BA", "BA", "BA"]]],
    ]],
};

for (const [where, open] of [["a window", Scope.inWindow], ["a page", Scope.inPage]]) {
    test(`each story ends as it says in ${where}, and the referee catches a bug`, async () => {
        const scope = await open();
        await scope.click("Next");
        const played = await scope.wait("the chapter's end", (status) => status.step > 0 && !status.is_playing);
        assert.equal(played.nodes[0].role, "candidate");
        for (const [title, [words, claims]] of Object.entries(STORIES)) {
            await scope.click(title);
            const chapters = await scope.follow();
            await scope.app.picture?.(`scope ${title}`);
            assert.match(chapters.at(-1).story, words);
            assert.equal(chapters.at(-1).verdict, null);
            for (const [shown, expected] of claims(chapters)) assert.deepEqual(shown, expected, title);
        }
        assert.equal((await scope.click("Figure 8", "bug")).bug, "CommitOlderTerms");
        assert.match((await scope.follow()).at(-1).verdict, /commits 3 of an earlier term/);
        await scope.app.picture?.("scope with a bug");
        assert.equal((await scope.click("Back")).verdict, null);
    });
}

test("a person meddles with a run in a page, and its link opens the same step in a window", async () => {
    const scope = await Scope.inPage();
    const says = async (words, ...clicks) => assert.match((await scope.click(...clicks)).sentence, words);
    await says(/The timer of S2 runs out/, "S2", "Time out");
    await says(/S2/, "Step");
    await says(/delays a pre-vote request from S2 to S1/, "a pre-vote request from S2 to S1", "Delay");
    await scope.app.picture("scope with a message");
    await says(/loses a pre-vote from S3 to S2/, "a pre-vote from S3 to S2", "Drop");
    await says(/delays/, "Back");
    await says(/between S1 and S3 is cut/, "S1-S3");
    await says(/S3 crashes/, "S3", "Crash");
    await says(/S3 restarts/, "Restart");
    await says(/proposes A/, "S2", "Propose");
    await scope.click("Play");
    await scope.wait("the commit", (status) => committed(status)[1] === "A");
    await says(/asked to remove S3/, "Pause", "S3", "Remove");
    await says(/S4 arrives/, "Add a node");
    const shared = await scope.click("Copy link");
    const opened = await (await Scope.inWindow(await scope.app.link())).app.status();
    assert.deepEqual([opened.notice, opened.step, opened.nodes], [null, shared.step, shared.nodes]);
    assert.equal((await scope.click("7")).nodes.length, 7);
});

test("a failing seed goes from a window to a phone, and a damaged link says so", async () => {
    const window = await Scope.inWindow();
    await window.click("bug", "Find a seed that shows the bug");
    const failed = await window.wait("a failing seed", (status) => status.verdict && !status.story);
    await window.click("Copy link");
    const link = await window.app.until("the link", (line) => line.match(/^link: (\S+)/)?.[1]);
    const phone = await Scope.inPage(link, { width: 400, height: 800 });
    const opened = await phone.app.status();
    await phone.app.picture("scope on a phone");
    assert.deepEqual([opened.notice, opened.verdict, opened.nodes], [null, failed.verdict, failed.nodes]);
    await phone.app.page.evaluate((damaged) => (location.hash = damaged), link.slice(0, -3));
    await phone.wait("the message", (status) => /cut off or changed/.test(status.notice));
});
