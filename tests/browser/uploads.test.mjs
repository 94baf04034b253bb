// How often a tester's page uploads. Tunnels count requests.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";

test("a tester uploads six times a minute, and at once after a note", async () => {
    const source = await readFile(new URL("../../crates/pages/page/uploads.js", import.meta.url), "base64");
    const { Uploads } = await import(`data:text/javascript;base64,${source}`);
    const posts = [];
    let timer;
    Object.assign(globalThis, {
        document: new EventTarget(),
        addEventListener() {},
        setInterval: (run, ms) => (timer = { run, ms }),
        fetch: async (_, { body }) => posts.push(body.length) && { status: 204 },
    });
    const uploads = new Uploads(assert.fail);
    const recording = uploads.addFile();
    uploads.start("token");
    for (let ms = 100; ms <= 60_000; ms += 100) {
        uploads.append(recording, new Uint8Array(1_000));
        if (ms % timer.ms === 0) timer.run();
        await setImmediate();
    }
    assert.deepEqual(posts.splice(0), Array(6).fill(100_000));

    for (const note of ["first", "during the first one's upload"]) {
        uploads.append(recording, new Uint8Array(7));
        uploads.report("note", note);
    }
    await setImmediate();
    assert.deepEqual([posts.length, posts.filter((bytes) => bytes === 7).length], [4, 2]);
});
