//! Rooms with splits, crashes in the middle of a move, compaction, removals and twins.
//!
//! `BRANCH_SEEDS=3000` runs more of them, and `BRANCH_SEEDS=41..42` a single one.

use crate::{lab::*, seeds::seeds};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
    panic::catch_unwind,
};

const GUESTS_MAX: usize = 6;
/// A number is its writer's, times this, plus a count.
const WRITER: u32 = 10_000;

struct Run {
    lab: Lab,
    dice: DefaultHasher,
    guests: Vec<Guest>,
    count: u32,
    /// What each guest has stored as its author, or has seen decided.
    known: BTreeMap<Guest, BTreeSet<u32>>,
    removed: Option<NodeId>,
    twins: Vec<Guest>,
    /// The id that the twins had in common.
    copied: Option<NodeId>,
    crashed: Vec<Guest>,
}

impl Run {
    fn play(seed: u64, mutant: Option<BranchMutant>) {
        let config = if seed.is_multiple_of(3) { Config::default() } else { compacting() };
        let mut lab = Lab::with(seed, config, move |room| room.go_on(board()).branch_mutant(mutant));
        let (guests, mut dice) = (lab.gather::<4>().into(), DefaultHasher::new());
        dice.write_u64(seed);
        lab.set_conditions(Conditions {
            jitter: ms(30),
            loss_permille: seed % 4 * 10,
            ..Conditions::round_trip(ms(60))
        });
        let (count, known, removed, twins, copied, crashed) = Default::default();
        let mut run = Self { lab, dice, guests, count, known, removed, twins, copied, crashed };
        run.split();
        run.write_for(6_000);
        run.lab.network().heal();
        for _ in 0..8 {
            let time = 200 + run.below(4_000);
            run.write_for(time);
            run.disturb();
        }
        run.finish();
    }

    fn below(&mut self, bound: usize) -> usize {
        self.dice.write_u8(0);
        self.dice.finish() as usize % bound
    }

    fn write_for(&mut self, milliseconds: usize) {
        for _ in 0..milliseconds / 200 {
            for player in self.lab.players() {
                self.count += 1;
                let number = player.0 as u32 * WRITER + self.count;
                let has_written = self.below(4) == 0 && self.lab.room(player).propose(&Do::Write(number)).is_ok();
                let shown = self.lab.numbers(player);
                assert_eq!(BTreeSet::from_iter(&shown).len(), shown.len(), "{player:?} has a number twice");
                self.known.entry(player).or_default().extend(shown.into_iter().chain(has_written.then_some(number)));
            }
            (0..10).for_each(|_| self.lab.step());
        }
    }

    fn split(&mut self) {
        let players = self.lab.players();
        let choice = 1 + self.below(((1 << players.len()) - 2).max(1));
        let group = Vec::from_iter((0..players.len()).filter(|bit| choice >> bit & 1 == 1).map(|bit| players[bit]));
        self.lab.referee.history.push(format!("cut off {group:?}"));
        self.lab.cut(&group);
    }

    fn disturb(&mut self) {
        let players = self.lab.players();
        let (player, action) = (players[self.below(players.len())], self.below(12));
        let absent = self.guests.iter().copied().find(|guest| !players.contains(guest));
        let (has_space, owner) = (self.guests.len() < GUESTS_MAX, self.guests[0]);
        let event = format!("{:?}: action {action} for {player:?}", self.lab.now());
        self.lab.referee.history.push(event);
        match (action, absent) {
            (0..=2, _) => self.split(),
            (3, _) if players.len() > 2 => self.lab.kill(player),
            (4, _) if players.len() > 2 => self.lab.leave(player),
            (5, Some(absent)) => self.lab.restart(absent),
            (6, _) if has_space => self.guests.push(self.lab.invite(player)),
            (7, _) if has_space && self.twins.is_empty() => {
                let backup = self.lab.disk(player).backup();
                self.guests.push(self.lab.resume(backup));
                self.copied = Some(self.lab.id(player));
                self.twins = vec![player, self.guests[self.guests.len() - 1]];
                if self.below(2) == 0 {
                    self.lab.cut(&self.guests[self.guests.len() - 1..]);
                }
            }
            (8, _)
                if self.removed.is_none() && players.contains(&owner) && self.lab.id(player) != self.lab.id(owner) =>
            {
                self.removed = Some(self.lab.id(player)).filter(|id| self.lab.room(owner).remove(*id).is_ok());
                self.lab.step();
            }
            (9 | 10, _) => self.crash_while_moving(),
            _ => self.lab.network().heal(),
        }
    }

    /// Heals the network, and kills the first player that leaves its branch, after a few more writes.
    fn crash_while_moving(&mut self) {
        let is_moving = |lab: &Lab, player: &Guest| lab.is_moving(*player);
        let players = Vec::from_iter(self.lab.players().into_iter().filter(|player| !is_moving(&self.lab, player)));
        self.lab.network().heal();
        let mover = (0..150).find_map(|_| {
            self.lab.step();
            players.iter().copied().find(|player| is_moving(&self.lab, player))
        });
        let Some(mover) = mover else { return };
        (0..self.below(30)).for_each(|_| self.lab.step());
        self.lab.disk(mover).hold();
        (0..self.below(10)).for_each(|_| self.lab.step());
        let writes = self.below(3);
        self.lab.disk(mover).complete(writes);
        self.lab.kill(mover);
        self.lab.disk(mover).release();
        self.lab.restart(mover);
        self.crashed.push(mover);
        self.lab.referee.history.push(format!("{mover:?} crashes"));
        if self.below(2) == 0 {
            self.lab.cut(&[mover]);
        }
    }

    /// Brings back everybody but one.
    fn finish(&mut self) {
        let (lab, gone) = (&mut self.lab, self.guests[1]);
        let running = lab.players();
        self.guests.iter().filter(|it| !running.contains(it) && **it != gone).for_each(|guest| lab.restart(*guest));
        lab.network().heal();
        lab.wait(15);
        for player in lab.players() {
            // A removal also shuts out those who have joined another branch with the old link, and
            // newcomers who have never stored whom they can trust.
            let is_blank = lab.node(player, |node| node.last() == LogIndex(0)) && !self.crashed.contains(&player);
            if self.removed.is_some() && (is_blank || lab.permission(self.guests[0], lab.id(player)).is_none()) {
                lab.assert_knows_it_is_outside(player);
                lab.kill(player);
            }
        }
        if lab.referee.meetings == 0 {
            self.lab.invite(self.guests[0]);
            self.write_for(3_000);
            self.split();
            self.write_for(6_000);
        }
        let numbers = self.lab.meet();
        self.check(&numbers);
    }

    fn check(&mut self, numbers: &[u32]) {
        let (lab, decided) = (&mut self.lab, BTreeSet::from_iter(numbers.iter().copied()));
        assert!(lab.referee.meetings > 0, "no branches have met");
        assert_eq!(decided.len(), numbers.len(), "a number counts twice");
        assert!(
            self.removed.is_none_or(|removed| lab.permission(self.guests[0], removed).is_none()),
            "a removal lapses"
        );
        for writer in 0..=GUESTS_MAX as u32 {
            let own = Vec::from_iter(numbers.iter().filter(|number| *number / WRITER == writer));
            assert!(own.is_sorted(), "out of order: {own:?}");
        }
        let (players, branch) = (lab.players(), lab.branch(self.guests[0]));
        // What a removed member's twin wrote under that member's id is refused.
        let has_removed_twin = self.removed.is_some() && self.removed == self.copied;
        let may_be_refused = |number: &&u32| has_removed_twin && self.twins.contains(&writer_of(**number));
        for &player in &players {
            let lost = self.known.entry(player).or_default().difference(&decided);
            let lost = Vec::from_iter(lost.filter(|number| !may_be_refused(number)));
            assert!(!lost.iter().any(|number| players.contains(&writer_of(**number))), "{player:?} misses {lost:?}");
            if !lost.is_empty() {
                let kept = lab.numbers_in_copies(player);
                assert!(
                    lost.iter().all(|number| kept.contains(number)),
                    "{player:?} has lost {lost:?}, but kept {kept:?}"
                );
            }
            assert!(self.twins.contains(&player) || lab.told(player).former_ids.is_empty(), "{player:?} has no twin");
            assert!(lab.failure(player).is_none() && !lab.told(player).has_diverged, "{player:?} is broken");
        }
        lab.wait(4);
        assert!(players.iter().all(|player| lab.branch(*player) == branch), "the room doesn't come to rest");
    }
}

fn writer_of(number: u32) -> Guest {
    Guest((number / WRITER) as usize)
}

impl Drop for Run {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("BRANCH_SEEDS={}..{}", self.lab.seed(), self.lab.seed() + 1);
        }
    }
}

#[test]
fn split_rooms_come_together_and_decide_each_command_once() {
    let seeds = seeds("BRANCH_SEEDS", 10);
    let failed = Vec::from_iter(seeds.filter(|seed| catch_unwind(|| Run::play(*seed, None)).is_err()));
    assert_eq!(failed, [0; 0], "these seeds have failed");
}

/// The newcomer proposes it before it knows the room's rule, and moves before it can carry its whole world.
#[test]
fn a_newcomers_first_command_is_not_overtaken_by_its_later_ones() {
    Run::play(187, None);
}

#[test]
fn seeds_catch_deliberate_bugs() {
    for mutant in [BranchMutant::CountTwice, BranchMutant::ForgetLedger, BranchMutant::WelcomeAsVoter] {
        assert!(
            (0..20).any(|seed| catch_unwind(|| Run::play(seed, Some(mutant))).is_err()),
            "{mutant:?} goes unnoticed"
        );
    }
}
