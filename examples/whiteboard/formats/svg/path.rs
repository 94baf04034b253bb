//! Writes the data of paths as briefly as possible: relative, and in tenths of a pixel.

use crate::{
    board::{
        Stroke,
        path::{Dab, Segment},
    },
    drawing::brush,
};
use bevy::math::{IVec2, Vec2};
use std::fmt::Write;

/// How far the outline of a stroke may be from the exact one, in board pixels.
const TOLERANCE_PX: f32 = 0.1;
/// An outline is split where its stroke turns by more than this angle, in radians.
const TURN_MAX: f32 = 0.5;

pub fn along(segments: &[Segment]) -> String {
    let mut path = Path::default();
    for (index, segment) in segments.iter().enumerate() {
        match *segment {
            Segment::Start(at) => {
                path.add('m', &[], &[at.into()]);
                // A line of no length shows a dot.
                if matches!(segments.get(index + 1), None | Some(Segment::Start(_))) {
                    path.add('l', &[], &[at.into()]);
                }
            }
            Segment::Line(to) => path.add('l', &[], &[to.into()]),
            Segment::Curve(control, to) => path.add('q', &[], &[control.into(), to.into()]),
        }
    }
    path.data
}

/// Returns the outline of a stroke with pen pressure. Its parts overlap, and all run the same way round.
pub fn around(stroke: &Stroke) -> String {
    let mut dabs = stroke.dabs(|curve| brush::pieces(curve, TOLERANCE_PX));
    dabs.dedup_by(|next, dab| next.center == dab.center);
    let (mut path, mut start) = (Path::default(), 0);
    for (index, corner) in dabs.windows(3).enumerate() {
        let (before, after) = (step(corner[0], corner[1]), step(corner[1], corner[2]));
        let turn = before.angle_to(after).abs();
        // On the inside of a tight bend, the outline would cross itself and leave a hole.
        if turn > TURN_MAX || turn * corner[1].radius > before.length().min(after.length()) {
            path.band(&dabs[start..index + 2]);
            start = index + 1;
        }
    }
    path.band(&dabs[start..]);
    path.data
}

fn step(from: Dab, to: Dab) -> Vec2 {
    Vec2::from(to.center) - Vec2::from(from.center)
}

#[derive(Default)]
struct Path {
    data: String,
    /// The current point, in tenths of a pixel.
    at: IVec2,
    command: char,
}

impl Path {
    /// Adds the outline of discs in a gentle curve: along one side, round the end, and back.
    fn band(&mut self, dabs: &[Dab]) {
        let last = dabs.len() - 1;
        let side = |index: usize, sign: f32| {
            let (dab, [before, after]) =
                (dabs[index], [index.saturating_sub(1), last.min(index + 1)].map(|at| dabs[at]));
            let way = step(before, dab).normalize_or_zero() + step(dab, after).normalize_or_zero();
            Vec2::from(dab.center) + way.normalize_or(Vec2::X).perp() * dab.radius * sign
        };
        // The radius of an arc grows until it reaches its end, which makes it a half circle.
        let half_circle = [1, 1, 0, 0, 0];
        self.add('m', &[], &[side(0, 1.0)]);
        (1..=last).for_each(|index| self.add('l', &[], &[side(index, 1.0)]));
        self.add('a', &half_circle, &[side(last, -1.0)]);
        (0..last).rev().for_each(|index| self.add('l', &[], &[side(index, -1.0)]));
        self.add('a', &half_circle, &[side(0, 1.0)]);
    }

    fn add(&mut self, command: char, parameters: &[i32], points: &[Vec2]) {
        if std::mem::replace(&mut self.command, command) != command || command == 'm' {
            self.data.push(command);
        }
        parameters.iter().for_each(|tenths| self.number(*tenths));
        let from = self.at;
        for point in points {
            self.at = (*point * 10.0).round().as_ivec2();
            (self.at - from).to_array().into_iter().for_each(|tenths| self.number(tenths));
        }
    }

    fn number(&mut self, tenths: i32) {
        if tenths < 0 {
            self.data.push('-');
        } else if self.data.ends_with(|last: char| last.is_ascii_digit()) {
            self.data.push(' ');
        }
        let _ = match (tenths.unsigned_abs() / 10, tenths.unsigned_abs() % 10) {
            (whole, 0) => write!(self.data, "{whole}"),
            (0, part) => write!(self.data, ".{part}"),
            (whole, part) => write!(self.data, "{whole}.{part}"),
        };
    }
}
