// `cargo quorum playtest` behind a tunnel, and the scripts of its page. To save a build of Bevy, the game is a stand-in whose
// window is the arena, and whose page does nothing. `.ci/install tool` plays a real one.

import assert from "node:assert/strict";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterEach, test } from "node:test";
import { cleanUp, folder, onCleanUp, printed, until } from "../lab.mjs";
import { failure } from "../messages.mjs";
import { Internet } from "./network.mjs";

const TOOL = join(dirname(process.env.QUORUM_HOST), "cargo-quorum");
const ARENA = join(dirname(process.env.QUORUM_WHITEBOARD), "arena");

/** Like Bevy, it has a dynamic library, and a default feature that doesn't compile for pages. */
const GAME = {
    "Cargo.toml": `
        workspace = { exclude = ["engine"] }
        package = { name = "game", edition = "2024" }
        features = { default = ["bevy_asset/file_watcher"] }
        dependencies = { bevy_asset.path = "asset", bevy_quorum_devtools.path = "tools" }
        target.wasm32-unknown-unknown.dependencies.wasm-bindgen = "0.2"
        target.'cfg(unix)'.dependencies.engine.path = "engine"`,
    "Cargo.lock": await readFile(new URL("../../../Cargo.lock", import.meta.url)),
    ".cargo/config.toml": "net.offline = true",
    "src/main.rs": "#[cfg(not(unix))] use wasm_bindgen as _; fn main() { #[cfg(unix)] engine::run() }",
    "engine/Cargo.toml": `package = { name = "engine", edition = "2024" }\nlib.crate-type = ["dylib"]`,
    "engine/src/lib.rs": `
        use std::{os::unix::process::CommandExt, process::Command};
        pub fn run() { panic!("{}", Command::new(${JSON.stringify(ARENA)}).arg("--headless").exec()) }`,
    "asset/Cargo.toml": `package = { name = "bevy_asset", edition = "2024" }\nfeatures.file_watcher = []`,
    "asset/src/lib.rs": `#[cfg(all(feature = "file_watcher", not(unix)))] compile_error!("not in pages");`,
    "tools/Cargo.toml": `package = { name = "bevy_quorum_devtools", edition = "2024" }`,
    "tools/src/lib.rs": "",
    "assets/real.png.meta": "(meta_format_version: 1)",
};

afterEach(cleanUp);

/** Starts a playtest that only nginx leads to. That also serves the page as a site that answers unknown paths with it. */
async function playtestBehindTunnel(internet) {
    const [machine, game] = [await internet.server(), await folder()];
    const settings = `user root; daemon off; master_process off; pid nginx.pid; events {} http {
        include /etc/nginx/mime.types; access_log off;
        server { listen 81; root ${game}/target/quorum/playtest; try_files $uri /index.html; }
        server { listen 80; location / {
            proxy_pass http://127.0.0.1:8080; proxy_http_version 1.1;
            proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;
            proxy_set_header X-Forwarded-For $remote_addr;
        } }
        ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path temporary;`).join(" ")}
    }`;
    for (const [name, text] of Object.entries({ ...GAME, "nginx.conf": settings })) {
        await mkdir(dirname(join(game, name)), { recursive: true });
        await writeFile(join(game, name), text);
    }
    machine.start("nginx", "-p", game, "-e", "stderr", "-c", "nginx.conf");
    const site = `http://${machine.address}`;
    const options = ["--listen", "127.0.0.1:8080", "--public-url", site, "--stun", (await internet.server()).stun()];
    const playtest = machine.start("env", "-C", game, "-u", "CARGO_TARGET_DIR", "-u", "RUSTC_WORKSPACE_WRAPPER", TOOL, "playtest", ...options);
    onCleanUp(() => playtest.kill("SIGINT"));
    await printed(playtest, /^Code: /);
    const [, link] = await printed(playtest, /^Link: (.*)/);
    return { playtest, site, link };
}

test("two homes join a playtest through a tunnel, and then connect directly", async () => {
    const internet = new Internet();
    const { playtest, link } = await playtestBehindTunnel(internet);
    const friends = [];
    for (const name of ["Ada", "Bob"]) {
        const variables = [`QUORUM_JOIN=${link}`, "RUST_LOG=bevy_quorum::link=debug", "NO_COLOR=1"];
        const device = await internet.device("ordinary");
        friends.push(device.start("env", ...variables, "bash", "-c", 'exec "$0" --headless <<<"$1"', ARENA, `yes\n${name}`));
        await printed(playtest, new RegExp(`${name}. reports`));
    }
    for (const friend of friends) {
        const directPeers = () => new Set([...friend.errors.matchAll(/route: direct.*peer=(\w+)/g)].map(([, peer]) => peer));
        await until("direct routes to the developer and the other home", () => directPeers().size === 2, () => friend.errors);
    }
});

test("a playtest's page suits ordinary games and sites, and its failures reach the developer", async () => {
    const internet = new Internet();
    const { playtest, site } = await playtestBehindTunnel(internet);
    const page = await (await (await internet.device("ordinary")).browser()).newPage();
    await page.goto(`${site}:81/`);
    await page.waitForSelector("body[data-stage=running]");
    const statusOf = (path) => page.evaluate(async (path) => (await fetch(path)).status, path);
    assert.deepEqual(await Promise.all(["assets/real.png.meta", "assets/other.png.meta", "config.json"].map(statusOf)), [200, 404, 404]);
    assert.equal(await page.evaluate(() => document.querySelector("#bevy").tagName), "CANVAS");
    assert.equal(await page.evaluate(() => navigator.clipboard.writeText("a").then(() => navigator.clipboard.readText())), "a");

    // These are the lines that Bevy logs.
    await page.evaluate(() => {
        console.log("%cERROR%c error_handler.rs:132%c Caught rendering error: the texture is too large");
        console.log("%cERROR%c error_handler.rs:79%c Quitting the application due to Validation RenderError");
    });
    assert.equal((await failure({ page, logs: [] })).reason, "graphics-error");
    assert.match(await page.$eval("#failure-detail", (details) => details.textContent), /ended the app: the texture is too large/);

    await page.evaluateOnNewDocument(() => (HTMLCanvasElement.prototype.getContext = () => null));
    await page.goto(site);
    assert.equal((await failure({ page, logs: [] })).reason, "no-webgl");
    await printed(playtest, /^A page couldn't start: its browser has no WebGL 2/);
    await playtest.kill("SIGINT");
    await printed(playtest, /^Pages opened: 1. Games started: 0/);
});
