//! Picture files: which ones people can add, and how they are prepared for everybody else.
//!
//! Boards contain only PNG, JPEG and SVG files. Other formats are converted when they are added, so that a saved board opens
//! everywhere. Photos are scaled down, because a phone's would take a minute on a slow line. They also lose their
//! metadata, which often says where they were taken.

#[cfg_attr(target_arch = "wasm32", path = "browser.rs")]
#[cfg_attr(not(target_arch = "wasm32"), path = "native.rs")]
mod codecs;
mod header;
mod svg;
mod svg_cleaning;
#[cfg(not(target_arch = "wasm32"))]
mod svg_native;

#[cfg(target_arch = "wasm32")]
pub use codecs::bitmaps;
pub use codecs::decode;
pub use header::packed_pixels;
pub use svg::is_svg;

use bevy::math::Vec2;
use header::{Header, stripped_png};
use image::ImageFormat;

/// The maximum width and height of a photo in pixels. It fills most screens.
const PHOTO_SIDE_MAX: u32 = 2_048;
/// The same for screenshots and drawings, whose text would become illegible. Some graphics cards can't show larger ones.
const SIDE_MAX: u32 = 4_096;
/// The maximum number of pixels in a file. A few kilobytes can claim to contain billions.
const PIXELS_MAX: u64 = 64_000_000;
/// The quality of photos in percent. Higher ones only make the files larger.
const QUALITY: u8 = 88;

/// A picture that everybody on the board can show.
pub struct PictureFile {
    pub bytes: Vec<u8>,
    pub size: Vec2,
}

/// Why a picture can't be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PictureError {
    #[error("it isn't a PNG, JPEG, WebP, GIF or SVG picture")]
    UnknownFormat,
    #[error("it has {megapixels} megapixels, but the limit is {}; make it smaller first", PIXELS_MAX / 1_000_000)]
    TooLarge { megapixels: u64 },
    #[error("the file is damaged: {0}")]
    Damaged(String),
    #[error("this SVG picture is too large or too complex to draw; convert it to PNG first")]
    TooComplex,
    #[cfg(target_arch = "wasm32")]
    #[error("this browser scrambles pictures to prevent fingerprinting; turn that off, or use another browser")]
    Scrambled,
    #[cfg(target_arch = "wasm32")]
    #[error("this browser can't convert pictures; update it, or use another one")]
    Unsupported,
}

/// Returns the format of a picture that people can add.
fn format(file: &[u8]) -> Option<ImageFormat> {
    let is_known = |format: &ImageFormat| {
        matches!(format, ImageFormat::Png | ImageFormat::Jpeg | ImageFormat::WebP | ImageFormat::Gif)
    };
    image::guess_format(file).ok().filter(is_known)
}

/// Returns whether people can add this file as a picture.
pub fn is_picture(file: &[u8]) -> bool {
    is_raster(file) || is_svg(file)
}

pub fn is_raster(file: &[u8]) -> bool {
    format(file).is_some()
}

/// Returns whether a picture in a drawing can go onto the board unchanged. One with metadata can't.
pub fn is_ready(file: &[u8]) -> bool {
    match is_svg(file) {
        true => svg::check(file).and_then(|_| svg_cleaning::clean(file)).is_ok_and(|cleaned| cleaned == file),
        false => Header::read(file).is_ok_and(|header| !header.has_metadata && fits(&header, SIDE_MAX)),
    }
}

/// Returns the width and height of a picture on the board, in its own pixels.
pub fn size(file: &[u8]) -> Option<Vec2> {
    if is_svg(file) { svg::check(file).ok() } else { Some(Header::read(file).ok()?.size.as_vec2()) }
}

/// Decodes a picture for an export. Returns `None` if it is damaged. Then the board doesn't show it, either.
pub async fn decode_if_intact(file: &[u8]) -> Result<Option<image::RgbaImage>, PictureError> {
    match decode(file).await {
        Err(PictureError::Damaged(_) | PictureError::UnknownFormat | PictureError::TooComplex) => Ok(None),
        decoded => decoded.map(Some),
    }
}

/// Returns the media type of a picture on the board.
pub fn media_type(file: &[u8]) -> &'static str {
    if is_svg(file) { "image/svg+xml" } else { format(file).unwrap_or(ImageFormat::Png).to_mime_type() }
}

/// Returns the file extension of a picture on the board.
pub fn extension(file: &[u8]) -> &'static str {
    match format(file) {
        Some(ImageFormat::Jpeg) => "jpg",
        None if is_svg(file) => "svg",
        _ => "png",
    }
}

pub fn encode_png(picture: &image::RgbaImage) -> Result<Vec<u8>, PictureError> {
    let mut file = std::io::Cursor::new(Vec::new());
    picture.write_to(&mut file, ImageFormat::Png).map_err(damaged)?;
    Ok(file.into_inner())
}

/// Returns a JPEG file if the `original` is one, and otherwise a PNG file.
pub async fn encode_like(picture: &image::RgbaImage, original: &[u8]) -> Result<Vec<u8>, PictureError> {
    let exact = encode_png(picture)?;
    if format(original) != Some(ImageFormat::Jpeg) {
        return Ok(exact);
    }
    let mut header = Header::read(&exact)?;
    header.is_photo = true;
    codecs::convert(&exact, &header, SIDE_MAX).await
}

impl PictureFile {
    /// Converts a file if necessary. A phone's photo takes too long for a frame.
    pub async fn prepare(mut file: Vec<u8>) -> Result<Self, PictureError> {
        if is_svg(&file) {
            svg::check(&file)?;
            file = svg_cleaning::clean(&file)?;
            // Nobody could see a picture that can't be drawn.
            decode(&file).await?;
            return Ok(Self { size: svg::check(&file)?, bytes: file });
        }
        let header = Header::read(&file)?;
        let pixels = header.size.as_u64vec2().element_product();
        if pixels > PIXELS_MAX {
            return Err(PictureError::TooLarge { megapixels: pixels.div_ceil(1_000_000) });
        }
        if header.format == ImageFormat::Png {
            file = stripped_png(&file).ok_or_else(|| damaged("it is incomplete"))?;
        }
        let side_max = if header.is_photo { PHOTO_SIDE_MAX } else { SIDE_MAX };
        if header.has_metadata || !fits(&header, side_max) {
            file = codecs::convert(&file, &header, side_max).await?;
        }
        Ok(Self { size: Header::read(&file)?.size.as_vec2(), bytes: file })
    }
}

/// Checks a picture on the board before it is decoded, because a peer can share any file. Returns its format.
fn check_shared(file: &[u8]) -> Result<ImageFormat, PictureError> {
    let header = Header::read(file)?;
    if fits(&header, SIDE_MAX) { Ok(header.format) } else { Err(damaged("it has the wrong format or size")) }
}

/// Returns whether a picture has one of the board's formats, and is small enough.
fn fits(header: &Header, side_max: u32) -> bool {
    matches!(header.format, ImageFormat::Png | ImageFormat::Jpeg) && header.size.max_element() <= side_max
}

fn damaged(error: impl ToString) -> PictureError {
    PictureError::Damaged(error.to_string())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bevy::tasks::block_on;
    use image::{RgbImage, RgbaImage};
    use std::io::Cursor;

    /// The EXIF metadata of a phone that was held upright: turn the picture by 90° clockwise.
    const UPRIGHT: &[u8] = b"II*\0\x08\0\0\0\x01\0\x12\x01\x03\0\x01\0\0\0\x06\0\0\0\0\0\0\0";

    fn prepare(file: Vec<u8>) -> Result<PictureFile, PictureError> {
        block_on(PictureFile::prepare(file))
    }

    fn pixels(file: &[u8]) -> Result<RgbaImage, PictureError> {
        block_on(decode(file))
    }

    /// Returns a photo whose left half is red, and whose right half is blue.
    fn photo(width: u16, height: u16, exif: Option<&[u8]>) -> Vec<u8> {
        let color = |x, _| image::Rgb(if x < u32::from(width) / 2 { [255, 0, 0] } else { [0, 0, 255] });
        let pixels = RgbImage::from_fn(width.into(), height.into(), color);
        let mut file = Vec::new();
        let mut encoder = jpeg_encoder::Encoder::new(&mut file, 90);
        exif.into_iter().for_each(|exif| encoder.add_exif_metadata(exif).unwrap());
        encoder.encode(&pixels, width, height, jpeg_encoder::ColorType::Rgb).unwrap();
        file
    }

    fn png(width: u32, height: u32) -> Vec<u8> {
        let mut file = Cursor::new(Vec::new());
        image::GrayImage::new(width, height).write_to(&mut file, ImageFormat::Png).unwrap();
        file.into_inner()
    }

    #[test]
    fn small_pictures_stay_as_they_are() {
        for (file, kind) in [(photo(80, 60, None), "jpg"), (png(80, 60), "png"), (png(4_096, 1), "png")] {
            let prepared = prepare(file.clone()).unwrap();
            assert!(prepared.bytes == file && extension(&prepared.bytes) == kind);
        }
    }

    #[test]
    fn a_phones_photo_is_turned_and_scaled_down_and_loses_its_metadata() {
        for (width, height, size) in [(80, 60, (60, 80)), (4_032, 3_024, (1_512, 2_016)), (5_000, 500, (204, 2_048))] {
            let prepared = prepare(photo(width, height, Some(UPRIGHT))).unwrap();
            let decoded = pixels(&prepared.bytes).unwrap();
            assert_eq!((decoded.dimensions(), prepared.size), (size, Vec2::new(size.0 as f32, size.1 as f32)));
            let [red, .., blue, _] = decoded.get_pixel(size.0 / 2, 4).0;
            assert!(red > 240 && blue < 15, "the left side is at the top");
            assert!(!prepared.bytes.windows(4).any(|part| part == b"Exif"));
        }
    }

    #[test]
    fn other_formats_become_ones_that_everybody_can_show() {
        let mut gif = Vec::new();
        let mut encoder = gif::Encoder::new(&mut gif, 9, 5, &[1, 2, 3]).unwrap();
        encoder
            .write_frame(&gif::Frame { width: 9, height: 5, buffer: vec![0; 45].into(), ..gif::Frame::default() })
            .unwrap();
        drop(encoder);
        let webp = |color, pixel: &[u8]| {
            let mut file = Vec::new();
            image_webp::WebPEncoder::new(&mut file).encode(&pixel.repeat(45), 9, 5, color).unwrap();
            file
        };
        let (opaque, clear) = (image_webp::ColorType::Rgb8, image_webp::ColorType::Rgba8);
        for (file, kind) in [(gif, "png"), (webp(opaque, &[1, 2, 3]), "jpg"), (webp(clear, &[1, 2, 3, 4]), "png")] {
            let prepared = prepare(file).unwrap();
            assert_eq!((extension(&prepared.bytes), prepared.size), (kind, Vec2::new(9.0, 5.0)));
            assert_eq!(media_type(&prepared.bytes), if kind == "jpg" { "image/jpeg" } else { "image/png" });
        }
    }

    #[test]
    fn files_with_too_many_pixels_are_refused_before_they_are_decoded() {
        let mut huge_png = png(1, 1);
        huge_png[16..24].copy_from_slice(&[0, 0, 0xff, 0xff, 0, 0, 0xff, 0xff]);
        let huge_gif = b"GIF89a\xff\xff\xff\xff\0\0\0,\0\0\0\0\x01\0\x01\0".to_vec();
        let huge_frame = b"GIF89a\x01\0\x01\0\0\0\0!\xfe\x01,\0,\0\0\0\0\xff\xff\xff\xff".to_vec();
        let mut huge_photo = photo(16, 16, None);
        let frame = huge_photo.windows(2).position(|marker| marker == [0xff, 0xc0]).unwrap();
        huge_photo[frame + 5..frame + 9].copy_from_slice(&[0x3f, 0xff, 0x3f, 0xff]);
        for (file, megapixels) in [(huge_png, 4_295), (huge_gif, 4_295), (huge_frame, 4_295), (huge_photo, 269)] {
            assert_eq!(prepare(file).err(), Some(PictureError::TooLarge { megapixels }));
        }
    }

    #[test]
    fn pictures_that_are_too_large_for_a_graphics_card_are_not_shown() {
        assert_eq!(pixels(&photo(4_096, 8, None)).unwrap().width(), 4_096);
        assert!(pixels(&photo(4_097, 8, None)).is_err());
        assert!(pixels(&png(4_097, 1)).is_err());
        assert_eq!([4_096, 4_097].map(|width| packed_pixels(&photo(width, 8, None)).is_some()), [true, false]);
    }

    #[test]
    fn padding_does_not_hide_the_size_of_a_photo() {
        // A reader that takes the padding for a marker skips 0xfe00 bytes, and finds the small photo.
        let mut file = [b"\xff\xd8\xff\xff\xfe\0\x02", &photo(4_097, 8, None)[2..]].concat();
        file.resize(4 + 0xfe00, 0);
        file.extend(&photo(8, 8, None)[2..]);
        assert_eq!(Header::read(&file).unwrap().size.x, 4_097);
        assert!(check_shared(&file).is_err());
    }

    #[test]
    fn a_png_file_loses_its_metadata() {
        let file = crate::formats::embedded::add_to_png(png(8, 8), "a secret");
        assert_eq!(prepare(file).unwrap().bytes, png(8, 8));
    }

    #[test]
    fn damaged_files_are_refused() {
        let file = photo(80, 60, Some(UPRIGHT));
        for length in 0..file.len() / 2 {
            // A decoder may make up the rest of a photo, but it must not fail in another way.
            if let Ok(prepared) = prepare(file[..length].to_vec()) {
                assert_eq!(prepared.size, Vec2::new(60.0, 80.0));
            }
        }
        assert_eq!(prepare(b"MZ".to_vec()).err(), Some(PictureError::UnknownFormat));
        assert!(matches!(prepare(file[..30].to_vec()), Err(PictureError::Damaged(_))));
    }
}
