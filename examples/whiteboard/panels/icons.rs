//! Button icons, drawn as lines in an 18-pixel square.

use crate::editor::Alignment;
use bevy_egui::egui::{Color32, Painter, Pos2, Rect, Shape, Stroke, StrokeKind, Vec2, pos2, vec2};
use std::f32::consts::TAU;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Icon {
    Pen,
    Highlighter,
    Eraser,
    Hand,
    Select,
    Menu,
    Rectangle,
    Diamond,
    Ellipse,
    Arrow,
    Line,
    Text,
    Note,
    Picture,
    Laser,
    Link,
    Frame,
    Library,
    Previous,
    Next,
    Bin,
    /// Moves elements up or down in the stack, by one or all the way.
    Up,
    Down,
    Top,
    Bottom,
    Undo,
    Redo,
    Plus,
    Minus,
    /// The corners of a frame.
    Fit,
    Share,
    Help,
    Sun,
    Moon,
    Close,
    Copy,
    Check,
    Alert,
    Align(Alignment),
}

pub fn paint(painter: &Painter, center: Pos2, icon: Icon, color: Color32) {
    let pen = Pen { painter, center, stroke: Stroke::new(1.6, color) };
    match icon {
        Icon::Pen => pen.pencil(),
        Icon::Highlighter => {
            pen.closed(&[(-4.4, 0.6), (2.8, -7.0), (7.2, -2.8), (-0.2, 4.6)]);
            pen.lines(&[&[(-4.0, 1.4), (-6.4, 4.6), (-1.0, 4.4)], &[(-7.4, 7.6), (7.4, 7.6)]]);
        }
        Icon::Eraser => pen.eraser(),
        Icon::Hand => pen.hand(),
        Icon::Select => pen.closed(&[(-5.0, -7.0), (6.4, -0.6), (0.8, 1.2), (-2.0, 6.6)]),
        Icon::Menu => {
            pen.lines(&[&[(-6.4, -5.0), (6.4, -5.0)], &[(-6.4, 0.0), (6.4, 0.0)], &[(-6.4, 5.0), (6.4, 5.0)]])
        }
        Icon::Rectangle => pen.closed(&[(-7.0, -5.2), (7.0, -5.2), (7.0, 5.2), (-7.0, 5.2)]),
        Icon::Diamond => pen.closed(&[(0.0, -7.4), (7.4, 0.0), (0.0, 7.4), (-7.4, 0.0)]),
        Icon::Ellipse => _ = painter.circle_stroke(center, 6.8, pen.stroke),
        Icon::Arrow => pen.lines(&[&[(-7.0, 0.0), (7.0, 0.0)], &[(2.4, -4.6), (7.0, 0.0), (2.4, 4.6)]]),
        Icon::Line => pen.lines(&[&[(-7.0, 0.0), (7.0, 0.0)]]),
        Icon::Text => pen.lines(&[&[(-6.0, -4.4), (-6.0, -6.4), (6.0, -6.4), (6.0, -4.4)], &[(0.0, -6.4), (0.0, 6.6)]]),
        Icon::Picture => {
            pen.closed(&[(-7.0, -6.0), (7.0, -6.0), (7.0, 6.0), (-7.0, 6.0)]);
            pen.lines(&[&[(-7.0, 4.0), (-2.5, -0.5), (1.5, 3.5), (3.5, 1.5), (7.0, 5.0)], &[(2.5, -2.5), (3.5, -2.5)]]);
        }
        Icon::Note => {
            pen.closed(&[(-6.6, -6.6), (6.6, -6.6), (6.6, 1.6), (1.6, 6.6), (-6.6, 6.6)]);
            pen.line(&[(6.6, 1.6), (1.6, 1.6), (1.6, 6.6)]);
        }
        Icon::Laser => {
            pen.dot((3.4, -3.4), 2.6);
            pen.lines(&[&[(0.4, -0.4), (-6.8, 6.8)], &[(3.4, -7.6), (3.4, -7.4)], &[(7.4, -3.4), (7.6, -3.4)]]);
        }
        Icon::Link => pen.lines(&[&[(-4.0, 4.0), (4.0, -4.0)], &[(-2.0, -4.0), (4.0, -4.0), (4.0, 2.0)]]),
        Icon::Frame => {
            [-4.2, 4.2].into_iter().for_each(|at| pen.lines(&[&[(at, -7.4), (at, 7.4)], &[(-7.4, at), (7.4, at)]]))
        }
        Icon::Library => {
            pen.closed(&[(0.0, -4.4), (7.4, -6.0), (7.4, 4.8), (0.0, 6.4), (-7.4, 4.8), (-7.4, -6.0)]);
            pen.line(&[(0.0, -4.4), (0.0, 6.4)]);
        }
        Icon::Previous => pen.line(&[(2.6, -5.6), (-3.0, 0.0), (2.6, 5.6)]),
        Icon::Next => pen.line(&[(-2.6, -5.6), (3.0, 0.0), (-2.6, 5.6)]),
        Icon::Bin => pen.bin(),
        Icon::Up => pen.vertical_arrow(-1.0, false),
        Icon::Down => pen.vertical_arrow(1.0, false),
        Icon::Top => pen.vertical_arrow(-1.0, true),
        Icon::Bottom => pen.vertical_arrow(1.0, true),
        Icon::Undo => pen.arrow_back(1.0),
        Icon::Redo => pen.arrow_back(-1.0),
        Icon::Plus => pen.lines(&[&[(-6.0, 0.0), (6.0, 0.0)], &[(0.0, -6.0), (0.0, 6.0)]]),
        Icon::Minus => pen.lines(&[&[(-6.0, 0.0), (6.0, 0.0)]]),
        Icon::Fit => pen.frame_corners(),
        Icon::Share => pen.share(),
        Icon::Help => pen.help(),
        Icon::Sun => pen.sun(),
        Icon::Moon => pen.moon(),
        Icon::Close => pen.lines(&[&[(-5.0, -5.0), (5.0, 5.0)], &[(5.0, -5.0), (-5.0, 5.0)]]),
        Icon::Copy => pen.copy(),
        Icon::Check => pen.lines(&[&[(-6.0, 0.5), (-2.0, 4.5), (6.0, -4.5)]]),
        Icon::Alert => pen.alert(),
        Icon::Align(alignment) => pen.align(alignment),
    }
}

struct Pen<'a> {
    painter: &'a Painter,
    center: Pos2,
    stroke: Stroke,
}

impl Pen<'_> {
    fn at(&self, (x, y): (f32, f32)) -> Pos2 {
        self.center + vec2(x, y)
    }

    fn line(&self, points: &[(f32, f32)]) {
        let points: Vec<_> = points.iter().map(|&point| self.at(point)).collect();
        for end in [points[0], points[points.len() - 1]] {
            self.painter.circle_filled(end, self.stroke.width / 2.0, self.stroke.color);
        }
        self.painter.add(Shape::line(points, self.stroke));
    }

    fn lines(&self, lines: &[&[(f32, f32)]]) {
        lines.iter().for_each(|line| self.line(line));
    }

    fn closed(&self, points: &[(f32, f32)]) {
        self.painter.add(Shape::closed_line(points.iter().map(|&point| self.at(point)).collect(), self.stroke));
    }

    fn arc(&self, center: (f32, f32), radius: f32, from: f32, to: f32) {
        let points: Vec<_> = (0..=24)
            .map(|i| (from + (to - from) * i as f32 / 24.0) * TAU)
            .map(|angle| (center.0 + radius * angle.cos(), center.1 + radius * angle.sin()))
            .collect();
        self.line(&points);
    }

    fn dot(&self, at: (f32, f32), radius: f32) {
        self.painter.circle_filled(self.at(at), radius, self.stroke.color);
    }

    fn pencil(&self) {
        self.closed(&[(-7.5, 7.5), (-6.5, 3.2), (3.8, -7.1), (7.1, -3.8), (-3.2, 6.5)]);
        self.line(&[(1.2, -4.5), (4.5, -1.2)]);
    }

    fn eraser(&self) {
        self.closed(&[(-7.5, 2.2), (1.2, -6.5), (6.5, -1.2), (-0.6, 6.0), (-3.7, 6.0)]);
        self.line(&[(-3.6, -1.7), (1.8, 3.7)]);
        self.line(&[(-0.6, 7.2), (7.5, 7.2)]);
    }

    fn hand(&self) {
        self.lines(&[
            &[(-3.4, 1.0), (-3.4, -4.6)],
            &[(-0.2, -0.6), (-0.2, -6.8)],
            &[(3.0, -0.6), (3.0, -5.8)],
            &[(6.2, 0.4), (6.2, -3.4)],
            &[(6.2, 0.0), (6.2, 3.2), (4.6, 6.4), (2.0, 7.6), (-0.8, 7.2), (-2.8, 5.6), (-7.0, 0.6), (-5.6, -0.6)],
            &[(-5.6, -0.6), (-3.4, 1.4)],
        ]);
    }

    fn bin(&self) {
        self.lines(&[&[(-6.4, -4.4), (6.4, -4.4)], &[(-2.2, -4.4), (-2.2, -6.8), (2.2, -6.8), (2.2, -4.4)]]);
        self.line(&[(-5.0, -4.4), (-4.2, 7.0), (4.2, 7.0), (5.0, -4.4)]);
    }

    /// An arrow up or down, against a line if it goes all the way.
    fn vertical_arrow(&self, direction: f32, goes_all_the_way: bool) {
        let tip = if goes_all_the_way { 3.8 } else { 6.4 } * direction;
        self.lines(&[&[(0.0, -6.4 * direction), (0.0, tip)]]);
        self.line(&[(-4.2, tip - 4.2 * direction), (0.0, tip), (4.2, tip - 4.2 * direction)]);
        if goes_all_the_way {
            self.line(&[(-6.4, 7.0 * direction), (6.4, 7.0 * direction)]);
        }
    }

    fn arrow_back(&self, direction: f32) {
        let mirrored = |points: &[(f32, f32)]| points.iter().map(|&(x, y)| (x * direction, y)).collect::<Vec<_>>();
        self.line(&mirrored(&[(-3.2, -6.6), (-7.0, -2.8), (-3.2, 1.0)]));
        let arc = (0..=16).map(|i| (i as f32 / 16.0 - 0.5) * TAU / 2.0);
        let arc: Vec<_> = arc.map(|angle| (2.6 + 4.2 * angle.cos(), 1.4 + 4.2 * angle.sin())).collect();
        let path = [vec![(-7.0, -2.8)], arc, vec![(-2.0, 5.6)]].concat();
        self.line(&mirrored(&path));
    }

    fn frame_corners(&self) {
        for (x, y) in [(-1.0, -1.0), (1.0, -1.0), (1.0, 1.0), (-1.0, 1.0)] {
            self.line(&[(2.6 * x, 6.6 * y), (6.6 * x, 6.6 * y), (6.6 * x, 2.6 * y)]);
        }
    }

    fn share(&self) {
        self.lines(&[&[(-3.4, -1.3), (3.4, -4.9)], &[(-3.4, 1.3), (3.4, 4.9)]]);
        for center in [(-5.4, 0.0), (5.4, -6.0), (5.4, 6.0)] {
            self.painter.circle_stroke(self.at(center), 2.4, self.stroke);
        }
    }

    fn help(&self) {
        self.arc((0.0, -3.2), 3.6, 0.5, 1.12);
        self.line(&[(2.6, -0.7), (0.0, 1.6), (0.0, 3.0)]);
        self.dot((0.0, 6.6), 1.2);
    }

    fn sun(&self) {
        self.painter.circle_stroke(self.center, 3.4, self.stroke);
        for eighth in 0..8 {
            let ray = Vec2::angled(eighth as f32 / 8.0 * TAU);
            self.painter.line_segment([self.center + ray * 5.8, self.center + ray * 8.0], self.stroke);
        }
    }

    fn moon(&self) {
        let outer = (0..=24).map(|i| (0.11 + 0.78 * i as f32 / 24.0) * TAU - 0.9);
        let inner = (0..=24).rev().map(|i| (0.17 + 0.66 * i as f32 / 24.0) * TAU - 0.9);
        let outer = outer.map(|angle| (-0.6 + 7.0 * angle.cos(), 0.6 + 7.0 * angle.sin()));
        let inner = inner.map(|angle| (2.5 + 5.4 * angle.cos(), -3.2 + 5.4 * angle.sin()));
        self.closed(&outer.chain(inner).collect::<Vec<_>>());
    }

    fn copy(&self) {
        let sheet = Rect::from_min_size(self.center + vec2(-2.5, -2.5), Vec2::splat(9.5));
        self.painter.rect_stroke(sheet, 2.0, self.stroke, StrokeKind::Middle);
        self.lines(&[&[
            (-4.6, 3.0),
            (-6.5, 3.0),
            (-7.0, 2.5),
            (-7.0, -6.5),
            (-6.5, -7.0),
            (2.5, -7.0),
            (3.0, -6.5),
            (3.0, -4.6),
        ]]);
    }

    /// Two bars and the line along which they are aligned, or three bars at equal distances.
    fn align(&self, alignment: Alignment) {
        let (line, side) = match alignment {
            Alignment::Left | Alignment::Top => (Some(-7.0), -1.0),
            Alignment::Center | Alignment::Middle => (Some(0.0), 0.0),
            Alignment::Right | Alignment::Bottom => (Some(7.0), 1.0),
            Alignment::SpreadAcross | Alignment::SpreadDown => (None, 0.0),
        };
        let is_across =
            matches!(alignment, Alignment::Left | Alignment::Center | Alignment::Right | Alignment::SpreadAcross);
        let turn = |(x, y): (f32, f32)| if is_across { (x, y) } else { (y, x) };
        let bar = |from: (f32, f32), to: (f32, f32)| {
            let stroke = Stroke::new(2.8, self.stroke.color);
            self.painter.line_segment([self.at(turn(from)), self.at(turn(to))], stroke);
        };
        let Some(line) = line else {
            return [-6.0, 0.0, 6.0].into_iter().for_each(|x| bar((x, -5.5), (x, 5.5)));
        };
        self.line(&[turn((line, -7.0)), turn((line, 7.0))]);
        for (y, length) in [(-3.2, 10.0), (3.2, 6.0)] {
            let from = if side == 0.0 { -length / 2.0 } else { side * 5.4 };
            let to = if side == 0.0 { length / 2.0 } else { side * (5.4 - length) };
            bar((from, y), (to, y));
        }
    }

    fn alert(&self) {
        self.closed(&[(0.0, -7.0), (8.0, 6.8), (-8.0, 6.8)]);
        self.line(&[(0.0, -2.2), (0.0, 1.8)]);
        self.dot((0.0, 4.4), 1.0);
    }
}

/// Draws a mouse pointer in a person's colour.
pub fn pointer(painter: &Painter, tip: Pos2, color: Color32) {
    let corner = |x: f32, y: f32| pos2(tip.x + x, tip.y + y);
    let shape = vec![corner(0.0, 0.0), corner(5.6, 18.0), corner(9.2, 10.8), corner(16.8, 8.0)];
    painter.add(Shape::convex_polygon(vec![shape[0], shape[1], shape[2]], color, Stroke::NONE));
    painter.add(Shape::convex_polygon(vec![shape[0], shape[2], shape[3]], color, Stroke::NONE));
    painter.add(Shape::closed_line(shape, Stroke::new(1.4, Color32::WHITE)));
}
