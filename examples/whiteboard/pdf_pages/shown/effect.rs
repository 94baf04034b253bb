//! Measures what a sprite changes in the finished page.

use super::{
    paints,
    plane::{Plane, Rgba, difference},
    sprites::Sprite,
};
use hayro::hayro_interpret::BlendMode;

/// Every blend mode that lets colours through tells two of these apart.
const PROBES: [Rgba; 4] = [[0, 0, 0, 255], [255, 255, 255, 255], [255, 0, 0, 255], [0, 255, 255, 255]];

/// What lies beneath a group that is drawn on its own, and how the group meets it.
#[derive(Clone, Copy)]
pub struct Backdrop<'a> {
    pub pixels: &'a Plane<Rgba>,
    pub blend_mode: BlendMode,
}

/// A sprite that is about to be painted.
pub struct Place<'a> {
    pub sprite: &'a Sprite,
    pub canvas: &'a Plane<Rgba>,
    /// From the innermost group to the page.
    pub backdrops: &'a [Backdrop<'a>],
}

impl Place<'_> {
    pub fn blends(&self) -> bool {
        self.backdrops.iter().map(|it| it.blend_mode).chain([self.sprite.blend_mode]).any(|it| it != BlendMode::Normal)
    }

    /// Returns how much each pixel differs without the sprite.
    pub fn change(&self) -> Plane {
        self.difference(&self.page_with(Some(&self.sprite.pixels)), &self.page_with(None))
    }

    /// Returns how much each pixel could differ if the sprite had other colours.
    pub fn influence(&self) -> Plane {
        let [first, others @ ..] = PROBES.map(|color| {
            let mut probe = Plane::filled(self.sprite.pixels.bounds, color);
            probe.fade(&self.sprite.opening);
            self.page_with(Some(&probe))
        });
        let mut largest = Plane::filled(first.bounds, 0);
        for other in others {
            largest.update(&self.difference(&first, &other), |largest: &mut u8, one| *largest = one.max(*largest));
        }
        largest
    }

    /// Returns the page in the sprite's place, without the later paintings.
    fn page_with(&self, pixels: Option<&Plane<Rgba>>) -> Plane<Rgba> {
        let mut page = self.canvas.crop(self.sprite.pixels.bounds);
        if let Some(pixels) = pixels {
            paints::blend(&mut page, pixels, self.sprite.blend_mode);
        }
        self.backdrops.iter().fold(page, |group, backdrop| {
            let mut page = backdrop.pixels.crop(group.bounds);
            paints::blend(&mut page, &group, backdrop.blend_mode);
            page
        })
    }

    /// Returns what the later paintings leave of the differences between two pages.
    fn difference(&self, one: &Plane<Rgba>, other: &Plane<Rgba>) -> Plane {
        let values = one.values.iter().zip(&other.values).map(|(one, other)| difference(*one, *other)).collect();
        let mut differences = Plane { bounds: one.bounds, values };
        differences.multiply(&self.sprite.passage);
        differences
    }
}
