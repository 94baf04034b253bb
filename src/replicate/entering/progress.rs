//! An app's progress in its room: the plugin's own bookkeeping, and an event for games.

use crate::{
    raft::{LogIndex, Moment, Permission},
    replicate::{Room, app_state::reports::Showing, log_problems::Wait, persistence::saving::StartingBlobs},
    state::Store,
};
use bevy_ecs::{component::Mutable, prelude::*};

/// Triggered on the room's entity once the app has applied everything that was committed before it entered the room, and
/// its own [`Joined`](crate::state::Joined).
///
/// This happens once each time a room is entered. The room is [`Open`](crate::replicate::RoomState::Open) by then, and
/// from then on, the app shows the current state. See also [`Room::is_caught_up`](crate::replicate::Room::is_caught_up).
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// #[derive(Component)]
/// struct LoadingScreen;
///
/// fn hide_loading_screen(_: On<CaughtUp>, screen: Single<Entity, With<LoadingScreen>>, mut commands: Commands) {
///     commands.entity(*screen).despawn();
/// }
/// ```
#[derive(EntityEvent, Clone, Copy, Debug)]
pub struct CaughtUp {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The last index that the app has applied.
    pub index: LogIndex,
}

/// The plugin's bookkeeping, on the room's entity.
#[derive(Component, Default)]
pub(in crate::replicate) struct Progress {
    /// The version of the last mirrored view.
    pub view: u64,
    /// The players with votes against them in that view.
    pub vote_targets: Vec<crate::raft::NodeId>,
    /// Whether the app shows everything that was committed before this node joined or restarted.
    pub has_history: bool,
    /// Whether it also shows this node's arrival, or expects none because it has no game.
    pub has_joined: bool,
    pub showing: Option<Showing>,
    /// Whether the events that belong to the last difference are still to come.
    pub is_settling: bool,
    /// The room that this one continues and its state, until the old one is left.
    pub continues: Option<(Entity, Store)>,
    /// The room that is about to continue this one.
    pub successor: Option<Entity>,
    pub starting_blobs: Option<StartingBlobs>,
    pub end: End,
    /// When this build was first found to be incompatible with the others' builds.
    pub conflict_since: Option<Moment>,
    /// Since when every frame has used up its budget.
    pub backlog_since: Option<Moment>,
    /// Whether the log has reported that new peers can't connect.
    pub is_unreachable: bool,
    /// How long commands have been waiting.
    pub wait: Wait,
}

/// Whether a room has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::replicate) enum End {
    #[default]
    Running,
    /// The driver has ended. The app still applies what was committed before.
    Draining,
    /// Everything is applied and settled.
    Done,
}

impl Progress {
    /// Returns whether `CaughtUp` is due. Viewers never join.
    pub fn may_enter(&self, room: &Room) -> bool {
        let is_ready = self.has_history && (self.has_joined || room.status().permission == Some(Permission::Viewer));
        // The log can reach the app before the status that makes the room `RoomState::Open`.
        is_ready && room.status().is_member() && !room.is_caught_up() && self.end == End::Running
    }
}

/// Returns whether the app shows a whole state of a room, and not a part of a difference.
pub(crate) fn is_settled(world: &World, room: Entity) -> bool {
    world.get::<Progress>(room).is_some_and(|progress| !progress.is_settling && progress.showing.is_none())
}

/// Changes a component of a room, if the room still exists.
pub(in crate::replicate) fn with<C: Component<Mutability = Mutable>>(
    world: &mut World,
    room: Entity,
    change: impl FnOnce(&mut C),
) {
    if let Some(mut component) = world.get_mut::<C>(room) {
        change(&mut component);
    }
}
