//! Random numbers that several players make together.

use crate::{
    raft::{LogTime, NodeId},
    state::{Decided, Hidden, HiddenKey, OrReject, Random, Reject},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// One player's part of the result.
pub(crate) type Share = [u8; 16];

/// A roll of dice that no player can choose or predict, as long as one other player is honest. If you trust all
/// players, [`Decided::random`] is simpler.
///
/// Every player first seals a secret number. Once all have done so, they reveal their numbers, and the result is a hash
/// of all the numbers. A game needs three parts for that:
///
/// 1. A handler begins the roll with [`among`](Self::among), and stores it in a shared component or resource.
/// 2. In every app, a system asks a [`Roller`](crate::replicate::Roller) for this player's next [`RollStep`], and
///    proposes the step in one of your commands.
/// 3. That command's handler passes the step to [`take`](Self::take), which returns the outcome after the last step.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::{game::*, state::{JointRoll, RollStep, Rolled}};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Dice { roll: JointRoll, pips: Option<u64> }
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Shake { step: RollStep }
///
/// fn shake(shake: In<Decided<Shake>>, mut all_dice: Shared<&mut Dice>) -> Result<(), Reject> {
///     for (_, mut dice) in &mut all_dice {
///         match dice.roll.take(&shake.0, &shake.step) {
///             Some(Rolled::Fair(mut random)) => dice.pips = Some(random.below(6) + 1),
///             Some(Rolled::Withheld(_late_players)) => { /* Let those players lose. */ }
///             None => {}
///         }
///     }
///     Ok(())
/// }
/// ```
///
/// The last player to reveal knows the result first, and can refuse to reveal. The roll then ends as
/// [`Rolled::Withheld`], which names that player. **Make a refusal cost at least as much as the worst result.**
/// Otherwise, a cheater gets a second try.
///
/// Commands aren't signed, so a modified program that is the room's leader can forge or delay another player's steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JointRoll {
    /// Keeps a late step from counting for the next roll.
    pub(crate) id: u64,
    pub(crate) players: BTreeMap<NodeId, Part>,
    pub(crate) patience_ms: u64,
    deadline: LogTime,
    is_over: bool,
}

/// How far a player is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Part {
    Missing,
    Sealed(Hidden<Share>),
    Revealed(Share),
}

/// One player's next step in a [`JointRoll`]. Get it from a [`Roller`](crate::replicate::Roller), send it in a command,
/// and pass it to [`JointRoll::take`] in that command's handler.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RollStep(pub(crate) u64, pub(crate) Step);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Step {
    Seal(Hidden<Share>),
    Reveal(HiddenKey),
    Expire,
}

/// How a [`JointRoll`] has ended.
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "handlers match it at once")]
pub enum Rolled {
    /// Every player has revealed their number. Draw the result from this generator.
    Fair(Random),
    /// The roll has no result, because these players didn't seal or reveal their numbers before the deadline.
    Withheld(Vec<NodeId>),
}

impl JointRoll {
    /// Begins a roll among these players. Call it in a handler, and pass the handler's command as `cause`.
    ///
    /// The players have the time `patience` to seal their numbers, and then the same time again to reveal them.
    ///
    /// # Errors
    /// Returns an error if `players` is empty.
    pub fn among<T>(
        players: impl IntoIterator<Item = NodeId>,
        cause: &Decided<T>,
        patience: Duration,
    ) -> Result<Self, Reject> {
        let players: BTreeMap<_, _> = players.into_iter().map(|player| (player, Part::Missing)).collect();
        players.first_key_value().or_reject("a roll needs players")?;
        let patience_ms = u64::try_from(patience.as_millis()).unwrap_or(u64::MAX);
        let deadline = LogTime(cause.time.0.saturating_add(patience_ms));
        Ok(Self { id: cause.random().next_u64(), players, patience_ms, deadline, is_over: false })
    }

    /// Applies a player's step to the roll. Call it in the handler of the command that contains the step, and pass that
    /// command as `command`.
    ///
    /// Returns the outcome exactly once, for the step that ends the roll, and `None` for all other steps. A step that
    /// is repeated, invalid, or meant for another roll is ignored. So a handler can pass each step to all rolls.
    pub fn take<T>(&mut self, command: &Decided<T>, RollStep(id, step): &RollStep) -> Option<Rolled> {
        if self.is_over || *id != self.id {
            return None;
        }
        let (author, was_sealing) = (command.author, self.is_sealing());
        let part = match (step, self.players.get(&author)) {
            (Step::Seal(share), Some(Part::Missing)) => Part::Sealed(share.clone()),
            (Step::Reveal(key), Some(Part::Sealed(share))) if !was_sealing => {
                Part::Revealed(share.open(author, key).ok()?)
            }
            (Step::Expire, _) if command.time >= self.deadline => {
                let late = self.awaited().collect();
                self.is_over = true;
                return Some(Rolled::Withheld(late));
            }
            _ => return None,
        };
        self.players.insert(author, part);
        if was_sealing && !self.is_sealing() {
            self.deadline = LogTime(command.time.0.saturating_add(self.patience_ms));
        }
        let mut hasher = blake3::Hasher::new_derive_key("bevy_quorum 2026-12 result of a joint roll");
        for part in self.players.values() {
            let Part::Revealed(share) = part else { return None };
            hasher.update(share);
        }
        self.is_over = true;
        Some(Rolled::Fair(Random::new(*hasher.finalize().as_bytes())))
    }

    /// Returns the players whose next step the roll is waiting for. There are none once the roll is over.
    pub fn awaited(&self) -> impl Iterator<Item = NodeId> {
        let is_sealing = self.is_sealing();
        let is_due = move |part: &Part| matches!((part, is_sealing), (Part::Missing, _) | (Part::Sealed(_), false));
        self.players.iter().filter(move |(_, part)| !self.is_over && is_due(part)).map(|(player, _)| *player)
    }

    /// Returns the [room's time](crate::replicate::Room::time) from which the roll can end as [`Rolled::Withheld`], if
    /// it is still [waiting](Self::awaited) for some players.
    pub fn deadline(&self) -> LogTime {
        self.deadline
    }

    fn is_sealing(&self) -> bool {
        self.players.values().any(|part| *part == Part::Missing)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const ADA: NodeId = NodeId(1);
    const BOB: NodeId = NodeId(2);

    fn by(author: NodeId, time: u64) -> Decided<()> {
        let (index, serial, value, randoms, asked) = Default::default();
        Decided { index, author, serial, time: LogTime(time), value, randoms, asked, is_carried: false, seed: None }
    }

    fn begin(time: u64) -> JointRoll {
        JointRoll::among([ADA, BOB], &by(ADA, time), Duration::from_millis(100)).unwrap()
    }

    fn steps(roll: &JointRoll, author: NodeId, number: u8) -> [RollStep; 2] {
        let (share, key) = Hidden::with_random_key(author, &[number; 16]).unwrap();
        [Step::Seal(share), Step::Reveal(key)].map(|step| RollStep(roll.id, step))
    }

    #[test]
    fn the_result_depends_on_every_number_but_not_on_the_order_or_the_time() {
        let result = |time, players: [(NodeId, u8); 2]| {
            let mut roll = begin(time);
            let all = players.map(|(author, number)| (by(author, time), steps(&roll, author, number)));
            let order = [0, 1, 1].into_iter().flat_map(|step| all.iter().map(move |it| (&it.0, &it.1[step])));
            let outcomes = Vec::from_iter(order.filter_map(|(command, step)| roll.take(command, step)));
            let [Rolled::Fair(random)] = &outcomes[..] else { panic!("{outcomes:?}") };
            random.seed()
        };
        let first = result(0, [(ADA, 1), (BOB, 2)]);
        assert_eq!(first, result(9, [(BOB, 2), (ADA, 1)]));
        assert!(first != result(0, [(ADA, 3), (BOB, 2)]) && first != result(0, [(ADA, 1), (BOB, 3)]));
    }

    #[test]
    fn a_player_who_copies_or_changes_a_number_is_named_at_the_deadline() {
        let mut roll = begin(0);
        let ([seal, reveal], [other, its_key]) = (steps(&roll, ADA, 1), steps(&roll, BOB, 2));
        let expire = RollStep(roll.id, Step::Expire);
        for (author, step) in [(ADA, &seal), (ADA, &reveal), (NodeId(3), &other), (BOB, &steps(&begin(1), BOB, 2)[0])] {
            assert!(roll.take(&by(author, 10), step).is_none() && roll.awaited().eq([BOB]));
        }
        roll.take(&by(BOB, 99), &seal);
        assert!(roll.awaited().eq([ADA, BOB]));
        for (author, step) in [(BOB, &expire), (ADA, &reveal), (BOB, &reveal), (BOB, &other), (BOB, &its_key)] {
            assert!(roll.take(&by(author, 198), step).is_none(), "{step:?}");
        }
        assert!(matches!(roll.take(&by(ADA, 199), &expire), Some(Rolled::Withheld(late)) if late == [BOB]));
        assert!(roll.take(&by(ADA, 199), &expire).is_none());
    }
}
