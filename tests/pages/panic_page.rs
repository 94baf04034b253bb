//! A page for `tests/browser/panic.test.mjs`: the handler of one of its commands panics.

#![allow(missing_docs)]
#![allow(clippy::unwrap_used)]

#[cfg(target_arch = "wasm32")]
mod panics;
#[cfg(target_arch = "wasm32")]
mod show;

#[cfg(target_arch = "wasm32")]
fn main() {
    console_error_panic_hook::set_once();
    panics::count();
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!("this example runs only in browsers: see tests/browser");
}
