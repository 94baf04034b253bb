//! The reader as a module for a page's worker. The native whiteboard contains the reader itself.

fn main() {}

#[cfg(target_arch = "wasm32")]
#[global_allocator]
static ALLOCATOR: cap::Cap<std::alloc::System> =
    cap::Cap::new(std::alloc::System, bevy_quorum_pdf_pages::MEMORY_BYTES_MAX);

/// Returns the encoded answer to an encoded request.
#[cfg(target_arch = "wasm32")]
#[wasm_bindgen::prelude::wasm_bindgen]
pub fn answer(request: &[u8]) -> Option<Vec<u8>> {
    use bevy_quorum_pdf_pages::{Reader, messages};
    use std::cell::RefCell;

    thread_local! {
        static READER: RefCell<Reader> = RefCell::default();
    }
    let request = messages::decode(request)?;
    Some(READER.with_borrow_mut(|reader| messages::encode(&reader.answer(request))))
}
