//! The parts of the browser's storage that the whiteboard uses itself. `storage.js` describes the functions.

use wasm_bindgen::prelude::*;

#[wasm_bindgen(module = "/platform/browser/storage.js")]
extern "C" {
    #[wasm_bindgen(js_name = isPersistent)]
    pub async fn is_persistent() -> JsValue;
    #[wasm_bindgen(catch, js_name = databaseNames)]
    pub async fn database_names() -> Result<JsValue, JsValue>;
    #[wasm_bindgen(catch, js_name = deleteDatabase)]
    pub async fn delete_database(name: &str) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(catch, js_name = accessLibrary)]
    pub async fn access_library(before: Option<&str>, after: Option<&str>) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(catch, js_name = saveBoard)]
    pub async fn save_board(board: &str, bytes: Vec<u8>, suggested_name: Option<&str>) -> Result<JsValue, JsValue>;
}
