// Finds the whiteboard's controls by name. `examples/whiteboard/panels/controls.rs` publishes them.

import { settle, until } from "./lab.mjs";

/** Waits until a control is there and has stopped moving. Returns its centre. Of several, it takes the last. */
export async function locate(page, name) {
    const published = () => page.evaluate(() => document.documentElement.dataset.controls ?? "{}");
    const find = async () => JSON.parse(await published()).targets?.findLast(([other]) => other === name)?.[1];
    const rests = async () => {
        const before = await find();
        await settle(page);
        return String(before) === String(await find()) && before;
    };
    const [x, y] = await until(`the control "${name}"`, rests, published);
    // A canvas that has reached its largest size doesn't fill the window.
    const { left, top } = await page.$eval("#board", (board) => board.getBoundingClientRect().toJSON());
    return [left + x, top + y];
}

/** Clicks a control. It doesn't wait afterwards, because the click may load another page. */
export async function click(page, name) {
    await page.mouse.click(...(await locate(page, name)));
}
