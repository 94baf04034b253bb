//! Seeded evenings on which people draw, erase, undo, part and invite. `NEWCOMER_SEEDS=100` tries more.

use super::*;
use bevy_quorum::saved::SaveStatus;
use bevy_quorum_test_support::seeds::seeds;

/// One seed's people, with what was gone before each of them joined.
struct Evening {
    lab: Lab,
    dice: blake3::OutputReader,
    numbers: u64,
    files: Vec<Blob>,
    has_host: bool,
    gone: BTreeMap<usize, (BTreeSet<String>, Vec<Blob>)>,
}

impl Evening {
    fn below(&mut self, end: usize) -> usize {
        let mut byte = [0];
        self.dice.fill(&mut byte);
        usize::from(byte[0]) % end
    }

    fn anybody(&mut self) -> Guest {
        let players = self.lab.0.players();
        players[self.below(players.len())]
    }

    fn edit(&mut self) {
        let person = self.anybody();
        let shown = Vec::from_iter(self.lab.texts(person));
        let chosen = shown.get(self.below(shown.len().max(1))).map(|(id, (text, _))| (*id, text.is_some()));
        self.numbers += 1;
        let board = self.lab.world(person).resource::<Board>();
        let is_page = |id| board.get(ElementId(id)).is_some_and(|it| it.drawn.sheet.is_some());
        let page = chosen.map(|(id, _)| id).filter(|id| is_page(*id));
        match (self.below(13), chosen) {
            (0..5, _) if let Some(page) = page => self.lab.delete_page(person, page),
            (10, _) => {
                self.files.push(self.lab.add_document(person, self.numbers));
                self.numbers += u64::from(PAGES);
            }
            (0 | 1, Some((id, _))) => self.lab.erase(person, id),
            (2 | 3, Some((id, true))) => self.lab.rewrite(person, id, self.numbers),
            (2 | 3, Some((id, false))) => self.lab.crop(person, id, self.numbers),
            (4, Some((id, _))) => self.lab.place(person, id, self.numbers as u16),
            (5..8, _) => self.lab.undo(person),
            (8, _) => self.lab.redo(person),
            (9, _) => self.files.push(self.lab.hang(person, self.numbers)),
            _ => self.lab.write(person, self.numbers),
        }
        self.forgive_what_is_shown();
    }

    /// An undo shows something again, and then everybody may have it.
    fn forgive_what_is_shown(&mut self) {
        for person in self.lab.0.players() {
            let (texts, files) = (self.lab.texts(person), self.lab.files(person));
            for (gone_texts, gone_files) in self.gone.values_mut() {
                texts.values().flat_map(|(text, _)| text).for_each(|text| _ = gone_texts.remove(text.as_str()));
                gone_files.retain(|file| !files.contains(file));
            }
        }
    }

    fn invite(&mut self, invitation: &Invitation) {
        let newcomer = self.lab.admit(invitation);
        let files = self.lab.files(newcomer);
        let board = self.lab.world(newcomer).resource::<Board>();
        let is_cropped = board.pictures().any(|(_, it)| it.extras.crop.is_some_and(|crop| crop != Crop::WHOLE));
        let mut documents = self.files.iter().filter(|file| file.kind() == DOCUMENT_KIND);
        let has_deleted_page =
            documents.any(|file| (1..PAGES.into()).contains(&files.iter().filter(|it| *it == file).count()));
        assert!(!(is_cropped || has_deleted_page) || self.lab.world(newcomer).resource::<Privacy>().gives_history);
        self.gone.insert(newcomer.0, ((0..=self.numbers).map(secret).collect(), self.files.clone()));
        self.forgive_what_is_shown();
    }

    fn may_invite(&self) -> bool {
        self.gone.len() < 4
    }

    fn draw_apart(&mut self) {
        let loner = self.anybody();
        self.lab.isolate(loner);
        (0..6).for_each(|_| self.edit());
        if self.may_invite() && self.below(2) == 0 {
            self.invite(&self.lab.invitation());
            (0..2).for_each(|_| self.edit());
        }
        self.lab.meet();
        self.forgive_what_is_shown();
    }

    fn invite_while_all_are_away(&mut self) {
        let (invitation, people) = (self.lab.invitation(), self.lab.0.players());
        self.lab.wait(|party| {
            let world = party.app(ADA).world_mut();
            world.query::<&SaveStatus>().iter(world).any(|it| *it == SaveStatus::Saved)
        });
        people.iter().for_each(|person| self.lab.0.leave(*person));
        self.invite(&invitation);
        self.edit();
        people.iter().for_each(|person| self.lab.0.restart(*person));
        self.lab.settle();
        self.forgive_what_is_shown();
    }

    /// Returns the board after each turn.
    fn play(&mut self, splits: bool) -> Vec<BTreeMap<u64, (Option<Content>, Area)>> {
        let turn = |turn| {
            match if turn == 10 { 0 } else { self.below(16) } {
                0 if self.may_invite() => {
                    self.invite(&self.lab.invitation());
                    self.lab.settle();
                }
                1 if splits && self.has_host && self.may_invite() => self.invite_while_all_are_away(),
                1 | 2 if splits && !self.gone.is_empty() => self.draw_apart(),
                // Simulated disks keep no files, so somebody else has to have them.
                3 if splits && !self.gone.is_empty() => {
                    let person = self.anybody();
                    self.lab.restart(person);
                }
                _ => self.edit(),
            }
            self.lab.texts(ADA)
        };
        (0..40).map(turn).collect()
    }
}

#[test]
fn nobody_has_what_was_gone_before_they_joined_and_undo_works_as_with_the_whole_history() {
    let mut secrets = 0;
    for seed in seeds("NEWCOMER_SEEDS", 4) {
        let [has_host, splits] = [seed & 1 != 0, seed & 2 != 0];
        let evening = || Evening {
            lab: Lab::alone(seed, has_host),
            dice: blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof(),
            numbers: 0,
            files: Vec::new(),
            has_host,
            gone: BTreeMap::new(),
        };
        let mut private = evening();
        let boards = private.play(splits);
        private.lab.0.run_for(Duration::from_secs(20));
        for (person, (texts, files)) in private.gone {
            let stored = private.lab.stored(Guest(person));
            assert_eq!(texts.iter().find(|text| stored.contains(*text)), None, "seed {seed}, person {person}");
            assert_eq!(files.iter().find(|file| private.lab.0.room(Guest(person)).has_blob(file)), None, "seed {seed}");
            secrets += texts.len();
        }
        // Which group's board stays depends on the timing.
        if !splits {
            let mut open = evening();
            open.lab.give_history(ADA);
            for (turn, (private, open)) in boards.iter().zip(open.play(false)).enumerate() {
                assert_eq!(*private, open, "seed {seed}, turn {turn}");
            }
        }
    }
    assert!(secrets > 0);
}
