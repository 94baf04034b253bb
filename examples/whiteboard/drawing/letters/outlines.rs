//! Turns letters into triangles.

use super::{
    cache::{Cache, lock},
    line::Letter,
    stems::{self, Outward, Stems},
};
use crate::drawing::{Triangles, tessellation};
use bevy::prelude::*;
use lyon_tessellation::{FillRule, math::point, path::path::Builder};
use skrifa::{
    FontRef, MetadataProvider,
    instance::{LocationRef, Size},
    outline::{DrawSettings, OutlinePen},
};
use std::sync::Mutex;

/// The triangles of the letters that have been used, for a font size of [`SIZE`], and for each number of times that the
/// tolerance has been doubled.
static LETTERS: Mutex<Cache<(Letter, u8), Tessellated>> = Mutex::new(Cache::new(VERTICES_MAX));
/// The limit of that cache. A vertex takes about 20 bytes with its indices.
const VERTICES_MAX: usize = 1_000_000;
/// The font size at which letters are tessellated.
const SIZE: f32 = 64.0;
/// The maximum distance between the triangles' edge and a letter of that size.
const TOLERANCE: f32 = 0.15;
/// How often the tolerance can be doubled. Beyond that, letters lose their shape.
const DOUBLINGS_MAX: f32 = 4.0;

type Tessellated = (Triangles, Vec<Outward>);

/// Returns how often [`TOLERANCE`] can be doubled. `tolerance` is a share of the font size.
pub fn doublings(tolerance: f32) -> u8 {
    (tolerance * SIZE / TOLERANCE).log2().clamp(0.0, DOUBLINGS_MAX) as u8
}

/// Adds a letter from a font file. `place` receives points for a font size of one.
pub fn append(
    (triangles, stems): (&mut Triangles, &mut Stems),
    file: &[u8],
    letter: Letter,
    doublings: u8,
    place: impl Fn(Vec2) -> Vec2,
) {
    let create = || {
        let mut outline = tessellate(file, letter, TOLERANCE * f32::from(doublings).exp2());
        outline.vertices.shrink_to_fit();
        outline.indices.shrink_to_fit();
        let size = outline.vertices.len();
        let outwards = stems::outwards(&outline);
        ((outline, outwards), size)
    };
    let mut letters = lock(&LETTERS);
    let (outline, outwards) = letters.get((letter, doublings), create);
    tessellation::append(triangles, outline, |at| place(at / SIZE));
    stems.outwards.extend(outwards);
}

fn tessellate(file: &[u8], letter: Letter, tolerance: f32) -> Triangles {
    let mut outline = Outline { path: Builder::new(), is_open: false };
    let settings = DrawSettings::unhinted(Size::new(SIZE), LocationRef::default());
    if let Some(glyph) = FontRef::new(file).ok().and_then(|font| font.outline_glyphs().get(letter.glyph))
        && let Err(error) = glyph.draw(settings, &mut outline)
    {
        warn!("a letter could not be drawn: {error}");
    }
    outline.close();
    tessellation::fill(&outline.path.build(), FillRule::NonZero, tolerance)
}

/// Builds the path of a letter. In fonts, `y` grows upwards.
struct Outline {
    path: Builder,
    is_open: bool,
}

impl OutlinePen for Outline {
    fn move_to(&mut self, x: f32, y: f32) {
        self.close();
        self.path.begin(point(x, -y));
        self.is_open = true;
    }

    fn line_to(&mut self, x: f32, y: f32) {
        self.path.line_to(point(x, -y));
    }

    fn quad_to(&mut self, control_x: f32, control_y: f32, x: f32, y: f32) {
        self.path.quadratic_bezier_to(point(control_x, -control_y), point(x, -y));
    }

    fn curve_to(&mut self, from_x: f32, from_y: f32, to_x: f32, to_y: f32, x: f32, y: f32) {
        self.path.cubic_bezier_to(point(from_x, -from_y), point(to_x, -to_y), point(x, -y));
    }

    fn close(&mut self) {
        if std::mem::take(&mut self.is_open) {
            self.path.end(true);
        }
    }
}
