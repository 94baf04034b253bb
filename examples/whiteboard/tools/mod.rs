//! The tools, and what the pointer and the keys do with them.

mod align;
mod arrows;
mod clipboard;
mod contents;
mod copies;
mod dropper;
mod edit;
mod eraser;
mod fingers;
mod first_view;
mod frame;
mod hand;
mod input_queue;
mod keys;
mod laser;
mod lost;
mod menu;
mod new_shape;
mod pen;
mod pen_pressure;
mod pointer;
mod select;
mod selection;
mod snap;
#[cfg(all(test, feature = "playtest"))]
mod tests;
mod text;
mod zoom_to_fit;

pub use align::{Alignment, Axis};
pub use arrows::holders;
pub use contents::{Locked, with_contents};
pub use edit::Direction;
pub use first_view::Opened;
pub use frame::{HANDLES, Handle, SelectionFrame};
#[cfg(target_arch = "wasm32")]
pub use hand::WheelZooms;
pub use input_queue::InputQueue;
pub use keys::{Command, SHORTCUTS};
#[cfg(target_arch = "wasm32")]
pub use keys::{Modifiers, is_shortcut, shortcut_letter};
pub use laser::{Laser, Trail};
pub use lost::Lost;
pub use menu::MenuPosition;
pub use new_shape::{FRAME_TEXT_PX, NewShape};
pub use pen::PenTip;
#[cfg(target_arch = "wasm32")]
pub use pen_pressure::PenPressure;
pub use pointer::{Motion, Pointer};
pub use select::{TURN_HANDLE, TURN_HANDLE_PX};
pub use selection::Selection;
pub use snap::Guide;
pub use text::{Draft, TEXT_SIZES, Write, Writer, Writing, fit::font_size};
pub use zoom_to_fit::everything;

use crate::{
    board::{self, Look, STEPS_PER_PX, ShapeKind},
    canvas::{CanvasSystems, update_shown},
    theme::{PALETTE, WIDTHS},
};
use bevy::{ecs::message::MessageUpdateSystems, prelude::*, window::WindowCloseRequested};
use bevy_quorum::prelude::*;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tool {
    #[default]
    Pen,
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
    /// Returns the tool that a letter or digit selects.
    fn of_key(letter: &str) -> Option<Self> {
        Some(match letter {
            "v" | "1" => Self::Select,
            "r" | "2" => Self::Shape(ShapeKind::Rectangle),
            "d" | "3" => Self::Shape(ShapeKind::Diamond),
            "o" | "4" => Self::Shape(ShapeKind::Ellipse),
            "a" | "5" => Self::Shape(ShapeKind::Arrow),
            "l" | "6" => Self::Shape(ShapeKind::Line),
            "p" | "7" => Self::Pen,
            "t" | "8" => Self::Text,
            "e" | "0" => Self::Eraser,
            "n" => Self::Note,
            "f" => Self::Frame,
            "k" => Self::Laser,
            "i" => Self::Dropper,
            "h" => Self::Hand,
            _ => return None,
        })
    }

    /// Returns the shape that this tool draws between two corners, if any.
    fn shape(self) -> Option<ShapeKind> {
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
            look: Look::plain(PALETTE[0].0, steps(WIDTHS[1].0)),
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

    /// Returns the font size of new texts, in board pixels.
    pub fn text_size(&self) -> f32 {
        self.look.text_px()
    }
}

/// Converts a width or a font size in board pixels to grid steps.
pub fn steps(px: f32) -> u16 {
    (px * STEPS_PER_PX).round() as u16
}

#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
pub enum ToolSystems {
    /// Turns keys into commands, and selects the tool.
    Choose,
    /// Changes the view, the selection and the board.
    Act,
}

pub struct ToolsPlugin;

impl Plugin for ToolsPlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Toolbox>()
            .init_resource::<InputQueue>()
            .init_resource::<Pointer>()
            .init_resource::<pen_pressure::PenPressure>()
            .init_resource::<hand::WheelZooms>()
            .init_resource::<PenTip>()
            .init_resource::<eraser::Eraser>()
            .init_resource::<MenuPosition>()
            .init_resource::<Opened>()
            .init_resource::<NewShape>()
            .init_resource::<Selection>()
            .init_resource::<Lost>()
            .init_resource::<laser::Laser>()
            .init_resource::<Writing>()
            .add_message::<Write>()
            .init_resource::<select::Gesture>()
            .init_resource::<clipboard::Clipboard>()
            .add_observer(clipboard::add_picture)
            .add_message::<Command>()
            .configure_sets(Update, (ToolSystems::Choose, ToolSystems::Act).chain().before(CanvasSystems::Draw))
            .add_systems(First, input_queue::spread_over_frames.after(MessageUpdateSystems))
            // The tools also see what the panels have proposed since the board was drawn.
            .add_systems(Update, update_shown.before(ToolSystems::Choose))
            .add_systems(
                PostUpdate,
                text::close_before_exit.run_if(on_message::<WindowCloseRequested>.or_eager(on_message::<AppExit>)),
            )
            .add_systems(
                Update,
                (
                    follow_permission,
                    keys::read_keys,
                    text::close_for_commands,
                    keys::run_commands,
                    input_queue::note_commands,
                )
                    .chain()
                    .in_set(ToolSystems::Choose),
            )
            .add_systems(
                Update,
                (
                    pointer::track,
                    (menu::detect_long_press, selection::drop_erased),
                    (zoom_to_fit::zoom, edit::edit_selection, clipboard::paste, hand::pan_and_zoom).chain(),
                    (
                        pen::draw,
                        new_shape::draw,
                        eraser::erase,
                        laser::point,
                        dropper::take_color,
                        lost::bring_back,
                        select::select,
                        (text::keep_up, text::restyle, text::write, text::rescue_lost).chain(),
                        menu::open_menu,
                    )
                        .chain(),
                    (first_view::show_opened, first_view::show_drawing).chain(),
                    pointer::show_cursor,
                )
                    .chain()
                    .in_set(ToolSystems::Act),
            );
    }
}

/// Returns whether this person may and wants to change the board.
pub fn can_draw(toolbox: Option<Res<Toolbox>>) -> bool {
    toolbox.is_none_or(|toolbox| !toolbox.only_watches)
}

/// Puts the pen and the eraser away while this person may or wants only to watch.
fn follow_permission(rooms: Query<&Room>, mut toolbox: ResMut<Toolbox>) {
    let only_watches = toolbox.is_read_only || rooms.iter().next().is_some_and(|room| !board::may_draw(room));
    if toolbox.only_watches != only_watches {
        toolbox.only_watches = only_watches;
    }
}
