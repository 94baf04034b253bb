//! Judges the doubtful sprites in three passes.
//!
//! The first goes from top to bottom, and finds out how much of each sprite the later ones let through. The second paints
//! the survivors from bottom to top, and measures what each changes. The third looks at the finished page, because a blend
//! mode can level colours that it lets through.

use super::{
    Verdict,
    cut_path::Outline,
    effect::{Backdrop, Place},
    paints::{self, transmission},
    plane::{Bounds, Openings, Plane, Rgba, difference, product},
    sprites::{Group, Letter, Node, Role, Sprite, Subject},
    survey::is_simple,
};

/// Nothing can be made out through a pixel that lets at most this share of 255 through.
const CLOSED: u8 = 6;
/// The smallest difference in a colour's channel that shows a letter, and the one that shows a larger shape.
const LETTER_CONTRAST: u8 = 8;
const SHAPE_CONTRAST: u8 = 2;
/// A letter stays text if this share of its ink can be seen. The rest of one that doesn't becomes a picture.
const LETTER_SHARE: f64 = 0.5;
/// This much of a pattern's tile may be hidden, in square points.
const TILE_LOSS_MAX: f64 = 25.0;
/// A scan is blacked out where all of its channels are below this.
const DARK: u8 = 80;

/// Gives each doubtful sprite its verdict. Those without a sprite are outside the page or their clipping paths.
pub fn judge(mut nodes: Vec<Node>, stage: Bounds, scale: f64, is_scan: bool, verdicts: &mut [Verdict]) {
    let mut judge =
        Judge { verdicts, scale, shows_scan: Plane::filled(if is_scan { stage } else { Bounds::default() }, 0) };
    judge.look_through(&mut nodes, &mut Plane::filled(stage, u8::MAX), None, false);
    let mut page = Plane::filled(stage, [u8::MAX; 4]);
    judge.paint(&nodes, &mut page, &[]);
    judge.review(&nodes, &page);
}

struct Judge<'v> {
    verdicts: &'v mut [Verdict],
    /// The number of pixels for each point.
    scale: f64,
    /// Where the topmost painting is a picture. Empty unless the page is a scan.
    shows_scan: Plane,
}

impl Judge<'_> {
    /// `open` is what the later nodes of the same group let through, and `outer` is the same for the group itself.
    fn look_through(&mut self, nodes: &mut [Node], open: &mut Plane, outer: Option<&Plane>, is_knockout: bool) {
        for node in nodes.iter_mut().rev() {
            let passage = |bounds: Bounds| {
                let mut passage = open.crop(bounds);
                if let Some(outer) = outer {
                    passage.multiply(outer);
                }
                passage
            };
            let through = match node {
                Node::Sprite(sprite) => {
                    if sprite.subject.is_some() {
                        sprite.passage = passage(sprite.pixels.bounds);
                        self.verdicts[sprite.number] = self.by_covers(sprite);
                    }
                    if !sprite.leaves_ink() {
                        continue;
                    }
                    // In a knockout group, a painting replaces the earlier ones, however transparent it is.
                    match is_knockout {
                        true => sprite.pixels.map(|color| if color[3] > 0 { 0 } else { u8::MAX }),
                        false => transmission(&sprite.pixels, sprite.blend_mode),
                    }
                }
                Node::Group(group) => {
                    let passage = passage(group.strength.bounds);
                    self.look_through_group(group, passage)
                }
            };
            open.multiply(&through);
        }
    }

    /// Returns how much the group lets through.
    fn look_through_group(&mut self, group: &mut Group, mut passage: Plane) -> Plane {
        passage.multiply(&group.strength);
        let mut through = Plane::filled(passage.bounds, u8::MAX);
        self.look_through(&mut group.clip_letters, &mut through, Some(&passage), false);
        self.look_through(&mut group.nodes, &mut through, Some(&passage), group.is_knockout);
        if group.is_apart || group.is_knockout {
            return transmission(&group.pixels(), group.blend_mode);
        }
        through.update(&group.strength, |through, strength| *through = !product(!*through, strength));
        through
    }

    fn by_covers(&self, sprite: &Sprite) -> Verdict {
        let mut window = sprite.passage.clone();
        window.multiply(&sprite.opening);
        let are_open = window.map(|share| share > CLOSED);
        match &sprite.subject {
            // The picture above it may be the scan that it belongs to.
            Some(Subject::Letter(Letter { role: Role::Invisible, .. })) => Verdict::Keep,
            _ if !are_open.values.contains(&true) => Verdict::Remove,
            Some(Subject::Letter(letter)) => kept_if(is_mostly(letter, &are_open)),
            Some(Subject::Path(outline)) => self.cut_path(outline, &are_open),
            Some(Subject::Picture(picture)) => picture.cut(&are_open, self.scale),
            Some(Subject::Unknowable) | None => Verdict::Remove,
        }
    }

    fn cut_path(&self, outline: &Outline, are_open: &Plane<bool>) -> Verdict {
        let shown_area = ink_within(&outline.ink, are_open);
        let loss_max = TILE_LOSS_MAX * self.scale.powi(2);
        if outline.detailed_tile.is_some_and(|tile| shown_area < tile - loss_max.min(0.1 * tile)) {
            return Verdict::Remove;
        }
        if shown_area == 0.0 && !outline.is_too_thin {
            return Verdict::Remove;
        }
        match outline.cut(&Openings::new(are_open)) {
            Some(path) if path.is_empty() => Verdict::Remove,
            Some(path) => Verdict::Path(path),
            None => Verdict::Keep,
        }
    }

    fn paint(&mut self, nodes: &[Node], canvas: &mut Plane<Rgba>, backdrops: &[Backdrop]) {
        for node in nodes {
            match node {
                Node::Sprite(sprite) => self.paint_sprite(sprite, canvas, backdrops),
                Node::Group(group) if group.is_apart => {
                    let mut painted = Plane::filled(group.strength.bounds, Rgba::default());
                    let own = Backdrop { pixels: canvas, blend_mode: group.blend_mode };
                    self.paint(&group.nodes, &mut painted, &[&[own], backdrops].concat());
                    painted.fade(&group.strength);
                    paints::blend(canvas, &painted, group.blend_mode);
                }
                Node::Group(group) => {
                    let mut painted = canvas.crop(group.strength.bounds);
                    self.paint(&group.clip_letters, &mut painted, backdrops);
                    self.paint(&group.nodes, &mut painted, backdrops);
                    painted.fade(&group.strength);
                    canvas.fade(&group.strength.map(|strength| !strength));
                    canvas
                        .update(&painted, |own, color| *own = [0, 1, 2, 3].map(|it| own[it].saturating_add(color[it])));
                }
            }
        }
    }

    fn paint_sprite(&mut self, sprite: &Sprite, canvas: &mut Plane<Rgba>, backdrops: &[Backdrop]) {
        let place = Place { sprite, canvas, backdrops };
        let blends = place.blends();
        if sprite.subject.is_some() && !self.verdicts[sprite.number].is_removed() {
            match &sprite.subject {
                _ if !has_effect(&place) => self.verdicts[sprite.number] = Verdict::Remove,
                Some(Subject::Picture(picture)) if blends => {
                    self.verdicts[sprite.number] = picture.cut(&place.influence().map(|it| it > CLOSED), self.scale);
                }
                _ => {}
            }
        }
        // A hidden letter mustn't take the contrast from the same letter above it.
        let is_gone = matches!(sprite.subject, Some(Subject::Letter(_))) && self.verdicts[sprite.number].is_removed();
        if is_gone || !sprite.leaves_ink() {
            return;
        }
        paints::blend(canvas, &sprite.pixels, sprite.blend_mode);
        if !blends {
            let shown = if sprite.is_picture { u8::MAX } else { 0 };
            self.shows_scan.update(&sprite.pixels, |own, color| *own = if color[3] > 230 { shown } else { *own });
        }
    }

    fn review(&mut self, nodes: &[Node], page: &Plane<Rgba>) {
        for node in nodes {
            match node {
                Node::Group(group) => {
                    [&group.clip_letters, &group.nodes].into_iter().for_each(|it| self.review(it, page))
                }
                Node::Sprite(sprite) if self.verdicts[sprite.number].is_removed() => {}
                Node::Sprite(sprite) => {
                    if !self.can_be_made_out(sprite, page) {
                        self.verdicts[sprite.number] = Verdict::Remove;
                    }
                }
            }
        }
    }

    fn can_be_made_out(&self, sprite: &Sprite, page: &Plane<Rgba>) -> bool {
        let Some(Subject::Letter(letter)) = &sprite.subject else { return true };
        let bounds = sprite.pixels.bounds;
        let around = |x: f64, y: f64| page.crop(Bounds::around(bounds.rect().inflate(x, y)).intersect(page.bounds));
        match letter.role {
            Role::Missing => true,
            Role::Painted | Role::Blank | Role::Clip => !is_flat(&around(1.0, 1.0)),
            Role::Invisible => {
                let is_on_scan = self.shows_scan.crop(bounds).sum() > LETTER_SHARE * bounds.rect().area();
                let own = around(0.0, 0.0);
                let is_blacked_out =
                    is_flat(&own) && own.values.iter().all(|color| color[..3].iter().all(|it| *it < DARK));
                // Recognised letters aren't exactly where the printed ones are.
                let reach = bounds.rect().size().max_side();
                is_on_scan && !is_blacked_out && !is_flat(&around(reach, 0.25 * reach))
            }
        }
    }
}

/// Returns whether painting a sprite changes the finished page.
fn has_effect(place: &Place) -> bool {
    let sprite = place.sprite;
    let change = || place.change();
    let has_contrast = || change().values.iter().any(|change| *change >= SHAPE_CONTRAST);
    match &sprite.subject {
        Some(Subject::Letter(letter)) if matches!(letter.role, Role::Painted | Role::Missing | Role::Clip) => {
            let mut margin = change();
            margin
                .update(&letter.ink, |change, ink| *change = u8::from(*change >= product(LETTER_CONTRAST, ink).max(1)));
            is_mostly(letter, &margin.map(|is_enough| is_enough > 0))
        }
        Some(Subject::Path(outline)) => {
            (is_simple(&outline.path) && outline.detailed_tile.is_none()) || outline.is_too_thin || has_contrast()
        }
        // The samples may have missed its thin lines.
        Some(Subject::Picture(picture)) => has_contrast() || (picture.is_fine() && !place.blends()),
        _ => true,
    }
}

fn is_mostly(letter: &Letter, are_seen: &Plane<bool>) -> bool {
    letter.ink_area > 0.0 && ink_within(&letter.ink, are_seen) >= LETTER_SHARE * letter.ink_area
}

fn ink_within(ink: &Plane, are_inside: &Plane<bool>) -> f64 {
    let mut inside = ink.clone();
    inside.update(are_inside, |ink, is_inside| *ink *= u8::from(is_inside));
    inside.sum()
}

fn is_flat(colors: &Plane<Rgba>) -> bool {
    colors.values.iter().all(|color| difference(*color, colors.values[0]) < LETTER_CONTRAST / 2)
}

fn kept_if(is_shown: bool) -> Verdict {
    if is_shown { Verdict::Keep } else { Verdict::Remove }
}
