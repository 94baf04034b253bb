//! The converter as a module for a page's worker. Natively, it converts its standard input.

fn main() {
    #[cfg(not(target_arch = "wasm32"))]
    bevy_quorum_pdf_pages::serve().expect("the standard input and output are open");
}

/// See [`bevy_quorum_pdf_pages::answer`].
#[cfg(target_arch = "wasm32")]
#[wasm_bindgen::prelude::wasm_bindgen]
pub fn answer(file: Vec<u8>) -> String {
    bevy_quorum_pdf_pages::answer(file)
}
