//! Plays the samples of one entity a little late, so that the next one has usually arrived. It never extrapolates.
//!
//! All times are seconds by the sender's clock.

use crate::raft::{LogIndex, NodeId};
use std::collections::VecDeque;

/// The maximum number of samples that wait. Beyond that, the oldest is dropped.
const SAMPLES_MAX: usize = 64;
/// The time of a second interval, in which a lost sample's successor arrives, is at most this.
const SPARE_MAX: f64 = 0.2;
/// How much faster and slower than the sender's clock a timeline may play to reach its delay.
const HASTE_MAX: f64 = 0.15;
const SLOWNESS_MAX: f64 = 0.1;
/// The part of the remaining distance that it makes up per second.
const STEERING: f64 = 5.0;
/// From this far behind, it skips ahead instead.
const BEHIND_MAX: f64 = 0.5;
/// A longer gap between two samples means that the entity has rested.
const GAP_MAX: f64 = 2.5;
/// How long it takes to fade from the shown value to another timeline.
const FADE: f64 = 0.25;

/// The sender whose clock the samples follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Source {
    pub node: NodeId,
    pub run: u16,
}

/// A value at a time.
#[derive(Clone, Debug)]
pub(super) struct Sample<T> {
    pub time: f64,
    /// How much of the log its sender had applied.
    pub applied: LogIndex,
    /// Differs after a teleport.
    pub jumps: u8,
    /// Equal for equal values.
    pub hash: u64,
    pub value: T,
}

pub(super) struct Timeline<T> {
    source: Option<Source>,
    /// Ordered by time. Only the first can be before the cursor.
    samples: VecDeque<Sample<T>>,
    /// Whether the last two samples have been equal.
    is_resting: bool,
    /// The latest gaps between samples, and their median.
    gaps: [f32; 5],
    interval: f64,
    /// The time that is shown. `None` if any time would show the same.
    cursor: Option<f64>,
    /// The hash of the sample that is shown exactly.
    shown: Option<u64>,
    /// The value that was shown before, and how long ago.
    fade: Option<(T, f64)>,
}

impl<T: Clone> Timeline<T> {
    /// `interval` is the time between two samples, until they say otherwise.
    pub fn new(interval: f64) -> Self {
        let (samples, gaps) = (VecDeque::new(), [interval as f32; 5]);
        Self { source: None, samples, is_resting: false, gaps, interval, cursor: None, shown: None, fade: None }
    }

    pub fn source(&self) -> Option<Source> {
        self.source
    }

    /// Returns the number of teleports in the sample that is shown.
    pub fn jumps(&self) -> Option<u8> {
        self.samples.front().map(|sample| sample.jumps)
    }

    /// Returns how far behind the newest possible sample it plays.
    pub fn delay(&self) -> f64 {
        self.interval + self.interval.min(SPARE_MAX)
    }

    /// Forgets all samples, and expects the next ones from this source.
    pub fn follow(&mut self, source: Option<Source>) {
        self.samples.clear();
        (self.source, self.is_resting, self.cursor, self.shown, self.fade) = (source, false, None, None, None);
    }

    /// Moves smoothly from this value to whatever the timeline shows next.
    pub fn fade_from(&mut self, shown: &T) {
        self.fade = Some((shown.clone(), 0.0));
    }

    /// Forgets the samples that were taken before their sender had applied this entry.
    pub fn forget_before(&mut self, index: LogIndex) {
        self.samples.retain(|sample| sample.applied >= index);
        (self.is_resting, self.shown, self.fade) = (false, None, None);
    }

    pub fn add(&mut self, sample: Sample<T>) {
        match self.samples.back() {
            Some(newest) if sample.time <= newest.time => return self.insert_late(sample),
            Some(newest) => {
                let (gap, is_same) = (sample.time - newest.time, sample.hash == newest.hash);
                if (self.is_resting || gap > GAP_MAX) && gap > self.interval {
                    // The entity began to move only just before this sample.
                    self.samples.push_back(Sample { time: sample.time - self.interval, ..newest.clone() });
                } else {
                    self.note_gap(gap);
                }
                self.is_resting = is_same;
            }
            None => self.cursor = None,
        }
        self.samples.push_back(sample);
        while self.samples.len() > SAMPLES_MAX {
            self.samples.pop_front();
        }
    }

    /// Adds a sample that others have overtaken, unless it is too late.
    fn insert_late(&mut self, sample: Sample<T>) {
        let position = self.samples.partition_point(|other| other.time < sample.time);
        let is_new = self.samples[position].time != sample.time && self.samples.len() < SAMPLES_MAX;
        // Between the two that are being blended, it would bend the path in one frame.
        if is_new && position > 1 {
            self.samples.insert(position, sample);
        }
    }

    fn note_gap(&mut self, gap: f64) {
        self.gaps.rotate_left(1);
        self.gaps[4] = gap as f32;
        // Usually, the gap is the same as before.
        if (gap - self.interval).abs() > 0.001 {
            let mut sorted = self.gaps;
            self.interval = f64::from(*sorted.select_nth_unstable_by(2, f32::total_cmp).1);
        }
    }

    /// Lets `delta` pass, and steers towards showing the time `target`. Returns the new value, unless it is the same.
    pub fn advance(&mut self, delta: f64, target: f64, shown: &T, blend: fn(&T, &T, f32) -> T) -> Option<T> {
        let newest = self.samples.back()?.time;
        let mut cursor = self.cursor.map_or(target, |cursor| {
            let behind = target - cursor - delta;
            cursor + delta * (1.0 + (behind * STEERING).clamp(-SLOWNESS_MAX, HASTE_MAX))
        });
        if target - cursor > BEHIND_MAX && newest > cursor {
            cursor = target;
            self.fade_from(shown);
        }
        // It waits for the next sample, unless the entity rests.
        self.cursor = Some(cursor.min(newest)).filter(|_| cursor < newest || !self.is_resting);
        let value = self.value_at(cursor, blend)?;
        let Some((origin, age)) = &mut self.fade else { return Some(value) };
        *age += delta;
        let left = (1.0 - *age / FADE).max(0.0);
        let value = if left > 0.0 { blend(origin, &value, (1.0 - left * left) as f32) } else { value };
        self.fade.take_if(|_| left == 0.0);
        Some(value)
    }

    /// Shows exactly this time, as a replay does.
    pub fn value_at(&mut self, time: f64, blend: fn(&T, &T, f32) -> T) -> Option<T> {
        while let Some(next) = self.samples.get(1).filter(|next| next.time <= time) {
            if next.jumps != self.samples[0].jumps {
                self.fade = None;
            }
            self.samples.pop_front();
        }
        let from = self.samples.front()?;
        match self.samples.get(1).filter(|to| time > from.time && to.jumps == from.jumps && to.hash != from.hash) {
            Some(to) => {
                self.shown = None;
                Some(blend(&from.value, &to.value, ((time - from.time) / (to.time - from.time)) as f32))
            }
            None => {
                (self.shown.replace(from.hash) != Some(from.hash) || self.fade.is_some()).then(|| from.value.clone())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays samples that are taken and arrive at the given tenths of a second. Returns what is shown each twentieth.
    fn played(samples: &[(u32, u32, u8, f32)], frames: u32) -> Vec<f32> {
        let (mut timeline, mut shown) = (Timeline::new(0.1), 0.0);
        let frame = |frame| {
            for &(taken, _, jumps, value) in samples.iter().filter(|sample| 2 * sample.1 == frame) {
                let (time, hash) = (f64::from(taken) / 10.0, value.to_bits().into());
                timeline.add(Sample { time, applied: LogIndex(0), jumps, hash, value });
            }
            let target = f64::from(frame) / 20.0 - timeline.delay() + 1e-6;
            shown = timeline.advance(0.05, target, &shown, |from, to, part| from + (to - from) * part).unwrap_or(shown);
            shown.round()
        };
        (0..frames).map(frame).collect()
    }

    #[test]
    fn a_lost_sample_is_bridged_and_the_end_is_not_extrapolated() {
        let shown = played(&[(0, 0, 0, 0.0), (1, 1, 0, 2.0), (3, 3, 0, 6.0)], 13);
        assert_eq!(shown[4..], [0.0, 1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 6.0, 6.0]);
    }

    #[test]
    fn nothing_is_shown_between_the_ends_of_a_teleport() {
        let shown = played(&[(0, 0, 0, 0.0), (1, 1, 1, 100.0), (2, 2, 1, 102.0)], 9);
        assert_eq!(shown[4..], [0.0, 0.0, 100.0, 101.0, 102.0]);
    }

    #[test]
    fn a_movement_after_a_rest_begins_at_its_own_pace() {
        let shown = played(&[(0, 0, 0, 0.0), (1, 1, 0, 0.0), (10, 10, 0, 2.0), (11, 11, 0, 4.0)], 27);
        assert_eq!(shown[21..], [0.0, 0.0, 1.0, 2.0, 3.0, 4.0]);
    }
}
