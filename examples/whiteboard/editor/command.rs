//! What keys, menus and buttons ask the whiteboard to do.

use super::{Alignment, Axis, Open, Tool};
use crate::{
    board::{LookChange, Rgb},
    formats::Format,
};
use bevy::prelude::*;

/// What a key or a button does.
#[derive(Message, Clone, Copy, Debug, PartialEq)]
pub enum Command {
    /// Selects a tool.
    Take(Tool),
    /// Changes the look of new elements, and of the selected ones.
    Look(LookChange),
    /// Changes the font size of new texts, and of the selected ones. In board pixels.
    TextSize(f32),
    Undo,
    Redo,
    SelectAll,
    /// Writes in the selected text or shape.
    Write,
    /// Erases the selected elements. So does `Cut`, which also copies them.
    Delete,
    Duplicate,
    Copy,
    Cut,
    /// Adds what was copied, or the picture in the system's clipboard.
    Paste,
    /// Adds files that this person chooses.
    ChooseFile,
    /// Saves the board to a file.
    Save(Format),
    /// Saves the selected elements, or the board, to a new file.
    SaveSelected(Format),
    /// Asks where to save the board from now on.
    SaveAs,
    /// Copies the selected elements, or the board, as a picture for other programs.
    CopyPicture,
    /// Moves the selected elements by a distance in board pixels.
    Nudge(Vec2),
    /// Continues a nudge while the key repeats. One undo takes back the whole movement.
    KeepNudging(Vec2),
    /// Adds the next box of a flowchart in this direction.
    Grow(IVec2),
    CopyStyle,
    PasteStyle,
    /// Lets the handles of the selected picture crop it, or stops that.
    Crop,
    Restack(Direction),
    Align(Alignment),
    /// Mirrors the selected elements from left to right, or from top to bottom.
    Flip(Axis),
    Group,
    Ungroup,
    /// Locks the selected elements, or unlocks them if all of them are locked.
    Lock,
    /// Zooms around the middle of the window.
    ZoomIn,
    ZoomOut,
    ZoomReset,
    ZoomToFit,
    ZoomToSelection,
    /// Keeps the tool after drawing a shape, or returns to the selection.
    KeepTool,
    SwitchTheme,
    /// Shows or hides the dots behind the drawing.
    SwitchGrid,
    /// Shows or hides the panels.
    SwitchPanels,
    /// Keeps this person from changing anything, or stops that.
    SwitchReadOnly,
    /// Shows or hides sizes and positions.
    SwitchNumbers,
    /// Makes dragged elements snap to others, or stops that.
    SwitchSnapping,
    /// Makes a drag on the empty board draw a lasso instead of a box, or stops that.
    SwitchLasso,
    /// Adds again what somebody else deleted while this person was dragging it.
    BringBack,
    /// Changes the colour behind the drawing, for everybody.
    Background(Option<Rgb>),
    /// Makes the selected frames hide what sticks out of them, or stops that.
    Clip(bool),
    /// Shows the board's history, or returns to the present.
    TimeLapse,
    /// Asks everybody to follow this person's view, or stops that.
    Present,
    /// Presents the frames as slides, or stops that.
    Slideshow,
    /// Goes this many slides forward.
    TurnSlide(isize),
    /// Opens a dialog, or closes it if it is open.
    Toggle(Open),
    /// Abandons what the pointer is doing, closes the open dialog, or drops the selection.
    Close,
}

impl Command {
    /// Returns whether this is only for people who may draw.
    pub fn is_for_drawing(self) -> bool {
        match self {
            Self::Take(tool) => tool != Tool::Hand,
            #[cfg(not(target_arch = "wasm32"))]
            Self::Toggle(Open::Ask(super::Question::Host)) => false,
            Self::Toggle(Open::Ask(_) | Open::Library | Open::Palette) => true,
            Self::SaveSelected(_) | Self::SaveAs | Self::Slideshow | Self::TurnSlide(_) => false,
            Self::ZoomIn | Self::ZoomOut | Self::ZoomReset | Self::ZoomToFit | Self::ZoomToSelection => false,
            Self::SwitchTheme | Self::SwitchGrid | Self::SwitchPanels | Self::SwitchReadOnly | Self::SwitchNumbers => {
                false
            }
            Self::TimeLapse | Self::Present | Self::Toggle(_) | Self::Close | Self::Save(_) | Self::CopyPicture => {
                false
            }
            _ => true,
        }
    }
}

/// A direction in the stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Top,
    Up,
    Down,
    Bottom,
}
