// Measures a class and an audience. `.ci/crowd --bench [OTHER_WHITEBOARD]` runs it, and docs/benchmarks.md explains it.

import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Site, all, drawing, isLinked, signalOf } from "../../tests/browser/crowd/site.mjs";
import { Host, Native, agreed, cleanUp, folder } from "../../tests/browser/lab.mjs";
import { processorSeconds } from "../browser/processes.mjs";
import { Table, percentile } from "../browser/table.mjs";

/** @typedef {import("../../tests/browser/lab.mjs").Program} Program */

const SETTLE_SECONDS = 10;
const MEASURED_SECONDS = 15;

const { QUORUM_WHITEBOARD = "", QUORUM_PEERS = "16 32 40", QUORUM_WATCHERS = "10 1000" } = process.env;
const table = new Table();

/**
 * Returns the percentage of a core that each group of programs uses from now on.
 * @param {Program[][]} groups
 * @returns {Promise<number[]>}
 */
async function load(...groups) {
    const used = () => groups.map((group) => group.reduce((sum, { child }) => sum + processorSeconds(child.pid), 0));
    const [start, before] = [performance.now(), used()];
    await sleep(MEASURED_SECONDS * 1_000);
    const seconds = (performance.now() - start) / 1_000;
    return used().map((after, group) => ((after - before[group]) * 100) / seconds);
}

/**
 * @param {Program} program
 * @returns {number}
 */
function residentMb({ child }) {
    return Number(readFileSync(`/proc/${child.pid}/status`, "utf8").match(/^VmRSS:\s+(\d+)/m)?.[1]) / 1_024;
}

/**
 * Starts all peers but the first at once. Each draws five strokes.
 * @param {string} whiteboard
 * @param {number} count
 * @param {boolean} hasHost
 * @returns {Promise<void>}
 */
async function measureClass(whiteboard, count, hasHost) {
    /** @type {(seed: number, args: string[]) => Promise<Native>} */
    const start = async (seed, args) =>
        new Native(whiteboard, ["--status-json", "--headless", "--data", await folder(), ...(await drawing(seed, 5)), ...args]);
    const first = await start(0, hasHost ? signalOf(await Host.start()) : []);
    const [link, began] = [await first.link(), performance.now()];
    const elapsed = () => `${((performance.now() - began) / 1_000).toFixed(1)} s`;
    const peers = [first, ...(await Promise.all(Array.from({ length: count - 1 }, (_, it) => start(it + 1, [link]))))];
    await agreed(count * 5, ...peers);
    table.row("all have joined and agree", elapsed());
    await all(peers, "all links", isLinked(count));
    table.row("all reach the leader through WebRTC", elapsed());
    await sleep(SETTLE_SECONDS * 1_000);
    const loads = await load(...peers.map((peer) => [peer]));
    const [median, most] = [50, 100].map((percent) => percentile(loads, percent).toFixed(1));
    table.row("an idle peer", `median ${median} % of a core, at most ${most} %`);
    table.row("resident memory of a peer", `median ${percentile(peers.map(residentMb), 50).toFixed(0)} MB`);
    table.row("peers that have printed a panic", peers.filter(({ errors }) => errors.includes("panicked")).length);
}

/**
 * @param {number} watchers
 * @returns {Promise<void>}
 */
async function measureAudience(watchers) {
    const site = await Site.start();
    const { members, begin } = await site.lecture(watchers);
    const { audience, end } = await begin();
    const counters = async () => [
        (await site.metric("feed_requests_total"))[0].value,
        (await site.metric("feed_uploaded_bytes_total"))[0].value / 1_000,
        Number(readFileSync("/proc/net/dev", "utf8").match(/lo:\s*(\d+)/)?.[1]) / 1_000,
    ];
    await sleep(SETTLE_SECONDS * 1_000);
    const before = await counters();
    const loads = await load(members, [...site.hosts.values()], [site.nginx], [audience]);
    const [requests, uploaded, total] = (await counters()).map((after, it) => ((after - before[it]) / MEASURED_SECONDS).toFixed(1));
    const report = await end();
    const { digest } = await agreed(report.strokes, ...members);
    table.row("watchers with the members' digest", report.digests[digest] ?? 0);
    table.row("a stroke's delay: p50, p95, most", `${report.delay_ms.join(", ")} ms`);
    table.row("requests to the host", `${requests} a second`);
    table.row("the leader's uploads", `${uploaded} kB/s`);
    table.row("the drawing member's links", `${(report.link_bytes / report.strokes).toFixed(0)} bytes a stroke`);
    table.row("all traffic", `${total} kB/s`);
    table.row("members, hosts, nginx, watchers", `${loads.map((it) => it.toFixed(1)).join(", ")} % of a core`);
}

/**
 * @param {string} heading
 * @param {() => Promise<void>} measure
 * @returns {Promise<void>}
 */
async function part(heading, measure) {
    table.heading(heading);
    await measure().catch((error) => {
        table.row("not measured", String(error).slice(0, 300));
        process.exitCode = 1;
    });
    await cleanUp();
}

for (const count of QUORUM_PEERS.match(/\d+/g) ?? []) {
    for (const whiteboard of [QUORUM_WHITEBOARD, ...process.argv.slice(2)]) {
        for (const where of ["with", "without"]) {
            await part(`${count} peers of ${whiteboard}, ${where} a host`, () => measureClass(whiteboard, Number(count), where === "with"));
        }
    }
}
for (const count of QUORUM_WATCHERS.match(/\d+/g) ?? []) {
    await part(`${count} watchers behind nginx, 20 strokes a second`, () => measureAudience(Number(count)));
}
