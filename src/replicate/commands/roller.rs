//! A player's side of joint rolls.

use crate::{
    raft::LogTime,
    replicate::Room,
    state::values::joint_roll::{JointRoll, Part, RollStep, Step},
};
use std::{collections::BTreeMap, time::Duration};

/// A step is made again after this time, because a handler may have rejected its command.
const REPEAT_MS: u64 = 2_000;

/// Computes this player's contributions to a [`JointRoll`], which is a random number that the players make together.
///
/// Keep a `Roller` in a `Local`, and propose each step that it returns in a command of your own.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replicate::Roller, state::{JointRoll, RollStep}};
/// # use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Dice(JointRoll);
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Shake(RollStep);
///
/// fn shake(room: Single<&Room>, dice: Single<&Dice>, mut roller: Local<Roller>) -> Result {
///     if let Some(step) = roller.step(&room, &dice.0) {
///         room.propose(&Shake(step))?;
///     }
///     Ok(())
/// }
/// ```
#[derive(Default)]
pub struct Roller {
    /// When each recent step was made, by its roll and by how far the player was.
    made: BTreeMap<(u64, Option<bool>), LogTime>,
}

impl Roller {
    /// Returns the step that this player should propose now, or `None` if no step is due. Call this in every frame, for
    /// every roll.
    ///
    /// If the room is stored, a player can finish a roll after restarting the game.
    pub fn step(&mut self, room: &Room, roll: &JointRoll) -> Option<RollStep> {
        let (me, now) = (room.status().node.filter(|_| room.is_caught_up())?, room.time());
        room.status().permission.filter(|it| it.may_edit()).and(roll.awaited().next())?;
        let due = roll.players.get(&me).filter(|_| roll.awaited().any(|player| player == me));
        let key = (roll.id, due.map(|part| *part == Part::Missing));
        // Nobody could use the time that a meeting has added.
        let has_jumped = room.shared()?.clock().has_jumped_within(Duration::from_millis(roll.patience_ms));
        let is_late = now >= roll.deadline() && !has_jumped;
        self.made.retain(|_, made| now.0.abs_diff(made.0) < REPEAT_MS);
        if (due.is_none() && !is_late) || self.made.contains_key(&key) {
            return None;
        }
        self.made.insert(key, now);
        let step = match due {
            Some(Part::Missing) => Step::Seal(room.hide(&room.secret_number()?).ok()?),
            Some(Part::Sealed(share)) if let Some(key) = room.key_of(share) => Step::Reveal(key),
            _ => is_late.then_some(Step::Expire)?,
        };
        Some(RollStep(roll.id, step))
    }
}
