//! Seasons with sleeping laptops, a full or absent store, restored backups, a wrong clock at the host, and a removal.
//!
//! `BAD_DAY_SEEDS=500` runs more of them, and `BAD_DAY_SEEDS=41..42` a single one.

use super::visits::*;
use crate::seeds::seeds;
use bevy_quorum::raft::{Config, Moment};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
    panic::catch_unwind,
};

const EVENTS: usize = 40;
const FRAME_MS: u64 = 250;
const OWNER: usize = 0;
/// The owner may remove this member, who reaches only the host from then on.
const OUTCAST: usize = 3;
const VIEWER: usize = 4;
const DAY_SECONDS: i64 = 86_400;

type Files = BTreeMap<String, Bytes>;

struct Season {
    party: Party,
    dice: DefaultHasher,
    people: Vec<Person>,
    outcast_id: NodeId,
    /// Whether people reach only the host, and not each other.
    is_apart: bool,
    is_removed: bool,
    backups: Vec<Files>,
    /// The host's files, and since when they are these.
    files: Files,
    changed_at: Moment,
    /// When the host has last lost files.
    lost_at: Moment,
    /// Whether a member who knows of the removal has seen "saved" since then.
    is_guarded: bool,
    /// The plots that the outcast must never see, each with whether its builder knew of the removal.
    secrets: BTreeMap<u32, bool>,
    next_plot: u32,
    harvest: Harvest,
    story: Vec<String>,
}

struct Person {
    guest: Guest,
    is_online: bool,
    asleep_until: Moment,
    saved_since: Option<Moment>,
    /// The world for which a newcomer has confirmed "saved", since the host's files last changed.
    confirmed: Option<Sight>,
}

/// What a player sees. The loot and the gold depend on the order of the work.
#[derive(Clone, Debug, PartialEq)]
struct Sight {
    plots: Vec<u32>,
    loot: Vec<u64>,
    gold: u32,
    pictures: Vec<Blob>,
}

/// How often the promises were put to the test.
#[derive(Clone, Copy, Debug, Default)]
struct Harvest {
    newcomers: usize,
    secrets: usize,
}

fn sight(party: &mut Party, guest: Guest) -> Sight {
    let Valley { loot, gold, .. } = party.valley(guest);
    let pictures = party.all::<Blob>(guest).into_iter().map(|(_, picture)| picture).collect();
    Sight { plots: party.plots(guest), loot, gold, pictures }
}

fn new_party(seed: u64) -> Party {
    let config = if seed.is_multiple_of(2) { Config::default() } else { compacting() };
    Party::new(seed, valley).rooms(Room::saved).config(config).frame(ms(FRAME_MS)).without_restores()
}

impl Season {
    fn play(seed: u64) -> Harvest {
        let mut party = new_party(seed);
        let mut guests = party.friends::<VIEWER>().to_vec();
        let outcast_id = party.id(guests[OUTCAST]);
        let link = party.link(guests[OWNER]);
        guests.push(party.visit(&link.with_permission(Permission::Viewer).unwrap()));
        party.night();
        let person =
            |guest| Person { guest, is_online: false, asleep_until: Moment::ZERO, saved_since: None, confirmed: None };
        let mut dice = DefaultHasher::new();
        dice.write_u64(seed);
        let files = party.host().files.clone();
        let mut season = Self {
            party,
            dice,
            people: guests.into_iter().map(person).collect(),
            outcast_id,
            is_apart: !seed.is_multiple_of(3),
            is_removed: false,
            backups: vec![files.clone()],
            files,
            changed_at: Moment::ZERO,
            lost_at: Moment::ZERO,
            is_guarded: false,
            secrets: BTreeMap::new(),
            next_plot: 0,
            harvest: Harvest::default(),
            story: Vec::new(),
        };
        for _ in 0..EVENTS {
            season.happen();
            let seconds = [1, 2, 4, 14][season.below(4)];
            season.pass(seconds);
        }
        season.end();
        season.harvest
    }

    fn below(&mut self, end: usize) -> usize {
        self.dice.write_u8(0);
        self.dice.finish() as usize % end
    }

    fn tell(&mut self, event: impl std::fmt::Display) {
        self.story.push(format!("{:.1} s: {event}", (self.party.now() - Moment::ZERO).as_secs_f64() % 86_400.0));
    }

    fn happen(&mut self) {
        let who = self.below(self.people.len());
        match self.below(20) {
            0..=10 => self.let_person_act(who),
            11 | 12 => self.remove_outcast(),
            13 => self.backups.push(self.party.host().files.clone()),
            14 | 15 => self.restore(),
            16 => self.break_storage(),
            17 => self.set_wrong_clock(),
            18 => {
                self.is_apart = !self.is_apart;
                self.tell(format!("people are apart: {}", self.is_apart));
                self.connect();
            }
            _ => self.repair_host(),
        }
    }

    fn is_awake(&self, who: usize) -> bool {
        self.people[who].is_online && self.people[who].asleep_until < self.party.now()
    }

    fn let_person_act(&mut self, who: usize) {
        let guest = self.people[who].guest;
        if !self.people[who].is_online {
            self.start(who);
            self.pass(3);
        }
        match self.below(10) {
            _ if !self.is_awake(who) => {}
            0 => self.stop(who, true),
            1 | 2 => self.stop(who, false),
            3 | 4 => {
                let duration = ms(5_000 + 1_000 * self.below(40) as u64);
                self.tell(format!("{who} sleeps for {duration:?}"));
                self.party.sleep(guest, duration);
                self.people[who].asleep_until = self.party.now() + duration;
            }
            _ => self.work(who),
        }
    }

    fn start(&mut self, who: usize) {
        self.tell(format!("{who} starts"));
        self.party.restart(self.people[who].guest);
        self.people[who].is_online = true;
        self.connect();
    }

    fn stop(&mut self, who: usize, is_killed: bool) {
        self.tell(format!("{who} stops; killed: {is_killed}"));
        let guest = self.people[who].guest;
        if is_killed {
            self.party.kill(guest)
        } else {
            self.party.quit(guest)
        }
        self.people[who].is_online = false;
    }

    fn connect(&mut self) {
        self.party.network().heal();
        for who in (0..self.people.len()).filter(|who| self.is_apart || (self.is_removed && *who == OUTCAST)) {
            self.party.isolate(self.people[who].guest);
        }
    }

    fn is_informed(&mut self, who: usize) -> bool {
        self.party.room(self.people[who].guest).invitation().is_some_and(|link| link.epoch > 0)
    }

    fn work(&mut self, who: usize) {
        let guest = self.people[who].guest;
        if who == VIEWER || self.party.failure(guest).is_some() || !self.party.room(guest).is_caught_up() {
            return;
        }
        let plot = self.next_plot;
        self.next_plot += 1;
        if self.is_guarded && who != OUTCAST {
            let is_informed = self.is_informed(who);
            self.secrets.insert(plot, is_informed);
        }
        let more = match self.below(4) {
            0 => Do::Hang(self.party.room(guest).add_blob(noise(500 + plot as usize), "png").unwrap()),
            1 => Do::Earn(plot),
            _ => Do::Dig,
        };
        self.tell(format!("{who} builds {plot}"));
        [Do::Build(plot), more].iter().for_each(|command| _ = self.party.room(guest).propose(command).unwrap());
    }

    fn remove_outcast(&mut self) {
        if !self.people[OWNER].is_online {
            self.start(OWNER);
            self.pass(5);
        }
        if !self.is_removed
            && self.is_awake(OWNER)
            && self.party.room(self.people[OWNER].guest).remove(self.outcast_id).is_ok()
        {
            self.tell("the outcast is removed");
            self.is_removed = true;
            self.connect();
        }
    }

    /// Restores some backups, or half of their files, beside the present files or onto an empty disk.
    fn restore(&mut self) {
        self.party.host().is_down = true;
        self.pass(4);
        let mut files = if self.below(2) == 0 { Files::new() } else { self.party.host().files.clone() };
        for backup in self.backups.clone() {
            match self.below(3) {
                0 => files.extend(backup),
                1 => files.extend(backup.into_iter().filter(|_| self.below(2) == 0)),
                _ => {}
            }
        }
        self.tell(format!(
            "a restore leaves {:?}",
            Vec::from_iter(files.keys().map(|path| [&path[..3], &path[64..78]].concat()))
        ));
        self.party.host().files = files;
        self.party.host().is_down = false;
        self.note_loss();
    }

    fn break_storage(&mut self) {
        let is_full = self.below(2) == 0;
        self.tell(if is_full { "the disk is full" } else { "the store is absent" });
        self.party.host().is_full = is_full;
        self.party.host().has_no_storage = !is_full;
        let seconds = 1 + self.below(10) as u64;
        self.pass(seconds);
        // Otherwise, the trouble lasts until the next repair.
        if self.below(3) > 0 {
            self.repair_host();
        }
    }

    /// A real host deletes rooms only after a period of grace. This is the worst case, in which the clock is wrong for longer.
    fn set_wrong_clock(&mut self) {
        let days = [-400, 1, 400][self.below(3)];
        self.tell(format!("the host's clock is wrong by {days} days"));
        self.party.host().clock_error_seconds = days * DAY_SECONDS;
        self.party.sweep_host(ms(180 * 1_000 * DAY_SECONDS as u64));
        if days > 180 {
            self.note_loss();
        }
    }

    fn repair_host(&mut self) {
        self.tell("the host works");
        let mut host = self.party.host();
        host.is_full = false;
        host.has_no_storage = false;
        host.clock_error_seconds = 0;
    }

    /// Until the next lock, a member who doesn't know of the removal can upload its work for the outcast.
    fn note_loss(&mut self) {
        self.lost_at = self.party.now();
        self.is_guarded = false;
        self.secrets.retain(|_, is_informed| *is_informed);
    }

    fn pass(&mut self, seconds: u64) {
        for _ in 0..seconds * 1_000 / FRAME_MS {
            self.party.run_for(ms(FRAME_MS));
            if self.party.host().files != self.files {
                self.files = self.party.host().files.clone();
                self.changed_at = self.party.now();
                self.people.iter_mut().for_each(|person| person.confirmed = None);
            }
            (0..self.people.len()).for_each(|who| self.look(who));
        }
    }

    fn look(&mut self, who: usize) {
        let guest = self.people[who].guest;
        let now = self.party.now();
        if who == OUTCAST && self.people[who].is_online {
            let read =
                Vec::from_iter(self.party.plots(guest).into_iter().filter(|plot| self.secrets.contains_key(plot)));
            assert_eq!(read, [0; 0], "the outcast has read these");
            self.harvest.secrets = self.harvest.secrets.max(self.secrets.len());
        }
        let is_saved = self.is_awake(who) && self.party.saving(guest) == Some(SaveStatus::Saved);
        let saved_since = &mut self.people[who].saved_since;
        *saved_since = is_saved.then(|| saved_since.unwrap_or(now));
        let Some(since) = *saved_since else { return };
        // A room that was online during a loss needs a moment to notice it.
        self.is_guarded |= who != VIEWER && self.is_informed(who) && now >= self.lost_at + ms(6_000);
        // It also needs a moment to notice what others have just saved.
        if now >= since.max(self.lost_at) + ms(10_000) && now >= self.changed_at + ms(4_000) {
            let own = sight(&mut self.party, guest);
            if self.people[who].confirmed.as_ref() != Some(&own) {
                self.compare_with_newcomer(who, own);
            }
        }
    }

    /// The newcomer gets a host of its own with the same files, so that it changes nothing here.
    fn compare_with_newcomer(&mut self, who: usize, own: Sight) {
        let link = self.party.link(self.people[who].guest);
        let mut elsewhere = new_party(self.party.seed() + 1_000_000);
        elsewhere.host().files = self.files.clone();
        let newcomer = elsewhere.join_with(&link);
        let is_settled = |party: &mut Party| {
            party.room(newcomer).is_caught_up()
                && !matches!(
                    party.saving(newcomer),
                    Some(SaveStatus::Saving | SaveStatus::Checking | SaveStatus::Loading { .. })
                )
        };
        elsewhere.run_until(ms(40_000), is_settled);
        let status = elsewhere.saving(newcomer);
        assert_eq!(sight(&mut elsewhere, newcomer), own, "a newcomer ({status:?}) and {who} differ");
        assert!(own.pictures.iter().all(|picture| elsewhere.gets(newcomer, picture)), "{who} has more pictures");
        self.harvest.newcomers += 1;
        self.people[who].confirmed = Some(own);
    }

    /// A party's disks keep no blobs, so a picture is gone if the host loses it while its author is away. The status says so.
    fn delete_lost_pictures(&mut self) {
        let owner = self.people[OWNER].guest;
        if self.party.saving(owner) == Some(SaveStatus::Failed(SavingError::MissingBlobs)) {
            for (id, picture) in self.party.all::<Blob>(owner) {
                if !self.party.room(owner).has_blob(&picture) {
                    self.party.room(owner).propose(&Do::Sell(id)).unwrap();
                }
            }
        }
    }

    /// Whatever has happened, the members save one world in the end.
    fn end(&mut self) {
        self.repair_host();
        self.is_apart = false;
        Vec::from_iter((0..self.people.len()).filter(|who| !self.people[*who].is_online))
            .into_iter()
            .for_each(|who| self.start(who));
        self.connect();
        let has_settled = |season: &Self| {
            season.people[..OUTCAST].iter().all(|person| person.confirmed.is_some() && person.saved_since.is_some())
        };
        for _ in 0..24 {
            self.pass(5);
            self.delete_lost_pictures();
            if has_settled(self) && self.people.iter().all(|person| person.asleep_until < self.party.now()) {
                return;
            }
        }
        let statuses = Vec::from_iter(self.people.iter().map(|person| self.party.saving(person.guest)));
        panic!("the members don't settle: {statuses:?}");
    }
}

impl Drop for Season {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.tell(format!(
                "the host has {:?}",
                Vec::from_iter(self.files.keys().map(|path| [&path[..3], &path[64..78]].concat()))
            ));
            println!("{}\nBAD_DAY_SEEDS={}..{}", self.story.join("\n"), self.party.seed(), self.party.seed() + 1);
        }
    }
}

#[test]
fn a_newcomer_gets_the_world_that_is_shown_as_saved_and_a_removed_member_reads_nothing_new() {
    let results =
        BTreeMap::from_iter(seeds("BAD_DAY_SEEDS", 6).map(|seed| (seed, catch_unwind(|| Season::play(seed)).ok())));
    let newcomers: usize = results.values().flatten().map(|harvest| harvest.newcomers).sum();
    let secrets: usize = results.values().flatten().map(|harvest| harvest.secrets).sum();
    println!("{} seasons have had {newcomers} newcomers, and kept {secrets} houses from the outcast", results.len());
    let failed = BTreeSet::from_iter(results.iter().filter(|(_, result)| result.is_none()).map(|(seed, _)| *seed));
    assert_eq!(failed, BTreeSet::new(), "these seeds have failed");
    assert!(newcomers >= 3 * results.len(), "hardly anything was shown as saved");
}
