//! Which time the timelines of one stream should show in this frame.

use super::{
    Stream, Streams,
    timeline::{Source, Timeline},
};
use crate::{raft::NodeId, replicate::Room};

/// The time of a second interval, in which a lost sample's successor arrives, is at most this.
const SPARE_MAX: f64 = 0.2;
/// Entities take turns if their interval is this much longer than their stream's.
const TURN_MIN: f64 = 0.08;
/// An entity that has had no turn for this long holds up nobody.
const TURN_MAX: f64 = 1.5;
/// How fast a long turn is forgotten. A thin line's budget grows until it is halved again.
const FORGETTING: f64 = 0.1;
/// All entities that take turns slow down when one has samples for less than this left.
const RESERVE: f64 = 0.3;

#[derive(Default)]
pub(super) struct Paces {
    pub now: f64,
    pub delta: f64,
    pub own: Option<NodeId>,
    pub is_replay: bool,
    /// Whether the app has caught up with a room that is running.
    pub is_live: bool,
    /// Whether all entities of an owner are equally important.
    is_even: bool,
    /// The shortest interval that counts as a turn.
    turn_min: f64,
    /// The time in the log up to which ticks have usually arrived.
    ticked: f64,
    senders: Vec<Sender>,
}

struct Sender {
    source: Source,
    horizon: f64,
    /// How far that is behind the sender's present.
    transit: f64,
    /// The mean interval of its moving entities in the last frame, and their sum and number in this one. Entities that take
    /// turns on a thin line keep their formation only with the same delay.
    interval: Option<f64>,
    intervals: (f64, f64),
    /// The longest recent wait for a turn. It is `None` while all entities fit.
    turn: Option<f64>,
    longest_wait: f64,
}

impl Paces {
    pub fn begin_frame<T>(&mut self, room: &Room, streams: &Streams, stream: &Stream<T>) {
        (self.is_even, self.turn_min) = (stream.weigh.is_none(), stream.interval + TURN_MIN);
        (self.now, self.delta, self.own) = (streams.now, streams.delta, room.status().node);
        (self.is_replay, self.is_live) = (streams.is_replay, room.is_caught_up() && !streams.is_replay);
        self.ticked = streams.ticks.horizon(streams.now);
        let former = self.senders.len();
        for (&node, line) in streams.lines.iter().filter(|(_, line)| line.may_edit) {
            let (source, horizon) = (Source { node, run: line.run }, line.clock.horizon(streams.now));
            let before = self.senders[..former].iter().find(|it| it.source == source && it.intervals.1 > 0.0);
            let interval = before.map(|it| it.intervals.0 / it.intervals.1);
            let turn =
                before.map_or(0.0, |it| it.longest_wait.max(it.turn.unwrap_or_default() - FORGETTING * streams.delta));
            let turn =
                (interval > Some(self.turn_min) && before.is_some_and(|it| it.intervals.1 > 1.0)).then_some(turn);
            let transit = line.round_trip / 2.0 + line.clock.jitter;
            self.senders.push(Sender {
                source,
                horizon,
                transit,
                turn,
                longest_wait: 0.0,
                interval,
                intervals: (0.0, 0.0),
            });
        }
        self.senders.drain(..former);
    }

    /// Returns the time that a timeline should show, and the time up to which its samples have usually arrived.
    #[inline]
    pub fn target<T: Clone>(&mut self, timeline: &mut Timeline<T>) -> (f64, f64) {
        let interval = timeline.interval();
        if self.is_replay {
            return (self.now, f64::MIN);
        }
        if timeline.source().is_none() {
            // Ticks aren't lost, so they need no second interval.
            timeline.expect_by(self.ticked - 1.5 * interval);
            return (self.ticked - interval - self.delta, self.ticked - interval);
        }
        // Without the sender's clock, it shows the last sample.
        let Some(sender) = self.senders.iter_mut().find(|it| Some(it.source) == timeline.source()) else {
            return (f64::MAX, f64::MIN);
        };
        if self.is_even {
            sender.intervals = (sender.intervals.0 + interval, sender.intervals.1 + 1.0);
        }
        if sender.turn.is_some() {
            let wait = timeline.newest().map(|newest| sender.horizon - newest.time).filter(|wait| *wait < TURN_MAX);
            sender.longest_wait = sender.longest_wait.max(wait.unwrap_or_default());
        }
        (sender.horizon - sender.delay(interval), sender.horizon)
    }

    /// Returns how far a timeline is behind its sender's present.
    pub fn lateness<T: Clone>(&self, source: Option<Source>, timeline: &Timeline<T>) -> f64 {
        let sender = self.senders.iter().find(|it| Some(it.source) == source);
        sender.map_or(0.0, |sender| sender.transit + sender.delay(timeline.interval()))
    }
}

impl Sender {
    #[inline]
    fn delay(&self, own_interval: f64) -> f64 {
        let interval = self.interval.unwrap_or(own_interval);
        self.turn.map_or(interval + interval.min(SPARE_MAX), |turn| turn.max(interval) + RESERVE)
    }
}
