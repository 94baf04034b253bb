//! Whether a room's game is paused.

use crate::{raft::NodeId, state::Portable};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};

/// Whether the game is [paused for everybody](crate::replicate::Room::set_paused). A shared resource.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedPause(pub(crate) Option<NodeId>);

impl Portable for SharedPause {
    const NAME: &'static str = "room:pause";
}

impl SharedPause {
    /// Returns whether the game is paused.
    pub fn is_paused(&self) -> bool {
        self.0.is_some()
    }

    /// Returns the member that has paused it.
    pub fn by(&self) -> Option<NodeId> {
        self.0
    }
}
