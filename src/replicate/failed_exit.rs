//! Tells the player when an app ends with an error. Otherwise, its page would only freeze.

use bevy_app::AppExit;
use bevy_ecs::prelude::*;
use wasm_bindgen::prelude::*;

#[wasm_bindgen(js_namespace = quorumPage)]
extern "C" {
    /// Fails on pages that `cargo quorum` hasn't built.
    #[wasm_bindgen(catch)]
    fn fail(title: &str, text: &str, detail: &str) -> Result<(), JsValue>;
}

pub(super) fn show(mut exits: MessageReader<AppExit>) {
    if let Some(AppExit::Error(code)) = exits.read().find(|exit| exit.is_error()) {
        let _ = fail(
            "The app has stopped",
            "Reload the page to continue.",
            &format!("the app has ended with error {code}"),
        );
    }
}
