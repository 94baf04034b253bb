//! A page for `tests/browser/store.test.mjs`. It runs the story that `?story=NAME` selects and shows the results in its
//! root element's attributes.
//!
//! It contains no app, so it loads quickly: the tests open it about a hundred times.

#![allow(missing_docs)]
#![allow(clippy::unwrap_used)]

#[cfg(target_arch = "wasm32")]
#[path = "../library/rooms/mod.rs"]
mod rooms;
#[cfg(target_arch = "wasm32")]
mod show;
#[cfg(target_arch = "wasm32")]
mod stores;

#[cfg(target_arch = "wasm32")]
fn main() {
    console_error_panic_hook::set_once();
    wasm_bindgen_futures::spawn_local(async {
        let query = web_sys::window().unwrap().location().search().unwrap();
        stores::run(query.trim_start_matches("?story=")).await;
        show::show("done", "yes");
    });
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!("this example runs only in browsers: see tests/browser");
}
