//! A list below a text field, in which the arrow keys move a highlight.

use super::{controls, widgets};
use crate::drawing::theme::Tokens;
use bevy_egui::egui::{Align2, FontId, Key, ScrollArea, Sense, Ui, text::LayoutJob, vec2};

/// The list takes this share of the window's height.
const HEIGHT_SHARE: f32 = 0.4;

/// Returns the highlighted row after a key. It wraps round at both ends.
pub fn moved(current: usize, count: usize, key: Option<Key>) -> usize {
    match key {
        Some(Key::ArrowDown) if current + 1 < count => current + 1,
        Some(Key::ArrowDown) => 0,
        Some(Key::ArrowUp) => current.checked_sub(1).unwrap_or(count.saturating_sub(1)),
        _ => current.min(count.saturating_sub(1)),
    }
}

/// `row` returns a text, and a remark for the right edge. Returns the row that this person has clicked.
pub fn show(
    ui: &mut Ui,
    tokens: &Tokens,
    count: usize,
    current: usize,
    row: impl Fn(usize) -> (String, &'static str),
) -> Option<usize> {
    let (row_px, height) = (widgets::button_px(ui.ctx()), HEIGHT_SHARE * ui.ctx().content_rect().height());
    let (mut list, id) = (ScrollArea::vertical().max_height(height).min_scrolled_height(height), ui.id());
    if ui.data_mut(|data| std::mem::replace(data.get_temp_mut_or(id, 0), current)) != current {
        list = list.vertical_scroll_offset((current as f32 * row_px - height / 2.0).max(0.0));
    }
    ui.spacing_mut().item_spacing.y = 0.0;
    let mut clicked = None;
    list.show_rows(ui, row_px, count, |ui, rows| {
        for index in rows {
            let (rect, response) = ui.allocate_exact_size(vec2(ui.available_width(), row_px), Sense::click());
            if index == current || response.hovered() {
                ui.painter().rect_filled(rect, 7.0, if index == current { tokens.selected } else { tokens.hover });
            }
            let ((text, remark), inner, font) = (row(index), rect.shrink(10.0), FontId::proportional(widgets::TEXT_PX));
            controls::name(&response, &text);
            let remark =
                ui.painter().text(inner.right_center(), Align2::RIGHT_CENTER, remark, font.clone(), tokens.weak_text);
            let text = widgets::shortened(
                ui,
                LayoutJob::simple_singleline(text, font, tokens.text),
                remark.left() - inner.left(),
            );
            ui.painter().galley(inner.left_center() - vec2(0.0, text.size().y / 2.0), text, tokens.text);
            clicked = clicked.or(response.clicked().then_some(index));
        }
    });
    clicked
}
