//! The reader as a web worker, which the page fetches when it first needs it.

use super::{
    PdfError,
    messages::{self, Answer, Request},
};
use js_sys::Uint8Array;
use wasm_bindgen::prelude::*;

const MISSING: &str = "the reader for PDF documents didn't load; check your connection, then try again";

#[wasm_bindgen(module = "/platform/browser/pdf_worker.js")]
extern "C" {
    #[wasm_bindgen(catch, js_name = startReader)]
    fn start_reader() -> Result<u32, JsValue>;
    #[wasm_bindgen(catch, js_name = askReader)]
    async fn ask_reader(number: u32, request: Vec<u8>, time_max_ms: u32) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(js_name = stopReader)]
    fn stop_reader(number: u32);
}

/// The script keeps the worker under this number.
#[derive(Debug)]
pub struct Worker(u32);

impl Worker {
    pub fn start() -> Result<Self, PdfError> {
        start_reader().map(Self).map_err(missing)
    }

    pub async fn ask(&mut self, request: &Request) -> Result<Answer, PdfError> {
        let time_max_ms = request.time_max().as_millis() as u32;
        let answer = ask_reader(self.0, messages::encode(request), time_max_ms).await.map_err(missing)?;
        answer.dyn_ref::<Uint8Array>().and_then(|bytes| messages::decode(&bytes.to_vec())).ok_or(PdfError::Stopped)
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        stop_reader(self.0);
    }
}

fn missing(_: JsValue) -> PdfError {
    PdfError::Unavailable(MISSING.to_owned())
}
