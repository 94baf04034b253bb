// One network without any server: every member lets others in.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { agreed, cleanUp, folder, strokes } from "../lab.mjs";
import { Internet, becomes, strokeFile, timed } from "./network.mjs";

afterEach(cleanUp);

test("the first link works after the first player has left, and the next day with other addresses", async (context) => {
    const internet = new Internet();
    const home = await internet.home("ordinary");
    const [devices, folders] = [[home.device(), home.device(), home.device()], [await folder(), await folder(), await folder()]];
    const start = (person, ...args) => devices[person].whiteboard("--data", folders[person], ...args);
    const ada = await start(0, "--draw", await strokeFile(strokes(0, 3)));
    const link = await ada.link();
    let bob = await start(1, link);
    await becomes(bob, "a voter", (status) => status.voters.length === 2 && status.strokes === 3);
    await ada.kill("SIGTERM");

    let cleo = await start(2, link, "--draw", await strokeFile(strokes(1, 1)));
    await timed(context, "from the link to the board", () => agreed(4, bob, cleo));
    await becomes(cleo, "a voter", (status) => status.voters.length === 2);
    await Promise.all([bob.kill(), cleo.kill()]);

    devices.forEach((device) => home.lease(device));
    [bob, cleo] = [await start(1), await start(2, "--draw", await strokeFile(strokes(2, 1)))];
    await agreed(5, bob, cleo, await start(0));
    await agreed(5, bob, await home.device().whiteboard(link));

    const stranger = await (await internet.device("ordinary")).whiteboard(link);
    assert.deepEqual(await stranger.exited, [1, null]);
    assert.match(stranger.errors, /This link is for a local network, and nobody answers on this one\. Join the same network/);
});
