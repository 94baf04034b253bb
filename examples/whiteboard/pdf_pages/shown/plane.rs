//! Rectangles of pixels, each at its place on the page.

use hayro::kurbo::{Point, Rect};
use std::ops::Range;

/// A colour that has been multiplied by its opacity, which comes last.
pub type Rgba = [u8; 4];

/// Whole pixels. The right and the bottom are outside.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Bounds {
    pub left: i32,
    pub top: i32,
    pub right: i32,
    pub bottom: i32,
}

impl Bounds {
    pub fn around(area: Rect) -> Self {
        let Rect { x0, y0, x1, y1 } = area.abs().expand();
        Self { left: x0 as i32, top: y0 as i32, right: x1 as i32, bottom: y1 as i32 }
    }

    pub fn intersect(self, other: Self) -> Self {
        let shared = Self {
            left: self.left.max(other.left),
            top: self.top.max(other.top),
            right: self.right.min(other.right),
            bottom: self.bottom.min(other.bottom),
        };
        if shared.is_empty() { Self::default() } else { shared }
    }

    pub fn is_empty(self) -> bool {
        self.right <= self.left || self.bottom <= self.top
    }

    pub fn width(self) -> usize {
        self.right.abs_diff(self.left) as usize
    }

    pub fn height(self) -> usize {
        self.bottom.abs_diff(self.top) as usize
    }

    pub fn rect(self) -> Rect {
        Rect::new(self.left.into(), self.top.into(), self.right.into(), self.bottom.into())
    }

    /// Returns where one row of a part lies among the values for these bounds.
    fn span(self, part: Self, row: i32) -> Range<usize> {
        let start = (row - self.top) as usize * self.width() + (part.left - self.left) as usize;
        start..start + part.width()
    }
}

/// A value for each pixel, row by row. A `u8` is a share, with 255 for all.
#[derive(Clone, Default)]
pub struct Plane<T = u8> {
    pub bounds: Bounds,
    pub values: Vec<T>,
}

impl<T: Copy + Default> Plane<T> {
    pub fn filled(bounds: Bounds, value: T) -> Self {
        Self { bounds, values: vec![value; bounds.width() * bounds.height()] }
    }

    /// Asks for the value at the middle of each pixel.
    pub fn sampled(bounds: Bounds, value_at: impl Fn(Point) -> T) -> Self {
        let mut values = Vec::with_capacity(bounds.width() * bounds.height());
        for y in bounds.top..bounds.bottom {
            values.extend(
                (bounds.left..bounds.right).map(|x| value_at(Point::new(f64::from(x) + 0.5, f64::from(y) + 0.5))),
            );
        }
        Self { bounds, values }
    }

    /// Returns the default outside the bounds.
    pub fn at(&self, Point { x, y }: Point) -> T {
        let Bounds { left, top, right, bottom } = self.bounds;
        if !(f64::from(left)..f64::from(right)).contains(&x) || !(f64::from(top)..f64::from(bottom)).contains(&y) {
            return T::default();
        }
        self.values[(y - f64::from(top)) as usize * self.bounds.width() + (x - f64::from(left)) as usize]
    }

    /// What lies outside this plane gets the default.
    pub fn crop(&self, bounds: Bounds) -> Self {
        let mut part = Self::filled(bounds, T::default());
        part.update(self, |own, value| *own = value);
        part
    }

    pub fn map<U>(&self, convert: impl Fn(T) -> U) -> Plane<U> {
        Plane { bounds: self.bounds, values: self.values.iter().copied().map(convert).collect() }
    }

    /// Changes the pixels that both planes have.
    pub fn update<U: Copy>(&mut self, other: &Plane<U>, change: impl Fn(&mut T, U)) {
        let shared = self.bounds.intersect(other.bounds);
        for row in shared.top..shared.bottom {
            let others = &other.values[other.bounds.span(shared, row)];
            for (own, other) in self.values[self.bounds.span(shared, row)].iter_mut().zip(others) {
                change(own, *other);
            }
        }
    }
}

impl Plane {
    pub fn multiply(&mut self, other: &Self) {
        self.update(other, |own, other| *own = product(*own, other));
    }

    /// Returns the sum of the shares, in pixels.
    pub fn sum(&self) -> f64 {
        self.values.iter().map(|share| u64::from(*share)).sum::<u64>() as f64 / 255.0
    }
}

impl Plane<Rgba> {
    pub fn fade(&mut self, shares: &Plane) {
        self.update(shares, |color, share| *color = faded(*color, share));
    }
}

pub fn product(one: u8, other: u8) -> u8 {
    ((u16::from(one) * u16::from(other) + 127) / 255) as u8
}

pub fn faded([red, green, blue, alpha]: Rgba, share: u8) -> Rgba {
    [product(red, share), product(green, share), product(blue, share), product(alpha, share)]
}

pub fn premultiplied([red, green, blue, alpha]: [u8; 4]) -> Rgba {
    faded([red, green, blue, u8::MAX], alpha)
}

pub fn over(upper: Rgba, lower: Rgba) -> Rgba {
    let rest = faded(lower, u8::MAX - upper[3]);
    [0, 1, 2, 3].map(|channel| upper[channel].saturating_add(rest[channel]))
}

/// Returns the largest difference in a colour's channel.
pub fn difference(one: Rgba, other: Rgba) -> u8 {
    one[0].abs_diff(other[0]).max(one[1].abs_diff(other[1])).max(one[2].abs_diff(other[2]))
}

/// Tells at once whether any pixel in a rectangle can be seen. It is a summed-area table.
pub struct Openings {
    bounds: Bounds,
    sums: Vec<u32>,
}

impl Openings {
    pub fn new(are_open: &Plane<bool>) -> Self {
        let width = are_open.bounds.width() + 1;
        let mut sums = vec![0; width];
        for row in are_open.values.chunks((width - 1).max(1)) {
            let mut in_row = 0;
            sums.push(0);
            for is_open in row {
                in_row += u32::from(*is_open);
                sums.push(sums[sums.len() - width] + in_row);
            }
        }
        Self { bounds: are_open.bounds, sums }
    }

    pub fn any_in(&self, area: Rect) -> bool {
        let part = Bounds::around(area).intersect(self.bounds);
        let sum = |x: i32, y: i32| {
            self.sums[(y - self.bounds.top) as usize * (self.bounds.width() + 1) + (x - self.bounds.left) as usize]
        };
        !part.is_empty()
            && sum(part.right, part.bottom) + sum(part.left, part.top)
                > sum(part.left, part.bottom) + sum(part.right, part.top)
    }
}
