//! What the whiteboard asks its reader for PDF documents, and what that answers.
//!
//! The whiteboard compiles this file too, so that its page doesn't depend on the reader's code.

use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{collections::BTreeSet, time::Duration};

/// The maximum size of an encoded request or answer.
pub const MESSAGE_BYTES_MAX: usize = 512 << 20;

/// Pages are counted from zero, in the document that was opened last.
#[derive(Clone, Serialize, Deserialize)]
pub enum Request {
    /// Opens a document. The answer is [`Answer::Opened`] or [`Answer::NeedsPassword`].
    Open { file: Bytes, password: String },
    /// Makes a document with only what these pages show, and without a password. The answer is [`Answer::Written`].
    Extract(Vec<u16>),
    /// The answer is [`Answer::Picture`] or [`Answer::NeedsFont`].
    Draw(Drawing),
    /// Reads a page's text, comments and links. The answer is [`Answer::Text`].
    Read(u16),
    /// Puts original pages beneath those of the open document, without what those cover. The answer is [`Answer::Written`].
    Underlay { documents: Vec<Bytes>, originals: Vec<Option<Original>> },
}

impl Request {
    /// Returns after how much time the reader is stopped. Other pages wait while one is drawn.
    pub fn time_max(&self) -> Duration {
        Duration::from_secs(match self {
            Self::Draw(_) | Self::Read(_) => 30,
            Self::Open { .. } => 120,
            Self::Extract(pages) => 120 + pages.len() as u64,
            Self::Underlay { originals, .. } => 120 + originals.len() as u64,
        })
    }
}

/// A part of a page to draw. Lengths are in pixels.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Drawing {
    pub page: u16,
    pub page_size: [u32; 2],
    pub corner: [u32; 2],
    pub size: [u16; 2],
    /// Asks for a PNG or JPEG file instead of four bytes for each pixel.
    pub is_packed: bool,
    /// A TrueType font with the letters that [`Answer::NeedsFont`] has named.
    pub fallback_font: Option<Bytes>,
}

/// The page that belongs beneath some writing.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Original {
    pub document: usize,
    pub page: u16,
    /// How far people have turned it clockwise.
    pub quarter_turns: u16,
}

#[derive(Serialize, Deserialize)]
pub enum Answer {
    Opened {
        /// The width and height of each page, in points.
        sizes: Vec<[f32; 2]>,
        /// The number that is printed on each page. Empty if the document doesn't say.
        labels: Vec<String>,
    },
    /// The password is missing or wrong.
    NeedsPassword,
    Written(Written),
    Picture {
        bytes: Bytes,
        gaps: BTreeSet<Gap>,
        /// Those of the whole page.
        notes: Vec<Note>,
    },
    /// The page has these letters in East Asian fonts that the document doesn't contain.
    NeedsFont(BTreeSet<char>),
    Text(PageText),
    Refused(String),
}

/// A new document.
#[derive(Serialize, Deserialize)]
pub struct Written {
    pub file: Bytes,
    pub pages: Vec<WrittenPage>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct WrittenPage {
    pub has_comments: bool,
    /// The page lacks these, because the reader has no fonts for them.
    pub values: Vec<FieldValue>,
}

/// The text in a form field.
#[derive(Serialize, Deserialize)]
pub struct FieldValue {
    pub text: String,
    /// Left, top, right and bottom, as shares of the page's sides.
    pub area: [f32; 4],
    /// The font size, as a share of the page's height. A text that doesn't fit has to be smaller.
    pub size: f32,
    pub color: [u8; 3],
    /// From 0 for the left to 1 for the right.
    pub alignment: f32,
    pub wraps: bool,
}

/// Something on a page that can't be drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Gap {
    Letters,
    Picture,
    Mark,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PageText {
    pub lines: Vec<TextLine>,
    pub notes: Vec<Note>,
}

/// A comment or a link.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Note {
    pub kind: NoteKind,
    /// Left, top, right and bottom, as shares of the page's sides.
    pub area: [f32; 4],
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum NoteKind {
    Comment(String),
    Address(String),
    /// Leads to this page of the same document.
    Page(u16),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TextLine {
    pub text: String,
    /// Left, top, right and bottom, as shares of the page's sides.
    pub area: [f32; 4],
}

#[cfg(target_arch = "wasm32")]
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    bincode::serde::encode_to_vec(message, bincode::config::standard()).expect("messages have only plain values")
}

#[cfg(target_arch = "wasm32")]
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let format = bincode::config::standard().with_limit::<MESSAGE_BYTES_MAX>();
    bincode::serde::decode_from_slice(bytes, format).ok().map(|(message, _)| message)
}

/// Writes a message without copying its pixels or its file first.
#[cfg(not(target_arch = "wasm32"))]
pub fn send(pipe: impl std::io::Write, message: &impl Serialize) -> Option<()> {
    let mut buffered = std::io::BufWriter::new(pipe);
    bincode::serde::encode_into_std_write(message, &mut buffered, bincode::config::standard()).ok()?;
    std::io::Write::flush(&mut buffered).ok()
}

/// Requests and answers take turns, so the buffer can't swallow a part of the next message.
#[cfg(not(target_arch = "wasm32"))]
pub fn receive<T: DeserializeOwned>(pipe: impl std::io::Read) -> Option<T> {
    let format = bincode::config::standard().with_limit::<MESSAGE_BYTES_MAX>();
    bincode::serde::decode_from_std_read(&mut std::io::BufReader::new(pipe), format).ok()
}
