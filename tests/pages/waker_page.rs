//! A page for `tests/browser/waker.test.mjs`: an app that sleeps until its waker is called.

#![allow(missing_docs)]
#![allow(clippy::unwrap_used)]

#[cfg(target_arch = "wasm32")]
mod show;
#[cfg(target_arch = "wasm32")]
mod waker;

#[cfg(target_arch = "wasm32")]
fn main() {
    console_error_panic_hook::set_once();
    waker::wake_in_every_frame();
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!("this example runs only in browsers: see tests/browser");
}
