// What people draw on the whiteboard opens in Excalidraw. No file has told the board anything about these elements.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { follow, includeDrawing } from "../browser/input.mjs";
import { Board, Host, chromium, cleanUp, folder, onCleanUp, until } from "../browser/lab.mjs";
import { Excalidraw } from "./excalidraw.mjs";

/** Each step changes the board. The clicks in the panel choose colours, which have no keys. */
const STEPS = [
    ["draws a rectangle", "key r", "drag 240 120 400 220"],
    ["writes in it", "key Return", "write Start"],
    ["draws an ellipse", "key Escape", "key o", "drag 540 140 700 240"],
    ["fills it with blue", "choose Fill/Light blue"],
    ["draws an arrow between them", "key Escape", "key a", "drag 404 170 536 190"],
    ["writes a note", "key Escape", "key n", "click 340 370", "write Plan"],
    ["draws a diamond", "key Escape", "key d", "drag 520 310 660 410"],
    ["fills it with red", "choose Fill/Light red"],
    ["draws a frame around it", "key Escape", "key f", "drag 490 290 700 430"],
    ["draws another rectangle", "key Escape", "key r", "drag 560 490 700 550"],
    ["writes in that one", "key Return", "write Turned"],
    ["turns it by 30 degrees", "key Escape", "key v", "click 590 490", "down shift", "drag 630 464 680 433", "up shift"],
    ["writes a text", "key Escape", "key t", "click 240 510", "write Free text"],
    ["draws with the pen", "key Escape", "key p", "drag 380 570 420 510 460 570 500 510"],
];

/** The elements in the saved files, from bottom to top. See `summary`. */
const ELEMENTS = [
    { is: "rectangle Start", box: [240, 120, 160, 100], bound: ["text Start", "arrow"] },
    { is: "text Start", container: "rectangle Start" },
    { is: "ellipse", box: [540, 140, 160, 100], fill: "#a5d8ff", bound: ["arrow"] },
    { is: "arrow", box: [404, 170, 132, 20], from: "rectangle Start", to: "ellipse" },
    { is: "rectangle Plan", box: [240, 270, 200, 200], fill: "#ffec99", bound: ["text Plan"] },
    { is: "text Plan", container: "rectangle Plan" },
    { is: "diamond", box: [520, 310, 140, 100], fill: "#ffc9c9", frame: "frame Frame" },
    { is: "frame Frame", box: [490, 290, 210, 140] },
    { is: "rectangle Turned", box: [560, 490, 140, 60], degrees: 30, fill: "#ffc9c9", bound: ["text Turned"] },
    { is: "text Turned", degrees: 30, container: "rectangle Turned" },
    { is: "text Free text" },
    { is: "freedraw" },
];

let saved, excalidraw;

before(async () => {
    const downloads = await folder();
    const browser = await chromium({ downloadBehavior: { policy: "allow", downloadPath: downloads } });
    const board = await Board.open(browser, (await Host.start()).url, { viewport: { width: 760, height: 640 } });
    await draw(board);
    await includeDrawing(board.page);
    const save = async (keys, ending) => {
        await follow(board.page, `key ${keys}`);
        const read = () => readFile(join(downloads, `whiteboard.${ending}`), "base64").catch(() => "");
        return until(`the .${ending} file`, async () => (await read()) || undefined);
    };
    saved = { excalidraw: await save("ctrl+s", "excalidraw"), png: await save("ctrl+shift+e", "png") };
    await board.page.close();
    excalidraw = await Excalidraw.start(browser);
    onCleanUp(async () => excalidraw.stop());
});

after(cleanUp);

async function draw(board) {
    let { digest } = await board.wait("a leader", (status) => status.role === "leader");
    await board.page.focus("#board");
    for (const [what, ...instructions] of STEPS) {
        for (const instruction of instructions) await follow(board.page, instruction);
        ({ digest } = await board.wait(what, (status) => status.digest !== digest && status.pending === 0));
    }
    // A text that is typed slowly changes the board twice, so the steps may be ahead of the board.
    await board.wait("the last element", (status) => status.strokes === 1 && status.pending === 0);
}

/** Returns where the elements lie and how they refer to each other. The sizes of texts and strokes are left out. */
function summary(elements) {
    const nameOf = (id) => {
        const element = elements.find((element) => element.id === id);
        const label = elements.find(({ containerId }) => containerId === id);
        return [element?.type ?? "missing", element?.text ?? element?.name ?? label?.text].filter(Boolean).join(" ");
    };
    return elements.map((element) => {
        const { id, type, x, y, width, height, angle, backgroundColor, boundElements } = element;
        const references = {
            container: element.containerId,
            frame: element.frameId,
            from: element.startBinding?.elementId,
            to: element.endBinding?.elementId,
        };
        const facts = [
            ["is", nameOf(id)],
            ["box", !["text", "freedraw"].includes(type) && [x, y, width, height].map(Math.round)],
            ["degrees", Math.round((angle * 180) / Math.PI)],
            ["fill", ["rectangle", "ellipse", "diamond"].includes(type) && backgroundColor !== "transparent" && backgroundColor],
            ["bound", boundElements?.length && boundElements.map(({ id }) => nameOf(id))],
            ...Object.entries(references).map(([name, id]) => [name, id && nameOf(id)]),
        ];
        return Object.fromEntries(facts.filter(([, value]) => value));
    });
}

for (const ending of ["excalidraw", "png"]) {
    test(`a board that is saved as .${ending} has its elements, labels, arrow and frame in Excalidraw`, async () => {
        const { elements } = await excalidraw.open(saved[ending], ending);
        assert.deepEqual(summary(elements), ELEMENTS);
        assert.deepEqual(elements.filter(({ roughness }) => roughness !== 0), [], "nothing looks drawn by hand");
    });

    test(`a board that is saved as .${ending} looks the same in Excalidraw`, async () => {
        const { picture } = await excalidraw.open(saved[ending], ending);
        await excalidraw.assertAlike(saved.png, picture, `a board that was drawn and saved as .${ending}`);
    });
}
