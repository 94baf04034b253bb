//! How exactly the board is drawn. Every doubling of the zoom has its own meshes.

/// The maximum distance between the triangles' edge and the exact line, in pixels on screen.
const TOLERANCE_PX: f32 = 0.1;
/// How far the zoom may exceed a level before the next one is needed. It keeps 100 % at one level despite rounding.
const SLACK: f32 = 0.05;

/// A power of two of the zoom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Detail(i8);

impl Detail {
    /// Even the largest board has few triangles at this level.
    const COARSEST: Self = Self(-12);

    /// Returns the next level with fewer triangles, if there is one.
    pub fn coarser(self) -> Option<Self> {
        (self > Self::COARSEST).then(|| Self(self.0 - 1))
    }

    /// Returns the level for a zoom, in screen pixels per board pixel.
    pub fn of(zoom: f32) -> Self {
        Self((zoom.log2() - SLACK).ceil() as i8)
    }

    /// Returns the tolerance in board pixels.
    pub fn tolerance(self) -> f32 {
        TOLERANCE_PX * f32::from(-self.0).exp2()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_zoom_is_drawn_to_a_tenth_of_a_pixel() {
        let mut zoom = 0.1;
        while zoom < 16.0 {
            let error = Detail::of(zoom).tolerance() * zoom;
            assert!((0.05..0.105).contains(&error), "{error} at {zoom}");
            zoom *= 1.01;
        }
    }

    #[test]
    fn levels_change_with_every_doubling() {
        assert_eq!([0.6, 0.9, 1.0, 1.01].map(Detail::of), [Detail::of(1.0); 4]);
        assert!(Detail::of(0.5) < Detail::of(1.0) && Detail::of(1.0) < Detail::of(1.1));
    }
}
