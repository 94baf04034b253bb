//! The text that this person is writing, and how it ends.

use super::{Draft, Notice, Selection, Shown, Tool, Toolbox, draft::Proposer};
use crate::{
    board::{Board, Content, Drafts, ElementId},
    drawing::letters::Font,
};
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_quorum::prelude::*;

/// The text that this person is writing, if any.
#[derive(Resource, Default)]
pub struct Writing(pub Option<Draft>);

/// Changes and ends the text that this person is writing.
#[derive(SystemParam)]
pub struct Writer<'w, 's> {
    pub writing: ResMut<'w, Writing>,
    pub toolbox: ResMut<'w, Toolbox>,
    pub selection: ResMut<'w, Selection>,
    pub drafts: ResMut<'w, Drafts>,
    pub notice: ResMut<'w, Notice>,
    pub board: Res<'w, Board>,
    pub shown: Res<'w, Shown>,
    pub rooms: Query<'w, 's, &'static Room>,
}

impl Writer<'_, '_> {
    #[cfg(target_arch = "wasm32")]
    pub fn draft(&mut self) -> Option<&mut Draft> {
        self.writing.bypass_change_detection().0.as_mut()
    }

    /// Proposes the text and selects it.
    pub fn finish(&mut self) {
        if let Some(id) = self.close() {
            self.toolbox.tool = Tool::Select;
            self.selection.replace([id]);
        }
    }

    /// Proposes the text. Returns its element if this person was writing.
    pub fn close(&mut self) -> Option<ElementId> {
        let draft = self.writing.0.as_ref()?;
        if Font::of(&draft.look).first_missing(&draft.typed).is_some() {
            let warning = "The board shows some of these letters as boxes. Saved drawings keep them.";
            self.notice.show(warning);
        }
        let id = draft.id;
        if self.propose(Draft::finish) {
            self.writing.0 = None;
        } else {
            self.give_up();
        }
        Some(id)
    }

    /// Ends the text without proposing it.
    pub fn give_up(&mut self) {
        if let Some(draft) = self.writing.0.take() {
            self.drafts.texts.keep(draft.id, Content::tidied(&draft.typed), None);
        }
    }

    /// Returns whether the room has taken the proposals.
    pub fn propose(&mut self, propose: impl FnOnce(&mut Draft, &mut Proposer) -> Result<(), ProposeError>) -> bool {
        let (Some(draft), Some(room)) = (&mut self.writing.0, self.rooms.iter().next()) else { return false };
        let proposer = &mut Proposer { drafts: &mut self.drafts, room };
        let result = propose(draft, proposer);
        result.map_err(|error| self.notice.show(format!("Can't write this: {error}."))).is_ok()
    }
}
