//! The nodes' logs, one above the other.

use super::theme;
use crate::model::Frame;
use bevy_egui::egui::{Align2, Color32, FontId, Pos2, Rect, Sense, Stroke, StrokeKind, Ui, Vec2, vec2};

const CELL_PX: Vec2 = vec2(50.0, 28.0);
/// The space for the nodes' names, and for the indexes.
const HEADERS_PX: Vec2 = vec2(32.0, 16.0);
const LEGEND: &str = "Each entry shows its term and its content. Filled ones are committed, up to the bar.   \
    · a new leader's empty entry   cfg members   mark, ok a snapshot   new a branch";

/// Returns the height of a panel for the logs.
pub fn height(frame: &Frame) -> f32 {
    HEADERS_PX.y + CELL_PX.y * frame.nodes.len() as f32 + 50.0
}

pub fn show(ui: &mut Ui, frame: &Frame) {
    let size = vec2(ui.available_width(), HEADERS_PX.y + CELL_PX.y * frame.nodes.len() as f32);
    let (area, _) = ui.allocate_exact_size(size, Sense::hover());
    let (painter, columns) = (ui.painter_at(area), (((size.x - HEADERS_PX.x) / CELL_PX.x) as u64).clamp(1, 24));
    let first = frame.nodes.iter().map(|node| node.last()).max().unwrap_or(0).saturating_sub(columns) + 1;
    let cell = |row: usize, index: u64| {
        Rect::from_min_size(area.min + HEADERS_PX + CELL_PX * vec2((index - first) as f32, row as f32), CELL_PX)
            .shrink(2.0)
    };
    let write = |at: Pos2, align: Align2, text: &str, size: f32, color: Color32| {
        painter.text(at, align, text, FontId::proportional(size), color);
    };
    for index in first..first + columns {
        write(
            cell(0, index).center_top() - vec2(0.0, 2.0),
            Align2::CENTER_BOTTOM,
            &index.to_string(),
            11.0,
            theme::FAINT,
        );
    }
    for (row, node) in frame.nodes.iter().enumerate() {
        let (start, ink) = (cell(row, first), node.role.map_or(theme::BAD, |_| theme::INK));
        write(
            start.left_center() - vec2(HEADERS_PX.x, 0.0),
            Align2::LEFT_CENTER,
            &format!("S{}", node.number),
            14.0,
            ink,
        );
        if node.last() < first {
            write(start.left_center(), Align2::LEFT_CENTER, &format!("ends at {}", node.last()), 12.0, theme::FAINT);
        }
        if node.snapshot >= first {
            let covered = start.union(cell(row, node.snapshot.min(first + columns)));
            painter.rect_filled(covered, 4.0, theme::FAINT);
            write(covered.center(), Align2::CENTER_CENTER, "snapshot", 11.0, Color32::WHITE);
        }
        for entry in node.log.iter().filter(|entry| entry.index >= first && entry.index > node.snapshot) {
            let (rect, color) = (cell(row, entry.index), theme::term_color(entry.term));
            let fill = if entry.index <= node.commit { color } else { Color32::WHITE };
            painter.rect(rect, 4.0, fill, Stroke::new(2.0_f32, color), StrokeKind::Inside);
            write(rect.left_top() + vec2(4.0, 2.0), Align2::LEFT_TOP, &entry.term.to_string(), 10.0, theme::INK);
            write(rect.center() + vec2(5.0, 1.0), Align2::CENTER_CENTER, entry.label, 12.5, theme::INK);
        }
        if node.commit >= first {
            let rect = cell(row, node.commit);
            painter.vline(rect.right() + 2.0, rect.y_range(), Stroke::new(3.0_f32, theme::INK));
        }
    }
    theme::hint(ui, LEGEND);
}
