// Paints the stroke under the pen for `pen.rs`. Lengths are in CSS pixels.

/** Thinner lines are hard to see from afar. */
const WIDTH_MIN_PX = 1;

let layer;

/** `discs` has three numbers for each disc of the stroke, and `panels` four for each rectangle that covers it. */
export function show(discs, color, opacity, panels, scale) {
    const board = document.getElementById("board");
    layer ??= document.createElement("canvas");
    if (!layer.isConnected) board.after(layer);
    const { left, top, width, height } = board.getBoundingClientRect();
    const place = `left: ${left}px; top: ${top}px; width: ${width}px; height: ${height}px`;
    layer.style.cssText = `position: fixed; ${place}; pointer-events: none; opacity: ${opacity}`;
    if (layer.width !== board.width || layer.height !== board.height) {
        [layer.width, layer.height] = [board.width, board.height];
    }
    // Keeps the pixels away from the software renderer.
    const context = layer.getContext("2d", { willReadFrequently: true });
    if (!context) return;
    context.setTransform(scale, 0, 0, scale, 0, 0);
    context.clearRect(0, 0, width, height);
    Object.assign(context, { strokeStyle: color, lineCap: "round", lineJoin: "round" });
    trace(context, discs);
    for (let at = 0; at < panels.length; at += 4) context.clearRect(...panels.subarray(at, at + 4));
}

export function hide() {
    layer?.remove();
}

/** Draws one path for each run of discs with the same radius. */
function trace(context, discs) {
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
}
