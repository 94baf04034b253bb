// Shows failures on a card: what happened, what to do, and details for a bug report. No failure leaves a blank page.

/** The number of stack trace lines to show. */
const TRACE_LINES = 30;
/** The number of the app's logged errors to show. */
const LOGGED_MAX = 4;

const page = document.body.dataset;
const element = (id) => document.getElementById(id);

let failed = false;
let savedText = "";
let panic = "";
let logged = [];
/** @type {string | undefined} Later errors usually follow from it. */
let firstGraphicsError;

/** Shows the app's panics and uncaught errors from now on. */
export function watch() {
    const log = console.error.bind(console);
    // Only the console has a panic's message. The error that follows says just "unreachable".
    console.error = (...values) => {
        log(...values);
        const text = values.map(String).join(" ");
        if (!text.includes("panicked at")) return;
        panic ||= text;
        setTimeout(() => crash(text));
    };
    const print = console.log.bind(console);
    console.log = (...values) => {
        print(...values);
        if (typeof values[0] === "string" && values[0].startsWith("%cERROR%c")) noteError(values[0].replaceAll("%c", " ").trim());
    };
    addEventListener("error", ({ error }) => isOfTheApp(error) && crash(error));
    addEventListener("unhandledrejection", ({ reason }) => reason instanceof WebAssembly.RuntimeError && crash(reason));
    element("stage").addEventListener("webglcontextlost", blank, { capture: true });
}

/** After a graphics error, Bevy runs no further frame, so only its log says that the app has ended. */
function noteError(text) {
    logged = [...logged, text].slice(-LOGGED_MAX);
    firstGraphicsError ??= text.split("Caught rendering error: ")[1]?.replace(/\s+/g, " ");
    dispatchEvent(new CustomEvent("quorum-logged", { detail: text }));
    if (!/Quitting the application due to \w+ RenderError/.test(text)) return;
    show({
        reason: "graphics-error",
        title: `${page.title} can't draw on this device`,
        text: "It has asked for something that the graphics here can't do, or their memory is full.",
        advice: ["Close other tabs, then reload the page.", "Try another device, and send the details to the developer."],
        error: `a graphics error has ended the app: ${firstGraphicsError ?? "its cause wasn't logged"}`,
    });
}

/** Ignores errors from browser extensions. An error that passes through the module leaves it unusable. */
function isOfTheApp(error) {
    if (!(error instanceof Error) || error.message.includes("Using exceptions for control flow")) return false;
    return error instanceof WebAssembly.RuntimeError || /wasm-function|wasm:\/\//.test(error.stack ?? "");
}

/** Shows an unexpected error. */
export function crash(error) {
    show({
        reason: "crash",
        title: `${page.title} stopped`,
        text: "An unexpected error occurred. Reload the page to continue.",
        error,
    });
}

/** The app still runs, but its canvas stays empty. */
function blank({ statusMessage }) {
    show({
        reason: "graphics-lost",
        title: `${page.title} can't draw anymore`,
        text: "The browser stopped this page's graphics. That happens when the graphics driver restarts or memory runs " +
            "low. Reload the page to continue.",
        error: `the WebGL context is lost ${statusMessage}`,
    });
}

/** Called by the app before it stops, with a title, a text that says what to do, and details to copy. */
export function fail(title, text = "Reload the page to continue.", detail = text) {
    show({ reason: "app", title, text, error: detail });
}

/**
 * Called by the app if it can't use the link. Reloading wouldn't help, so the button opens the page without the link.
 */
export function failLink(title, text, button) {
    const open = () => location.assign(location.pathname + location.search);
    show({ reason: "link", title, text, error: text, action: { button, run: open } });
}

/** Sets the sentence that tells people what a failure leaves intact. Without one, the card doesn't mention this. */
export function keep(sentence = "") {
    savedText = sentence ?? "";
    showSaved();
}

const RELOAD = { button: "Reload", run: () => location.reload() };

/**
 * Shows a failure over everything else. Later failures are ignored, because they usually follow from the first. Scripts
 * can find the `reason` in the body's `data-failure` attribute.
 */
export function show({ reason, title, text, advice = [], error = "", action = RELOAD }) {
    if (failed) return;
    failed = true;
    page.failure = reason;
    element("failure-title").textContent = title;
    element("failure-text").textContent = text;
    element("failure-advice").replaceChildren(...advice.map(item));
    element("failure-detail").textContent = details(error);
    showSaved();
    element("reload").textContent = action.button;
    element("reload").addEventListener("click", action.run);
    element("copy").addEventListener("click", copy);
    element("notice").hidden = true;
    element("failure").hidden = false;
    element("reload").focus();
    dispatchEvent(new CustomEvent("quorum-failure", { detail: { reason, isPanic: panic !== "", text: details(error) } }));
}

function showSaved() {
    element("failure-saved").textContent = savedText;
    element("failure-saved").hidden = savedText === "";
}

function item(text) {
    const line = document.createElement("li");
    line.textContent = text;
    return line;
}

/** Leaves out the part of the address after `#`, which is the room's secret. */
function details(error) {
    const trace = panic || (error instanceof Error ? `${error}\n${error.stack ?? ""}` : String(error));
    return [
        trace.split("\n").slice(0, TRACE_LINES).join("\n").trim(),
        ...logged,
        `${page.title} ${page.version}, ${location.origin}${location.pathname}`,
        navigator.userAgent,
    ].join("\n\n");
}

async function copy() {
    const text = element("failure-detail");
    try {
        if (!isSecureContext) throw new Error("no clipboard");
        await navigator.clipboard.writeText(text.textContent);
    } catch (_) {
        // Pages on plain http have no clipboard API, but they can copy a selection.
        element("failure").querySelector("details").open = true;
        getSelection().selectAllChildren(text);
        document.execCommand("copy");
    }
    element("copy").textContent = "Copied";
}
