//! Linearizable reads.

use crate::{
    raft::LogIndex,
    room::{ReadError, Ticket},
};
use bevy_ecs::prelude::*;

/// Identifies one call of [`Room::read`](crate::replicate::Room::read). It is valid until this app leaves the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Read(pub(crate) Ticket);

/// Triggered on the room's entity when a read has finished, only on the peer that requested it.
///
/// If it succeeded, the state that systems and observers see from now on includes every command that was committed
/// anywhere in the room before the read was requested.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// #[derive(Resource)]
/// struct Winner(Option<String>);
///
/// fn announce(read: On<ReadDone>, winner: Res<Winner>) {
///     match read.outcome {
///         Ok(_) => println!("the winner is {:?}", winner.0),
///         Err(reason) => println!("the winner is unknown: {reason}"),
///     }
/// }
/// ```
#[derive(EntityEvent, Clone, Copy, Debug)]
pub struct ReadDone {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The value that `Room::read` returned.
    pub read: Read,
    /// The last index that this app has applied, or why the read failed.
    pub outcome: Result<LogIndex, ReadError>,
}
