//! Proposals and their outcomes.

use crate::{
    raft::{LogIndex, NotAccepted},
    room::Ticket,
    state::{Portable, Reject},
};
use bevy_ecs::prelude::*;
use std::sync::Arc;

/// Identifies a proposal in a room until this process leaves the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Proposal(pub(crate) Ticket);

/// The outcome of a proposal. Triggered on the room's entity, only on the peer that made the proposal.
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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The proposal.
    pub proposal: Proposal,
    /// The outcome.
    pub outcome: Outcome,
}

/// The outcome of a proposal. Every proposal is settled exactly once.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// The command was committed at this index, and this peer's state includes its effects.
    Committed(LogIndex),
    /// The command was committed and then rejected on every peer by its handler or by the room's permissions.
    Rejected {
        /// The command's index in the log.
        index: LogIndex,
        /// The reason.
        reason: Reject,
    },
    /// The outcome is lost, because this peer was away for so long that the room has forgotten its proposals. If the
    /// command was committed, the state includes its effects. New proposals are not affected.
    Unknown,
    /// The command never entered the outbox.
    NotAccepted(NotAccepted),
    /// The room failed or was left before the command was settled. A durable store keeps the command, which is
    /// [`Restored`] when the room is entered again.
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

/// Triggered on the room's entity for each command that this node proposed before a restart and that is still waiting.
/// After [`Rejoined`](crate::replicate::Rejoined), it is also triggered for each that has to be decided again.
///
/// The command will be settled like any other. A game that displays pending commands should display it again.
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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// Identifies the command in this process.
    pub proposal: Proposal,
    /// The command.
    pub value: Arc<T>,
}
