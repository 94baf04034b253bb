// Broadcasts and rooms on several hosts behind nginx.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { click } from "../controls.mjs";
import { Board, agreed, chromium, cleanUp, firefox, strokes, until } from "../lab.mjs";
import { Site, all, assertNoPanic, audienceLink, drawing, peer } from "./site.mjs";

afterEach(cleanUp);

test("a thousand watchers and a page end with the members' digest, although the leader and the host fail", async (context) => {
    const site = await Site.start();
    const { members, link, begin } = await site.lecture(1_000);
    const page = await Board.open(await chromium(), link, { viewport: { width: 900, height: 500 } });
    await page.wait("the board", (status) => status.applied > 0);
    const { audience, end } = await begin();
    const goesOn = async (when) => {
        const drawn = (await members[0].status()).strokes;
        await page.wait(`strokes ${when}`, (status) => status.strokes > drawn + 40);
    };
    await goesOn("at first");
    await all(members, "about a thousand", (status) => status.audience.watchers > 400 && status.audience.watchers < 2_100);
    await page.picture("a watcher");

    const leader = await until("a leader", async () => {
        const index = (await Promise.all(members.map((it) => it.status()))).findIndex((it) => it.role === "leader");
        // The member that draws has to survive. If it leads, it pauses until another does.
        audience.child.kill(index < 0 ? "SIGSTOP" : "SIGCONT");
        return index >= 0 && members.splice(index, 1)[0];
    });
    await leader.kill();
    await goesOn("from the next leader");

    const [{ port }] = await site.metric("feeds");
    await site.killHost(port);
    await goesOn("from another host");
    await site.startHost(port);
    await until("the feed's return", async () => (await site.metric("feeds")).some((host) => host.port === port));
    await goesOn("from the restarted host");

    const report = await end();
    context.diagnostic(JSON.stringify(report));
    const latecomer = await peer(link);
    const { digest, voters, learners } = await agreed(report.strokes, ...members, page, latecomer);
    assert.deepEqual(report.digests, { [digest]: 1_000 });
    assert.ok(voters.length + learners.length <= 4, "watchers aren't members");
    assertNoPanic([...members, page, latecomer, audience]);
});

test("a page broadcasts to another browser, which notices when the feed stalls", async () => {
    const site = await Site.start();
    const teacher = await Board.open(await chromium(), site.url, { query: "&broadcast" });
    const guest = await peer(await teacher.link());
    const link = await audienceLink(guest);
    await guest.kill("SIGTERM");
    const watcher = await Board.open(await firefox(), link);
    await teacher.draw(strokes(0, 30));
    await agreed(30, teacher, watcher);
    await teacher.wait("its watcher", (status) => status.audience.watchers === 1);
    await teacher.page.close();
    await watcher.wait("a warning", (status) => status.audience.problem && status.strokes === 30);
    await watcher.picture("a stalled broadcast");
    assertNoPanic([teacher, watcher]);
});

test("the switch in the Share dialog starts a broadcast, and the dialog copies its link", async () => {
    const [site, browser] = [await Site.start(), await chromium()];
    await browser.defaultBrowserContext().overridePermissions(site.url, ["clipboard-read", "clipboard-sanitized-write"]);
    const teacher = await Board.open(browser, site.url, { viewport: { width: 900, height: 700 } });
    await teacher.wait("its servers", (status) => status.role === "leader" && status.rendezvous === "connected");
    await teacher.draw(strokes(0, 3));
    await click(teacher.page, "Share");
    await click(teacher.page, "More");
    await click(teacher.page, "Broadcast");
    await teacher.wait("a broadcast", (status) => status.audience);
    await click(teacher.page, "Copy");
    const link = await until("a link", async () => (await teacher.page.evaluate(() => navigator.clipboard.readText())) || undefined);
    await agreed(3, teacher, await peer(link));
    await teacher.wait("a watcher that is no member", (status) => status.audience.watchers === 1 && status.peers.length === 0);
});

test("hosts share the rooms, and each room survives the loss of any host", async () => {
    const site = await Site.start();
    const owners = await Promise.all([0, 1, 2, 3, 4, 5].map(async (seed) => site.board(...(await drawing(seed, 1)))));
    // A board has two rooms in each of two groups.
    const rooms = await until("all rooms", async () => {
        const hosts = await site.metric("rooms");
        return hosts.reduce((sum, { value }) => sum + value, 0) === 24 && hosts;
    });
    assert.ok(rooms.length > 2, JSON.stringify(rooms));
    const visit = async (owner) => {
        const guest = await peer(await owner.link());
        await agreed(1, owner, guest);
        await guest.kill("SIGTERM");
    };
    for (const { port } of rooms) {
        await site.killHost(port);
        await Promise.all(owners.map(visit));
        await site.startHost(port);
    }
});
