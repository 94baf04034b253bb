//! Tests of undoing actions that fill pages. They stay small, because a rehearsal copies the state for every command.

use super::*;
use crate::board::{
    editor::BOARD_BYTES_MAX,
    edits,
    pages::{PAGE_LENGTH, PAGES_MAX},
    preview::Overlay,
    undo::ACTION_MAX,
};
use bevy_quorum::{prelude::RoomCommands, wire};

/// Pretends that other people's histories have [`PAGES_MAX`] pages.
#[derive(serde::Serialize, serde::Deserialize, Portable)]
pub struct FillPages;

pub fn fill_pages(fill: In<Decided<FillPages>>, mut room: RoomCommands) -> Result<(), Reject> {
    for number in 0..PAGES_MAX as u32 {
        room.spawn(PageId(fill.index, number));
    }
    Ok(())
}

impl Lab {
    /// Returns a board on which Ada has drawn this many strokes as one action.
    fn with_file(count: u64) -> Self {
        let mut lab = Self::new();
        for id in 0..count {
            lab.play(ADA, &AddStroke { id: ElementId(id), continued: id > 0, stroke: line(1), opacity: 100 }).unwrap();
        }
        lab
    }

    fn revise_all(&mut self, who: NodeId, change: Change) {
        Revise::all(self.shown().into_iter().map(ElementId), change).for_each(|part| self.play(who, &part).unwrap());
    }
}

#[test]
fn a_forgotten_action_leaves_only_what_others_can_bring_back() {
    let mut lab = Lab::with_file(260);
    lab.erase(BOB, &[7]).unwrap();
    lab.undo(ADA).unwrap();
    lab.draw(ADA, 600).unwrap();
    lab.undo(BOB).unwrap();
    assert_eq!((lab.shown(), lab.board().records.len(), lab.board().pages.len()), (vec![7, 600], 2, 0));
}

#[test]
fn an_action_and_a_history_have_a_maximum_size() {
    let (board, mut timeline) = (Board::default(), Timeline::default());
    let mut overlay = Overlay::new(&board);
    let forgotten = (0..=2 * ACTION_MAX as u64 / 400)
        .map(LogIndex)
        .map(|index| timeline.record(vec![edits::added(ElementId(1), index); 400], &mut overlay, index, true).len());
    assert_eq!(forgotten.sum::<usize>(), ACTION_MAX);
}

#[test]
fn beyond_pages_max_the_longest_idle_person_loses_their_large_history() {
    let mut lab = Lab::with_file(PAGE_LENGTH as u64);
    lab.draw(BOB, 999).unwrap();
    lab.play(BOB, &FillPages).unwrap();
    lab.draw(NodeId(3), 998).unwrap();
    assert!(lab.board().pages.is_empty());
    assert_eq!((lab.undo(ADA), lab.undo(BOB)), (refused("there is nothing to undo"), Ok(())));
}

#[test]
fn erasing_everything_makes_space_on_a_full_board() {
    let mut lab = Lab::with_file(PAGE_LENGTH as u64);
    lab.revise_all(ADA, Change::Erase);
    lab.play(ADA, &Fill(Totals { bytes: BOARD_BYTES_MAX, ..default() })).unwrap();
    lab.draw(ADA, 300).unwrap();
    assert_eq!(lab.board().records.len(), 1);
}

#[test]
fn a_full_board_keeps_the_histories_that_would_free_no_space() {
    let mut lab = Lab::with_file(PAGE_LENGTH as u64);
    lab.draw(ADA, 300).unwrap();
    Revise::all((0..PAGE_LENGTH as u64).map(ElementId), Change::Erase).for_each(|part| lab.play(BOB, &part).unwrap());
    lab.play(BOB, &Fill(Totals { shown: 1, bytes: BOARD_BYTES_MAX, cost: 0 })).unwrap();
    lab.draw(BOB, 301).unwrap();
    assert_eq!((lab.undo(ADA), lab.shown()), (Ok(()), vec![301]));
}

#[test]
fn a_stored_history_without_pages_is_kept() {
    let done = (vec![edits::added(ElementId(0), LogIndex(1))], vec![1_u16]);
    let stored = wire::encode(&(done, (&[0_u8; 0][..], &[0_u16; 0][..]), LogIndex(1))).unwrap();
    assert_eq!(Timeline::migrate(1, &stored), Some(Lab::with_file(1).board().timeline(ADA)));
}
