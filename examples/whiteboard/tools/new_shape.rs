//! Draws a shape between the point where the pointer is pressed and the one where it is released.

use crate::drawing::FRAME_TEXT_PX;
use crate::editor::{NewShape, Sketch};
use crate::{
    board::{Area, Board, Content, Drafts, Drawn, ElementId, Kind, Look, Rgb, ShapeKind, steps},
    editor::{Modifiers, Motion, Pointer, Selection, Shown, Tool, Toolbox, View, arrows},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::f32::consts::PI;

/// A shape smaller than this on the screen was an accidental click.
const SIZE_MIN_PX: f32 = 4.0;
/// With Shift, lines have angles that are multiples of this.
const ANGLE_STEP: f32 = PI / 12.0;

const FRAME_NAME: &str = "Frame";
const FRAME_COLOR: Rgb = [0xbb; 3];
const FRAME_WIDTH_PX: f32 = 2.0;

/// Draws a shape while the pointer is pressed. When it is released, proposes the shape and selects it.
pub fn draw(
    mut shape: ResMut<NewShape>,
    mut drafts: ResMut<Drafts>,
    mut toolbox: ResMut<Toolbox>,
    mut selection: ResMut<Selection>,
    rooms: Query<&Room>,
    (pointer, view, keys): (Res<Pointer>, Res<View>, Res<ButtonInput<KeyCode>>),
    (board, shown): (Res<Board>, Res<Shown>),
) {
    let is_regular = Modifiers::of(&keys).shift;
    let mut motions = pointer.motions.iter().peekable();
    while let Some((tool, motion, _)) = motions.next() {
        let Some(kind) = tool.shape() else { continue };
        match *motion {
            Motion::Press(at) => shape.0 = Sketch::new(kind, view.to_board(at), &toolbox),
            Motion::Drag(to) => {
                if let Some(sketch) = &mut shape.0 {
                    sketch.stretch(view.to_board(to), is_regular);
                    // This searches the whole board, and a frame can bring dozens of motions.
                    if !matches!(motions.peek(), Some((_, Motion::Drag(_), _))) {
                        sketch.stop_at_shapes(&board, &shown);
                    }
                }
            }
            Motion::Cancel => shape.0 = None,
            Motion::Release(_) => {
                let Some(sketch) = shape.0.take() else { continue };
                if sketch.drawn.area.px().size().max_element() * view.zoom < SIZE_MIN_PX {
                    continue;
                }
                selection.replace([sketch.id]);
                if toolbox.tool == *tool && !toolbox.keeps_tool {
                    toolbox.tool = Tool::Select;
                }
                propose(sketch, &mut drafts, &rooms);
            }
        }
    }
}

fn propose(sketch: Sketch, drafts: &mut Drafts, rooms: &Query<&Room>) {
    let Some(room) = rooms.iter().next() else { return };
    if let Err(error) = drafts.add(room, sketch.id, &sketch.drawn, false) {
        drafts.refusal = Some(format!("Can't draw this shape: {error}."));
    }
}

/// Turns a line to the nearest multiple of [`ANGLE_STEP`].
pub fn with_round_angle(line: Vec2) -> Vec2 {
    Vec2::from_angle((line.to_angle() / ANGLE_STEP).round() * ANGLE_STEP) * line.length()
}

fn frame_look() -> Look {
    Look { text_size: steps(FRAME_TEXT_PX), ..Look::plain(FRAME_COLOR, steps(FRAME_WIDTH_PX)) }
}

impl Sketch {
    fn new(kind: ShapeKind, from: Vec2, toolbox: &Toolbox) -> Option<Self> {
        let area = Area::between(from, from)?;
        let drawn = match kind {
            ShapeKind::Frame => Drawn::shape(kind, area, frame_look(), Content::tidied(FRAME_NAME)),
            _ => Drawn::shape(kind, area, toolbox.look, None),
        };
        Some(Self { id: ElementId::random(), drawn: drawn.ok()?, from })
    }

    /// Moves the end of the shape. A regular shape is as wide as it is high; a regular line has a round angle. The shape
    /// stays as it is if it would leave the board.
    fn stretch(&mut self, to: Vec2, is_regular: bool) {
        let size = to - self.from;
        let size = match is_regular {
            false => size,
            true if self.drawn.is_line() => with_round_angle(size),
            true => Vec2::splat(size.abs().max_element()) * size.signum(),
        };
        let area = Area::between(self.from, self.from + size);
        if let Some(drawn) = area.and_then(|area| self.drawn.placed(area).ok()) {
            self.drawn = drawn;
        }
    }

    fn stop_at_shapes(&mut self, board: &Board, shown: &Shown) {
        if self.drawn.kind == Kind::Shape(ShapeKind::Arrow)
            && let Some(area) = arrows::shortened(self.drawn.area, board, shown)
            && let Ok(drawn) = self.drawn.placed(area)
        {
            self.drawn = drawn;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn stretched(kind: ShapeKind, to: Vec2, is_regular: bool) -> (Vec2, Vec2) {
        let mut sketch = Sketch::new(kind, Vec2::splat(100.0), &Toolbox::default()).unwrap();
        sketch.stretch(to, is_regular);
        sketch.drawn.area.corners()
    }

    #[test]
    fn shift_makes_squares_and_lines_with_round_angles() {
        let to = Vec2::new(40.0, 110.0);
        assert_eq!(stretched(ShapeKind::Rectangle, to, false), (Vec2::splat(100.0), to));
        assert_eq!(stretched(ShapeKind::Rectangle, to, true).1, Vec2::new(40.0, 160.0));
        assert_eq!(stretched(ShapeKind::Arrow, Vec2::new(200.0, 104.0), true).1.y, 100.0);
    }

    #[test]
    fn a_shape_stays_on_the_board() {
        assert_eq!(stretched(ShapeKind::Ellipse, Vec2::splat(f32::INFINITY), false).1, Vec2::splat(100.0));
    }
}
