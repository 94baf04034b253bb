//! Events about the shared state as a whole.

use crate::raft::{LogIndex, NodeId};
use bevy_ecs::prelude::*;

/// Triggered on the room's entity when the app has received a snapshot of the whole state, instead of the commands that
/// led to it.
///
/// This happens when an app joins a room that has discarded its oldest commands, and when an app has fallen far behind.
/// The state includes the effects of all commands up to `index`, but there are no
/// [`Committed`](crate::replicate::Committed) events for those commands. Observers of shared components run as usual.
///
/// If the state is large, its entities appear over several frames before this event, so that no frame takes long; see
/// [`ApplyBudget`](crate::replicate::ApplyBudget). Each entity gets all of its components at once. No command takes
/// effect in the meantime.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn report(restored: On<StateRestored>, room: Single<&SharedEntities>) {
///     println!("{} entities as of {}", room.len(), restored.index);
/// }
/// ```
#[derive(EntityEvent, Clone, Debug)]
pub struct StateRestored {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The last log entry that the state includes.
    pub index: LogIndex,
    /// Describes the first few values, with their types and entities, in which this app's former state differed from
    /// the snapshot although the app had applied the same commands. This is empty unless a handler isn't deterministic.
    pub differed: Vec<String>,
}

/// Triggered on the room's entity when the same commands have had different effects in this app and in another one.
/// That means that a handler isn't [deterministic](crate#writing-handlers).
///
/// The difference is noticed within seconds, and the log names the commands. The event is repeated at most once a
/// minute for each peer.
///
/// If most voters have the same state, the other apps then receive that state, with a [`StateRestored`] event that
/// names the differing values. In a room of two, there is no such majority, so tell the players that the match is
/// broken.
///
/// ```
/// # use bevy_ecs::prelude::*;
/// use bevy_quorum::replicate::Diverged;
///
/// fn warn(diverged: On<Diverged>) {
///     println!("{} sees another game than you", diverged.peer);
/// }
/// ```
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Diverged {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The peer whose state differs from this app's. Each member compares its state with the leader's.
    pub peer: NodeId,
}

/// Triggered on the room's entity when this app has reconnected to a group that [went
/// on](crate::replicate::Room::go_on) without it, and its state has been replaced with that group's.
///
/// The app already shows the new state by then. All replicas are despawned and spawned again, except in a room that
/// merges commands and has no streams.
///
/// Unless the room [drops commands](crate::replicate::GoOn::drop_commands), the commands that this player committed
/// while separated are proposed again. Each gets a [`Restored`](crate::replicate::Restored) event after this one, and
/// is then settled with its new outcome.
///
/// ```
/// # use bevy_ecs::prelude::*;
/// use bevy_quorum::replicate::Rejoined;
///
/// fn explain(rejoined: On<Rejoined>) {
///     println!("The game went on without you. {} of your moves are played again.", rejoined.repeated);
/// }
/// ```
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Rejoined {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The number of this player's commands that are proposed again.
    pub repeated: usize,
    /// The number of commands that aren't proposed again, because they had a [time
    /// limit](crate::replicate::Room::propose_within).
    pub expired: usize,
    /// The number of commands by other players of the former group that this app submits for merging.
    pub carried: usize,
    /// The number of the former group's latest commands that this app doesn't submit for merging, for example because
    /// the room [drops commands](crate::replicate::GoOn::drop_commands).
    pub dropped: usize,
    /// Whether earlier commands may be lost, because this app no longer has them or their authors may no longer edit.
    ///
    /// Unless another player supplies those commands, the former world is [kept as a copy](crate::replicate::CopyKept).
    pub has_gap: bool,
}
