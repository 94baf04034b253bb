// Runs in a page: a drawing made by Excalidraw, and what Excalidraw makes of other files.

import { convertToExcalidrawElements, exportToBlob, loadFromBlob, serializeAsJSON } from "@excalidraw/excalidraw";

/** Its letters resemble those of the whiteboard. */
const FONT = 6;
const PLAIN = { roughness: 0, strokeWidth: 2 };
const FILLED = { ...PLAIN, fillStyle: "solid" };
const STROKE = Array.from({ length: 60 }, (_, index) => [index * 3.4, 30 + 30 * Math.sin(index / 5)]);
/** A quarter of what is left is green, and the rest is blue. */
const CROP = { x: 24, y: 16, width: 32, height: 24, naturalWidth: 64, naturalHeight: 64 };

const FILES = { photo: { id: "photo", mimeType: "image/png", dataURL: photo(), created: 1 } };

/** Returns a picture that is green on the left and blue on the right. */
function photo() {
    const canvas = Object.assign(document.createElement("canvas"), { width: 64, height: 64 });
    for (const [left, fillStyle] of [[0, "#20c020"], [32, "#2020e0"]]) {
        Object.assign(canvas.getContext("2d"), { fillStyle }).fillRect(left, 0, 32, 64);
    }
    return canvas.toDataURL();
}

function drawing() {
    const elements = convertToExcalidrawElements([
        { type: "rectangle", id: "box", width: 160, height: 100, backgroundColor: "#a5d8ff", roundness: { type: 3 }, ...FILLED },
        { type: "ellipse", x: 200, width: 160, height: 100, strokeStyle: "dashed", strokeColor: "#e03131", ...PLAIN },
        { type: "diamond", x: 400, width: 160, height: 100, angle: 0.5, opacity: 50, backgroundColor: "#b2f2bb", ...FILLED },
        { type: "rectangle", y: 150, width: 200, height: 120, label: { text: "Two lines inside a shape", fontFamily: FONT }, ...PLAIN },
        { type: "text", x: 250, y: 180, text: "Free text\nin two lines", fontSize: 28, fontFamily: FONT, ...PLAIN },
        { type: "arrow", x: 450, y: 150, width: 120, height: 80, link: "https://example.org", customData: { a: [1] }, ...PLAIN },
        { type: "line", x: 450, y: 250, width: 120, height: 20, strokeStyle: "dotted", ...PLAIN },
        { type: "arrow", y: 320, width: 300, height: 50, points: [[0, 0], [120, 50], [300, 0]], ...PLAIN },
        { type: "rectangle", id: "under", y: 420, width: 120, height: 100, backgroundColor: "#ff4040", ...FILLED },
        { type: "image", x: 30, y: 450, width: 160, height: 110, fileId: "photo", status: "saved" },
        { type: "ellipse", id: "over", x: 130, y: 470, width: 110, height: 70, strokeColor: "transparent", backgroundColor: "#ffe020", ...FILLED },
        { type: "arrow", x: 245, y: 505, width: 190, height: 0, start: { id: "over" }, label: { text: "yes", fontFamily: FONT }, ...PLAIN },
        { type: "arrow", x: 260, y: 430, width: 160, height: 0, startArrowhead: "arrow", endArrowhead: null, strokeWidth: 4, roughness: 0 },
        { type: "arrow", x: 260, y: 550, width: 160, height: 0, startArrowhead: "arrow", strokeColor: "#1971c2", ...PLAIN },
        { type: "line", x: 460, y: 430, width: 100, height: 120, points: [[0, 0], [100, 30], [40, 120], [0, 0]], ...PLAIN },
        { type: "arrow", y: 600, width: 250, height: 100, points: [[0, 0], [250, 0], [250, 100], [0, 100]], roundness: { type: 2 }, ...PLAIN },
        { type: "arrow", x: 320, y: 600, width: 240, height: 110, points: [[0, 0], [120, 0], [120, 110], [240, 110]], elbowed: true, ...PLAIN },
        { type: "image", x: 620, width: 160, height: 120, fileId: "photo", status: "saved", crop: CROP },
        { type: "image", x: 620, y: 150, width: 160, height: 100, fileId: "photo", status: "saved", scale: [-1, 1] },
        { type: "text", x: 610, y: 330, text: "Rotated text", fontSize: 28, angle: 1, fontFamily: FONT, ...PLAIN },
        { type: "diamond", id: "framed", x: 630, y: 530, width: 140, height: 140, roundness: { type: 2 }, ...PLAIN },
        { type: "frame", x: 600, y: 490, width: 200, height: 250, name: "A plan", children: ["framed"] },
    ].map((element) => ({ x: 0, y: 0, ...element })));
    const pen = { type: "freedraw", id: "pen", x: 350, y: 320, width: 200, height: 60, angle: 0.2, points: STROKE };
    const pressures = { pressures: [], simulatePressure: false };
    return [...elements, { ...elements[1], strokeStyle: "solid", ...pen, ...pressures }];
}

async function picture(elements, files, withScene = false) {
    const appState = { exportBackground: true, viewBackgroundColor: "#ffffff", exportEmbedScene: withScene };
    const getDimensions = (width, height) => ({ width: width * 2, height: height * 2, scale: 2 });
    const blob = await exportToBlob({ elements, appState, files, exportPadding: 10, getDimensions });
    return toBase64(await blob.arrayBuffer());
}

function toBase64(bytes) {
    return btoa(Array.from(new Uint8Array(bytes), (byte) => String.fromCharCode(byte)).join(""));
}

function fromBase64(text) {
    return Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
}

/** Returns a drawing with its picture, and another picture that contains the drawing. */
async function draw() {
    const elements = drawing();
    const file = serializeAsJSON(elements, { viewBackgroundColor: "#ffffff" }, FILES, "local");
    return { file, picture: await picture(elements, FILES), withScene: await picture(elements, FILES, true) };
}

/** Opens a file. Returns its elements and their picture. */
async function open(file, name, type) {
    const { elements, files } = await loadFromBlob(new File([fromBase64(file)], name, { type }), null, null);
    return { elements, picture: await picture(elements, files) };
}

/** Returns the channels of a part of an image, scaled to this size. */
function channelsOf(image, [x, y, width, height], columns, rows) {
    const canvas = new OffscreenCanvas(columns, rows).getContext("2d", { willReadFrequently: true });
    canvas.imageSmoothingQuality = "high";
    canvas.drawImage(image, x, y, width, height, 0, 0, columns, rows);
    return canvas.getImageData(0, 0, columns, rows).data;
}

/** Returns how much ink each pixel has, and by how much each channel exceeds the next one, which tells colours apart. */
function tonesOf(data) {
    return Array.from({ length: data.length / 4 }, (_, index) => {
        const [red, green, blue] = [0, 1, 2].map((channel) => data[4 * index + channel] / 255);
        return { ink: 1 - Math.min(red, green, blue), red: red - green, green: green - blue, blue: blue - red };
    });
}

/** Returns the indices of the pixels that aren't almost white. */
function inkedPixels(image) {
    const [data, inked] = [channelsOf(image, [0, 0, image.width, image.height], image.width, image.height), []];
    for (let at = 0; at < data.length; at += 4) {
        if (Math.min(data[at], data[at + 1], data[at + 2]) < 0.9 * 255) inked.push(at / 4);
    }
    return inked;
}

/** Returns a picture in which all ink is black, so that pale lines, such as those of frames, count too. */
function silhouette({ width, height }, inked) {
    const pixels = new ImageData(width, height);
    pixels.data.fill(255);
    for (const index of inked) pixels.data.fill(0, 4 * index, 4 * index + 3);
    return createImageBitmap(pixels);
}

/** Returns the ink and the colour in each square of a picture without its margins. */
async function ink(png, columns, rows) {
    const image = await createImageBitmap(new Blob([fromBase64(png)]));
    const inked = inkedPixels(image);
    const bounds = (positions) => positions.reduce(([low, high], at) => [Math.min(low, at), Math.max(high, at + 1)], [Infinity, 0]);
    const [left, right] = bounds(inked.map((index) => index % image.width));
    const [top, bottom] = bounds(inked.map((index) => Math.floor(index / image.width)));
    const squaresOf = (image) => tonesOf(channelsOf(image, [left, top, right - left, bottom - top], columns, rows));
    const black = squaresOf(await silhouette(image, inked));
    return squaresOf(image).map((square, index) => ({ ...square, silhouette: black[index].ink }));
}

/** Returns how the browser shows an SVG file, at twice its size. */
async function render(svg) {
    const image = Object.assign(new Image(), { src: `data:image/svg+xml;base64,${svg}` });
    await image.decode();
    const canvas = new OffscreenCanvas(2 * image.width, 2 * image.height);
    canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
    return toBase64(await (await canvas.convertToBlob()).arrayBuffer());
}

/**
 * Returns a file with labelled shapes, whose lines Excalidraw has broken.
 * @param {any[]} shapes
 * @returns {Promise<string>}
 */
async function label(shapes) {
    // A picture loads the fonts. Excalidraw would keep the widths that it has measured without them, so the size differs.
    const texts = shapes.map(({ label }) => ({ ...label, type: "text", x: 0, y: 0, fontSize: 7 }));
    await picture(convertToExcalidrawElements(texts), {});
    return serializeAsJSON(convertToExcalidrawElements(shapes), {}, {}, "local");
}

window.excalidraw = { draw, open, ink, render, label };
