//! Reads a page's text, and finds the letters whose fonts the document doesn't contain.

use crate::messages::{PageText, TextLine};
use hayro::{
    hayro_interpret::{
        BlendMode, ClipPath, Context, Device, DrawMode, DrawProps, Image, ImageDrawProps, InterpreterCache,
        InterpreterSettings, SoftMask, TransformExt,
        font::{FontData, FontQuery, Glyph, GlyphId, GlyphRun, StandardFont},
        hayro_cmap::BfString,
        interpret_page,
    },
    hayro_syntax::page::Page,
    kurbo::{Affine, BezPath, Point, Rect, Size},
};
use std::{collections::BTreeSet, sync::Arc};

/// Limits on what a search knows of one page.
const TEXT_BYTES_MAX: usize = 32 * 1024;
const LINES_MAX: usize = 1_000;
const FALLBACK_LETTERS_MAX: usize = 10_000;
/// The font size in a glyph's own coordinates.
const EM: f64 = 1_000.0;
/// A wider gap between two letters is a space.
const SPACE_MIN: f64 = 0.15 * EM;

#[derive(Default)]
pub struct Reading {
    pub text: PageText,
    /// The letters that need the whiteboard's fonts.
    pub fallback_letters: BTreeSet<char>,
    /// Whether there are letters that no font can be found for.
    pub lacks_letters: bool,
}

/// Returns a font for one that the document doesn't contain. Only fonts with large character sets get the `fallback`.
pub fn resolve_font(query: &FontQuery, fallback: Option<&FontData>) -> (FontData, u32) {
    match (query, fallback) {
        (FontQuery::Fallback(font), Some(fallback)) if font.character_collection.is_some() => (fallback.clone(), 0),
        (FontQuery::Fallback(font), _) => font.pick_standard_font().get_font_data(),
        (FontQuery::Standard(font), _) => font.get_font_data(),
    }
}

pub fn read(page: &Page) -> Reading {
    // The interpreter shares fonts with equal contents, so an additional byte keeps this one apart.
    let (helvetica, _) = StandardFont::Helvetica.get_font_data();
    let marker: FontData = Arc::new([(*helvetica).as_ref(), &[0]].concat());
    let fallback = marker.clone();
    let settings = InterpreterSettings {
        font_resolver: Arc::new(move |query| Some(resolve_font(query, Some(&fallback)))),
        ..Default::default()
    };
    let (width, height) = page.render_dimensions();
    let page_size = Size::new(width.into(), height.into());
    let cache = InterpreterCache::new();
    let transform = page.initial_transform(true).to_kurbo();
    let mut context = Context::new(transform, page_size.to_rect(), &cache, page.xref(), settings);
    let mut collector = Collector { reading: Reading::default(), marker, page_size, pen: None, bytes: 0 };
    interpret_page(page, &mut context, &mut collector);
    collector.reading
}

struct Collector {
    reading: Reading,
    /// The font that glyphs have if they need the fallback.
    marker: FontData,
    page_size: Size,
    /// Where the previous letter has ended.
    pen: Option<Point>,
    bytes: usize,
}

impl Collector {
    fn uses_fallback(&self, glyph: &Glyph) -> bool {
        let Glyph::Outline(glyph) = glyph else { return false };
        glyph.font_data().is_some_and(|font| Arc::ptr_eq(&font.data, &self.marker))
    }

    fn check(&mut self, glyph: &Glyph, letters: &str, uses_fallback: bool) {
        let reading = &mut self.reading;
        if uses_fallback {
            match letters.chars().next() {
                Some(letter) if reading.fallback_letters.len() < FALLBACK_LETTERS_MAX => {
                    reading.fallback_letters.insert(letter);
                    reading.lacks_letters |= letter == char::REPLACEMENT_CHARACTER;
                }
                _ => reading.lacks_letters = true,
            }
        } else if let Glyph::Outline(glyph) = glyph {
            let is_visible = letters.chars().any(|letter| !letter.is_whitespace() && !letter.is_control());
            reading.lacks_letters |= is_visible && glyph.glyph_id() == GlyphId::NOTDEF;
        }
    }

    fn append(&mut self, letters: &str, advance: f64, to_page: Affine) {
        let lines = &mut self.reading.text.lines;
        self.bytes += letters.len() + 1;
        if self.bytes > TEXT_BYTES_MAX || lines.len() >= LINES_MAX {
            return;
        }
        let to_shares = Affine::scale_non_uniform(self.page_size.width.recip(), self.page_size.height.recip());
        let area = (to_shares * to_page).transform_rect_bbox(Rect::new(0.0, -0.2 * EM, advance, 0.8 * EM));
        let [left, top, right, bottom] = [area.x0, area.y0, area.x1, area.y1].map(|edge| edge as f32);
        // In the glyph's own coordinates, text runs along the x axis however it is turned.
        let previous = self.pen.replace(to_page * Point::new(advance, 0.0)).map(|pen| to_page.inverse() * pen);
        match lines.last_mut().zip(previous) {
            Some((line, previous)) if previous.y.abs() < 0.7 * EM => {
                if previous.x < -SPACE_MIN {
                    line.text.push(' ');
                }
                line.text.push_str(letters);
                let known = line.area;
                line.area = [known[0].min(left), known[1].min(top), known[2].max(right), known[3].max(bottom)];
            }
            _ => lines.push(TextLine { text: letters.to_owned(), area: [left, top, right, bottom] }),
        }
    }
}

impl<'a> Device<'a> for Collector {
    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, 'a>, properties: DrawProps<'a>, mode: &DrawMode) {
        let uses_fallback = run.glyphs().first().is_some_and(|glyph| self.uses_fallback(glyph));
        for glyph in run.glyphs() {
            let letters = match glyph.as_unicode() {
                Some(BfString::Char(letter)) => letter.to_string(),
                Some(BfString::String(letters)) => letters,
                None => String::new(),
            };
            // Scans have invisible text for searching.
            if !matches!(mode, DrawMode::Invisible) {
                self.check(glyph, &letters, uses_fallback);
            }
            let advance = match &**glyph {
                Glyph::Outline(glyph) => glyph.advance_width(),
                Glyph::Type3(glyph) => glyph.advance_width(),
            };
            self.append(&letters, advance.map_or(EM / 2.0, f64::from), properties.transform * glyph.transform());
        }
    }

    fn draw_path(&mut self, _: &BezPath, _: DrawProps<'a>, _: &DrawMode) {}
    fn draw_image(&mut self, _: Image<'a, '_>, _: ImageDrawProps<'a>) {}
    fn push_clip_path(&mut self, _: &ClipPath) {}
    fn pop_clip(&mut self) {}
    fn push_transparency_group(&mut self, _: f32, _: Option<SoftMask<'a>>, _: BlendMode, _: bool, _: bool) {}
    fn pop_transparency_group(&mut self) {}
}
