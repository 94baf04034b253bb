// A page stops waiting for its own addresses after a while. See `src/link/matchbox/gathering.rs`.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Host, Story, chromium, cleanUp, until } from "./lab.mjs";

after(cleanUp);

/** Holds back the news that gathering has begun and ended until the page has stopped waiting, as a busy browser can. */
function delayGathering() {
    const connections = RTCPeerConnection.prototype;
    Object.defineProperty(connections, "iceGatheringState", { value: "new" });
    connections.dispatchEvent = function ({ type }) {
        const report = () => EventTarget.prototype.dispatchEvent.call(this, new Event(type));
        queueMicrotask(() => (window.hasReported = report() && report()));
        return report();
    };
}

test("a page survives late news of its addresses", async () => {
    const host = await Host.start();
    const first = await Story.open(await chromium(), host.url, "browser_pair/");
    const address = `browser_pair/#${await first.wait("invitation")}`;
    const second = await Story.open(await chromium(), host.url, address, (page) => page.evaluateOnNewDocument(delayGathering));
    await until("the late news", () => second.page.evaluate(() => window.hasReported));
    await until("two voters", async () => (await second.wait("voters")) === "2");
    assert.deepEqual(second.logs.filter((line) => line.includes("panicked")), []);
});
