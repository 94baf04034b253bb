//! A tester on a page. The page's script asks for consent, takes notes and uploads, because a panic ends all Rust code.

use super::Tester;
use bevy::prelude::*;
use bevy_quorum::{inspect::playtest_token, page};
use wasm_bindgen::prelude::*;

#[wasm_bindgen(js_namespace = quorumTester)]
extern "C" {
    /// Fails on pages that aren't a playtest's.
    #[wasm_bindgen(catch)]
    fn begin(token: Option<&str>) -> Result<(), JsValue>;
    #[wasm_bindgen(js_name = addFile)]
    fn add_file() -> usize;
    fn append(file: usize, bytes: &[u8]) -> bool;
    fn report(kind: &str, text: &str);
}

pub fn start(app: &mut App) {
    let token = page::link().and_then(|link| Some(playtest_token(&link.parse().ok()?)));
    match begin(token.as_deref()) {
        Ok(()) if token.is_some() => Tester(Uploads.into()).add_to(app),
        Ok(()) => page::ask_for_link(),
        Err(_) => {}
    }
}

pub struct Uploads;

impl Uploads {
    pub fn add_file(&self) -> usize {
        add_file()
    }

    pub fn append(&self, file: usize, bytes: &[u8]) -> bool {
        append(file, bytes)
    }

    pub fn report(&self, kind: &str, text: &str) {
        report(kind, text);
    }
}
