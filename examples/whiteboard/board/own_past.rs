//! Reads what this device has kept of the board's [withheld](super::withhold) past, for undo and for the time-lapse.

use super::{
    Board, Drafts,
    earlier_steps::EarlierSteps,
    history::{self, Chapter, EarlierChapter, OfferChapter},
    permission::propose,
    preview::Overlay,
    recall::Whole,
    record::{Components, Parts},
    withhold::GiveHistory,
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    raft::LogIndex,
    replay::Rerun,
    room::{StateError, Withheld},
};
use bytes::Bytes;
use std::sync::Arc;

/// The history that this person has seen before the board's first [`Chapter`].
#[derive(Resource, Default)]
pub struct OwnPast {
    pub passages: Vec<Passage>,
    read: Arc<[Arc<Withheld>]>,
}

/// A part of a history: commands, or a state at which it goes on after a gap.
#[derive(Clone)]
pub struct Passage {
    pub contents: Contents,
    /// The index of the state, if it is one.
    pub state_at: Option<LogIndex>,
}

#[derive(Clone)]
pub enum Contents {
    InBlob(Blob),
    Here(Bytes),
}

impl OwnPast {
    fn read(
        &mut self,
        withheld: &Withheld,
        rerun: &mut Rerun,
        me: NodeId,
        steps: &mut EarlierSteps,
    ) -> Result<(), StateError> {
        rerun.restore(withheld.removed())?;
        while rerun.show_more()? {}
        let world = rerun.world_mut();
        let mut chapters = world.query_filtered::<(&SharedId, &Blob), With<Chapter>>();
        let mut chapters: Vec<_> = chapters.iter(world).collect();
        chapters.sort_by_key(|(id, _)| **id);
        let commands = chapters.into_iter().map(|(_, blob)| Contents::InBlob(blob.clone()));
        let commands = commands.chain(withheld.commands().cloned().map(Contents::Here));
        self.passages.extend(commands.map(|contents| Passage { contents, state_at: None }));
        let resumed = withheld.resumed();
        self.passages.extend(
            resumed.map(|(index, state)| Passage { contents: Contents::Here(state.clone()), state_at: Some(index) }),
        );

        let mut elements = world.query::<Components>();
        let elements = elements.iter(world).filter_map(Parts::of).map(|parts| (parts.id, Whole::of(&parts))).collect();
        let board = world.resource::<Board>();
        steps.add([true, false].map(|is_undo| board.timeline(me).steps(is_undo, &Overlay::new(board))), elements);
        Ok(())
    }

    /// Proposes whether new people get the history. If they do, that includes what has been withheld so far.
    pub fn give(&self, room: &Room, is_on: bool) -> Result<(), BevyError> {
        propose(room, &GiveHistory(is_on))?;
        for (Passage { contents, state_at }, number) in self.passages.iter().filter(|_| is_on).zip(0..) {
            let blob = match contents {
                Contents::InBlob(blob) if !room.has_blob(blob) => continue,
                Contents::InBlob(blob) => blob.clone(),
                Contents::Here(bytes) => room.add_blob(bytes.clone(), "log")?,
            };
            propose(room, &OfferChapter(EarlierChapter { number, state_at: *state_at }, blob))?;
        }
        Ok(())
    }
}

pub(super) fn follow(room: Single<&Room>, board: Res<Board>, mut past: ResMut<OwnPast>, mut drafts: ResMut<Drafts>) {
    let withheld = room.withheld();
    let is_same =
        |count: usize| past.read.iter().zip(&*withheld).take_while(|(a, b)| Arc::ptr_eq(a, b)).count() == count;
    let Some(me) = room.status().node.filter(|_| past.read.len() != withheld.len() || !is_same(withheld.len())) else {
        return;
    };
    let is_continued = is_same(past.read.len());
    let steps = drafts.earlier_steps();
    if !is_continued {
        (*past, *steps) = default();
    }
    // A board can have thousands of parts, so they share one rerun until that fails.
    let mut shared = None;
    for part in &withheld[past.read.len()..] {
        let rerun = shared.take().map_or_else(history::rerun, Ok);
        match rerun.and_then(|mut rerun| past.read(part, &mut rerun, me, steps).map(|()| rerun)) {
            Ok(rerun) => shared = Some(rerun),
            Err(error) => warn!("a part of this board's earlier history can't be read: {error}"),
        }
    }
    if board.timeline(me).count_steps(true) > 0 {
        steps.forget_undone();
    }
    past.read = withheld;
}
