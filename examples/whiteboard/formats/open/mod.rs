//! Recognises files by their content, because their names are often wrong or unknown.

mod encoding;
mod obsidian;
mod other_kinds;
#[cfg(test)]
mod tests;

pub use encoding::decode;

use super::{
    Scene,
    draw_file::{self, DrawFileError},
    embedded, excalidraw,
    json::JsonError,
    library::{Library, LibraryError},
    picture_file,
};
use crate::{board::Stroke, platform::pdf_worker::PdfError};

const MEGABYTE: u64 = 1024 * 1024;
/// The maximum size of a file that is named on the command line, in bytes.
#[cfg(not(target_arch = "wasm32"))]
pub const FILE_BYTES_MAX: u64 = 256 * MEGABYTE;
/// The maximum size of a drawing that is packed into an image or a note, in bytes.
pub const UNPACKED_BYTES_MAX: usize = 64 * MEGABYTE as usize;

/// What a file has for the board.
#[derive(Debug)]
pub enum Contents {
    Scene(Scene),
    Strokes(Vec<Stroke>),
    Library(Library),
    /// The file is a document for [`Document::open`](super::pdf::Document::open).
    Pdf,
    /// The file is a picture without a drawing inside.
    Picture,
}

/// Why a file can't be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Unreadable(#[from] std::io::Error),
    #[error("the file has {} MB, but the limit is {} MB", bytes.div_ceil(MEGABYTE), limit / MEGABYTE)]
    TooLarge { bytes: u64, limit: u64 },
    #[error("the drawing inside it has more than {} MB, which is the limit", UNPACKED_BYTES_MAX as u64 / MEGABYTE)]
    TooLargeUnpacked,
    #[error("the drawing has more than {limit} points, which is the limit")]
    TooManyPoints { limit: usize },
    #[error(transparent)]
    Library(#[from] LibraryError),
    #[error("{0}")]
    Pages(String),
    #[error(transparent)]
    Pdf(#[from] PdfError),
    #[error("the file is empty")]
    Empty,
    #[error("it is {0}")]
    OtherKind(&'static str),
    #[error("line {line} is in an old encoding, such as Windows-1252; save the file as UTF-8")]
    Encoding { line: usize },
    #[error("the file has a merge conflict in line {line}; resolve that first")]
    Conflict { line: usize },
    #[error(transparent)]
    Json(#[from] JsonError),
    #[error("it is a note of Obsidian's Excalidraw plugin, but its drawing is missing or damaged")]
    Obsidian,
    #[error("the drawing inside this picture is damaged")]
    Embedded,
    #[error("none of its elements can be read")]
    NoElements,
    #[error(transparent)]
    Strokes(#[from] DrawFileError),
}

/// Finds out what a file is, and reads it.
pub fn open(file: &[u8]) -> Result<Contents, OpenError> {
    if picture_file::is_raster(file) {
        return in_picture(embedded::in_png(file)?);
    }
    if let Some(kind) = other_kinds::by_beginning(file) {
        return Err(OpenError::OtherKind(kind));
    }
    if super::pdf::is_pdf(file) {
        return Ok(Contents::Pdf);
    }
    let other_kind = |start, otherwise| other_kinds::by_content(start).map_or(otherwise, OpenError::OtherKind);
    let text = decode(file).map_err(|line| match file.trim_ascii_start().first() {
        Some(b'{' | b'[' | b'<' | b'-') => OpenError::Encoding { line },
        _ => other_kind(file, OpenError::OtherKind("neither a drawing nor a picture in PNG, JPEG, WebP, GIF or SVG")),
    })?;
    open_text(&text).map_err(|error| match error {
        OpenError::Json(JsonError::Damaged { line, .. }) if is_conflict(&text, line) => OpenError::Conflict { line },
        OpenError::OtherKind(_) | OpenError::Json(JsonError::OtherData) => other_kind(text.as_bytes(), error),
        error => error,
    })
}

fn open_text(text: &str) -> Result<Contents, OpenError> {
    let start = text.trim_start();
    match start.bytes().next() {
        None => Err(OpenError::Empty),
        Some(b'{') if let Some(library) = Library::read(text)? => Ok(Contents::Library(library)),
        Some(b'{') => excalidraw::read(text).map(Contents::Scene),
        Some(b'[') => match draw_file::parse(text.as_bytes()) {
            Err(DrawFileError::Json(error)) => Err(error.into()),
            strokes => Ok(Contents::Strokes(strokes?)),
        },
        _ if picture_file::is_svg(start.as_bytes()) => in_picture(embedded::in_svg(start)?),
        _ if obsidian::is_note(start) => match excalidraw::read(&obsidian::drawing(start)?) {
            // The lines of the drawing aren't those of the note.
            Err(error) if is_damage(&error) => Err(OpenError::Obsidian),
            scene => scene.map(Contents::Scene),
        },
        _ => Err(OpenError::OtherKind("a text file without a drawing")),
    }
}

fn in_picture(scene: Option<String>) -> Result<Contents, OpenError> {
    let Some(scene) = scene else { return Ok(Contents::Picture) };
    let scene = excalidraw::read(&scene).map_err(|error| if is_damage(&error) { OpenError::Embedded } else { error });
    scene.map(Contents::Scene)
}

fn is_damage(error: &OpenError) -> bool {
    matches!(error, OpenError::Json(error) if !matches!(error, JsonError::TooMany { .. }))
}

fn is_conflict(text: &str, line: usize) -> bool {
    text.lines().nth(line.saturating_sub(1)).is_some_and(|line| line.starts_with("<<<<<<<"))
}

/// Reads a file, or a pipe, unless it has more than `limit` bytes.
#[cfg(not(target_arch = "wasm32"))]
pub fn read_file(path: &std::path::Path, limit: u64) -> Result<Vec<u8>, OpenError> {
    use std::io::Read;
    let file = std::fs::File::open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_dir() {
        return Err(OpenError::OtherKind("a folder; choose a file inside it"));
    }
    let check = |bytes| if bytes > limit { Err(OpenError::TooLarge { bytes, limit }) } else { Ok(()) };
    check(metadata.len())?;
    let mut contents = Vec::with_capacity(metadata.len() as usize);
    check(file.take(limit + 1).read_to_end(&mut contents)? as u64)?;
    Ok(contents)
}
