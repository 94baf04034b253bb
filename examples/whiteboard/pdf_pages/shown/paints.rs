//! Turns shapes, paints, masks and blend modes into pixels.

use super::{
    plane::{Bounds, Plane, Rgba, difference, faded, over, premultiplied},
    sprites::{Sprites, flatten},
};
use hayro::{
    hayro_interpret::{
        BlendMode, DrawMode, FillRule, MaskType, Paint, SoftMask, StrokeProps,
        pattern::{Pattern, ShadingPattern, TilingPattern},
    },
    kurbo::{self, Affine, BezPath, PathEl, Point, Rect, Stroke, StrokeOpts, Vec2},
};
use tiny_skia::{IntSize, PathBuilder, Pixmap, PixmapPaint, Transform};

/// How far a stroke's outline may be from its exact shape, in pixels.
const TOLERANCE_PX: f64 = 0.2;
const TILE_SIDE_MAX_PX: f64 = 2_048.0;

/// Returns the outline of what a mode paints of a path, in pixels, and the rule that fills it.
pub fn outline(path: &BezPath, to_pixels: Affine, mode: &DrawMode) -> (BezPath, FillRule) {
    let pen = match mode {
        DrawMode::Fill(rule) | DrawMode::FillAndStroke(rule, _) => return (to_pixels * path, *rule),
        DrawMode::Invisible => return (to_pixels * path, FillRule::NonZero),
        DrawMode::Stroke(pen) => pen,
    };
    let StrokeProps { line_width, line_cap, line_join, miter_limit, dash_array, dash_offset } = pen;
    let pixel = to_pixels.spectral_norm().recip();
    if !pixel.is_normal() {
        return (BezPath::new(), FillRule::NonZero);
    }
    let mut stroke = Stroke::new(f64::from(line_width.abs()).max(pixel))
        .with_caps(*line_cap)
        .with_join(*line_join)
        .with_miter_limit((*miter_limit).into());
    // Finer dashes look like a solid line, and there could be billions of them.
    if f64::from(dash_array.iter().sum::<f32>()) >= pixel && dash_array.iter().all(|length| *length >= 0.0) {
        stroke = stroke.with_dashes((*dash_offset).into(), dash_array.iter().map(|length| f64::from(*length)));
    }
    (to_pixels * kurbo::stroke(path, &stroke, &StrokeOpts::default(), TOLERANCE_PX * pixel), FillRule::NonZero)
}

/// Returns how much of each pixel an outline fills.
pub fn coverage(outline: &BezPath, rule: FillRule, bounds: Bounds) -> Plane {
    let place = |at: Point| ((at.x - f64::from(bounds.left)) as f32, (at.y - f64::from(bounds.top)) as f32);
    let mut path = PathBuilder::new();
    for element in outline.elements() {
        match *element {
            PathEl::MoveTo(to) => path.move_to(place(to).0, place(to).1),
            PathEl::LineTo(to) => path.line_to(place(to).0, place(to).1),
            PathEl::QuadTo(by, to) => path.quad_to(place(by).0, place(by).1, place(to).0, place(to).1),
            PathEl::CurveTo(first, second, to) => {
                let [first, second, to] = [first, second, to].map(place);
                path.cubic_to(first.0, first.1, second.0, second.1, to.0, to.1);
            }
            PathEl::ClosePath => path.close(),
        }
    }
    let mask = tiny_skia::Mask::new(bounds.width() as u32, bounds.height() as u32);
    let Some((path, mut mask)) = path.finish().zip(mask) else { return Plane::filled(bounds, 0) };
    let rule = if rule == FillRule::EvenOdd { tiny_skia::FillRule::EvenOdd } else { tiny_skia::FillRule::Winding };
    mask.fill_path(&path, rule, true, Transform::identity());
    Plane { bounds, values: mask.take() }
}

/// A paint within some bounds.
pub struct Colors {
    pub pixels: Plane<Rgba>,
    /// The area of one tile in pixels, if the paint is a pattern with pictures or letters.
    pub detailed_tile: Option<f64>,
}

pub fn colors(paint: &Paint, bounds: Bounds) -> Colors {
    let pixels = match paint {
        Paint::Color(color) => Plane::filled(bounds, premultiplied(color.to_rgba().to_rgba8())),
        Paint::Pattern(pattern) => match &**pattern {
            Pattern::Shading(shading) => shade(shading, bounds),
            Pattern::Tiling(tiling) => return tile(tiling, bounds),
        },
    };
    Colors { pixels, detailed_tile: None }
}

fn shade(pattern: &ShadingPattern, bounds: Bounds) -> Plane<Rgba> {
    let mut values = Vec::new();
    pattern.encode().sample_texture(bounds.rect(), 1.0, |sample| {
        values.push(premultiplied(sample.map(|channel| (channel * 255.0).round() as u8)));
    });
    values.resize(bounds.width() * bounds.height(), Rgba::default());
    let mut pixels = Plane { bounds, values };
    if let Some(clip) = &pattern.shading.clip_path {
        pixels.fade(&coverage(clip, FillRule::NonZero, bounds));
    }
    pixels
}

fn tile(pattern: &TilingPattern, bounds: Bounds) -> Colors {
    let cell = pattern.bbox.abs();
    let scale = pattern.matrix.spectral_norm().min(TILE_SIDE_MAX_PX / cell.size().max_side());
    // Whole pixels leave no seams between the tiles.
    let size = (cell.size() * scale).ceil();
    let to_texture = Affine::scale_non_uniform(size.width / cell.width(), size.height / cell.height());
    let texture_bounds = Bounds::around(size.to_rect());
    let mut sprites = Sprites::for_paint(texture_bounds);
    pattern.interpret(&mut sprites, to_texture * Affine::translate(-cell.origin().to_vec2()));
    let has_details = sprites.has_letters || sprites.has_detailed_pictures;
    let texture = flatten(&sprites.finish(), texture_bounds);

    let step = Vec2::new(pattern.x_step.abs().into(), pattern.y_step.abs().into());
    let to_pattern = pattern.matrix.inverse();
    let opacity = (pattern.opacity * 255.0) as u8;
    let pixels = Plane::sampled(bounds, |at| {
        let at = to_pattern * at - cell.origin();
        let at = Point::new(at.x.rem_euclid(step.x), at.y.rem_euclid(step.y));
        // A cell may reach into its neighbours.
        let offsets = [Vec2::ZERO, Vec2::new(step.x, 0.0), Vec2::new(0.0, step.y), step];
        faded(offsets.iter().fold(Rgba::default(), |sum, by| over(sum, texture.at(to_texture * (at + *by)))), opacity)
    });
    Colors { pixels, detailed_tile: has_details.then(|| cell.area() * pattern.matrix.determinant().abs()) }
}

/// A soft mask as pixels.
pub struct Mask {
    inside: Plane,
    outside: u8,
    pub has_letters: bool,
}

impl Mask {
    pub fn new(mask: &SoftMask, stage: Bounds) -> Self {
        let mut sprites = Sprites::for_paint(stage);
        mask.interpret(&mut sprites);
        let has_letters = sprites.has_letters;
        let nodes = sprites.finish();
        let drawn = nodes.iter().map(|node| node.bounds().rect()).reduce(|all, one| all.union(one));
        let background = premultiplied(mask.background_color().to_rgba().to_rgba8());
        let mut shares: Vec<u8> = (0..=u8::MAX).collect();
        if let Some(function) = mask.transfer_function() {
            function.apply_to(&mut shares);
        }
        let share = |color: Rgba| {
            let [red, green, blue, _] = over(color, background).map(u32::from);
            let luminosity = ((30 * red + 59 * green + 11 * blue) / 100) as u8;
            shares[usize::from(if mask.mask_type() == MaskType::Alpha { color[3] } else { luminosity })]
        };
        let inside = flatten(&nodes, Bounds::around(drawn.unwrap_or(Rect::ZERO))).map(share);
        Self { inside, outside: share(Rgba::default()), has_letters }
    }

    pub fn within(&self, bounds: Bounds) -> Plane {
        let mut shares = Plane::filled(bounds, self.outside);
        shares.update(&self.inside, |own, share| *own = share);
        shares
    }
}

pub fn blend(canvas: &mut Plane<Rgba>, pixels: &Plane<Rgba>, mode: BlendMode) {
    use tiny_skia::BlendMode as Skia;
    let blend_mode = match mode {
        BlendMode::Normal => return canvas.update(pixels, |lower, upper| *lower = over(upper, *lower)),
        BlendMode::Multiply => Skia::Multiply,
        BlendMode::Screen => Skia::Screen,
        BlendMode::Overlay => Skia::Overlay,
        BlendMode::Darken => Skia::Darken,
        BlendMode::Lighten => Skia::Lighten,
        BlendMode::ColorDodge => Skia::ColorDodge,
        BlendMode::ColorBurn => Skia::ColorBurn,
        BlendMode::HardLight => Skia::HardLight,
        BlendMode::SoftLight => Skia::SoftLight,
        BlendMode::Difference => Skia::Difference,
        BlendMode::Exclusion => Skia::Exclusion,
        BlendMode::Hue => Skia::Hue,
        BlendMode::Saturation => Skia::Saturation,
        BlendMode::Color => Skia::Color,
        BlendMode::Luminosity => Skia::Luminosity,
    };
    let bounds = pixels.bounds;
    let pixmap = |values: Vec<Rgba>| {
        Pixmap::from_vec(values.into_flattened(), IntSize::from_wh(bounds.width() as u32, bounds.height() as u32)?)
    };
    let Some((mut lower, upper)) = pixmap(canvas.crop(bounds).values).zip(pixmap(pixels.values.clone())) else {
        return;
    };
    let paint = PixmapPaint { blend_mode, ..PixmapPaint::default() };
    lower.draw_pixmap(0, 0, upper.as_ref(), &paint, Transform::identity(), None);
    canvas.update(&Plane { bounds, values: lower.data().as_chunks().0.to_vec() }, |own, blended| *own = blended);
}

/// Returns how much of a difference between black and white remains beneath these pixels.
pub fn transmission(pixels: &Plane<Rgba>, mode: BlendMode) -> Plane {
    if mode == BlendMode::Normal {
        return pixels.map(|color| u8::MAX - color[3]);
    }
    let [mut on_black, on_white] = [[0, 0, 0, u8::MAX], [u8::MAX; 4]].map(|paper| {
        let mut canvas = Plane::filled(pixels.bounds, paper);
        blend(&mut canvas, pixels, mode);
        canvas
    });
    on_black.update(&on_white, |own, other| own[0] = difference(*own, other));
    on_black.map(|color| color[0])
}
