// The README's `cargo quorum run` in a new game. `.ci/install tool` runs this on a network of its own.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { PICTURES } from "../desktop.mjs";
import { Program, cleanUp, display, onCleanUp, until } from "../lab.mjs";
import { DEVELOPER, GUEST, sees } from "./game.mjs";

/** The colours of the first three players. */
const COLORS = [DEVELOPER, GUEST, [139, 246, 85]];

after(cleanUp);

function windowsNamed(title) {
    const found = spawnSync("xdotool", ["search", "--onlyvisible", "--name", title], { encoding: "utf8" });
    return found.stdout.split("\n").filter(Boolean);
}

async function seesThreePlayersIn(title, tool) {
    await until(`three windows named ${title}`, () => windowsNamed(title).length === 3, () => tool.errors);
    for (const window of windowsNamed(title)) {
        for (const color of COLORS) await sees(window, `all players in ${title}`, color);
    }
    execFileSync("import", ["-window", "root", join(PICTURES, `three windows of ${title}.png`)]);
}

test("three windows play together, move to a new build when a file is saved, and end with the tool", async () => {
    process.chdir(process.env.QUORUM_GAME);
    process.env.DISPLAY = await display();
    // The software renderer leaves some time for the compiler.
    process.env.LP_NUM_THREADS = "0";
    const [program, ...words] = process.env.QUORUM_RUN.trim().split(" ");
    const tool = new Program(program, words);
    await seesThreePlayersIn("coins", tool);

    const source = readFileSync("src/main.rs", "utf8");
    onCleanUp(() => writeFileSync("src/main.rs", source));
    writeFileSync("src/main.rs", source.replace('env!("CARGO_PKG_NAME")', '"gems"'));
    await seesThreePlayersIn("gems", tool);

    await tool.kill("SIGINT");
    assert.deepEqual(windowsNamed("gems"), []);
});
