//! Whether a room's game is paused.

use crate::{raft::NodeId, state::Portable};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};

/// A resource that says whether the game is [paused for everybody](crate::replicate::Room::set_paused). The room shares
/// it after [`share_pause`](crate::replicate::QuorumAppExt::share_pause).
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

    /// Returns the member who paused the game, or `None` if the game isn't paused.
    pub fn by(&self) -> Option<NodeId> {
        self.0
    }
}
