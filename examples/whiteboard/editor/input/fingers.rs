//! Fingers on a touch screen: one acts as the pointer, two move and zoom the board.

use crate::editor::Pinch;
use bevy::{input::touch::TouchPhase, prelude::*};

#[derive(Debug, Default)]
pub struct Fingers {
    /// The positions of the fingers on the screen, in the order they came down.
    down: Vec<(u64, Vec2)>,
    /// Two fingers were down, so the remaining one doesn't draw until all are lifted.
    is_gesture: bool,
}

/// What a touch means for the board.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Touched {
    Press(Vec2),
    Drag(Vec2),
    Release,
    /// A second finger came down, or the system took over. The first finger wasn't meant to draw.
    Cancel,
    Pinch(Pinch),
    Nothing,
}

impl Fingers {
    pub fn touch(&mut self, touch: &TouchInput) -> Touched {
        match touch.phase {
            TouchPhase::Started => self.press(touch.id, touch.position),
            TouchPhase::Moved => self.drag(touch.id, touch.position),
            TouchPhase::Ended => self.lift(touch.id),
            TouchPhase::Canceled => match self.lift(touch.id) {
                Touched::Release => Touched::Cancel,
                other => other,
            },
        }
    }

    /// Forgets all fingers. Call this when the window loses focus, because it won't see them being lifted.
    pub fn forget(&mut self) {
        *self = Self::default();
    }

    pub fn are_none(&self) -> bool {
        self.down.is_empty()
    }

    fn press(&mut self, finger: u64, position: Vec2) -> Touched {
        self.down.retain(|(other, _)| *other != finger);
        self.down.push((finger, position));
        match self.down.len() {
            1 => Touched::Press(position),
            2 if !self.is_gesture => {
                self.is_gesture = true;
                Touched::Cancel
            }
            _ => Touched::Nothing,
        }
    }

    fn drag(&mut self, finger: u64, position: Vec2) -> Touched {
        let before = self.first_two();
        let Some((_, previous)) = self.down.iter_mut().find(|(other, _)| *other == finger) else {
            return Touched::Nothing;
        };
        *previous = position;
        match (before, self.first_two()) {
            (Some(before), Some(after)) => Touched::Pinch(pinch(before, after)),
            _ if self.is_gesture => Touched::Nothing,
            _ => Touched::Drag(position),
        }
    }

    fn lift(&mut self, finger: u64) -> Touched {
        let count = self.down.len();
        self.down.retain(|(other, _)| *other != finger);
        let was_pointer = count == 1 && self.down.is_empty() && !self.is_gesture;
        self.is_gesture &= !self.down.is_empty();
        if was_pointer { Touched::Release } else { Touched::Nothing }
    }

    fn first_two(&self) -> Option<[Vec2; 2]> {
        match self.down[..] {
            [(_, a), (_, b), ..] => Some([a, b]),
            _ => None,
        }
    }
}

fn pinch([a, b]: [Vec2; 2], [c, d]: [Vec2; 2]) -> Pinch {
    let distance = a.distance(b);
    let factor = if distance > f32::EPSILON { c.distance(d) / distance } else { 1.0 };
    Pinch { moved_px: (c + d - a - b) / 2.0, center: (c + d) / 2.0, factor }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_finger_is_a_pointer() {
        let mut fingers = Fingers::default();
        assert_eq!(fingers.press(1, Vec2::ONE), Touched::Press(Vec2::ONE));
        assert_eq!(fingers.drag(1, Vec2::ZERO), Touched::Drag(Vec2::ZERO));
        assert_eq!(fingers.lift(1), Touched::Release);
    }

    #[test]
    fn a_second_finger_cancels_the_stroke_of_the_first_and_starts_a_pinch() {
        let mut fingers = Fingers::default();
        fingers.press(1, Vec2::new(100.0, 100.0));
        assert_eq!(fingers.press(2, Vec2::new(200.0, 100.0)), Touched::Cancel);
        let expected = Pinch { moved_px: Vec2::new(50.0, 0.0), center: Vec2::new(200.0, 100.0), factor: 2.0 };
        assert_eq!(fingers.drag(2, Vec2::new(300.0, 100.0)), Touched::Pinch(expected));
    }

    #[test]
    fn the_finger_that_remains_after_a_pinch_does_not_draw() {
        let mut fingers = Fingers::default();
        fingers.press(1, Vec2::ZERO);
        fingers.press(2, Vec2::ONE);
        assert_eq!(fingers.lift(1), Touched::Nothing);
        assert_eq!(fingers.drag(2, Vec2::ZERO), Touched::Nothing);
        assert_eq!(fingers.lift(2), Touched::Nothing);
        assert_eq!(fingers.press(3, Vec2::ONE), Touched::Press(Vec2::ONE));
    }

    #[test]
    fn fingers_in_the_same_place_do_not_zoom() {
        let mut fingers = Fingers::default();
        fingers.press(1, Vec2::ONE);
        fingers.press(2, Vec2::ONE);
        let pinched = fingers.drag(2, Vec2::ZERO);
        assert!(matches!(pinched, Touched::Pinch(Pinch { factor: 1.0, .. })), "{pinched:?}");
    }
}
