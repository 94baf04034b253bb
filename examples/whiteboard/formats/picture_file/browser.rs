//! Lets the browser decode and convert pictures. That keeps the page small, and its only thread free.

use super::{Header, PictureError, QUALITY, SIDE_MAX, check_shared, damaged, svg};
use image::RgbaImage;
use js_sys::{ArrayBuffer, Uint8Array};
use wasm_bindgen::prelude::*;
use web_sys::ImageBitmap;

#[wasm_bindgen(module = "/formats/picture_file/browser.js")]
extern "C" {
    #[wasm_bindgen(catch)]
    async fn run(file: &[u8], output: &str, side_max: u32, quality: f32) -> Result<JsValue, JsValue>;
    async fn mipmaps(bitmap: &ImageBitmap) -> JsValue;
    #[wasm_bindgen(catch, js_name = drawSvg)]
    async fn draw_svg(file: &[u8], output: &str, width: u32, height: u32) -> Result<JsValue, JsValue>;
}

#[wasm_bindgen]
extern "C" {
    /// A file or its pixels.
    type Output;
    #[wasm_bindgen(method, getter)]
    fn width(this: &Output) -> u32;
    #[wasm_bindgen(method, getter)]
    fn height(this: &Output) -> u32;
    #[wasm_bindgen(method, getter)]
    fn bytes(this: &Output) -> ArrayBuffer;
}

/// Returns an upright JPEG or PNG file without metadata.
pub(super) async fn convert(file: &[u8], header: &Header, side_max: u32) -> Result<Vec<u8>, PictureError> {
    let output: Output = ask(file, if header.is_photo { "image/jpeg" } else { "image/png" }, side_max).await?;
    Ok(Uint8Array::new(&output.bytes()).to_vec())
}

/// Decodes a picture on the board.
pub async fn decode(file: &[u8]) -> Result<RgbaImage, PictureError> {
    let output: Output = show(file, "pixels", SIDE_MAX).await?;
    let pixels = Uint8Array::new(&output.bytes()).to_vec();
    RgbaImage::from_raw(output.width(), output.height(), pixels).ok_or_else(|| damaged("it is incomplete"))
}

/// Decodes a picture on the board, scales it down to `side_max`, and leaves its pixels with the browser.
///
/// Its smaller copies follow it. Without them, thin lines would vanish from a picture that is shown small.
pub async fn bitmaps(file: &[u8], side_max: u32) -> Result<Vec<ImageBitmap>, PictureError> {
    let whole = show(file, "bitmap", side_max).await?;
    let smaller = js_sys::Array::from(&mipmaps(&whole).await);
    Ok([whole].into_iter().chain(smaller.iter().map(JsCast::unchecked_into)).collect())
}

async fn show<T: JsCast>(file: &[u8], output: &str, side_max: u32) -> Result<T, PictureError> {
    if svg::is_svg(file) {
        let size = svg::pixels(svg::check(file)?);
        return result(draw_svg(file, output, size.x, size.y).await);
    }
    check_shared(file)?;
    ask(file, output, side_max).await
}

async fn ask<T: JsCast>(file: &[u8], output: &str, side_max: u32) -> Result<T, PictureError> {
    result(run(file, output, side_max, f32::from(QUALITY) / 100.0).await)
}

fn result<T: JsCast>(answer: Result<JsValue, JsValue>) -> Result<T, PictureError> {
    answer.map(JsCast::unchecked_into).map_err(|error| match error.as_string().as_deref() {
        Some("damaged") => damaged("the browser can't decode it"),
        Some("scrambled") => PictureError::Scrambled,
        _ => {
            bevy::log::warn!("the browser can't convert a picture: {error:?}");
            PictureError::Unsupported
        }
    })
}
