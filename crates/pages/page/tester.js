// The page of a playtest: asks for consent, takes notes, and reports failures. `PlaytestPlugin` calls `quorumTester`.
import "./game.js";
import { TEXT_CHARS_MAX, Uploads } from "./uploads.js";

const CONSENT = "Its developer would get a recording of the match, its errors, and details of your browser and your " +
    "connection, including your address. Press F2 or Note to say what happened. You can play either way, and other " +
    "players' recordings show your moves.";

const LOGGED_ERRORS_MAX = 20;

const uploads = new Uploads((status) => {
    const reason = status === 413 ? "this playtest has reached a limit" : "this link is for another playtest";
    if (button.isConnected) Reflect.get(window, "quorumPage").notice(`Some reports can't be sent: ${reason}.`);
    if (status === 403) button.remove();
});
const button = create("button", { id: "note", textContent: "Note", onclick: takeNote });
let storageKey = "";
/** @type {Set<string>} */
const loggedErrors = new Set();

Reflect.set(window, "quorumTester", {
    begin,
    addFile: uploads.addFile.bind(uploads),
    append: uploads.append.bind(uploads),
    report: uploads.report.bind(uploads),
});
addEventListener("quorum-failure", (event) => {
    const { reason, isPanic, text } = /** @type {CustomEvent} */ (event).detail;
    uploads.report(isPanic ? "panic" : "failure", text);
    // Until the game runs, the page may be unable to ask for consent.
    if (document.body.dataset.stage !== "running") count(reason);
});
addEventListener("quorum-logged", (event) => {
    const text = /** @type {CustomEvent<string>} */ (event).detail;
    if (loggedErrors.has(text) || loggedErrors.size >= LOGGED_ERRORS_MAX) return;
    loggedErrors.add(text);
    uploads.report("error", text);
});
addEventListener("quorum-started", () => count("started"));
count("opened");
addEventListener("keydown", ({ key }) => key === "F2" && takeNote(), { capture: true });

/**
 * Tells the playtest how far the page has come. That is one fixed word, and nothing about the tester.
 * @param {string} stage
 */
function count(stage) {
    fetch(`playtest/pages/${stage}`, { cache: "no-store" }).catch(() => {});
}

/** @param {string} [token] Missing until the page has a link. */
async function begin(token) {
    if (!token) return;
    storageKey = `quorum-tester-${token}`;
    const ask = () => question("May this game report how it goes?", CONSENT, "Your name, if you like", ["Send reports", "Just play"]);
    const { choice, text } = remember() ?? (await ask());
    remember({ choice, text });
    if (choice !== "Send reports") return uploads.stop();
    uploads.report("name", text);
    uploads.report("device", `${navigator.userAgent}, ${innerWidth} × ${innerHeight}`);
    uploads.start(token);
    document.body.append(button);
}

async function takeNote() {
    if (!button.isConnected || document.querySelector("dialog[open]")) return;
    const [at, choices] = [uploads.mark(), ["Send", "Cancel", "Stop reporting"]];
    const { choice, text } = await question("What happened just now?", "The developer can replay this moment.", "Your note", choices);
    if (choice === "Send") uploads.report("note", text, at);
    if (choice !== "Stop reporting") return;
    remember({ choice, text: "" });
    uploads.stop();
    button.remove();
}

/** @typedef {{ choice: string, text: string }} Answer */

/**
 * Keeps the answer about consent while this tab is open, and returns it.
 * @param {Answer} [answer]
 * @returns {Answer | null}
 */
function remember(answer) {
    try {
        if (answer) sessionStorage.setItem(storageKey, JSON.stringify(answer));
        return JSON.parse(sessionStorage.getItem(storageKey) ?? "null");
    } catch {
        // Without storage, the page asks again.
        return null;
    }
}

/**
 * Shows a dialog with a field. Enter takes the first choice, and Esc none.
 * @param {string} title
 * @param {string} text
 * @param {string} placeholder
 * @param {string[]} choices
 * @returns {Promise<Answer>}
 */
function question(title, text, placeholder, choices) {
    const field = create("input", { placeholder, ariaLabel: placeholder, maxLength: TEXT_CHARS_MAX });
    const buttons = choices.map((value, index) => create("button", { value, className: index ? "" : "main" }, value));
    const parts = [create("h1", {}, title), create("p", {}, text), field, create("div", { className: "buttons" }, ...buttons)];
    const dialog = create("dialog", { className: "card", ariaLabel: title }, create("form", { method: "dialog" }, ...parts));
    for (const name of ["keydown", "paste"]) dialog.addEventListener(name, (event) => event.stopPropagation());
    document.body.append(dialog);
    dialog.showModal();
    return new Promise((resolve) => dialog.addEventListener("close", () => {
        dialog.remove();
        resolve({ choice: dialog.returnValue, text: field.value });
    }));
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {(Node | string)[]} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
function create(tag, properties, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(...children);
    return element;
}
