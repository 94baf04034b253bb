//! Events about the shared state as a whole.

use crate::raft::{LogIndex, NodeId};
use bevy_ecs::prelude::*;

/// Triggered on the room's entity when the app has received a state without the commands that led to it.
///
/// This happens when an app joins a room whose log has been compacted, and when it has fallen far behind. The state
/// includes the effects of all commands up to `index`, and there are no [`Committed`](crate::replicate::Committed) events for
/// them. Observers of shared components run as usual.
///
/// If the state is large, its entities appear over several frames before this event, so that no frame takes long
/// ([`ApplyBudget`](crate::replicate::ApplyBudget)). Each gets all of its components at once. No command takes effect in the
/// meantime.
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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The last log entry that the state includes.
    pub index: LogIndex,
    /// How this app's state differed although it had applied the same commands: the first few values, with their types
    /// and entities. Usually empty. Otherwise, a handler isn't deterministic.
    pub differed: Vec<String>,
}

/// Triggered on the room's entity within seconds if the same commands have had other effects on a peer. The log says
/// which commands. It is repeated at most once a minute for each peer.
///
/// If most voters agree, the others then get their state, with a [`StateRestored`] that names the values. Two players
/// have no such majority, so tell them that the match is broken.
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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The peer. Members compare their state with the leader's.
    pub peer: NodeId,
}

/// Triggered on the room's entity when this player returns to a room that has
/// [gone on](crate::replicate::Room::go_on) without it.
///
/// By then, the app shows the others' state. It respawns all entities, unless the room carries work and has no streams.
/// The commands that this player had committed apart are proposed again: each gets a [`Restored`](crate::replicate::Restored) event
/// after this one, and is then settled with its new outcome.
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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The number of commands that are proposed again.
    pub repeated: usize,
    /// The number of commands [with a time limit](crate::replicate::Room::propose_within) that aren't.
    pub expired: usize,
    /// The number of other players' commands that this one brings along.
    pub carried: usize,
    /// The number of its former group's latest commands that it doesn't, for example because the room
    /// [drops them](crate::replicate::GoOn::drop_commands).
    pub dropped: usize,
    /// Whether earlier commands may be lost, because this player no longer has them or their authors may no longer edit.
    /// Outside of pairs, a [copy](crate::replicate::CopyKept) is kept unless somebody else brings them.
    pub has_gap: bool,
}
