//! New people get the board as it is, and the others keep their undo steps and their time-lapse.

mod evenings;

use super::*;
use crate::{
    board::{
        AddPicture, Assign, Crop, Property, Rewrite, apart,
        sheets::{AddSheets, DOCUMENT_KIND, NewSheet, Sheet},
        trimmed::CropPicture,
    },
    formats::picture_file::encode_png,
    transfer::trimming::FILE_MISSING,
};
use bevy_quorum::raft::Payload;
use std::collections::{BTreeMap, BTreeSet};

#[expect(dead_code, reason = "the other test programs use the rest")]
#[path = "../../tests/support/pdf_files.rs"]
mod pdf_files;

const PAGES: u16 = 3;

fn secret(number: u64) -> String {
    format!("secret{number:04}")
}

impl Lab {
    fn alone(seed: u64, is_saved: bool) -> Self {
        let rooms = move |room: Room| {
            if is_saved { room.go_on(apart::rule()).saved_if_new() } else { room.go_on(apart::rule()) }
        };
        let mut party = Self::party(seed).rooms(rooms).without_restores();
        party.gather::<1>();
        Self(party)
    }

    /// Files are trimmed on a real thread, so this doesn't let virtual time run away.
    #[track_caller]
    fn wait(&mut self, mut condition: impl FnMut(&mut Party) -> bool) {
        let slowly = |party: &mut Party| condition(party) || (std::thread::sleep(Duration::from_micros(50)), false).1;
        let has_ended = self.0.run_until(PATIENCE, slowly);
        let statuses =
            self.0.players().into_iter().map(|it| (self.0.room(it).is_caught_up(), self.0.room(it).status()));
        assert!(has_ended, "seed {}: {:#?}", self.0.seed(), Vec::from_iter(statuses));
    }

    fn settle(&mut self) {
        self.wait(|party| {
            let players = party.players();
            let all = Vec::from_iter(
                players.iter().map(|it| (party.room(*it).status().clone(), party.room(*it).is_caught_up())),
            );
            let digests = BTreeSet::from_iter(
                players.iter().map(|it| *party.app(*it).world().resource::<Board>().digest().as_bytes()),
            );
            digests.len() == 1
                && all.iter().all(|(it, is_here)| {
                    *is_here && it.pending == 0 && it.leader.is_some() && it.leader == all[0].0.leader
                })
        });
        self.0.run_for(Duration::from_secs(1));
    }

    fn invite(&mut self) -> Guest {
        let newcomer = self.0.join();
        self.settle();
        newcomer
    }

    fn write(&mut self, person: Guest, id: u64) {
        let drawn =
            Drawn::shape(ShapeKind::Rectangle, area(0), Look::plain([0; 3], 16), Content::tidied(&secret(id))).unwrap();
        self.propose(person, |drafts, room| drafts.add(room, ElementId(id), &drawn, false));
    }

    fn rewrite(&mut self, person: Guest, id: u64, number: u64) {
        let rewrite = Rewrite::new(ElementId(id), Content::tidied(&secret(number)), area(0));
        self.propose(person, |drafts, room| drafts.edit(room, [rewrite]));
    }

    fn hang(&mut self, person: Guest, id: u64) -> Blob {
        let pixels = image::RgbaImage::from_fn(256, 2, |x, y| [x as u8, y as u8, id as u8, u8::MAX].into());
        let file = self.0.room(person).add_blob(encode_png(&pixels).unwrap(), "png").unwrap();
        let add = AddPicture { id: ElementId(id), area: area(0), file: file.clone(), continued: false };
        self.propose(person, |drafts, room| drafts.add_picture(room, add, 100));
        file
    }

    /// Adds a document whose pages have the ids from `first` on.
    fn add_document(&mut self, person: Guest, first: u64) -> Blob {
        let file = [pdf_files::book(PAGES.into()), format!("\n%{first}").into()].concat();
        let file = self.0.room(person).add_blob(file, DOCUMENT_KIND).unwrap();
        let sheets = (0..PAGES).zip(first..).map(|(page, id)| {
            let corner = Vec2::new(f32::from(page) * 400.0, first as f32 * 300.0);
            let area = Area::between(corner, corner + Vec2::new(300.0, 200.0)).unwrap();
            NewSheet { id: ElementId(id), sheet: Sheet { page }, area, name: Sheet::name(&secret(id), "") }
        });
        let add =
            AddSheets { document: Some(file.clone()), sheets: sheets.collect(), is_last: false, continued: false };
        self.propose(person, |drafts, room| drafts.add_sheets(room, add));
        file
    }

    fn delete_page(&mut self, person: Guest, id: u64) {
        self.propose(person, |drafts, room| drafts.erase(room, [(ElementId(id), None)]));
    }

    fn isolate(&mut self, person: Guest) {
        self.0.network().partition(&[self.0.address(person)]);
        self.0.run_for(Duration::from_secs(6));
    }

    fn meet(&mut self) {
        self.0.network().heal();
        self.settle();
    }

    /// Lets somebody new in, while the others may be apart or away.
    fn admit(&mut self, invitation: &Invitation) -> Guest {
        let newcomer = self.0.join_with(invitation);
        self.wait(|party| party.room(newcomer).is_caught_up());
        newcomer
    }

    fn invitation(&self) -> Invitation {
        self.0.room(ADA).invitation().unwrap().clone()
    }

    fn has<const N: usize>(&mut self, person: Guest, secrets: [u64; N]) -> [bool; N] {
        let stored = self.stored(person);
        secrets.map(|number| stored.contains(&secret(number)))
    }

    fn shown(&mut self, person: Guest) -> Vec<u64> {
        self.texts(person).into_keys().collect()
    }

    fn assert_no_copies(&mut self) {
        self.0.run_for(Duration::from_secs(15));
        self.0.players().into_iter().for_each(|it| assert_eq!(self.0.room(it).copies().len(), 0, "{it:?}"));
    }

    /// Each `number` gives another crop, because repeating a crop is no step.
    fn crop(&mut self, person: Guest, id: u64, number: u64) {
        let properties = vec![Property::Crop(Some(Crop::of(Rect::new(0.0, 0.0, 0.5 + number as f32 / 1_000.0, 1.0))))];
        self.propose(person, |drafts, room| {
            drafts.edit(room, [Assign { id: ElementId(id), properties, continued: false }])
        });
    }

    /// Returns what each shown element says, and where it is.
    fn texts(&mut self, person: Guest) -> BTreeMap<u64, (Option<Content>, Area)> {
        let board = self.world(person).resource::<Board>();
        board.shown().chain(board.pictures()).map(|(id, it)| (id.0, (it.drawn.text.clone(), it.drawn.area))).collect()
    }

    fn files(&mut self, person: Guest) -> Vec<Blob> {
        let board = self.world(person).resource::<Board>();
        board.pictures().chain(board.sheets()).filter_map(|(_, element)| element.file.clone()).collect()
    }

    fn stored(&mut self, person: Guest) -> String {
        let mut store = self.0.disk(person).backup().open().unwrap();
        let commands = store.durable.log.iter().filter_map(|entry| match &entry.payload {
            Payload::Command(command) => Some(command.body.clone()),
            _ => None,
        });
        let all = commands
            .chain(store.durable.snapshot.map(|it| it.state.clone()))
            .chain(store.storage.take_shelf().into_values());
        all.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).collect()
    }

    fn restart(&mut self, person: Guest) {
        self.0.leave(person);
        self.0.restart(person);
        self.settle();
    }
}

#[test]
fn a_newcomer_gets_only_the_present_and_the_others_keep_their_past() {
    let mut lab = Lab::alone(1, false);
    let bob = lab.invite();
    lab.write(ADA, 1);
    lab.write(bob, 2);
    lab.rewrite(bob, 2, 3);
    lab.erase(ADA, 1);
    lab.0.leave(bob);
    let cleo = lab.invite();
    lab.place(cleo, 2, 70);
    assert_eq!(lab.has(cleo, [1, 2, 3]), [false, false, true]);
    assert_eq!(
        (lab.open(cleo), lab.viewing(cleo).steps(), lab.go_to(cleo, 0)),
        (vec![(2, area(70))], 1, vec![(2, area(0))])
    );

    // Bob was away at the time.
    lab.0.restart(bob);
    lab.restart(ADA);
    for person in [ADA, bob] {
        assert_eq!((lab.open(person), lab.viewing(person).steps()), (vec![(2, area(70))], 5));
        assert_eq!(lab.go_to(person, 2), [(1, area(0)), (2, area(0))]);
    }
    assert_eq!(lab.viewing(ADA).remark(), None);
    lab.undo(ADA);
    lab.undo(bob);
    let said = |lab: &mut Lab| {
        Vec::from_iter(lab.texts(cleo).into_values().map(|(text, _)| text.unwrap().as_str().to_owned()))
    };
    assert_eq!(said(&mut lab), [secret(1), secret(2)]);
    lab.redo(ADA);
    assert_eq!(said(&mut lab), [secret(2)]);
}

#[test]
fn an_owner_can_give_back_a_history_that_was_withheld() {
    let mut lab = Lab::alone(1, false);
    lab.write(ADA, 1);
    lab.erase(ADA, 1);
    lab.invite();
    lab.write(ADA, 2);
    lab.give_history(ADA);
    let late = lab.invite();
    assert_eq!((lab.open(late), lab.viewing(late).steps(), lab.viewing(late).remark()), (vec![(2, area(0))], 3, None));
    assert_eq!(lab.go_to(late, 1), [(1, area(0))]);
}

#[test]
fn a_cropped_picture_reaches_a_newcomer_without_the_rest_until_its_author_undoes_that() {
    let mut lab = Lab::alone(1, false);
    let whole = lab.hang(ADA, 1);
    lab.crop(ADA, 1, 0);
    let bob = lab.invite();
    let trimmed = lab.files(bob).remove(0);
    assert_eq!([&whole, &trimmed].map(|file| lab.0.room(bob).has_blob(file)), [false, true]);
    lab.undo(ADA);
    lab.settle();
    assert!(lab.files(bob) == [whole.clone()] && lab.0.room(bob).has_blob(&whole));
    assert_eq!(lab.world(bob).resource::<Board>().get(ElementId(1)).unwrap().extras.crop, None);
}

#[test]
fn a_crop_of_a_file_that_has_been_trimmed_meanwhile_is_refused() {
    let mut lab = Lab::alone(1, false);
    let whole = lab.hang(ADA, 1);
    lab.crop(ADA, 1, 0);
    lab.invite();
    let crop = Crop::of(Rect::new(0.0, 0.0, 0.25, 1.0));
    for (file, result) in [(whole, Crop::WHOLE), (lab.files(ADA).remove(0), crop)] {
        let change = Assign { id: ElementId(1), properties: vec![Property::Crop(Some(crop))], continued: false };
        lab.propose(ADA, |drafts, room| drafts.edit(room, [CropPicture { file: file.id(), change }]));
        assert_eq!(lab.world(ADA).resource::<Board>().get(ElementId(1)).unwrap().extras.crop, Some(result));
    }
}

#[test]
fn a_newcomer_waits_for_a_cropped_file_that_nobody_has_until_it_arrives_or_is_deleted() {
    for arrives in [true, false] {
        let mut lab = Lab::alone(1, false);
        let bytes = encode_png(&image::RgbaImage::new(8, 8)).unwrap();
        let file = Lab::alone(2, false).0.room(ADA).add_blob(bytes.clone(), "png").unwrap();
        let add = AddPicture { id: ElementId(1), area: area(0), file: file.clone(), continued: false };
        lab.propose(ADA, |drafts, room| drafts.add_picture(room, add, 100));
        lab.crop(ADA, 1, 0);
        let bob = lab.0.join();
        lab.wait(|party| party.app(ADA).world().resource::<Notice>().text() == Some(FILE_MISSING));
        lab.0.run_for(Duration::from_secs(20));
        assert!(!lab.0.room(bob).is_caught_up());
        match arrives {
            true => _ = lab.0.room(ADA).add_blob(bytes, "png").unwrap(),
            false => lab.erase(ADA, 1),
        }
        lab.settle();
        assert_eq!((lab.files(bob).len(), lab.0.room(bob).has_blob(&file)), (usize::from(arrives), false));
    }
}

#[test]
fn a_withheld_picture_is_restored_from_this_device() {
    let mut lab = Lab::alone(1, false);
    let file = lab.hang(ADA, 1);
    lab.erase(ADA, 1);
    let bob = lab.invite();
    lab.restore(ADA, 1);
    lab.settle();
    assert!(lab.files(bob) == [file.clone()] && lab.0.room(bob).has_blob(&file));
}

#[test]
fn a_large_erasure_is_no_part_of_the_download_and_is_undone_as_one_step() {
    let sizes = [100, 1_000].map(|count| {
        let mut lab = Lab::alone(1, false);
        let drawn = Drawn::shape(ShapeKind::Ellipse, area(0), Look::plain([0; 3], 16), None).unwrap();
        lab.propose(ADA, |drafts, room| {
            (0..count).try_for_each(|id| drafts.add(room, ElementId(1 + id), &drawn, id > 0))
        });
        lab.settle();
        lab.propose(ADA, |drafts, room| drafts.erase(room, (100..=count).map(|id| (ElementId(id), None))));
        let bob = lab.invite();
        let size = lab.0.node(bob, |node| node.snapshot().unwrap().state.len());
        lab.undo(ADA);
        lab.settle();
        assert_eq!(lab.present(bob).len(), count as usize);
        size
    });
    assert!(sizes[1] < sizes[0] + 100, "{sizes:?}");
}

#[test]
fn a_board_that_is_saved_at_a_host_or_kept_by_a_witness_has_only_the_present() {
    for (is_saved, has_colleague) in [(true, false), (true, true), (false, false), (false, true)] {
        let mut lab = Lab::alone(1, is_saved);
        let colleague = has_colleague.then(|| lab.invite());
        (!is_saved).then(|| lab.0.join_as_witness());
        (1..=2).for_each(|id| lab.write(ADA, id));
        lab.0.run_for(Duration::from_secs(10));
        lab.erase(ADA, 1);
        let invitation = lab.invitation();
        colleague.into_iter().chain([ADA]).for_each(|person| lab.0.leave(person));
        let pupil = lab.admit(&invitation);
        lab.settle();
        assert_eq!(lab.has(pupil, [1, 2]), [false, true], "{is_saved} {has_colleague}");
        lab.0.restart(ADA);
        lab.settle();
        assert_eq!(lab.has(pupil, [1]), [false]);
        lab.undo(ADA);
        assert_eq!(lab.shown(pupil), [1, 2]);
    }
}

#[test]
fn a_witness_holds_a_newcomer_if_the_last_editor_has_vanished_right_after_erasing() {
    let mut lab = Lab::alone(1, false);
    lab.0.join_as_witness();
    lab.write(ADA, 1);
    lab.0.run_for(Duration::from_secs(10));
    lab.erase(ADA, 1);
    let invitation = lab.invitation();
    lab.0.kill(ADA);
    let pupil = lab.0.join_with(&invitation);
    lab.0.run_for(Duration::from_secs(30));
    assert!(!lab.0.room(pupil).is_caught_up());
    lab.0.restart(ADA);
    lab.settle();
    assert_eq!(lab.has(pupil, [1]), [false]);
}

#[test]
fn what_was_drawn_and_erased_apart_is_merged_without_reaching_a_newcomer() {
    // The newcomer's side has more work or less, and a cutoff or none.
    for (own_work, erases) in [(0, false), (0, true), (10, false), (10, true)] {
        let mut lab = Lab::alone(1, false);
        let bob = lab.invite();
        lab.isolate(bob);
        (1..=4).for_each(|id| lab.write(bob, id));
        lab.erase(bob, 1);
        (10..=10 + own_work).for_each(|id| lab.write(ADA, id));
        erases.then(|| lab.erase(ADA, 10));
        let pupil = lab.admit(&lab.invitation());
        lab.write(pupil, 30);
        lab.meet();
        lab.assert_no_copies();
        let all = Vec::from_iter((2..=4).chain(10 + u64::from(erases)..=10 + own_work).chain([30]));
        assert_eq!((lab.shown(pupil), lab.has(pupil, [1, 10])), (all, [false, !erases]), "{own_work} {erases}");
        lab.undo(bob);
        assert!(lab.shown(pupil).contains(&1));
    }
}

#[test]
fn offline_work_and_undo_are_merged_with_a_saved_board_whose_past_is_withheld() {
    let mut lab = Lab::alone(1, true);
    let bob = lab.invite();
    lab.write(ADA, 1);
    lab.write(bob, 2);
    lab.0.run_for(Duration::from_secs(10));
    lab.0.host().is_down = true;
    lab.erase(bob, 2);
    lab.0.leave(ADA);
    lab.undo(bob);
    (10..20).for_each(|id| lab.write(bob, id));
    lab.0.leave(bob);

    lab.0.host().is_down = false;
    lab.0.restart(ADA);
    lab.settle();
    lab.write(ADA, 3);
    lab.erase(ADA, 1);
    lab.0.leave(ADA);
    lab.0.restart(bob);
    lab.assert_no_copies();
    assert_eq!(lab.shown(bob), Vec::from_iter([2, 3].into_iter().chain(10..20)));
}
