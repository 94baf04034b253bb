//! The input of a command's handler.

use crate::{
    raft::{LogIndex, LogTime, NodeId, Serial},
    state::Random,
};
use std::{
    cell::Cell,
    ops::Deref,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

/// A committed command, as its handler receives it. Every field is the same on every peer.
///
/// It dereferences to its value: `strike.damage` is `strike.value.damage`. The fields below hide those of the command
/// that have the same name, and `.0` is the field of Bevy's `In`. Write `play.value.index` and `damage.value.0` for those.
#[derive(Debug)]
pub struct Decided<T> {
    /// The command's index in the log.
    pub index: LogIndex,
    /// The node that proposed it.
    pub author: NodeId,
    /// The command's number among its author's commands. In a room that [goes on](crate::replicate::Room::go_on), it
    /// starts at a random one after each start and move.
    pub serial: Serial,
    /// The [room's time](crate::replicate::Room::time) at which the leader appended it.
    pub time: LogTime,
    /// The command itself.
    pub value: Arc<T>,
    pub(in crate::state) is_carried: bool,
    pub(in crate::state) seed: Option<Seed>,
    /// How often the handler has asked for random numbers.
    pub(in crate::state) randoms: Cell<u64>,
    /// In a prediction, this is set when it asks.
    pub(in crate::state) asked: Option<Arc<AtomicBool>>,
}

/// What a handler's random numbers follow from, apart from the author.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::state) struct Seed {
    pub index: LogIndex,
    pub serial: Serial,
    pub time: LogTime,
}

impl<T> Decided<T> {
    /// Returns whether this happened in a group that [played apart](crate::replicate::Room::go_on), and is now added to
    /// this world. That group has accepted it, so a handler may skip checks that only concern the moment, such as whose
    /// turn it is.
    ///
    /// It is also `true` for the ticks of that group's time, and for the `Joined` and `Left` of its absent players.
    pub fn is_carried(&self) -> bool {
        self.is_carried
    }

    /// Returns random numbers that are the same on every peer, but differ between commands, ticks and calls.
    ///
    /// They follow from the command's index, author, serial and time, so they are fair only among unchanged programs. A
    /// changed one can estimate those values and wait for a good moment, and as the leader it can choose them. Where
    /// players may cheat, use a [`JointRoll`](crate::state::JointRoll).
    ///
    /// In a room that carries work, they follow only from the author and the serial, so a command keeps them at a meeting.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// # struct Roll;
    /// fn roll_two(roll: &Decided<Roll>) -> [u64; 2] {
    ///     let mut random = roll.random();
    ///     [random.below(6) + 1, random.below(6) + 1]
    /// }
    /// ```
    pub fn random(&self) -> Random {
        let Self { author, randoms, .. } = self;
        let of_entry = Seed { index: self.index, serial: self.serial, time: self.time };
        let Seed { index, serial, time } = self.seed.unwrap_or(of_entry);
        self.asked.iter().for_each(|asked| asked.store(true, Ordering::Relaxed));
        let call = randoms.replace(randoms.get() + 1);
        let mut hasher = blake3::Hasher::new_derive_key("bevy_quorum 2026 randomness of a command");
        for part in [index.0, author.0, serial.0, time.0, call] {
            hasher.update(&part.to_le_bytes());
        }
        Random::new(*hasher.finalize().as_bytes())
    }
}

impl<T> Clone for Decided<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), randoms: self.randoms.clone(), asked: self.asked.clone(), ..*self }
    }
}

impl<T> Deref for Decided<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_call_and_each_command_gives_other_random_numbers_but_the_same_everywhere() {
        let rolls = |index| {
            let (author, serial, time) = (NodeId(7), Serial(1), LogTime(60));
            let command = Decided {
                index: LogIndex(index),
                author,
                serial,
                time,
                value: Arc::new(()),
                randoms: Cell::default(),
                asked: None,
                is_carried: false,
                seed: None,
            };
            [command.random().next_u64(), command.random().next_u64()]
        };
        assert_eq!(rolls(1), rolls(1));
        assert_ne!(rolls(1)[0], rolls(1)[1]);
        assert_ne!(rolls(1), rolls(2));
    }
}
