//! The HTML page around the canvas. It covers the canvas while the app loads, and shows errors and notices.

use super::address::window;
use bevy::prelude::*;
use js_sys::{Function, Reflect, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Blob, BlobPropertyBag, Document, HtmlElement, Url};

/// The number of frames before the cover is removed. The first ones are empty.
const COVERED_FRAMES: u32 = 2;

const NO_SPACE: &str = "this browser can't store the file";

/// Returns the size that the page's layout gives the canvas, in CSS pixels.
pub fn canvas_size() -> Option<UVec2> {
    let canvas = document()?.get_element_by_id("board")?;
    Some(IVec2::new(canvas.client_width(), canvas.client_height()).max(IVec2::ONE).as_uvec2())
}

/// Removes the cover once the board is visible.
pub fn uncover(mut frames: Local<u32>) {
    *frames = frames.saturating_add(1);
    if *frames == COVERED_FRAMES {
        call("ready", &[]);
    }
}

/// Shows an error over the whole page, with a button that reloads it.
pub fn fail(title: &str, reason: &str) {
    if !call("fail", &[title, reason]) {
        bevy::log::error!("{title}: {reason}");
    }
}

/// Shows a message that stays until the person closes it.
pub fn notice(text: &str) {
    call("notice", &[text]);
}

/// Sets what a later error will say about saved data.
pub fn keep(text: &str) {
    call("keep", &[text]);
}

/// Publishes a value for scripts, in an attribute of the root element.
pub fn publish(attribute: &str, value: &str) -> Result<(), String> {
    let root = document().and_then(|document| document.document_element());
    let published = root.and_then(|root| root.set_attribute(attribute, value).ok());
    published.ok_or_else(|| "the page has no root element".to_owned())
}

/// Publishes the address of a PNG picture for scripts.
pub fn publish_picture(png: &[u8]) -> Result<(), String> {
    publish("data-picture", &address_of(png, "image/png")?)
}

/// Saves a file in this person's downloads.
pub fn download(name: &str, media_type: &str, file: &[u8]) -> Result<(), String> {
    let address = address_of(file, media_type)?;
    let link = document().and_then(|document| document.create_element("a").ok());
    let link: HtmlElement = link.ok_or("the page can't create a link")?.unchecked_into();
    let set = link.set_attribute("href", &address).and_then(|()| link.set_attribute("download", name));
    set.map_err(|_| "the page can't create a link")?;
    link.click();
    Ok(())
}

/// Returns an address under which the page can load a file.
fn address_of(file: &[u8], media_type: &str) -> Result<String, String> {
    Url::create_object_url_with_blob(&blob(file, media_type)?).map_err(|_| NO_SPACE.to_owned())
}

/// Hands a file to the browser.
pub fn blob(file: &[u8], media_type: &str) -> Result<Blob, String> {
    let parts = js_sys::Array::of1(&Uint8Array::from(file));
    let options = BlobPropertyBag::new();
    options.set_type(media_type);
    Blob::new_with_u8_array_sequence_and_options(&parts, &options).map_err(|_| NO_SPACE.to_owned())
}

pub fn document() -> Option<Document> {
    window().ok()?.document()
}

/// Returns the canvas that the board is drawn on.
pub fn canvas() -> Option<HtmlElement> {
    document()?.get_element_by_id("board")?.dyn_into().ok()
}

/// Calls a function on the page. Returns `false` if it doesn't exist or throws.
pub fn call(name: &str, arguments: &[&str]) -> bool {
    let result = || {
        let page = Reflect::get(&window().ok()?.into(), &"quorumPage".into()).ok()?;
        let function: Function = Reflect::get(&page, &name.into()).ok()?.dyn_into().ok()?;
        let arguments: js_sys::Array = arguments.iter().map(|argument| JsValue::from_str(argument)).collect();
        function.apply(&page, &arguments).ok()
    };
    result().is_some()
}
