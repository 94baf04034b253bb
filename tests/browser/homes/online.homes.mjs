// Boards without a server of their own: there are only a Nostr relay, a STUN server and static files.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { click } from "../controls.mjs";
import { Board, agreed, cleanUp, strokes, until } from "../lab.mjs";
import { Internet, becomes, hasRoutes, recovers, strokeFile, timed } from "./network.mjs";

afterEach(cleanUp);

async function publicServers() {
    const internet = new Internet();
    const server = await internet.server();
    const [stun, relay] = [server.stun(), await server.nostrRelay()];
    const online = ["--online", "--nostr-relay", relay.url, "--ice-server", stun];
    return { internet, server, stun, relay, online };
}

/** Opens a page at exactly this address. */
async function visit(browser, address, viewport = { width: 480, height: 320 }) {
    const board = new Board(await browser.newPage());
    await board.page.setViewport(viewport);
    await board.page.goto(address.replace(/(#.*)?$/, "?status-json$&"));
    return board;
}

test("a page and a native peer draw together, the first one leaves, and a third joins with the same link", async (context) => {
    const { internet, server, relay, online } = await publicServers();
    const site = await server.staticSite({});
    const ada = await (await internet.device("ordinary")).whiteboard(...online, "--page", site.url, "--draw", await strokeFile(strokes(0, 3)));
    const link = await ada.link();
    assert.ok(link.startsWith(`${site.url}#q`), link);

    const bob = await visit(await (await internet.device("ordinary")).browser(), link);
    await becomes(bob, "a voter", (status) => status.voters.length === 2);
    await bob.draw(strokes(1, 2));
    await agreed(5, ada, bob);
    await ada.kill("SIGTERM");
    await becomes(bob, "the only voter", (status) => status.voters.length === 1 && status.role === "leader");

    const [device, before] = [await internet.device("ordinary"), relay.events().length];
    const cleo = await device.whiteboard(link, "--draw", await strokeFile(strokes(2, 1)));
    await timed(context, "from the link to the board", () => agreed(6, bob, cleo));
    await hasRoutes(cleo, "direct");
    assert.equal(await cleo.link(), link);
    const events = relay.events().slice(before);
    context.diagnostic(`${events.length} events for the join, of at most ${Math.max(...events.map(([, , bytes]) => bytes))} bytes`);
    // The shortest join is an announcement, an offer and an answer.
    assert.ok(events.length >= 3 && events.length <= 12 && events.every(([, , bytes]) => bytes < 4_096), `${events}`);
});

test("a page in a frame opens a board online, and another joins it by pasting the link", async () => {
    const { internet, server, stun, relay } = await publicServers();
    const site = await server.staticSite({ nostr_relays: [relay.url], ice_servers: [{ urls: stun }] });
    const viewport = { width: 900, height: 700 };
    const ada = await visit(await (await internet.device("ordinary")).browser(), `${site.url}whiteboard/index.html`, viewport);
    await becomes(ada, "a board without a server", (status) => status.role === "leader" && status.rendezvous === "lost");
    await ada.draw(strokes(0, 3));
    assert.deepEqual(relay.events(), [], "going online is the person's choice");
    const offline = await ada.page.evaluate(() => location.href);
    for (const name of ["Share", "More", "Online"]) await click(ada.page, name);
    await becomes(ada, "a board that is online", (status) => status.rendezvous === "connected");
    const link = await ada.page.evaluate(() => location.href);
    assert.notEqual(link, offline);
    await ada.page.setViewport({ width: 480, height: 320 });

    // The page around the frame has another origin, and its address has no link.
    const store = await (await internet.server()).staticSite({});
    const frame = `<iframe src="${site.url}whiteboard/index.html?status-json" width="560" height="400"></iframe>`;
    await writeFile(join(store.root, "index.html"), frame);
    const outer = new Board(await (await (await internet.device("ordinary")).browser()).newPage());
    await outer.page.goto(new URL("/", store.url).href);
    const inner = await outer.page.waitForFrame((frame) => frame.url().includes("whiteboard"));
    await inner.waitForFunction(() => document.body.dataset.stage === "running", { timeout: 0 });
    await inner.locator("#quorum-link-offer button").click();
    await inner.locator("#quorum-link-dialog input").fill(link.slice(0, -9));
    await outer.page.keyboard.press("Enter");
    await inner.waitForFunction(() => document.querySelector("#quorum-link-dialog p").textContent.includes("whole link"));
    await outer.picture("the field for a link");
    await inner.locator("#quorum-link-dialog input").fill(link);
    await outer.page.keyboard.press("Enter");
    const status = () => inner.evaluate(() => JSON.parse(document.documentElement.dataset.status)).catch(() => undefined);
    await agreed(3, ada, { status });
});

test("two strict homes connect through a third member, and hear why they can't without one", async () => {
    const { internet, server, relay, online } = await publicServers();
    const picture = new URL("../../../assets/whiteboard.png", import.meta.url).pathname;
    const greedy = await server.nostrRelay(7778, 30);
    const ada = await (await internet.device("strict")).whiteboard(...online, "--nostr-relay", greedy.url, "--paste", picture);
    const link = await ada.link();
    assert.match(link, /^quorum:#q/);
    const blocked = (await internet.device("blocking")).checkConnection(link);
    const bob = await (await internet.device("strict")).whiteboard(link, "--draw", await strokeFile(strokes(1, 2)));
    await until("an explanation", () => bob.errors.includes("no connection gets through between your networks"), () => bob.errors);
    const { report } = await blocked;
    assert.ok(report.includes(`${relay.url}: connected`) && report.includes("refuses signals: pow"), report);
    assert.match(report, /seems to block direct connections \(UDP\)\. Try another network/);

    const cleo = await (await internet.server()).whiteboard(link);
    await Promise.all([hasRoutes(cleo, "direct", "direct"), hasRoutes(ada, "direct", "forwarded"), hasRoutes(bob, "direct", "forwarded")]);
    await becomes(bob, "the picture", (status) => status.blobs.held === 1);
    await agreed(2, ada, bob, cleo);
});

test("a member is back after its router gets another address", async (context) => {
    const { internet, online } = await publicServers();
    const ada = await (await internet.device("ordinary")).whiteboard(...online);
    const home = await internet.home("ordinary");
    const bob = await home.device().whiteboard(await ada.link());
    await timed(context, "from the link to the board", () => becomes(bob, "a member", (status) => status.permission));
    await becomes(bob, "a voter", (status) => status.voters.length === 2);
    await timed(context, "back after the change", () => recovers(bob, () => home.reconnect()));
});
