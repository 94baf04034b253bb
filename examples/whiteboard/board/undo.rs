//! Undo and redo for several people: everybody undoes only their own actions, and only what nobody else has changed
//! since.
//!
//! An action lists the properties that it changed, each with its previous value and the command that changed it. Undo
//! restores a value only if that command was the last to change the property. Afterwards, the property counts as changed
//! by the command before that, so that earlier actions can be undone, too. Redo follows the same rule. Undo skips actions
//! of which nothing is left to restore. Undo and redo are ordinary commands: they never rewrite the log.
//!
//! Neither erases an element that somebody else has changed since, has bound an arrow to, or has written on.

use super::{
    ElementId, End, edits,
    element::{Aspect, Elements, Property},
    pages::{PAGE_LENGTH, Page, PageId, Pages},
    recall::Recalled,
};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex, wire};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The number of recent actions that a person can undo.
pub const UNDO_MAX: usize = 200;
/// The maximum number of changes in one action, because all peers undo them within a frame. Beyond that, a new action
/// begins. An element of a file takes up to three: it is added, grouped and locked.
pub const ACTION_MAX: usize = 32_000;
/// The maximum length of the texts in all these actions, in bytes.
const TEXTS_MAX: usize = 64 * 1024;
/// The maximum number of changes in all these actions.
const TOUCHED_MAX: usize = 2 * ACTION_MAX;
/// The maximum number of entries in all these actions.
const ENTRIES_MAX: usize = 8_000;
/// The maximum number of changes at each end of a step that name it.
const NAMED_MAX: usize = 64;

/// How a step is taken back.
#[derive(Clone, PartialEq)]
pub enum Rule {
    /// Spares the elements that others have worked on.
    Sparing,
    /// As the commands in stored boards did it.
    Stored,
    /// Also spares them, and takes back no other step than this one.
    Named(StepName),
}

/// The first and the last properties that a step has changed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StepName(BTreeSet<(ElementId, Aspect)>);

impl StepName {
    fn add<'a>(&mut self, touches: impl Iterator<Item = &'a Touch>) {
        self.0.extend(touches.take(NAMED_MAX).map(|touch| (touch.id, touch.before.aspect())));
    }

    fn has(&self, touch: &Touch) -> bool {
        self.0.contains(&(touch.id, touch.before.aspect()))
    }
}

/// What an action changed about an element, and the command that did so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Touch {
    pub id: ElementId,
    /// The property's previous value, and the command that had set it.
    pub before: Property,
    pub before_writer: LogIndex,
    pub writer: LogIndex,
}

impl Touch {
    /// Returns whether a command could have made this change. Stored boards have properties that commands no longer assign.
    pub fn is_valid(&self) -> bool {
        matches!(self.before, Property::Look(_) | Property::Ties(_)) || self.before.is_valid()
    }

    pub fn can_reverse(&self, elements: &dyn Elements) -> bool {
        self.reverse(elements).is_some()
    }

    /// Returns whether `next` changes the same property again, with no other change in between.
    fn is_continued_by(&self, next: &Self) -> bool {
        (self.id, self.writer) == (next.id, next.before_writer) && self.before.aspect() == next.before.aspect()
    }

    /// Returns the change that takes this one back, or `None` if somebody else has changed the property since. An erased
    /// element can only come back.
    fn reverse(&self, elements: &dyn Elements) -> Option<Self> {
        let (present, writer) = elements.property(self.id, self.before.aspect())?;
        let applies = if self.before.aspect() == Aspect::Shown {
            present != self.before
        } else {
            edits::applies(elements, self.id, &self.before)
        };
        let can_reverse = writer == self.writer && applies;
        can_reverse.then_some(Self {
            id: self.id,
            before: present,
            before_writer: self.writer,
            writer: self.before_writer,
        })
    }

    /// Returns whether erasing the element would destroy the work of later commands, apart from the action's `own`. The author's
    /// later actions have been undone by then.
    fn would_destroy(&self, elements: &dyn Elements, own: &BTreeSet<LogIndex>) -> bool {
        let is_later = |(_, writer): &(Property, LogIndex)| *writer > self.before_writer && !own.contains(writer);
        let later = |id, aspect| elements.property(id, aspect).filter(is_later);
        let is_bound = |line| {
            let holds = End::BOTH.into_iter().filter_map(|end| later(line, Aspect::Hold(end)));
            elements.is_shown(line) && { holds }
                .any(|it| matches!(it.0, Property::Hold(_, Some(hold)) if hold.shape == self.id))
        };
        // The whole look names its latest writer, which saves a search for each part.
        let aspects = Aspect::all().filter(|aspect| !matches!(aspect, Aspect::LookPart(_))).chain([Aspect::Look]);
        { aspects }.any(|aspect| later(self.id, aspect).is_some())
            || elements.followers(self.id).into_iter().any(is_bound)
            || elements.writing_on(self.id).into_iter().any(|id| later(id, Aspect::Pin).is_some())
    }
}

/// A part of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Entry {
    Touch(Touch),
    Page { id: PageId, text_bytes: u32 },
}

impl Entry {
    fn is_page(&self) -> bool {
        matches!(self, Self::Page { .. })
    }

    fn touches<'a>(&'a self, board: &'a dyn Pages) -> &'a [Touch] {
        match self {
            Self::Touch(touch) => std::slice::from_ref(touch),
            Self::Page { id, .. } => board.page(*id),
        }
    }

    fn text_bytes(&self) -> usize {
        match self {
            Self::Touch(Touch { before: Property::Text(Some(text)), .. }) => text.as_str().len(),
            Self::Touch(Touch { before: Property::Link(Some(link)), .. }) => link.len(),
            Self::Touch(_) => 0,
            Self::Page { text_bytes, .. } => *text_bytes as usize,
        }
    }
}

fn count_touches(entries: &[Entry]) -> usize {
    entries.iter().map(|entry| if entry.is_page() { PAGE_LENGTH } else { 1 }).sum()
}

fn text_bytes(entries: &[Entry]) -> usize {
    entries.iter().map(Entry::text_bytes).sum()
}

/// Returns the changes of entries that leave a history, and removes their pages.
fn unpack(entries: &[Entry], board: &mut dyn Pages) -> Vec<Touch> {
    let mut touches = Vec::new();
    for entry in entries {
        touches.extend_from_slice(entry.touches(board));
        if let Entry::Page { id, .. } = entry {
            board.remove_page(*id);
        }
    }
    touches
}

/// A list of actions, each with its pages and then its other changes. They are stored one after another, because each
/// of a person's commands encodes and decodes the list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Actions {
    entries: Vec<Entry>,
    /// The number of entries of each action.
    lengths: Vec<u16>,
}

impl Actions {
    fn push(&mut self, action: impl IntoIterator<Item = Entry>) {
        let before = self.entries.len();
        self.entries.extend(action);
        let length = u16::try_from(self.entries.len() - before).expect("an action has a maximum size");
        self.lengths.push(length);
    }

    /// Adds changes to the latest action. A property that changes repeatedly keeps only its first value, unless that is
    /// on a page.
    fn extend_last(&mut self, mut touches: Vec<Touch>) {
        let start = self.entries.len() - self.last().len();
        let length = self.lengths.pop().unwrap_or(0);
        touches.retain(|touch| {
            // The board needs every erasure, to know when nobody can bring the element back.
            if touch.before.aspect() == Aspect::Shown {
                return true;
            }
            let earlier = self.entries[start..].iter_mut().find_map(|entry| match entry {
                Entry::Touch(earlier) if earlier.is_continued_by(touch) => Some(earlier),
                _ => None,
            });
            earlier.map(|earlier| earlier.writer = touch.writer).is_none()
        });
        self.push(touches.into_iter().map(Entry::Touch));
        *self.lengths.last_mut().expect("an action was just added") += length;
    }

    /// Moves the changes of the latest action to as many pages as they fill.
    fn fill_pages(&mut self, board: &mut dyn Pages, writer: LogIndex) {
        let paged = self.last().partition_point(Entry::is_page);
        if self.last().len() - paged < PAGE_LENGTH {
            return;
        }
        let action = self.pop().unwrap_or_default();
        let (full, rest) = action[paged..].as_chunks::<PAGE_LENGTH>();
        let pages = full.iter().zip(0..).map(|(entries, number)| {
            let (id, page) = (PageId(writer, number), Page(unpack(entries, board)));
            board.add_page(id, page);
            Entry::Page { id, text_bytes: text_bytes(entries) as u32 }
        });
        self.push(action[..paged].iter().cloned().chain(pages).chain(rest.iter().cloned()));
    }

    fn pop(&mut self) -> Option<Vec<Entry>> {
        let length = usize::from(self.lengths.pop()?);
        Some(self.entries.split_off(self.entries.len() - length))
    }

    fn remove_first(&mut self) -> Vec<Entry> {
        let length = if self.lengths.is_empty() { 0 } else { usize::from(self.lengths.remove(0)) };
        self.entries.drain(..length).collect()
    }

    fn last(&self) -> &[Entry] {
        &self.entries[self.entries.len() - self.lengths.last().copied().map_or(0, usize::from)..]
    }

    fn is_too_large(&self) -> bool {
        self.lengths.len() > UNDO_MAX
            || self.entries.len() > ENTRIES_MAX
            || count_touches(&self.entries) > TOUCHED_MAX
            || text_bytes(&self.entries) > TEXTS_MAX
    }
}

/// What one person can undo and redo.
#[derive(Component, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(version = 2, migrate = Timeline::without_pages)]
pub struct Timeline {
    done: Actions,
    undone: Actions,
    /// The person's last command.
    last: LogIndex,
}

impl Timeline {
    /// Records what the command at `writer` changed. If `continued`, it joins the previous action. Returns what can no
    /// longer be undone or redone.
    pub fn record(
        &mut self,
        touches: Vec<Touch>,
        board: &mut dyn Pages,
        writer: LogIndex,
        continued: bool,
    ) -> Vec<Touch> {
        self.last = writer;
        let mut forgotten = std::mem::take(&mut self.undone).entries;
        if continued && count_touches(self.done.last()) + touches.len() <= ACTION_MAX {
            self.done.extend_last(touches);
        } else {
            self.done.push(touches.into_iter().map(Entry::Touch));
        }
        while self.done.is_too_large() {
            forgotten.extend(self.done.remove_first());
        }
        self.done.fill_pages(board, writer);
        unpack(&forgotten, board)
    }

    /// Adds a part of a step that the board has withheld, as the next to take back. Returns `false` if that is too large.
    pub fn recall(&mut self, part: &Recalled, board: &mut dyn Pages, writer: LogIndex) -> bool {
        self.last = writer;
        let actions = if part.is_undo { &mut self.done } else { &mut self.undone };
        let begun = part.is_continued.then(|| actions.pop()).flatten().unwrap_or_default();
        if count_touches(&begun) + part.touches.len() > ACTION_MAX {
            return false;
        }
        actions.push(begun.into_iter().chain(part.touches.iter().cloned().map(Entry::Touch)));
        actions.fill_pages(board, writer);
        true
    }

    /// Returns the steps that can be undone, or those that can be redone. The latest come last.
    pub fn steps(&self, is_undo: bool, board: &dyn Pages) -> Vec<Vec<Touch>> {
        let Actions { entries, lengths } = if is_undo { &self.done } else { &self.undone };
        let mut entries = entries.iter();
        let step =
            |length: &u16| entries.by_ref().take((*length).into()).flat_map(|it| it.touches(board)).cloned().collect();
        lengths.iter().map(step).collect()
    }

    /// Returns the person's last command.
    pub fn last(&self) -> LogIndex {
        self.last
    }

    pub fn count_pages(&self) -> usize {
        self.done.entries.iter().chain(&self.undone.entries).filter(|entry| entry.is_page()).count()
    }

    /// Returns whether this person can bring back an erased element, which the board has to keep for that.
    pub fn keeps_erased(&self, board: &dyn Pages) -> bool {
        let mut touches = self.done.entries.iter().chain(&self.undone.entries).flat_map(|entry| entry.touches(board));
        touches.any(|touch| touch.before == Property::Shown(true) && touch.reverse(board).is_some())
    }

    /// Forgets all actions, and returns their changes.
    pub fn clear(&mut self, board: &mut dyn Pages) -> Vec<Touch> {
        unpack(&[&mut self.done, &mut self.undone].map(|actions| std::mem::take(actions).entries).concat(), board)
    }

    /// Undoes the latest action that can be undone.
    pub fn undo(&mut self, board: &mut dyn Pages, writer: LogIndex, rule: &Rule) -> Flipped {
        self.last = writer;
        flip_latest(&mut self.done, &mut self.undone, board, writer, rule)
    }

    /// Redoes the latest undone action.
    pub fn redo(&mut self, board: &mut dyn Pages, writer: LogIndex, rule: &Rule) -> Flipped {
        self.last = writer;
        flip_latest(&mut self.undone, &mut self.done, board, writer, rule)
    }

    pub fn can_undo(&self, board: &dyn Pages) -> bool {
        self.can_flip_any(true, board, |_| true)
    }

    /// Returns whether one of the changes that undo or redo could take back is of a kind.
    pub fn can_flip_any(&self, is_undo: bool, board: &dyn Pages, is_of_kind: impl Fn(&Touch) -> bool) -> bool {
        let entries = if is_undo { &self.done.entries } else { &self.undone.entries };
        entries
            .iter()
            .rev()
            .flat_map(|entry| entry.touches(board))
            .any(|it| is_of_kind(it) && it.reverse(board).is_some())
    }

    /// Makes the next changes a step of their own, even if they are continued.
    pub fn end_step(&mut self) {
        if !self.done.last().is_empty() {
            self.done.push([]);
        }
    }

    /// Returns the number of steps that haven't been undone, or that have.
    pub fn count_steps(&self, is_undo: bool) -> usize {
        if is_undo { self.done.lengths.len() } else { self.undone.lengths.len() }
    }

    pub fn can_redo(&self, board: &dyn Pages) -> bool {
        self.can_flip_any(false, board, |_| true)
    }

    fn without_pages(version: u16, bytes: &[u8]) -> Option<Self> {
        // Version 0 knew only strokes that were drawn or erased. Such a history isn't worth converting.
        if version == 0 {
            return Some(Self::default());
        }
        let (done, undone, last) = wire::decode(bytes, bytes.len()).ok().filter(|_| version == 1)?;
        let actions = |(touches, lengths): (Vec<Touch>, _)| Actions {
            entries: touches.into_iter().map(Entry::Touch).collect(),
            lengths,
        };
        Some(Self { done: actions(done), undone: actions(undone), last })
    }
}

/// What undo or redo has done.
#[derive(Clone, Debug, Default)]
pub struct Flipped {
    pub has_changed: bool,
    /// Whether an element stayed because somebody else has worked on it.
    pub has_spared: bool,
    pub step: StepName,
    /// The step itself, if the board has withheld it or may yet do so.
    pub recalled: Vec<Recalled>,
}

/// Takes back the latest action of which something is left to restore. Its reverse can be taken back, too.
fn flip_latest(from: &mut Actions, to: &mut Actions, board: &mut dyn Pages, writer: LogIndex, rule: &Rule) -> Flipped {
    let mut has_spared = false;
    while let Some(action) = from.pop() {
        let (mut touches, mut flipped) = (unpack(&action, board), Vec::new());
        if let Rule::Named(step) = rule
            && let Some(start @ 1..) = touches.iter().position(|touch| step.has(touch))
        {
            // In stored boards, a step whose first command was rejected has joined the step before it.
            from.push(touches.drain(..start).map(Entry::Touch));
        }
        let mut step = StepName::default();
        step.add(touches.iter());
        if *rule != Rule::Stored {
            has_spared |= spare(&mut touches, board);
            touches.reverse();
        }
        let mut left = touches.iter().filter(|touch| touch.reverse(board).is_some()).peekable();
        if matches!(rule, Rule::Named(step) if left.peek().is_some() && !left.any(|touch| step.has(touch))) {
            break;
        }
        step.add(touches.iter().filter(|touch| touch.reverse(board).is_some()));
        for touch in touches {
            let Some(reverse) = touch.reverse(board) else { continue };
            board.set(touch.id, touch.before, touch.before_writer);
            flipped.push(Entry::Touch(reverse));
        }
        if !flipped.is_empty() {
            to.push(flipped);
            to.fill_pages(board, writer);
            return Flipped { has_changed: true, has_spared, step, recalled: Vec::new() };
        }
    }
    Flipped { has_spared, ..Flipped::default() }
}

/// Drops the changes of elements that have to stay as they are. Returns whether there are any.
fn spare(touches: &mut Vec<Touch>, board: &dyn Pages) -> bool {
    let own = touches.iter().map(|touch| touch.writer).collect();
    let erasing =
        touches.iter().filter(|touch| touch.before == Property::Shown(false) && touch.reverse(board).is_some());
    let erasing: Vec<_> = erasing.collect();
    let mut spared: BTreeSet<_> = erasing.iter().filter(|it| it.would_destroy(board, &own)).map(|it| it.id).collect();
    // An arrow that stays needs its shapes.
    let holds = spared.iter().flat_map(|id| End::BOTH.map(|end| board.property(*id, Aspect::Hold(end))));
    let held = holds.filter_map(|hold| if let Property::Hold(_, hold) = hold?.0 { Some(hold?.shape) } else { None });
    let held: BTreeSet<_> = held.collect();
    spared.extend(erasing.iter().map(|touch| touch.id).filter(|id| held.contains(id)));
    touches.retain(|touch| !spared.contains(&touch.id));
    !spared.is_empty()
}
