// Checks for the browser features that the app needs and says what to do if one is missing.

const TEXTURE_PX_MAX = largestTexture();
const OTHER = "Open this link in a current version of Chrome, Edge or Firefox, or on another device.";

/** Returns the failure to show if the browser lacks a feature that the app can't run without, or `null` otherwise. */
export function lacking(title) {
    if (!hasWebAssembly()) {
        return {
            reason: "no-webassembly",
            title: `${title} can't run in this browser`,
            text: "It needs WebAssembly, which this browser doesn't support or has turned off.",
            advice: [
                "Update the browser.",
                "On an iPhone or iPad in Lockdown Mode, turn that off for this page.",
                OTHER,
            ],
            error: "WebAssembly is missing",
        };
    }
    if (TEXTURE_PX_MAX === 0) {
        return {
            reason: "no-webgl",
            title: `${title} can't draw in this browser`,
            text: "It needs WebGL 2, which this browser doesn't support or has turned off.",
            advice: [
                "Turn on hardware acceleration (or “graphics acceleration”) in the browser's settings, then restart it.",
                "Update the browser and the graphics driver.",
                OTHER,
            ],
            error: "no WebGL 2 context",
        };
    }
    return null;
}

/** Returns whether the browser supports WebRTC. Without it, the app depends on a server's relay. */
export function canConnect() {
    try {
        new RTCPeerConnection().close();
        return true;
    } catch (_) {
        return false;
    }
}

/** Bevy stops if its canvas is larger than a texture can be. Browsers that resist fingerprinting allow only small ones. */
export function limitCanvas(canvas) {
    canvas.style.maxWidth = canvas.style.maxHeight = `${Math.floor((TEXTURE_PX_MAX - 1) / devicePixelRatio)}px`;
    matchMedia(`(resolution: ${devicePixelRatio}dppx)`).addEventListener("change", () => limitCanvas(canvas), { once: true });
}

/**
 * Browsers that resist fingerprinting make up `devicePixelRatio`, but still measure elements in real pixels. Bevy uses
 * both, so it would draw everything too large and away from the pointer. This makes the measurements fit the ratio.
 */
export function reconcilePixelSizes() {
    const [entries, name] = [ResizeObserverEntry.prototype, "devicePixelContentBoxSize"];
    const measure = Object.getOwnPropertyDescriptor(entries, name)?.get;
    if (!measure) return;
    Object.defineProperty(entries, name, {
        get() {
            const [measured, { width, height }] = [measure.call(this), this.contentRect];
            const [inlineSize, blockSize] = [width, height].map((side) => Math.round(side * devicePixelRatio));
            return Math.abs(measured[0].inlineSize - inlineSize) <= 1 ? measured : [{ inlineSize, blockSize }];
        },
    });
}

function hasWebAssembly() {
    return typeof WebAssembly === "object" && typeof WebAssembly.instantiateStreaming === "function";
}

/** Returns zero without WebGL 2. Tries a separate canvas: the app's canvas must not have a context yet. */
function largestTexture() {
    const context = document.createElement("canvas").getContext("webgl2");
    const side = context?.getParameter(context.MAX_TEXTURE_SIZE) ?? 0;
    // Browsers limit the number of contexts, so this one is released.
    context?.getExtension("WEBGL_lose_context")?.loseContext();
    return side;
}
