// Decodes and converts pictures for `browser.rs`, which has already checked their sizes.

/** Answers a request in a worker, because browsers do much of this work on the calling thread. */
export async function run(bytes, output, sideMax, quality) {
    // The bytes are a view of the module's memory, so they must be copied before the first `await`.
    const request = { file: new Blob([bytes]), isJpeg: bytes[0] === 0xff, output, sideMax, quality };
    const { error, picture } = await inWorker(answer, request).catch(() => answer(request));
    if (error) throw error;
    return picture;
}

/** Draws an SVG file. Only an image element can, and it runs no scripts and loads nothing from outside. */
export async function drawSvg(bytes, output, width, height) {
    const [reader, image] = [new FileReader(), new Image()];
    // With a blob's address, some pictures would taint the canvas.
    reader.readAsDataURL(new Blob([bytes], { type: "image/svg+xml" }));
    await new Promise((resolve) => (reader.onloadend = resolve));
    image.src = String(reader.result);
    await image.decode().catch(() => Promise.reject("damaged"));
    const context = new OffscreenCanvas(width, height).getContext("2d", { willReadFrequently: true });
    context.drawImage(image, 0, 0, width, height);
    if (output === "bitmap") return createImageBitmap(context.canvas, { premultiplyAlpha: "none" });
    return { width, height, bytes: context.getImageData(0, 0, width, height).data.buffer };
}

/**
 * Returns a bitmap at half its size, a quarter, and so on. The list ends early if the browser can't resize.
 * @param {ImageBitmap} bitmap
 * @returns {Promise<ImageBitmap[]>}
 */
export async function mipmaps(bitmap) {
    const { picture } = await inWorker(halves, bitmap).catch(() => halves(bitmap));
    return picture;
}

/** @param {ImageBitmap} bitmap */
async function halves(bitmap) {
    const levels = [];
    for (let last = bitmap; last.width > 1 && last.height > 1; ) {
        const size = { resizeWidth: last.width >> 1, resizeHeight: last.height >> 1 };
        const half = await createImageBitmap(last, { ...size, premultiplyAlpha: "none" }).catch(() => null);
        if (half?.width !== size.resizeWidth) break;
        levels.push(half);
        last = half;
    }
    return { picture: levels };
}

/** Fails if the page may not start workers. The script isn't fetched, because the page's server may be gone. */
async function inWorker(work, request) {
    const script = `onmessage = async ({ data }) => {
        const reply = await (${work})(data);
        postMessage(reply, reply.picture ? [reply.picture.bytes ?? reply.picture].flat() : []);
    };
    onunhandledrejection = ({ reason }) => reportError(reason);`;
    const address = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
    let worker;
    try {
        worker = new Worker(address);
        return await new Promise((resolve, reject) => {
            worker.onmessage = ({ data }) => resolve(data);
            worker.onerror = worker.onmessageerror = (event) => {
                event.preventDefault();
                reject(event);
            };
            worker.postMessage(request);
        });
    } finally {
        worker?.terminate();
        URL.revokeObjectURL(address);
    }
}

/** `output` is "bitmap", "pixels" or a media type. Workers receive this function's text, so it can't call others. */
async function answer({ file, isJpeg, output, sideMax, quality }) {
    const canvas = (width, height) => new OffscreenCanvas(width, height).getContext("2d", { willReadFrequently: true });
    // To prevent fingerprinting, some browsers add invisible noise, which is harmless. Others replace every pixel.
    const isScrambled = () => {
        const [probe, color, noiseMax] = [canvas(4, 4), [40, 120, 200, 255], 16];
        probe.fillStyle = `rgb(${color.slice(0, 3)})`;
        probe.fillRect(0, 0, 4, 4);
        return probe.getImageData(0, 0, 4, 4).data.some((value, at) => Math.abs(value - color[at % 4]) > noiseMax);
    };
    // The native program ignores colour profiles, and everybody should see the same colours.
    const options = { colorSpaceConversion: "none", premultiplyAlpha: output === "bitmap" ? "none" : "default" };
    // Firefox's `createImageBitmap` blocks the page even from a worker. Its `ImageDecoder` doesn't, but needs https.
    // In Chromium, a photo would lose its orientation this way.
    const decodePhoto = async () => {
        const decoder = new ImageDecoder({ ...options, type: "image/jpeg", data: await file.arrayBuffer() });
        const { image } = await decoder.decode().finally(() => decoder.close());
        return createImageBitmap(image, options).finally(() => image.close());
    };
    const photo = isJpeg && navigator.userAgent.includes("Firefox/") && (await decodePhoto().catch(() => null));
    const bitmap = photo || (await createImageBitmap(file, options).catch(() => null));
    if (!bitmap) return { error: "damaged" };
    const side = Math.max(bitmap.width, bitmap.height);
    if (output === "bitmap" && side <= sideMax) return { picture: bitmap };
    const scaled = (length) => Math.max(1, Math.floor((length * Math.min(side, sideMax)) / side));
    const [width, height] = [scaled(bitmap.width), scaled(bitmap.height)];
    try {
        if (output === "bitmap") {
            return { picture: await createImageBitmap(bitmap, { ...options, resizeWidth: width, resizeHeight: height }) };
        }
        if (isScrambled()) return { error: "scrambled" };
        const context = canvas(width, height);
        context.imageSmoothingQuality = "high";
        context.drawImage(bitmap, 0, 0, width, height);
        const encode = async () => (await context.canvas.convertToBlob({ type: output, quality })).arrayBuffer();
        const bytes = output === "pixels" ? context.getImageData(0, 0, width, height).data.buffer : await encode();
        return { picture: { width, height, bytes } };
    } catch (error) {
        return { error: String(error) };
    } finally {
        bitmap.close();
    }
}
