//! Players whose programs send any consensus message at any time, over authenticated sessions and in virtual time.
//!
//! `FORGERY_SEEDS` sets the number of rooms for a longer run.

use crate::number_board::{Draw, Outcomes, board, numbers, record_outcomes};
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
    storage::MemoryDisk,
};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const MILLISECOND: Duration = Duration::from_millis(1);
/// The number of rooms in a normal run.
const SEEDS: u64 = 4;
/// How long the forger is active.
const ROUNDS: u32 = 150;
/// No room needs more elections than this, even if members crash all the time.
const TERM_MAX: Term = Term(1_000);

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("FORGERY_SEEDS").map_or(SEEDS, |seeds| seeds.parse().unwrap())
}

/// A room with three honest players, and one whose program does anything that its invitation permits.
struct Trial {
    party: Party,
    honest: [Guest; 3],
    forger: Guest,
    random: u64,
    drawn: u32,
}

impl Trial {
    fn new(seed: u64, permission: Permission) -> Self {
        let conditions = Conditions { delay: MILLISECOND * 20, jitter: MILLISECOND * 20, ..Conditions::default() };
        let game = |app: &mut bevy_app::App| {
            board(app);
            record_outcomes(app);
        };
        let mut party = Party::new(seed, game).over(conditions);
        let host = party.open();
        party.run_for(SECOND);
        let honest = [host, party.join(), party.join()];
        let all_vote = |party: &mut Party| party.room(host).status().voters.len() == 3;
        assert!(party.run_until(SECOND * 20, all_vote), "seed {seed}");
        let invitation = party.room(host).invitation().unwrap().clone().with_permission(permission).unwrap();
        let forger = party.join_with(&invitation);
        party.run_for(SECOND * 3);
        Self { party, honest, forger, random: seed, drawn: 0 }
    }

    fn below(&mut self, sides: u64) -> u64 {
        self.random = self.random.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(0x1405_7b7e_f767_814f);
        (self.random >> 33) % sides
    }

    /// Lets the forger send many messages while the others play, crash and return.
    fn run(&mut self) {
        for _ in 0..ROUNDS {
            for _ in 0..self.below(8) {
                let to = self.honest[self.below(3) as usize];
                self.party.forge(self.forger, to);
            }
            let player = self.honest[self.below(3) as usize];
            match self.below(40) {
                0 => {
                    self.party.kill(player);
                    self.party.restart(player);
                }
                1..=20 if self.party.room(player).propose(&Draw(self.drawn)).is_ok() => self.drawn += 1,
                _ => {}
            }
            self.party.run_for(MILLISECOND * 100);
        }
    }
}

#[test]
fn a_viewer_that_sends_anything_disturbs_nobody() {
    for seed in seeds() {
        let mut trial = Trial::new(seed, Permission::Viewer);
        trial.run();
        let Trial { mut party, honest, drawn, .. } = trial;
        let has_all = |party: &mut Party| honest.iter().all(|guest| numbers(party, *guest).len() == drawn as usize);
        assert!(party.run_until(SECOND * 30, has_all), "seed {seed}: a command of {drawn} is missing");
        let expected = numbers(&mut party, honest[0]);
        let mut each_once = expected.clone();
        each_once.sort_unstable();
        assert!(each_once.into_iter().eq(0..drawn), "seed {seed}");
        for guest in honest {
            assert_eq!(numbers(&mut party, guest), expected, "seed {seed}");
            let Outcomes(outcomes) = party.app(guest).world().resource();
            let are_committed = outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed(_)));
            assert!(are_committed, "seed {seed}: {outcomes:?}");
            let status = party.room(guest).status();
            assert_eq!((status.voters.len(), status.term < TERM_MAX), (3, true), "seed {seed}: {status:?}");
        }
    }
}

#[test]
fn after_a_faulty_editor_everybody_can_continue_alone() {
    for seed in seeds() {
        let mut trial = Trial::new(seed, Permission::Editor);
        trial.run();
        let Trial { mut party, honest, forger, .. } = trial;
        party.kill(forger);
        for guest in honest {
            let before = numbers(&mut party, guest);
            party.continue_as_new(guest, MemoryDisk::new()).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
            party.run_for(SECOND * 2);
            party.room(guest).propose(&Draw(u32::MAX)).unwrap();
            party.run_for(SECOND);
            let after = numbers(&mut party, guest);
            assert!(after.starts_with(&before) && after.last() == Some(&u32::MAX), "seed {seed}: {before:?} {after:?}");
        }
    }
}
