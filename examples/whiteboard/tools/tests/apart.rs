//! People draw apart and meet again. `APART_SEEDS=200` tries more ways.

use super::*;
use crate::{
    board::{AddPicture, Introduce, Myself, Person, PersonName, apart},
    editor::arrivals::Names,
};
use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hasher},
};

const CLEO: Guest = Guest(2);
const EVERYBODY: [Guest; 3] = [ADA, BOB, CLEO];

/// Something on the board that somebody has made.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Work {
    Element(ElementId),
    Text(String),
    Binding(ElementId, ElementId),
}

impl Lab {
    pub(super) fn going_on(seed: u64) -> Self {
        let party = Party::new(seed, whiteboard).frame(2 * FRAME).without_restores();
        let mut party = party.rooms(|room| room.go_on(apart::rule()));
        party.gather::<3>();
        for (guest, name) in EVERYBODY.into_iter().zip(["Ada", "Bob", "Cleo"]) {
            let name = PersonName::tidied(name).unwrap();
            party.app(guest).insert_resource(Myself(name.clone()));
            party.room(guest).propose(&Introduce(Person { name, browser: None })).unwrap();
        }
        party.run_for(Duration::from_secs(3));
        Self { party, person: ADA }
    }

    /// Leaves each of these people alone, and lets the others meet.
    pub(super) fn isolate(&mut self, people: &[Guest]) -> &mut Self {
        self.party.network().heal();
        people.iter().for_each(|it| self.party.network().partition(&[self.party.address(*it)]));
        self.party.run_for(Duration::from_secs(12));
        self
    }

    /// Gives so many commands that this person's board wins at the next meeting.
    pub(super) fn outwork(&mut self, winner: Guest) -> &mut Self {
        let name = self.party.app(winner).world().resource::<Myself>().0.clone();
        let introduce = Introduce(Person { name, browser: None });
        (0..20).for_each(|_| _ = self.party.room(winner).propose(&introduce).unwrap());
        self.wait()
    }

    pub(super) fn rewrite(&mut self, id: ElementId, text: &str) -> &mut Self {
        self.select(&[id]).run(Command::Write).write(text).stop_writing()
    }

    pub(super) fn erase(&mut self, id: ElementId) -> &mut Self {
        self.run(Command::Take(Tool::Select)).select(&[id]).run(Command::Delete).wait()
    }

    fn work(&mut self) -> BTreeSet<Work> {
        let (board, mut work) = (self.get::<Board>(), BTreeSet::new());
        for (id, Record { drawn, .. }) in board.shown().chain(board.pictures()) {
            // Which version of a text gets the copy depends on who wins.
            work.insert(drawn.text.as_ref().map_or(Work::Element(id), |text| Work::Text(text.as_str().to_owned())));
            work.extend(drawn.holds.iter().flatten().map(|hold| Work::Binding(id, hold.shape)));
        }
        work
    }

    pub(super) fn paste_picture(&mut self, number: u64) {
        let mut png = Vec::new();
        let picture = image::RgbImage::from_pixel(4, 4, image::Rgb([number as u8, (number >> 8) as u8, 0]));
        picture.write_to(&mut std::io::Cursor::new(&mut png), image::ImageFormat::Png).unwrap();
        self.propose(|drafts, room| {
            let (id, file) = (ElementId::random(), room.add_blob(png, "png").unwrap());
            drafts.add_picture(room, AddPicture { id, area: area([900, 500, 940, 540]), file, continued: false }, 100)
        });
    }

    /// Does something. Anybody may erase `scrap`, so that the board rejects other people's steps.
    fn act(&mut self, roll: u64, [text, scrap]: [ElementId; 2]) {
        let (x, has_scrap) = (400 + (roll >> 8) as i32 % 150, self.work().contains(&Work::Element(scrap)));
        let has_text = self.get::<Board>().get(text).is_some_and(Record::is_shown);
        match roll % 13 {
            0 | 1 => _ = self.run(Command::Take(Tool::Pen)).drag((x, 400), (x + 40, 430)),
            2 => _ = self.add(ShapeKind::Arrow, [300, 150, x + 200, 150]),
            3 | 4 if has_text => _ = self.run(Command::Take(Tool::Select)).rewrite(text, &format!("Idea {roll}")),
            5 => self.paste_picture(roll),
            6 if has_scrap => _ = self.erase(scrap),
            7 | 8 if has_scrap => _ = self.place(scrap, area([x, 600, x + 50, 650])).run(Command::Undo),
            9 => _ = self.run(Command::Redo),
            10 if has_text => _ = self.erase(text),
            _ => _ = self.run(Command::Undo),
        }
        self.wait();
    }
}

/// Everybody works alone. Then all but those who are `late` meet and work on, and then everybody meets.
fn work_and_meet(seed: u64, late: &[Guest]) -> BTreeSet<Work> {
    let (mut lab, mut dice) = (Lab::going_on(seed), DefaultHasher::new());
    // Their author leaves, so that nobody undoes them.
    lab.person = lab.party.join();
    lab.isolate(&[]).add(ShapeKind::Rectangle, BOX);
    let shared = [lab.add(ShapeKind::Text, [100, 500, 120, 525]), lab.add(ShapeKind::Ellipse, [0, 600, 50, 650])];
    let (start, mut expected, mut undone) = (lab.work(), BTreeSet::new(), BTreeSet::new());
    lab.party.leave(lab.person);
    for alone in [&EVERYBODY, late] {
        lab.isolate(alone);
        for person in EVERYBODY.repeat(8) {
            lab.person = person;
            let before = lab.work();
            dice.write_u64(seed);
            lab.act(dice.finish() >> 33, shared);
            let after = lab.work();
            expected = &(&expected - &(&before - &after)) | &(&after - &before);
            undone = &(&undone | &(&before - &after)) - &after;
        }
    }
    let end = lab.isolate(&[]).work();
    assert_eq!(&(&expected - &start) - &end, BTreeSet::new(), "seed {seed}, {late:?} late: this is lost");
    let is_back = |work: &&Work| !start.contains(work) && !matches!(work, Work::Text(_));
    assert_eq!(undone.intersection(&end).find(is_back), None, "seed {seed}, {late:?} late: this was undone");
    lab.party.agree(|world| {
        let files = Vec::from_iter(world.query::<&Blob>().iter(world).cloned());
        let room = world.query::<&Room>().single(world).unwrap();
        assert!(files.iter().all(|file| room.has_blob(file)));
        // A step is rejected if somebody else has erased its element.
        assert!(room.copies().iter().all(|copy| copy.missing() > 0), "a copy is needless");
        (world.resource::<Board>().digest(), world.resource::<Board>().kinds())
    });
    &expected - &start
}

#[test]
fn three_people_work_apart_and_meet_in_every_order() {
    let mut kinds = Vec::new();
    for seed in bevy_quorum_test_support::seeds::seeds("APART_SEEDS", 1) {
        for late in [&[ADA][..], &[BOB], &[CLEO], &EVERYBODY] {
            kinds.extend(work_and_meet(seed, late).iter().map(std::mem::discriminant));
        }
    }
    assert_eq!(std::collections::HashSet::<_>::from_iter(kinds).len(), 3, "elements, texts and bindings were made");
}

#[test]
fn a_notice_has_the_name_that_was_just_typed() {
    let mut lab = Lab::going_on(1);
    let bob = lab.bob().world().run_system_once(|room: Single<&Room>| room.status().node).unwrap();
    lab.world().insert_resource(Myself::called(Some("Robert")));
    let name = lab.wait().ada().world().run_system_once(move |names: Names| names.list(bob)).unwrap();
    assert_eq!(name.as_deref(), Some("Robert"));
}

#[test]
fn the_only_person_who_drew_apart_learns_that_the_others_have_the_work() {
    let mut lab = Lab::going_on(1);
    lab.isolate(&[BOB]).outwork(CLEO).bob().add(ShapeKind::Ellipse, BOX);
    assert_eq!(lab.isolate(&[]).bob().get::<Notice>().text(), Some("Your work has reached the others"));
}

#[test]
fn everybody_learns_whose_work_has_arrived_and_undoes_only_their_own() {
    let mut lab = Lab::going_on(1);
    lab.person = CLEO;
    lab.add(ShapeKind::Diamond, BOX);
    let [adas, bobs] =
        [lab.isolate(&[BOB]).outwork(CLEO).ada().add(ShapeKind::Ellipse, BOX), lab.bob().add(ShapeKind::Ellipse, BOX)];
    assert_eq!(lab.isolate(&[]).ada().get::<Notice>().text(), Some("The work of Bob has arrived"));
    assert_eq!(lab.bob().get::<Notice>().text(), Some("The work of Ada has arrived"));
    lab.run(Command::Undo).run(Command::Undo);
    assert_eq!((lab.count(), lab.record(adas).is_shown(), lab.record(bobs).is_shown()), (2, true, false));
}

#[test]
fn undoing_a_step_that_is_rejected_later_takes_back_no_other() {
    for is_continued in [false, true] {
        let mut lab = Lab::going_on(2);
        let [erased, other] = [(); 2].map(|()| lab.add(ShapeKind::Rectangle, BOX));
        let own =
            lab.isolate(&[BOB]).outwork(CLEO).ada().revise(erased, Change::Erase).bob().add(ShapeKind::Ellipse, BOX);
        let rest = Revise::also(is_continued.then_some(other), Change::Erase);
        lab.place(erased, area([0, 0, 9, 9])).propose(|drafts, room| drafts.edit(room, rest)).run(Command::Undo);
        assert_eq!(lab.isolate(&[]).work(), [own, other].map(Work::Element).into());
    }
}

#[test]
fn a_step_whose_first_command_has_no_effect_is_undone_alone() {
    for is_rejected in [false, true] {
        let mut lab = Lab::going_on(2);
        let [first, other] = [(); 2].map(|()| lab.add(ShapeKind::Rectangle, BOX));
        let place = lab.record(first).drawn.area;
        is_rejected.then(|| lab.erase(first));
        let own = lab.bob().add(ShapeKind::Ellipse, BOX);
        lab.propose(|drafts, room| {
            drafts.edit(room, crate::board::Place::all([(first, place)]))?;
            drafts.edit(room, Revise::also([other], Change::Erase))
        });
        assert!(!lab.wait().record(other).is_shown());
        lab.run(Command::Undo).wait();
        assert_eq!([own, other].map(|id| lab.record(id).is_shown()), [true; 2]);
    }
}

#[test]
fn three_versions_of_a_text_survive_above_each_other() {
    for kind in [ShapeKind::Text, ShapeKind::Rectangle, ShapeKind::Arrow, ShapeKind::Frame] {
        let mut lab = Lab::going_on(3);
        let (id, long) = (lab.add(kind, [100, 100, 2_000, 125]), "long ".repeat(800) + "text");
        lab.isolate(&EVERYBODY).ada().rewrite(id, "a").rewrite(id, "Ada's").bob().rewrite(id, &long);
        lab.person = CLEO;
        let work = lab.rewrite(id, "Cleo's").isolate(&[]).work();
        assert_eq!(work, ["Ada's", &long, "Cleo's"].map(|text| Work::Text(text.to_owned())).into(), "{kind:?}");
        let places: BTreeSet<_> = lab.get::<Board>().shown().map(|(_, it)| it.drawn.area.y).collect();
        assert_eq!((lab.count(), places.len()), (3, 3));
    }
}

#[test]
fn a_text_that_was_written_apart_survives_the_erasure_of_its_shape_whoever_wins() {
    for loser in [ADA, BOB] {
        let mut lab = Lab::going_on(4);
        let id = lab.add(ShapeKind::Rectangle, BOX);
        lab.isolate(&[loser]).outwork(CLEO).ada().erase(id).bob().rewrite(id, "An idea");
        assert_eq!(lab.isolate(&[]).ada().work(), [Work::Text("An idea".to_owned())].into());
        assert_eq!(lab.erase(id).work(), [].into());
    }
}

#[test]
fn a_text_arrives_although_its_element_was_deleted_for_good() {
    for kind in [ShapeKind::Text, ShapeKind::Rectangle, ShapeKind::Arrow] {
        let mut lab = Lab::going_on(5);
        let id = lab.add(kind, BOX);
        // A new action ends the chance to redo the first one.
        let other = lab.isolate(&[BOB]).outwork(CLEO).ada().run(Command::Undo).add(ShapeKind::Ellipse, BOX);
        assert!(lab.get::<Board>().get(id).is_none());
        let area = |lab: &mut Lab| lab.get::<Board>().get(id).unwrap().drawn.area;
        let text = |lab: &mut Lab| lab.get::<Board>().get(id).unwrap().drawn.text.clone();
        let seen = text(lab.bob());
        let written = area(lab.bob().rewrite(id, "An idea").wait());
        let work = lab.isolate(&[]).ada().work();
        assert!(kind.is_line() || area(&mut lab) == written, "{kind:?}");
        assert_eq!(work, [Work::Element(other), Work::Text("An idea".to_owned())].into(), "{kind:?}");
        assert_eq!(text(lab.bob().run(Command::Undo).wait()), seen, "{kind:?}");
    }
}

#[test]
fn a_new_name_is_not_announced_as_work() {
    let mut lab = Lab::going_on(6);
    let person = Person { name: PersonName::tidied("Robert").unwrap(), browser: None };
    lab.isolate(&[BOB]).outwork(CLEO).party.room(BOB).propose(&Introduce(person)).unwrap();
    assert_eq!(lab.wait().isolate(&[]).ada().get::<Notice>().text(), None);
}

#[test]
fn pictures_that_do_not_fit_stay_in_a_copy() {
    let mut lab = Lab::going_on(7);
    lab.isolate(&[BOB]).outwork(CLEO);
    for number in 0..510 {
        lab.ada().paste_picture(number);
        lab.bob().paste_picture(510 + number);
    }
    let bobs = lab.wait().work();
    assert_eq!(lab.isolate(&[]).work().len(), 1_000);
    let notice = lab.get::<Notice>().text().unwrap().to_owned();
    assert!(notice.starts_with("20 changes") && notice.contains("at most 1000 different pictures"), "{notice}");

    let copy = lab.party.room(BOB).open_copy(&lab.party.room(BOB).copies()[0], "ws://in.process");
    lab.person = lab.party.enter(copy);
    lab.party.run_for(Duration::from_secs(3));
    assert_eq!(lab.work(), bobs);
    let count_held = |files: Query<&Blob>, room: Single<&Room>| files.iter().filter(|it| room.has_blob(it)).count();
    assert!(lab.world().run_system_once(count_held).unwrap() >= 510);
}
