//! Decides which paintings of a page can be seen. A *painting* is a letter, a path or a picture.
//!
//! A painting stays only if it is known to be shown. Its box proves that for plain print (`doubts.rs`). All others are drawn,
//! each on its own (`sprites.rs`), and judged by what they change in the finished page (`judge.rs`).

mod cut_path;
mod cut_picture;
mod doubts;
mod effect;
mod judge;
mod paints;
mod plane;
mod sprites;
mod survey;

pub use survey::{Kind, NUMBER_TAG, Painting, Source, Survey};

use crate::picture::NewPicture;
use doubts::Doubt;
use hayro::{
    hayro_interpret::{Context, Device, InterpreterCache, InterpreterSettings, RenderContent, interpret_page},
    hayro_syntax::page::Page,
    kurbo::{Affine, BezPath, Rect},
};
use plane::Bounds;
use sprites::Sprites;
use std::{cell::RefCell, collections::HashMap, rc::Rc};

/// The pixels for each point with which paintings are drawn, unless that exceeds the limits below.
const SCALE: f64 = 2.0;
const SIDE_MAX_PX: f64 = 6_000.0;
/// The sum for all paintings. A pixel takes seven bytes.
const PIXELS_MAX: f64 = 48e6;
/// Coarser pixels prove nothing about a letter.
const SCALE_MIN: f64 = 0.4;
/// The judge also looks at what lies this far around a painting, in points.
const SURROUNDINGS: f64 = 12.0;

/// What becomes of a painting.
#[derive(Clone)]
pub enum Verdict {
    Keep,
    Remove,
    /// The path without its hidden parts, in the same coordinates.
    Path(BezPath),
    /// The picture without its hidden parts. The transform leads into the unit square of the original.
    Picture(Rc<NewPicture>, Affine),
}

impl Verdict {
    pub fn is_unchanged(&self) -> bool {
        matches!(self, Self::Keep)
    }

    pub fn is_removed(&self) -> bool {
        matches!(self, Self::Remove)
    }
}

/// What the pages of one document share.
#[derive(Default)]
pub struct Caches<'a> {
    interpreter: InterpreterCache<'a>,
    /// The box around each glyph's outline, unless it has none.
    glyph_boxes: RefCell<HashMap<u128, Option<Rect>>>,
}

impl<'a> Caches<'a> {
    fn interpret(&self, page: &Page<'a>, transform: Affine, device: &mut impl Device<'a>) {
        let settings = InterpreterSettings { render_content: RenderContent::PAGE, ..crate::text::marking_settings() };
        let area = transform.transform_rect_bbox(crate::shown_area(page));
        let mut context = Context::new(transform, area, &self.interpreter, page.xref(), settings);
        interpret_page(page, &mut context, device);
    }
}

/// Returns a verdict for each painting in the page's survey.
pub fn verdicts<'a>(page: &Page<'a>, paintings: &[Painting], caches: &Caches<'a>) -> Vec<Verdict> {
    let area = crate::shown_area(page);
    let doubts = doubts::of(paintings, area);
    let unproven = |doubt: &Doubt| if *doubt == Doubt::Doubtful { Verdict::Remove } else { Verdict::Keep };
    let mut verdicts: Vec<Verdict> = doubts.iter().map(unproven).collect();

    let with_doubts = || paintings.iter().zip(&doubts);
    let doubtful = with_doubts().filter(|(_, doubt)| **doubt == Doubt::Doubtful).filter_map(|(it, _)| it.unclipped);
    if let Some(stage) = doubtful.reduce(|all, one| all.union(one)) {
        let stage = stage.inflate(SURROUNDINGS, SURROUNDINGS).intersect(area);
        let drawn = with_doubts().filter(|(_, doubt)| **doubt != Doubt::Shown).filter_map(|(it, _)| it.unclipped);
        let drawn_area: f64 = drawn.map(|one| one.inflate(1.0, 1.0).intersect(stage).area()).sum();
        let scale = SCALE.min(SIDE_MAX_PX / stage.size().max_side()).min((PIXELS_MAX / drawn_area).sqrt());
        if scale >= SCALE_MIN {
            let to_pixels = Affine::scale(scale) * Affine::translate(-area.origin().to_vec2());
            let stage = Bounds::around(to_pixels.transform_rect_bbox(stage));
            let mut sprites = Sprites::for_page(stage, to_pixels.transform_rect_bbox(area), &doubts);
            caches.interpret(page, to_pixels, &mut sprites);
            judge::judge(sprites.finish(), stage, scale, is_scan(paintings, area), &mut verdicts);
        }
    }
    keep_twins(paintings, &mut verdicts);
    remove_lone_spaces(paintings, &mut verdicts);
    verdicts
}

/// Returns whether pictures fill so much of the page that its invisible text may be what they say.
fn is_scan(paintings: &[Painting], page: Rect) -> bool {
    let pictures = paintings.iter().filter(|painting| painting.kind == Kind::Picture);
    3.0 * pictures.filter_map(|picture| picture.unclipped).map(|area| area.area()).sum::<f64>() > page.area()
}

/// Bold print, outlines and shadows draw a letter twice. The hidden one says nothing that the shown one doesn't.
fn keep_twins(paintings: &[Painting], verdicts: &mut [Verdict]) {
    if !verdicts.iter().any(Verdict::is_removed) {
        return;
    }
    let mut shown: HashMap<u128, Vec<Rect>> = HashMap::new();
    for (letter, verdict) in paintings.iter().zip(&*verdicts) {
        if letter.kind == Kind::Letter && verdict.is_unchanged() {
            shown.entry(letter.glyph).or_default().push(letter.area);
        }
    }
    for (letter, verdict) in paintings.iter().zip(verdicts) {
        let is_twin = |other: &Rect| 2.0 * other.intersect(letter.area).area() > letter.area.area();
        let has_twin = || shown.get(&letter.glyph).is_some_and(|others| others.iter().any(is_twin));
        if letter.kind == Kind::Letter && verdict.is_removed() && has_twin() {
            *verdict = Verdict::Keep;
        }
    }
}

/// The spaces between removed letters would tell the lengths of their words.
fn remove_lone_spaces(paintings: &[Painting], verdicts: &mut [Verdict]) {
    for number in (1..paintings.len().saturating_sub(1)).filter(|number| paintings[*number].kind == Kind::Space) {
        if verdicts[number - 1].is_removed() && verdicts[number + 1].is_removed() {
            verdicts[number] = Verdict::Remove;
        }
    }
}
