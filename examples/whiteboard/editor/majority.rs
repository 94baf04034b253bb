//! Detects when a majority has been missing for so long that people may want to continue without it.

use crate::board::{Drafts, Rename, Title};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, replicate::RoomCopy};
use std::{collections::BTreeSet, time::Duration};
use web_time::Instant;

/// How long people wait before the whiteboard offers to continue.
const WAIT: Duration = Duration::from_secs(20);

/// A request for a new board that begins with this one's drawing, but without its people.
#[derive(Message, Clone, Debug, Default)]
pub enum ContinueAsNew {
    /// It takes this board's place.
    #[default]
    Alone,
    Duplicate,
    /// It has the work that a meeting has left out.
    Copy(RoomCopy),
}

/// What is left to do once a new board is open.
#[derive(Component)]
pub enum Handover {
    Nothing,
    Close(Entity),
    Rename,
}

impl ContinueAsNew {
    pub fn successor(&self, (old, room): (Entity, &Room), server: &str) -> (Room, Handover) {
        match self {
            Self::Alone => (Room::continue_as_new(old, server), Handover::Nothing),
            Self::Duplicate => (Room::continue_as_new(old, server), Handover::Rename),
            Self::Copy(copy) => (room.open_copy(copy, server), Handover::Close(old)),
        }
    }
}

/// Where this person's changes are stored until the others have them.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StoredIn {
    #[default]
    Device,
    /// In memory, because the browser doesn't let the page store anything.
    #[cfg_attr(not(any(test, target_arch = "wasm32")), expect(dead_code, reason = "programs always have a store"))]
    Tab,
}

/// When the board lost the majority of its voters. `None` while it has one.
#[derive(Resource, Default)]
pub struct MajorityLoss(Option<Instant>);

impl MajorityLoss {
    /// Returns whether the loss has lasted long enough to offer a continuation.
    pub fn is_long(&self) -> bool {
        self.0.is_some_and(|since| since.elapsed() >= WAIT)
    }
}

/// Updates [`MajorityLoss`].
pub struct MajorityPlugin;

impl Plugin for MajorityPlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<MajorityLoss>()
            .init_resource::<StoredIn>()
            .add_message::<ContinueAsNew>()
            .add_systems(Update, (watch, hand_over));
    }
}

fn watch(rooms: Query<(&Room, &RoomState)>, mut loss: ResMut<MajorityLoss>) {
    let mut joined = rooms.iter().filter(|(room, _)| !room.is_watcher());
    let lost = joined.any(|(room, state)| matches!(state, RoomState::Open) && !has_majority(room.status()));
    match (lost, loss.0) {
        (true, None) => loss.0 = Some(Instant::now()),
        (false, Some(_)) => loss.0 = None,
        _ => {}
    }
}

fn hand_over(
    mut rooms: Query<(&mut Handover, &Room, &RoomState)>,
    titles: Query<&Title>,
    mut drafts: ResMut<Drafts>,
    mut commands: Commands,
) {
    for (mut handover, room, _) in rooms.iter_mut().filter(|(.., state)| matches!(state, RoomState::Open)) {
        match *handover {
            Handover::Close(old) => {
                commands.entity(old).despawn();
                // They stay in the old board's store.
                *drafts = Drafts::default();
            }
            Handover::Rename if room.is_caught_up() => _ = room.propose(&Rename::copy_of(titles.iter().next())),
            _ => continue,
        }
        *handover = Handover::Nothing;
    }
}

/// Returns the number of connected voters, and the number needed to commit anything.
pub fn voters_here(status: &RoomStatus) -> (usize, usize) {
    let here: BTreeSet<_> = status.peers.iter().copied().chain(status.node).collect();
    let voters_here = status.voters.iter().filter(|voter| here.contains(voter)).count();
    (voters_here, status.voters.len() / 2 + 1)
}

pub fn has_majority(status: &RoomStatus) -> bool {
    let (here, needed) = voters_here(status);
    here >= needed
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::raft::NodeId;

    #[test]
    fn a_majority_is_more_than_half_of_the_voters() {
        let status = |voters: u64, peers: &[u64]| RoomStatus {
            node: Some(NodeId(0)),
            voters: (0..voters).map(NodeId).collect(),
            peers: peers.iter().copied().map(NodeId).collect(),
            ..RoomStatus::default()
        };
        assert!(has_majority(&status(1, &[])) && has_majority(&status(3, &[2])) && has_majority(&status(4, &[1, 2])));
        assert!(!has_majority(&status(2, &[])) && !has_majority(&status(4, &[1])) && !has_majority(&status(3, &[7])));
    }
}
