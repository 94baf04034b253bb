//! Scenes inside images, where Excalidraw puts and finds them, too. So people can go on with a drawing of which they only
//! have a picture.

use super::{
    excalidraw::MEDIA_TYPE,
    json::Object,
    open::{OpenError, UNPACKED_BYTES_MAX},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use miniz_oxide::{
    deflate::compress_to_vec_zlib,
    inflate::{TINFLStatus, decompress_to_vec_zlib_with_limit},
};
use serde_json::json;

const COMPRESSION_LEVEL: u8 = 6;
/// The beginning of every PNG file.
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The size of a PNG chunk without its data: the length, the type and the checksum.
const CHUNK_BYTES: usize = 12;
const PAYLOAD_START: &str = "<!-- payload-start -->";
const PAYLOAD_END: &str = "<!-- payload-end -->";

/// Returns the scene in a PNG file, if there is one.
pub fn in_png(file: &[u8]) -> Result<Option<String>, OpenError> {
    file.strip_prefix(PNG).and_then(text_in_png).map(unpack).transpose()
}

/// Returns the scene in an SVG file, if there is one.
pub fn in_svg(svg: &str) -> Result<Option<String>, OpenError> {
    let Some((_, rest)) = svg.split_once(PAYLOAD_START) else { return Ok(None) };
    let payload = rest.split_once(PAYLOAD_END).ok_or(OpenError::Embedded)?.0;
    // Formatters break the payload into lines.
    let payload: String = payload.split_ascii_whitespace().collect();
    unpack(&STANDARD.decode(payload).map_err(|_| OpenError::Embedded)?).map(Some)
}

/// Adds a scene to a PNG file.
pub fn add_to_png(mut png: Vec<u8>, scene: &str) -> Vec<u8> {
    let mut chunk = [b"tEXt", MEDIA_TYPE.as_bytes(), &[0], &pack(scene)].concat();
    let length = (chunk.len() - 4) as u32;
    chunk.extend(crc32fast::hash(&chunk).to_be_bytes());
    // The last chunk has no data and marks the end.
    let end = png.split_off(png.len() - CHUNK_BYTES);
    [png, length.to_be_bytes().to_vec(), chunk, end].concat()
}

/// Returns an SVG element that contains a scene.
pub fn svg_metadata(scene: &str) -> String {
    let payload = STANDARD.encode(pack(scene));
    format!(
        "<metadata><!-- payload-type:{MEDIA_TYPE} --><!-- payload-version:2 -->{PAYLOAD_START}{payload}{PAYLOAD_END}\
         </metadata>\n"
    )
}

/// Returns the text with Excalidraw's keyword.
fn text_in_png(mut chunks: &[u8]) -> Option<&[u8]> {
    loop {
        let length = u32::from_be_bytes(*chunks.first_chunk()?) as usize;
        let data = chunks.get(8..)?.get(..length)?;
        let text = data.strip_prefix(MEDIA_TYPE.as_bytes()).and_then(|rest| rest.strip_prefix(&[0]));
        if &chunks[4..8] == b"tEXt" && text.is_some() {
            return text;
        }
        chunks = chunks.get(length + CHUNK_BYTES..)?;
    }
}

/// Packs a scene as JSON whose letters are bytes.
fn pack(scene: &str) -> Vec<u8> {
    let bytes = compress_to_vec_zlib(scene.as_bytes(), COMPRESSION_LEVEL);
    let encoded: String = bytes.into_iter().map(char::from).collect();
    let json = json!({ "version": "1", "encoding": "bstring", "compressed": true, "encoded": encoded }).to_string();
    json.chars().map(|letter| letter as u8).collect()
}

fn unpack(payload: &[u8]) -> Result<String, OpenError> {
    if payload.len() > UNPACKED_BYTES_MAX {
        return Err(OpenError::TooLargeUnpacked);
    }
    let json: String = payload.iter().copied().map(char::from).collect();
    let packed = Object::parse(&json).ok_or(OpenError::Embedded)?;
    // Older images contain the scene itself.
    let Some(encoded) = packed.text("encoded") else {
        return Ok(std::str::from_utf8(payload).unwrap_or(&json).to_owned());
    };
    let bytes: Result<Vec<u8>, _> = encoded.chars().map(u8::try_from).collect();
    let mut bytes = bytes.map_err(|_| OpenError::Embedded)?;
    if packed.is_true("compressed") {
        bytes = decompress_to_vec_zlib_with_limit(&bytes, UNPACKED_BYTES_MAX).map_err(|error| match error.status {
            TINFLStatus::HasMoreOutput => OpenError::TooLargeUnpacked,
            _ => OpenError::Embedded,
        })?;
    }
    String::from_utf8(bytes).map_err(|_| OpenError::Embedded)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const SCENE: &str = r#"{"type":"excalidraw","text":"Größe \n \\ \"€\""}"#;

    #[test]
    fn a_scene_is_found_in_the_image_that_contains_it() {
        let png = tiny_skia::Pixmap::new(3, 3).unwrap().encode_png().unwrap();
        let with_scene = add_to_png(png.clone(), SCENE);
        assert_eq!(in_png(&with_scene).unwrap().unwrap(), SCENE);
        assert!(tiny_skia::Pixmap::decode_png(&with_scene).is_ok());
        assert_eq!(in_png(&png).unwrap(), None);
        let svg = format!("<svg>{}</svg>", svg_metadata(SCENE));
        assert_eq!(in_svg(&svg).unwrap().unwrap(), SCENE);
        assert_eq!(in_svg("<svg></svg>").unwrap(), None);
    }

    #[test]
    fn damaged_images_contain_no_scene() {
        let png = tiny_skia::Pixmap::new(3, 3).unwrap().encode_png().unwrap();
        let with_scene = add_to_png(png, SCENE);
        for length in 0..with_scene.len() - CHUNK_BYTES - 4 {
            assert_eq!(in_png(&with_scene[..length]).unwrap(), None, "{length} bytes");
        }
    }
}
