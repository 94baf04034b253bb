//! This person's actions that the room has not committed yet. They appear immediately, are replaced once they are
//! committed, and survive a restart.

use super::{
    AddPicture, AddShape, AddStroke, Board, Change, Drawn, ElementId, FileFields, KeepFields, Kind, LookChange, Redo,
    Revise, Rewrite, Undo,
    edits::{self, Edit},
    kept_texts::KeptTexts,
    permission::propose,
    preview::{Overlay, Preview},
    undo::Timeline,
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    raft::{LogIndex, NodeId},
};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use web_time::Instant;

/// This person's uncommitted actions, in the order they were performed.
#[derive(Resource, Default)]
pub struct Drafts {
    waiting: BTreeMap<Proposal, Draft>,
    /// The reason for the most recent failure, for the interface to take and show.
    pub refusal: Option<String>,
    pub texts: KeptTexts,
    version: u64,
    latest: Option<Proposal>,
    undos: u64,
}

struct Draft {
    action: Action,
    since: Instant,
}

#[derive(Clone)]
enum Action {
    Draw(Arc<AddStroke>),
    Shape(Arc<AddShape>),
    Picture(Arc<AddPicture>),
    Keep(Arc<KeepFields>),
    Edit(Arc<dyn Edit>),
    Undo,
    Redo,
}

impl Drafts {
    /// Proposes a stroke, a shape or a text. If `continued`, it belongs to the same action as the previous one. A stroke is
    /// split into as many commands as it needs, and the first piece gets `id`.
    pub fn add(&mut self, room: &Room, id: ElementId, drawn: &Drawn, continued: bool) -> Result<(), ProposeError> {
        if let Kind::Shape(kind) = drawn.kind {
            let Drawn { area, look, ref text, .. } = *drawn;
            let add = AddShape { id, continued, kind, area, look, text: text.clone(), route: drawn.route.clone() };
            self.wait(propose(room, &add)?, Action::Shape(Arc::new(add)));
            return Ok(());
        }
        for add in AddStroke::all_of(id, &drawn.turned_line(), drawn.look.opacity) {
            let add = AddStroke { continued: add.continued || continued, ..add };
            self.wait(propose(room, &add)?, Action::Draw(Arc::new(add)));
        }
        Ok(())
    }

    /// Proposes a picture with an opacity in percent.
    pub fn add_picture(&mut self, room: &Room, add: AddPicture, opacity: u8) -> Result<(), ProposeError> {
        let id = add.id;
        self.wait(propose(room, &add)?, Action::Picture(Arc::new(add)));
        let change = (opacity < 100).then_some(Change::Look(LookChange::Opacity(opacity)));
        self.edit(room, change.into_iter().flat_map(|change| Revise::also([id], change)))
    }

    /// Proposes to keep what files say about elements.
    pub fn keep_fields(&mut self, room: &Room, fields: Vec<(ElementId, FileFields)>) -> Result<(), ProposeError> {
        for keep in KeepFields::all(fields) {
            self.wait(propose(room, &keep)?, Action::Keep(Arc::new(keep)));
        }
        Ok(())
    }

    /// Proposes changes to elements.
    pub fn edit<T: Edit + Portable>(
        &mut self,
        room: &Room,
        edits: impl IntoIterator<Item = T>,
    ) -> Result<(), ProposeError> {
        for edit in edits {
            self.wait(propose(room, &edit)?, Action::Edit(Arc::new(edit)));
        }
        Ok(())
    }

    /// Proposes undoing this person's latest action.
    pub fn undo(&mut self, room: &Room) -> Result<(), ProposeError> {
        self.wait(propose(room, &Undo)?, Action::Undo);
        self.undos += 1;
        Ok(())
    }

    /// Proposes redoing this person's latest undone action.
    pub fn redo(&mut self, room: &Room) -> Result<(), ProposeError> {
        self.wait(propose(room, &Redo)?, Action::Redo);
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns the number of actions that have been waiting longer than `duration`.
    pub fn waiting_longer_than(&self, duration: Duration) -> usize {
        self.waiting.values().filter(|draft| draft.action.is_change() && draft.since.elapsed() > duration).count()
    }

    /// Returns a number that increases with every change.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Returns this person's latest change, even if it has been committed.
    pub fn latest(&self) -> Option<Proposal> {
        self.latest
    }

    /// Returns how often this person has proposed to undo something.
    pub fn undos(&self) -> u64 {
        self.undos
    }

    /// Applies the drafts on top of the board.
    pub fn preview(&self, board: &Board, me: NodeId) -> Preview {
        let mut overlay = Overlay::new(board);
        let mut timeline = board.timeline(me);
        for (index, draft) in (0..).zip(self.waiting.values()) {
            // Greater than any real log index, in draft order.
            let index = LogIndex(u64::MAX / 4 + index);
            overlay.begin(draft.since);
            draft.action.preview(&mut overlay, &mut timeline, me, index);
        }
        overlay.finish(&timeline)
    }

    fn wait(&mut self, proposal: Proposal, action: Action) {
        self.version += 1;
        self.latest = Some(proposal).filter(|_| action.is_change()).or(self.latest);
        self.waiting.insert(proposal, Draft { action, since: Instant::now() });
    }
}

impl Action {
    /// Returns `false` for a file's fields, which people neither edit nor undo.
    fn is_change(&self) -> bool {
        !matches!(self, Self::Keep(_))
    }

    /// Does what the command's handler will do.
    fn preview(&self, overlay: &mut Overlay, timeline: &mut Timeline, me: NodeId, index: LogIndex) {
        let added = match self {
            Self::Draw(add) => (add.id, overlay.draw(add, me, index), add.continued),
            Self::Shape(add) => (add.id, overlay.add_shape(add, me, index), add.continued),
            Self::Picture(add) => (add.id, overlay.add_picture(add, me, index), add.continued),
            Self::Keep(keep) => return overlay.keep_fields(keep),
            Self::Edit(edit) => {
                let touched = edits::apply(&**edit, overlay, index);
                if !touched.is_empty() {
                    timeline.record(touched, overlay, index, edit.is_continued());
                }
                return;
            }
            Self::Undo | Self::Redo => {
                let step = if matches!(self, Self::Undo) { Timeline::undo } else { Timeline::redo };
                step(timeline, overlay, index);
                return;
            }
        };
        if let (id, true, continued) = added {
            timeline.record(vec![edits::added(id, index)], overlay, index, continued);
        }
    }
}

pub(super) fn forget_settled(settled: On<Settled>, mut drafts: ResMut<Drafts>) {
    if settled.outcome == Outcome::Undecided {
        return;
    }
    if drafts.waiting.remove(&settled.proposal).is_some() {
        drafts.version += 1;
    }
    match &settled.outcome {
        Outcome::Rejected { reason, .. } => drafts.refusal = Some(reason.to_string()),
        Outcome::Unknown => {
            drafts.refusal = Some("you were away for a long time, and some of your changes may be lost".into())
        }
        Outcome::NotAccepted(reason) => drafts.refusal = Some(reason.to_string()),
        _ => {}
    }
    drafts.texts.settle(settled.proposal, matches!(settled.outcome, Outcome::Committed(_)));
}

pub(super) fn restore_stroke(restored: On<Restored<AddStroke>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Draw(restored.value.clone()));
}

pub(super) fn restore_shape(restored: On<Restored<AddShape>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Shape(restored.value.clone()));
    drafts.texts.keep(restored.value.id, restored.value.text.clone(), Some(restored.proposal));
}

pub(super) fn restore_picture(restored: On<Restored<AddPicture>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Picture(restored.value.clone()));
}

pub(super) fn restore_fields(restored: On<Restored<KeepFields>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Keep(restored.value.clone()));
}

pub(super) fn restore_edit<T: Edit + Portable>(restored: On<Restored<T>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Edit(restored.value.clone()));
}

pub(super) fn restore_rewrite(restored: On<Restored<Rewrite>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Edit(restored.value.clone()));
    drafts.texts.keep(restored.value.id, restored.value.text.clone(), Some(restored.proposal));
}

pub(super) fn restore_undo(restored: On<Restored<Undo>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Undo);
}

pub(super) fn restore_redo(restored: On<Restored<Redo>>, mut drafts: ResMut<Drafts>) {
    drafts.wait(restored.proposal, Action::Redo);
}
