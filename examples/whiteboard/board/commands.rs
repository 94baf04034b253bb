//! The commands that add elements or take back actions, and the handlers of all commands.

use super::{
    AddPicture, Area, Content, ElementId, KeepFields, Look, Route, ShapeKind, Stroke,
    editor::{BoardParams, Editor},
    edits::Edit,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, wire};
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
#[portable(name = "shape_add", version = 1, migrate = AddShape::without_route)]
pub struct AddShape {
    pub id: ElementId,
    pub continued: bool,
    pub kind: ShapeKind,
    pub area: Area,
    pub look: Look,
    /// What a text says, or what is written inside a shape.
    pub text: Option<Content>,
    pub route: Option<Box<Route>>,
}

impl AddShape {
    fn without_route(version: u16, bytes: &[u8]) -> Option<Self> {
        let (id, continued, kind, area, look, text) = wire::decode(bytes, bytes.len()).ok().filter(|_| version == 0)?;
        Some(Self { id, continued, kind, area, look, text, route: None })
    }
}

/// Undoes the author's latest action that can be undone.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Undo;

/// Redoes the author's latest undone action.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Redo;

pub(super) fn add_stroke(add: In<Decided<AddStroke>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_stroke(&add)
}

pub(super) fn add_shape(add: In<Decided<AddShape>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_shape(&add)
}

pub(super) fn add_picture(add: In<Decided<AddPicture>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &add).add_picture(&add)
}

pub(super) fn edit<T: Edit + Portable>(edit: In<Decided<T>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &edit).edit(&*edit.value)
}

pub(super) fn keep_fields(keep: In<Decided<KeepFields>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &keep).keep_fields(&keep)
}

pub(super) fn undo(undo: In<Decided<Undo>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &undo).undo()
}

pub(super) fn redo(redo: In<Decided<Redo>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &redo).redo()
}
