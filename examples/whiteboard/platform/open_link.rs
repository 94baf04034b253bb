//! Opens an address in this person's browser or mail program.

#[cfg(not(target_arch = "wasm32"))]
pub fn open_link(address: &str) -> Result<(), String> {
    open::that_detached(address).map_err(|error| error.to_string())
}

/// The new tab can't reach this page, whose address has the board's key.
#[cfg(target_arch = "wasm32")]
pub fn open_link(address: &str) -> Result<(), String> {
    let window = web_sys::window().ok_or("this page has no window")?;
    let opened = window.open_with_url_and_target_and_features(address, "_blank", "noopener,noreferrer");
    opened.map(drop).map_err(|_| "the browser doesn't accept its address".to_owned())
}
