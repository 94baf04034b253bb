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

// The game gets the keys back after a dialog, and may use the right button.
addEventListener("close", () => document.getElementById("board")?.focus(), { capture: true });
document.getElementById("stage")?.addEventListener("contextmenu", (event) => event.preventDefault());

addEventListener("quorum-started", async () => {
    for (let frame = 0; frame < COVERED_FRAMES; frame++) await new Promise(requestAnimationFrame);
    document.body.dataset.stage = "running";
});

// Browsers suspend sound that starts before the first input, and Bevy doesn't resume it.
window.AudioContext &&= class extends AudioContext {
    /** @param {AudioContextOptions} [options] */
    constructor(options) {
        super(options);
        const resume = () => this.state === "suspended" && this.resume();
        for (const name of ["pointerup", "keydown"]) addEventListener(name, resume, { capture: true });
    }
};
