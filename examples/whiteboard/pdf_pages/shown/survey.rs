//! Lists a page's paintings with their boxes, without drawing them. Areas are in the page's coordinates, in points.

use super::Caches;
use crate::text;
use hayro::{
    hayro_interpret::{
        BlendMode, CacheKey, ClipPath, Device, DrawMode, DrawProps, Image, ImageDrawProps, Paint, SoftMask,
        StrokeProps,
        font::{Glyph, GlyphId, GlyphRun},
    },
    hayro_syntax::{object::Dict, page::Page},
    kurbo::{Affine, BezPath, Join, ParamCurveExtrema, PathEl, Point, Rect, Shape},
};

/// A mark with this tag and a number says which instruction comes next.
pub const NUMBER_TAG: &str = "Instruction";
/// The font size in a glyph's own coordinates.
const EM: f64 = 1_000.0;
/// Readers draw every line at least a pixel wide. This is half of that, in points.
const HAIRLINE: f64 = 0.25;
/// A painting counts as whole if its clipping path cuts off less than this.
const CUT_MAX: f64 = 1.0;
/// A rectangle has four corners, and may return to the first.
const RECTANGLE_POINTS_MAX: usize = 5;

pub struct Painting {
    pub kind: Kind,
    pub area: Rect,
    /// The part of the area within the box of its clipping paths, unless there is none.
    pub unclipped: Option<Rect>,
    /// Smaller boxes that contain all of its ink. Empty if the area is the only one.
    pub parts: Vec<Rect>,
    /// Whether it has no clipping path that could cut it, and simply covers what lies beneath it.
    pub is_plain: bool,
    /// Its colour, if it has only one and simply covers what lies beneath it.
    pub color: Option<[u8; 3]>,
    /// Tells letters apart.
    pub glyph: u128,
    /// Only a numbered page has these two.
    pub source: Source,
    pub text: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Letter,
    /// A letter that leaves no ink, such as those with which a scan can be searched.
    Inkless,
    Space,
    /// A rectangle or a straight line. Its shape says nothing.
    Simple,
    Path,
    Picture,
}

/// Where a painting comes from.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Source {
    pub instruction: usize,
    pub letter: usize,
    /// An instruction can both fill and stroke.
    pub is_stroke: bool,
}

/// The box around all clipping paths in effect.
#[derive(Clone, Copy)]
struct Clip {
    area: Rect,
    is_rectangle: bool,
}

struct Group {
    is_plain: bool,
    is_isolated: bool,
}

pub struct Survey<'c, 'a> {
    pub paintings: Vec<Painting>,
    /// Whether a painting blends with what lies beneath its group, which the renderer gets wrong.
    pub blends_out_of_group: bool,
    caches: &'c Caches<'a>,
    clips: Vec<Clip>,
    groups: Vec<Group>,
    /// `None` unless the page is numbered.
    instruction: Option<usize>,
}

impl<'c, 'a> Survey<'c, 'a> {
    pub fn of(page: &Page<'a>, caches: &'c Caches<'a>) -> Self {
        let mut survey = Self::within(crate::shown_area(page), caches);
        caches.interpret(page, Affine::IDENTITY, &mut survey);
        survey
    }

    fn within(area: Rect, caches: &'c Caches<'a>) -> Self {
        Self {
            paintings: Vec::new(),
            blends_out_of_group: false,
            caches,
            clips: vec![Clip { area, is_rectangle: true }],
            groups: Vec::new(),
            instruction: None,
        }
    }

    fn clip(&self) -> Clip {
        *self.clips.last().expect("the page's own clip stays")
    }

    /// `is_opaque` says whether the painting itself simply covers what lies beneath it.
    fn add(&mut self, kind: Kind, area: Rect, is_opaque: bool, color: Option<[u8; 3]>) -> &mut Painting {
        let clip = self.clip();
        // What can't be measured may be anywhere.
        let area = if area.is_finite() { area } else { clip.area };
        let is_opaque = is_opaque && self.groups.iter().all(|group| group.is_plain);
        let is_whole = clip.is_rectangle && clip.area.inflate(CUT_MAX, CUT_MAX).contains_rect(area);
        self.paintings.push_mut(Painting {
            kind,
            area,
            unclipped: Some(clip.area.intersect(area)).filter(|part| !part.is_zero_area()),
            parts: Vec::new(),
            is_plain: is_opaque && is_whole,
            color: color.filter(|_| is_opaque),
            glyph: 0,
            source: Source { instruction: self.instruction.unwrap_or_default(), ..Source::default() },
            text: String::new(),
        })
    }

    /// Returns the colour of an opaque paint.
    fn color_of(&mut self, properties: &DrawProps<'a>) -> Option<[u8; 3]> {
        self.note_blending(properties.blend_mode);
        let Paint::Color(color) = &properties.paint else { return None };
        let [red, green, blue, alpha] = color.to_rgba().to_rgba8();
        let is_opaque =
            alpha == u8::MAX && properties.soft_mask.is_none() && properties.blend_mode == BlendMode::Normal;
        is_opaque.then_some([red, green, blue])
    }

    fn note_blending(&mut self, mode: BlendMode) {
        self.blends_out_of_group |=
            mode != BlendMode::Normal && self.groups.last().is_some_and(|group| group.is_plain && !group.is_isolated);
    }

    /// Returns the box around a glyph's ink in its own coordinates, unless it has none.
    fn ink_box(&self, glyph: &Glyph<'a>, key: u128, paint: &Paint<'a>) -> Option<Rect> {
        if let Some(known) = self.caches.glyph_boxes.borrow().get(&key) {
            return *known;
        }
        let measured = match glyph {
            Glyph::Outline(_) if is_missing(glyph) => None,
            Glyph::Outline(glyph) => Some(glyph.outline().bounding_box()),
            Glyph::Type3(glyph) => {
                let mut inner = Self::within(Rect::new(-EM, -EM, EM, EM), self.caches);
                glyph.interpret(&mut inner, Affine::IDENTITY, Affine::IDENTITY, paint);
                inner.paintings.iter().map(|painting| painting.area).reduce(|all, one| all.union(one))
            }
        };
        let measured = measured.filter(|area| !area.is_zero_area());
        self.caches.glyph_boxes.borrow_mut().insert(key, measured);
        measured
    }
}

impl<'a> Device<'a> for Survey<'_, 'a> {
    fn draw_path(&mut self, path: &BezPath, properties: DrawProps<'a>, mode: &DrawMode) {
        let is_stroke = matches!(mode, DrawMode::Stroke(_));
        let is_simple = is_simple(path);
        let reach = reach(mode, properties.transform, is_simple);
        let place = |area: Rect| properties.transform.transform_rect_bbox(area).inflate(reach, reach);
        // A frame's area contains much that its line doesn't touch.
        let parts: Vec<Rect> = match mode {
            DrawMode::Stroke(_) => path.segments().map(|it| place(ParamCurveExtrema::bounding_box(&it))).collect(),
            _ if is_simple => Vec::new(),
            _ => subpaths(path).map(|subpath| place(subpath.bounding_box())).collect(),
        };
        let color = self.color_of(&properties);
        let has_pattern = matches!(properties.paint, Paint::Pattern(_));
        let kind = if is_simple && !has_pattern && properties.soft_mask.is_none() { Kind::Simple } else { Kind::Path };
        let painting = self.add(kind, place(path.control_box()), color.is_some(), color);
        painting.parts = parts;
        painting.source.is_stroke = is_stroke;
    }

    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, 'a>, properties: DrawProps<'a>, mode: &DrawMode) {
        let color = self.color_of(&properties);
        let reach = if let DrawMode::Stroke(_) = mode { reach(mode, properties.transform, true) } else { 0.0 };
        for (letter, glyph) in run.glyphs().iter().enumerate() {
            let key = match &**glyph {
                Glyph::Outline(glyph) => glyph.identifier().glyph_key(),
                Glyph::Type3(glyph) => glyph.cache_key(),
            };
            let ink = self.ink_box(glyph, key, &properties.paint);
            let kind = match ink {
                None if text::letters(glyph).trim().is_empty() && !is_missing(glyph) => Kind::Space,
                _ if matches!(mode, DrawMode::Invisible) => Kind::Inkless,
                None if !is_missing(glyph) => Kind::Inkless,
                _ => Kind::Letter,
            };
            let to_page = properties.transform * glyph.transform();
            let area = to_page.transform_rect_bbox(ink.unwrap_or_else(|| usual_box(glyph))).inflate(reach, reach);
            let text = self.instruction.map(|_| text::letters(glyph)).unwrap_or_default();
            let painting = self.add(kind, area, color.is_some(), color);
            painting.glyph = key;
            painting.text = text;
            painting.source.letter = letter;
            painting.source.is_stroke = matches!(mode, DrawMode::Stroke(_));
        }
    }

    fn draw_image(&mut self, image: Image<'a, '_>, properties: ImageDrawProps<'a>) {
        let masks = ["SMask", "Mask", "SMaskInData"];
        let is_opaque =
            matches!(&image, Image::Raster(it) if !masks.iter().any(|key| it.stream().dict().contains_key(key)));
        let pixels = Rect::new(0.0, 0.0, image.width().into(), image.height().into());
        self.add(Kind::Picture, properties.transform.transform_rect_bbox(pixels), is_opaque, None);
    }

    fn push_clip_path(&mut self, clip: &ClipPath) {
        let outer = self.clip();
        let area = outer.area.intersect(clip.path.control_box());
        self.clips.push(Clip { area, is_rectangle: outer.is_rectangle && is_upright_rectangle(&clip.path) });
    }

    fn pop_clip(&mut self) {
        self.clips.truncate((self.clips.len() - 1).max(1));
    }

    fn push_transparency_group(
        &mut self,
        opacity: f32,
        mask: Option<SoftMask<'a>>,
        blend_mode: BlendMode,
        is_isolated: bool,
        is_knockout: bool,
    ) {
        self.note_blending(blend_mode);
        let is_plain = opacity >= 1.0 && mask.is_none() && blend_mode == BlendMode::Normal && !is_knockout;
        self.groups.push(Group { is_plain, is_isolated });
    }

    fn pop_transparency_group(&mut self) {
        self.groups.pop();
    }

    fn begin_marked_content(&mut self, tag: &[u8], _: Option<&Dict<'_>>) {
        let number =
            tag.strip_prefix(NUMBER_TAG.as_bytes()).and_then(|digits| str::from_utf8(digits).ok()?.parse().ok());
        self.instruction = number.or(self.instruction);
    }
}

/// Returns whether no font has this glyph. Other readers, and the board's own fonts, may show it.
pub fn is_missing(glyph: &Glyph) -> bool {
    matches!(glyph, Glyph::Outline(glyph) if glyph.glyph_id() == GlyphId::NOTDEF)
        || (text::uses_fallback(glyph) && text::letters(glyph) != " ")
}

/// Returns where a glyph without an outline would be, in its own coordinates.
pub fn usual_box(glyph: &Glyph) -> Rect {
    Rect::new(0.0, 0.0, text::advance(glyph).max(0.2 * EM), 0.7 * EM)
}

/// Returns how far ink can be from its path, after the transform.
pub fn reach(mode: &DrawMode, transform: Affine, has_right_angles: bool) -> f64 {
    let DrawMode::Stroke(StrokeProps { line_width, line_join, miter_limit, .. }) = mode else { return HAIRLINE };
    let corner = if *line_join == Join::Miter && !has_right_angles { miter_limit.max(1.5) } else { 1.5 };
    (f64::from(line_width.abs() * corner) / 2.0 * transform.spectral_norm()).max(HAIRLINE)
}

pub fn subpaths(path: &BezPath) -> impl Iterator<Item = &[PathEl]> {
    path.elements().chunk_by(|_, next| !matches!(next, PathEl::MoveTo(_)))
}

/// Returns whether a path is one straight line, or one rectangle with upright sides.
pub fn is_simple(path: &BezPath) -> bool {
    matches!(path.elements(), [PathEl::MoveTo(_), PathEl::LineTo(_)]) || is_upright_rectangle(path)
}

pub fn is_upright_rectangle(path: &BezPath) -> bool {
    let elements = path.elements().strip_suffix(&[PathEl::ClosePath]).unwrap_or(path.elements());
    let [PathEl::MoveTo(first), lines @ ..] = elements else { return false };
    if !(3..RECTANGLE_POINTS_MAX).contains(&lines.len()) {
        return false;
    }
    let is_upright = |from: Point, to: Point| (from.x - to.x).abs().min((from.y - to.y).abs()) < 1e-3;
    let last = lines.iter().try_fold(*first, |from, line| match *line {
        PathEl::LineTo(to) if is_upright(from, to) => Some(to),
        _ => None,
    });
    last.is_some_and(|last| is_upright(last, *first))
}
