//! Detects when a majority has been missing for so long that people may want to continue without it.

use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{collections::BTreeSet, time::Duration};
use web_time::Instant;

/// How long people wait before the whiteboard offers to continue.
const WAIT: Duration = Duration::from_secs(20);

/// A request to continue the board as a new one, without the people who are missing.
#[derive(Message, Clone, Copy, Debug)]
pub struct ContinueAsNew;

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
            .add_systems(Update, watch);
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
