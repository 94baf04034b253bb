//! Finds a message that crashes the rules, before it has crashed one director after another.
//!
//! The successor of a director that has vanished reads the oldest posts one by one, and tells the room before each. If it
//! vanishes too, its own successor drops the post that it has named.

use crate::{
    raft::NodeId,
    state::{SharedId, Stamp},
};
use bevy_ecs::prelude::*;
use bevy_reflect::Reflect;

/// The number of posts that are read one by one. The director that has vanished can only have begun with the oldest.
pub(super) const SUSPECTS_MAX: usize = 8;

/// The posts that the director is about to read one by one. Usually, there are none.
#[derive(Resource, Reflect, Default, PartialEq)]
pub(super) struct SyncedTrial {
    posts: Vec<u64>,
    /// The last director, and the run of its streams. A stored world has no other trace of it.
    node: u64,
    run: u16,
    /// Whether the director before that one was the same player, before a restart.
    pub follows_own_run: bool,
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
    pub fn new(posts: impl Iterator<Item = SharedId>, (node, run): (NodeId, u16), follows_own_run: bool) -> Self {
        Self { posts: posts.map(|id| id.0).collect(), node: node.0, run, follows_own_run }
    }

    pub fn director(&self) -> (NodeId, u16) {
        (NodeId(self.node), self.run)
    }

    pub fn names(&self, post: SharedId) -> bool {
        self.posts.contains(&post.0)
    }
}
