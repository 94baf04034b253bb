//! Decides what becomes of the messages that another director has read.
//!
//! That director's changes stay on its branch. After a short split, the remaining director reads the messages again. A long
//! evening's messages would make little sense all at once, so that world only becomes a copy.

use crate::{
    raft::{Kept, KeptIds, Verdict},
    wire::{SIGN_OF_ANSWERS, is_load, is_post, is_sign},
};
use std::time::Duration;

/// The longest short split: a minute, and the time that the groups need to find each other again.
pub const SPLIT_MAX: Duration = Duration::from_secs(90);
/// A longer pause between two commands counts as this long, because nobody has played in it.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// Sets the verdicts of the commands that a branch lacks, which are in their order. `recent` has those from a split that has
/// only just begun.
pub fn judge(lacking: &mut [Kept], recent: &KeptIds) {
    let delivers = is_short(lacking) && !open_work(lacking).any(|kept| kept.body == SIGN_OF_ANSWERS);
    let mut loses_later_play = false;
    for kept in lacking.iter_mut().rev() {
        let is_recent = recent.contains(kept.id());
        let Some(past) = kept.past.as_mut().filter(|past| past.verdict.is_open()) else { continue };
        if is_post(&kept.body) {
            let is_delivered = delivers && !is_sign(&kept.body);
            loses_later_play |= !is_delivered;
            past.verdict = match past.verdict {
                _ if !is_delivered => Verdict::Accepted,
                Verdict::Accepted if is_recent => Verdict::Delayed,
                _ => Verdict::Late,
            };
        } else if loses_later_play && is_load(&kept.body) {
            // The bare save would replace one played world without bringing the other.
            past.verdict = Verdict::Lost;
        }
    }
}

/// Returns whether the play in these commands is short enough for its messages to be carried.
pub fn is_short(lacking: &[Kept]) -> bool {
    let pasts = open_work(lacking).filter_map(|kept| kept.past);
    let length: Duration = pasts.map(|past| Duration::from_millis(past.pause_ms.into()).min(PAUSE_MAX)).sum();
    length <= SPLIT_MAX
}

fn open_work(lacking: &[Kept]) -> impl Iterator<Item = &Kept> {
    lacking.iter().filter(|kept| kept.past.is_some() && super::is_open_work(kept))
}
