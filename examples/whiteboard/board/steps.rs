//! Keeps a step whose first command had no effect from joining the step before it.

use super::{editor::Artist, undo::Timeline};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

/// The latest edit with which a person has begun a step.
#[derive(Component, Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub struct FirstEdit(pub Serial);

/// Follows an edit that begins a step, if that step has further commands. A rejected command can't leave a trace itself.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub struct ContinueStep;

pub(super) fn continue_step(
    command: In<Decided<ContinueStep>>,
    people: Lookup<Artist>,
    first_edits: Shared<&FirstEdit>,
    mut timelines: Shared<&mut Timeline>,
) -> Result<(), Reject> {
    if let Some(person) = people.get(&Artist(command.author))
        && !first_edits.get(person).is_ok_and(|first| first.0.next() == command.serial)
    {
        timelines.get_mut(person)?.end_step();
    }
    Ok(())
}
