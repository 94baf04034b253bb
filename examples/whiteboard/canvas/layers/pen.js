// Paints the stroke under the pen for `pen.rs`. Lengths are in CSS pixels.

/** Thinner lines are hard to see from afar. */
const WIDTH_MIN_PX = 1;

let layer, context;
/** What the layer shows: its place in the window, the stroke's last disc, and the panels that cover it. */
let shown;
/** The IDs of the pointers that are down. */
const pressed = new Set();

for (const type of ["pointerdown", "pointerup", "pointercancel"]) addEventListener(type, track, { capture: true });

/** `discs` has three numbers for each disc of the stroke, and `panels` four for each rectangle that covers it. */
export function show(discs, color, opacity, panels, scale) {
    const board = document.getElementById("board");
    layer ??= document.createElement("canvas");
    // The first option keeps the pixels away from the software renderer. The second shows them without waiting for a frame.
    context ??= layer.getContext("2d", { willReadFrequently: true, desynchronized: true });
    if (!context) return;
    if (!layer.isConnected) board.after(layer);
    const { left, top, width, height } = board.getBoundingClientRect();
    const place = `left: ${left}px; top: ${top}px; width: ${width}px; height: ${height}px`;
    layer.style.cssText = `position: fixed; ${place}; pointer-events: none; opacity: ${opacity}`;
    if (layer.width !== board.width || layer.height !== board.height) {
        [layer.width, layer.height] = [board.width, board.height];
    }
    context.setTransform(scale, 0, 0, scale, 0, 0);
    context.clearRect(0, 0, width, height);
    Object.assign(context, { strokeStyle: color, lineCap: "round", lineJoin: "round" });
    shown = { left, top, end: discs.slice(-3), panels: panels.slice() };
    paint(discs);
    addEventListener("pointerrawupdate", follow, { capture: true });
}

export function hide() {
    stopFollowing();
    layer?.remove();
}

/** Only the next frame knows whether the stroke goes on after a pointer has come or gone. */
function track({ type, pointerId }) {
    if (type === "pointerdown") pressed.add(pointerId);
    else pressed.delete(pointerId);
    stopFollowing();
}

function stopFollowing() {
    removeEventListener("pointerrawupdate", follow, { capture: true });
}

/** Extends the stroke to the pointer until the next frame paints it again. A second pointer could be a resting hand. */
function follow({ pointerId, clientX, clientY }) {
    if (pressed.size > 1 || !pressed.has(pointerId)) return;
    const from = shown.end;
    shown.end = [clientX - shown.left, clientY - shown.top, from[2]];
    paint([...from, ...shown.end]);
}

/** Draws one path for each run of discs with the same radius, and erases what lies beneath the panels. */
function paint(discs) {
    for (let at = 0; at < discs.length; ) {
        const [radius, from] = [discs[at + 2], Math.max(at - 3, 0)];
        context.beginPath();
        // Browsers skip a line without a length, so a dot needs a little.
        context.moveTo(discs[from] + 0.01, discs[from + 1]);
        do context.lineTo(discs[at], discs[at + 1]);
        while (discs[(at += 3) + 2] === radius);
        context.lineWidth = Math.max(2 * radius, WIDTH_MIN_PX);
        context.stroke();
    }
    for (let at = 0; at < shown.panels.length; at += 4) context.clearRect(...shown.panels.subarray(at, at + 4));
}
