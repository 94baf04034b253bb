//! At the bottom: the controls of the time-lapse. Its slider has the colours of the people who made the steps.

use crate::{
    board::may_draw,
    drawing::theme::{Theme, Tokens},
    editor::{Command, Open, People, View},
    panels::{
        cursors,
        icons::Icon,
        participants::Palette,
        widgets::{self, ButtonState, Face},
    },
    time_lapse::{Activity, TimeLapse, Viewing},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{
        self, Align, Align2, Color32, Context, FontId, Id, Key, Label, LayerId, Layout, Order, RichText, Sense, Shape,
        StrokeKind, Ui, pos2, text::LayoutJob, vec2,
    },
};
use bevy_quorum::prelude::*;

const WIDTH_MAX_PX: f32 = 560.0;
const TRACK_PX: f32 = 8.0;
const KNOB_PX: f32 = 9.0;
/// The width of the narrowest stripe of colour on the track.
const STRIPE_PX: f32 = 2.0;

pub fn show(
    mut contexts: EguiContexts,
    (rooms, people, open): (Query<&Room>, Res<People>, Res<Open>),
    (theme, view): (Res<Theme>, Res<View>),
    mut lapse: ResMut<TimeLapse>,
    mut commands: MessageWriter<Command>,
) -> Result {
    let (Some(viewing), Some(room)) = (&mut lapse.0, rooms.iter().next()) else { return Ok(()) };
    let (context, tokens, palette) = (&contexts.ctx_mut()?.clone(), theme.tokens(), Palette::new(&people, room));
    let before = (viewing.moment(), viewing.activity());
    if *open == Open::Nothing {
        read_keys(context, viewing);
    }
    if let Some((author, area)) = viewing.touched() {
        mark(context, *view, area, people.name(author), palette.of(author));
    }
    let window = context.content_rect().width();
    // Except on phones, the bottom row has the zoom and the status, which can be long.
    let row = u8::from(!widgets::is_phone(context));
    widgets::panel_in_row(context, tokens, "time-lapse", Align2::CENTER_BOTTOM, row, |ui| {
        ui.set_width((window - 2.0 * widgets::MARGIN_PX - widgets::FRAME_WIDTH_PX).clamp(0.0, WIDTH_MAX_PX));
        if let Some(remark) = viewing.remark() {
            egui::Frame::new().inner_margin(8).show(ui, |ui| {
                ui.add(Label::new(RichText::new(remark).color(tokens.weak_text)).wrap());
            });
        }
        from_the_right(ui, |ui| {
            let close =
                Face { icon: Icon::Close, label: "Back to the present", keys: crate::editor::Command::Close.keys() };
            if widgets::icon_button(ui, tokens, close, ButtonState::Enabled) {
                commands.write(Command::TimeLapse);
            }
            if may_draw(room) && viewing.can_restore() {
                let restore = widgets::primary_button(ui, tokens, Icon::Undo, "Restore");
                widgets::tooltip(tokens, &restore, "Make the board like this for everybody", "you can undo it");
                restore.clicked().then(|| viewing.restore());
            }
            caption(ui, tokens, describe(viewing, &people));
        });
        if matches!(viewing.activity(), Activity::Paused | Activity::Playing) && viewing.steps() > 0 {
            ui.horizontal(|ui| {
                ui.spacing_mut().item_spacing.x = 0.0;
                buttons(ui, tokens, viewing);
                slider(ui, tokens, &palette, viewing);
            });
        }
    });
    if before != (viewing.moment(), viewing.activity()) {
        context.request_repaint();
    }
    Ok(())
}

fn read_keys(context: &Context, viewing: &mut Viewing) {
    let keys = context.input(|input| {
        let key = |event: &egui::Event| match event {
            egui::Event::Key { key, pressed: true, repeat, .. } if !repeat || *key != Key::Space => Some(*key),
            _ => None,
        };
        input.events.iter().filter_map(key).collect::<Vec<_>>()
    });
    for key in keys.into_iter().filter(|_| !context.text_edit_focused()) {
        match key {
            _ if !matches!(viewing.activity(), Activity::Paused | Activity::Playing) => {}
            Key::Space => viewing.play_or_pause(),
            Key::ArrowLeft => viewing.go_to(viewing.moment().saturating_sub(1)),
            Key::ArrowRight => viewing.go_to(viewing.moment() + 1),
            Key::Home => viewing.go_to(0),
            Key::End => viewing.go_to(viewing.steps()),
            _ => {}
        }
    }
}

/// Shows where the latest step has changed the board, and who made it.
fn mark(context: &Context, view: View, area: Rect, name: String, color: Color32) {
    let painter = context.layer_painter(LayerId::new(Order::Background, Id::new("cursors")));
    let [min, max] = [area.min, area.max].map(|corner| view.to_screen(corner)).map(|at| pos2(at.x, at.y));
    let frame = egui::Rect::from_min_max(min, max).expand(8.0);
    painter.rect_stroke(frame, 6.0, (1.5, color), StrokeKind::Outside);
    cursors::label(&painter, frame.min - vec2(0.0, cursors::ABOVE_PX), name, color, 1.0);
}

fn describe(viewing: &Viewing, people: &People) -> String {
    let (moment, steps) = (viewing.moment(), viewing.steps());
    match (viewing.activity(), viewing.author(moment)) {
        (Activity::Downloading, _) => "Fetching the history…".to_owned(),
        (Activity::Reading, _) => format!("Reading the history… {steps} steps"),
        (Activity::Restoring, _) => "Restoring this moment…".to_owned(),
        (_, Some(author)) => format!("Step {moment} of {steps}, by {}", people.name(author)),
        (_, None) if steps == 0 => "There are no steps to show".to_owned(),
        (_, None) => "Before the first step".to_owned(),
    }
}

fn from_the_right(ui: &mut Ui, add: impl FnOnce(&mut Ui)) {
    let size = vec2(ui.available_width(), widgets::button_px(ui.ctx()));
    ui.allocate_ui_with_layout(size, Layout::right_to_left(Align::Center), add);
}

/// Fills the rest of a row with a text.
fn caption(ui: &mut Ui, tokens: &Tokens, text: String) {
    let (rect, _) = ui.allocate_exact_size(ui.available_size().max(egui::Vec2::ZERO), Sense::hover());
    let text = LayoutJob::simple_singleline(text, FontId::proportional(widgets::TEXT_PX), tokens.text);
    let text = widgets::shortened(ui, text, (rect.width() - 8.0).max(0.0));
    ui.painter().galley(rect.left_center() + vec2(8.0, -text.size().y / 2.0), text, tokens.text);
}

fn buttons(ui: &mut Ui, tokens: &Tokens, viewing: &mut Viewing) {
    const BACK: &[&[(f32, f32)]] = &[&[(5.0, -5.0), (5.0, 5.0), (-3.0, 0.0)], &bar(-5.5, -3.5, 5.0)];
    const FORWARD: &[&[(f32, f32)]] = &[&[(-5.0, -5.0), (3.0, 0.0), (-5.0, 5.0)], &bar(3.5, 5.5, 5.0)];
    const PLAY: &[&[(f32, f32)]] = &[&[(-5.0, -7.5), (7.5, 0.0), (-5.0, 7.5)]];
    const PAUSE: &[&[(f32, f32)]] = &[&bar(-5.5, -2.0, 7.0), &bar(2.0, 5.5, 7.0)];
    if button(ui, tokens, BACK, ("One step back", "Left")) {
        viewing.go_to(viewing.moment().saturating_sub(1));
    }
    let (sign, label) = if viewing.activity() == Activity::Playing { (PAUSE, "Pause") } else { (PLAY, "Play") };
    if button(ui, tokens, sign, (label, "Space")) {
        viewing.play_or_pause();
    }
    if button(ui, tokens, FORWARD, ("One step forward", "Right")) {
        viewing.go_to(viewing.moment() + 1);
    }
}

/// Returns the corners of an upright bar.
const fn bar(left: f32, right: f32, half_height: f32) -> [(f32, f32); 4] {
    [(left, -half_height), (right, -half_height), (right, half_height), (left, half_height)]
}

/// Shows a button whose sign consists of filled polygons. Returns whether it was clicked.
fn button(ui: &mut Ui, tokens: &Tokens, sign: &[&[(f32, f32)]], (label, keys): (&str, &str)) -> bool {
    let (rect, response) = ui.allocate_exact_size(egui::Vec2::splat(widgets::button_px(ui.ctx())), Sense::CLICK);
    if response.hovered() {
        ui.painter().rect_filled(rect.shrink(1.0), 7.0, tokens.hover);
    }
    for polygon in sign {
        let corners = polygon.iter().map(|&(x, y)| rect.center() + vec2(x, y)).collect();
        ui.painter().add(Shape::convex_polygon(corners, tokens.text, egui::Stroke::NONE));
    }
    widgets::tooltip(tokens, &response, label, keys);
    response.clicked()
}

fn slider(ui: &mut Ui, tokens: &Tokens, palette: &Palette, viewing: &mut Viewing) {
    let size = vec2(ui.available_width().max(6.0 * KNOB_PX), widgets::button_px(ui.ctx()));
    let (rect, response) = ui.allocate_exact_size(size, Sense::CLICK | Sense::DRAG);
    let track = egui::Rect::from_center_size(rect.center(), vec2(rect.width() - 3.0 * KNOB_PX, TRACK_PX));
    let steps = viewing.steps() as f32;
    let steps_at = |x: f32| ((x - track.left()) / track.width()).clamp(0.0, 1.0) * steps;
    if let Some(pointer) = response.interact_pointer_pos() {
        viewing.go_to(steps_at(pointer.x).round() as usize);
    }
    let knob = track.left_center() + vec2(track.width() * viewing.moment() as f32 / steps, 0.0);
    let mut stripes = egui::Mesh::default();
    for stripe in 0..(track.width() / STRIPE_PX) as usize {
        let left = track.left() + stripe as f32 * STRIPE_PX;
        let author = viewing.author(steps_at(left + STRIPE_PX / 2.0).ceil() as usize);
        let color = author.map_or(tokens.border, |author| palette.of(author));
        let stripe = egui::Rect::from_x_y_ranges(left..=left + STRIPE_PX, track.y_range());
        stripes.add_colored_rect(stripe, if left < knob.x { color } else { color.gamma_multiply(0.35) });
    }
    ui.painter().add(stripes);
    ui.painter().circle(knob, KNOB_PX, tokens.panel, (2.0, tokens.text));
}
