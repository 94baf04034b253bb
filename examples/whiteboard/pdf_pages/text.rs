//! Reads the text that a page shows, and finds the letters whose fonts the document doesn't contain.

use crate::{
    messages::TextLine,
    reading_order::{self, Cluster},
};
use hayro::{
    hayro_interpret::{
        BlendMode, ClipPath, Context, Device, DrawMode, DrawProps, Image, ImageDrawProps, InterpreterCache,
        InterpreterSettings, SoftMask, TransformExt,
        font::{FontData, FontQuery, Glyph, GlyphId, GlyphRun, StandardFont},
        hayro_cmap::BfString,
        interpret, interpret_page,
    },
    hayro_syntax::{
        content::TypedIter,
        object::Stream,
        page::{Page, Resources},
    },
    kurbo::{Affine, BezPath, Point, Rect, Shape, Size},
};
use std::{
    collections::BTreeSet,
    sync::{Arc, LazyLock},
};

/// Limits on what a search knows of one page.
const TEXT_BYTES_MAX: usize = 32 * 1024;
const LINES_MAX: usize = 1_000;
const FALLBACK_LETTERS_MAX: usize = 10_000;
/// The font size in a glyph's own coordinates.
const EM: f64 = 1_000.0;

#[derive(Default)]
pub struct Reading {
    pub lines: Vec<TextLine>,
    /// The letters that need the whiteboard's fonts.
    pub fallback_letters: BTreeSet<char>,
    /// Whether there are letters that no font can be found for.
    pub lacks_letters: bool,
}

/// The font that glyphs have if they need the fallback. The interpreter shares fonts with equal contents, so an additional byte
/// keeps this one apart.
static MARKER: LazyLock<FontData> = LazyLock::new(|| {
    let (helvetica, _) = StandardFont::Helvetica.get_font_data();
    Arc::new([(*helvetica).as_ref(), &[0]].concat())
});

/// Returns the settings with which [`uses_fallback`] works.
pub fn marking_settings() -> InterpreterSettings {
    InterpreterSettings {
        font_resolver: Arc::new(|query| Some(resolve_font(query, Some(&MARKER)))),
        ..Default::default()
    }
}

pub fn uses_fallback(glyph: &Glyph) -> bool {
    matches!(glyph, Glyph::Outline(glyph) if glyph.font_data().is_some_and(|font| Arc::ptr_eq(&font.data, &MARKER)))
}

/// Returns a font for one that the document doesn't contain. Only fonts with large character sets get the `fallback`.
pub fn resolve_font(query: &FontQuery, fallback: Option<&FontData>) -> (FontData, u32) {
    match (query, fallback) {
        (FontQuery::Fallback(font), Some(fallback)) if font.character_collection.is_some() => (fallback.clone(), 0),
        (FontQuery::Fallback(font), _) => font.pick_standard_font().get_font_data(),
        (FontQuery::Standard(font), _) => font.get_font_data(),
    }
}

/// Returns what a glyph stands for, if the document says.
pub fn letters(glyph: &Glyph) -> String {
    match glyph.as_unicode() {
        Some(BfString::Char(letter)) => letter.to_string(),
        Some(BfString::String(letters)) => letters,
        None => String::new(),
    }
}

/// Returns a glyph's width in its own coordinates.
pub fn advance(glyph: &Glyph) -> f64 {
    let advance = match glyph {
        Glyph::Outline(glyph) => glyph.advance_width(),
        Glyph::Type3(glyph) => glyph.advance_width(),
    };
    advance.map_or(EM / 2.0, f64::from)
}

pub fn read(page: &Page) -> Reading {
    let (width, height) = page.render_dimensions();
    let size = Size::new(width.into(), height.into());
    collect(page, page.initial_transform(true).to_kurbo(), size, |context, collector| {
        interpret_page(page, context, collector)
    })
}

/// Returns whether the stored appearance of a form field has exactly these letters, in any order.
pub fn shows<'a>(page: &Page<'a>, appearance: &Stream<'a>, text: &str) -> bool {
    let Some(resources) = appearance.dict().get("Resources").map(Resources::new) else { return false };
    let content = appearance.decoded_data().unwrap_or_default();
    let (width, height) = page.render_dimensions();
    let reading = collect(page, Affine::IDENTITY, Size::new(width.into(), height.into()), |context, collector| {
        interpret(TypedIter::new(&content), &resources, context, collector);
    });
    let sorted = |text: &str| {
        let mut letters: Vec<char> = text.chars().filter(|letter| !letter.is_whitespace()).collect();
        letters.sort_unstable();
        letters
    };
    !reading.lacks_letters
        && sorted(&String::from_iter(reading.lines.into_iter().map(|line| line.text))) == sorted(text)
}

fn collect<'a>(
    page: &Page<'a>,
    transform: Affine,
    page_size: Size,
    interpret: impl FnOnce(&mut Context<'a>, &mut Collector),
) -> Reading {
    let settings = marking_settings();
    let cache = InterpreterCache::new();
    let mut context = Context::new(transform, page_size.to_rect(), &cache, page.xref(), settings);
    let mut collector =
        Collector { reading: Reading::default(), page: page_size.to_rect(), clips: Vec::new(), line: None, bytes: 0 };
    interpret(&mut context, &mut collector);
    collector.end_line();
    collector.reading
}

struct Collector {
    reading: Reading,
    page: Rect,
    /// The boxes around the clipping paths.
    clips: Vec<Rect>,
    line: Option<Line>,
    bytes: usize,
}

/// The line that is being read.
struct Line {
    clusters: Vec<Cluster>,
    area: Rect,
    /// Leads from the page to the first glyph's coordinates. There, text runs along the x axis however it is turned.
    from_page: Affine,
    /// Where the previous letter has ended.
    pen: Point,
}

impl Collector {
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

    fn append(&mut self, letters: String, advance: f64, to_page: Affine, area: Rect) {
        self.bytes += letters.len() + 1;
        if self.bytes > TEXT_BYTES_MAX || self.reading.lines.len() >= LINES_MAX {
            return;
        }
        if !self.line.as_ref().is_some_and(|line| (to_page.inverse() * line.pen).y.abs() < 0.7 * EM) {
            self.end_line();
        }
        let pen = to_page * Point::new(advance, 0.0);
        let line =
            self.line.get_or_insert_with(|| Line { clusters: Vec::new(), area, from_page: to_page.inverse(), pen });
        let [start, end, em] = [0.0, advance, EM].map(|x| (line.from_page * to_page * Point::new(x, 0.0)).x);
        line.clusters.push(Cluster { letters, start, end, size: (em - start).abs() });
        line.area = line.area.union(area);
        line.pen = pen;
    }

    fn end_line(&mut self) {
        let Some(Line { clusters, area, .. }) = self.line.take() else { return };
        let Size { width, height } = self.page.size();
        let area = [area.x0 / width, area.y0 / height, area.x1 / width, area.y1 / height].map(|share| share as f32);
        self.reading.lines.push(TextLine { text: reading_order::join(clusters), area });
    }
}

impl<'a> Device<'a> for Collector {
    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, 'a>, properties: DrawProps<'a>, mode: &DrawMode) {
        let uses_fallback = run.glyphs().first().is_some_and(|glyph| self::uses_fallback(glyph));
        for glyph in run.glyphs() {
            let advance = advance(glyph);
            let to_page = properties.transform * glyph.transform();
            let area = to_page.transform_rect_bbox(Rect::new(0.0, -0.2 * EM, advance, 0.8 * EM));
            if !self.clips.iter().chain([&self.page]).all(|clip| clip.overlaps(area)) {
                continue;
            }
            let letters = letters(glyph);
            // Scans have invisible text for searching.
            if !matches!(mode, DrawMode::Invisible) {
                self.check(glyph, &letters, uses_fallback);
            }
            self.append(letters, advance, to_page, area);
        }
    }

    fn push_clip_path(&mut self, clip: &ClipPath) {
        self.clips.push(clip.path.bounding_box());
    }

    fn pop_clip(&mut self) {
        self.clips.pop();
    }

    fn draw_path(&mut self, _: &BezPath, _: DrawProps<'a>, _: &DrawMode) {}
    fn draw_image(&mut self, _: Image<'a, '_>, _: ImageDrawProps<'a>) {}
    fn push_transparency_group(&mut self, _: f32, _: Option<SoftMask<'a>>, _: BlendMode, _: bool, _: bool) {}
    fn pop_transparency_group(&mut self) {}
}
