//! Injects faults on a seeded schedule. Every kind of fault happens once before any happens twice.

use crate::{
    clients::Clients,
    network::{Host, Losses},
    party::Party,
};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// A seeded random number generator (SplitMix64).
pub struct Dice(u64);

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a number below `limit`.
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % limit
    }

    fn one_of<T: Copy>(&mut self, items: &[T]) -> Option<T> {
        let index = self.below(items.len().max(1) as u64);
        items.get(usize::try_from(index).unwrap()).copied()
    }

    fn millis(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_millis(from + self.below(to - from))
    }
}

/// The time until the next attempt if no peer is suitable for a fault.
const RETRY: Duration = Duration::from_millis(200);

/// Killed processes restart from their stores after a while. All other faults also end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    LeaderKilled,
    FollowerKilled,
    AllKilled,
    LeaderSuspended,
    FollowerSuspended,
    LeaderIsolated,
    FollowerIsolated,
    /// Two peers can't reach each other.
    PairCut,
    /// One peer can't reach another, but the other can reach it.
    OneWayCut,
    /// All packets from one peer are lost, but it still receives those from the other peers.
    Mute,
    /// Some packets are lost everywhere.
    Lossy,
    RendezvousKilled,
}

use Kind::*;

const KINDS: [Kind; 12] = [
    LeaderKilled,
    FollowerKilled,
    AllKilled,
    LeaderSuspended,
    FollowerSuspended,
    LeaderIsolated,
    FollowerIsolated,
    PairCut,
    OneWayCut,
    Mute,
    Lossy,
    RendezvousKilled,
];

/// An active fault.
enum Fault {
    Killed(usize),
    Suspended(usize),
    Cut(Vec<(Host, Host)>),
    Lossy(u32),
    RendezvousKilled,
}

pub struct Faults {
    dice: Dice,
    /// The kinds that still have to happen before any kind repeats.
    deck: Vec<Kind>,
    due: Instant,
    /// The active faults and when each ends.
    present: Vec<(Instant, Fault)>,
    /// How often each kind has happened.
    counts: BTreeMap<Kind, u32>,
}

impl Faults {
    pub fn new(seed: u64) -> Self {
        let due = Instant::now();
        Self { dice: Dice::new(!seed), deck: Vec::new(), due, present: Vec::new(), counts: BTreeMap::new() }
    }

    /// Starts and ends the faults that are due. Returns when to call this again.
    pub fn update(&mut self, party: &mut Party, clients: &mut Clients) -> Instant {
        let now = Instant::now();
        self.end(party, clients, |until| until <= now);
        if self.due <= now {
            let kind = self.draw();
            self.due = match self.inject(kind, party, clients) {
                Some(()) => now + self.dice.millis(700, 2_500),
                None => now + RETRY,
            };
        }
        self.present.iter().map(|(until, _)| *until).min().unwrap_or(self.due).min(self.due)
    }

    /// Returns whether every kind has happened at least this often.
    pub fn have_all_happened(&self, times: u32) -> bool {
        KINDS.iter().all(|kind| self.counts.get(kind).is_some_and(|count| *count >= times))
    }

    /// How often each kind has happened.
    pub fn counts(&self) -> &BTreeMap<Kind, u32> {
        &self.counts
    }

    pub fn end_all(&mut self, party: &mut Party, clients: &mut Clients) {
        self.end(party, clients, |_| true);
    }

    fn draw(&mut self) -> Kind {
        if self.deck.is_empty() {
            self.deck.extend(KINDS);
        }
        self.dice.one_of(&self.deck).expect("the deck was just refilled")
    }

    /// Returns `None` if no peer is currently suitable. Then the kind stays in the deck.
    fn inject(&mut self, kind: Kind, party: &mut Party, clients: &mut Clients) -> Option<()> {
        party.request_states();
        let peers = 0..party.seats.len();
        let running: Vec<usize> = peers.clone().filter(|peer| party.seats[*peer].is_running()).collect();
        let leader = party.leader();
        let followers: Vec<usize> = running.iter().copied().filter(|peer| Some(*peer) != leader).collect();
        let (follower, any) = (self.dice.one_of(&followers), self.dice.one_of(&running));
        let duration = match kind {
            AllKilled => self.dice.millis(100, 1_000),
            LeaderSuspended | FollowerSuspended => self.dice.millis(1_000, 10_000),
            _ => self.dice.millis(1_000, 6_000),
        };
        let faults = match kind {
            LeaderKilled => vec![kill(leader?, party, clients)],
            FollowerKilled => vec![kill(follower?, party, clients)],
            AllKilled => {
                let alive = peers.filter(|peer| party.seats[*peer].is_alive()).collect::<Vec<_>>();
                alive.into_iter().map(|peer| kill(peer, party, clients)).collect()
            }
            LeaderSuspended => vec![suspend(leader?, party)],
            FollowerSuspended => vec![suspend(follower?, party)],
            LeaderIsolated => vec![Fault::Cut(both_ways(links_from(leader?, party)))],
            FollowerIsolated => vec![Fault::Cut(both_ways(links_from(follower?, party)))],
            PairCut => vec![Fault::Cut(both_ways(vec![link(leader?, follower?)]))],
            OneWayCut => vec![Fault::Cut(vec![link(follower?, any.filter(|other| Some(*other) != follower)?)])],
            Mute => vec![Fault::Cut(links_from(any?, party))],
            Lossy => vec![Fault::Lossy(5 + u32::try_from(self.dice.below(26)).unwrap())],
            RendezvousKilled => {
                let is_running = !self.present.iter().any(|(_, fault)| matches!(fault, Fault::RendezvousKilled));
                is_running.then(|| party.kill_rendezvous())?;
                vec![Fault::RendezvousKilled]
            }
        };
        self.deck.retain(|other| *other != kind);
        *self.counts.entry(kind).or_default() += 1;
        party.log(&format!("injected {kind:?} for {duration:?}, after {} answers", clients.answered()));
        let until = Instant::now() + duration;
        self.present.extend(faults.into_iter().map(|fault| (until, fault)));
        self.set_losses(party);
        Some(())
    }

    fn end(&mut self, party: &mut Party, clients: &mut Clients, is_due: impl Fn(Instant) -> bool) {
        for (_, fault) in self.present.extract_if(.., |(until, _)| is_due(*until)) {
            match fault {
                Fault::Killed(peer) => party.restart(peer),
                Fault::Suspended(peer) if party.seats[peer].is_alive() => {
                    clients.start_at(peer, party);
                    party.resume(peer);
                }
                Fault::RendezvousKilled => party.start_rendezvous(),
                Fault::Suspended(_) | Fault::Cut(_) | Fault::Lossy(_) => {}
            }
        }
        self.set_losses(party);
    }

    fn set_losses(&self, party: &mut Party) {
        let mut losses = Losses::default();
        for (_, fault) in &self.present {
            match fault {
                Fault::Cut(links) => losses.cut.extend(links),
                Fault::Lossy(percent) => losses.percent = losses.percent.max(*percent),
                _ => {}
            }
        }
        party.set_losses(losses);
    }
}

fn kill(peer: usize, party: &mut Party, clients: &mut Clients) -> Fault {
    party.kill(peer);
    clients.abandon(peer);
    Fault::Killed(peer)
}

fn suspend(peer: usize, party: &mut Party) -> Fault {
    party.suspend(peer);
    Fault::Suspended(peer)
}

fn link(from: usize, to: usize) -> (Host, Host) {
    (Host::Peer(from), Host::Peer(to))
}

/// Returns the links from a peer to all other hosts, including the signaling server.
fn links_from(peer: usize, party: &Party) -> Vec<(Host, Host)> {
    let others = (0..party.seats.len()).filter(|other| *other != peer).map(Host::Peer);
    others.chain([Host::Rendezvous]).map(|other| (Host::Peer(peer), other)).collect()
}

/// Adds the opposite direction of each link.
fn both_ways(links: Vec<(Host, Host)>) -> Vec<(Host, Host)> {
    links.into_iter().flat_map(|(from, to)| [(from, to), (to, from)]).collect()
}
