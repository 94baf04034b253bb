// Real windows on the display in `DISPLAY`, and a browser with Safari's engine.

import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { Program, QUORUM_PICTURES, TIMEOUT_MS } from "./lab.mjs";

export const PICTURES = QUORUM_PICTURES;
mkdirSync(PICTURES, { recursive: true });

export const run = (program, args, input) => execFileSync(program, args, { input, maxBuffer: 1e8, timeout: TIMEOUT_MS });
export const xdotool = (...args) => String(run("xdotool", args.map(String))).trim();

/** WebKit's small browser, which prints its console. WebDriver isn't used, because its sessions store nothing on disk. */
export class WebKit extends Program {
    constructor(address, home) {
        const path = process.env.WEBKIT ?? String(run("dpkg", ["--search", "/usr/lib/*/MiniBrowser"])).match(/\/.*/)[0];
        const options = ["--enable-write-console-messages-to-stdout=true", address];
        super(path, options, { HOME: home, XDG_DATA_HOME: home, XDG_CACHE_HOME: home });
        this.window = xdotool("search", "--sync", "--onlyvisible", "--pid", this.child.pid).split("\n").at(-1);
        xdotool("windowsize", this.window, 800, 640, "windowfocus", this.window);
    }

    /** Returns a PNG picture of the page, without the browser's toolbar. */
    screenshot() {
        return run("import", ["-window", this.window, "-crop", "+0+40", "+repage", "png:-"]);
    }
}
