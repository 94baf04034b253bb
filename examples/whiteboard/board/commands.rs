//! The commands that add elements or take back actions, and the handlers of all commands.

use super::{
    AddPicture, Adopt, Area, Connection, Content, ElementId, Holds, KeepFields, Look, MoreFields, Picture,
    PlacePicture, PutPicture, Route, ShapeKind, Stroke,
    editor::{BoardParams, Editor},
    edits::Edit,
    sheets::AddSheets,
    undo::Rule,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// Draws a stroke on top of everything else.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "stroke")]
pub struct AddStroke {
    pub id: ElementId,
    /// Whether this belongs to the same action as the author's previous command, so that both are undone together.
    pub continued: bool,
    pub stroke: Stroke,
    /// In percent.
    pub opacity: u8,
}

impl AddStroke {
    /// Returns the commands that draw a stroke, one per command-sized piece. The first piece gets `id`.
    pub fn all_of(id: ElementId, stroke: &Stroke, opacity: u8) -> impl Iterator<Item = Self> {
        stroke.pieces().into_iter().enumerate().map(move |(index, stroke)| {
            let (id, continued) = if index == 0 { (id, false) } else { (ElementId::random(), true) };
            Self { id, continued, stroke, opacity }
        })
    }

    /// Returns the stroke's look if it has one of its own: only translucent strokes do.
    pub fn look(&self) -> Option<Look> {
        let plain = Look::plain(self.stroke.color(), self.stroke.width_steps());
        (self.opacity < 100).then_some(Look { opacity: self.opacity, ..plain })
    }
}

/// Adds a shape or a text on top of everything else.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "shape_add", version = 2, migrate = super::stored::add_shape)]
pub struct AddShape {
    pub id: ElementId,
    pub continued: bool,
    pub kind: ShapeKind,
    pub area: Area,
    pub look: Look,
    /// What a text says, or what is written inside a shape.
    pub text: Option<Content>,
    pub route: Option<Box<Route>>,
    /// What the ends of a line are bound to. The commands of stored boards don't say.
    pub holds: Option<Holds>,
}

impl AddShape {
    /// Returns how a line is connected once the command at `index` has added it.
    pub fn connection(&self, index: LogIndex) -> Option<Connection> {
        self.holds.filter(|_| self.kind.is_line()).map(|holds| Connection::new(holds, index))
    }
}

/// Undoes the author's latest action that can be undone. Stored logs and outboxes have this; people send
/// [`TakeBack`](super::apart::TakeBack).
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Revert;

/// The redo that belongs to [`Revert`].
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Reapply;

/// The undo in the logs of still older boards. It also erases elements that others have changed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Undo;

/// The redo that belongs to [`Undo`].
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Redo;

pub(super) fn add_stroke(add: In<Decided<AddStroke>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_stroke(&add)
}

pub(super) fn add_shape(add: In<Decided<AddShape>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_shape(&add)
}

pub(super) fn add_picture(add: In<Decided<AddPicture>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_picture(&add, Picture::STORED_COST, usize::MAX)
}

pub(super) fn put_picture(put: In<Decided<PutPicture>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &put).add_picture(&put.value.0, Picture::COST, Picture::STORED_FILES_MAX)
}

pub(super) fn place_picture(place: In<Decided<PlacePicture>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &place).add_picture(&place.value.0, Picture::COST, Picture::FILES_MAX)
}

pub(super) fn add_sheets(add: In<Decided<AddSheets>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_sheets(&add)
}

pub(super) fn adopt(adopt: In<Decided<Adopt>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &adopt).adopt(&adopt)
}

pub(super) fn more_fields(more: In<Decided<MoreFields>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &more).more_fields(&more)
}

pub(super) fn edit<T: Edit + Portable>(edit: In<Decided<T>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &edit).edit(&*edit.value)
}

pub(super) fn keep_fields(keep: In<Decided<KeepFields>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &keep).keep_fields(&keep)
}

pub(super) fn undo(undo: In<Decided<Undo>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &undo).undo(&Rule::Stored)
}

pub(super) fn redo(redo: In<Decided<Redo>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &redo).redo(&Rule::Stored)
}

pub(super) fn revert(revert: In<Decided<Revert>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &revert).undo(&Rule::Sparing)
}

pub(super) fn reapply(reapply: In<Decided<Reapply>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &reapply).redo(&Rule::Sparing)
}
