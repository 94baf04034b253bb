//! Proves from their boxes that most paintings are shown, so that an ordinary page needn't be drawn.

use super::{Kind, Painting};
use hayro::kurbo::{Point, Rect};

/// The page is divided into this many columns and rows, and only boxes in the same cell are compared.
const CELLS: usize = 32;
/// Everything in a cell with more boxes is doubtful.
const CROWD_MAX: usize = 150;
/// Two colours are clearly different if one of their channels differs by this much.
const CONTRAST: u8 = 32;
const PAPER: [u8; 3] = [u8::MAX; 3];
/// A smaller letter may be unreadable, and a thinner box hides no part of a drawing. In points.
const LETTER_SIDE_MIN: f64 = 0.4;
const COVER_SIDE_MIN: f64 = 2.0;
/// Nothing can be written in a smaller part of a picture. In square points.
const PICTURE_COVER_MAX: f64 = 20.0;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Doubt {
    Shown,
    /// Shown too, but it has to be drawn, because it is near a doubtful painting.
    Neighbour,
    Doubtful,
}

/// What the boxes of other paintings say about one.
#[derive(Clone, Default)]
struct Overlaps {
    /// The sum of the areas that may be covered.
    covered: f64,
    has_broad_cover: bool,
    /// Whether something beneath it may have its colour.
    may_lack_contrast: bool,
    is_in_crowd: bool,
}

struct Grid {
    page: Rect,
}

impl Grid {
    fn place(&self, at: Point) -> [usize; 2] {
        let shares = [(at.x - self.page.x0) / self.page.width(), (at.y - self.page.y0) / self.page.height()];
        shares.map(|share| ((share * CELLS as f64) as usize).min(CELLS - 1))
    }

    fn cell_at(&self, at: Point) -> usize {
        let [column, row] = self.place(at);
        row * CELLS + column
    }

    fn cells_of(&self, area: Rect) -> impl Iterator<Item = usize> + use<> {
        let [left, top] = self.place(area.origin());
        let [right, bottom] = self.place(Point::new(area.x1, area.y1));
        (top..=bottom).flat_map(move |row| (left..=right).map(move |column| row * CELLS + column))
    }
}

pub fn of(paintings: &[Painting], page: Rect) -> Vec<Doubt> {
    let grid = Grid { page };
    let overlaps = overlaps(paintings, &grid);
    let are_shown: Vec<bool> = paintings.iter().zip(&overlaps).map(|(it, overlaps)| is_shown(it, overlaps)).collect();

    let mut has_doubt = vec![false; CELLS * CELLS];
    for (painting, _) in paintings.iter().zip(&are_shown).filter(|(_, is_shown)| !**is_shown) {
        for cell in painting.unclipped.into_iter().flat_map(|area| grid.cells_of(area)) {
            has_doubt[cell] = true;
        }
    }
    let doubt = |(painting, is_shown): (&Painting, bool)| match painting.unclipped {
        _ if !is_shown => Doubt::Doubtful,
        Some(area) if painting.kind != Kind::Space && grid.cells_of(area).any(|cell| has_doubt[cell]) => {
            Doubt::Neighbour
        }
        _ => Doubt::Shown,
    };
    paintings.iter().zip(are_shown).map(doubt).collect()
}

fn is_shown(painting: &Painting, overlaps: &Overlaps) -> bool {
    let Some(area) = painting.unclipped else { return painting.kind == Kind::Space };
    let ink_area = if painting.parts.is_empty() { area.area() } else { painting.parts.iter().map(Rect::area).sum() };
    let covered = if overlaps.is_in_crowd { f64::INFINITY } else { overlaps.covered };
    let is_print = painting.is_plain
        && !overlaps.may_lack_contrast
        && contrasts(painting.color, Some(PAPER))
        && covered < 0.25 * ink_area;
    match painting.kind {
        Kind::Space => true,
        Kind::Inkless => false,
        Kind::Letter => is_print && area.size().max_side() >= LETTER_SIDE_MIN,
        Kind::Simple => covered < 0.9 * ink_area.min(area.area()),
        Kind::Path => is_print && !overlaps.has_broad_cover,
        Kind::Picture => painting.is_plain && covered < PICTURE_COVER_MAX.min(0.25 * ink_area),
    }
}

fn contrasts(one: Option<[u8; 3]>, other: Option<[u8; 3]>) -> bool {
    one.zip(other).is_some_and(|(one, other)| one.iter().zip(other).any(|(one, other)| one.abs_diff(other) >= CONTRAST))
}

fn overlaps(paintings: &[Painting], grid: &Grid) -> Vec<Overlaps> {
    let mut cells: Vec<Vec<(usize, Rect)>> = vec![Vec::new(); CELLS * CELLS];
    for (number, painting) in paintings.iter().enumerate() {
        let Some(area) = painting.unclipped.filter(|_| !matches!(painting.kind, Kind::Space | Kind::Inkless)) else {
            continue;
        };
        let parts = if painting.parts.is_empty() { std::slice::from_ref(&area) } else { &painting.parts };
        for part in parts.iter().map(|part| part.intersect(area)).filter(|part| !part.is_zero_area()) {
            for cell in grid.cells_of(part) {
                cells[cell].push((number, part));
            }
        }
    }

    let mut overlaps = vec![Overlaps::default(); paintings.len()];
    for (cell, boxes) in cells.iter().enumerate() {
        if boxes.len() > CROWD_MAX {
            for (number, _) in boxes {
                overlaps[*number].is_in_crowd = true;
            }
            continue;
        }
        for (place, &(upper, upper_box)) in boxes.iter().enumerate() {
            for &(lower, lower_box) in
                boxes[..place].iter().filter(|(lower, area)| *lower != upper && area.overlaps(upper_box))
            {
                let shared = lower_box.intersect(upper_box);
                // Each pair counts in only one cell.
                if !shared.is_zero_area() && grid.cell_at(shared.origin()) == cell {
                    note_overlap(paintings, [lower, upper], shared, &mut overlaps);
                }
            }
        }
    }
    overlaps
}

fn note_overlap(paintings: &[Painting], [lower, upper]: [usize; 2], shared: Rect, overlaps: &mut [Overlaps]) {
    if [lower, upper].iter().all(|number| paintings[*number].kind == Kind::Letter) {
        // Kerning and italics make the boxes of neighbours overlap, but rarely put one inside the other.
        for number in [lower, upper] {
            if upper > lower + 1 || shared.area() > 0.9 * paintings[number].area.area() {
                overlaps[number].covered += shared.area();
            }
        }
        return;
    }
    overlaps[lower].covered += shared.area();
    overlaps[lower].has_broad_cover |= shared.size().min_side() >= COVER_SIDE_MIN;
    overlaps[upper].may_lack_contrast |= !contrasts(paintings[upper].color, paintings[lower].color);
}
