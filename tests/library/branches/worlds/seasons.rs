//! Seasons of the farm: four friends in changing groups, with kills, wrong clocks, snapshots and two updates.
//!
//! `SEASON_SEEDS=1000` runs more of them, and `SEASON_SEEDS=41..42` a single one. `HOSTED_SEEDS` does that for saved rooms.

use super::evenings::Evenings;
use crate::{lab::ms, seeds::seeds};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, Guest, Party},
    prelude::*,
    raft::{Config, Moment},
    replicate::{CopyKept, GoOn},
};
use bevy_quorum_examples::farm::game::{self, Content, Farmer, PLOTS, Plot, Task};
use serde::{Deserialize, Serialize};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
    panic::catch_unwind,
    rc::Rc,
};

const EVENINGS: usize = 9;
const FRIENDS: [Guest; 4] = [Guest(0), Guest(1), Guest(2), Guest(3)];
const FRAME_MS: u64 = 250;

/// A task that took effect, with the dice that it got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Deed {
    author: NodeId,
    serial: u64,
    dice: u8,
}

/// The check's own record, which doesn't rely on the library's.
#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Done(Deed);

/// What an app has shown since the check last looked.
#[derive(Resource, Default)]
struct NewDeeds(Vec<Deed>);

#[derive(Resource, Clone, Default)]
struct CopiesReported(usize);

/// The first update makes houses dearer. The second also makes crops grow more slowly.
fn farm(app: &mut App, updates: u32) {
    let work = move |task: In<Decided<Task>>,
                     mut farmers: Shared<&mut Farmer>,
                     plots: Shared<&mut Plot>,
                     mut room: RoomCommands| {
        if let (Task::Build { .. }, Some((_, mut farmer))) =
            (*task.value, farmers.iter_mut().find(|(_, it)| it.node == task.author))
        {
            farmer.pay(4 * updates)?;
        }
        room.spawn(Done(Deed { author: task.author, serial: task.serial.0, dice: task.random().next_u64() as u8 }));
        game::work(task, farmers, plots, room)
    };
    app.replicate::<Farmer>().replicate::<Plot>().replicate::<Done>().add_command(game::greet).add_command(work);
    app.add_tick(ms(if updates == 2 { 1_500 } else { 1_000 }), game::grow);
    app.init_resource::<NewDeeds>().add_systems(
        Last,
        |shown: Query<&Done, Changed<Done>>, mut new: ResMut<NewDeeds>| {
            new.0.extend(shown.iter().map(|done| done.0));
        },
    );
    app.init_resource::<CopiesReported>()
        .add_observer(|_: On<CopyKept>, mut count: ResMut<CopiesReported>| count.0 += 1);
}

struct Season {
    party: Party,
    dice: DefaultHasher,
    updates: Rc<Cell<u32>>,
    /// Whether there is no update, and everybody keeps to their own plots.
    is_peaceful: bool,
    /// What each friend has seen accepted, and when first.
    seen: [BTreeMap<Deed, Moment>; 4],
    /// What each has seen in the five seconds before a kill, until it has run again. An update may change that.
    unsaved: [BTreeSet<Deed>; 4],
    /// Whether each has heard of a copy.
    is_told: [bool; 4],
    story: Vec<String>,
}

impl Season {
    /// Returns the number of deeds in the final world, and of those that are only in copies.
    fn play(seed: u64, rule: fn(Room) -> Room) -> [usize; 2] {
        let mut season = Self::begin(seed, rule);
        for evening in 1..=EVENINGS {
            season.spend_evening();
            season.party.players().into_iter().for_each(|player| season.stop(player));
            season.party.night();
            if !season.is_peaceful && [3, 6].contains(&evening) {
                season.update();
            }
        }
        FRIENDS.into_iter().for_each(|friend| season.start(friend));
        season.party.wait(8);
        let missing = season.check();
        if season.is_peaceful {
            assert_eq!(missing, 0, "work is missing although nothing conflicted");
            assert_eq!(FRIENDS.map(|friend| season.party.room(friend).copies().len()), [0; 4], "a needless copy");
        }
        [season.deeds(FRIENDS[0]).len(), missing]
    }

    fn begin(seed: u64, rule: fn(Room) -> Room) -> Self {
        let updates = Rc::new(Cell::new(0));
        let installed = updates.clone();
        let config = match seed % 3 {
            0 => Config::default(),
            1 => Config { mark_entries: 60, ..default() },
            _ => Config { mark_entries: 30, tail_bytes: 0, ..default() },
        };
        let mut party = Party::new(seed, move |app| farm(app, installed.get()))
            .over(Conditions { jitter: ms(15), loss_permille: seed % 5 * 4, ..Conditions::round_trip(ms(60)) })
            .rooms(rule)
            .config(config)
            .frame(ms(FRAME_MS))
            .without_restores();
        party.friends::<4>();
        party.night();
        let mut dice = DefaultHasher::new();
        dice.write_u64(seed);
        Self {
            party,
            dice,
            updates,
            is_peaceful: seed.is_multiple_of(2),
            seen: default(),
            unsaved: default(),
            is_told: default(),
            story: Vec::new(),
        }
    }

    fn below(&mut self, end: usize) -> usize {
        self.dice.write_u8(0);
        self.dice.finish() as usize % end
    }

    fn tell(&mut self, event: String) {
        let places =
            self.party.players().into_iter().map(|it| (it.0, self.party.branch(it) % 1_000, self.deeds(it).len()));
        let places = Vec::from_iter(places);
        self.story.push(format!("{:?}: {event}; players, branches and deeds: {places:?}", self.party.now()));
    }

    fn spend_evening(&mut self) {
        for _ in 0..1 + self.below(4) {
            let friend = FRIENDS[self.below(4)];
            let is_there = self.party.players().contains(&friend);
            if !is_there {
                self.start(friend);
            }
            match self.below(4) {
                0 if is_there => self.stop(friend),
                0 | 1 => {
                    self.tell(format!("{friend:?} is cut off"));
                    self.party.cut(&[friend]);
                }
                _ => self.party.network().heal(),
            }
            let frames = 2 + self.below(40);
            (0..frames).for_each(|_| self.farm_for_a_frame());
        }
        if self.below(6) == 0 && !self.party.players().is_empty() {
            self.check();
        }
    }

    fn start(&mut self, friend: Guest) {
        self.tell(format!("{friend:?} starts"));
        let speed = [100, 100, 80, 125][self.below(4)];
        self.party.set_clock_speed(speed);
        self.party.restart(friend);
    }

    fn stop(&mut self, friend: Guest) {
        self.look(friend);
        if self.below(3) == 0 {
            self.tell(format!("{friend:?} is killed"));
            let recent = self.seen[friend.0].iter().filter(|(_, at)| self.party.now() < **at + ms(5_000));
            self.unsaved[friend.0].extend(recent.map(|(deed, _)| *deed));
            self.party.kill(friend);
        } else {
            self.tell(format!("{friend:?} quits"));
            self.unsaved[friend.0].clear();
            self.party.quit(friend);
        }
    }

    fn update(&mut self) {
        self.tell("an update".into());
        self.updates.set(self.updates.get() + 1);
        for (seen, unsaved) in self.seen.iter_mut().zip(&self.unsaved) {
            seen.retain(|deed, _| !unsaved.contains(deed));
        }
    }

    fn farm_for_a_frame(&mut self) {
        for player in self.party.players() {
            self.look(player);
            if self.below(2) == 0 {
                let task = self.choose_task(player);
                self.party.room(player).propose(&task).unwrap();
            }
        }
        self.party.run_for(ms(FRAME_MS));
    }

    /// Many of the tasks are rejected, because they come too early or cost too much.
    fn choose_task(&mut self, player: Guest) -> Task {
        let is_shared = !self.is_peaceful && self.below(4) == 0;
        let row = if is_shared { self.below(4) } else { player.0 };
        let plot = (row + 4 * self.below(usize::from(PLOTS) / 4)) as u8;
        let (houses, crops): (Vec<_>, Vec<_>) =
            self.party.all::<Plot>(player).into_iter().partition(|(_, it)| matches!(it.content, Content::House { .. }));
        let crop = crops.iter().find(|(_, it)| usize::from(it.number) % 4 == row);
        match (self.below(8), crop) {
            (0..3, Some(&(crop, _))) => Task::Harvest { crop },
            (3, _) => Task::Build { plot },
            (4, _) if !houses.is_empty() => Task::AddFloor { house: houses[self.below(houses.len())].0 },
            (5, _) => Task::Dig,
            _ => Task::Plant { plot },
        }
    }

    fn deeds(&mut self, guest: Guest) -> Vec<Deed> {
        let world = self.party.world(guest);
        world.query::<&Done>().iter(world).map(|done| done.0).collect()
    }

    fn look(&mut self, player: Guest) {
        assert!(self.party.failure(player).is_none(), "{player:?} has failed: {:?}", self.party.failure(player));
        self.is_told[player.0] |= self.party.get::<CopiesReported>(player).0 > 0;
        for deed in std::mem::take(&mut self.party.world(player).resource_mut::<NewDeeds>().0) {
            self.seen[player.0].entry(deed).or_insert(self.party.now());
        }
    }

    /// Lets those who are there meet, and checks the promise. Returns the number of deeds that are only in copies.
    fn check(&mut self) -> usize {
        self.party.meet();
        self.tell("a check".into());
        self.party.agree(|world| world.query::<&Done>().iter(world).count());
        let mut in_copies = BTreeSet::new();
        for player in self.party.players() {
            self.look(player);
            let deeds = self.deeds(player);
            let present = BTreeSet::from_iter(deeds.iter().copied());
            assert_eq!(present.len(), deeds.len(), "a task counts twice");
            let mut missing = &BTreeSet::from_iter(self.seen[player.0].keys().copied()) - &present;
            assert!(missing.is_empty() || self.is_told[player.0], "{player:?} isn't told that it misses {missing:?}");
            in_copies.extend(missing.iter().copied());
            for position in 0..self.party.room(player).copies().len() {
                let reader = self.party.open_copy(player, position);
                self.deeds(reader).iter().for_each(|deed| _ = missing.remove(deed));
                self.party.kill(reader);
            }
            let lost = Vec::from_iter(missing.iter().map(|deed| (deed, self.seen[player.0][deed])));
            assert!(lost.is_empty(), "{player:?} has lost {lost:?}");
        }
        in_copies.len()
    }
}

impl Drop for Season {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{}\nSEASON_SEEDS={}..{}", self.story.join("\n"), self.party.seed(), self.party.seed() + 1);
        }
    }
}

#[test]
fn seasons_keep_the_promise() {
    play_all(seeds("SEASON_SEEDS", 6), without_host);
}

/// Two friends stop between a mark and its agreement, and only one has stored what a house cost. After an update, each
/// takes that snapshot alone before they meet.
#[test]
fn branches_with_different_snapshots_of_one_mark_end_equal() {
    play_all(413..414, without_host);
}

fn without_host(room: Room) -> Room {
    room.go_on(GoOn::after(ms(2_000)).even_offline())
}

/// Groups that are cut off from each other still reach the host.
#[test]
fn seasons_at_a_host_keep_it_too() {
    play_all(seeds("HOSTED_SEEDS", 2), Room::saved);
}

fn play_all(seeds: impl Iterator<Item = u64>, rule: fn(Room) -> Room) {
    let results = BTreeMap::from_iter(seeds.map(|seed| (seed, catch_unwind(|| Season::play(seed, rule)).ok())));
    let [deeds, in_copies] = [0, 1].map(|part| results.values().flatten().map(|counts| counts[part]).sum::<usize>());
    println!("{} seasons ended with {deeds} deeds, and with {in_copies} more in copies", results.len());
    let failed = Vec::from_iter(results.iter().filter(|(_, result)| result.is_none()).map(|(seed, _)| *seed));
    assert_eq!(failed, [0; 0], "these seeds have failed");
    assert!(deeds > 20 * results.len(), "the farmers have hardly worked");
}
