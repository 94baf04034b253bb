//! The drawings on the panel's buttons, each of which shows what its button does.

use crate::{
    board::{Align, Bends, FillStyle, Head, LineStyle, LookChange, STEPS_PER_PX, Typeface, steps},
    drawing::letters::{Font, share_before},
    panels::fonts::family,
    tools::TEXT_SIZES,
};
use bevy_egui::egui::{Align2, Color32, FontId, Painter, Pos2, Rect, Shape, Stroke, vec2};

const LINE_PX: f32 = 1.8;
const THIN_PX: f32 = 1.3;
const SQUARE: [(f32, f32); 4] = [(-7.0, -7.0), (7.0, -7.0), (7.0, 7.0), (-7.0, 7.0)];

pub struct Sample {
    painter: Painter,
    center: Pos2,
    ink: Color32,
    /// Negative in a mirrored drawing.
    right: f32,
}

impl Sample {
    pub fn new(painter: &Painter, button: Rect, ink: Color32) -> Self {
        Self { painter: painter.clone(), center: button.center(), ink, right: 1.0 }
    }

    /// Draws a change. `color` is that of the elements.
    pub fn of(self, change: LookChange, color: Color32) {
        match change {
            LookChange::Width(width) => self.width((f32::from(width) / STEPS_PER_PX).min(7.0)),
            LookChange::Line(style) => self.dashes(style),
            LookChange::SharpCorners(_) => self.line(LINE_PX, [(-5.5, 6.0), (-5.5, -5.0), (6.5, -5.0)]),
            LookChange::Sketchy(_) => {
                let xs = (-6_i8..=6).map(|step| f32::from(step) * 1.5);
                self.line(LINE_PX, xs.map(|x| (x, (x * 0.75).sin() * (3.4 - x.abs() / 4.0))));
            }
            LookChange::Opacity(opacity) => {
                self.painter.circle(self.center, 8.0, color.gamma_multiply(f32::from(opacity) / 100.0), (1.0, color));
            }
            LookChange::TextSize(size) => {
                let smaller = TEXT_SIZES.iter().filter(|(other, _)| steps(*other) < size).count();
                self.text("A", FontId::proportional(11.0 + 2.5 * smaller as f32));
            }
            // Letters in that font would make a page fetch it.
            LookChange::Typeface(Some(Typeface::Mono)) => self.text("</>", FontId::proportional(12.5)),
            LookChange::Typeface(Some(Typeface::Hand)) => self.text("Aa", FontId::new(15.0, family(Font::Handwriting))),
            LookChange::Typeface(_) => self.text("Aa", FontId::proportional(15.0)),
            LookChange::FillStyle(style) => self.fill(style),
            LookChange::TextAlign(Some(align)) => self.lines_of_text(align),
            LookChange::VerticalAlign(align) => {
                let y = 7.0 * share_before(align) - 3.5;
                self.closed(&SQUARE, false);
                self.line(2.2, [(-4.0, y), (4.0, y)]);
            }
            LookChange::Bends(Some(bends)) => self.bends(bends),
            LookChange::StartHead(Some(head)) => Self { right: -1.0, ..self }.head(head),
            LookChange::EndHead(Some(head)) => self.head(head),
            // The other changes have swatches, or no button.
            _ => {}
        }
    }

    /// Draws a frame with a disc that its corner cuts off.
    pub fn clipping(self) {
        let inside = Rect::from_min_max(self.at(SQUARE[0]), self.at(SQUARE[2]));
        self.painter.with_clip_rect(inside).circle_filled(self.at((4.0, 4.0)), 6.0, self.ink);
        self.closed(&SQUARE, false);
    }

    fn width(&self, width: f32) {
        self.line(width, [(-8.0, 0.0), (8.0, 0.0)]);
        for x in [-8.0, 8.0] {
            self.painter.circle_filled(self.at((x, 0.0)), width / 2.0, self.ink);
        }
    }

    fn dashes(&self, style: LineStyle) {
        let (dash, count) = match style {
            LineStyle::Solid => (18.0, 1_u8),
            LineStyle::Dashed => (4.5, 3),
            LineStyle::Dotted => (1.8, 5),
        };
        for from in (0..count).map(|number| f32::from(number) * (dash + 2.25) - 9.0) {
            self.line(LINE_PX, [(from, 0.0), (from + dash, 0.0)]);
        }
    }

    fn fill(&self, style: FillStyle) {
        self.closed(&SQUARE, style == FillStyle::Solid);
        let sides: &[f32] = match style {
            FillStyle::Solid => &[],
            FillStyle::Hachure => &[1.0],
            FillStyle::CrossHatch => &[1.0, -1.0],
            FillStyle::Zigzag => {
                return self.line(1.0, [(-7.0, -1.0), (1.0, -7.0), (-6.0, 7.0), (7.0, -5.0), (1.0, 7.0), (7.0, 2.0)]);
            }
        };
        for side in sides {
            for ends in [[(-7.0, 0.0), (0.0, -7.0)], [(-7.0, 7.0), (7.0, -7.0)], [(0.0, 7.0), (7.0, 0.0)]] {
                self.line(1.0, ends.map(|(x, y)| (x * side, y)));
            }
        }
    }

    fn lines_of_text(&self, align: Align) {
        for (y, length) in [(-5.0, 15.0), (0.0, 8.0), (5.0, 12.0)] {
            let left = (15.0 - length) * share_before(align) - 7.5;
            self.line(LINE_PX, [(left, y), (left + length, y)]);
        }
    }

    fn bends(&self, bends: Bends) {
        match bends {
            Bends::Sharp => self.line(LINE_PX, [(-8.0, 6.0), (8.0, -6.0)]),
            Bends::Curved | Bends::RoundCorners => {
                let angles = (0_u8..=8).map(|step| f32::from(step) / 16.0 * std::f32::consts::PI);
                self.line(LINE_PX, angles.map(|angle| (8.0 - 15.0 * angle.cos(), 6.0 - 12.0 * angle.sin())));
            }
            Bends::Elbows => self.line(LINE_PX, [(-8.0, 6.0), (0.0, 6.0), (0.0, -6.0), (8.0, -6.0)]),
        }
    }

    fn head(&self, head: Head) {
        let is_filled = matches!(head, Head::Triangle | Head::Diamond | Head::Dot);
        let bar = |x| self.line(THIN_PX, [(x, -5.0), (x, 5.0)]);
        match head {
            Head::None => {}
            Head::Arrow => self.line(THIN_PX, [(2.0, -4.5), (9.0, 0.0), (2.0, 4.5)]),
            Head::Triangle | Head::HollowTriangle => self.closed(&[(0.0, -4.2), (9.0, 0.0), (0.0, 4.2)], is_filled),
            Head::Diamond | Head::HollowDiamond => {
                self.closed(&[(0.0, 0.0), (5.0, -3.6), (10.0, 0.0), (5.0, 3.6)], is_filled)
            }
            Head::Dot | Head::Circle => {
                _ = self.painter.circle(self.at((4.0, 0.0)), 3.6, self.inside(is_filled), (THIN_PX, self.ink))
            }
            Head::Bar => bar(9.0),
            Head::One => bar(2.0),
            Head::Many | Head::OneOrMany => self.line(THIN_PX, [(9.0, -5.0), (2.0, 0.0), (9.0, 5.0)]),
        }
        if head == Head::OneOrMany {
            bar(2.0);
        }
        let is_hollow = matches!(head, Head::HollowTriangle | Head::HollowDiamond | Head::Circle);
        self.line(THIN_PX, [(-9.0, 0.0), (if is_hollow || is_filled { 0.0 } else { 9.0 }, 0.0)]);
    }

    fn text(&self, text: &str, font: FontId) {
        self.painter.text(self.center, Align2::CENTER_CENTER, text, font, self.ink);
    }

    fn line(&self, width: f32, points: impl IntoIterator<Item = (f32, f32)>) {
        self.painter.line(points.into_iter().map(|point| self.at(point)).collect(), Stroke::new(width, self.ink));
    }

    fn closed(&self, corners: &[(f32, f32)], is_filled: bool) {
        let corners = corners.iter().map(|corner| self.at(*corner)).collect();
        self.painter.add(Shape::convex_polygon(corners, self.inside(is_filled), (THIN_PX, self.ink)));
    }

    fn inside(&self, is_filled: bool) -> Color32 {
        if is_filled { self.ink } else { Color32::TRANSPARENT }
    }

    fn at(&self, (x, y): (f32, f32)) -> Pos2 {
        self.center + vec2(x * self.right, y)
    }
}
