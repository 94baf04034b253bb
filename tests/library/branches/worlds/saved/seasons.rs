//! Seasons of the farm whose players never overlap, with kills during uploads, crashes of the host, offline days and removals.
//!
//! `SAVED_SEEDS=1000` runs more of them, and `SAVED_SEEDS=41..42` a single one.

use super::visits::{Evenings, SaveStatus, Visits};
use crate::{lab::ms, seeds::seeds};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
};
use bevy_quorum_examples::farm::game::{self, Content, Farmer, Plot, Task};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
    panic::catch_unwind,
};

const EVENINGS: usize = 10;
const FRIENDS_MAX: usize = 5;
const OWNER: Guest = Guest(0);
const FRAME_MS: u64 = 200;

/// A task that took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Deed {
    author: NodeId,
    serial: u64,
}

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Done {
    deed: Deed,
    /// Whether it was decided a second time, in another world.
    is_carried: bool,
}

fn work(
    task: In<Decided<Task>>,
    farmers: Shared<&mut Farmer>,
    plots: Shared<&mut Plot>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    room.spawn(Done { deed: Deed { author: task.author, serial: task.serial.0 }, is_carried: task.is_carried() });
    game::work(task, farmers, plots, room)
}

fn farm(app: &mut App) {
    app.replicate::<Farmer>().replicate::<Plot>().replicate::<Done>();
    app.add_command(game::greet).add_command(work).add_tick(ms(1_000), game::grow);
}

struct Season {
    party: Party,
    dice: DefaultHasher,
    /// Whether there are no kills, crashes and offline days.
    is_calm: bool,
    link: Invitation,
    friends: Vec<(Guest, NodeId)>,
    removed: Option<NodeId>,
    /// What anybody has seen beside the word "saved".
    saved: BTreeSet<Deed>,
    story: Vec<String>,
}

impl Season {
    /// Returns the number of saved deeds, and of those that are only in the owner's copies.
    fn play(seed: u64) -> [usize; 2] {
        let config =
            [Config::default(), Config { mark_entries: 30, tail_bytes: 0, ..default() }][seed as usize % 2].clone();
        let mut party = Party::new(seed, farm).rooms(Room::saved).config(config).frame(ms(FRAME_MS)).without_restores();
        party.gather::<1>();
        let link = party.link(OWNER);
        let friends = vec![(OWNER, party.id(OWNER))];
        party.until(OWNER, SaveStatus::Saved);
        party.night();
        let mut dice = DefaultHasher::new();
        dice.write_u64(seed);
        let is_calm = seed.is_multiple_of(5);
        let mut season =
            Self { party, dice, is_calm, link, friends, removed: None, saved: default(), story: default() };
        (0..EVENINGS).for_each(|_| season.spend_evening());
        [season.saved.len(), season.check()]
    }

    fn below(&mut self, end: usize) -> usize {
        self.dice.write_u8(0);
        self.dice.finish() as usize % end
    }

    fn has_bad_luck(&mut self, one_in: usize) -> bool {
        !self.is_calm && self.below(one_in) == 0
    }

    fn spend_evening(&mut self) {
        self.party.host().is_down = self.has_bad_luck(4);
        if self.has_bad_luck(6) {
            self.party.host().writes_left = self.below(8);
        }
        let player = self.arrive();
        for _ in 0..8 + self.below(50) {
            self.farm_for_a_frame(player);
        }
        let is_killed = self.has_bad_luck(2);
        let is_down = self.party.host().is_down;
        let seen = format!("{} deeds, {:?}", self.look(player).len(), self.party.saving(player));
        self.story.push(format!("{player:?} sees {seen}; the host is down: {is_down}; killed: {is_killed}"));
        if is_killed {
            self.kill_during_upload(player);
        }
        self.party.night();
        self.party.host().is_down = false;
        self.party.host().writes_left = usize::MAX;
        self.party.sweep_host(ms(u64::MAX));
    }

    fn arrive(&mut self) -> Guest {
        let number = self.below(FRIENDS_MAX);
        if let Some(&(friend, _)) = self.friends.get(number) {
            self.party.restart(friend);
            return friend;
        }
        let newcomer = self.party.join_with(&self.link);
        self.friends.push((newcomer, self.party.id(newcomer)));
        newcomer
    }

    /// The player is gone before the answer to its next request, or to the one after that.
    fn kill_during_upload(&mut self, player: Guest) {
        let more = self.below(3);
        let requests = self.party.host().requests + more;
        self.party.run_until(ms(3_000), |party| party.host().requests >= requests);
        self.look(player);
        self.party.kill(player);
    }

    fn farm_for_a_frame(&mut self, player: Guest) {
        self.party.run_for(ms(FRAME_MS));
        self.look(player);
        if !self.party.room(player).is_caught_up() {
            return;
        }
        if player == OWNER {
            self.act_as_owner();
        }
        // Everybody keeps to their own plots.
        let plot = (player.0 + FRIENDS_MAX * self.below(9)) as u8;
        let is_own_crop =
            |it: &Plot| usize::from(it.number) % FRIENDS_MAX == player.0 && matches!(it.content, Content::Crop { .. });
        let crop = self.party.all::<Plot>(player).into_iter().find(|(_, it)| is_own_crop(it));
        let task = match (self.below(10), crop) {
            (0, Some((crop, _))) => Task::Harvest { crop },
            (0 | 1, _) => Task::Plant { plot },
            (2, _) => Task::Build { plot },
            (3, _) => Task::Dig,
            _ => return,
        };
        self.party.room(player).propose(&task).unwrap();
    }

    fn act_as_owner(&mut self) {
        self.link = self.party.link(OWNER);
        let number = 1 + self.below(80);
        if let Some(&(friend, id)) = self.friends.get(number).filter(|_| self.removed.is_none())
            && self.party.room(OWNER).remove(id).is_ok()
        {
            self.removed = Some(id);
            self.story.push(format!("{friend:?} is removed"));
            self.party.run_for(ms(FRAME_MS));
            self.link = self.party.link(OWNER);
        }
    }

    fn look(&mut self, player: Guest) -> BTreeSet<Deed> {
        assert!(self.party.failure(player).is_none(), "{player:?} has failed: {:?}", self.party.failure(player));
        let mut deeds = BTreeSet::new();
        for (_, Done { deed, is_carried }) in self.party.all(player) {
            assert!(deeds.insert(deed), "{deed:?} counts twice");
            assert!(!(is_carried && self.is_calm), "{deed:?} was decided twice");
        }
        if self.party.saving(player) == Some(SaveStatus::Saved) {
            self.saved.extend(&deeds);
        }
        deeds
    }

    /// No friend ever returns. The owner does only after a removal, which the host may not have heard of yet.
    fn check(&mut self) -> usize {
        let mut missing = self.saved.clone();
        let mut in_copies = BTreeSet::new();
        if self.removed.is_some() {
            self.party.come_back(OWNER);
            self.party.wait(45);
            self.link = self.party.link(OWNER);
            for position in 0..self.party.room(OWNER).copies().len() {
                let reader = self.party.open_copy(OWNER, position);
                in_copies.extend(self.look(reader));
                self.party.kill(reader);
            }
            self.party.quit(OWNER);
        }
        let stranger = self.party.visit(&self.link.clone());
        self.party.wait(15);
        missing = &missing - &self.look(stranger);
        assert!(missing.is_subset(&in_copies), "lost: {:?}", &missing - &in_copies);
        // An offline removal shuts out those who have used the old link since. Only their work may be missing from the world.
        let members = self.party.room(stranger).status().learners.clone();
        assert!(
            missing.iter().all(|deed| !self.is_calm && !members.contains(&deed.author)),
            "only in copies: {missing:?}"
        );
        missing.len()
    }
}

impl Drop for Season {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{:?}\n{}", self.friends, self.story.join("\n"));
            println!("SAVED_SEEDS={}..{}", self.party.seed(), self.party.seed() + 1);
        }
    }
}

#[test]
fn nothing_that_was_shown_as_saved_is_lost() {
    let results =
        BTreeMap::from_iter(seeds("SAVED_SEEDS", 10).map(|seed| (seed, catch_unwind(|| Season::play(seed)).ok())));
    let [deeds, in_copies] = [0, 1].map(|part| results.values().flatten().map(|counts| counts[part]).sum::<usize>());
    println!("{} seasons have saved {deeds} deeds, of which {in_copies} are in copies", results.len());
    let failed = Vec::from_iter(results.iter().filter(|(_, result)| result.is_none()).map(|(seed, _)| *seed));
    assert_eq!(failed, [0; 0], "these seeds have failed");
    assert!(deeds > 10 * results.len(), "hardly anything was saved");
}
