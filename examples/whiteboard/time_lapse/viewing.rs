//! An open time-lapse: which moment it shows, whether it plays, and what it has to say about the history.

use super::{
    reel::{Cut, Reel, Source},
    restore::Restoring,
};
use crate::{
    board::{Board, Drafts, ElementId, Version},
    editor::{Notice, Past},
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    room::StateError,
    wire::{BlobId, ClusterId},
};
use bytes::Bytes;
use std::{collections::BTreeSet, time::Duration};
use web_time::Instant;

/// A short history plays at this many steps a second. A long one plays faster, so that it ends in time.
const STEPS_PER_SECOND_MIN: f64 = 3.0;
const PLAYING_SECONDS_MAX: f64 = 30.0;
/// A frame counts as at most this long, or the first one after a sleep would skip many steps.
const FRAME_MAX: Duration = Duration::from_millis(200);

/// What the time-lapse is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    Downloading,
    Reading,
    Paused,
    Playing,
    Restoring,
}

pub struct Viewing {
    reel: Reel,
    cluster: Option<ClusterId>,
    /// Whether the board began as a copy of another one, and whether that one had a history.
    has_parent: bool,
    has_chapters: bool,
    /// The board when the time-lapse was opened, until the last moment has been compared with it.
    present: Option<(blake3::Hash, Vec<ElementId>)>,
    /// Set if the history doesn't lead to the board. It has the elements that the history doesn't know.
    pub(super) unexplained: Option<BTreeSet<ElementId>>,
    /// The moment that this person wants to see. It has a fraction while it plays, and is infinite for the last one.
    wanted: f64,
    is_playing: bool,
    /// The moment that is being computed. It is finished first, so that something shows while the slider moves.
    goal: Option<usize>,
    shown: Option<(usize, Version)>,
    touched: Option<Rect>,
    pub(super) wants_restore: bool,
    pub(super) restoring: Option<Restoring>,
}

impl Viewing {
    pub(super) fn new(source: Source, room: &Room, board: &Board) -> Result<Self, StateError> {
        let ids = board.shown().chain(board.pictures()).map(|(id, _)| id).collect();
        Ok(Self {
            cluster: cluster_of(room),
            has_parent: room.parent().is_some(),
            has_chapters: !source.chapters.is_empty(),
            reel: Reel::new(source)?,
            present: Some((board.digest(), ids)),
            unexplained: None,
            wanted: f64::INFINITY,
            is_playing: false,
            goal: None,
            shown: None,
            touched: None,
            wants_restore: false,
            restoring: None,
        })
    }

    pub(super) fn is_of(&self, room: &Room) -> bool {
        self.cluster == cluster_of(room)
    }

    pub(super) fn receive(&mut self, blob: BlobId, bytes: Option<&Bytes>) {
        self.reel.receive(blob, bytes);
    }

    pub fn activity(&self) -> Activity {
        match self {
            Self { restoring: Some(_), .. } => Activity::Restoring,
            _ if self.reel.is_waiting() => Activity::Downloading,
            _ if !self.reel.is_read() || self.shown.is_none() => Activity::Reading,
            Self { is_playing: true, .. } => Activity::Playing,
            _ => Activity::Paused,
        }
    }

    /// Returns the number of steps. It grows while the history is being read.
    pub fn steps(&self) -> usize {
        self.reel.steps()
    }

    /// Returns after how many steps this person wants to see the board.
    pub fn moment(&self) -> usize {
        (self.wanted as usize).min(self.steps())
    }

    /// Returns whether the board shows that moment.
    pub fn is_settled(&self) -> bool {
        self.goal.is_none() && self.shown.is_some_and(|(shown, _)| shown == self.moment())
    }

    /// Returns who made the step that led to a moment.
    pub fn author(&self, moment: usize) -> Option<NodeId> {
        self.reel.author(moment)
    }

    /// Returns who made the step that is shown, and where, unless the time-lapse has jumped there.
    pub fn touched(&self) -> Option<(NodeId, Rect)> {
        self.author(self.shown?.0).zip(self.touched)
    }

    /// Returns what people should know about this history.
    pub fn remark(&self) -> Option<&'static str> {
        Some(match self.reel.cut() {
            Some(Cut::Missing) => "The rest of the history is with people who are away. It appears when they are back.",
            Some(Cut::Full) => "This board's history is full, so it ends before the present.",
            Some(Cut::Unreadable) => "The rest of the history is damaged, or needs a newer version of the whiteboard.",
            None if self.unexplained.is_some() => {
                "Some steps weren't kept, so moments may differ from what people saw."
            }
            None if self.reel.has_gaps() => {
                "The time-lapse leaves out what happened before you joined, or while you were away."
            }
            None if self.reel.has_prologue() || (self.has_parent && !self.has_chapters) => {
                "This board is from a version that kept no history. The time-lapse begins with its upgrade."
            }
            None if self.has_parent => "This board continues an earlier one. The time-lapse shows both.",
            None => return None,
        })
    }

    /// Pauses at a moment.
    pub fn go_to(&mut self, moment: usize) {
        if self.restoring.is_none() {
            (self.wanted, self.is_playing) = (moment.min(self.steps()) as f64, false);
        }
    }

    /// Plays or pauses. At the end, it plays from the beginning.
    pub fn play_or_pause(&mut self) {
        let plays = self.activity() == Activity::Paused;
        self.go_to(if plays && self.moment() == self.steps() { 0 } else { self.moment() });
        self.is_playing = plays;
    }

    /// Returns whether there is a moment to restore. Without any step, nothing is known about the past.
    pub fn can_restore(&self) -> bool {
        matches!(self.activity(), Activity::Paused | Activity::Playing) && self.steps() > 0
    }

    /// Makes the board as it was at the wanted moment, for everybody, once that moment is shown.
    pub fn restore(&mut self) {
        if self.can_restore() {
            self.go_to(self.moment());
            self.wants_restore = true;
        }
    }

    pub(super) fn begin_restoring(&mut self, drafts: &Drafts, notice: &mut Notice) {
        if drafts.is_empty() {
            self.restoring = Some(Restoring::default());
        } else {
            notice.show("Your latest changes aren't on the board yet. Restore this moment once they are");
        }
    }

    /// Works until the deadline. Returns whether there is more to do.
    pub(super) fn advance(&mut self, frame: Duration, deadline: Instant, past: &mut Past) -> Result<bool, StateError> {
        if !self.reel.is_read() && self.restoring.is_none() {
            self.reel.read(deadline)?;
            return Ok(!self.reel.is_waiting());
        }
        if self.is_playing {
            let steps = self.steps() as f64;
            self.wanted += frame.min(FRAME_MAX).as_secs_f64() * STEPS_PER_SECOND_MIN.max(steps / PLAYING_SECONDS_MAX);
            self.is_playing = self.wanted < steps;
        }
        if self.is_settled() {
            return Ok(self.is_playing);
        }
        let moment = self.moment();
        let goal = *self.goal.get_or_insert(moment);
        // The reel's observers keep the board up to date while it is in their world.
        past.0.take().into_iter().for_each(|board| self.reel.world().insert_resource(board));
        let is_there = self.reel.show(goal, deadline)?;
        if is_there || self.shown.is_some() {
            past.0 = self.reel.world().remove_resource();
        }
        if let Some(board) = past.0.as_ref().filter(|_| is_there) {
            self.arrive(goal, board);
        }
        Ok(true)
    }

    fn arrive(&mut self, moment: usize, board: &Board) {
        let before = self.shown.replace((moment, board.version())).filter(|(before, _)| before + 1 == moment);
        let changed = before.and_then(|(_, version)| board.changed_since(version)).into_iter().flatten();
        let bounds = changed.filter_map(|(_, id)| Some(board.get(id)?.drawn.bounds()));
        (self.goal, self.touched) = (None, bounds.reduce(|all, bounds| all.union(bounds)));
        let is_present = moment == self.steps() && self.reel.cut().is_none();
        if let Some((digest, ids)) = self.present.take_if(|_| is_present) {
            let unknown: BTreeSet<_> = ids.into_iter().filter(|id| board.get(*id).is_none()).collect();
            self.unexplained = (digest != board.digest() || !unknown.is_empty()).then_some(unknown);
        }
    }
}

fn cluster_of(room: &Room) -> Option<ClusterId> {
    room.invitation().map(|invitation| invitation.cluster)
}
