//! Shows people's drags to each other.
//!
//! A whisper has space for only a few elements, so those of a large drag take turns. Each whisper also says how far the
//! whole drag has moved, which keeps the other elements in step.

use super::{REPEAT_INTERVAL, WHISPER_INTERVAL};
use crate::editor::{DRAGGED_MAX, LiveDrag};
use crate::{
    board::{Area, Board, DRAGGED_PART_MAX, Dragged, ElementId, STEPS_PER_PX},
    editor::{People, Shown},
};
use bevy::{prelude::*, window::RequestRedraw};
use bevy_quorum::prelude::*;
use std::{collections::BTreeMap, time::Duration};

pub fn receive(whisper: On<Whispered<Dragged>>, mut people: ResMut<People>) {
    if whisper.permission.may_edit() && whisper.value.is_valid() {
        let dragged = &mut people.entry(whisper.from).dragged;
        *dragged = Some(LiveDrag::new(&whisper.value, dragged.take()));
    }
}

/// What this person has sent of their drag.
#[derive(Default)]
pub struct Sent {
    number: u8,
    areas: Vec<(ElementId, Area)>,
    /// The index of the element whose turn is next.
    next: usize,
    /// The number of elements that haven't had their turn since the last change.
    waiting: usize,
    when: Duration,
}

/// Sends where this person is dragging elements to, and at the end where they stay.
pub fn send(
    rooms: Query<&Room>,
    (shown, board, time): (Res<Shown>, Res<Board>, Res<Time<Real>>),
    mut sent: Local<Sent>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let number = sent.number;
    let areas = if shown.dragging.is_empty() {
        sent.finish(|id| Some(shown.settled(&board, id)?.drawn.area))
    } else {
        sent.next_part(&shown.dragging, time.elapsed())
    };
    if sent.waiting > 0 {
        redraw.write(RequestRedraw);
    }
    let Some(areas) = areas else { return };
    let moved_by = (shown.moved_by * STEPS_PER_PX).round().as_ivec2().into();
    let part = Dragged { number, moved_by, is_copying: shown.is_copying, areas };
    for room in &rooms {
        let _ = room.whisper(&part);
    }
}

impl Sent {
    /// Returns the elements whose turn it is, or `None` if it is too early.
    fn next_part(&mut self, dragging: &BTreeMap<ElementId, Area>, now: Duration) -> Option<Vec<(ElementId, Area)>> {
        let areas: Vec<_> = dragging.iter().take(DRAGGED_MAX).map(|(id, area)| (*id, *area)).collect();
        if self.areas != areas {
            (self.waiting, self.areas) = (areas.len(), areas);
        }
        if now < self.when + if self.waiting > 0 { WHISPER_INTERVAL } else { REPEAT_INTERVAL } {
            return None;
        }
        let count = self.areas.len().min(DRAGGED_PART_MAX);
        let part = self.areas.iter().cycle().skip(self.next).take(count).copied().collect();
        self.next = (self.next + count) % self.areas.len();
        (self.waiting, self.when) = (self.waiting.saturating_sub(count), now);
        Some(part)
    }

    /// Returns the final areas of the elements that are committed last, or `None` if there was no drag.
    fn finish(&mut self, area: impl Fn(ElementId) -> Option<Area>) -> Option<Vec<(ElementId, Area)>> {
        if self.areas.is_empty() {
            return None;
        }
        let areas = self.areas.iter().rev().filter_map(|(id, _)| Some((*id, area(*id)?)));
        let part = areas.take(DRAGGED_PART_MAX).collect();
        *self = Self { number: self.number.wrapping_add(1), ..Self::default() };
        Some(part)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drag_stays_within_its_limit_and_on_the_board() {
        let part = |first: u64, moved_by| {
            let areas = (first..first + 20).map(|id| (ElementId(id), Area::default())).collect();
            Dragged { number: 0, moved_by, is_copying: false, areas }
        };
        let full = (0..60).fold(None, |drag, turn| Some(LiveDrag::new(&part(turn * 20, (-9, 9)), drag)));
        assert_eq!(full.as_ref().map(|drag| drag.areas.len()), Some(DRAGGED_MAX));
        assert_eq!(LiveDrag::new(&part(0, (i32::MAX, i32::MIN)), full).areas.len(), 20);
    }
}
