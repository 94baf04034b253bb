//! Logs problems with rooms, so that a game needs no code of its own to notice them.

use super::{Room, RoomState, SharedEntities, app_state::revival::Despawned, entering::progress::Progress};
use crate::{
    link::Obstacle,
    raft::{Blocked, Moment},
    room::{Connection, RendezvousState},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// How long commands may have to wait before the log says why. Electing a leader takes a second or two.
const PATIENCE: Duration = Duration::from_secs(5);

/// Logs once why a room failed, why new peers can't connect, and why commands have to wait. Logs again when they can.
pub(super) fn log_problems(
    mut rooms: Query<(Ref<Room>, Ref<RoomState>, Ref<Connection>, &mut Progress)>,
    obstacles: Query<&Obstacle, Changed<Obstacle>>,
    copies: Query<&SharedEntities>,
    mut despawned: ResMut<Despawned>,
) {
    despawned.log(&copies);
    obstacles.iter().for_each(|obstacle| tracing::warn!("{obstacle}"));
    for (room, state, connection, mut progress) in &mut rooms {
        if connection.is_changed() && *connection == Connection::NobodyThere {
            tracing::warn!("{}", *connection);
        }
        if let Some(now) = room.shared().map(|shared| shared.now())
            && let Some(change) = progress.wait.update(now, room.status().blocked)
        {
            match change {
                Some(reason) => tracing::warn!("changes to the room have to wait: {reason}"),
                None => tracing::info!("the room accepts changes again"),
            }
        }
        if !room.is_changed() && !state.is_changed() {
            continue;
        }
        if let RoomState::Failed(error) = &*state
            && state.is_changed()
        {
            tracing::error!("the room failed: {error}");
        }
        match rendezvous_change(&room.status().rendezvous, &mut progress.is_unreachable) {
            Some(Err(reason)) if matches!(*state, RoomState::Joining) => {
                tracing::warn!("can't join the room: {reason}")
            }
            Some(Err(reason)) => tracing::warn!("new peers can't connect: {reason}"),
            Some(Ok(())) => tracing::info!("new peers can connect again"),
            None => {}
        }
    }
}

/// Returns the reason if the room has become unreachable, `Ok` if it is reachable again, and `None` otherwise.
fn rendezvous_change<'a>(rendezvous: &'a RendezvousState, is_unreachable: &mut bool) -> Option<Result<(), &'a str>> {
    let now = match rendezvous {
        RendezvousState::Connecting => return None,
        RendezvousState::Connected => Ok(()),
        RendezvousState::Lost(reason) | RendezvousState::Full(reason) | RendezvousState::Blocked(reason) => Err(reason),
    };
    let before = std::mem::replace(is_unreachable, now.is_err());
    (before != now.is_err()).then_some(now.map_err(String::as_str))
}

/// How long commands have been waiting, and whether the log says so.
#[derive(Default)]
pub(super) struct Wait {
    since: Option<Moment>,
    is_logged: bool,
}

impl Wait {
    /// Returns what to log, if anything: why commands have to wait, or `None` if they no longer do.
    fn update(&mut self, now: Moment, blocked: Option<Blocked>) -> Option<Option<Blocked>> {
        let Some(reason) = blocked else {
            self.since = None;
            return std::mem::take(&mut self.is_logged).then_some(None);
        };
        let since = *self.since.get_or_insert(now);
        let is_news = !self.is_logged && now >= since + PATIENCE;
        self.is_logged |= is_news;
        is_news.then_some(Some(reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_wait_is_logged_once_and_its_end_too() {
        let mut wait = Wait::default();
        let mut at = |second, blocked| wait.update(Moment::ZERO + Duration::from_secs(second), blocked);
        let blocked = Some(Blocked::NoLeader);
        assert_eq!(
            [at(0, None), at(1, blocked), at(5, blocked), at(5, None)],
            [None; 4],
            "an election isn't a problem"
        );
        assert_eq!([at(10, blocked), at(15, blocked), at(20, blocked)], [None, Some(blocked), None]);
        assert_eq!([at(21, None), at(22, None)], [Some(None), None]);
    }

    #[test]
    fn an_unreachable_room_is_reported_once_until_it_is_reachable_again() {
        let mut is_unreachable = false;
        let mut change = |state: RendezvousState| {
            let change = rendezvous_change(&state, &mut is_unreachable);
            change.map(|change| change.map_err(ToOwned::to_owned))
        };
        let lost = |reason: &str| RendezvousState::Lost(reason.to_owned());
        assert_eq!(change(RendezvousState::Connecting), None);
        assert_eq!(change(RendezvousState::Connected), None, "nothing was wrong");
        assert_eq!(change(lost("no route")), Some(Err("no route".to_owned())));
        assert_eq!(change(RendezvousState::Connecting), None);
        assert_eq!(change(lost("refused")), None, "it is still unreachable");
        assert_eq!(change(RendezvousState::Connected), Some(Ok(())));
        assert_eq!(change(lost("refused")), Some(Err("refused".to_owned())));
    }
}
