//! Finds a message that crashes the rules, before it has crashed one director after another.
//!
//! The successor of a director that has vanished reads the oldest posts one by one, and tells the room before each. If it
//! vanishes too, its own successor drops the post that it has named.

use crate::{
    raft::NodeId,
    state::{SharedId, Stamp},
};
use bevy_ecs::prelude::*;
use bevy_reflect::{Reflect, std_traits::ReflectDefault};

/// The number of posts that are read one by one. The director that has vanished can only have begun with the oldest.
pub(super) const SUSPECTS_MAX: usize = 8;

/// The posts that the director is about to read one by one. Usually, there are none.
#[derive(Resource, Reflect, Default, PartialEq)]
#[reflect(Default)]
pub(super) struct SyncedTrial {
    posts: Vec<u64>,
    /// The last director, and the run of its streams. A stored world has no other trace of it.
    node: u64,
    run: u16,
    pub predecessor: Predecessor,
}

/// What a director knows about the end of the one before it. Unread posts alone prove no crash: their sender may have quit.
#[derive(Clone, Copy, Default, PartialEq, Reflect)]
pub(super) enum Predecessor {
    #[default]
    Unknown,
    /// It was the same player, before a restart.
    OwnRun,
    /// The director has seen it vanish.
    Vanished,
}

/// How far the director has come with its next suspects.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Trial {
    #[default]
    None,
    /// The delta with this stamp names them.
    Announced(Stamp),
    /// The rules have got them in this frame.
    Running,
}

impl SyncedTrial {
    pub fn new(posts: impl Iterator<Item = SharedId>, (node, run): (NodeId, u16), predecessor: Predecessor) -> Self {
        Self { posts: posts.map(|id| id.0).collect(), node: node.0, run, predecessor }
    }

    pub fn director(&self) -> (NodeId, u16) {
        (NodeId(self.node), self.run)
    }

    pub fn names(&self, post: SharedId) -> bool {
        self.posts.contains(&post.0)
    }
}
