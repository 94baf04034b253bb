//! Short-lived messages that are never logged: cursors, and strokes that are still being drawn.

use super::{
    Area, Content, Drawn, ElementId, Look, Pressure, ShapeKind, Stroke,
    cost::{COST_MAX, cost},
    pressure::omit_if_even,
    stroke::{POINTS_MAX, Point},
};
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

/// The maximum number of points in a [`LivePiece`]. Pieces overlap, so the next one makes up for a lost one.
pub const PIECE_POINTS_MAX: usize = 96;

/// The maximum number of elements in one [`Dragged`].
pub const DRAGGED_PART_MAX: usize = 27;

/// Where a person's pointer is on the board.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub struct Cursor {
    /// In grid steps, or `None` if it has left the window.
    position: Option<(i32, i32)>,
    /// Whether it is a laser pointer now.
    pub is_laser: bool,
}

impl Cursor {
    /// Creates a cursor at a position in pixels.
    pub fn at(x: f32, y: f32) -> Self {
        Self { position: Point::nearest(x, y).map(|point| (point.x, point.y)), is_laser: false }
    }

    /// Returns the position in pixels.
    pub fn px(self) -> Option<(f32, f32)> {
        let (x, y) = self.position?;
        Some(Point { x, y }.px())
    }
}

/// Part of a stroke that somebody is drawing.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "live")]
pub struct LivePiece {
    /// The id of the finished stroke.
    pub id: ElementId,
    /// The index of this part's first point within the stroke.
    pub from: u16,
    pub stretch: Stroke,
    /// In percent. Zero means that the stroke was abandoned.
    pub opacity: u8,
    /// Whether the pen has been lifted.
    pub ended: bool,
}

/// Some of the elements that somebody is dragging, and where to. In a large drag, the elements take turns.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(version = 1)]
pub struct Dragged {
    /// Distinguishes this drag from the person's previous one.
    pub number: u8,
    /// How far all elements have moved since the drag began, in grid steps.
    pub moved_by: (i32, i32),
    /// Whether the originals stay where they are.
    pub is_copying: bool,
    pub areas: Vec<(ElementId, Area)>,
}

impl Dragged {
    pub fn is_valid(&self) -> bool {
        self.areas.len() <= DRAGGED_PART_MAX && self.areas.iter().all(|(_, area)| area.is_valid())
    }
}

/// The text that somebody is writing.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "writing", version = 2)]
pub struct LiveText {
    pub id: ElementId,
    /// A text, or the shape around it.
    pub kind: ShapeKind,
    pub area: Area,
    pub look: Look,
    /// The beginning of a long text, or `None` while the field is empty.
    pub text: Option<Content>,
    /// Whether the person has stopped writing.
    pub ended: bool,
}

impl LiveText {
    /// Returns the text as others see it, or `None` if they can't.
    pub fn drawn(&self) -> Option<Drawn> {
        let is_valid = self.area.is_valid();
        let text = self.text.clone().filter(|_| is_valid)?;
        Drawn::shape(self.kind, self.area, self.look, Some(text)).ok().filter(Drawn::is_affordable)
    }
}

/// The received parts of a stroke that somebody else is drawing.
#[derive(Clone, Debug, PartialEq)]
pub struct LiveStroke {
    /// The id of the finished stroke.
    pub id: ElementId,
    pub presses: Vec<(Point, Pressure)>,
    /// The latest part, used for its colour and width.
    pub latest: Stroke,
    /// In percent.
    pub opacity: u8,
    /// Whether the pen has been lifted.
    pub ended: bool,
}

impl LiveStroke {
    /// Starts a stroke with the first part received.
    pub fn new(piece: &LivePiece) -> Self {
        let presses = piece.stretch.presses().collect();
        Self { id: piece.id, presses, latest: piece.stretch.clone(), opacity: piece.opacity, ended: piece.ended }
    }

    /// Returns the stroke so far.
    pub fn stroke(&self) -> Option<Stroke> {
        let (points, pressures) = self.presses.iter().copied().unzip();
        Stroke::from_grid(self.latest.color(), self.latest.width_steps(), points, omit_if_even(pressures)).ok()
    }

    /// Adds a part. Where points were lost, the line is straight until the stroke is committed.
    pub fn extend(&mut self, piece: &LivePiece) {
        let before = self.presses.clone();
        self.presses.truncate(usize::from(piece.from));
        let room = POINTS_MAX.saturating_sub(self.presses.len());
        self.presses.extend(piece.stretch.presses().take(room));
        self.presses.dedup_by_key(|(point, _)| *point);
        let (points, pressures): (Vec<_>, Vec<_>) = self.presses.iter().copied().unzip();
        if cost(&points, &pressures, piece.stretch.width_steps()) > COST_MAX {
            self.presses = before;
        } else {
            self.latest = piece.stretch.clone();
        }
        self.ended |= piece.ended;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::LineStyle;

    fn piece(from: u16, xs: &[f32]) -> LivePiece {
        let stretch = Stroke::new([0; 3], 2.0, xs.iter().map(|&x| (x, 0.0))).unwrap();
        LivePiece { id: ElementId(1), from, stretch, opacity: 100, ended: false }
    }

    fn xs(live: &LiveStroke) -> Vec<f32> {
        live.presses.iter().map(|(point, _)| point.px().0).collect()
    }

    #[test]
    fn overlapping_pieces_make_up_for_lost_ones() {
        let mut live = LiveStroke::new(&piece(0, &[0.0, 1.0, 2.0]));
        live.extend(&piece(1, &[1.0, 2.0, 3.0, 4.0]));
        assert_eq!(xs(&live), [0.0, 1.0, 2.0, 3.0, 4.0]);
        live.extend(&piece(9, &[20.0, 21.0]));
        assert_eq!(xs(&live), [0.0, 1.0, 2.0, 3.0, 4.0, 20.0, 21.0], "a gap is bridged");
    }

    #[test]
    fn a_piece_without_pressures_has_even_pressure() {
        let pressed = Stroke::pressed([0; 3], 2.0, [((0.0, 0.0), Pressure(9)), ((1.0, 0.0), Pressure(8))]).unwrap();
        let mut live =
            LiveStroke::new(&LivePiece { id: ElementId(1), from: 0, stretch: pressed, opacity: 100, ended: false });
        live.extend(&piece(2, &[2.0, 3.0]));
        let pressures: Vec<_> = live.presses.iter().map(|(_, pressure)| pressure.0).collect();
        assert_eq!(pressures, [9, 8, 128, 128]);
    }

    #[test]
    fn a_live_stroke_never_grows_beyond_its_limit() {
        let mut live = LiveStroke::new(&piece(0, &[0.0]));
        for round in 0..POINTS_MAX as u32 {
            let x = (round * 3) as f32;
            live.extend(&piece(u16::MAX, &[x, x + 1.0, x + 2.0]));
        }
        assert_eq!(live.presses.len(), POINTS_MAX);
    }

    #[test]
    fn a_wider_piece_cannot_make_a_live_stroke_too_expensive() {
        let zigzag = Stroke::new([0; 3], 0.125, (0..1_000).map(|i| ((i % 2) as f32, 0.0))).unwrap();
        let mut live = LiveStroke::new(&LivePiece { stretch: zigzag, ..piece(0, &[0.0]) });
        let wide = Stroke::new([0; 3], 256.0, [(5.0, 5.0)]).unwrap();
        live.extend(&LivePiece { stretch: wide, ..piece(1_000, &[0.0]) });
        assert!(live.stroke().unwrap().cost() <= COST_MAX);
    }

    #[test]
    fn a_text_in_a_shape_that_the_board_would_refuse_is_not_drawn() {
        let area = Area { width: 1 << 23, height: 1 << 23, ..Area::default() };
        let look = Look { line: LineStyle::Dashed, is_sketchy: true, ..Look::plain([0; 3], 2048) };
        let text = |look| LiveText {
            id: ElementId(1),
            kind: ShapeKind::Ellipse,
            area,
            look,
            text: Content::tidied("a"),
            ended: false,
        };
        assert!(text(Look::plain([0; 3], 16)).drawn().is_some());
        assert_eq!(text(look).drawn(), None);
    }

    #[test]
    fn the_largest_drag_fits_one_packet() {
        let farthest = Area { x: -(1 << 23), y: -(1 << 23), width: 1 << 24, height: 1 << 24, turn: u16::MAX };
        let dragged = |count, area| Dragged {
            number: u8::MAX,
            moved_by: (i32::MIN, i32::MIN),
            is_copying: true,
            areas: vec![(ElementId(u64::MAX), area); count],
        };
        let largest = dragged(DRAGGED_PART_MAX, farthest);
        assert!(largest.is_valid() && bevy_quorum::wire::encode(&largest).unwrap().len() <= 900);
        assert!(!dragged(DRAGGED_PART_MAX + 1, farthest).is_valid());
        assert!(!dragged(1, Area { x: i32::MAX, ..farthest }).is_valid());
    }

    #[test]
    fn a_cursor_takes_at_most_16_bytes() {
        let farthest = Cursor::at(-1_000_000.0, 1_000_000.0);
        assert!(farthest.position.is_some());
        assert!(bevy_quorum::wire::encode(&farthest).unwrap().len() <= 16);
    }
}
