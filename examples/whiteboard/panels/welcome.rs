//! The text on an empty board: a welcome with hints, or a note that the board is still loading.

use super::widgets;
use crate::{
    board::Board,
    drawing::theme::Theme,
    editor::{PenTip, People, Shown, Toolbox, Writing, loading::Loading, saving::involves_server},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{
        Align2, Color32, FontId, Id, LayerId, Order, Painter, Pos2, Rect, Shape, Stroke, epaint::QuadraticBezierShape,
        pos2, vec2,
    },
};
use bevy_quorum::saved::SaveStatus;

pub fn show(
    mut contexts: EguiContexts,
    (theme, board, shown, people, tip): (Res<Theme>, Res<Board>, Res<Shown>, Res<People>, Res<PenTip>),
    (loading, toolbox, writing): (Res<Loading>, Res<Toolbox>, Res<Writing>),
    save_status: Query<&SaveStatus>,
) -> Result {
    let is_empty =
        board.is_empty() && shown.preview.shown.is_empty() && tip.0.is_none() && people.live_strokes().next().is_none();
    let context = contexts.ctx_mut()?;
    let is_phone = widgets::is_phone(context);
    let window = context.content_rect();
    let painter = context.layer_painter(LayerId::new(Order::Background, Id::new("welcome")));
    let tokens = theme.tokens();
    let opacity = |id, visible| context.animate_bool_with_time(Id::new(id), visible, 0.18);
    let loading_opacity = opacity("loading", is_empty && loading.is_receiving());
    if loading_opacity > 0.0 {
        let color = tokens.weak_text.gamma_multiply(loading_opacity);
        text(&painter, window.center(), "Loading the board…", 17.0, color);
    }
    let welcome_opacity = opacity("welcome", is_empty && loading.is_done() && writing.0.is_none());
    if welcome_opacity > 0.0 {
        let colors = [tokens.text, tokens.weak_text].map(|color| color.gamma_multiply(welcome_opacity));
        welcome(&painter, window, is_phone, toolbox.only_watches, place(save_status.iter().next()), colors);
    }
    Ok(())
}

/// Says where the board is stored.
fn place(status: Option<&SaveStatus>) -> &'static str {
    match status.copied().is_some_and(involves_server) {
        true => "The server gets only an encrypted copy of the board.",
        false => "The board is stored on your devices, not on a server.",
    }
}

fn text(painter: &Painter, at: Pos2, text: &str, size: f32, color: Color32) {
    painter.text(at, Align2::CENTER_CENTER, text, FontId::proportional(size), color);
}

fn welcome(
    painter: &Painter,
    window: Rect,
    is_phone: bool,
    only_watches: bool,
    place: &str,
    [strong, weak]: [Color32; 2],
) {
    let center = window.center();
    let size = if is_phone { 12.5 } else { 14.5 };
    text(painter, center - vec2(0.0, 34.0), "Whiteboard", 34.0, strong);
    let purpose = match only_watches {
        true => "Nobody has drawn anything yet. You will see it here.",
        false => "Draw anything. Everybody with the link sees it.",
    };
    text(painter, center + vec2(0.0, 6.0), purpose, size, weak);
    super::controls::text(painter.ctx(), place);
    text(painter, center + vec2(0.0, 30.0), place, size, weak);
    if is_phone || only_watches {
        return;
    }
    let tools = pos2(center.x, window.top() + 68.0);
    hint(painter, tools + vec2(-70.0, 62.0), tools + vec2(-20.0, 4.0), vec2(-4.0, 16.0), "Pick a tool", weak);
    let share = pos2(window.right() - 64.0, window.top() + 60.0);
    hint(painter, share + vec2(-76.0, 70.0), share, vec2(-4.0, 16.0), "Invite other people", weak);
    let help = pos2(window.right() - 38.0, window.bottom() - 62.0);
    hint(painter, help + vec2(-60.0, -66.0), help, vec2(0.0, -14.0), "Keyboard shortcuts", weak);
}

/// Draws a label with a curved arrow from `start` to `target`.
fn hint(painter: &Painter, start: Pos2, target: Pos2, label: bevy_egui::egui::Vec2, words: &str, color: Color32) {
    let tail = start + (target - start) * 0.12;
    let bend = pos2(tail.x + (target.x - tail.x) * 0.9, tail.y + (target.y - tail.y) * 0.25);
    let stroke = Stroke::new(1.4, color);
    let curve = QuadraticBezierShape::from_points_stroke([tail, bend, target], false, Color32::TRANSPARENT, stroke);
    painter.add(Shape::QuadraticBezier(curve));
    let direction = (target - bend).normalized();
    for side in [-1.0, 1.0] {
        let barb = vec2(-direction.x - side * direction.y * 0.7, -direction.y + side * direction.x * 0.7);
        painter.line_segment([target, target + barb.normalized() * 7.5], stroke);
    }
    text(painter, start + label, words, 13.5, color);
}
