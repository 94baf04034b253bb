//! Takes what the board doesn't show out of its state, before somebody new gets that.

use super::{
    AddShape, AddStroke, Adopt, Append, Introduce, KeepFields, MoreFields, Place, PlacePicture, Restack,
    editor::{BoardParams, Editor},
    history::{Chapter, EarlierChapter},
    recall::Recalling,
    sheets::AddSheets,
    steps::ContinueStep,
    trimmed::{self, Files},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, state::Withhold};
use serde::{Deserialize, Serialize};

/// These commands add to the board or rearrange it. So they say nothing that it doesn't still show.
const HARMLESS: [&str; 12] = [
    AddStroke::NAME,
    AddShape::NAME,
    PlacePicture::NAME,
    AddSheets::NAME,
    KeepFields::NAME,
    MoreFields::NAME,
    Append::NAME,
    Adopt::NAME,
    Place::NAME,
    Restack::NAME,
    Introduce::NAME,
    ContinueStep::NAME,
];

#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub struct Privacy {
    /// Whether the owner has chosen that new people get the history.
    pub gives_history: bool,
    /// Whether the history begins before the board's first [`Chapter`].
    pub has_withheld: bool,
}

/// Chooses whether new people get the history. The author then offers what the board has withheld so far.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Portable)]
pub struct GiveHistory(pub bool);

pub(super) fn give_history(
    give: In<Decided<GiveHistory>>,
    mut privacy: ResMut<Privacy>,
    earlier: Shared<&EarlierChapter>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    privacy.gives_history = give.value.0;
    earlier.iter().for_each(|(entity, _)| room.despawn(entity));
    Ok(())
}

pub(super) fn withhold(
    withhold: In<Decided<Withhold>>,
    board: BoardParams,
    files: Files,
    mut privacy: ResMut<Privacy>,
    (chapters, earlier, recalling): (Shared<&Chapter>, Shared<&EarlierChapter>, Shared<&Recalling>),
) -> Result<(), Reject> {
    if privacy.gives_history {
        return Err(Withhold::NEEDLESS);
    }
    let Editor { mut elements, timelines, .. } = Editor::new(board, &withhold);
    let has_trimmed = trimmed::replace_files(&mut elements, &files).or_reject("a file has yet to be trimmed")?;
    if !has_trimmed && withhold.has_only(&HARMLESS) {
        return Err(Withhold::NEEDLESS);
    }
    if recalling.iter().any(|(_, it)| !it.is_abandoned(withhold.time)) {
        return Err(Reject::because("somebody is undoing a step"));
    }
    elements.delete_erased();
    let history = chapters.iter().map(|it| it.0).chain(earlier.iter().map(|it| it.0));
    let undo = timelines.iter().map(|it| it.0).chain(elements.pages.iter().map(|it| it.0));
    for entity in Vec::from_iter(history.chain(undo).chain(recalling.iter().map(|it| it.0))) {
        elements.room.despawn(entity);
    }
    privacy.has_withheld = true;
    Ok(())
}
