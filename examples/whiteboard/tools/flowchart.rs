//! Adds the next box of a flowchart beside the selected one, with an arrow between them.

use crate::{
    board::{Board, Drafts, Drawn, ElementId, Look},
    drawing::hit,
    editor::{Command, Notice, Selection, Shown, Toolbox, View, elbows::Shapes, free_area},
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;

/// The space between two boxes, in board pixels.
const GAP_PX: f32 = 100.0;
/// How many places to each side are tried if the one straight ahead is taken.
const SIDESTEPS_MAX: u8 = 20;

pub fn grow(
    mut commands: MessageReader<Command>,
    (board, shown, toolbox): (Res<Board>, Res<Shown>, Res<Toolbox>),
    (mut selection, mut drafts, mut view, mut notice): (
        ResMut<Selection>,
        ResMut<Drafts>,
        ResMut<View>,
        ResMut<Notice>,
    ),
    (room, window): (Single<&Room>, Single<&Window, With<PrimaryWindow>>),
) {
    for command in commands.read().filter(|_| !toolbox.only_watches) {
        let Command::Grow(direction) = *command else { continue };
        let selected = selection.ids().first().and_then(|id| Some((*id, &shown.get(&board, *id)?.drawn)));
        let is_box = |it: &Drawn| it.can_hold() && !it.is_solid() && !it.is_frame();
        let Some(from) = selected.filter(|(_, it)| is_box(it) && selection.ids().len() == 1) else {
            return notice.show("Select one shape to add the next box beside it");
        };
        let id = ElementId::random();
        let Some([next, arrow]) = next_step(from, id, direction, &Shapes::new(&board, &shown)) else {
            return notice.show("There is no space for another box on that side");
        };
        match drafts.add(&room, id, &next, false).and_then(|()| drafts.add(&room, ElementId::random(), &arrow, true)) {
            Ok(()) => selection.replace([id]),
            Err(error) => return notice.show(format!("Can't draw this shape: {error}.")),
        }
        let (free, [min, max]) =
            (free_area(window.size()), [next.bounds().min, next.bounds().max].map(|at| view.to_screen(at)));
        view.pan((free.min - min).max(Vec2::ZERO) + (free.max - max).min(Vec2::ZERO));
    }
}

/// Returns an empty box like the selected one, and the arrow that leads there.
fn next_step(
    from @ (_, shape): (ElementId, &Drawn),
    id: ElementId,
    direction: IVec2,
    shapes: &Shapes,
) -> Option<[Drawn; 2]> {
    let (bounds, ahead) = (shape.area.bounds(), direction.as_vec2());
    let sidesteps = (0..=SIDESTEPS_MAX).map(f32::from).flat_map(|steps| [steps, -steps]);
    let offsets = sidesteps.map(|steps| (ahead + ahead.perp().abs() * steps) * (bounds.size() + GAP_PX));
    let mut areas = offsets.filter_map(|by| shape.area.moved_to(shape.area.corners().0 + by));
    let is_in_way = |other: Rect, new: Rect| hit::overlap(other, new) && !hit::encloses(other, bounds);
    let area = areas.find(|area| !shapes.obstacles().iter().any(|other| is_in_way(*other, area.bounds())))?;
    let next = Drawn { text: None, frame: None, ..shape.placed(area).ok()? };
    let Look { color, width, is_sketchy, typeface, .. } = shape.look;
    let arrow =
        shapes.joining(Look { is_sketchy, typeface, ..Look::plain(color, width) }, [from, (id, &next)], direction)?;
    Some([next, arrow])
}
