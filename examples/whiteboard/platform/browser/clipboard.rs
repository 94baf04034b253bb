//! The browser's clipboard.

use super::{address::window, document};
use crate::platform::Clip;
use js_sys::{Array, Function, Object, Promise, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, ClipboardItem, Document, HtmlTextAreaElement};

const FORBIDDEN: &str = "this browser doesn't allow it";

/// Copies something to the clipboard, then reports whether that worked. Browsers allow it only shortly after a click or a
/// key press.
pub fn copy(clip: Clip, report: impl FnOnce(Result<(), String>) + 'static) {
    match begin(clip) {
        Ok(None) => report(Ok(())),
        Ok(Some(copying)) => spawn_local(async move {
            report(JsFuture::from(copying).await.map(drop).map_err(|_| FORBIDDEN.to_owned()));
        }),
        Err(reason) => report(Err(reason)),
    }
}

/// Returns the picture or text in the clipboard. Fails over plain HTTP, and if the person doesn't allow it.
pub async fn read() -> Result<Option<Blob>, JsValue> {
    let clipboard = Reflect::get(&window()?.navigator(), &"clipboard".into())?;
    let read: Function = Reflect::get(&clipboard, &"read".into())?.dyn_into()?;
    let reading: Promise = read.call0(&clipboard)?.dyn_into()?;
    let items: Array = JsFuture::from(reading).await?.dyn_into()?;
    for kind in ["image/png", "text/plain"] {
        let mut items = items.iter().map(JsCast::unchecked_into::<ClipboardItem>);
        if let Some(item) = items.find(|item| item.types().includes(&kind.into(), 0)) {
            return Ok(Some(JsFuture::from(item.get_type(kind)).await?.unchecked_into()));
        }
    }
    Ok(None)
}

/// Returns a promise, unless the text has been copied at once.
fn begin(clip: Clip) -> Result<Option<Promise>, String> {
    let window = window()?;
    let navigator = window.navigator();
    let clipboard = Reflect::get(&navigator, &"clipboard".into()).unwrap_or(JsValue::UNDEFINED);
    match clip {
        Clip::Text(text) if clipboard.is_undefined() => {
            let document = window.document().ok_or("this page has no document")?;
            copy_selection(&document, &text).map_err(|_| FORBIDDEN.to_owned())?;
            Ok(None)
        }
        Clip::Text(text) => Ok(Some(navigator.clipboard().write_text(&text))),
        Clip::Picture(_) if clipboard.is_undefined() => {
            Err("browsers copy pictures only on pages with https. Save the picture instead".to_owned())
        }
        Clip::Picture(file) => {
            let item = Object::new();
            let item = Reflect::set(&item, &"image/png".into(), &document::blob(&file, "image/png")?.into())
                .and_then(|_| ClipboardItem::new_with_record_from_str_to_blob_promise(&item));
            let item = item.map_err(|_| "this browser can't copy pictures. Save the picture instead")?;
            Ok(Some(navigator.clipboard().write(&Array::of1(&item.into()))))
        }
    }
}

/// Copies text by selecting it, the only way that works on pages loaded over plain HTTP.
fn copy_selection(document: &Document, text: &str) -> Result<(), JsValue> {
    let field: HtmlTextAreaElement = document.create_element("textarea")?.unchecked_into();
    field.set_value(text);
    field.style().set_property("position", "fixed")?;
    document.body().ok_or(JsValue::UNDEFINED)?.append_child(&field)?;
    field.select();
    let execute: Function = Reflect::get(document, &"execCommand".into())?.dyn_into()?;
    let copied = execute.call1(document, &"copy".into());
    field.remove();
    if copied?.is_truthy() { Ok(()) } else { Err(JsValue::UNDEFINED) }
}
