// Earlier releases play with this build over each route.

import { join } from "node:path";
import { afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { agreed, cleanUp, folder, strokes } from "../lab.mjs";
import { Internet, becomes, strokeFile } from "./network.mjs";

afterEach(cleanUp);

const NEW = process.env.QUORUM_WHITEBOARD;
const ROUTES = ["direct", "turn", "relay", "forwarded"];
const CASES = ["d793ea7", "3097101"].flatMap((release) => ROUTES.map((route) => ({ release, route })));
const PICTURE = fileURLToPath(new URL("../../../assets/whiteboard.png", import.meta.url));

for (const { release, route } of CASES) {
    const OLD = join(process.env.QUORUM_RELEASES, release, "programs/whiteboard");
    test(`the release ${release} and this build call each other on the route ${route}`, async () => {
        const internet = new Internet();
        const [server, kind] = [await internet.server(), route === "direct" ? "ordinary" : "strict"];
        const ice = route === "turn" ? server.turn() : ["--ice-server", server.stun()];
        const place = route === "relay" ? ["--signal", (await server.host()).url] : ["--online", "--nostr-relay", (await server.nostrRelay()).url];
        const hub = await (await internet.server()).whiteboardOf(OLD, ...place, ...ice);
        const guests = [[await internet.device(kind), await folder()], [await internet.device(kind), await folder()]];
        const link = await hub.link();
        // The node with the greater id calls, so each build gets each store.
        for (const [round, builds] of [[OLD, NEW], [NEW, OLD]].entries()) {
            const boards = [];
            for (const [index, [device, data]] of guests.entries()) {
                const work = ["--draw", await strokeFile(strokes(2 * round + index, 2)), ...(round + index ? [] : ["--paste", PICTURE])];
                boards.push(await device.whiteboardOf(builds[index], link, "--data", data, ...ice, ...work));
            }
            await agreed(4 * (round + 1), hub, ...boards);
            for (const [board, other] of [boards, [...boards].reverse()]) {
                const { node } = await other.status();
                await becomes(board, route, (status) => status.routes[node] === route && status.blobs.held === 1);
            }
            for (const board of boards) await board.kill("SIGTERM");
        }
    });
}
