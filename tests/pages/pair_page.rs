//! A page for `tests/browser/pair.test.mjs`: a game for two.

#![allow(missing_docs)]
#![allow(clippy::unwrap_used)]

#[cfg(target_arch = "wasm32")]
#[path = "../library/docs/snippets.rs"]
#[rustfmt::skip]
mod snippets;
#[cfg(target_arch = "wasm32")]
mod pair;
#[cfg(target_arch = "wasm32")]
mod show;

#[cfg(target_arch = "wasm32")]
fn main() {
    console_error_panic_hook::set_once();
    pair::play();
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!("this example runs only in browsers: see tests/browser");
}
