//! Checks whether the browser allows WebRTC connections.

use js_sys::{Array, Function, Reflect};
use wasm_bindgen::JsCast;

/// Checks whether the page can make another connection by making one. Some browsers lack WebRTC, some extensions break
/// it, and every browser limits the number of a page's connections.
pub(super) fn allows_connections() -> bool {
    let constructor = Reflect::get(&js_sys::global(), &"RTCPeerConnection".into()).ok();
    let constructor = constructor.and_then(|constructor| constructor.dyn_into::<Function>().ok());
    let connection = constructor.and_then(|constructor| Reflect::construct(&constructor, &Array::new()).ok());
    let Some(connection) = connection else {
        super::page_connection::prompt_collection();
        return false;
    };
    let close = Reflect::get(&connection, &"close".into()).ok().and_then(|close| close.dyn_into::<Function>().ok());
    if let Some(close) = close {
        let _ = close.call0(&connection);
    }
    true
}
