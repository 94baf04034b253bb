//! The order of a frame: the tools act, then the canvas draws.

use bevy::prelude::*;

#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
pub enum ToolSystems {
    /// Turns keys into commands, and selects the tool.
    Choose,
    /// Changes the view, the selection and the board.
    Act,
}

/// The canvas's systems. They run after the tools, so that their changes appear in the same frame.
#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
pub enum CanvasSystems {
    Draw,
}
