//! People draw, join late, look at the history and restore it, in virtual time.
#![allow(clippy::unwrap_used)]

mod newcomers;

use super::*;
use crate::board::{Area, BoardPlugin, Change, Content, Drawn, Look, Place, Revise, ShapeKind};
use bevy_quorum::{
    playtest::{Guest, Party},
    raft::Config,
};

const FRAME: Duration = Duration::from_millis(20);
const PATIENCE: Duration = Duration::from_secs(60);
const ADA: Guest = Guest(0);
const BOB: Guest = Guest(1);

struct Lab(Party);

fn area(left: u16) -> Area {
    Area::between(Vec2::new(left.into(), 0.0), Vec2::new(f32::from(left) + 50.0, 50.0)).unwrap()
}

impl Lab {
    /// Returns a board with Ada and Bob, which takes a snapshot after a few commands.
    fn new() -> Self {
        let mut party = Self::party(1).config(Config { mark_entries: 16, tail_bytes: 0, ..default() });
        party.gather::<2>();
        Self(party)
    }

    fn party(seed: u64) -> Party {
        let whiteboard = |app: &mut App| {
            app.add_plugins((BoardPlugin, plugin, crate::transfer::trimming::plugin))
                .init_resource::<Time<Real>>()
                .init_resource::<Open>()
                .init_resource::<Notice>()
                .init_resource::<Selection>()
                .add_message::<Command>()
                .add_message::<RequestRedraw>()
                .add_systems(First, |mut time: ResMut<Time<Real>>| time.advance_by(FRAME));
        };
        Party::new(seed, whiteboard).frame(FRAME)
    }

    fn give_history(&mut self, owner: Guest) {
        let past = std::mem::take(&mut *self.world(owner).resource_mut::<OwnPast>());
        past.give(self.0.room(owner), true).unwrap();
        self.world(owner).insert_resource(past);
        self.0.run_for(10 * FRAME);
    }

    fn world(&mut self, person: Guest) -> &mut World {
        self.0.app(person).world_mut()
    }

    fn propose(&mut self, person: Guest, propose: impl FnOnce(&mut Drafts, &Room) -> Result<(), ProposeError>) {
        self.world(person).resource_scope(|world, mut drafts: Mut<Drafts>| {
            propose(&mut drafts, world.query::<&Room>().single(world).unwrap()).unwrap();
        });
        self.0.run_for(10 * FRAME);
    }

    fn undo(&mut self, person: Guest) {
        Drafts::take_back_latest(self.world(person), true);
        self.0.run_for(10 * FRAME);
    }

    fn redo(&mut self, person: Guest) {
        Drafts::take_back_latest(self.world(person), false);
        self.0.run_for(10 * FRAME);
    }

    fn add(&mut self, person: Guest, id: u64) {
        let look = Look::plain([0; 3], 16);
        let drawn = Drawn::shape(ShapeKind::Rectangle, area(0), look, Content::tidied("Hi")).unwrap();
        self.propose(person, |drafts, room| drafts.add(room, ElementId(id), &drawn, false));
    }

    fn erase(&mut self, person: Guest, id: u64) {
        self.propose(person, |drafts, room| drafts.edit(room, Revise::all([ElementId(id)], Change::Erase)));
    }

    fn place(&mut self, person: Guest, id: u64, left: u16) {
        self.propose(person, |drafts, room| drafts.edit(room, Place::all([(ElementId(id), area(left))])));
    }

    fn chapters(&mut self, person: Guest) -> usize {
        let world = self.world(person);
        world.query::<&Chapter>().iter(world).count()
    }

    fn viewing(&mut self, person: Guest) -> &mut Viewing {
        self.world(person).resource_mut::<TimeLapse>().into_inner().0.as_mut().unwrap()
    }

    /// Waits until the time-lapse rests at the wanted moment. Returns what it shows.
    fn past(&mut self, person: Guest) -> Vec<(u64, Area)> {
        let rests = |viewing: &Viewing| viewing.is_settled() && viewing.activity() == Activity::Paused;
        let is_there = |party: &mut Party| party.app(person).world().resource::<TimeLapse>().0.iter().any(rests);
        assert!(self.0.run_until(PATIENCE, is_there));
        elements(self.world(person).resource::<Past>().0.as_ref().unwrap())
    }

    fn present(&mut self, person: Guest) -> Vec<(u64, Area)> {
        elements(self.world(person).resource())
    }

    fn open(&mut self, person: Guest) -> Vec<(u64, Area)> {
        self.world(person).write_message(Command::TimeLapse);
        self.past(person)
    }

    fn go_to(&mut self, person: Guest, moment: usize) -> Vec<(u64, Area)> {
        self.viewing(person).go_to(moment);
        self.past(person)
    }

    fn restore(&mut self, person: Guest, moment: usize) {
        self.open(person);
        self.go_to(person, moment);
        self.viewing(person).restore();
        self.0.run_for(50 * FRAME);
        assert!(self.world(person).resource::<Past>().0.is_none(), "it returns to the present");
    }
}

fn elements(board: &Board) -> Vec<(u64, Area)> {
    board.shown().map(|(id, record)| (id.0, record.drawn.area)).collect()
}

#[test]
fn a_person_who_is_given_the_history_sees_erased_things_and_their_authors() {
    let mut lab = Lab::new();
    lab.give_history(ADA);
    lab.add(ADA, 1);
    lab.add(BOB, 2);
    lab.erase(BOB, 1);
    let mut moves = 0;
    while lab.chapters(ADA) < 3 {
        moves += 1;
        assert!(moves < 500, "the board takes no snapshots");
        lab.place(ADA, 2, moves);
    }
    let late = lab.0.join();
    assert!(lab.0.run_until(PATIENCE, |party| party.room(late).is_caught_up()));
    lab.0.run_for(10 * FRAME);

    assert_eq!(lab.open(late), [(2, area(moves))]);
    assert_eq!((lab.viewing(late).steps(), lab.viewing(late).remark()), (3 + usize::from(moves), None));
    assert_eq!(lab.go_to(late, 2), [(1, area(0)), (2, area(0))]);
    assert_eq!(lab.go_to(late, 0), []);
    assert_eq!(lab.go_to(late, 23), [(2, area(20))]);
    let authors = [ADA, BOB].map(|person| lab.0.room(person).status().node);
    assert_eq!([1, 2].map(|moment| lab.viewing(late).author(moment)), authors);
    assert_eq!(lab.present(late), [(2, area(moves))], "looking changes nothing");
}

#[test]
fn restoring_a_moment_is_one_step_that_undo_takes_back() {
    let mut lab = Lab::new();
    lab.add(ADA, 1);
    lab.add(ADA, 2);
    let then = lab.present(ADA);
    lab.erase(BOB, 1);
    lab.place(BOB, 2, 300);
    lab.add(BOB, 3);
    lab.add(ADA, 4);
    let before = lab.present(ADA);

    lab.restore(ADA, 2);
    assert_eq!(lab.present(BOB), then);
    lab.undo(ADA);
    assert_eq!(lab.present(BOB), before);
    lab.redo(ADA);
    assert_eq!(lab.present(BOB), then);
}

#[test]
fn an_element_that_the_board_has_forgotten_is_restored() {
    let mut lab = Lab::new();
    lab.add(ADA, 1);
    lab.undo(ADA);
    lab.add(ADA, 2);
    assert!(lab.world(ADA).resource::<Board>().get(ElementId(1)).is_none(), "nobody can redo it");

    lab.restore(BOB, 1);
    assert_eq!(lab.present(ADA), [(1, area(0))]);
    assert_eq!(lab.open(ADA), [(1, area(0))]);
    let last = lab.viewing(ADA).steps();
    for moment in [1, last] {
        assert_eq!(lab.go_to(ADA, moment), [(1, area(0))], "another entity has the same id");
    }
    lab.undo(BOB);
    assert_eq!(lab.present(ADA), [(2, area(0))]);
}

#[test]
fn it_plays_from_the_first_step_to_the_last_while_others_go_on_drawing() {
    let mut lab = Lab::new();
    (1..=3).for_each(|id| lab.add(ADA, id));
    let last = lab.open(BOB);
    lab.viewing(BOB).play_or_pause();
    lab.add(ADA, 4);
    assert_eq!((lab.viewing(BOB).activity(), lab.viewing(BOB).moment()), (Activity::Playing, 0));
    assert_eq!(lab.past(BOB), last);

    lab.world(BOB).write_message(Command::Close);
    lab.0.run_for(2 * FRAME);
    assert!(lab.world(BOB).resource::<Past>().0.is_none());
    assert_eq!(lab.present(BOB).len(), 4);
}
