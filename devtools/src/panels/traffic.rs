//! A chart of the bytes per second over the last half minute.

use bevy_egui::egui::{self, Align2, FontId, Stroke, pos2, vec2};
use std::collections::{BTreeMap, VecDeque};

/// The number of measurements that are shown.
const KEPT: usize = 120;
const HEIGHT: f32 = 70.0;

/// The measurements of several lines, by the number of their colour.
#[derive(Default)]
pub struct Traffic(BTreeMap<usize, VecDeque<f32>>);

impl Traffic {
    pub fn add(&mut self, measurements: impl IntoIterator<Item = (usize, f64)>) {
        for (number, bytes) in measurements {
            let line = self.0.entry(number).or_default();
            line.push_front(bytes as f32);
            line.truncate(KEPT);
        }
    }

    pub fn show(&self, ui: &mut egui::Ui) {
        let (response, painter) = ui.allocate_painter(vec2(ui.available_width(), HEIGHT), egui::Sense::hover());
        painter.rect_filled(response.rect, 3.0, ui.visuals().extreme_bg_color);
        let area = response.rect.shrink(3.0);
        let top = (self.0.values().flatten().fold(1.0_f32, |most, bytes| most.max(*bytes)) / 5_000.0).ceil() * 5_000.0;
        for (number, line) in &self.0 {
            let point = |(age, bytes): (usize, &f32)| {
                pos2(
                    area.right() - area.width() * age as f32 / KEPT as f32,
                    area.bottom() - area.height() * bytes / top,
                )
            };
            painter.line(line.iter().enumerate().map(point).collect(), Stroke::new(1.2, super::color(*number)));
        }
        let scale = format!("{} kB/s", top / 1_000.0);
        painter.text(area.left_top(), Align2::LEFT_TOP, scale, FontId::proportional(11.0), ui.visuals().text_color());
    }
}
