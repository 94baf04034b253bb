//! Makes a font for the letters whose own font a document doesn't contain.
//!
//! The reader takes one file for each of a document's fonts, but the board has East Asian letters in several files. So this
//! gathers a page's letters from all of them.

use crate::{
    drawing::{
        fonts::{Face, File},
        letters::Font,
    },
    formats::svg::font_file::{LONG_OFFSETS_AT, assemble, character_map},
    platform::pdf_worker::PdfError,
};
use bevy::math::{I16Vec2, Vec2};
use skrifa::{
    FontRef, GlyphId, MetadataProvider, Tag,
    instance::{LocationRef, Size},
    outline::OutlinePen,
};
use std::{collections::BTreeSet, time::Duration};

const UNITS_PER_EM: u16 = 1_000;
/// Where the tables `head` and `hhea` have that number, and the number of glyphs.
const UNITS_AT: usize = 18;
const GLYPHS_AT: usize = 34;
/// What stands for a letter that the board lacks too.
const BOX: char = '□';
const FETCH_CHECK_INTERVAL: Duration = Duration::from_millis(100);

pub fn has(letter: char) -> bool {
    letter.is_whitespace() || find(letter).is_some()
}

/// Returns a TrueType font. On a page, this waits for the board's fonts.
pub async fn with_letters(letters: &BTreeSet<char>) -> Result<Vec<u8>, PdfError> {
    // The first glyph stands for unknown letters.
    let mut glyphs = vec![Glyph::default()];
    for letter in letters {
        let found = find(*letter).or_else(|| find(if letter.is_whitespace() { ' ' } else { BOX }));
        let (face, id) = found.expect("Inter has both");
        glyphs.push(Glyph::read(file(face).await?, id).unwrap_or_default());
    }

    let mut outlines = Vec::new();
    let mut offsets = vec![0; 4];
    let mut widths = Vec::new();
    for glyph in &glyphs {
        glyph.write(&mut outlines);
        offsets.extend((outlines.len() as u32).to_be_bytes());
        widths.extend([glyph.width, 0].into_iter().flat_map(u16::to_be_bytes));
    }
    let count = (glyphs.len() as u16).to_be_bytes();
    let table = |tag| Face::Inter.metrics().table_data(Tag::new(tag)).expect("every font has it").as_bytes().to_vec();
    let mut header = table(b"head");
    header[UNITS_AT..][..2].copy_from_slice(&UNITS_PER_EM.to_be_bytes());
    header[LONG_OFFSETS_AT] = 1;
    let mut horizontal_header = table(b"hhea");
    horizontal_header[GLYPHS_AT..].copy_from_slice(&count);
    let numbered: Vec<_> = letters.iter().copied().zip((1..).map(GlyphId::new)).collect();
    Ok(assemble(vec![
        (b"cmap", character_map(&numbered)),
        (b"glyf", outlines),
        (b"head", header),
        (b"hhea", horizontal_header),
        (b"hmtx", widths),
        (b"loca", offsets),
        // Version 0.5 has only the number of glyphs.
        (b"maxp", vec![0, 0, 0x50, 0, count[0], count[1]]),
    ]))
}

/// Waits until the fonts for a plain text have arrived.
pub async fn wait_for(text: &str) -> Result<(), PdfError> {
    let faces: BTreeSet<Face> = text.chars().filter_map(find).map(|(face, _)| face).collect();
    for face in faces {
        file(face).await?;
    }
    Ok(())
}

fn find(letter: char) -> Option<(Face, GlyphId)> {
    Font::Plain.faces().into_iter().find_map(|face| Some((face, face.glyph(letter)?)))
}

async fn file(face: Face) -> Result<&'static [u8], PdfError> {
    loop {
        match face.request() {
            File::Here(bytes) => return Ok(bytes),
            File::Failed => return Err(PdfError::Unavailable("a font didn't load; check your connection".to_owned())),
            File::Unused | File::Needed | File::Loading => futures_timer::Delay::new(FETCH_CHECK_INTERVAL).await,
        }
    }
}

#[derive(Default)]
struct Glyph {
    width: u16,
    /// Each point's distance from the previous one, and whether it lies on the curve.
    steps: Vec<(I16Vec2, bool)>,
    pen: I16Vec2,
    /// The index of each contour's last point.
    ends: Vec<i16>,
}

impl Glyph {
    fn read(file: &[u8], id: GlyphId) -> Option<Self> {
        let font = FontRef::new(file).ok()?;
        let size = Size::new(UNITS_PER_EM.into());
        let width = font.glyph_metrics(size, LocationRef::default()).advance_width(id)?;
        let mut glyph = Self { width: width as u16, ..Self::default() };
        font.outline_glyphs().get(id)?.draw(size, &mut glyph).ok()?;
        Some(glyph)
    }

    /// Appends an entry of the table `glyf`.
    fn write(&self, table: &mut Vec<u8>) {
        if self.ends.is_empty() {
            return;
        }
        let bounds = [0, 0, UNITS_PER_EM as i16, UNITS_PER_EM as i16];
        let instruction_bytes = 0;
        let header = [&[self.ends.len() as i16][..], &bounds, &self.ends, &[instruction_bytes]].concat();
        table.extend(header.into_iter().flat_map(i16::to_be_bytes));
        table.extend(self.steps.iter().map(|(_, is_on_curve)| u8::from(*is_on_curve)));
        table.extend(self.steps.iter().flat_map(|(step, _)| step.x.to_be_bytes()));
        table.extend(self.steps.iter().flat_map(|(step, _)| step.y.to_be_bytes()));
    }

    fn add(&mut self, x: f32, y: f32, is_on_curve: bool) {
        let point = Vec2::new(x, y).round().as_i16vec2();
        self.steps.push((point - self.pen, is_on_curve));
        self.pen = point;
    }
}

impl OutlinePen for Glyph {
    fn move_to(&mut self, x: f32, y: f32) {
        self.add(x, y, true);
    }

    fn line_to(&mut self, x: f32, y: f32) {
        self.add(x, y, true);
    }

    fn quad_to(&mut self, control_x: f32, control_y: f32, x: f32, y: f32) {
        self.add(control_x, control_y, false);
        self.add(x, y, true);
    }

    /// The board's fonts have no cubic curves.
    fn curve_to(&mut self, _: f32, _: f32, _: f32, _: f32, x: f32, y: f32) {
        self.add(x, y, true);
    }

    fn close(&mut self) {
        self.ends.push(self.steps.len() as i16 - 1);
    }
}
