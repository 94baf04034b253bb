//! Opens a document, and finds the damage that the parser would silently pass over.

use crate::copier;
use bytes::Bytes;
use hayro::hayro_syntax::{
    DecryptionError, Filter, LoadPdfError, Pdf,
    object::{Array, Object, Stream},
    page::Page,
};
use std::io::{self, Read};

/// The maximum number of pages to choose from.
const PAGES_MAX: usize = 10_000;
const STREAM_BYTES_MAX: u64 = 256 << 20;
/// How much other data may follow a document's end.
const TRAILING_BYTES_MAX: usize = 4_096;

#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    #[error("the PDF document is incomplete; copy or download it again")]
    Incomplete,
    #[error("the PDF document is damaged; if another program shows it, print it to a new PDF file there")]
    Damaged,
    #[error("page {0} of the PDF document is damaged")]
    DamagedPage(usize),
    #[error("the PDF document is encrypted in an unknown way; print it to a new PDF file without a password")]
    Encrypted,
    #[error("the PDF document needs a password")]
    NeedsPassword,
    #[error("the PDF document has {0} pages, but the limit is {PAGES_MAX}; print the ones you need to a new PDF file")]
    TooLong(usize),
    #[error("a part of the PDF document unpacks to more than {} MB, which is the limit", STREAM_BYTES_MAX >> 20)]
    LargePart,
}

impl Refusal {
    pub fn damaged_page(index: u16) -> Self {
        Self::DamagedPage(usize::from(index) + 1)
    }
}

pub fn open(file: Bytes, password: &str) -> Result<Pdf, Refusal> {
    // The parser would show the missing pages of an interrupted download as blank ones.
    let tail = file.windows(5).rev().skip_while(|bytes| bytes[4] <= b' ');
    tail.take(TRAILING_BYTES_MAX).find(|bytes| *bytes == b"%%EOF").ok_or(Refusal::Incomplete)?;
    let document = Pdf::new_with_password(Vec::from(file), password).map_err(|error| match error {
        LoadPdfError::Decryption(DecryptionError::PasswordProtected) => Refusal::NeedsPassword,
        LoadPdfError::Decryption(_) => Refusal::Encrypted,
        LoadPdfError::Invalid => Refusal::Damaged,
    })?;
    match document.pages().len() {
        0 => Err(Refusal::Damaged),
        1..=PAGES_MAX => Ok(document),
        pages => Err(Refusal::TooLong(pages)),
    }
}

/// Checks the size and the checksum of each zlib stream in a chain of filters. The parser would use the beginning of a
/// damaged one.
pub fn verify(stream: &Stream) -> Result<(), Refusal> {
    let filters = stream.filters();
    for place in (0..filters.len()).filter(|place| filters[*place] == Filter::FlateDecode) {
        let packed = if place == 0 { stream.raw_data() } else { first_filters(stream, place)?.into() };
        match io::copy(&mut flate2::bufread::ZlibDecoder::new(&*packed).take(STREAM_BYTES_MAX), &mut io::sink()) {
            Ok(STREAM_BYTES_MAX) => return Err(Refusal::LargePart),
            // Some programs leave out the checksum.
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(Refusal::Damaged),
            _ => {}
        }
    }
    Ok(())
}

/// Returns a stream's data after this many of its filters. The parser only applies whole chains.
fn first_filters(stream: &Stream, count: usize) -> Result<Vec<u8>, Refusal> {
    let mut entries = lopdf::Dictionary::new();
    for key in ["Filter", "DecodeParms"] {
        let list = stream.dict().get::<Array>(key).unwrap_or_default();
        entries.set(key, Vec::from_iter(list.iter::<Object>().take(count).map(|item| copier::direct_value(&item))));
    }
    let shortened = lopdf::Stream::new(entries, stream.raw_data().into_owned());
    shortened.decompressed_content_with_limit(STREAM_BYTES_MAX as usize).map_err(|error| match error {
        lopdf::Error::Decompress(lopdf::DecompressError::MemoryLimitExceeded { .. }) => Refusal::LargePart,
        _ => Refusal::Damaged,
    })
}

pub fn size_in_points(page: &Page) -> [f32; 2] {
    let unit = page.raw().get::<f32>("UserUnit").filter(|unit| *unit > 0.0).unwrap_or(1.0);
    <[f32; 2]>::from(page.render_dimensions()).map(|side| side * unit)
}
