// Measures the whiteboard's page: download, latency and CPU use. Compares it with a bare Bevy page and with native
// peers in the same run. Uses real browsers, the default settings, and the host program on this machine.
//
// Run it on an otherwise idle machine:
//
//     cargo xtask web --examples whiteboard,bare_page --out target/pages
//     cargo build --release --package bevy_quorum_host
//     cargo build --release --all-features --example whiteboard
//     cargo bench --all-features --bench processes --no-run
//     cargo bench --all-features --bench board -- --drawing 10000 > target/drawing.excalidraw
//     npm ci --prefix tests/browser && npm ci --prefix tests/excalidraw
//     export QUORUM_PAGES=target/pages QUORUM_HOST=target/release/host
//     export QUORUM_WHITEBOARD=target/release/examples/whiteboard QUORUM_PEER=target/release/build/…
//     export QUORUM_DRAWING=target/drawing.excalidraw
//     node benches/browser/main.mjs
//
// `QUORUM_PEER` is the executable that the fourth command prints. Arguments select parts (loading, commits, board,
// excalidraw, idle, continuity) and browsers (chromium, firefox). The variables `RUNS`, `COUNT`, `STROKES`, `FRAMES`,
// `STEPS`, `ZOOMS`, `ACTIONS`, `IDLE_SECONDS`, `ENTRIES`, `HIDDEN_SECONDS` and `ROUNDS` shorten a trial run.

import { readFileSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";
import { chromium, firefox, cleanUp } from "../../tests/browser/lab.mjs";
import { commits } from "./commits.mjs";
import { continuity } from "./continuity.mjs";
import { excalidraw } from "./excalidraw.mjs";
import { idle } from "./idle.mjs";
import { loading } from "./loading.mjs";
import { board } from "./strokes.mjs";
import { Table } from "./table.mjs";

const PARTS = { loading, commits, board, excalidraw, idle, continuity };
const BROWSERS = { chromium, firefox };

const selected = process.argv.slice(2);
const unknown = selected.filter((name) => !(name in PARTS) && !(name in BROWSERS));
if (unknown.length > 0) {
    console.error(`unknown: ${unknown.join(", ")}; choose from ${Object.keys({ ...PARTS, ...BROWSERS }).join(", ")}`);
    process.exit(2);
}

// An interrupted run doesn't leave browsers behind.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => cleanUp().finally(() => process.exit(1)));

const table = new Table();
const browsers = choose(BROWSERS);
console.log(`${processor()}, ${availableParallelism()} cores, load ${loadavg()[0].toFixed(1)} before the start`);
for (const [name, launch] of Object.entries(browsers)) {
    await table.measure(name, async () => (await launch()).version(), (text) => ({ text }));
}
await cleanUp();
for (const part of Object.values(choose(PARTS))) {
    await part(table, browsers).catch((error) => table.row("not measured", error.message));
    await cleanUp();
}

/** Returns the selected entries, or all if none is selected. */
function choose(all) {
    const some = Object.entries(all).filter(([name]) => selected.includes(name));
    return some.length > 0 ? Object.fromEntries(some) : all;
}

function processor() {
    const name = readFileSync("/proc/cpuinfo", "utf8").match(/^model name\s*:\s*(.*)$/m);
    return name ? name[1] : "an unknown processor";
}
