//! The events that wait for the sessions.

use crate::link::{LinkEvent, Plane};
use std::collections::VecDeque;

/// The maximum total size of each plane's queued incoming frames, in bytes. Any more frames are lost.
pub const INBOX_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The maximum number of each plane's queued incoming frames. Any more are lost.
pub const INBOX_FRAMES_MAX: usize = 65_536;

#[derive(Default)]
pub struct Inbox {
    /// Bulk frames are in the second queue, and wait for everything else. Each queue has the size of its frames.
    queues: [(VecDeque<LinkEvent>, usize); 2],
    /// Whether to wake the sessions.
    pub has_news: bool,
}

impl Inbox {
    pub fn push(&mut self, event: LinkEvent) {
        let frame = frame_in(&event);
        let (queue, bytes) = &mut self.queues[frame.map_or(0, |(plane, _)| plane as usize)];
        if frame.is_none_or(|(_, size)| queue.len() < INBOX_FRAMES_MAX && *bytes + size <= INBOX_BYTES_MAX) {
            *bytes += frame.map_or(0, |(_, size)| size);
            queue.push_back(event);
            self.has_news = true;
        }
    }

    pub fn pop(&mut self) -> Option<LinkEvent> {
        let (queue, bytes) = self.queues.iter_mut().find(|(queue, _)| !queue.is_empty())?;
        queue.pop_front().inspect(|event| *bytes -= frame_in(event).map_or(0, |(_, size)| size))
    }
}

fn frame_in(event: &LinkEvent) -> Option<(Plane, usize)> {
    if let LinkEvent::Received { lane, frame, .. } = event { Some((lane.plane(), frame.len())) } else { None }
}
