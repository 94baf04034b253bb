//! The tools, which one is selected, and what new elements look like.

use crate::{
    board::{Look, LookChange, Rgb, ShapeKind, Typeface, steps},
    drawing::theme::{PALETTE, WIDTHS},
};
use bevy::prelude::*;

const HIGHLIGHTER_YELLOW: Rgb = [0xfc, 0xc4, 0x19];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tool {
    #[default]
    Pen,
    /// A wide, translucent pen with a colour of its own.
    Highlighter,
    /// Erases whole strokes.
    Eraser,
    /// Moves the board.
    Hand,
    /// Selects, moves and resizes elements.
    Select,
    Shape(ShapeKind),
    /// Adds a frame: what is inside it moves with it.
    Frame,
    Text,
    /// Adds a coloured sheet with text.
    Note,
    /// Points at something without drawing.
    Laser,
    /// Takes the colour of an element.
    Dropper,
}

impl Tool {
    /// Returns the shape that this tool draws between two corners, if any.
    pub fn shape(self) -> Option<ShapeKind> {
        match self {
            Self::Shape(kind) => Some(kind),
            Self::Frame => Some(ShapeKind::Frame),
            _ => None,
        }
    }
}

/// The selected tool, and what new elements look like.
#[derive(Resource, Clone, Debug, PartialEq)]
pub struct Toolbox {
    pub tool: Tool,
    /// The shape that was used last.
    pub shape: ShapeKind,
    pub look: Look,
    pub highlighter_color: Rgb,
    /// The tool before the [dropper](Tool::Dropper).
    pub previous: Tool,
    /// Whether a shape's tool stays selected after drawing one.
    pub keeps_tool: bool,
    /// Whether dragged elements snap to others.
    pub snaps: bool,
    /// Whether people select by drawing around elements. Alt does the opposite.
    pub has_lasso: bool,
    /// Selects the hand while the space bar is held.
    pub space_held: bool,
    /// This person doesn't want to change anything, not even by accident.
    pub is_read_only: bool,
    /// This person may or wants only to watch, so only the hand works.
    pub only_watches: bool,
}

impl Default for Toolbox {
    fn default() -> Self {
        Self {
            tool: Tool::Pen,
            shape: ShapeKind::Rectangle,
            look: Look { typeface: Some(Typeface::Matching), ..Look::plain(PALETTE[0].0, steps(WIDTHS[1].0)) },
            highlighter_color: HIGHLIGHTER_YELLOW,
            previous: Tool::Pen,
            keeps_tool: false,
            snaps: false,
            has_lasso: false,
            space_held: false,
            is_read_only: false,
            only_watches: false,
        }
    }
}

impl Toolbox {
    /// Returns the tool that the next press will use.
    pub fn active(&self) -> Tool {
        if self.space_held || self.only_watches { Tool::Hand } else { self.tool }
    }

    /// Returns the look of the next stroke.
    pub fn stroke_look(&self) -> Look {
        match self.tool {
            Tool::Highlighter => Look::highlighter(self.highlighter_color),
            _ => self.look,
        }
    }

    /// Changes the look of what the selected tool adds.
    pub fn change_look(&mut self, change: LookChange) {
        match (self.tool, change) {
            (Tool::Highlighter, LookChange::Color(color)) => self.highlighter_color = color,
            _ => self.look = change.apply(self.look),
        }
    }

    /// Returns the font size of new texts, in board pixels.
    pub fn text_size(&self) -> f32 {
        self.look.text_px()
    }
}

/// Returns whether this person may and wants to change the board.
pub fn can_draw(toolbox: Option<Res<Toolbox>>) -> bool {
    toolbox.is_none_or(|toolbox| !toolbox.only_watches)
}
