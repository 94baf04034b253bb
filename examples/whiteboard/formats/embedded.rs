//! Scenes inside images, where Excalidraw puts and finds them, too. So people can go on with a drawing of which they only
//! have a picture.

use super::excalidraw::MEDIA_TYPE;
use base64::{Engine, engine::general_purpose::STANDARD};
use miniz_oxide::{deflate::compress_to_vec_zlib, inflate::decompress_to_vec_zlib_with_limit};
use serde_json::{Value, json};

/// The maximum size of a decompressed scene, in bytes.
const SCENE_BYTES_MAX: usize = 64 * 1024 * 1024;
const COMPRESSION_LEVEL: u8 = 6;
/// The beginning of every PNG file.
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The size of a PNG chunk without its data: the length, the type and the checksum.
const CHUNK_BYTES: usize = 12;
const PAYLOAD_START: &str = "<!-- payload-start -->";
const PAYLOAD_END: &str = "<!-- payload-end -->";

/// Returns the scene in a PNG or SVG file, if there is one.
pub fn find(file: &[u8]) -> Option<Vec<u8>> {
    if let Some(chunks) = file.strip_prefix(PNG) {
        return unpack(text_in_png(chunks)?);
    }
    let svg = std::str::from_utf8(file).ok().filter(|text| text.trim_start().starts_with('<'))?;
    let (_, payload) = svg.split_once(PAYLOAD_START)?;
    unpack(&STANDARD.decode(payload.split_once(PAYLOAD_END)?.0.trim()).ok()?)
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

fn unpack(payload: &[u8]) -> Option<Vec<u8>> {
    let json: String = payload.iter().copied().map(char::from).collect();
    let packed: Value = serde_json::from_str(&json).ok()?;
    let letters = packed["encoded"].as_str()?.chars().map(|letter| u8::try_from(letter).ok());
    let bytes = letters.collect::<Option<Vec<u8>>>()?;
    if packed["compressed"] == true {
        decompress_to_vec_zlib_with_limit(&bytes, SCENE_BYTES_MAX).ok()
    } else {
        Some(bytes)
    }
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
        assert_eq!(find(&with_scene).unwrap(), SCENE.as_bytes());
        assert!(tiny_skia::Pixmap::decode_png(&with_scene).is_ok());
        assert_eq!(find(&png), None);
        let svg = format!("<svg>{}</svg>", svg_metadata(SCENE));
        assert_eq!(find(svg.as_bytes()).unwrap(), SCENE.as_bytes());
        assert_eq!(find(b"<svg></svg>"), None);
    }

    #[test]
    fn damaged_images_contain_no_scene() {
        let png = tiny_skia::Pixmap::new(3, 3).unwrap().encode_png().unwrap();
        let with_scene = add_to_png(png, SCENE);
        for length in 0..with_scene.len() - CHUNK_BYTES - 4 {
            assert_eq!(find(&with_scene[..length]), None, "{length} bytes");
        }
    }
}
