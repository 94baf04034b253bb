// Uses a page with the mouse and the keyboard, in the words of the tours in `examples/whiteboard/tests/support/tours`.

import { click } from "./controls.mjs";
import { TIMEOUT_MS, settle, until } from "./lab.mjs";

/** Drags from the first point along the others. */
export async function drag(page, ...points) {
    await hold(page, ...points);
    await follow(page, "release");
}

/** The same without releasing. */
async function hold(page, [fromX, fromY], ...points) {
    await page.mouse.move(fromX, fromY);
    await page.mouse.down();
    for (const [x, y] of points) await page.mouse.move(x, y, { steps: 4 });
    // Otherwise, the board may see the last motion and the next keys in the same frame.
    await settle(page);
}

/** Presses keys with the names that the native tests use, such as `ctrl+shift+Up`. */
export async function press(page, keys, options) {
    const names = keys.split("+").map(keyName);
    const last = names.pop();
    for (const modifier of names) await page.keyboard.down(modifier);
    await page.keyboard.press(last, options);
    for (const modifier of names.reverse()) await page.keyboard.up(modifier);
}

function keyName(key) {
    if (["Up", "Down", "Left", "Right"].includes(key)) return `Arrow${key}`;
    if (/^\d$/.test(key)) return `Digit${key}`;
    const names = { ctrl: "Control", shift: "Shift", alt: "Alt", Return: "Enter", BackSpace: "Backspace", slash: "Slash", space: "Space" };
    const signs = { bracketleft: "BracketLeft", bracketright: "BracketRight", equal: "Equal", minus: "Minus", apostrophe: "Quote" };
    return names[key] ?? signs[key] ?? (key.length === 1 ? `Key${key.toUpperCase()}` : key);
}

/** Follows an instruction of the tour. */
export async function follow(page, instruction) {
    const [verb, ...words] = instruction.split(" ");
    const points = words.flatMap((_, index) => (index % 2 ? [] : [words.slice(index, index + 2).map(Number)]));
    const actions = {
        key: () => (words[0] === "ctrl+v" ? paste(page) : press(page, words[0])),
        down: () => page.keyboard.down(keyName(words[0])),
        up: () => page.keyboard.up(keyName(words[0])),
        click: () => page.mouse.click(...points[0]),
        choose: () => click(page, words.join(" ")),
        menu: () => page.mouse.click(...points[0], { button: "right" }),
        drag: () => drag(page, ...points),
        double: () => page.mouse.click(...points[0], { count: 2 }),
        hold: () => hold(page, ...points),
        middle: async () => {
            await page.mouse.move(...points[0]);
            await page.mouse.down({ button: "middle" });
            await page.mouse.move(...points[1]);
            await page.mouse.up({ button: "middle" });
        },
        wheel: async () => {
            await page.mouse.move(...points[0]);
            await page.mouse.wheel({ deltaY: 120 });
        },
        release: () => page.mouse.up(),
        type: async () => {
            await page.waitForSelector("textarea#text-field");
            await page.keyboard.type(words.join(" "));
        },
        write: async () => {
            await actions.type();
            await page.keyboard.press("Escape");
        },
    };
    await actions[verb]();
    if (["choose", "click", "menu", "release", "write"].includes(verb)) await settle(page);
}

/** Makes the pictures that are saved from now on contain the editable drawing. */
export async function includeDrawing(page) {
    for (const control of ["Menu", "Export with a preview…", "Include the editable drawing"]) await follow(page, `choose ${control}`);
    await press(page, "Escape");
    await settle(page);
}

async function paste(page) {
    await until("a text in the clipboard", () => page.evaluate(async () => (await navigator.clipboard.readText()) !== ""));
    await press(page, "ctrl+v", { commands: ["Paste"] });
}

/** Adds a file with the browser's dialog. */
export async function choose(page, file, keys = "ctrl+o") {
    await page.focus("#board");
    const dialog = page.waitForFileChooser({ timeout: TIMEOUT_MS });
    // Browsers open the dialog only shortly after a key press, and a page's first frames are slow.
    await settle(page, 8);
    await press(page, keys);
    await (await dialog).accept([file]);
}
