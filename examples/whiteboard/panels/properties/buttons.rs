//! The small buttons of the properties panel.

use crate::{
    drawing::theme::Tokens,
    panels::{controls, widgets},
};
use bevy_egui::egui::{Color32, Painter, Rect, RichText, Sense, Stroke, Ui, Vec2, vec2};

pub const SWATCH_PX: f32 = 28.0;

/// Returns the size of a button with this height, or a larger one for fingers.
fn target(ui: &Ui, height: f32) -> Vec2 {
    if widgets::is_phone(ui.ctx()) { Vec2::splat(widgets::TOUCH_PX) } else { vec2(SWATCH_PX, height) }
}

pub fn heading(ui: &mut Ui, tokens: &Tokens, text: &str) {
    controls::section(ui, Some(text));
    ui.label(RichText::new(text).size(10.5).color(tokens.weak_text));
}

pub fn swatch(ui: &mut Ui, tokens: &Tokens, color: Color32, is_selected: bool, name: &str) -> bool {
    let (rect, response) = ui.allocate_exact_size(target(ui, SWATCH_PX), Sense::click());
    let growth = ui.ctx().animate_bool_with_time(response.id, response.hovered() || is_selected, 0.12);
    // The border shows colours that are close to the panel's.
    ui.painter().circle(rect.center(), 8.5 + growth * 1.2, color, Stroke::new(1.0, tokens.border));
    if is_selected {
        ui.painter().circle_stroke(rect.center(), 12.5, Stroke::new(1.8, tokens.accent));
    }
    widgets::tooltip(tokens, &response, name, "");
    response.clicked()
}

/// Shows the button that shows or hides further choices. It takes on the chosen colour if that is hidden.
pub fn more(ui: &mut Ui, tokens: &Tokens, shows_all: bool, hidden: Option<Color32>) -> bool {
    let (rect, response) = ui.allocate_exact_size(target(ui, SWATCH_PX), Sense::click());
    let ink = if response.hovered() { tokens.text } else { tokens.weak_text };
    if let Some(color) = hidden.filter(|_| !shows_all) {
        ui.painter().circle_filled(rect.center(), 7.0, color);
        ui.painter().circle_stroke(rect.center(), 9.8, Stroke::new(1.6, tokens.accent));
    } else {
        // On a phone, the panel opens upwards.
        let direction = if shows_all == widgets::is_phone(ui.ctx()) { 1.0 } else { -1.0 };
        let corner = |x: f32, y: f32| rect.center() + vec2(x, y * direction);
        let arrow = vec![corner(-4.0, -2.0), corner(0.0, 2.5), corner(4.0, -2.0)];
        ui.painter().line(arrow, Stroke::new(1.6, ink));
    }
    widgets::tooltip(tokens, &response, if shows_all { "Fewer choices" } else { "More choices" }, "");
    response.clicked()
}

/// Shows a button with a small drawing. Returns whether it was clicked.
pub fn small_button(
    ui: &mut Ui,
    tokens: &Tokens,
    is_selected: bool,
    name: &str,
    draw: impl FnOnce(&Painter, Rect, Color32),
) -> bool {
    let (rect, response) = ui.allocate_exact_size(target(ui, 26.0), Sense::click());
    let fill = match is_selected {
        true => tokens.selected,
        false if response.hovered() => tokens.hover,
        false => Color32::TRANSPARENT,
    };
    ui.painter().rect_filled(rect, 7.0, fill);
    draw(ui.painter(), rect, if is_selected { tokens.accent } else { tokens.text });
    widgets::tooltip(tokens, &response, name, "");
    response.clicked()
}
