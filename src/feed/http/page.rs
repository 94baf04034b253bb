//! HTTP through the browser's `fetch`. The requests have no headers of their own, so other sites need no preflight.

use super::{Body, FeedError, PATIENCE, time_for, unreachable, within};
use bytes::Bytes;
use js_sys::{Reflect, Uint8Array};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::{AbortController, ReadableStreamDefaultReader, RequestInit, Response};

/// A browser allows 64 KiB for all of a page's requests that outlive it, and a page may have two rooms.
const KEEPALIVE_BYTES_MAX: usize = 32 * 1024;

pub(crate) struct Client {
    url: String,
}

/// Ends a request that is given up.
struct Abort(AbortController);

impl Drop for Abort {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Client {
    pub fn new(url: String) -> Self {
        Self { url }
    }

    /// Posts `body` to a path below the feed's address, or gets that path if there is none.
    pub async fn request(&mut self, path: &str, body: Option<Bytes>, bytes_max: usize) -> Result<Bytes, FeedError> {
        let (abort, options) = (Abort(AbortController::new().map_err(unreachable)?), RequestInit::new());
        options.set_signal(Some(&abort.0.signal()));
        // A CDN may tell browsers to keep a head for hours.
        if path.starts_with("head") {
            Reflect::set(&options, &"cache".into(), &"no-store".into()).map_err(unreachable)?;
        }
        if let Some(body) = &body {
            options.set_method("POST");
            // A page that closes can still finish a small save.
            if path == "order" && body.len() <= KEEPALIVE_BYTES_MAX {
                Reflect::set(&options, &"keepalive".into(), &true.into()).map_err(unreachable)?;
            }
            options.set_body(&Uint8Array::from(&body[..]));
        }
        let window = web_sys::window().ok_or(FeedError::Unreachable)?;
        let fetch = JsFuture::from(window.fetch_with_str_and_init(&format!("{}/{path}", self.url), &options));
        let response = within(time_for(body.map_or(0, |body| body.len())), fetch).await?.map_err(unreachable)?;
        let (response, mut body) = (response.unchecked_into::<Response>(), Body::new(bytes_max));
        if let Some(stream) = response.body() {
            let reader: ReadableStreamDefaultReader = stream.get_reader().unchecked_into();
            loop {
                let read = within(PATIENCE, JsFuture::from(reader.read())).await?.map_err(unreachable)?;
                let Ok(chunk) = Reflect::get(&read, &"value".into()).and_then(JsCast::dyn_into::<Uint8Array>) else {
                    break;
                };
                body.add(&chunk.to_vec())?;
            }
        }
        body.finish(response.status())
    }
}
