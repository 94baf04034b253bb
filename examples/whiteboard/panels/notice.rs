//! A short message that disappears after a while, and the clipboard, which reports through it.

use super::widgets;
use crate::{
    drawing::theme::Theme,
    editor::{Notice, free_area},
    platform::Clipboard,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Label, Margin, Order, vec2},
};
use bevy_quorum::prelude::*;
use std::time::Duration;

const TIME_MIN: Duration = Duration::from_millis(2600);
/// How long people need to read each letter of a longer message.
const TIME_PER_LETTER: Duration = Duration::from_millis(80);

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    mut notice: ResMut<Notice>,
    mut clipboard: Local<Clipboard>,
    waker: Option<Res<AppWaker>>,
) -> Result {
    let context = contexts.ctx_mut()?;
    if context.input(|input| input.pointer.any_released()) {
        notice.retry_rescue();
    }
    if let Some((clip, message)) = notice.to_copy.take() {
        clipboard.set(clip, message, waker.as_deref());
    }
    if let Some(result) = clipboard.result() {
        notice.report_copy(result);
    }
    let Some((text, since)) = &notice.text else { return Ok(()) };
    if since.elapsed() > TIME_MIN.max(TIME_PER_LETTER * text.len() as u32) {
        notice.text = None;
        return Ok(());
    }
    let tokens = theme.tokens();
    let window = context.content_rect();
    let from_bottom = window.height() - free_area(Vec2::new(window.width(), window.height())).max.y;
    let area = widgets::area("notice", Align2::CENTER_BOTTOM, vec2(0.0, -from_bottom));
    area.order(Order::Tooltip).interactable(false).show(context, |ui| {
        widgets::frame(tokens).inner_margin(Margin::symmetric(14, 8)).show(ui, |ui| {
            ui.set_max_width(window.width() - 2.0 * (widgets::MARGIN_PX + 14.0));
            ui.add(Label::new(capitalised(text)).wrap());
        });
    });
    context.request_repaint_after(Duration::from_millis(100));
    Ok(())
}

pub fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}
