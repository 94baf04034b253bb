//! Notifies people when newcomers can't join, and when they can again.
//!
//! Newcomers need a server. The board itself continues without one.

use crate::editor::Notice;
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::time::Duration;
use web_time::Instant;

/// Shorter interruptions aren't worth a notice.
const WAIT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Joining {
    #[default]
    NotYetPossible,
    Possible,
    /// Joining has been impossible since this time. The person hasn't been notified yet.
    Interrupted(Instant),
    ImpossibleAndNotified,
}

pub fn update(rooms: Query<(&Room, &RoomState)>, mut joining: Local<Joining>, mut notice: ResMut<Notice>) {
    let Some((room, RoomState::Open)) = rooms.iter().next() else { return };
    let status = room.status();
    let can_join = status.rendezvous == RendezvousState::Connected;
    let (next, text) = joining.next(can_join, status.peers.is_empty(), Instant::now());
    *joining = next;
    if let Some(text) = text {
        notice.show(text);
    }
}

impl Joining {
    fn next(self, can_join: bool, is_alone: bool, now: Instant) -> (Self, Option<&'static str>) {
        match (self, can_join) {
            (Self::ImpossibleAndNotified, true) => (Self::Possible, Some("New people can join again.")),
            (_, true) => (Self::Possible, None),
            (Self::Possible, false) => (Self::Interrupted(now), None),
            (Self::Interrupted(since), false) if now.duration_since(since) >= WAIT => {
                let text = if is_alone {
                    "Nobody can join right now. You can go on drawing."
                } else {
                    "Nobody new can join right now. Everybody here can go on drawing."
                };
                (Self::ImpossibleAndNotified, Some(text))
            }
            (joining, false) => (joining, None),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_are_notified_once_when_nobody_can_join_and_once_when_they_can_again() {
        let start = Instant::now();
        let mut joining = Joining::default();
        let mut notices = Vec::new();
        for (step, can_join) in [false, true, false, false, false, true, false, true].into_iter().enumerate() {
            let (next, text) = joining.next(can_join, false, start + Duration::from_secs(3 * step as u64));
            joining = next;
            notices.extend(text.map(|text| (step, text)));
        }
        assert_eq!(notices.len(), 2, "{notices:?}");
        assert_eq!((notices[0].0, notices[1].0), (4, 5));
    }

    #[test]
    fn a_short_interruption_is_not_mentioned() {
        let start = Instant::now();
        let (interrupted, _) = Joining::Possible.next(false, false, start);
        assert_eq!(interrupted.next(true, false, start + WAIT / 2), (Joining::Possible, None));
    }
}
