//! The board's history: its commands, so that a time-lapse can show how it was drawn.

use super::{
    Adopt, BoardPlugin, ElementId, Ink, KeepFields, Mark, MoreFields, Rename,
    apart::SpareText,
    editor::Totals,
    person::Introduce,
    recall::Recall,
    sheets::{EditSheets, SheetChange},
    steps::ContinueStep,
    trimmed::OfferTrimmed,
    withhold::GiveHistory,
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*, raft::LogIndex, replay::Rerun, replicate::ArchivedCommand, room::StateError, state::Archived,
};
use serde::{Deserialize, Serialize};

/// Once a board's history has this many bytes, it isn't continued. That is more than a full board takes.
pub const HISTORY_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A part of the history. Its commands are in the [`Blob`] of the same entity.
#[derive(Component, Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub struct Chapter;

/// Keeps the commands that are about to leave the log.
pub(super) fn keep(
    archived: In<Decided<Archived>>,
    chapters: Shared<&Blob, With<Chapter>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let bytes: usize = chapters.iter().map(|(_, commands)| commands.length()).sum();
    if bytes >= HISTORY_BYTES_MAX {
        return Err(Reject::because("the board's history is full"));
    }
    room.spawn((Chapter, archived.commands.clone()));
    Ok(())
}

/// A part of the history that the board had withheld, and that its owner has given back. It comes before all [`Chapter`]s.
#[derive(Component, Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub struct EarlierChapter {
    pub number: u32,
    /// If the [`Blob`] of the same entity is a state, instead of commands, this is its index.
    pub state_at: Option<LogIndex>,
}

#[derive(Clone, Debug, Serialize, Deserialize, Portable)]
pub struct OfferChapter(pub EarlierChapter, pub Blob);

pub(super) fn keep_earlier(offer: In<Decided<OfferChapter>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn((offer.value.0, offer.value.1.clone()));
    Ok(())
}

/// Tells the others that its author has restored an earlier moment. It changes nothing.
#[derive(Serialize, Deserialize, Portable)]
pub struct AnnounceRestore;

/// Strokes that are older than the history, because the first release kept none. Only a [`rerun`] knows this command.
#[derive(Serialize, Deserialize, Portable)]
pub struct Prologue(pub Vec<(ElementId, Ink)>);

/// Returns an empty board that carries out the history again. Its world has a [`Board`](super::Board).
pub fn rerun() -> Result<Rerun, StateError> {
    Rerun::new(|app| _ = app.add_plugins(BoardPlugin).add_command(add_prologue))
}

fn add_prologue(
    prologue: In<Decided<Prologue>>,
    mut room: RoomCommands,
    mut totals: ResMut<Totals>,
) -> Result<(), Reject> {
    for (id, ink) in &prologue.value.0 {
        totals.shown += 1;
        totals.bytes += ink.encoded.len() as u32;
        totals.cost += u64::from(ink.cost);
        room.spawn((*id, ink.clone(), Mark { shown: true, writer: ink.index }));
    }
    Ok(())
}

/// Returns `false` for the commands that don't change the picture, or only complete the previous step.
pub fn is_step(command: &ArchivedCommand) -> bool {
    let is_pinning = |edit: EditSheets| matches!(edit.change, SheetChange::Pin { .. } | SheetChange::Unpin(_));
    command.open::<Introduce>().is_none()
        && !command.open().is_some_and(is_pinning)
        && command.open::<KeepFields>().is_none()
        && command.open::<MoreFields>().is_none()
        && command.open::<Adopt>().is_none()
        && command.open::<Rename>().is_none()
        && command.open::<SpareText>().is_none()
        && command.open::<AnnounceRestore>().is_none()
        && command.open::<Recall>().is_none()
        && command.open::<ContinueStep>().is_none()
        && command.open::<OfferTrimmed>().is_none()
        && command.open::<OfferChapter>().is_none()
        && command.open::<GiveHistory>().is_none()
}
