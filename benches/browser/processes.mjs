// What a process and all its descendants use. Only Linux tells.

import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";

const TICKS_PER_SECOND = Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));

/** Includes the time of descendants that have ended. */
export function processorSeconds(root) {
    return sum(family(root).map(({ ticks }) => ticks)) / TICKS_PER_SECOND;
}

/** Leaves out mapped files, because their share shrinks when another browser starts. */
export function memoryMb(root) {
    const rows = family(root).flatMap(({ pid }) => [...read(pid, "smaps_rollup").matchAll(/^Pss_(?:Anon|Shmem):\s+(\d+)/gm)]);
    return sum(rows.map(([, kilobytes]) => kilobytes)) / 1024;
}

function family(root) {
    const pids = readdirSync("/proc").map(Number).filter(Number.isInteger);
    const all = new Map(pids.map((pid) => [pid, stat(pid)]));
    const below = (pid) => pid === root || (all.has(pid) && below(all.get(pid).parent));
    return pids.filter(below).map((pid) => all.get(pid));
}

/** Parses the fields after the program's name, which is in parentheses and may contain spaces. */
function stat(pid) {
    const text = read(pid, "stat");
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    return { pid, parent: Number(fields[1]), ticks: sum(fields.slice(11, 15)) };
}

function read(pid, file) {
    try {
        return readFileSync(`/proc/${pid}/${file}`, "utf8");
    } catch {
        // The process has ended in the meantime.
        return "";
    }
}

function sum(values) {
    return values.reduce((total, value) => total + Number(value), 0);
}
