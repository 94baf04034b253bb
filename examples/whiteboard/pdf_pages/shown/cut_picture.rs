//! Removes the pixels of a picture that are cropped, covered or transparent. The others keep their resolution.

use super::{
    Verdict, paints,
    plane::{Bounds, Openings, Plane, Rgba, premultiplied},
};
use crate::picture::{NewPicture, Samples};
use hayro::{
    hayro_interpret::{Image, ImageData, LumaData},
    hayro_syntax::Filter,
    kurbo::{Affine, Point, Rect, Size},
};
use std::rc::Rc;

/// Pixels this close to a shown one stay, because readers smooth the picture. In points.
const MARGIN: f64 = 1.0;
/// A picture stays as it is unless something lies deeper than this beneath a cover. So letters on a photo don't count.
const DEPTH_MIN: f64 = 2.5;
/// Hidden pixels say nothing if their colours differ by less.
const DETAIL_MIN: u8 = 12;
const BLANK: [u8; 4] = [u8::MAX; 4];

/// A doubtful picture.
pub struct Picture {
    /// Not multiplied by their opacity, because a transparent pixel has a colour too. Empty if they can't be decoded.
    samples: Plane<[u8; 4]>,
    kind: Samples,
    to_pixels: Affine,
}

impl Picture {
    /// Also returns what the picture paints. `to_pixels` is for the size that it states.
    pub fn decode(image: &Image, to_pixels: Affine, bounds: Bounds) -> (Self, Plane<Rgba>) {
        let mut samples = Plane::default();
        let mut kind = Samples::Stencil;
        let mut paint = None;
        match image {
            Image::Stencil(stencil) => stencil.with_stencil(
                |shape, own_paint| {
                    samples = grey_plane(shape).map(|share| [0, 0, 0, share]);
                    paint = Some(paints::colors(own_paint, bounds).pixels);
                },
                None,
            ),
            Image::Raster(raster) => {
                let is_photo =
                    raster.stream().filters().iter().any(|it| matches!(it, Filter::DctDecode | Filter::JpxDecode));
                kind = if is_photo { Samples::Photo } else { Samples::Exact };
                raster.with_rgba(|colors, opacities| samples = with_opacities(colors, opacities), None);
            }
        }
        let stated = Rect::new(0.0, 0.0, image.width().into(), image.height().into());
        let picture = Self { to_pixels: to_pixels * stretch(samples.bounds.rect(), stated), samples, kind };
        let pixels = match paint {
            Some(mut paint) => {
                paint.fade(&picture.draw(bounds).map(|color| color[3]));
                paint
            }
            // Other readers may show what this one can't decode, so it counts as a cover.
            None if picture.samples.values.is_empty() => Plane::filled(bounds, [128, 128, 128, u8::MAX]),
            None => picture.draw(bounds),
        };
        (picture, pixels)
    }

    fn draw(&self, bounds: Bounds) -> Plane<Rgba> {
        let to_samples = self.to_pixels.inverse();
        Plane::sampled(bounds, |at| premultiplied(self.samples.at(to_samples * at)))
    }

    /// Returns whether drawing it can miss its ink, because it is finer than the pixels.
    pub fn is_fine(&self) -> bool {
        self.sample_size().min_side() < 1.0
    }

    fn sample_size(&self) -> Size {
        self.to_pixels.transform_rect_bbox(Rect::new(0.0, 0.0, 1.0, 1.0)).size()
    }

    /// Tells from the page's pixels, which are often far fewer than a scan's, whether any sample can be hidden.
    fn may_have_hidden_samples(&self, are_open: &Plane<bool>, openings: &Openings, depth: f64) -> bool {
        let bounds = are_open.bounds;
        let is_deep = |(index, is_open): (usize, &bool)| {
            let place = |start: i32, offset: usize| f64::from(start) + offset as f64 + 0.5;
            let at = || (place(bounds.left, index % bounds.width()), place(bounds.top, index / bounds.width()));
            !is_open && !openings.any_in(Rect::from_center_size(at(), (2.0 * depth - 2.0, 2.0 * depth - 2.0)))
        };
        !bounds
            .rect()
            .inflate(depth, depth)
            .contains_rect(self.to_pixels.transform_rect_bbox(self.samples.bounds.rect()))
            || (self.kind != Samples::Stencil && self.samples.values.iter().any(|sample| sample[3] == 0))
            || are_open.values.iter().enumerate().any(is_deep)
    }

    /// `scale` is the number of pixels for each point.
    pub fn cut(&self, are_open: &Plane<bool>, scale: f64) -> Verdict {
        let openings = Openings::new(are_open);
        if !self.may_have_hidden_samples(are_open, &openings, DEPTH_MIN * scale) {
            return Verdict::Keep;
        }
        let sample = self.sample_size();
        let is_hidden = |at: Point, margin: f64| {
            let around = [(0.0, 0.0), (1.0, 0.0), (-1.0, 0.0), (0.0, 1.0), (0.0, -1.0)];
            let area = Rect::from_center_size(self.to_pixels * at, sample).inflate(margin * scale, margin * scale);
            !openings.any_in(area) || around.iter().all(|by| self.samples.at(at + *by)[3] == 0)
        };
        if !self.has_details_in(&Plane::sampled(self.samples.bounds, |at| is_hidden(at, DEPTH_MIN))) {
            return Verdict::Keep;
        }

        let are_hidden = Plane::sampled(self.samples.bounds, |at| is_hidden(at, MARGIN));
        let Some(part) = bounds_of_shown(&are_hidden) else { return Verdict::Remove };
        let mut samples = self.samples.crop(part);
        samples.update(&are_hidden, |sample, is_hidden| {
            // An opaque pixel stays opaque, so that the picture needs no mask because of this.
            if is_hidden {
                *sample = BLANK;
            }
        });
        if self.kind == Samples::Stencil || self.samples.values.iter().any(|sample| sample[3] < u8::MAX) {
            samples.update(&are_hidden, |sample, is_hidden| sample[3] *= u8::from(!is_hidden));
        }
        // A picture's first row is at the top of its unit square.
        let whole = self.samples.bounds.rect();
        let to_unit_square =
            Affine::new([1.0, 0.0, 0.0, -1.0, 0.0, 1.0]) * stretch(whole, Rect::new(0.0, 0.0, 1.0, 1.0));
        let place = stretch(Rect::new(0.0, 0.0, 1.0, 1.0), to_unit_square.transform_rect_bbox(part.rect()));
        Verdict::Picture(Rc::new(NewPicture::new(&samples.values, part.width(), self.kind)), place)
    }

    fn has_details_in(&self, are_hidden: &Plane<bool>) -> bool {
        let mut hidden = self.samples.values.iter().zip(&are_hidden.values).filter(|(_, is_hidden)| **is_hidden);
        let Some((first, _)) = hidden.next() else { return false };
        hidden.any(|(sample, _)| sample.iter().zip(first).any(|(own, first)| own.abs_diff(*first) >= DETAIL_MIN))
    }
}

fn bounds_of_shown(are_hidden: &Plane<bool>) -> Option<Bounds> {
    let rows = are_hidden.values.chunks(are_hidden.bounds.width()).zip(0_u32..).filter_map(|(row, y)| {
        let left = row.iter().position(|is_hidden| !is_hidden)?;
        let right = row.iter().rposition(|is_hidden| !is_hidden)? + 1;
        Some(Rect::new(left as f64, y.into(), right as f64, (y + 1).into()))
    });
    rows.reduce(|all, row| all.union(row)).map(Bounds::around)
}

/// Returns the transform from one rectangle to another.
fn stretch(from: Rect, to: Rect) -> Affine {
    Affine::translate(to.origin().to_vec2())
        * Affine::scale_non_uniform(to.width() / from.width(), to.height() / from.height())
        * Affine::translate(-from.origin().to_vec2())
}

fn plane<T: Copy + Default>(width: u32, height: u32, mut values: Vec<T>) -> Plane<T> {
    let bounds = Bounds { left: 0, top: 0, right: width as i32, bottom: height as i32 };
    values.resize(bounds.width() * bounds.height(), T::default());
    Plane { bounds, values }
}

fn grey_plane(grey: LumaData) -> Plane {
    plane(grey.width, grey.height, grey.data)
}

fn with_opacities(colors: ImageData, opacities: Option<LumaData>) -> Plane<[u8; 4]> {
    let colors = match colors {
        ImageData::Luma(grey) => grey_plane(grey).map(|grey| [grey, grey, grey, u8::MAX]),
        ImageData::Rgb(rgb) => {
            let opaque = rgb.data.as_chunks().0.iter().map(|&[red, green, blue]| [red, green, blue, u8::MAX]);
            plane(rgb.width, rgb.height, opaque.collect())
        }
    };
    let Some(opacities) = opacities.map(grey_plane) else { return colors };
    // The two can have different sizes.
    let bounds = Bounds::around(colors.bounds.rect().union(opacities.bounds.rect()));
    let [to_colors, to_opacities] = [colors.bounds, opacities.bounds].map(|own| stretch(bounds.rect(), own.rect()));
    Plane::sampled(bounds, |at| {
        let [red, green, blue, _] = colors.at(to_colors * at);
        [red, green, blue, opacities.at(to_opacities * at)]
    })
}
