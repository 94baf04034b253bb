// Earlier releases exchange strokes and a picture with this build over each route. Today's whiteboard has other types, so it
// stops five seconds later, as `docs/compatibility.md` says.

import { join } from "node:path";
import { afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { agreed, cleanUp, folder, strokes, until } from "../lab.mjs";
import { Internet, becomes, strokeFile } from "./network.mjs";

afterEach(cleanUp);

const NEW = process.env.QUORUM_WHITEBOARD;
const ROUTES = ["direct", "turn", "relay", "forwarded"];
const CASES = ["d793ea7", "3097101"].flatMap((release) => ROUTES.map((route) => ({ release, route })));
const PICTURE = fileURLToPath(new URL("../../../assets/whiteboard.png", import.meta.url));

const programOf = (release) => join(process.env.QUORUM_RELEASES, release, "programs/whiteboard");

for (const { release, route } of CASES) {
    test(`the release ${release} and this build call each other on the route ${route}`, async () => {
        const internet = new Internet();
        const [server, kind] = [await internet.server(), route === "direct" ? "ordinary" : "strict"];
        const ice = route === "turn" ? server.turn() : ["--ice-server", server.stun()];
        const place = route === "relay" ? ["--signal", (await server.host()).url] : ["--online", "--nostr-relay", (await server.nostrRelay()).url];
        // While a member of d793ea7 is away, a board doesn't go on without a majority, so 3097101 can still share it.
        const machine = await internet.server();
        const hubOptions = ["--data", await folder(), ...place, ...ice];
        const founder = await machine.whiteboardOf(programOf("d793ea7"), ...hubOptions);
        const visitor = await (await internet.server()).whiteboardOf(programOf("d793ea7"), await founder.link(), ...ice);
        await becomes(visitor, "a voter", (status) => status.voters.length === 2);
        for (const board of [visitor, founder]) await board.kill("SIGTERM");
        const hub = await machine.whiteboardOf(programOf(release), ...hubOptions);
        const link = await hub.link();
        const guests = [];
        for (let number = 0; number < 3; number++) {
            const device = await internet.device(kind);
            const options = [link, "--data", await folder(), ...ice, "--draw", await strokeFile(strokes(number, 2))];
            const board = await device.whiteboardOf(programOf(release), ...options);
            await agreed(2 * (number + 1), hub, board);
            guests.push({ device, options, board, node: (await board.status()).node });
        }

        // The node with the greater id calls, so the one in the middle calls one old build and is called by the other.
        const [lower, middle, higher] = guests.sort((one, other) => (one.node < other.node ? -1 : 1));
        for (const old of [lower, higher]) {
            await becomes(old.board, "the first route", (status) => status.routes[middle.node] === route);
        }
        await middle.board.kill("SIGTERM");
        // A goodbye can get lost on a forwarded route. The old builds would then call only after the new one has stopped.
        for (const old of [lower, higher]) {
            await becomes(old.board, "the end of that route", (status) => status.routes[middle.node] === undefined);
        }
        const updated = await middle.device.whiteboardOf(NEW, ...middle.options, "--paste", PICTURE);
        const { digest } = await agreed(8, hub, lower.board, higher.board);
        const agrees = (status) => status.strokes === 8 && status.pending === 0 && status.digest_without_pictures === digest;
        await becomes(updated, "the same strokes", agrees);
        for (const old of [lower, higher]) {
            await becomes(updated, route, (status) => status.routes[old.node] === route);
            await becomes(old.board, route, (status) => status.routes[middle.node] === route && status.blobs.held === 1);
        }
        await until("the reason for stopping", () => updated.errors.includes("has other fields"), () => updated.errors);
    });
}
