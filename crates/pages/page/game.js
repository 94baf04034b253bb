// Lets a game that knows nothing about this page run on it.
import { limitCanvas } from "./needs.js";

/** The first frames only prepare the shaders. */
const COVERED_FRAMES = 8;

// Unless a game names a canvas, Bevy adds one to the body.
new MutationObserver((_, observer) => {
    const canvas = document.querySelector("body > canvas");
    if (!(canvas instanceof HTMLCanvasElement)) return;
    observer.disconnect();
    document.getElementById("board")?.replaceWith(canvas);
    canvas.id = "board";
    limitCanvas(canvas);
    canvas.focus();
}).observe(document.body, { childList: true });

// A game may know the canvas by a name of its own.
const find = document.querySelector.bind(document);
document.querySelector = (/** @type {string} */ selector) => find(selector === document.body.dataset.canvas ? "#board" : selector);

// Some sites answer unknown paths with a page. Bevy would take that for an asset's `.meta` file, and fail the asset.
const request = fetch;
window.fetch = async (resource, options) => {
    const response = await request(resource, options);
    const address = new URL(resource instanceof Request ? resource.url : resource, document.baseURI);
    const isOptional = address.origin === location.origin && /(\.meta|\/config\.json)$/.test(address.pathname);
    const isPage = isOptional && response.ok && (await response.clone().text()).trimStart().startsWith("<");
    return isPage ? new Response(null, { status: 404 }) : response;
};

// Plain HTTP has no clipboard, and Bevy would throw. This one works within the game.
if (!navigator.clipboard) {
    let copied = "";
    const readText = async () => copied;
    const writeText = async (/** @type {string} */ text) => void (copied = text);
    Object.defineProperty(navigator, "clipboard", { value: { readText, writeText } });
}

// The game gets the keys back after a dialog, and may use the right button.
addEventListener("close", () => document.getElementById("board")?.focus(), { capture: true });
document.getElementById("stage")?.addEventListener("contextmenu", (event) => event.preventDefault());

addEventListener("quorum-started", async () => {
    for (let frame = 0; frame < COVERED_FRAMES; frame++) await new Promise(requestAnimationFrame);
    document.body.dataset.stage = "running";
});

// Browsers suspend sound that starts before the first input, and iOS interrupts it for other apps. Bevy resumes neither.
window.AudioContext &&= class extends AudioContext {
    /** @param {AudioContextOptions} [options] */
    constructor(options) {
        super(options);
        const resume = () => ["suspended", "interrupted"].includes(this.state) && this.resume();
        for (const name of ["pointerup", "keydown"]) addEventListener(name, resume, { capture: true });
    }
};
