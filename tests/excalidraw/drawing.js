// Runs in a page: a drawing made by Excalidraw, and what Excalidraw makes of other files.

import { convertToExcalidrawElements, exportToBlob, loadFromBlob, serializeAsJSON } from "@excalidraw/excalidraw";

/** Its letters resemble those of the whiteboard. */
const FONT = 6;
const PLAIN = { roughness: 0, strokeWidth: 2 };
const FILLED = { ...PLAIN, fillStyle: "solid" };
const STROKE = Array.from({ length: 60 }, (_, index) => [index * 3.4, 30 + 30 * Math.sin(index / 5)]);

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

/** Opens a file. Returns its elements' types and their picture. */
async function open(file, name, type) {
    const { elements, files } = await loadFromBlob(new File([fromBase64(file)], name, { type }), null, null);
    return { types: elements.map(({ type }) => type), picture: await picture(elements, files) };
}

/** Returns how much ink each pixel has, and by how much each channel exceeds the next one, which tells colours apart. */
function pixelsOf(image, [x, y, width, height], columns, rows) {
    const canvas = new OffscreenCanvas(columns, rows).getContext("2d");
    canvas.imageSmoothingQuality = "high";
    canvas.drawImage(image, x, y, width, height, 0, 0, columns, rows);
    const { data } = canvas.getImageData(0, 0, columns, rows);
    return Array.from({ length: columns * rows }, (_, index) => {
        const [red, green, blue] = [0, 1, 2].map((channel) => data[4 * index + channel] / 255);
        return { ink: 1 - Math.min(red, green, blue), red: red - green, green: green - blue, blue: blue - red };
    });
}

/** Returns the ink and the colour in each square of a picture without its margins. */
async function ink(png, columns, rows) {
    const image = await createImageBitmap(new Blob([fromBase64(png)]));
    const pixels = pixelsOf(image, [0, 0, image.width, image.height], image.width, image.height);
    const inked = pixels.flatMap(({ ink }, index) => (ink > 0.1 ? [index] : []));
    const bounds = (positions) => positions.reduce(([low, high], at) => [Math.min(low, at), Math.max(high, at + 1)], [Infinity, 0]);
    const [left, right] = bounds(inked.map((index) => index % image.width));
    const [top, bottom] = bounds(inked.map((index) => Math.floor(index / image.width)));
    return pixelsOf(image, [left, top, right - left, bottom - top], columns, rows);
}

/** Returns how the browser shows an SVG file, at twice its size. */
async function render(svg) {
    const image = Object.assign(new Image(), { src: `data:image/svg+xml;base64,${svg}` });
    await image.decode();
    const canvas = new OffscreenCanvas(2 * image.width, 2 * image.height);
    canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
    return toBase64(await (await canvas.convertToBlob()).arrayBuffer());
}

window.excalidraw = { draw, open, ink, render };
