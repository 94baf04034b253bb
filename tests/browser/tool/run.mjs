// The README's `cargo quorum run` in a new game. `.ci/install tool` runs this on a network of its own.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { PICTURES } from "../desktop.mjs";
import { Program, cleanUp, display, onCleanUp, until } from "../lab.mjs";

/** The colours of the first three players. */
const COLORS = [[85, 219, 246], [246, 85, 179], [139, 246, 85]];

after(cleanUp);

function windowsNamed(title) {
    const found = spawnSync("xdotool", ["search", "--onlyvisible", "--name", title], { encoding: "utf8" });
    return found.stdout.split("\n").filter(Boolean);
}

function showsAllPlayers(window) {
    const pixels = spawnSync("import", ["-silent", "-window", window, "-depth", "8", "rgb:-"], { maxBuffer: 1e8 }).stdout;
    const isAt = (color, at) => color.every((value, channel) => Math.abs(value - pixels[at + channel]) < 6);
    return COLORS.every((color) => pixels.some((_, at) => at % 3 === 0 && isAt(color, at)));
}

async function seesThreePlayersIn(title) {
    await until(`three windows named ${title} with all players`, async () => {
        await setTimeout(1_000);
        return windowsNamed(title).filter(showsAllPlayers).length === 3;
    });
    execFileSync("import", ["-window", "root", join(PICTURES, `three windows of ${title}.png`)]);
}

test("three windows play together, move to a new build when a file is saved, and end with the tool", async () => {
    process.chdir(process.env.QUORUM_GAME);
    process.env.DISPLAY = await display();
    // The software renderer leaves some time for the compiler.
    process.env.LP_NUM_THREADS = "0";
    const [program, ...words] = process.env.QUORUM_RUN.trim().split(" ");
    const tool = new Program(program, words);
    await seesThreePlayersIn("coins");

    const source = readFileSync("src/main.rs", "utf8");
    onCleanUp(() => writeFileSync("src/main.rs", source));
    writeFileSync("src/main.rs", source.replace('env!("CARGO_PKG_NAME")', '"gems"'));
    await seesThreePlayersIn("gems");

    await tool.kill("SIGINT");
    assert.deepEqual(windowsNamed("gems"), []);
});
