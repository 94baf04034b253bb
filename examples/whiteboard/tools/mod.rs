//! The tools, and what the pointer and the keys do with them.

mod clipboard;
mod copies;
mod dropper;
mod edit;
mod eraser;
mod first_view;
mod flowchart;
mod hand;
mod keys;
mod laser;
mod lost;
mod menu;
mod new_shape;
mod pasted_text;
mod pen;
mod restyle;
mod select;
mod slide_edits;
#[cfg(test)]
mod tests;
mod text;
mod zoom_to_fit;

#[cfg(target_arch = "wasm32")]
pub use hand::WheelZooms;
#[cfg(target_arch = "wasm32")]
pub use keys::is_shortcut;
pub use lost::Lost;
pub use menu::MenuPosition;
pub use select::{TURN_HANDLE, TURN_HANDLE_PX};
pub use slide_edits::SlideEdit;
pub use text::{TEXT_SIZES, Write};
pub use zoom_to_fit::{everything, fit, fit_page};

use crate::editor::adoption;
use crate::editor::{
    Command, InputQueue, Laser, NewShape, Opened, PenPressure, PenTip, Pointer, SeenBoard, Selection, ToolSystems,
    Toolbox, Writing,
    input::{pointer, queue},
    selection,
};
use crate::{
    board,
    editor::{CanvasSystems, update_shown},
};
use bevy::{ecs::message::MessageUpdateSystems, prelude::*, window::WindowCloseRequested};
use bevy_quorum::prelude::*;

pub struct ToolsPlugin;

impl Plugin for ToolsPlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Toolbox>()
            .init_resource::<InputQueue>()
            .init_resource::<Pointer>()
            .init_resource::<PenPressure>()
            .init_resource::<hand::WheelZooms>()
            .init_resource::<PenTip>()
            .init_resource::<eraser::Eraser>()
            .init_resource::<MenuPosition>()
            .init_resource::<Opened>()
            .init_resource::<NewShape>()
            .init_resource::<Selection>()
            .init_resource::<Lost>()
            .init_resource::<crate::editor::joining::Joining>()
            .init_resource::<Laser>()
            .init_resource::<Writing>()
            .init_resource::<text::StrayKeys>()
            .add_message::<Write>()
            .add_message::<SlideEdit>()
            .init_resource::<select::Gesture>()
            .init_resource::<clipboard::Clipboard>()
            .init_resource::<crate::transfer::draw_queue::DrawQueue>()
            .add_observer(clipboard::add_picture)
            .add_message::<Command>()
            .configure_sets(Update, (ToolSystems::Choose, ToolSystems::Act).chain().before(CanvasSystems::Draw))
            .add_systems(First, queue::spread_over_frames.after(MessageUpdateSystems))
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
                    text::divert_invitation,
                    keys::read_keys,
                    text::close_for_commands,
                    keys::run_commands,
                    queue::note_commands,
                )
                    .chain()
                    .in_set(ToolSystems::Choose),
            )
            .add_systems(
                Update,
                (
                    pointer::track,
                    (menu::detect_long_press, selection::drop_erased, adoption::adopt),
                    (zoom_to_fit::zoom, edit::edit_selection, flowchart::grow, clipboard::paste, hand::pan_and_zoom)
                        .chain(),
                    (
                        pen::draw,
                        new_shape::draw,
                        eraser::erase,
                        laser::point,
                        dropper::take_color,
                        lost::bring_back,
                        slide_edits::edit_slides,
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

/// Puts the pen and the eraser away while this person may or wants only to watch.
fn follow_permission(rooms: Query<&Room>, board: SeenBoard, mut toolbox: ResMut<Toolbox>) {
    let only_watches =
        toolbox.is_read_only || board.is_past() || rooms.iter().next().is_some_and(|room| !board::may_draw(room));
    if toolbox.only_watches != only_watches {
        toolbox.only_watches = only_watches;
    }
}
