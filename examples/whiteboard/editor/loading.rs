//! Tracks whether this person sees the whole board yet, so that a board that is still loading isn't mistaken for an
//! empty one.

use bevy::prelude::*;
use bevy_quorum::{blobs::BlobProgress, prelude::*, saved::SaveStatus};
use std::time::Duration;
use web_time::Instant;

/// How long to search for a leader before saying that the board isn't open anywhere.
const SEARCH_WAIT: Duration = Duration::from_secs(8);

/// A request to leave a board that nobody else has open and to start this person's own.
#[derive(Message, Clone, Copy, Debug)]
pub struct StartOwnBoard;

/// How much of the board has loaded.
#[derive(Resource, Debug, Default)]
pub struct Loading {
    step: Step,
    /// This peer has just joined the board, so its log starts empty.
    is_newcomer: bool,
    room: Option<Entity>,
    /// How much of a large board has arrived from the others, in percent. It stays while the board is put together.
    downloaded: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Step {
    #[default]
    Opening,
    /// No leader has been found since this time. There may be other peers, but they are waiting too.
    Searching(Instant),
    Receiving,
    Done,
}

/// Updates [`Loading`].
pub struct LoadingPlugin;

impl Plugin for LoadingPlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Loading>().add_systems(Update, watch.before(super::ToolSystems::Choose));
    }
}

fn watch(rooms: Query<(Entity, &Room, &RoomState, Option<&SaveStatus>)>, mut loading: ResMut<Loading>) {
    let Some((entity, room, state, saving)) = rooms.iter().next() else {
        return;
    };
    if loading.room != Some(entity) {
        *loading = Loading { room: Some(entity), is_newcomer: room.is_watcher(), ..default() };
    }
    if let Some(download) = room.state_download() {
        loading.note_download(download);
    }
    // A watcher doesn't search for people. Its status line says what it waits for.
    if !room.is_watcher() || !matches!(state, RoomState::Joining) {
        loading.advance(state, room.status(), room.is_caught_up(), Instant::now());
    }
    if matches!((loading.step, saving), (Step::Searching(_), Some(SaveStatus::Loading { .. }))) {
        loading.step = Step::Receiving;
    }
}

impl Loading {
    /// Returns whether everything drawn so far is on the board.
    pub fn is_done(&self) -> bool {
        self.step == Step::Done
    }

    /// Returns whether the board is on its way to this peer.
    pub fn is_receiving(&self) -> bool {
        self.step == Step::Receiving
    }

    /// Returns whether this peer has been searching for so long that too few people, or none, seem to have the board
    /// open.
    pub fn is_search_long(&self) -> bool {
        matches!(self.step, Step::Searching(since) if since.elapsed() >= SEARCH_WAIT)
    }

    /// Returns how much of the board has loaded, in percent. Returns `None` for newcomers that are still receiving the
    /// log, because they don't know its length.
    pub fn percent(&self, status: &RoomStatus) -> Option<u64> {
        let is_known = self.is_receiving() && is_voter(status) && status.commit.0 > 0;
        let applied = is_known.then(|| 100 * status.applied.0 / status.commit.0);
        self.downloaded.or(applied).map(|percent| percent.min(99))
    }

    pub fn note_download(&mut self, download: BlobProgress) {
        self.downloaded = (100 * download.received as u64).checked_div(download.length as u64);
    }

    fn advance(&mut self, state: &RoomState, status: &RoomStatus, is_caught_up: bool, now: Instant) {
        self.is_newcomer |= matches!(state, RoomState::Joining);
        // A returning peer shows its own copy of the board, whether or not it finds a leader.
        let is_complete = status.applied >= status.commit && (is_caught_up || !self.is_newcomer);
        self.step = match (self.step, state) {
            (Step::Done, _) => Step::Done,
            (step @ Step::Searching(_), RoomState::Joining) if status.leader.is_none() => step,
            (_, RoomState::Joining) if status.leader.is_none() => Step::Searching(now),
            (_, RoomState::Joining) => Step::Receiving,
            (_, RoomState::Open) if is_complete => Step::Done,
            (_, RoomState::Open) => Step::Receiving,
            (Step::Searching(_), _) => Step::Opening,
            (step, _) => step,
        };
    }
}

fn is_voter(status: &RoomStatus) -> bool {
    status.node.is_some_and(|node| status.voters.contains(&node))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::raft::{LogIndex, NodeId};

    const ME: NodeId = NodeId(1);
    const ADA: NodeId = NodeId(2);

    fn status(applied: u64, commit: u64, voters: &[NodeId]) -> RoomStatus {
        RoomStatus {
            node: Some(ME),
            leader: Some(ADA),
            applied: LogIndex(applied),
            commit: LogIndex(commit),
            last: LogIndex(commit),
            voters: voters.to_vec(),
            peers: vec![ADA],
            ..RoomStatus::default()
        }
    }

    #[test]
    fn a_new_board_is_ready_immediately() {
        let mut loading = Loading::default();
        loading.advance(&RoomState::Open, &status(0, 0, &[ME]), false, Instant::now());
        assert!(loading.is_done());
    }

    #[test]
    fn a_newcomer_is_loading_until_it_has_applied_the_whole_log() {
        let (mut loading, now) = (Loading::default(), Instant::now());
        loading.advance(&RoomState::Joining, &status(0, 0, &[]), false, now);
        assert!(loading.is_receiving());
        loading.advance(&RoomState::Open, &status(700, 700, &[ADA]), false, now);
        assert!(loading.is_receiving() && loading.percent(&status(700, 700, &[ADA])).is_none());
        let behind = status(4_500, 9_000, &[ADA, ME]);
        loading.advance(&RoomState::Open, &behind, false, now);
        assert_eq!(loading.percent(&behind), Some(50));
        loading.advance(&RoomState::Open, &status(9_000, 9_000, &[ADA, ME]), true, now);
        assert!(loading.is_done());
    }

    #[test]
    fn a_returning_peer_knows_how_much_it_has_loaded() {
        let mut loading = Loading::default();
        let behind = status(250, 1_000, &[ME, ADA]);
        loading.advance(&RoomState::Open, &behind, false, Instant::now());
        assert_eq!(loading.percent(&behind), Some(25));
        loading.advance(&RoomState::Open, &status(1_000, 1_000, &[ME, ADA]), false, Instant::now());
        assert!(loading.is_done());
    }

    #[test]
    fn a_board_that_fails_is_no_longer_searched_for() {
        let mut loading = Loading { step: Step::Searching(Instant::now() - SEARCH_WAIT), ..Loading::default() };
        loading.advance(&RoomState::Failed(RoomError::Uninvited), &status(0, 0, &[]), false, Instant::now());
        assert!(!loading.is_search_long());
    }

    #[test]
    fn the_search_goes_on_until_there_is_a_leader() {
        let (mut loading, now) = (Loading::default(), Instant::now());
        let other_newcomer_here = RoomStatus { leader: None, ..status(0, 0, &[]) };
        loading.advance(&RoomState::Joining, &other_newcomer_here, false, now);
        assert!(!loading.is_search_long());
        loading.step = Step::Searching(now - SEARCH_WAIT);
        loading.advance(&RoomState::Joining, &other_newcomer_here, false, now);
        assert!(loading.is_search_long());
        loading.advance(&RoomState::Joining, &status(0, 0, &[]), false, now);
        assert!(!loading.is_search_long() && loading.is_receiving());
    }
}
