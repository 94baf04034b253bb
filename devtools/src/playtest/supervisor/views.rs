//! Compares what the players show of each stream with what its owner has.
//!
//! Moving things are shown late, so a difference counts only while one of the two values rests.

use super::{super::protocol::Order, players::Players};
use bevy_quorum::{prelude::SharedId, realtime::ShownValue};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

const INTERVAL: Duration = Duration::from_millis(250);
/// How many rounds things get to come to rest.
const ROUNDS_MIN: u32 = 8;
/// After how many rounds a difference is a fault. A checkpoint would have mended it by then.
const ROUNDS_MAX: u32 = 24;

/// An entity, a stream, and a player.
type Key = (SharedId, String, usize);

#[derive(Default)]
pub struct Views {
    asked_at: Option<Instant>,
    awaited: BTreeSet<usize>,
    shown: BTreeMap<Key, ShownValue>,
    round: u32,
    /// The round since which a value has differed without both moving, with the owner's value and the player's then.
    differences: BTreeMap<Key, (u32, [ShownValue; 2])>,
}

impl Views {
    pub fn answer(&mut self, player: usize, values: &[ShownValue], is_last: bool) {
        self.shown.extend(values.iter().map(|value| ((value.id, value.name.clone(), player), value.clone())));
        self.awaited.retain(|awaited| !is_last || *awaited != player);
    }

    /// Returns the result once there is one.
    pub fn step(&mut self, players: &mut Players, running: &[usize]) -> Option<Result<(), String>> {
        if let Some(asked_at) = self.asked_at {
            if asked_at.elapsed() < INTERVAL || running.iter().any(|player| self.awaited.contains(player)) {
                return None;
            }
            if let Some(result) = self.judge() {
                return Some(result);
            }
        }
        running.iter().for_each(|player| players.all[player - 1].order(Order::RequestShown));
        (self.asked_at, self.awaited) = (Some(Instant::now()), running.iter().copied().collect());
        None
    }

    fn judge(&mut self) -> Option<Result<(), String>> {
        let (shown, mut former) = (std::mem::take(&mut self.shown), std::mem::take(&mut self.differences));
        let owned = shown.iter().filter(|(_, value)| value.is_mine);
        let owned: BTreeMap<_, _> = owned.map(|((id, name, owner), value)| ((id, name), (*owner, value))).collect();
        self.round += 1;
        for (key @ (id, name, player), value) in &shown {
            let Some(&(owner, own)) = owned.get(&(id, name)).filter(|(_, own)| !own.looks_like(value)) else {
                continue;
            };
            let lasting = former.remove(key).filter(|(_, [owners, players])| owners == own || players == value);
            let difference = lasting.unwrap_or_else(|| (self.round, [own.clone(), value.clone()]));
            if self.round >= difference.0 + ROUNDS_MAX {
                let (player, owner) = (crate::name(*player), crate::name(owner));
                return Some(Err(format!(
                    "The streams differ: {player} doesn't show the {name:?} of {id} that its owner {owner} has."
                )));
            }
            self.differences.insert(key.clone(), difference);
        }
        let is_movement =
            |(since, _): &(u32, _)| self.round >= ROUNDS_MIN && (*since > ROUNDS_MIN || *since == self.round);
        self.differences.values().all(is_movement).then_some(Ok(()))
    }
}
