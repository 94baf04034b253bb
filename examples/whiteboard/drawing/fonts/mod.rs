//! The fonts: Excalidraw's for texts, Inter for the panels, and Inter, Patrick Hand and JetBrains Mono for the texts of stored
//! boards. Noto and Symbola have other scripts and symbols. The text files in this folder have the licences.
//!
//! A page contains the fonts in `fetched/` without their outlines, and fetches those when it has to draw them. So every
//! device can measure every text at once, with the same result. `cut.py` writes these files and `BoardPlain.ttf`. The
//! others were cut with fontTools, too:
//!
//! ```text
//! pyftsubset Inter-Regular.ttf --layout-features=kern,mark,mkmk,ccmp,locl --no-hinting --drop-tables+=STAT,gasp \
//!     --unicodes=20-7E,A0-24F,300-304,306-30C,323,370-3FF,400-45F,490-491,1E00-1EFF,2010-2027,2030-203A,20AC,2190-2193,2212,221E,25A1,25CB,25CF,FFFD
//!
//! pyftsubset PatrickHand-Regular.ttf --layout-features=kern --no-hinting --drop-tables+=STAT,gasp,DSIG \
//!     --unicodes=20-7E,A0-24F,2010-2027,2030-203A,20AC,2212
//! ```

use skrifa::{FontRef, MetadataProvider};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

macro_rules! fetched {
    ($name:literal) => {
        Source::new(
            $name,
            include_bytes!(concat!("metrics/", $name, ".ttf")),
            cfg_select! {
                target_arch = "wasm32" => { File::Unused }
                _ => { File::Here(include_bytes!(concat!("fetched/", $name, ".ttf"))) }
            },
        )
    };
}

/// In the order of [`Face::ALL`].
static SOURCES: LazyLock<[Source; Face::ALL.len()]> = LazyLock::new(|| {
    let embedded = |name, file: &'static [u8]| Source::new(name, file, File::Here(file));
    [
        embedded("BoardPlain", include_bytes!("BoardPlain.ttf")),
        fetched!("BoardHand"),
        fetched!("BoardCode"),
        fetched!("BoardSketch"),
        fetched!("BoardGrotesque"),
        fetched!("BoardComic"),
        fetched!("BoardHeading"),
        fetched!("JetBrainsMono"),
        embedded("Patrick Hand", include_bytes!("PatrickHand-Regular.ttf")),
        embedded("Inter", include_bytes!("Inter-Regular.ttf")),
        fetched!("NotoEmoji"),
        fetched!("NotoSansHan"),
        fetched!("NotoSansHanExtra"),
        fetched!("NotoSansHangul"),
        fetched!("NotoSansArabic"),
        fetched!("NotoSansHebrew"),
        fetched!("NotoSansDevanagari"),
        fetched!("NotoSansThai"),
        fetched!("Symbola"),
        fetched!("NotoSansSigns"),
        fetched!("NotoSansMath"),
    ]
});

/// One of the fonts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Face {
    Nunito,
    Excalifont,
    Cascadia,
    Virgil,
    Helvetica,
    ComicShanns,
    LilitaOne,
    Mono,
    PatrickHand,
    Inter,
    Emoji,
    /// Kana, and the common letters of Japanese and simplified Chinese.
    Han,
    /// Traditional Chinese, and rarer letters.
    HanExtra,
    Hangul,
    Arabic,
    Hebrew,
    Devanagari,
    Thai,
    Symbols,
    /// Raised and lowered letters, fractions, phonetics and ancient Greek.
    Signs,
    Mathematics,
}

/// The state of the file that has a font's outlines.
#[derive(Clone, Copy)]
#[cfg_attr(not(target_arch = "wasm32"), expect(dead_code, reason = "the native program contains all files"))]
pub enum File {
    Unused,
    Needed,
    Loading,
    /// A download has failed. The page keeps trying.
    Failed,
    Here(&'static [u8]),
}

struct Source {
    name: &'static str,
    metrics: FontRef<'static>,
    file: Mutex<File>,
}

impl Source {
    fn new(name: &'static str, metrics: &'static [u8], file: File) -> Self {
        Self { name, metrics: FontRef::new(metrics).expect("the file is a font"), file: Mutex::new(file) }
    }
}

impl Face {
    /// All fonts. From Inter on, they are searched for a letter in this order.
    pub const ALL: [Self; 21] = [
        Self::Nunito,
        Self::Excalifont,
        Self::Cascadia,
        Self::Virgil,
        Self::Helvetica,
        Self::ComicShanns,
        Self::LilitaOne,
        Self::Mono,
        Self::PatrickHand,
        Self::Inter,
        Self::Emoji,
        Self::Han,
        Self::HanExtra,
        Self::Hangul,
        Self::Arabic,
        Self::Hebrew,
        Self::Devanagari,
        Self::Thai,
        Self::Symbols,
        Self::Signs,
        Self::Mathematics,
    ];

    pub fn name(self) -> &'static str {
        SOURCES[self as usize].name
    }

    /// Returns the tables that choose, measure and place letters.
    pub fn metrics(self) -> &'static FontRef<'static> {
        &SOURCES[self as usize].metrics
    }

    pub fn glyph(self, letter: char) -> Option<skrifa::GlyphId> {
        self.metrics().charmap().map(letter)
    }

    pub fn file(self) -> MutexGuard<'static, File> {
        SOURCES[self as usize].file.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes a page fetch the file, unless it has already started to.
    pub fn request(self) -> File {
        let mut file = self.file();
        if matches!(*file, File::Unused) {
            *file = File::Needed;
        }
        *file
    }
}

impl File {
    pub fn bytes(self) -> Option<&'static [u8]> {
        if let Self::Here(bytes) = self { Some(bytes) } else { None }
    }
}

/// Returns the number of fonts that can be drawn. Texts have to be drawn again when it changes.
pub fn loaded() -> usize {
    Face::ALL.iter().filter_map(|face| face.file().bytes()).count()
}
