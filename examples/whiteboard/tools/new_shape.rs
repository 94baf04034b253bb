//! Draws a shape between the point where the pointer is pressed and the one where it is released. After a click,
//! a line goes on from click to click.

use crate::drawing::{FRAME_COLOR, FRAME_NAME, FRAME_TEXT_PX};
use crate::editor::{NewShape, Sketch};
use crate::{
    board::{Area, Board, Content, Drafts, Drawn, ElementId, Kind, Look, ShapeKind, steps},
    editor::{Modifiers, Motion, Pointer, Selection, Shown, Tool, Toolbox, View, arrows, elbows},
};
use crate::{
    board::{End, ROUTE_POINTS_MAX},
    editor::{Command, Notice, line_handles::through},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::f32::consts::PI;

/// A shape smaller than this on the screen was an accidental click.
const SIZE_MIN_PX: f32 = 4.0;
/// A click this close to the first or the last point ends a line. On the screen.
const CLOSE_PX: f32 = 8.0;
/// With Shift, lines have angles that are multiples of this.
const ANGLE_STEP: f32 = PI / 12.0;

const FRAME_WIDTH_PX: f32 = 2.0;

/// Draws a shape while the pointer is pressed. When it is released, proposes the shape and selects it.
pub fn draw(
    mut shape: ResMut<NewShape>,
    mut drafts: ResMut<Drafts>,
    mut toolbox: ResMut<Toolbox>,
    mut selection: ResMut<Selection>,
    rooms: Query<&Room>,
    (mut commands, mut notice): (MessageReader<Command>, ResMut<Notice>),
    (pointer, view, keys): (Res<Pointer>, Res<View>, Res<ButtonInput<KeyCode>>),
    (board, shown): (Res<Board>, Res<Shown>),
    mut last_aim: Local<Option<(Vec2, bool)>>,
) {
    let is_regular = Modifiers::of(&keys).shift;
    let ends =
        |command: &Command| matches!(command, Command::Close | Command::Write | Command::Take(_) | Command::Undo);
    let is_over = commands.read().filter(|command| ends(command)).count() > 0 || toolbox.only_watches;
    let mut finished = shape.0.take_if(|sketch| is_over && !sketch.clicked.is_empty()).and_then(Sketch::clicked_out);
    let mut motions = pointer.motions.iter().peekable();
    while let Some((tool, motion, _)) = motions.next() {
        let Some(kind) = tool.shape() else { continue };
        match (*motion, &mut shape.0) {
            (Motion::Press(at), None) => shape.0 = Sketch::new(kind, view.to_board(at), &toolbox),
            // Connecting searches the whole board, and a frame can bring dozens of motions.
            (Motion::Drag(_), _) if matches!(motions.peek(), Some((_, Motion::Drag(_), _))) => {}
            (Motion::Drag(to), Some(sketch)) => sketch.stretch(view.to_board(to), is_regular),
            (Motion::Cancel, _) => shape.0 = None,
            (Motion::Release(at), Some(sketch)) => {
                let is_click = sketch.drawn.area.px().size().max_element() * view.zoom < SIZE_MIN_PX;
                if sketch.clicked.is_empty() && !(is_click && kind.is_line()) {
                    finished = shape.0.take().filter(|_| !is_click);
                } else if sketch.click(view.to_board(at), view.zoom, is_regular) {
                    finished = shape.0.take().and_then(Sketch::clicked_out);
                }
            }
            _ => {}
        }
    }
    if let Some(sketch) = &mut shape.0 {
        if let Some(at) = pointer.on_board(&view).filter(|_| !sketch.clicked.is_empty())
            && last_aim.replace((at, is_regular)) != Some((at, is_regular))
        {
            sketch.stretch(at, is_regular);
        }
        sketch.connect(&board, &shown);
    }
    let (Some(mut sketch), Some(room)) = (finished, rooms.iter().next()) else { return };
    sketch.connect(&board, &shown);
    if toolbox.tool.shape().is_some() && !toolbox.keeps_tool {
        toolbox.tool = Tool::Select;
    }
    selection.replace([sketch.id]);
    if let Err(error) = drafts.add(room, sketch.id, &sketch.drawn, false) {
        notice.show(format!("Can't draw this shape: {error}."));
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
        Some(Self { id: ElementId::random(), drawn: drawn.ok()?, from, clicked: Vec::new(), connected: None })
    }

    /// Moves the end of the shape. A regular shape is as wide as it is high; a regular line has a round angle. The shape
    /// stays as it is if it would leave the board.
    fn stretch(&mut self, to: Vec2, is_regular: bool) {
        if let Some(&last) = self.clicked.last() {
            let to = if is_regular { last + with_round_angle(to - last) } else { to };
            let line = through(&self.drawn, &[&self.clicked[..], &[to]].concat());
            return self.drawn = line.unwrap_or_else(|| self.drawn.clone());
        }
        let size = to - self.from;
        let size = match is_regular {
            false => size,
            true if self.drawn.is_line() => with_round_angle(size),
            true => Vec2::splat(size.abs().max_element()) * size.signum(),
        };
        // Aiming may have given it elbows.
        self.drawn.route = None;
        let area = Area::between(self.from, self.from + size);
        if let Some(drawn) = area.and_then(|area| self.drawn.placed(area).ok()) {
            self.drawn = drawn;
        }
    }

    /// Adds a point to a line that is being clicked out. Returns whether the line is complete.
    fn click(&mut self, at: Vec2, zoom: f32, is_regular: bool) -> bool {
        let is_near = |point: Vec2| point.distance(at) * zoom < CLOSE_PX;
        match self.clicked[..] {
            [] => self.clicked.push(self.from),
            [.., last] if is_near(last) => return true,
            [first, _, _, ..] if is_near(first) => {
                self.clicked.push(first);
                return true;
            }
            [.., last] => self.clicked.push(if is_regular { last + with_round_angle(at - last) } else { at }),
        }
        self.clicked.len() == ROUTE_POINTS_MAX
    }

    /// Returns the line through the clicked points. One that ends where it began is a polygon, which can be filled.
    fn clicked_out(self) -> Option<Self> {
        let [first, .., last] = self.clicked[..] else { return None };
        let mut drawn = through(&self.drawn, &self.clicked)?;
        if let (Kind::Shape(ShapeKind::Line), true, Some(route)) = (drawn.kind, first == last, drawn.route.clone()) {
            drawn = Drawn::shape(ShapeKind::Polygon, Area::around(&route.points), drawn.look, None)
                .ok()?
                .along(Some(route))
                .ok()?;
        }
        Some(Self { drawn, ..self })
    }

    /// Binds the ends of a line to the shapes there.
    fn connect(&mut self, board: &Board, shown: &Shown) {
        if self.drawn.is_line() && self.connected.as_ref() != Some(&self.drawn) {
            self.drawn = match elbows::is_elbow(&self.drawn) && self.clicked.is_empty() {
                true => elbows::Shapes::new(board, shown).connected(self.drawn.clone(), &End::BOTH),
                false => arrows::connected(self.drawn.clone(), &End::BOTH, board, shown),
            };
            self.drawn.aim(|id| shown.get(board, id).map(|record| &record.drawn));
            self.connected = Some(self.drawn.clone());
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
