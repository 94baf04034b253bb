//! Fetches fonts from the page's site when a text needs them. The browser gets all fonts, too, so that a text looks the
//! same while it is written as it does afterwards.

use crate::{
    drawing::{
        fonts::{Face, File},
        letters::Font,
    },
    platform::browser::{address::window, document::document},
};
use bevy::prelude::*;
use bevy_egui::{EguiFullOutput, EguiPostUpdateSet, egui::Shape};
use bevy_quorum::prelude::AppWaker;
use futures_timer::Delay;
use js_sys::{Array, Function, Object, Reflect, Uint8Array};
use skrifa::{FontRef, Tag};
use std::time::Duration;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::Response;

/// The pause after a failed download doubles from the first of these to the second.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(16);
/// A download that takes longer has stalled.
const TIMEOUT_MS: u32 = 180_000;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(catch)]
    async fn fetch(url: &str, options: &Object) -> Result<JsValue, JsValue>;

    #[wasm_bindgen(catch, js_namespace = AbortSignal)]
    fn timeout(ms: u32) -> Result<JsValue, JsValue>;
}

pub fn fetch_when_needed(app: &mut App) {
    let request = request_for_panels.after(EguiPostUpdateSet::EndPass).before(EguiPostUpdateSet::ProcessOutput);
    app.add_systems(PostUpdate, request).add_systems(Last, start_downloads);
}

/// Hands the embedded fonts to the browser.
pub fn register() {
    Face::ALL.into_iter().for_each(register_face);
}

/// Requests the fonts for everything that the panels show, such as names and titles.
fn request_for_panels(outputs: Query<&EguiFullOutput>) {
    for clipped in outputs.iter().flat_map(|output| &output.0).flat_map(|output| &output.shapes) {
        if let Shape::Text(text) = &clipped.shape {
            Font::Plain.request(text.galley.text());
        }
    }
}

fn start_downloads(waker: Option<Res<AppWaker>>) {
    for face in Face::ALL.into_iter().filter(|face| matches!(*face.file(), File::Needed)) {
        *face.file() = File::Loading;
        spawn_local(load(face, waker.as_deref().cloned()));
    }
}

/// Retries until the font has arrived.
async fn load(face: Face, waker: Option<AppWaker>) {
    let (mut pause, mut cache) = (PAUSE_MIN, "default");
    loop {
        let result = download(face, cache).await.map(|bytes| File::Here(bytes.leak()));
        *face.file() = *result.as_ref().unwrap_or(&File::Failed);
        waker.iter().for_each(AppWaker::wake);
        match result {
            Ok(_) => return register_face(face),
            Err(error) => warn!("can't load the font {}: {error:?}", face.name()),
        }
        Delay::new(pause).await;
        // The browser may have cached the bad answer.
        (pause, cache) = (PAUSE_MAX.min(2 * pause), "reload");
    }
}

async fn download(face: Face, cache: &str) -> Result<Vec<u8>, JsValue> {
    let folder = document().and_then(|document| document.body()?.get_attribute("data-files")).unwrap_or_default();
    let options = Object::new();
    Reflect::set(&options, &"cache".into(), &cache.into())?;
    Reflect::set(&options, &"signal".into(), &timeout(TIMEOUT_MS).unwrap_or_default())?;
    let response: Response = fetch(&format!("{folder}/{}.ttf", face.name()), &options).await?.dyn_into()?;
    let bytes = Uint8Array::new(&JsFuture::from(response.array_buffer()?).await?).to_vec();
    // Some servers answer with a page of their own, and report success.
    let is_font = FontRef::new(&bytes).is_ok_and(|font| font.table_data(Tag::new(b"glyf")).is_some());
    if is_font { Ok(bytes) } else { Err(format!("the server answered {} without a font", response.status()).into()) }
}

fn register_face(face: Face) {
    if let Some(Err(error)) = face.file().bytes().map(|file| add(face.name(), file)) {
        warn!("the browser can't use the font {}: {error:?}", face.name());
    }
}

fn add(family: &str, file: &[u8]) -> Result<(), JsValue> {
    let class: Function = Reflect::get(&window()?.into(), &"FontFace".into())?.dyn_into()?;
    let face = Reflect::construct(&class, &Array::of2(&family.into(), &Uint8Array::from(file).into()))?;
    let fonts = Reflect::get(&document().into(), &"fonts".into())?;
    let add: Function = Reflect::get(&fonts, &"add".into())?.dyn_into()?;
    add.call1(&fonts, &face).map(drop)
}
