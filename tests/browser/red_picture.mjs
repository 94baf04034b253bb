// A picture that is easy to find on the screen.

import { showsRed, until } from "./lab.mjs";

/** A red picture of 300 by 200 pixels, as a PNG file in base64. */
export const RED = "iVBORw0KGgoAAAANSUhEUgAAASwAAADIAQMAAABoEU4WAAAABlBMVEX/AAD/AAD/OybuAAAAHklEQVR42u3BMQEAAADCoPVPbQdvoAAAAAAAAADgNx54AAG94zQeAAAAAElFTkSuQmCC";

/** High enough for a picture between the panels of a phone. */
export const PHONE = { viewport: { width: 480, height: 720 } };

/** Waits for the picture's file, and looks at everything on the board. */
export async function seesPicture(board) {
    await board.wait("the picture's file", (status) => status.blobs.held === 1 && status.blobs.wanted === 0);
    await board.page.focus("#board");
    await board.page.keyboard.down("Shift");
    await board.page.keyboard.press("Digit1");
    await board.page.keyboard.up("Shift");
    await until("the picture", () => showsRed(board.page));
}
