//! Proposals and their outcomes.

use crate::{
    raft::{LogIndex, NotAccepted},
    room::Ticket,
    state::{Portable, Reject},
};
use bevy_ecs::prelude::*;
use std::sync::Arc;

/// Identifies one command that this app has proposed. [`Room::propose`](crate::replicate::Room::propose) returns it,
/// and [`Settled`] reports its outcome.
///
/// It is valid only in this app, and only until the app leaves the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Proposal(pub(crate) Ticket);

/// Triggered on the room's entity when the outcome of a proposed command is known. Only the app that proposed the
/// command gets this event.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn report(settled: On<Settled>) {
///     match &settled.outcome {
///         Outcome::Committed(index) => println!("committed at {index}"),
///         outcome => println!("no effect: {outcome:?}"),
///     }
/// }
/// ```
#[derive(EntityEvent, Clone, Debug)]
pub struct Settled {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The value that `propose` returned for the command.
    pub proposal: Proposal,
    /// Whether the command took effect, or why it didn't.
    pub outcome: Outcome,
}

/// The outcome of a proposal.
///
/// Every proposal is settled once. In a room that [goes on without a majority](crate::replicate::Room::go_on), a merge can
/// decide a command again. The app may then get [`Restored`] and a second [`Settled`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// The command took effect at this index of the room's log, and this app's state includes its effects.
    Committed(LogIndex),
    /// The command has no effect in any app, because its handler rejected it or its author wasn't allowed to edit.
    Rejected {
        /// The command's index in the log.
        index: LogIndex,
        /// Why the command was rejected.
        reason: Reject,
    },
    /// The outcome is unknown, because this app was away for so long that the room has forgotten its proposals. If the
    /// command took effect, the state includes its effects. New proposals aren't affected.
    Unknown,
    /// This app refused to queue the command, so it was never sent and has no effect.
    NotAccepted(NotAccepted),
    /// The room failed or was left before the command was settled. If the room is
    /// [stored](crate::replicate::Room::store), the command is kept, and gets a [`Restored`] event when the app enters
    /// the room again.
    Undecided,
    /// The command had a [time limit](crate::replicate::Room::propose_within), and didn't reach the log in time. It has no effect.
    Expired,
}

impl Outcome {
    /// Returns the outcome of the command at `index`.
    pub(crate) fn of(index: LogIndex, result: Result<(), Reject>) -> Self {
        match result {
            Ok(()) => Self::Committed(index),
            Err(reason) if reason == Reject::EXPIRED => Self::Expired,
            Err(reason) => Self::Rejected { index, reason },
        }
    }
}

/// Triggered on the room's entity for each command that this player proposed before a restart and that is still
/// waiting.
///
/// After [`Rejoined`](crate::replicate::Rejoined), it is also triggered for each of this player's commands that is
/// proposed again.
///
/// The command is later [`Settled`] like any other. A game that displays pending commands should display it again.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Strike { damage: u32 }
/// # impl Portable for Strike { const NAME: &'static str = "strike"; }
///
/// fn show_again(strike: On<Restored<Strike>>) {
///     println!("a strike of {} still waits", strike.value.damage);
/// }
/// ```
#[derive(EntityEvent, Debug)]
pub struct Restored<T: Portable> {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The id under which [`Settled`] will report the command's outcome.
    pub proposal: Proposal,
    /// The command.
    pub value: Arc<T>,
}
