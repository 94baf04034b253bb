//! Whispers a value that changes now and then, such as a cursor or a selection.

use super::{REPEAT_INTERVAL, WHISPER_INTERVAL};
use bevy::{ecs::system::SystemParam, prelude::*, window::RequestRedraw};
use bevy_quorum::prelude::*;
use std::time::Duration;

/// How often a value is repeated after it has come to rest, because whispers can be lost.
const REPEATS: u8 = 3;

/// Sends a value while it changes, a few times after that, and again when somebody arrives. A value that rests costs
/// nothing, and repeats wait for frames that happen anyway.
#[derive(SystemParam)]
pub struct Pacer<'w, 's, T: Portable + Default + PartialEq> {
    rooms: Query<'w, 's, &'static Room>,
    time: Res<'w, Time<Real>>,
    redraw: MessageWriter<'w, RequestRedraw>,
    sent: Local<'s, Sent<T>>,
}

#[derive(Default)]
struct Sent<T> {
    value: T,
    when: Duration,
    peers: Vec<NodeId>,
    repeats: u8,
}

impl<T: Portable + Default + PartialEq> Pacer<'_, '_, T> {
    /// Like [`Self::keep_up`], but repeats every value except the default without end.
    pub fn keep_repeating(&mut self, value: T) {
        if value != T::default() {
            self.sent.repeats = REPEATS;
        }
        self.keep_up(value);
    }

    /// Takes the value of this frame. The others assume the default until they hear something else.
    pub fn keep_up(&mut self, value: T) {
        let Some(room) = self.rooms.iter().next() else { return };
        let (sent, peers, now) = (&mut *self.sent, &room.status().peers, self.time.elapsed());
        let is_news = value != sent.value || (*peers != sent.peers && value != T::default());
        if is_news && now < sent.when + WHISPER_INTERVAL {
            self.redraw.write(RequestRedraw);
        } else if is_news || (sent.repeats > 0 && now >= sent.when + REPEAT_INTERVAL) {
            // Fails before the first link is up, when nobody could receive it anyway.
            let _ = room.whisper(&value);
            let repeats = if is_news { REPEATS } else { sent.repeats - 1 };
            *sent = Sent { value, when: now, peers: peers.clone(), repeats };
        }
    }
}
