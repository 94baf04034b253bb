// Homes of every kind meet at a host that has no setting but its address.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Board, agreed, cleanUp, strokes } from "../lab.mjs";
import { IS_THOROUGH, Internet, becomes, hasRoutes, recovers, strokeFile, timed } from "./network.mjs";

afterEach(cleanUp);

const KINDS = ["ordinary", "strict", "blocking"];
const PAIRS = KINDS.flatMap((first) => KINDS.map((second) => [first, second]));
const QUICK = {
    native: ["ordinary ordinary", "ordinary strict", "blocking strict"],
    page: ["ordinary ordinary", "ordinary blocking"],
};
/** How long a guest may take from the link to the board, in seconds. */
const JOIN_SECONDS = 8;

/** Opens a board with three strokes in a home. */
async function open(kind, hostArgs = [], ...args) {
    const internet = new Internet();
    const host = await (await internet.server()).host(...hostArgs);
    const ada = await (await internet.device(kind)).whiteboard("--signal", host.url, "--draw", await strokeFile(strokes(0, 3)), ...args);
    return { internet, host, ada, link: await ada.link() };
}

for (const guest of ["native", "page"]) {
    for (const [first, second] of PAIRS.filter((pair) => IS_THOROUGH || QUICK[guest].includes(pair.join(" ")))) {
        test(`a ${guest} guest (${second} router) joins a board (${first} router)`, async (context) => {
            const { internet, ada, link } = await open(first);
            const device = await internet.device(second);
            let bob;
            if (guest === "page") {
                bob = await Board.open(await device.browser(), link);
                // Test pages are large, and take a while to load without a graphics card.
                await bob.page.waitForFunction(() => window.whiteboard, { polling: 20, timeout: 0 });
            }
            const join = async () => becomes((bob ??= await device.whiteboard(link)), "the board", (status) => status.strokes === 3);
            await timed(context, "from the link to the board", join, JOIN_SECONDS);
            const route = first === "ordinary" && second === "ordinary" ? "direct" : "relay";
            await timed(context, `then to the route ${route}`, () => Promise.all([hasRoutes(ada, route), hasRoutes(bob, route)]));
            await agreed(3, ada, bob);
        });
    }
}

for (const [what, move] of [["router", (home) => home.reconnect()], ["device", (home, device) => home.lease(device)]]) {
    test(`a member is back after its ${what} gets another address, and then direct again`, async (context) => {
        const { internet, ada, link } = await open("ordinary");
        const home = await internet.home("ordinary");
        const device = home.device();
        const bob = await device.whiteboard(link);
        await Promise.all([hasRoutes(ada, "direct"), hasRoutes(bob, "direct"), becomes(bob, "a voter", (status) => status.voters.length === 2)]);
        await timed(context, "back after the change", () => recovers(bob, () => move(home, device)));
        await timed(context, "then direct", () => Promise.all([hasRoutes(ada, "direct"), hasRoutes(bob, "direct")]));
    });
}

test("a board runs on websockets alone, with pictures", async () => {
    const picture = new URL("../../../assets/whiteboard.png", import.meta.url).pathname;
    const { internet, ada, link } = await open("ordinary", [], "--no-webrtc", "--paste", picture);
    const bob = await (await internet.device("ordinary")).whiteboard(link, "--no-webrtc");
    await becomes(bob, "the picture", (status) => status.blobs.held === 1);
    await hasRoutes(bob, "relay");
    await agreed(3, ada, bob);
});

test("a STUN server that doesn't answer delays neither a page nor a native peer for long", async (context) => {
    const internet = new Internet();
    const server = await internet.server();
    const host = await server.host("--relay-connections", "0", "--stun-listen", `${server.address}:3478`, "--stun", "stun:198.18.200.1:3478");
    const ada = await (await internet.device("ordinary")).whiteboard("--signal", host.url);
    const link = await ada.link();
    const bob = await (await internet.device("ordinary")).whiteboard(link);
    await timed(context, "a native guest", () => hasRoutes(bob, "direct"), 5);
    const page = await Board.open(await (await internet.device("ordinary")).browser(), link, {
        prepare: (page) => page.evaluateOnNewDocument(recordDelays),
    });
    await hasRoutes(page, "direct", "direct");
    const delays = await page.page.evaluate(() => window.delays);
    context.diagnostic(`a page's waits for its addresses: ${delays.map(Math.round)} ms`);
    // The browser itself gives up after 40 s.
    assert.ok(delays.length >= 2 && Math.max(...delays) < (IS_THOROUGH ? 3_000 : 30_000), `${delays}`);
});

/** Runs in a page. Records how long each connection takes from its description to the signal that contains it. */
function recordDelays() {
    window.delays = [];
    window.RTCPeerConnection = class extends RTCPeerConnection {
        setLocalDescription(description) {
            this.describedAt = performance.now();
            return super.setLocalDescription(description);
        }

        get localDescription() {
            window.delays.push(performance.now() - this.describedAt);
            return super.localDescription;
        }
    };
}

test("the check of a connection names the route, or why there is none, and no secret", async () => {
    const { internet, host, link } = await open("ordinary", ["--relay-connections", "2"]);
    const direct = await (await internet.device("ordinary")).checkConnection(link);
    assert.match(direct.report, /connected, without a relay \(the relay has too many connections\)/);
    assert.match(direct.report, /public address: 198\.18\.3\.2\n.*\nmember \w+: direct, round trip \d+ ms\nresult: connected/);
    assert.equal(direct.code, 0);
    assert.ok(!direct.report.includes(link.slice(-40)));
    const blocked = await (await internet.device("blocking")).checkConnection(link);
    assert.match(blocked.report, /result: not connected\. Somebody is there, but the relay refuses this device/);
    assert.equal(blocked.code, 1);
    assert.ok(blocked.report.includes(host.url));
});
