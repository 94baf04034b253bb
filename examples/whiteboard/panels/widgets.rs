//! The building blocks of all panels: floating panels, buttons, tooltips and dialogs.

use super::{
    controls,
    icons::{self, Icon},
};
use crate::drawing::theme::Tokens;
pub use crate::editor::{BUTTON_PX, FRAME_PX, MARGIN_PX, Screen, TOUCH_PX};
use bevy_egui::egui::{
    self, Align2, Area, Color32, Context, CornerRadius, FontFamily, FontId, Frame, Galley, Id, Margin, Order, Response,
    RichText, ScrollArea, Sense, Shadow, Stroke, StrokeKind, TextStyle, Ui, Vec2,
    epaint::FontColorTransferFunction,
    text::{LayoutJob, TextWrapping},
    vec2,
};
use std::sync::Arc;

pub const TEXT_PX: f32 = 13.0;
const SMALL_TEXT_PX: f32 = 11.5;
const SIDE_PANEL_PX: f32 = 300.0;
/// The smallest distance between two panels.
pub const PANEL_GAP_PX: f32 = 8.0;
/// The width that a panel adds to its content.
pub const FRAME_WIDTH_PX: f32 = 12.0;
/// The height of a dialog's title and margins, and of the space above and below it.
const AROUND_DIALOG_PX: f32 = 140.0;

pub fn is_phone(context: &Context) -> bool {
    Screen::of(context) != Screen::Desktop
}

pub fn button_px(context: &Context) -> f32 {
    Screen::of(context).button_px()
}

pub fn row_px(context: &Context) -> f32 {
    Screen::of(context).row_px()
}

/// Gives egui's own widgets the colours of the theme.
pub fn apply_theme(style: &mut egui::Style, tokens: &Tokens) {
    for (text, size) in [
        (TextStyle::Body, TEXT_PX),
        (TextStyle::Button, TEXT_PX),
        (TextStyle::Small, SMALL_TEXT_PX),
        (TextStyle::Heading, 17.0),
    ] {
        style.text_styles.insert(text, FontId::new(size, FontFamily::Proportional));
    }
    style.spacing.item_spacing = vec2(4.0, 4.0);
    style.interaction.tooltip_delay = 0.35;
    style.interaction.selectable_labels = false;
    let visuals = &mut style.visuals;
    // With a different one in each theme, egui would draw all letters again when the theme changes, and the panels would
    // disappear in the meantime.
    visuals.text_options.color_transfer_function = FontColorTransferFunction::DARK_MODE_DEFAULT;
    visuals.override_text_color = Some(tokens.text);
    visuals.window_fill = tokens.panel;
    visuals.panel_fill = tokens.panel;
    visuals.window_stroke = Stroke::new(1.0, tokens.border);
    visuals.menu_corner_radius = CornerRadius::same(8);
    visuals.popup_shadow = shadow(tokens);
    visuals.selection.bg_fill = tokens.selected;
    visuals.selection.stroke = Stroke::new(1.0, tokens.accent);
    visuals.extreme_bg_color = tokens.hover;
}

fn shadow(tokens: &Tokens) -> Shadow {
    Shadow { offset: [0, 3], blur: 14, spread: 0, color: tokens.shadow }
}

pub fn frame(tokens: &Tokens) -> Frame {
    Frame::new()
        .fill(tokens.panel)
        .stroke(Stroke::new(1.0, tokens.border))
        .corner_radius(CornerRadius::same(10))
        .shadow(shadow(tokens))
        .inner_margin(Margin::same(5))
}

/// Shows a panel that floats at an edge of the window.
pub fn panel<R>(context: &Context, tokens: &Tokens, id: &str, edge: Align2, add: impl FnOnce(&mut Ui) -> R) -> R {
    panel_in_row(context, tokens, id, edge, 0, add)
}

/// Shows a panel with room for `row` other panels between it and the edge.
pub fn panel_in_row<R>(
    context: &Context,
    tokens: &Tokens,
    id: &str,
    edge: Align2,
    row: u8,
    add: impl FnOnce(&mut Ui) -> R,
) -> R {
    let inward = -edge.to_sign() * vec2(0.0, f32::from(row) * row_px(context));
    panel_at(context, tokens, id, edge, inward, add)
}

/// Shows a panel at this distance from its usual place at an edge.
pub fn panel_at<R>(
    context: &Context,
    tokens: &Tokens,
    id: &str,
    edge: Align2,
    offset: Vec2,
    add: impl FnOnce(&mut Ui) -> R,
) -> R {
    let inward = -edge.to_sign() * MARGIN_PX;
    let earlier = context.memory(|memory| memory.area_rect(Id::new(id)));
    let shown = area(id, edge, inward + offset).show(context, |ui| frame(tokens).show(ui, add).inner);
    // A panel is placed by the size that it had in the previous frame, so a longer text would run over the window's edge.
    if earlier.is_some_and(|earlier| (earlier.size() - shown.response.rect.size()).length() > 1.0) {
        context.request_repaint();
    }
    shown.inner
}

/// Positions a panel at an edge of the window.
pub fn area(id: &str, edge: Align2, offset: Vec2) -> Area {
    Area::new(Id::new(id)).order(Order::Middle).anchor(edge, offset).fade_in(false)
}

/// Shows contents that scroll if they are taller than this.
pub fn scrolling<R>(ui: &mut Ui, height: f32, add: impl FnOnce(&mut Ui) -> R) -> R {
    scroll_area(height).show(ui, add).inner
}

pub fn scroll_area(height: f32) -> ScrollArea {
    ScrollArea::vertical().max_height(height).min_scrolled_height(height)
}

/// Returns the height of buttons in this window.
fn height(ui: &Ui) -> f32 {
    button_px(ui.ctx())
}

/// What a button shows, and what its tooltip says.
#[derive(Clone, Copy)]
pub struct Face<'a> {
    pub icon: Icon,
    pub label: &'a str,
    /// The keyboard shortcut, or an empty string.
    pub keys: &'a str,
}

impl Face<'_> {
    /// Takes the label and the keys from the table of actions.
    pub fn of(command: crate::editor::Command, icon: Icon) -> Self {
        Self { icon, label: command.label(), keys: command.keys() }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ButtonState {
    Enabled,
    Selected,
    Disabled,
}

impl ButtonState {
    pub fn enabled_if(enabled: bool) -> Self {
        if enabled { Self::Enabled } else { Self::Disabled }
    }
}

/// Shows a square button with an icon. Returns whether it was clicked.
pub fn icon_button(ui: &mut Ui, tokens: &Tokens, face: Face, state: ButtonState) -> bool {
    let sense = if state == ButtonState::Disabled { Sense::hover() } else { Sense::click() };
    let (rect, response) = ui.allocate_exact_size(Vec2::splat(height(ui)), sense);
    let (fill, color) = match state {
        ButtonState::Selected => (tokens.selected, tokens.accent),
        ButtonState::Disabled => (Color32::TRANSPARENT, tokens.weak_text.gamma_multiply(0.45)),
        ButtonState::Enabled if response.hovered() => (tokens.hover, tokens.text),
        ButtonState::Enabled => (Color32::TRANSPARENT, tokens.text),
    };
    let opacity = ui.ctx().animate_bool_with_time(response.id, fill != Color32::TRANSPARENT, 0.12);
    ui.painter().rect_filled(rect.shrink(1.0), 7.0, fill.gamma_multiply(opacity));
    icons::paint(ui.painter(), rect.center(), face.icon, color);
    tooltip(tokens, &response, face.label, face.keys);
    response.clicked()
}

/// Shows a tooltip with a keyboard shortcut, or some other short remark, next to the text.
pub fn tooltip(tokens: &Tokens, response: &Response, label: &str, keys: &str) {
    controls::name(response, label);
    response.clone().on_hover_ui(|ui| {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = 8.0;
            ui.label(RichText::new(label).size(12.0));
            if !keys.is_empty() {
                ui.label(RichText::new(keys).size(12.0).color(tokens.weak_text));
            }
        });
    });
}

/// Shows a panel's main button, on a coloured background. Without a label, it is square.
pub fn primary_button(ui: &mut Ui, tokens: &Tokens, icon: Icon, label: &str) -> Response {
    let font = FontId::proportional(TEXT_PX);
    let on_accent = readable_on(tokens.accent);
    let text = ui.painter().layout_no_wrap(label.to_owned(), font, on_accent);
    let width = if label.is_empty() { height(ui) } else { text.size().x + 46.0 };
    let size = vec2(width, height(ui));
    let (rect, response) = ui.allocate_exact_size(size, Sense::click());
    let fill = if response.hovered() { tokens.accent.gamma_multiply(0.9) } else { tokens.accent };
    ui.painter().rect_filled(rect, 8.0, fill);
    let center = if label.is_empty() { rect.center() } else { rect.left_center() + vec2(20.0, 0.0) };
    icons::paint(ui.painter(), center, icon, on_accent);
    let at = rect.left_center() + vec2(34.0, -text.size().y / 2.0);
    ui.painter().galley(at, text, on_accent);
    controls::name(&response, label);
    response
}

/// Shows a text button with an outline.
pub fn secondary_button(ui: &mut Ui, tokens: &Tokens, label: &str) -> Response {
    let text = ui.painter().layout_no_wrap(label.to_owned(), FontId::proportional(12.5), tokens.text);
    let (rect, response) = ui.allocate_exact_size(vec2(text.size().x + 24.0, height(ui)), Sense::click());
    let fill = if response.hovered() { tokens.hover } else { Color32::TRANSPARENT };
    ui.painter().rect(rect, 8.0, fill, Stroke::new(1.0, tokens.border), StrokeKind::Inside);
    ui.painter().galley(rect.center() - text.size() / 2.0, text, tokens.text);
    controls::name(&response, label);
    response
}

/// Shows a text button without an outline that takes the whole width.
pub fn menu_item(ui: &mut Ui, tokens: &Tokens, label: &str) -> Response {
    let (rect, response) = ui.allocate_exact_size(vec2(ui.available_width(), height(ui)), Sense::click());
    ui.painter().rect_filled(rect, 7.0, if response.hovered() { tokens.hover } else { Color32::TRANSPARENT });
    let (at, font) = (rect.left_center() + vec2(10.0, 0.0), FontId::proportional(TEXT_PX));
    ui.painter().text(at, Align2::LEFT_CENTER, label, font, tokens.text);
    controls::name(&response, label);
    response
}

/// Shows a text button that doesn't attract attention.
pub fn quiet_button(ui: &mut Ui, tokens: &Tokens, label: &str) -> Response {
    let text = ui.painter().layout_no_wrap(label.to_owned(), FontId::proportional(12.5), tokens.weak_text);
    let (rect, response) = ui.allocate_exact_size(vec2(text.size().x, height(ui)), Sense::click());
    let color = if response.hovered() { tokens.text } else { tokens.weak_text };
    ui.painter().galley_with_override_text_color(rect.left_center() - vec2(0.0, text.size().y / 2.0), text, color);
    controls::name(&response, label);
    response
}

/// Lays out text in a single line. Text that is too long ends with "…".
pub fn shortened(ui: &Ui, text: LayoutJob, width: f32) -> Arc<Galley> {
    shortened_in(ui.ctx(), text, width)
}

pub fn shortened_in(context: &Context, mut text: LayoutJob, width: f32) -> Arc<Galley> {
    text.wrap = TextWrapping::truncate_at_width(width);
    context.fonts_mut(|fonts| fonts.layout_job(text))
}

/// Returns black or white, whichever is easier to read on this background.
fn readable_on(background: Color32) -> Color32 {
    let [r, g, b] = [background.r(), background.g(), background.b()].map(f32::from);
    let brightness = 0.299 * r + 0.587 * g + 0.114 * b;
    if brightness > 150.0 { Color32::from_rgb(0x17, 0x17, 0x1c) } else { Color32::WHITE }
}

/// Shows a line of text with an icon that says whether it is good news.
pub fn fact(ui: &mut Ui, tokens: &Tokens, icon: Icon, text: &str) {
    ui.horizontal_top(|ui| {
        let (rect, _) = ui.allocate_exact_size(vec2(22.0, 18.0), Sense::hover());
        let color = match icon {
            Icon::Check => tokens.good,
            Icon::Alert => tokens.warning,
            _ => tokens.weak_text,
        };
        icons::paint(ui.painter(), rect.center() - vec2(2.0, 0.0), icon, color);
        ui.add(egui::Label::new(RichText::new(text).size(12.5).color(tokens.text)).wrap());
    });
    ui.add_space(3.0);
}

/// Shows bad news, under a name that tests can wait for.
pub fn warning(ui: &mut Ui, tokens: &Tokens, text: &str) {
    let shown = ui.scope(|ui| fact(ui, tokens, Icon::Alert, text));
    controls::name(&shown.response.interact(Sense::click()), "Warning");
}

/// Shows a dialog in the middle of the window. Returns `false` once it is closed with its close button or a click
/// outside it.
pub fn dialog(context: &Context, tokens: &Tokens, title: &str, width: f32, add: impl FnOnce(&mut Ui)) -> bool {
    let backdrop = Area::new(Id::new((title, "backdrop"))).order(Order::Foreground).fixed_pos(egui::Pos2::ZERO);
    let window = context.content_rect();
    let width = width.min(window.width() - 2.0 * (MARGIN_PX + 22.0));
    let clicked_beside = backdrop.show(context, |ui| {
        let response = ui.allocate_rect(window, Sense::click());
        ui.painter().rect_filled(window, 0.0, tokens.backdrop);
        response.clicked()
    });
    let card = Area::new(Id::new(title)).order(Order::Tooltip).anchor(Align2::CENTER_CENTER, Vec2::ZERO);
    let clicked_cross = card.show(context, |ui| {
        frame(tokens).corner_radius(CornerRadius::same(14)).inner_margin(Margin::same(22)).show(ui, |ui| {
            ui.set_width(width);
            let clicked = title_row(ui, tokens, title);
            ui.add_space(6.0);
            scrolling(ui, window.height() - AROUND_DIALOG_PX, |ui| {
                ui.set_min_width(width);
                add(ui);
            });
            clicked
        })
    });
    !(clicked_beside.inner || clicked_cross.inner.inner)
}

/// Shows a panel at the top right that leaves the board in sight. Returns `false` once its close button is clicked.
pub fn side_panel(context: &Context, tokens: &Tokens, title: &str, add: impl FnOnce(&mut Ui)) -> bool {
    let top = MARGIN_PX + if is_phone(context) { 0.0 } else { row_px(context) };
    let panel = area(title, Align2::RIGHT_TOP, vec2(-MARGIN_PX, top)).order(Order::Foreground).show(context, |ui| {
        let frame = frame(tokens).inner_margin(Margin::same(10));
        frame.show(ui, |ui| {
            let whole = context.content_rect().width() - 2.0 * MARGIN_PX - frame.total_margin().sum().x;
            // The panels behind it would show in a narrow gap.
            ui.set_width(if whole < 1.5 * SIDE_PANEL_PX { whole } else { SIDE_PANEL_PX });
            let clicked = title_row(ui, tokens, title);
            add(ui);
            clicked
        })
    });
    !panel.inner.inner
}

/// Returns whether the close button was clicked.
fn title_row(ui: &mut Ui, tokens: &Tokens, title: &str) -> bool {
    let row = vec2(ui.available_width(), height(ui));
    let clicked = ui.allocate_ui_with_layout(row, egui::Layout::left_to_right(egui::Align::Center), |ui| {
        ui.label(RichText::new(title).heading());
        let right = egui::Layout::right_to_left(egui::Align::Center);
        let face = Face::of(crate::editor::Command::Close, Icon::Close);
        ui.with_layout(right, |ui| icon_button(ui, tokens, face, ButtonState::Enabled)).inner
    });
    clicked.inner
}

/// Shows a button that confirms something, and one that cancels it. Returns which of them was clicked.
pub fn confirmation(ui: &mut Ui, tokens: &Tokens, label: &str) -> Option<bool> {
    let row = ui.horizontal(|ui| {
        ui.spacing_mut().item_spacing.x = 8.0;
        let is_confirmed = primary_button(ui, tokens, Icon::Check, label).clicked();
        (secondary_button(ui, tokens, "Cancel").clicked() || is_confirmed).then_some(is_confirmed)
    });
    row.inner
}
