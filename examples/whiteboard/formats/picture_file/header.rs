//! Reads what a file says about its picture, without decoding it.
//!
//! Browsers decode pictures of any size, so the limits depend on this module finding the size that they will find.
//! `imagesize` alone isn't enough: padding can lead it to a false size in a JPEG file, and it ignores a GIF's frames.

use super::{PictureError, damaged, format};
use bevy::math::UVec2;
use image::ImageFormat;

/// The chunks of a PNG file that can say who made it and where.
const PNG_METADATA: [&[u8]; 4] = [b"eXIf", b"iTXt", b"tEXt", b"zTXt"];

pub struct Header {
    pub format: ImageFormat,
    /// The width and height, before the picture is turned the way the camera was held.
    pub size: UVec2,
    /// Whether the picture is shared as a JPEG file.
    pub is_photo: bool,
    /// Whether this is a JPEG file with EXIF, XMP or IPTC data.
    pub has_metadata: bool,
    /// Whether this is a JPEG file with three colours.
    is_color_jpeg: bool,
}

impl Header {
    pub fn read(file: &[u8]) -> Result<Self, PictureError> {
        let header = match format(file).ok_or(PictureError::UnknownFormat)? {
            ImageFormat::Jpeg => Self::of_jpeg(file),
            format => Self::of_other(file, format),
        };
        header.filter(|header| header.size.min_element() > 0).ok_or_else(|| damaged("it has no size"))
    }

    /// Walks through the segments before the pixels. Like decoders, it skips anything between them.
    fn of_jpeg(file: &[u8]) -> Option<Self> {
        let (mut rest, mut size, mut has_metadata, mut is_color_jpeg) = (file.get(2..)?, UVec2::ZERO, false, false);
        loop {
            rest = &rest[rest.windows(2).position(|marker| matches!(marker, [0xff, 1..=0xfe]))?..];
            let number = |at: usize| Some(u16::from_be_bytes(*rest.get(at..)?.first_chunk()?));
            match rest[1] {
                0xda => {
                    return Some(Self { format: ImageFormat::Jpeg, size, is_photo: true, has_metadata, is_color_jpeg });
                }
                // These markers are reserved or have no length, so decoders may disagree about what follows.
                ..0xc0 | 0xd0..=0xd9 => return None,
                0xc0..=0xc3 | 0xc5..=0xc7 | 0xc9..=0xcb | 0xcd..=0xcf => {
                    size = size.max(UVec2::new(number(7)?.into(), number(5)?.into()));
                    is_color_jpeg = rest.get(9) == Some(&3);
                }
                0xe1 | 0xed => has_metadata = true,
                _ => {}
            }
            rest = rest.get(2 + usize::from(number(2)?)..)?;
        }
    }

    fn of_other(file: &[u8], format: ImageFormat) -> Option<Self> {
        let size = imagesize::blob_size(file).ok()?;
        let size = UVec2::new(size.width.try_into().ok()?, size.height.try_into().ok()?);
        let has_alpha_flag = |at: usize| file.get(at).is_some_and(|flags| flags & 0x10 != 0);
        let (size, is_photo) = match (format, file.get(12..16)?) {
            (ImageFormat::Png, b"IHDR") => (size, false),
            (ImageFormat::Gif, _) => (size.max(first_frame_end(file)?), false),
            (ImageFormat::WebP, b"VP8 ") => (size, true),
            (ImageFormat::WebP, b"VP8L") => (size, !has_alpha_flag(24)),
            (ImageFormat::WebP, b"VP8X") => (size, !has_alpha_flag(20)),
            _ => return None,
        };
        Some(Self { format, size, is_photo, has_metadata: false, is_color_jpeg: false })
    }
}

/// Returns the bottom right corner of a GIF's first frame. Browsers enlarge the picture until that frame fits.
fn first_frame_end(file: &[u8]) -> Option<UVec2> {
    let flags = file.get(10)?;
    let palette_bytes = if flags & 0x80 == 0 { 0 } else { 6 << (flags & 7) };
    let mut rest = file.get(13 + palette_bytes..)?;
    while let [b'!', _, blocks @ ..] = rest {
        rest = blocks;
        while let length @ 1.. = *rest.split_off_first()? {
            rest = rest.get(usize::from(length)..)?;
        }
    }
    let frame = rest.strip_prefix(b",")?.get(..8)?;
    let [left, top, width, height] = [0, 2, 4, 6].map(|at| u32::from(u16::from_le_bytes([frame[at], frame[at + 1]])));
    Some(UVec2::new(left + width, top + height))
}

/// Returns a PNG file without its metadata, or `None` if the file is incomplete.
pub fn stripped_png(file: &[u8]) -> Option<Vec<u8>> {
    let mut chunks = png_chunks(file)?;
    chunks.retain(|chunk| !PNG_METADATA.contains(&&chunk[4..8]));
    Some([&file[..8], &chunks.concat()].concat())
}

/// Returns the compressed pixels of an opaque picture in three colours, which a PDF document can take as they are.
pub fn packed_pixels(file: &[u8]) -> Option<(Header, Vec<u8>)> {
    super::check_shared(file).ok()?;
    let header = Header::read(file).ok()?;
    if header.format != ImageFormat::Png {
        return header.is_color_jpeg.then(|| (header, file.to_vec()));
    }
    let chunks = png_chunks(file)?;
    // Eight bits for each colour, and no interlacing.
    let is_plain = file.get(24..29)? == [8, 2, 0, 0, 0] && chunks.iter().all(|chunk| &chunk[4..8] != b"tRNS");
    let parts = chunks.iter().filter(|chunk| &chunk[4..8] == b"IDAT").map(|chunk| &chunk[8..chunk.len() - 4]);
    is_plain.then(|| (header, parts.collect::<Vec<_>>().concat()))
}

fn png_chunks(file: &[u8]) -> Option<Vec<&[u8]>> {
    let (mut rest, mut chunks) = (file.get(8..)?, Vec::<&[u8]>::new());
    while chunks.last().is_none_or(|chunk| &chunk[4..8] != b"IEND") {
        let length = u32::from_be_bytes(*rest.first_chunk()?).checked_add(12)?;
        chunks.push(rest.split_off(..length as usize)?);
    }
    Some(chunks)
}
