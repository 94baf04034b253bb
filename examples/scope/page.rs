//! The scope as a web page.

use crate::model::{Session, Source};
use wasm_bindgen::{JsCast, JsValue, prelude::Closure};

/// Returns what to show first, and whether to report the status.
pub fn start() -> (Session, bool) {
    console_error_panic_hook::set_once();
    crate::model::catch_failures();
    let window = web_sys::window().expect("a page has a window");
    let location = window.location();
    let reports = location.search().is_ok_and(|query| query.contains("status-json"));
    // A link that differs only after the `#` doesn't load the page again.
    let reload = Closure::<dyn Fn()>::new(move || _ = location.reload()).into_js_value();
    window.set_onhashchange(Some(reload.unchecked_ref()));
    let link = bevy_quorum::page::link();
    (link.map_or_else(|| Session::new(Source::Story(0), None), |link| Session::from_link(&link)), reports)
}

pub fn report(status: &str) {
    let root = web_sys::window().and_then(|window| window.document()?.document_element());
    root.into_iter().for_each(|root| _ = root.set_attribute("data-status", status));
}

/// Offers the link of a run. Returns where it is.
pub fn share(fragment: &str) -> &'static str {
    let window = web_sys::window().expect("a page has a window");
    let shown = window.history().and_then(|history| history.replace_state_with_url(&JsValue::NULL, "", Some(fragment)));
    match shown.and_then(|()| window.location().href()) {
        Ok(link) if window.is_secure_context() => {
            let _ = window.navigator().clipboard().write_text(&link);
            "The link is copied, and in the address bar."
        }
        Ok(_) => "The link is in the address bar.",
        Err(_) => "This browser doesn't let the page change its address.",
    }
}
