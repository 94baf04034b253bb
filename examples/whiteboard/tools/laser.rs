//! The laser pointer, whose trail everybody sees for a moment. Nothing of it is stored.

use crate::editor::Laser;
use crate::editor::{Motion, Pointer, Tool, View};
use bevy::{prelude::*, window::RequestRedraw};

pub fn point(
    (pointer, view): (Res<Pointer>, Res<View>),
    mut laser: ResMut<Laser>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    for motion in pointer.motions_of(Tool::Laser) {
        if let Motion::Press(at) | Motion::Drag(at) = motion {
            laser.0.push(view.to_board(at));
        }
    }
    if laser.0.points().next().is_some() {
        redraw.write(RequestRedraw);
    }
}
