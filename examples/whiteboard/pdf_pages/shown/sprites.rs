//! Draws each painting on its own, as a *sprite*, and keeps the sprites in their transparency groups.

use super::{
    cut_path::Outline,
    cut_picture::Picture,
    doubts::Doubt,
    paints::{self, Colors, Mask, coverage},
    plane::{Bounds, Plane, Rgba},
    survey::{self, is_missing, is_upright_rectangle, usual_box},
};
use hayro::{
    hayro_interpret::{
        BlendMode, CacheKey, ClipPath, Device, DrawMode, DrawProps, FillRule, Image, ImageDrawProps, SoftMask,
        font::{Glyph, GlyphRun},
    },
    kurbo::{Affine, BezPath, Rect, Shape},
};
use std::{cell::OnceCell, rc::Rc};

/// A picture whose shorter side has at most this many pixels is only a texture or a gradient.
const TEXTURE_SIDE_MAX: u32 = 8;
/// A shape that is thinner than about twice this may leave no ink here, although readers draw it as a hairline.
const THIN_PX: f64 = 0.15;

pub enum Node {
    Sprite(Box<Sprite>),
    Group(Group),
}

pub struct Sprite {
    /// The painting's place in the survey.
    pub number: usize,
    /// What it paints, after clipping and masking.
    pub pixels: Plane<Rgba>,
    pub blend_mode: BlendMode,
    pub is_picture: bool,
    /// How much its clipping paths and its mask let through. Empty unless it is doubtful.
    pub opening: Plane,
    /// How much the later paintings let through. The judge fills it in.
    pub passage: Plane,
    /// `None` unless it is doubtful.
    pub subject: Option<Subject>,
}

pub enum Subject {
    Letter(Letter),
    Path(Outline),
    Picture(Picture),
    /// Its mask has letters, of which nobody can tell whether they are shown.
    Unknowable,
}

pub struct Letter {
    pub ink: Plane,
    /// All of its ink in pixels, including what lies outside the sprite.
    pub ink_area: f64,
    pub role: Role,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Role {
    Painted,
    /// No font has it, so a box stands in for it. The box covers nothing.
    Missing,
    /// A blank that carries the text of the glyphs around it.
    Blank,
    Invisible,
    /// It is a clipping path. Its pixels are those that are painted through it.
    Clip,
}

pub struct Group {
    pub nodes: Vec<Node>,
    /// The letters that the nodes are painted through.
    pub clip_letters: Vec<Node>,
    /// Its opacity, multiplied by its mask.
    pub strength: Plane,
    pub blend_mode: BlendMode,
    /// Whether it has to be drawn on its own, before it meets what lies beneath it.
    pub is_apart: bool,
    pub is_knockout: bool,
}

impl Node {
    pub fn bounds(&self) -> Bounds {
        match self {
            Self::Sprite(sprite) => sprite.pixels.bounds,
            Self::Group(group) => group.strength.bounds,
        }
    }

    fn blend_mode(&self) -> BlendMode {
        match self {
            Self::Sprite(sprite) => sprite.blend_mode,
            Self::Group(group) => group.blend_mode,
        }
    }
}

impl Sprite {
    pub fn leaves_ink(&self) -> bool {
        !matches!(&self.subject, Some(Subject::Letter(letter)) if letter.role != Role::Painted)
    }
}

impl Group {
    pub fn pixels(&self) -> Plane<Rgba> {
        let mut pixels = flatten(&self.nodes, self.strength.bounds);
        pixels.fade(&self.strength);
        pixels
    }
}

/// Draws nodes on nothing.
pub fn flatten(nodes: &[Node], bounds: Bounds) -> Plane<Rgba> {
    let mut canvas = Plane::filled(bounds, Rgba::default());
    for node in nodes {
        match node {
            Node::Sprite(sprite) if sprite.leaves_ink() => {
                paints::blend(&mut canvas, &sprite.pixels, sprite.blend_mode)
            }
            Node::Sprite(_) => {}
            Node::Group(group) => paints::blend(&mut canvas, &group.pixels(), group.blend_mode),
        }
    }
    canvas
}

struct Clip {
    path: ClipPath,
    /// The box around it and the clipping paths before it.
    area: Rect,
    is_rectangle: bool,
    coverage: OnceCell<Plane>,
    /// The letters that it consists of.
    letters: Vec<Node>,
    /// Where the nodes that it clips begin.
    start: usize,
}

struct OpenGroup<'a> {
    /// Where its nodes begin.
    start: usize,
    opacity: f32,
    mask: Option<SoftMask<'a>>,
    blend_mode: BlendMode,
    is_isolated: bool,
    is_knockout: bool,
}

pub struct Sprites<'d, 'a> {
    pub has_letters: bool,
    pub has_detailed_pictures: bool,
    /// The number of the latest painting that is a picture.
    latest_picture: Option<usize>,
    /// Nothing is drawn outside.
    stage: Bounds,
    page: Rect,
    /// One for each painting. The paintings of a pattern, a mask or a glyph have none, and are all drawn.
    doubts: &'d [Doubt],
    count: usize,
    nodes: Vec<Node>,
    groups: Vec<OpenGroup<'a>>,
    clips: Vec<Clip>,
    latest_mask: Option<(u128, Rc<Mask>)>,
    /// The box around the invisible letters at the end of `nodes`, and where they begin.
    invisible: Option<(Rect, usize)>,
}

impl<'d, 'a> Sprites<'d, 'a> {
    pub fn for_page(stage: Bounds, page: Rect, doubts: &'d [Doubt]) -> Self {
        Self {
            has_letters: false,
            has_detailed_pictures: false,
            latest_picture: None,
            stage,
            page,
            doubts,
            count: 0,
            nodes: Vec::new(),
            groups: Vec::new(),
            clips: Vec::new(),
            latest_mask: None,
            invisible: None,
        }
    }

    pub fn for_paint(stage: Bounds) -> Self {
        Self::for_page(stage, stage.rect(), &[])
    }

    pub fn finish(self) -> Vec<Node> {
        self.nodes
    }

    /// Goes on to the next painting, and returns the doubt about it.
    fn next(&mut self) -> Doubt {
        self.count += 1;
        self.doubts.get(self.count - 1).copied().unwrap_or(Doubt::Neighbour)
    }

    fn clip_area(&self) -> Rect {
        self.clips.last().map_or(self.page, |clip| clip.area)
    }

    /// Returns the pixels of an area that can be painted on, unless there are none.
    fn bounds_of(&self, area: Rect) -> Option<Bounds> {
        let clip = self.clip_area();
        let bounds = Bounds::around(area).intersect(Bounds::around(clip)).intersect(self.stage);
        (!bounds.is_empty() && !clip.is_zero_area()).then_some(bounds)
    }

    fn mask(&mut self, mask: &SoftMask<'a>) -> Rc<Mask> {
        let key = mask.cache_key();
        self.latest_mask.take_if(|(latest, _)| *latest != key);
        self.latest_mask.get_or_insert_with(|| (key, Rc::new(Mask::new(mask, self.stage)))).1.clone()
    }

    fn add(
        &mut self,
        mut pixels: Plane<Rgba>,
        mask: Option<&SoftMask<'a>>,
        blend_mode: BlendMode,
        mut subject: Option<Subject>,
    ) {
        let bounds = pixels.bounds;
        let mut opening = Plane::filled(bounds, u8::MAX);
        for Clip { path, area, is_rectangle, coverage: known, .. } in &self.clips {
            let draw = |bounds: Bounds| coverage(&path.path, path.fill, bounds);
            if !is_rectangle {
                opening.multiply(known.get_or_init(|| draw(Bounds::around(*area).intersect(self.stage))));
            } else if !area.contains_rect(bounds.rect()) {
                opening.multiply(&draw(bounds));
            }
        }
        if let Some(mask) = mask.map(|mask| self.mask(mask)) {
            opening.multiply(&mask.within(bounds));
            if mask.has_letters && subject.is_some() {
                subject = Some(Subject::Unknowable);
            }
        }
        pixels.fade(&opening);
        if subject.is_none() {
            opening = Plane::default();
        }
        let number = self.count - 1;
        let is_picture = self.latest_picture == Some(number);
        let sprite = Sprite { number, pixels, blend_mode, is_picture, opening, passage: Plane::default(), subject };
        if sprite.leaves_ink() {
            self.invisible = None;
        }
        self.nodes.push(Node::Sprite(Box::new(sprite)));
    }

    fn draw_glyph(
        &mut self,
        glyph: &Glyph<'a>,
        place: Affine,
        properties: &DrawProps<'a>,
        mode: &DrawMode,
    ) -> Option<()> {
        let doubt = Some(self.next()).filter(|doubt| *doubt != Doubt::Shown)?;
        let mut outline = BezPath::new();
        let mut procedure = Vec::new();
        match glyph {
            Glyph::Outline(_) if is_missing(glyph) => {}
            Glyph::Outline(glyph) => outline = glyph.outline(),
            Glyph::Type3(glyph) => {
                let mut sprites = Sprites::for_paint(self.stage);
                glyph.interpret(&mut sprites, properties.transform, place, &properties.paint);
                procedure = sprites.finish();
            }
        }
        let has_ink = !procedure.is_empty() || !outline.bounding_box().is_zero_area();
        let role = match mode {
            DrawMode::Invisible => Role::Invisible,
            _ if has_ink => Role::Painted,
            _ if is_missing(glyph) => Role::Missing,
            _ => Role::Blank,
        };
        if role != Role::Painted && doubt != Doubt::Doubtful {
            return None;
        }
        if !has_ink {
            outline = usual_box(glyph).to_path(1.0);
        }
        let (outline, rule) = paints::outline(&(place * outline), properties.transform, mode);
        let drawn = procedure.iter().map(|node| node.bounds().rect()).reduce(|all, one| all.union(one));
        let area = drawn.unwrap_or_else(|| outline.bounding_box());
        if role == Role::Invisible {
            let (all, _) = self.invisible.get_or_insert((area, self.nodes.len()));
            *all = all.union(area);
        }
        let bounds = self.bounds_of(area)?;

        // A letter that its clipping path cuts is measured as a whole, unless it is huge.
        let whole = Bounds::around(area).intersect(Bounds::around(bounds.rect().inflate(200.0, 200.0)));
        let (pixels, ink) = if procedure.is_empty() {
            let ink = coverage(&outline, rule, whole);
            let mut pixels = paints::colors(&properties.paint, bounds).pixels;
            pixels.fade(&ink);
            (pixels, ink)
        } else {
            let pixels = flatten(&procedure, whole);
            (pixels.crop(bounds), pixels.map(|color| color[3]))
        };
        let letter = Letter { ink_area: ink.sum(), ink: ink.crop(bounds), role };
        let subject = (doubt == Doubt::Doubtful).then_some(Subject::Letter(letter));
        self.add(pixels, properties.soft_mask.as_ref(), properties.blend_mode, subject);
        Some(())
    }

    /// Takes the invisible letters that have just been drawn, if a new clipping path has their box.
    fn take_letters_of(&mut self, clip: Rect) -> Vec<Node> {
        let is_theirs = |(area, _): &(Rect, usize)| area.inflate(1.0, 1.0).contains_rect(clip.intersect(self.page));
        let Some((_, start)) = self.invisible.take().filter(is_theirs) else { return Vec::new() };
        self.nodes.split_off(start.min(self.nodes.len()))
    }
}

impl<'a> Device<'a> for Sprites<'_, 'a> {
    fn draw_path(&mut self, path: &BezPath, properties: DrawProps<'a>, mode: &DrawMode) {
        let doubt = self.next();
        if doubt == Doubt::Shown {
            return;
        }
        let (outline, rule) = paints::outline(path, properties.transform, mode);
        let area = if outline.is_empty() { (properties.transform * path).control_box() } else { outline.control_box() };
        let Some(bounds) = self.bounds_of(area.inflate(0.5, 0.5)) else { return };
        let ink = coverage(&outline, rule, bounds);
        let Colors { mut pixels, detailed_tile } = paints::colors(&properties.paint, bounds);
        pixels.fade(&ink);
        let subject = (doubt == Doubt::Doubtful).then(|| {
            Subject::Path(Outline {
                path: path.clone(),
                to_pixels: properties.transform,
                reach: survey::reach(mode, properties.transform, false),
                has_dashes: matches!(mode, DrawMode::Stroke(pen) if !pen.dash_array.is_empty()),
                is_too_thin: ink.sum() == 0.0 && outline.area().abs() <= THIN_PX * outline.perimeter(1.0),
                ink,
                detailed_tile,
            })
        });
        self.add(pixels, properties.soft_mask.as_ref(), properties.blend_mode, subject);
    }

    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, 'a>, properties: DrawProps<'a>, mode: &DrawMode) {
        self.has_letters = true;
        for glyph in run.glyphs() {
            self.draw_glyph(glyph, glyph.transform(), &properties, mode);
        }
    }

    fn draw_image(&mut self, image: Image<'a, '_>, properties: ImageDrawProps<'a>) {
        self.latest_picture = Some(self.count);
        self.has_detailed_pictures |= image.width().min(image.height()) > TEXTURE_SIDE_MAX;
        let doubt = self.next();
        let size = Rect::new(0.0, 0.0, image.width().into(), image.height().into());
        let Some(bounds) = self.bounds_of(properties.transform.transform_rect_bbox(size)) else { return };
        if doubt == Doubt::Shown {
            return;
        }
        let (picture, pixels) = Picture::decode(&image, properties.transform, bounds);
        let subject = (doubt == Doubt::Doubtful).then_some(Subject::Picture(picture));
        self.add(pixels, properties.soft_mask.as_ref(), properties.blend_mode, subject);
    }

    fn push_clip_path(&mut self, clip: &ClipPath) {
        let own = clip.path.bounding_box();
        let is_rectangle = is_upright_rectangle(&clip.path);
        let letters = self.take_letters_of(own);
        let area = self.clip_area().intersect(own);
        let start = self.nodes.len();
        self.clips.push(Clip { path: clip.clone(), area, is_rectangle, coverage: OnceCell::new(), letters, start });
    }

    fn push_clip_rect(&mut self, area: &Rect) {
        self.invisible = None;
        self.push_clip_path(&ClipPath { path: area.to_path(1.0), fill: FillRule::NonZero });
    }

    fn pop_clip(&mut self) {
        self.invisible = None;
        let Some(Clip { mut letters, start, area, .. }) = self.clips.pop().filter(|it| !it.letters.is_empty()) else {
            return;
        };
        let nodes = self.nodes.split_off(start.min(self.nodes.len()));
        for node in &mut letters {
            if let Node::Sprite(sprite) = node
                && let Some(Subject::Letter(letter)) = &mut sprite.subject
            {
                letter.role = Role::Clip;
                sprite.pixels = flatten(&nodes, sprite.pixels.bounds);
                sprite.blend_mode = nodes.first().map_or(BlendMode::Normal, Node::blend_mode);
            }
        }
        self.nodes.push(Node::Group(Group {
            nodes,
            clip_letters: letters,
            strength: Plane::filled(Bounds::around(area).intersect(self.stage), u8::MAX),
            blend_mode: BlendMode::Normal,
            is_apart: false,
            is_knockout: false,
        }));
    }

    fn push_transparency_group(
        &mut self,
        opacity: f32,
        mask: Option<SoftMask<'a>>,
        blend_mode: BlendMode,
        is_isolated: bool,
        is_knockout: bool,
    ) {
        self.invisible = None;
        self.groups.push(OpenGroup { start: self.nodes.len(), opacity, mask, blend_mode, is_isolated, is_knockout });
    }

    fn pop_transparency_group(&mut self) {
        self.invisible = None;
        let Some(OpenGroup { start, opacity, mask, blend_mode, is_isolated, is_knockout }) = self.groups.pop() else {
            return;
        };
        let members = &self.nodes[start..];
        let Some(area) = members.iter().map(|node| node.bounds().rect()).reduce(|all, one| all.union(one)) else {
            return;
        };
        let has_blending = members.iter().any(|node| node.blend_mode() != BlendMode::Normal);
        let is_apart = blend_mode != BlendMode::Normal || (is_isolated && has_blending);
        if opacity >= 1.0 && mask.is_none() && !is_apart && !is_knockout {
            return;
        }
        let mut nodes = self.nodes.split_off(start);
        let mut strength = Plane::filled(Bounds::around(area), (opacity * 255.0).round() as u8);
        if let Some(mask) = mask.map(|mask| self.mask(&mask)) {
            strength.multiply(&mask.within(strength.bounds));
            if mask.has_letters {
                mark_unknowable(&mut nodes);
            }
        }
        self.nodes.push(Node::Group(Group {
            nodes,
            clip_letters: Vec::new(),
            strength,
            blend_mode,
            is_apart,
            is_knockout,
        }));
    }
}

fn mark_unknowable(nodes: &mut [Node]) {
    for node in nodes {
        match node {
            Node::Sprite(sprite) if sprite.subject.is_some() && sprite.leaves_ink() => {
                sprite.subject = Some(Subject::Unknowable)
            }
            Node::Sprite(_) => {}
            Node::Group(group) => mark_unknowable(&mut group.nodes),
        }
    }
}
