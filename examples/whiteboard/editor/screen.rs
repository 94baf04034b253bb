//! The kinds of screens, and how much of each the panels leave to the board.

use bevy::math::{Rect, Vec2};
use bevy_egui::egui::Context;
use std::ops::Range;

/// The width and height of a button for a mouse.
pub const BUTTON_PX: f32 = 34.0;
/// The width and height of a button for a finger.
pub const TOUCH_PX: f32 = 44.0;
/// The distance between panels and the window's edges.
pub const MARGIN_PX: f32 = 16.0;
/// The height that a panel adds to its content, including the distance to the next panel.
pub const FRAME_PX: f32 = 18.0;
/// Narrower windows are treated as phones.
const PHONE_WIDTH_PX: f32 = 750.0;
/// So are windows of these widths that are shorter than this.
const SIDEWAYS_WIDTHS_PX: Range<f32> = 660.0..1000.0;
const SIDEWAYS_HEIGHT_PX: f32 = 480.0;
/// The approximate width of the panel in a wide window.
pub const PROPERTIES_PX: f32 = 230.0;
/// The same on a phone that is held sideways.
pub const SIDEWAYS_PROPERTIES_PX: f32 = 300.0;

/// How the panels are arranged. It depends only on the size of the window.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Screen {
    Desktop,
    /// The buttons are larger, the tools are within reach of a thumb, and fewer panels are shown.
    Phone,
    /// The same on a phone that is held sideways, where the properties are beside the tools.
    Sideways,
}

impl Screen {
    pub fn of(context: &Context) -> Self {
        Self::of_size(context.content_rect().width(), context.content_rect().height())
    }

    pub fn of_size(width_px: f32, height_px: f32) -> Self {
        if SIDEWAYS_WIDTHS_PX.contains(&width_px) && height_px < SIDEWAYS_HEIGHT_PX {
            Self::Sideways
        } else if width_px < PHONE_WIDTH_PX {
            Self::Phone
        } else {
            Self::Desktop
        }
    }

    /// Returns the width and height of a button.
    pub fn button_px(self) -> f32 {
        if self == Self::Desktop { BUTTON_PX } else { TOUCH_PX }
    }

    /// Returns the height of a panel with one row of buttons, plus the distance to the next panel.
    pub fn row_px(self) -> f32 {
        self.button_px() + FRAME_PX
    }
}

/// Returns the part of the window that no panel covers.
pub fn free_area(window: Vec2) -> Rect {
    let screen = Screen::of_size(window.x, window.y);
    let row = screen.row_px();
    let (top_left, bottom_right) = match screen {
        Screen::Desktop => (Vec2::new(PROPERTIES_PX, row), Vec2::new(0.0, row)),
        Screen::Phone => (Vec2::new(0.0, 2.0 * row), Vec2::new(0.0, 2.8 * row)),
        Screen::Sideways => (Vec2::new(0.0, row), Vec2::new(SIDEWAYS_PROPERTIES_PX, row)),
    };
    let margin = Vec2::splat(MARGIN_PX);
    let corner = top_left + margin;
    Rect::from_corners(corner, (window - bottom_right - margin).max(corner + Vec2::ONE))
}
