//! matchbox panics whenever a handshake fails. This avoids the failures that can be foreseen, and catches the others.

use crate::link::LinkError;
use std::{
    cell::Cell,
    panic::{self, AssertUnwindSafe},
    sync::Once,
};

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
}

/// Returns the message of a panic in `work` instead of printing it. All other panics reach the program's hook.
pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    if cfg!(panic = "unwind") {
        HOOK.call_once(|| {
            let former = panic::take_hook();
            panic::set_hook(Box::new(move |info| {
                if !IS_CATCHING.get() {
                    former(info)
                }
            }));
        });
    }
    IS_CATCHING.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(false);
    result.map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        text.or(panic.downcast_ref::<&str>().copied()).unwrap_or("unknown panic").to_owned()
    })
}

/// Does what WebRTC does first: it opens a socket, which takes a file descriptor, and sets options that Wine lacks.
#[cfg(not(target_arch = "wasm32"))]
pub fn probe() -> Result<(), LinkError> {
    use std::net::{Ipv4Addr, UdpSocket};
    UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))
        .and_then(|socket| webrtc::runtime::UdpSocketState::new((&socket).into()))
        .map(drop)
        .map_err(|error| LinkError::NoWebRtc { reason: error.to_string() })
}

/// Makes a connection. Some browsers lack WebRTC, some extensions break it, and every browser limits their number.
#[cfg(target_arch = "wasm32")]
pub fn probe() -> Result<(), LinkError> {
    use super::page_connection::{get, prompt_collection};
    use js_sys::{Array, Function, Reflect};
    use wasm_bindgen::JsCast;
    thread_local! {
        static HAS_WORKED: Cell<bool> = const { Cell::new(false) };
    }
    let constructor = get(&js_sys::global(), "RTCPeerConnection").dyn_into::<Function>();
    let Ok(connection) = constructor.and_then(|it| Reflect::construct(&it, &Array::new())) else {
        prompt_collection();
        return Err(if HAS_WORKED.get() { LinkError::Exhausted } else { LinkError::WebRtcBlocked });
    };
    let _ = get(&connection, "close").dyn_into::<Function>().and_then(|close| close.call0(&connection));
    HAS_WORKED.set(true);
    Ok(())
}
