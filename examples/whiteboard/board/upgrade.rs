//! Takes over the boards of the first release, which had only strokes.
//!
//! That release kept a board in one resource, and its undo followed other rules than today's. So its commands are
//! carried out here by its own rules, and the strokes that are shown in the end become elements.

use super::{
    ElementId, Ink, Mark, Redo, Undo, codec,
    editor::{BOARD_BYTES_MAX, ELEMENTS_MAX, PEOPLE_MAX, Totals},
    undo::UNDO_MAX,
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    replicate::{ArchivedCommand, Upgrade},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The number of strokes that a person's actions could be about, apart from the latest action.
const TOUCHED_MAX: usize = 20_000;

/// Fills a new board with the strokes of an old one. They keep their ids, their authors and their order.
pub(super) fn upgrade(
    old: In<Decided<Upgrade>>,
    mut room: RoomCommands,
    mut totals: ResMut<Totals>,
) -> Result<(), Reject> {
    let mut board = OldBoard::from(old.resource::<SavedBoard>()?.unwrap_or_default());
    old.commands().iter().for_each(|command| board.carry_out(command));
    for OldStroke { id, author, index, mark, encoded } in board.strokes.into_values().filter(|it| it.mark.shown) {
        // Some are more expensive to draw than a new stroke may be.
        let stroke = codec::decode_trusted(&encoded).or_reject("one of the board's strokes is damaged")?;
        let ink = Ink::new(author, index, &stroke);
        totals.shown += 1;
        totals.bytes += ink.encoded.len() as u32;
        totals.cost += u64::from(ink.cost);
        room.spawn((id, ink, mark));
    }
    Ok(())
}

#[derive(Default, Serialize, Deserialize, Portable)]
#[portable(name = "board")]
struct SavedBoard(Vec<OldStroke>, BTreeMap<NodeId, History>);

#[derive(Serialize, Deserialize, Portable)]
#[portable(name = "stroke")]
struct Draw {
    id: ElementId,
    continued: bool,
    encoded: Bytes,
}

#[derive(Serialize, Deserialize, Portable)]
struct Erase {
    ids: Vec<ElementId>,
    continued: bool,
}

#[derive(Serialize, Deserialize)]
struct OldStroke {
    id: ElementId,
    author: NodeId,
    index: LogIndex,
    mark: Mark,
    encoded: Bytes,
}

/// The strokes that an action showed or hid, each with the command that did so.
type Action = Vec<(ElementId, LogIndex)>;

/// What a person could undo and redo.
#[derive(Default, Serialize, Deserialize)]
struct History {
    done: Vec<Action>,
    undone: Vec<Action>,
    last: LogIndex,
}

#[derive(Default)]
struct OldBoard {
    strokes: BTreeMap<ElementId, OldStroke>,
    histories: BTreeMap<NodeId, History>,
    /// The number of shown strokes, and the size of all.
    shown: usize,
    bytes: usize,
}

impl From<SavedBoard> for OldBoard {
    fn from(SavedBoard(strokes, histories): SavedBoard) -> Self {
        let mut board = Self { histories, ..Self::default() };
        strokes.into_iter().for_each(|stroke| board.insert(stroke));
        board
    }
}

impl OldBoard {
    fn carry_out(&mut self, command: &ArchivedCommand) {
        let (author, index) = (command.author(), command.index);
        if let Some(draw) = command.open() {
            self.draw(author, index, draw);
        } else if let Some(Erase { mut ids, continued }) = command.open() {
            ids.retain(|id| self.strokes.get(id).is_some_and(|stroke| stroke.mark.shown) && self.flip(*id, index));
            self.record(author, index, ids, continued);
        } else if command.open::<Undo>().is_some() {
            self.step(author, index, |history| (&mut history.done, &mut history.undone));
        } else if command.open::<Redo>().is_some() {
            self.step(author, index, |history| (&mut history.undone, &mut history.done));
        }
    }

    fn draw(&mut self, author: NodeId, index: LogIndex, Draw { id, continued, encoded }: Draw) {
        let fits = self.shown < ELEMENTS_MAX as usize && self.bytes + encoded.len() <= BOARD_BYTES_MAX as usize;
        let is_valid = codec::decode_trusted(&encoded).is_ok_and(|stroke| codec::encode(&stroke) == encoded);
        if fits && is_valid && !self.strokes.contains_key(&id) {
            self.insert(OldStroke { id, author, index, mark: Mark { shown: true, writer: index }, encoded });
            self.record(author, index, vec![id], continued);
        }
    }

    fn insert(&mut self, stroke: OldStroke) {
        self.shown += usize::from(stroke.mark.shown);
        self.bytes += stroke.encoded.len();
        self.strokes.insert(stroke.id, stroke);
    }

    /// Hides a shown stroke, or shows a hidden one. Returns whether the stroke exists.
    fn flip(&mut self, id: ElementId, writer: LogIndex) -> bool {
        let Some(stroke) = self.strokes.get_mut(&id) else { return false };
        stroke.mark = Mark { shown: !stroke.mark.shown, writer };
        self.shown = if stroke.mark.shown { self.shown + 1 } else { self.shown - 1 };
        true
    }

    fn last_changed_by(&self, id: ElementId, writer: LogIndex) -> Option<&OldStroke> {
        self.strokes.get(&id).filter(|stroke| stroke.mark.writer == writer)
    }

    /// Adds an action to its author's history, unless it has changed nothing.
    fn record(&mut self, author: NodeId, index: LogIndex, ids: Vec<ElementId>, continued: bool) {
        if ids.is_empty() {
            return;
        }
        let History { done, undone, last } = self.histories.entry(author).or_default();
        let mut forgotten = std::mem::take(undone);
        let mut action = done.pop_if(|_| continued).unwrap_or_default();
        action.extend(ids.into_iter().map(|id| (id, index)));
        done.push(action);
        *last = index;
        while done.len() > UNDO_MAX || done.len() > 1 && done.iter().map(Vec::len).sum::<usize>() > TOUCHED_MAX {
            forgotten.push(done.remove(0));
        }
        if self.histories.len() > PEOPLE_MAX {
            let idle = self.histories.iter().min_by_key(|(_, history)| history.last).map(|(person, _)| *person);
            let history = idle.and_then(|person| self.histories.remove(&person)).unwrap_or_default();
            forgotten.extend(history.done.into_iter().chain(history.undone));
        }
        // Erased strokes that nobody can bring back make space for others.
        for (id, writer) in forgotten.into_iter().flatten() {
            if self.last_changed_by(id, writer).is_some_and(|stroke| !stroke.mark.shown) {
                self.bytes -= self.strokes.remove(&id).map_or(0, |stroke| stroke.encoded.len());
            }
        }
    }

    /// Reverses the latest action of one list whose strokes nobody has changed since, and moves it to the other list.
    fn step(
        &mut self,
        author: NodeId,
        index: LogIndex,
        lists: fn(&mut History) -> (&mut Vec<Action>, &mut Vec<Action>),
    ) {
        let Some(mut history) = self.histories.remove(&author) else { return };
        history.last = index;
        let (from, to) = lists(&mut history);
        while let Some(mut action) = from.pop() {
            action.retain(|(id, writer)| self.last_changed_by(*id, *writer).is_some() && self.flip(*id, index));
            if !action.is_empty() {
                to.push(action.into_iter().map(|(id, _)| (id, index)).collect());
                break;
            }
        }
        self.histories.insert(author, history);
    }
}
