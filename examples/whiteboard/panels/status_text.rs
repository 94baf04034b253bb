//! The text of the status line. It talks about people and what they drew, not about consensus.

use super::notice::capitalised;
use crate::editor::{
    loading::Loading,
    majority::{StoredIn, voters_here},
    outdated::Outdated,
};
use bevy_quorum::{
    feed::Audience,
    prelude::*,
    raft::{Blocked, Trouble},
};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mood {
    Good,
    Busy,
    /// Nothing happens until a person acts, for example by coming back.
    Waiting,
}

const SERVER_FULL: &str = "The signaling server is full. Trying again…";
const NO_EDITOR: &str = "Everybody who can draw is away. New strokes appear once one of them is back";

/// This person's changes that have been waiting for a while to be committed. They are stored here, and the other people
/// don't have them yet.
#[derive(Clone, Copy, Debug, Default)]
pub struct Waiting {
    pub changes: usize,
    pub stored_in: StoredIn,
}

pub fn describe(state: &RoomState, status: &RoomStatus, loading: &Loading, waiting: Waiting) -> (Mood, String) {
    match state {
        RoomState::Opening => (Mood::Busy, "Opening the board…".into()),
        RoomState::Joining => joining(status, loading),
        RoomState::Failed(RoomError::Uninvited) => (Mood::Waiting, uninvited(status).0.into()),
        RoomState::Failed(_) => (Mood::Waiting, "The board has stopped".into()),
        RoomState::Closed => (Mood::Waiting, "The board is closed".into()),
        RoomState::Open => open(status, loading, waiting),
    }
}

/// Describes the moment in which a board waits for those who are missing, before it goes on without them.
pub fn about_to_go_on(status: &RoomStatus, waiting: Waiting) -> (Mood, String) {
    if status.peers.is_empty() {
        return (Mood::Good, saved_here(waiting.stored_in).into());
    }
    (Mood::Busy, waiting.after("Reconnecting…"))
}

/// Adds a broadcast to what [`describe`] says. A watcher sees only how that is doing.
pub fn with_audience(line: (Mood, String), room: &Room, audience: &Audience) -> (Mood, String) {
    match (audience.problem, room.is_watcher()) {
        (Some(problem), true) => (Mood::Waiting, capitalised(&problem.to_string())),
        (None, true) if !room.is_caught_up() => (Mood::Busy, "Loading the board…".into()),
        (None, true) => (Mood::Good, format!("Live · {}", watching(audience.watchers.max(1)))),
        _ if line.0 != Mood::Good => line,
        (Some(_), false) => (Mood::Waiting, "The broadcast has a problem. Open Share to see it".into()),
        (None, false) => (Mood::Good, format!("{} · {}", line.1, watching(audience.watchers))),
    }
}

/// Adds who has to update. Call this last, so that nothing replaces it.
pub fn with_update(
    line: (Mood, String),
    state: &RoomState,
    outdated: Option<Outdated>,
    stored_in: StoredIn,
) -> (Mood, String) {
    let (Some(outdated), RoomState::Open | RoomState::Joining) = (outdated, state) else { return line };
    let (_, text) = line;
    let stop = if text.ends_with('…') { "" } else { "." };
    (Mood::Waiting, format!("{text}{stop} {}. {}", outdated.advice(), outdated.outlook(stored_in)))
}

fn watching(watchers: u32) -> String {
    format!("{}{watchers} watching", if watchers > 64 { "about " } else { "" })
}

/// Returns a title and a text for somebody whose invitation is no longer valid.
pub fn uninvited(status: &RoomStatus) -> (&'static str, &'static str) {
    // A watcher may view the board, but was never let in.
    let is_watcher = status.role == Role::Waiting && status.permission == Some(Permission::Viewer);
    if status.commit > LogIndex(0) && !is_watcher {
        ("You were removed from this board", "To come back, ask somebody who draws there for a new link.")
    } else {
        ("This link no longer works", "The board has new links. Ask the person who sent you this one for a new one.")
    }
}

fn joining(status: &RoomStatus, loading: &Loading) -> (Mood, String) {
    let (mood, text) = match &status.rendezvous {
        _ if status.leader.is_some() => return receiving(status, loading),
        _ if status.other_version.is_some() => (Mood::Waiting, "Can't join yet"),
        RendezvousState::Blocked(_) => (Mood::Waiting, "This browser can't connect to other people"),
        full if full.is_room_full() => (Mood::Waiting, "This board is full. Waiting for somebody to leave"),
        RendezvousState::Full(_) => (Mood::Busy, SERVER_FULL),
        RendezvousState::Lost(_) => (Mood::Busy, "Can't reach the signaling server. Trying again…"),
        _ if !status.peers.is_empty() => (Mood::Waiting, "Waiting for more people to open the board"),
        _ if loading.is_search_long() => (Mood::Waiting, "Nobody is here yet. Waiting for somebody to open the board"),
        _ => (Mood::Busy, "Looking for the people on this board…"),
    };
    (mood, text.into())
}

fn receiving(status: &RoomStatus, loading: &Loading) -> (Mood, String) {
    let percent = loading.percent(status).map(|percent| format!(" {percent} %"));
    (Mood::Busy, format!("Loading the board…{}", percent.unwrap_or_default()))
}

fn open(status: &RoomStatus, loading: &Loading, waiting: Waiting) -> (Mood, String) {
    let (voters_here, needed) = voters_here(status);
    if voters_here < needed {
        if status.peers.is_empty() {
            return alone(status, waiting);
        }
        return (Mood::Waiting, without_majority(status, needed - voters_here, waiting));
    }
    if status.leader.is_none() {
        return (Mood::Busy, waiting.after("Reconnecting…"));
    }
    if loading.is_receiving() {
        return receiving(status, loading);
    }
    if let Some(Trouble::Diverged | Trouble::Split) = status.trouble {
        let text = "Not everybody sees the same board. Somebody's whiteboard may need an update";
        return (Mood::Waiting, waiting.after(text));
    }
    if waiting.changes > 0 {
        return (Mood::Busy, format!("Sharing {}…", changes(waiting.changes)));
    }
    saved(status, waiting.stored_in)
}

fn saved(status: &RoomStatus, stored_in: StoredIn) -> (Mood, String) {
    let here: BTreeSet<_> = status.peers.iter().copied().chain(status.node).collect();
    let members: BTreeSet<_> = status.voters.iter().chain(&status.learners).copied().collect();
    let can_join = matches!(status.rendezvous, RendezvousState::Connecting | RendezvousState::Connected);
    // If somebody with another version has come, the link has been shared already.
    if members.len() <= 1 && status.other_version.is_none() {
        return match can_join {
            true => (Mood::Good, "Only you are here. Share the link to draw together".into()),
            false => (Mood::Waiting, "Only you are here. Nobody can join right now".into()),
        };
    }
    let is_alone = members.intersection(&here).count() <= 1;
    let text = if is_alone { saved_here(stored_in) } else { "Saved with everybody here" };
    (Mood::Good, if can_join { text.into() } else { format!("{text}. Nobody new can join right now") })
}

/// Describes the board of a person who is alone and without a majority. They can go on drawing: their changes are stored,
/// and the room commits them once the others are connected again.
fn alone(status: &RoomStatus, waiting: Waiting) -> (Mood, String) {
    if status.blocked == Some(Blocked::NoEditor) {
        return (Mood::Waiting, NO_EDITOR.into());
    }
    let saved = saved_here(waiting.stored_in);
    let text = match waiting.changes {
        0 => saved.into(),
        1 => format!("{saved}. 1 change waits for the others"),
        count => format!("{saved}. {count} changes wait for the others"),
    };
    (Mood::Good, text)
}

/// Describes a board where some people are here, but too few to commit anything. They don't see each other's changes.
fn without_majority(status: &RoomStatus, missing: usize, waiting: Waiting) -> String {
    match waiting.changes {
        _ if status.blocked == Some(Blocked::NoEditor) => NO_EDITOR.into(),
        0 => format!("New strokes are shared once {} here", more_people_are(missing)),
        count => format!("{} {} shared once {} here", changes(count), is_or_are(count), more_people_are(missing)),
    }
}

fn saved_here(stored_in: StoredIn) -> &'static str {
    match stored_in {
        StoredIn::Device => "Saved on this device",
        StoredIn::Tab => "Kept only in this tab",
    }
}

impl Waiting {
    /// Adds to a text how many changes the other people don't have yet.
    fn after(self, text: &str) -> String {
        let place = match self.stored_in {
            StoredIn::Device => "only on this device",
            StoredIn::Tab => "only in this tab",
        };
        let count = self.changes;
        match (count, text.ends_with('…')) {
            (0, _) => text.to_owned(),
            (_, true) => format!("{text} {} {} {place}", changes(count), is_or_are(count)),
            (_, false) => format!("{text}. {} {} {place}", changes(count), is_or_are(count)),
        }
    }
}

fn changes(count: usize) -> String {
    if count == 1 { "1 change".into() } else { format!("{count} changes") }
}

fn is_or_are(count: usize) -> &'static str {
    if count == 1 { "is" } else { "are" }
}

fn more_people_are(count: usize) -> String {
    if count == 1 { "1 more person is".into() } else { format!("{count} more people are") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::{blobs::BlobProgress, raft::NodeId, wire::PROTOCOL_VERSION};

    fn room(voters: u64, learners: u64, linked: &[u64]) -> RoomStatus {
        RoomStatus {
            node: Some(NodeId(0)),
            leader: Some(NodeId(0)),
            voters: (0..voters).map(NodeId).collect(),
            learners: (voters..voters + learners).map(NodeId).collect(),
            peers: linked.iter().copied().map(NodeId).collect(),
            rendezvous: RendezvousState::Connected,
            ..RoomStatus::default()
        }
    }

    fn newcomer() -> RoomStatus {
        RoomStatus { leader: None, ..room(0, 0, &[]) }
    }

    fn describe_open(status: &RoomStatus, changes: usize) -> (Mood, String) {
        let waiting = Waiting { changes, stored_in: StoredIn::Device };
        describe(&RoomState::Open, status, &Loading::default(), waiting)
    }

    fn text(status: &RoomStatus, changes: usize) -> String {
        describe_open(status, changes).1
    }

    fn joining_text(status: &RoomStatus) -> String {
        describe(&RoomState::Joining, status, &Loading::default(), Waiting::default()).1
    }

    #[test]
    fn a_saved_board_says_who_has_it() {
        assert_eq!(text(&room(4, 0, &[1, 2, 3]), 0), "Saved with everybody here");
        assert_eq!(text(&room(3, 2, &[1, 4]), 0), "Saved with everybody here");
        assert_eq!(text(&room(1, 4, &[]), 0), "Saved on this device");
        assert_eq!(text(&room(4, 0, &[1, 2]), 2), "Sharing 2 changes…");
        assert_eq!(text(&room(1, 0, &[]), 0), "Only you are here. Share the link to draw together");
    }

    #[test]
    fn a_person_who_is_left_alone_is_not_worried() {
        // The signaling server often runs on the device of somebody who left.
        let status = RoomStatus { rendezvous: RendezvousState::Lost("no route".into()), ..room(3, 0, &[]) };
        let left_alone = |changes| describe_open(&status, changes);
        assert_eq!(left_alone(0), (Mood::Good, "Saved on this device".into()));
        let text = "Saved on this device. 3 changes wait for the others";
        assert_eq!(left_alone(3), (Mood::Good, text.into()));
        let waiting = Waiting { changes: 1, stored_in: StoredIn::Tab };
        let (_, text) = describe(&RoomState::Open, &room(3, 0, &[]), &Loading::default(), waiting);
        assert_eq!(text, "Kept only in this tab. 1 change waits for the others");
    }

    #[test]
    fn people_without_a_majority_know_that_they_do_not_share_their_strokes() {
        assert_eq!(text(&room(5, 0, &[1]), 0), "New strokes are shared once 1 more person is here");
        assert_eq!(text(&room(7, 0, &[1]), 3), "3 changes are shared once 2 more people are here");
        let electing = RoomStatus { leader: None, ..room(3, 0, &[1]) };
        assert_eq!(text(&electing, 0), "Reconnecting…");
        assert_eq!(text(&electing, 1), "Reconnecting… 1 change is only on this device");
    }

    #[test]
    fn a_lost_signaling_server_keeps_new_people_out() {
        let lost = |status| RoomStatus { rendezvous: RendezvousState::Lost("no route".into()), ..status };
        assert_eq!(text(&lost(room(1, 0, &[])), 0), "Only you are here. Nobody can join right now");
        let (mood, text) = describe_open(&lost(room(2, 0, &[1])), 0);
        assert_eq!((mood, text.as_str()), (Mood::Good, "Saved with everybody here. Nobody new can join right now"));
    }

    #[test]
    fn a_version_mismatch_says_who_has_to_update() {
        let electing = RoomStatus { leader: None, ..room(3, 0, &[1]) };
        let situations = [
            (RoomState::Joining, newcomer(), 0, "Can't join yet."),
            (RoomState::Open, room(1, 0, &[]), 0, "Saved on this device."),
            (RoomState::Open, room(1, 1, &[]), 0, "Saved on this device."),
            (RoomState::Open, room(2, 0, &[]), 1, "Saved on this device. 1 change waits for the others."),
            (RoomState::Open, room(2, 0, &[1]), 0, "Saved with everybody here."),
            (RoomState::Open, electing, 0, "Reconnecting…"),
        ];
        let meetings = [
            (PROTOCOL_VERSION + 1, "Others have a newer whiteboard. Update yours to join them"),
            (PROTOCOL_VERSION - 1, "Somebody else has an older whiteboard and has to update it"),
        ];
        for (state, status, changes, beginning) in situations {
            for (version, advice) in meetings {
                let status = RoomStatus { other_version: Some(version), ..status.clone() };
                let waiting = Waiting { changes, stored_in: StoredIn::Device };
                let line = describe(&state, &status, &Loading::default(), waiting);
                let line = with_update(line, &state, Outdated::of(&status, None), waiting.stored_in);
                assert_eq!(line, (Mood::Waiting, format!("{beginning} {advice}. Nothing is lost")));
            }
        }
    }

    #[test]
    fn a_board_that_has_stopped_asks_nobody_to_update() {
        let line = (Mood::Waiting, "The board is closed".to_owned());
        assert_eq!(with_update(line.clone(), &RoomState::Closed, Some(Outdated::Mine), StoredIn::Device), line);
    }

    #[test]
    fn a_person_who_may_only_watch_waits_for_somebody_who_can_draw() {
        let others_watch_too = RoomStatus { blocked: Some(Blocked::NoEditor), leader: None, ..room(0, 2, &[1]) };
        let status = RoomStatus { voters: vec![NodeId(8), NodeId(9)], ..others_watch_too };
        assert!(text(&status, 0).starts_with("Everybody who can draw is away"));
        assert!(text(&RoomStatus { peers: Vec::new(), ..status }, 0).starts_with("Everybody who can draw is away"));
    }

    #[test]
    fn a_removed_person_is_not_told_that_the_link_is_old() {
        let newcomer = uninvited(&newcomer());
        let removed = uninvited(&RoomStatus { commit: LogIndex(9), ..room(2, 0, &[1]) });
        assert!(newcomer.0.contains("link") && removed.0.contains("removed"));
    }

    #[test]
    fn different_boards_are_reported() {
        let split = RoomStatus { trouble: Some(Trouble::Split), ..room(3, 0, &[1, 2]) };
        assert!(text(&split, 0).starts_with("Not everybody sees the same board"));
    }

    #[test]
    fn a_browser_without_connections_is_not_blamed_on_the_server() {
        let blocked = RoomStatus { rendezvous: RendezvousState::Blocked("blocked".into()), ..newcomer() };
        assert_eq!(joining_text(&blocked), "This browser can't connect to other people");
    }

    #[test]
    fn a_full_signaling_server_is_not_blamed_on_the_network() {
        let rendezvous = RendezvousState::Full("too many".into());
        let newcomer = RoomStatus { rendezvous, ..newcomer() };
        assert_eq!(joining_text(&newcomer), "The signaling server is full. Trying again…");
        let led = RoomStatus { leader: Some(NodeId(1)), ..newcomer };
        assert_eq!(joining_text(&led), "Loading the board…");
    }

    #[test]
    fn a_newcomer_sees_how_much_of_a_large_board_has_arrived() {
        let led = RoomStatus { leader: Some(NodeId(1)), ..newcomer() };
        let mut loading = Loading::default();
        for (received, expected) in [(15_000_000, "Loading the board… 25 %"), (60_000_000, "Loading the board… 99 %")]
        {
            loading.note_download(BlobProgress { received, length: 60_000_000 });
            assert_eq!(describe(&RoomState::Joining, &led, &loading, Waiting::default()).1, expected);
        }
    }

    #[test]
    fn a_board_that_is_being_opened_says_what_happens() {
        assert_eq!(joining_text(&newcomer()), "Looking for the people on this board…");
        let other_newcomer_here = RoomStatus { peers: vec![NodeId(1)], ..newcomer() };
        assert_eq!(joining_text(&other_newcomer_here), "Waiting for more people to open the board");
        let opening = describe(&RoomState::Opening, &newcomer(), &Loading::default(), Waiting::default());
        assert_eq!(opening, (Mood::Busy, "Opening the board…".into()));
    }
}
