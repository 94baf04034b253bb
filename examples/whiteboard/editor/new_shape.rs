//! The shape that this person is drawing.

use crate::board::{Drawn, ElementId};
use bevy::prelude::*;

/// The shape that this person is drawing, if any.
#[derive(Resource, Default)]
pub struct NewShape(pub Option<Sketch>);

pub struct Sketch {
    /// The id that the shape will have on the board.
    pub id: ElementId,
    pub drawn: Drawn,
    /// Where the pointer was pressed, in board pixels.
    pub from: Vec2,
    /// The points of a line that is being clicked out. Empty if it is dragged.
    pub clicked: Vec<Vec2>,
    /// The line when its ends were last bound, which takes a search of the board.
    pub connected: Option<Drawn>,
}
