// Runs in a page before its own scripts. Records when the middle of a canvas changes, and what the frames cost.

(() => {
    const [WIDTH, HEIGHT] = [400, 200];
    /** The picture is complete once it hasn't changed for this long. Excalidraw waits 300 ms before it sharpens a zoom. */
    const QUIET_MS = 600;
    const copy = new OffscreenCanvas(WIDTH, HEIGHT).getContext("2d", { willReadFrequently: true });
    const [pictures, drawn] = [new WeakMap(), new Set()];
    const empty = () => ({ changes: [], frames: [], sent: 0 });
    let [step, calls, triangles, isOnCanvas] = [empty(), 0, 0, true];

    function before({ prototype }, name, action) {
        const original = prototype[name];
        prototype[name] = function (...values) {
            action(this, ...values);
            return original.apply(this, values);
        };
    }

    /** Returns pixels from the middle of a canvas. This waits until the browser has really drawn them. */
    function read(context, width, height) {
        const [left, top] = [(context.canvas.width - width) >> 1, (context.canvas.height - height) >> 1];
        if (context instanceof CanvasRenderingContext2D) {
            // Reading the canvas itself would make the browser stop accelerating it.
            copy.clearRect(0, 0, width, height);
            copy.drawImage(context.canvas, left, top, width, height, 0, 0, width, height);
            return new Uint32Array(copy.getImageData(0, 0, width, height).data.buffer);
        }
        const [pixels, bound] = [new Uint8Array(4 * width * height), context.getParameter(context.READ_FRAMEBUFFER_BINDING)];
        context.bindFramebuffer(context.READ_FRAMEBUFFER, null);
        context.readPixels(left, top, width, height, context.RGBA, context.UNSIGNED_BYTE, pixels);
        context.bindFramebuffer(context.READ_FRAMEBUFFER, bound);
        return new Uint32Array(pixels.buffer);
    }

    /** Looks at a canvas once the script that draws on it has returned. */
    function lookSoon(context) {
        if (!context.canvas.isConnected || drawn.has(context)) return;
        drawn.add(context);
        queueMicrotask(() => {
            drawn.delete(context);
            read(context, 1, 1);
            const [now, picture, last] = [performance.now(), read(context, WIDTH, HEIGHT), pictures.get(context)];
            pictures.set(context, picture);
            if (picture.some((pixel, index) => pixel !== (last?.[index] ?? 0))) step.changes.push(now);
        });
    }

    function count(context, corners, instances = 1) {
        calls += 1;
        triangles += (corners / 3) * instances;
        if (isOnCanvas) lookSoon(context);
    }

    // A frame may draw only on textures. Reading the canvas would then return an empty picture.
    before(WebGL2RenderingContext, "bindFramebuffer", (gl, target, buffer) => {
        if (target !== gl.READ_FRAMEBUFFER) isOnCanvas = !buffer;
    });
    for (const name of ["clearRect", "fillRect"]) before(CanvasRenderingContext2D, name, lookSoon);
    for (const kind of ["", "Instanced"]) {
        before(WebGL2RenderingContext, `drawArrays${kind}`, (gl, _mode, _first, corners, times) => count(gl, corners, times));
        before(WebGL2RenderingContext, `drawElements${kind}`, (gl, _mode, corners, _type, _at, times) => count(gl, corners, times));
    }
    before(RTCDataChannel, "send", (_, data) => (step.sent += data.byteLength));
    // The clock starts when the browser receives the input, because pages may listen to different events.
    for (const type of ["wheel", "pointermove"]) {
        addEventListener(type, (event) => (step.input ??= event.timeStamp), { capture: true });
    }

    const request = window.requestAnimationFrame.bind(window);
    window.requestAnimationFrame = (draw) => request((time) => {
        const began = performance.now();
        [calls, triangles] = [0, 0];
        console.timeStamp(`begin ${began}`);
        draw(time);
        console.timeStamp(`end ${began}`);
        if (drawn.size > 0 || calls > 0) step.frames.push({ began, ms: performance.now() - began, calls, triangles });
    });

    /** Waits until the picture is complete. Returns what has happened since the last call. */
    window.finishStep = async () => {
        let seen;
        do {
            seen = step.changes.length;
            await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
            await new Promise(request);
        } while (seen < step.changes.length);
        const { input, changes, frames, sent } = step;
        step = empty();
        return { changes: changes.map((time) => time - input).filter((time) => time > 0), frames, sent };
    };
})();
