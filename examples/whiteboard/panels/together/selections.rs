//! Boxes around what other people have selected, in their colours.

use crate::{
    board::together::Selected,
    editor::{People, SeenBoard, SelectionFrame, Shown, View},
    panels::participants::Palette,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Id, LayerId, Order, Shape, pos2},
};
use bevy_quorum::prelude::*;

/// The distance between an element and its box. This person's own box lies inside of it.
const GAP_PX: f32 = 7.0;
const LINE_PX: f32 = 2.0;

pub fn show(
    mut contexts: EguiContexts,
    (rooms, people): (Query<&Room>, Res<People>),
    (board, shown, view): (SeenBoard, Res<Shown>, Res<View>),
) -> Result {
    let mut selecting = people.0.iter().filter(|(_, person)| person.selected != Selected::Nothing).peekable();
    let Some(room) = rooms.iter().next().filter(|_| !board.is_past() && selecting.peek().is_some()) else {
        return Ok(());
    };
    let painter = contexts.ctx_mut()?.layer_painter(LayerId::new(Order::Background, Id::new("cursors")));
    let (palette, gap) = (Palette::new(&people, room), GAP_PX / view.zoom);
    for (node, person) in selecting {
        let outline = |corners: [Vec2; 4]| {
            let corners = corners.map(|corner| view.to_screen(corner)).map(|corner| pos2(corner.x, corner.y));
            painter.add(Shape::closed_line(corners.to_vec(), (LINE_PX, palette.of(*node))));
        };
        match &person.selected {
            Selected::Nothing => {}
            Selected::Elements(ids) => {
                let frames = ids.iter().filter_map(|id| SelectionFrame::around([shown.get(&board, *id)?]));
                frames.for_each(|frame| outline(frame.corners(gap)));
            }
            Selected::Within(area) => {
                let Rect { min, max } = area.bounds().inflate(gap);
                outline([min, Vec2::new(max.x, min.y), max, Vec2::new(min.x, max.y)]);
            }
        }
    }
    Ok(())
}
