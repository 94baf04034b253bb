//! Whiteboards meet other versions: as peers, and in the boards that the releases have stored.

use super::*;
use crate::board::apart;
use bevy_quorum::{
    link::{Lane, Link, LinkEvent, Plane},
    storage::{DiskStorage, MemoryDisk},
    wire::PROTOCOL_VERSION,
};
use bevy_quorum_test_support::stores::{SECOND, Stored, THIRD};

/// Each version with what this whiteboard says about it.
const OTHER_VERSIONS: [(u16, &str); 2] = [
    (PROTOCOL_VERSION + 1, "Others have a newer whiteboard. Update yours to join them. Nothing is lost"),
    (PROTOCOL_VERSION - 1, "Somebody else has an older whiteboard and has to update it. Nothing is lost"),
];
/// Far from everything on the stored boards.
const FREE_SPACE: [i32; 4] = [9_000, 9_000, 9_200, 9_100];

/// Returns the contents of a store of a release, without its blobs.
fn stored_disk(release: &str, name: &str) -> MemoryDisk {
    let folder = tempfile::tempdir().unwrap();
    Stored::unpack(release, name, folder.path());
    // A host has a folder for each room.
    let inner = std::fs::read_dir(folder.path()).unwrap().next().unwrap().unwrap().path();
    let stored = DiskStorage::open(if DiskStorage::exists(&inner) { &inner } else { folder.path() }).unwrap();
    let disk = MemoryDisk::new();
    disk.create(&stored.identity, &stored.durable).unwrap();
    disk
}

/// What a person has done with commands that releases 2 and 3 don't know.
struct NewWork {
    erased: ElementId,
    undone: ElementId,
    written: ElementId,
    pages: [ElementId; 2],
}

impl Lab {
    /// Greets everybody with the first frame of another protocol version.
    fn meet_version(&mut self, version: u16) -> &mut Self {
        let mut stranger = self.party.network().endpoint();
        self.wait();
        while let Some(event) = stranger.poll() {
            if let LinkEvent::Opened { link, plane: Plane::Consensus, .. } = event {
                stranger.send(link, Lane::Reliable, [&version.to_le_bytes()[..], b"another handshake"].concat().into());
            }
        }
        self.wait().wait()
    }

    fn take_notice(&mut self) -> Option<String> {
        self.world().resource_mut::<Notice>().text.take().map(|(text, _)| text)
    }

    fn assert_is_told_who_has_to_update(&mut self) {
        for (version, expected) in OTHER_VERSIONS {
            let notice = self.meet_version(version).take_notice();
            assert!(notice.as_ref().is_some_and(|notice| notice.starts_with(expected)), "{notice:?}");
            assert_eq!(self.meet_version(version).take_notice(), None, "once is enough");
        }
    }

    fn with_stored_board(release: &str, name: &str) -> Self {
        let party = Party::new(1, whiteboard).frame(FRAME).without_restores();
        let mut party = party.rooms(|room| room.go_on(apart::rule()));
        let person = party.resume(stored_disk(release, name));
        assert!(party.run_until(MOMENT, |party| !party.app(person).world().resource::<Board>().is_empty()));
        Self { party, person }
    }

    fn do_new_work(&mut self) -> NewWork {
        let (erased, _) = self.get::<Board>().shown().next().unwrap();
        self.propose(|drafts, room| drafts.erase(room, [(erased, None)]));
        let pages = self.propose_pages();
        let written = self.add(ShapeKind::Rectangle, FREE_SPACE);
        let undone = self.rewrite(written, "An idea").add(ShapeKind::Ellipse, FREE_SPACE);
        self.run(Command::Undo);
        NewWork { erased, undone, written, pages }
    }

    /// Returns the parts of the work that the board lacks once it has decided everything.
    fn missing_of(&mut self, work: &NewWork) -> Vec<&'static str> {
        let person = self.person;
        let has_settled = |party: &mut Party| party.app(person).world().resource::<Drafts>().is_empty();
        assert!(self.party.run_until(Duration::from_secs(60), has_settled));
        let board = self.wait().get::<Board>();
        let shown = |id| board.get(id).filter(|record| record.is_shown());
        let parts = [
            ("erasing", shown(work.erased).is_none()),
            ("undo", board.get(work.undone).is_some() && shown(work.undone).is_none()),
            ("text", shown(work.written).is_some_and(|record| record.drawn.name() == "An idea")),
            ("pages", work.pages.iter().all(|page| shown(*page).is_some())),
        ];
        parts.into_iter().filter(|(_, is_there)| !is_there).map(|(name, _)| name).collect()
    }
}

#[test]
fn people_who_draw_together_learn_who_has_to_update() {
    Lab::going_on(1).bob().assert_is_told_who_has_to_update();
}

#[test]
fn a_person_who_has_gone_on_alone_learns_who_has_to_update() {
    let mut lab = Lab::going_on(1);
    lab.party.players().into_iter().filter(|person| *person != ADA).for_each(|person| lab.party.kill(person));
    lab.party.run_for(Duration::from_secs(12));
    assert_eq!(lab.party.room(ADA).status().voters.len(), 1);
    lab.assert_is_told_who_has_to_update();
}

#[test]
fn a_newcomer_learns_who_has_to_update() {
    let mut party = Party::new(1, whiteboard).frame(FRAME).without_restores();
    let [owner] = party.gather();
    let link = party.room(owner).invitation().unwrap().clone();
    party.kill(owner);
    let person = party.join_with(&link);
    Lab { party, person }.wait().assert_is_told_who_has_to_update();
}

#[test]
fn the_owner_of_a_board_without_the_rule_can_use_every_tool_at_once() {
    for release in [SECOND, THIRD] {
        let mut lab = Lab::with_stored_board(release, "board");
        let work = lab.do_new_work();
        assert_eq!(lab.missing_of(&work), [""; 0], "{release}");
        assert!(lab.party.room(lab.person).goes_on());
    }
}

/// The room's state has the builds of release 2 for the guest and for the owner, who stays away.
#[test]
fn a_guest_on_a_board_without_the_rule_loses_no_work() {
    let mut lab = Lab::with_stored_board(SECOND, "board-killed");
    let work = lab.do_new_work();
    lab.party.resume(stored_disk(SECOND, "board-witness"));
    assert_eq!(lab.missing_of(&work), [""; 0]);
    assert!(!lab.party.room(lab.person).goes_on());
}
