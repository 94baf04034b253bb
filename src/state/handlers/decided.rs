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

/// The input of a handler: a command that the room has committed, together with its author and its time. Every field
/// has the same value in every app.
///
/// A handler's first parameter is `In<Decided<T>>`, where `T` is the type of the command.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct PutUpSign { text: String }
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Sign { text: String, writer: NodeId }
///
/// fn put_up_sign(command: In<Decided<PutUpSign>>, mut room: RoomCommands) -> Result<(), Reject> {
///     // `text` is a field of the command, and `author` is a field of `Decided`.
///     room.spawn(Sign { text: command.text.clone(), writer: command.author });
///     Ok(())
/// }
///
/// App::new().add_plugins(QuorumPlugins).replicate::<Sign>().add_command(put_up_sign);
/// ```
///
/// `Decided<T>` dereferences to `T`, so `command.text` is short for `command.value.text`. You need the long form in two
/// cases:
///
/// - The command's field has the same name as a field of `Decided`. Write `command.value.index`, for example.
/// - The command is a tuple struct. Write `command.value.0`, because `command.0` is the field of Bevy's `In`.
#[derive(Debug)]
pub struct Decided<T> {
    /// The command's position in the room's log.
    pub index: LogIndex,
    /// The id of the member who proposed the command.
    pub author: NodeId,
    /// The command's number among its author's commands. In a room that [goes on without a
    /// majority](crate::replicate::Room::go_on), the numbers continue from a random value each time the author's app
    /// starts, or switches to another group's version of the room.
    pub serial: Serial,
    /// The [room's time](crate::replicate::Room::time) at which the room's leader added the command to the log. Use
    /// this in a handler instead of a clock.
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
    /// Returns whether the command is being *carried*: it first ran in a group of players that was [separated from the
    /// others](crate::replicate::Room::go_on), and now runs again to merge that group's work into this world.
    ///
    /// That group has already accepted the command. So a handler may skip checks that mattered only at that moment,
    /// such as whose turn it was. See [Lasting worlds](crate::guide::lasting_worlds#when-friends-meet).
    ///
    /// This also returns `true` for the [ticks](crate::state::Tick) of the time that the merge adds, and for the
    /// `Joined` and `Left` of that group's players who aren't in the room now.
    pub fn is_carried(&self) -> bool {
        self.is_carried
    }

    /// Returns a generator of random numbers that are the same in every app. Each command, each tick and each call of
    /// this method gets different numbers.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// # struct Roll;
    /// fn roll_two(roll: &Decided<Roll>) -> [u64; 2] {
    ///     let mut random = roll.random();
    ///     [random.below(6) + 1, random.below(6) + 1]
    /// }
    /// ```
    ///
    /// The numbers are computed from the command's `index`, `author`, `serial` and `time`, so they are fair only if
    /// nobody cheats. A modified program can estimate those values and wait for a good moment, and can even choose them
    /// while it is the room's leader. If players may cheat, use a [`JointRoll`](crate::state::JointRoll).
    ///
    /// In a room that merges the work of separated groups, such as a [lasting](crate::replicate::Room::lasting) room,
    /// the numbers depend only on `author` and `serial`. So a command gets the same numbers again when it is
    /// [carried](Self::is_carried).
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
