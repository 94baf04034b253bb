//! Undo and redo for several people: everybody undoes only their own actions, and only what nobody else has changed
//! since.
//!
//! An action lists the properties that it changed, each with its previous value and the command that changed it. Undo
//! restores a value only if that command was the last to change the property. Afterwards, the property counts as changed
//! by the command before that, so that earlier actions can be undone, too. Redo follows the same rule. Undo skips actions of which nothing is left to restore. Undo and redo are ordinary
//! commands: they never rewrite the log.

use super::{
    ElementId,
    element::{Aspect, Elements, Property},
};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// The number of recent actions that a person can undo.
pub const UNDO_MAX: usize = 200;
/// The maximum number of elements that one action can change. Beyond that, a new action begins.
pub const ACTION_MAX: usize = 4_000;
/// The maximum length of the texts in all these actions, in bytes.
const TEXTS_MAX: usize = 64 * 1024;
/// The maximum number of changes in all these actions.
const TOUCHED_MAX: usize = 2 * ACTION_MAX;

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
    /// Returns whether `next` changes the same property again, with no other change in between.
    fn is_continued_by(&self, next: &Self) -> bool {
        (self.id, self.writer) == (next.id, next.before_writer) && self.before.aspect() == next.before.aspect()
    }

    /// Returns the change that takes this one back, or `None` if somebody else has changed the property since. An erased
    /// element can only come back.
    fn reverse(&self, elements: &dyn Elements) -> Option<Self> {
        let (present, writer) = elements.property(self.id, self.before.aspect())?;
        let applies =
            if self.before.aspect() == Aspect::Shown { present != self.before } else { elements.is_shown(self.id) };
        let can_reverse = writer == self.writer && applies;
        can_reverse.then_some(Self {
            id: self.id,
            before: present,
            before_writer: self.writer,
            writer: self.before_writer,
        })
    }
}

/// A list of actions, each with its changes. They are stored one after another, because a person's
/// whole history is sent with each of their commands.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Actions {
    touches: Vec<Touch>,
    /// The number of touches of each action.
    lengths: Vec<u16>,
}

impl Actions {
    fn push(&mut self, action: impl IntoIterator<Item = Touch>) {
        let before = self.touches.len();
        self.touches.extend(action);
        let length = u16::try_from(self.touches.len() - before).expect("an action has a maximum size");
        self.lengths.push(length);
    }

    /// Adds changes to the latest action. A property that changes repeatedly keeps only its first value.
    fn extend_last(&mut self, mut touches: Vec<Touch>) {
        let length = self.lengths.pop().unwrap_or(0);
        let start = self.touches.len() - usize::from(length);
        touches.retain(|touch| {
            // The board needs every erasure, to know when nobody can bring the element back.
            if touch.before.aspect() == Aspect::Shown {
                return true;
            }
            let earlier = self.touches[start..].iter_mut().find(|earlier| earlier.is_continued_by(touch));
            earlier.map(|earlier| earlier.writer = touch.writer).is_none()
        });
        self.push(touches);
        *self.lengths.last_mut().expect("an action was just added") += length;
    }

    fn pop(&mut self) -> Option<Vec<Touch>> {
        let length = usize::from(self.lengths.pop()?);
        Some(self.touches.split_off(self.touches.len() - length))
    }

    fn remove_first(&mut self) -> Vec<Touch> {
        let length = if self.lengths.is_empty() { 0 } else { usize::from(self.lengths.remove(0)) };
        self.touches.drain(..length).collect()
    }

    fn text_bytes(&self) -> usize {
        let texts = self.touches.iter().map(|touch| match &touch.before {
            Property::Text(Some(text)) => text.as_str().len(),
            _ => 0,
        });
        texts.sum()
    }

    fn last_length(&self) -> Option<usize> {
        self.lengths.last().copied().map(usize::from)
    }

    fn iter(&self) -> impl Iterator<Item = &[Touch]> {
        let mut rest = self.touches.as_slice();
        self.lengths.iter().filter_map(move |length| rest.split_off(..usize::from(*length)))
    }
}

/// What one person can undo and redo.
#[derive(Component, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(version = 1, migrate = begin_again)]
pub struct Timeline {
    done: Actions,
    undone: Actions,
    /// The person's last command.
    last: LogIndex,
}

/// Version 0 knew only strokes that were drawn or erased. Such a history isn't worth converting.
fn begin_again(version: u16, _: &[u8]) -> Option<Timeline> {
    (version == 0).then(Timeline::default)
}

impl Timeline {
    /// Records what the command at `writer` changed. If `continued`, it joins the previous action. Returns what can no
    /// longer be undone or redone.
    pub fn record(&mut self, touches: Vec<Touch>, writer: LogIndex, continued: bool) -> Vec<Touch> {
        self.last = writer;
        let mut forgotten = std::mem::take(&mut self.undone).touches;
        let fits = |length: usize| length + touches.len() <= ACTION_MAX;
        if continued && self.done.last_length().is_some_and(fits) {
            self.done.extend_last(touches);
        } else {
            self.done.push(touches);
        }
        while self.done.lengths.len() > UNDO_MAX
            || self.done.touches.len() > TOUCHED_MAX
            || self.done.text_bytes() > TEXTS_MAX
        {
            forgotten.extend(self.done.remove_first());
        }
        forgotten
    }

    /// Returns the person's last command.
    pub fn last(&self) -> LogIndex {
        self.last
    }

    /// Returns everything that could be undone or redone.
    pub fn touches(&self) -> Vec<Touch> {
        [&self.done.touches[..], &self.undone.touches].concat()
    }

    /// Undoes the latest action that can be undone. Returns `false` if there is none.
    pub fn undo(&mut self, elements: &mut dyn Elements, writer: LogIndex) -> bool {
        self.last = writer;
        flip_latest(&mut self.done, &mut self.undone, elements)
    }

    /// Redoes the latest undone action. Returns `false` if there is none.
    pub fn redo(&mut self, elements: &mut dyn Elements, writer: LogIndex) -> bool {
        self.last = writer;
        flip_latest(&mut self.undone, &mut self.done, elements)
    }

    pub fn can_undo(&self, elements: &dyn Elements) -> bool {
        self.done.iter().any(|action| can_flip(action, elements))
    }

    pub fn can_redo(&self, elements: &dyn Elements) -> bool {
        self.undone.iter().any(|action| can_flip(action, elements))
    }
}

fn can_flip(action: &[Touch], elements: &dyn Elements) -> bool {
    action.iter().any(|touch| touch.reverse(elements).is_some())
}

/// Takes back the latest action of which something is left to restore. Its reverse can be taken back, too.
fn flip_latest(from: &mut Actions, to: &mut Actions, elements: &mut dyn Elements) -> bool {
    while let Some(action) = from.pop() {
        let mut flipped = Vec::new();
        for touch in action {
            if let Some(reverse) = touch.reverse(elements) {
                elements.set(touch.id, touch.before.clone(), touch.before_writer);
                flipped.push(reverse);
            }
        }
        if !flipped.is_empty() {
            to.push(flipped);
            return true;
        }
    }
    false
}
