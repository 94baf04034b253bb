// Loads the app, shows its progress, and hides the loading screen once the app has drawn.
import { crash, fail, failLink, keep, show, watch } from "./failure.js";
import { canConnect, lacking, limitCanvas, reconcilePixelSizes } from "./needs.js";

/** The time after which the loading screen disappears even if the app hasn't called `ready`, in milliseconds. */
const READY_TIMEOUT_MS = 30_000;

const page = document.body.dataset;
const ink = document.querySelector("#stroke .ink");
const progress = document.getElementById("progress");

// The functions that the app calls. `ready` hides the loading screen, `fail` and `failLink` show fatal errors, `keep`
// sets the sentence about saved data that failures show, and `notice` shows a message until the user closes it.
window.quorumPage = Object.freeze({ ready, fail, failLink, keep, notice });

watch();
neverZoom();
load();

async function load() {
    // A playtest's script also has to hear of a page that can't start.
    const prelude = page.prelude ? import(`./${page.prelude}`) : Promise.resolve();
    const listening = prelude.catch(() => {});
    const missing = lacking(page.title);
    if (missing) return listening.then(() => show(missing));
    reconcilePixelSizes();
    limitCanvas(document.getElementById("board"));
    if (!canConnect()) {
        notice("WebRTC is blocked, so this browser reaches other people only if their server has a relay. " +
            "Allow it in the browser's settings or extensions, or use another browser.");
    }
    const size = Number(page.size);
    draw(0);
    let received = Promise.resolve(0);
    try {
        // The script and the module download in parallel. The script keeps the `AudioContext` that it finds, so the prelude
        // has to replace that first.
        const script = prelude.then(() => import(new URL(page.script, document.baseURI)));
        script.catch(() => {});
        const response = await fetch(page.module);
        if (!response.ok) throw new Error(`${response.status} for ${response.url}`);
        // Count only a copy, so the browser can compile the original response as it arrives and cache the result.
        received = count(response.clone(), size);
        const app = await script;
        await app.default({ module_or_path: response });
        started();
    } catch (error) {
        if (leavesToTheBrowser(error)) return started();
        await listening;
        explain(error, (await received) < size);
    }
}

/** Reads a body to its end and shows the progress. Resolves to the number of bytes received. */
async function count(response, size) {
    let received = 0;
    try {
        const reader = response.body.getReader();
        for (let part = await reader.read(); !part.done; part = await reader.read()) {
            received += part.value.length;
            draw(Math.min(received / size, 1));
        }
    } catch (_) {
        // `load` reports the error: it reads the same response.
    }
    return received;
}

function draw(share) {
    const percent = Math.floor(share * 100);
    ink.style.strokeDasharray = `${share * 100} 200`;
    progress.textContent = share < 1 ? `Loading ${percent}%` : "Starting";
    progress.setAttribute("aria-valuenow", percent);
    page.stage = share < 1 ? "loading" : "starting";
}

/** winit throws this to leave `main` while its event loop keeps running. */
function leavesToTheBrowser(error) {
    return String(error).includes("Using exceptions for control flow");
}

/** The app runs, but may not have drawn yet. The timeout starts with the first frame, because hidden tabs have none. */
function started() {
    dispatchEvent(new Event("quorum-started"));
    requestAnimationFrame(() => setTimeout(ready, READY_TIMEOUT_MS));
}

function ready() {
    page.stage = "running";
}

function explain(error, incomplete) {
    if (incomplete) {
        show({
            reason: "incomplete",
            title: `${page.title} didn't finish loading`,
            text: "The connection was lost, or a file is missing on the server.",
            advice: ["Check your internet connection, then reload the page."],
            error,
        });
    } else if (error instanceof WebAssembly.CompileError || error instanceof WebAssembly.LinkError) {
        show({
            reason: "unsupported",
            title: `${page.title} can't run in this browser`,
            text: "This browser is probably too old.",
            advice: ["Update it, or open this link in a current version of Chrome, Edge or Firefox."],
            error,
        });
    } else {
        crash(error);
    }
}

/** Shows a message in a bar, after any messages that haven't been closed. */
function notice(message) {
    const bar = document.getElementById("notice");
    const text = bar.querySelector("p");
    text.textContent = bar.hidden ? message : `${text.textContent} ${message}`;
    bar.querySelector("button").addEventListener("click", () => (bar.hidden = true), { once: true });
    bar.hidden = false;
}

/** Lets pinching and Ctrl+wheel zoom only inside the app, never the page around it. */
function neverZoom() {
    const stop = (event) => event.preventDefault();
    document.addEventListener("gesturestart", stop);
    document.addEventListener("wheel", (event) => event.ctrlKey && stop(event), { passive: false });
}
