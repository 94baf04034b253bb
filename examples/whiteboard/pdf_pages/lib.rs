//! Turns a PDF document into an Excalidraw drawing, with a frame and a locked picture for each page.
//!
//! A small document can take any amount of time and memory. The whiteboard therefore runs this in a process or a worker
//! that it can stop.

use base64::{Engine, engine::general_purpose::STANDARD};
use hayro::{
    PixmapSettings, RenderCache, RenderSettings,
    hayro_interpret::InterpreterSettings,
    hayro_syntax::{
        LoadPdfError, Pdf,
        object::{Name, Object, Stream},
        page::Page,
    },
    vello_cpu::{Pixmap, color::palette::css::WHITE},
};
use serde_json::{Map, json};
use std::{
    io::{self, Read, Write},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

/// A board shows at most this many different pictures.
const PAGES_MAX: usize = 100;
/// The longer side of a page's picture, in pixels.
const PICTURE_PX: f32 = 1_600.0;
/// The longer side of a page on the board, where A4 has its real size, and the space between two pages.
const PAGE_PX: f32 = 1_123.0;
const GAP_PX: f32 = 180.0;
/// A page that takes more space as PNG probably has photos.
const PNG_BYTES_MAX: usize = 500_000;
const JPEG_QUALITY: u8 = 80;
const STREAM_BYTES_MAX: u64 = 256 << 20;
/// How much other data may follow a document's end.
const TRAILING_BYTES_MAX: usize = 4_096;

#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error("the PDF document is incomplete; copy or download it again")]
    Incomplete,
    #[error("the PDF document is damaged; if another program shows it, print it to a new PDF file there")]
    Damaged,
    #[error("page {0} of the PDF document is damaged")]
    DamagedPage(usize),
    #[error("the PDF document is encrypted; print it to a new PDF file without a password")]
    Encrypted,
    #[error("the PDF document has {0} pages, but the limit is {PAGES_MAX}; print the ones you need to a new PDF file")]
    TooLong(usize),
    #[error("a part of the PDF document unpacks to more than {} MB, which is the limit", STREAM_BYTES_MAX >> 20)]
    LargePart,
}

/// Answers a document on the standard input.
///
/// # Errors
/// Returns an error if the standard input or output fails.
pub fn serve() -> io::Result<()> {
    let mut file = Vec::new();
    io::stdin().read_to_end(&mut file)?;
    io::stdout().write_all(answer(file).as_bytes()).and_then(|()| io::stdout().flush())
}

/// Returns a word, a space, and the result. After `refused`, that is the reason. After `whole`, it is the drawing, and also
/// after `partial`, which means that a font or a photo couldn't be read.
pub fn answer(file: Vec<u8>) -> String {
    open(file).and_then(|pdf| convert(&pdf)).unwrap_or_else(|reason| format!("refused {reason}"))
}

/// Finds what is wrong with a document before any time goes into drawing.
fn open(file: Vec<u8>) -> Result<Pdf, Refusal> {
    // The reader would show the missing pages of an interrupted download as blank ones.
    let tail = file.windows(5).rev().skip_while(|bytes| bytes[4] <= b' ');
    tail.take(TRAILING_BYTES_MAX).find(|bytes| *bytes == b"%%EOF").ok_or(Refusal::Incomplete)?;
    let pdf = Pdf::new(file).map_err(|error| match error {
        LoadPdfError::Decryption(_) => Refusal::Encrypted,
        LoadPdfError::Invalid => Refusal::Damaged,
    })?;
    let is_damaged = |page: &Page| page.raw().contains_key(b"Contents") && page.page_stream().is_none();
    match pdf.pages().len() {
        0 => return Err(Refusal::Damaged),
        1..=PAGES_MAX => {}
        pages => return Err(Refusal::TooLong(pages)),
    }
    pdf.objects().into_iter().filter_map(Object::into_stream).try_for_each(|stream| verify(&stream))?;
    pdf.pages().iter().position(is_damaged).map_or(Ok(pdf), |index| Err(Refusal::DamagedPage(index + 1)))
}

/// The reader would silently use the beginning of a damaged stream.
fn verify(stream: &Stream) -> Result<(), Refusal> {
    let says = |key: &[u8], value: &[u8]| stream.dict().get::<Name>(key).is_some_and(|name| *name == *value);
    // These two kinds may be exempt from a document's encryption.
    if !says(b"Filter", b"FlateDecode") || says(b"Type", b"XRef") || says(b"Type", b"Metadata") {
        return Ok(());
    }
    match io::copy(&mut flate2::bufread::ZlibDecoder::new(&*stream.raw_data()).take(STREAM_BYTES_MAX), &mut io::sink())
    {
        Ok(STREAM_BYTES_MAX) => Err(Refusal::LargePart),
        // Some programs leave out the checksum.
        Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => Err(Refusal::Damaged),
        _ => Ok(()),
    }
}

fn convert(pdf: &Pdf) -> Result<String, Refusal> {
    let has_gaps = Arc::new(AtomicBool::new(false));
    let noted = has_gaps.clone();
    let settings = InterpreterSettings {
        warning_sink: Arc::new(move |_| noted.store(true, Ordering::Relaxed)),
        ..Default::default()
    };
    let (cache, mut elements, mut files, mut top) = (RenderCache::new(), Vec::new(), Map::new(), 0.0);
    for (number, page) in (1..).zip(pdf.pages().iter()) {
        let (width, height) = page.render_dimensions();
        let [width, height, scale] = [width * PAGE_PX, height * PAGE_PX, PICTURE_PX].map(|it| it / width.max(height));
        let size = PixmapSettings { x_scale: scale, y_scale: scale, bg_color: WHITE };
        let picture = hayro::render(page, &cache, &settings, &RenderSettings::default(), &size);
        let (kind, file) = pack(&picture).ok_or(Refusal::DamagedPage(number))?;
        let (name, width, height) = (format!("Page {number}"), width.round(), height.round());
        elements.push(json!({ "type": "image", "x": 0, "y": top, "width": width, "height": height, "fileId": name, "locked": true }));
        elements.push(json!({ "type": "frame", "x": 0, "y": top, "width": width, "height": height, "name": name }));
        files.insert(name, json!({ "dataURL": format!("data:image/{kind};base64,{}", STANDARD.encode(file)) }));
        top += height + GAP_PX;
    }
    let word = if has_gaps.load(Ordering::Relaxed) { "partial" } else { "whole" };
    Ok(format!("{word} {}", json!({ "type": "excalidraw", "elements": elements, "files": files })))
}

/// Returns the kind and the bytes of a file with an opaque picture.
fn pack(picture: &Pixmap) -> Option<(&'static str, Vec<u8>)> {
    let pixels: Vec<[u8; 3]> = picture.data().iter().map(|pixel| [pixel.r, pixel.g, pixel.b]).collect();
    let (mut exact, mut photo) = (Vec::new(), Vec::new());
    let mut encoder = png::Encoder::new(&mut exact, picture.width().into(), picture.height().into());
    encoder.set_color(png::ColorType::Rgb);
    encoder.set_deflate_compression(png::DeflateCompression::Level(2));
    // Letters repeat exactly, and a filter would hide that from the compression.
    encoder.set_filter(png::Filter::NoFilter);
    encoder.write_header().ok()?.write_image_data(pixels.as_flattened()).ok()?;
    if exact.len() <= PNG_BYTES_MAX {
        return Some(("png", exact));
    }
    let encoder = jpeg_encoder::Encoder::new(&mut photo, JPEG_QUALITY);
    encoder.encode(pixels.as_flattened(), picture.width(), picture.height(), jpeg_encoder::ColorType::Rgb).ok()?;
    Some(if photo.len() < exact.len() { ("jpeg", photo) } else { ("png", exact) })
}
