// Compares a page with the picture that its board saves. `examples/whiteboard/tests/support/likeness.rs` explains the numbers.

/** Returns the number of pixels that have no counterpart in the other picture. `saved` is a PNG file. */
export async function differences(page, saved) {
    return page.evaluate(compare, await page.screenshot({ encoding: "base64" }), saved.toString("base64"));
}

/** Runs in the page, which can decode pictures. */
async function compare(screenshot, saved) {
    const [FREE, TOLERANCE, NEAR] = [[260, 80, 1010, 590], 56, [0, -1, 1, -2, 2]];
    const drawing = async (base64, scale, part = []) => {
        const bytes = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
        const picture = await createImageBitmap(new Blob([bytes]), ...part);
        const [width, height] = [picture.width, picture.height].map((side) => Math.floor(side / scale));
        const context = new OffscreenCanvas(picture.width, picture.height).getContext("2d", { willReadFrequently: true });
        context.drawImage(picture, 0, 0);
        const { data, width: row } = context.getImageData(0, 0, picture.width, picture.height);
        const at = (x, y, channel) =>
            x < 0 || y < 0 || x >= width || y >= height ? 255 : data[4 * scale * (y * row + x) + channel];
        const each = (visit) => {
            for (let y = 0; y < height; y++) for (let x = 0; x < width; x++) visit(x, y);
        };
        let [left, top] = [width, height];
        each((x, y) => {
            const isInk = Math.min(at(x, y, 0), at(x, y, 1), at(x, y, 2)) < 255 - TOLERANCE;
            if (isInk) [left, top] = [Math.min(left, x), Math.min(top, y)];
        });
        return { at, each, left, top };
    };
    const missing = (one, other) => {
        const [across, down] = [other.left - one.left, other.top - one.top];
        const hasNear = (x, y, channel, value) => {
            if (Math.abs(other.at(x, y, channel) - value) <= TOLERANCE) return true;
            const near = NEAR.flatMap((dx) => NEAR.map((dy) => other.at(x + dx, y + dy, channel)));
            return Math.min(...near) <= value + TOLERANCE && Math.max(...near) >= value - TOLERANCE;
        };
        let count = 0;
        one.each((x, y) => {
            count += ![0, 1, 2].every((channel) => hasNear(x + across, y + down, channel, one.at(x, y, channel)));
        });
        return count;
    };
    const [seen, expected] = [await drawing(screenshot, 1, FREE), await drawing(saved, 2)];
    return missing(seen, expected) + missing(expected, seen);
}
