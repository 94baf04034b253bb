//! The moment of the board's history that the time-lapse shows.

use crate::board::Board;
use bevy::{ecs::system::SystemParam, prelude::*};
use std::ops::Deref;

/// The board as it was, while this person looks at its history.
#[derive(Resource, Default)]
pub struct Past(pub Option<Board>);

/// The board that the window shows: the present one, or a moment of its history.
#[derive(SystemParam)]
pub struct SeenBoard<'w> {
    present: Res<'w, Board>,
    past: Option<Res<'w, Past>>,
}

impl SeenBoard<'_> {
    pub fn is_past(&self) -> bool {
        self.past.as_ref().is_some_and(|past| past.0.is_some())
    }
}

impl Deref for SeenBoard<'_> {
    type Target = Board;

    fn deref(&self) -> &Board {
        self.past.as_ref().and_then(|past| past.0.as_ref()).unwrap_or(&self.present)
    }
}
