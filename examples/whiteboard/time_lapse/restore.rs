//! Makes the board as it was at the shown moment, with ordinary commands that form one undo step.

use super::TimeLapse;
use crate::{
    board::{Board, Drafts, ElementId, Record, history::AnnounceRestore},
    editor::{Notice, Past, arrivals::Names},
    transfer::draw_queue::is_backed_up,
};
use bevy::{prelude::*, window::RequestRedraw};
use bevy_quorum::prelude::*;
use std::collections::BTreeSet;

const ELEMENTS_PER_FRAME_MAX: usize = 200;
/// Restoring waits while more proposals than this are in flight.
const PENDING_MAX: usize = 1_000;

/// A restore that takes several frames. The time-lapse stays open meanwhile, so this person can't do anything else.
#[derive(Default)]
pub struct Restoring {
    /// The elements of the moment that have yet to be restored, from top to bottom. `None` before the first frame.
    waiting: Option<Vec<ElementId>>,
    /// Whether anything has been proposed.
    has_begun: bool,
    lost_pictures: usize,
}

impl Restoring {
    /// Erases what came later, except what the history knows nothing about. Returns the elements of the moment.
    fn begin(
        &mut self,
        (then, now): (&Board, &Board),
        unexplained: Option<&BTreeSet<ElementId>>,
        (room, drafts): (&Room, &mut Drafts),
    ) -> Result<Vec<ElementId>, ProposeError> {
        let is_later = |id: &ElementId| {
            !then.get(*id).is_some_and(Record::is_shown) && unexplained.is_none_or(|it| !it.contains(id))
        };
        let later: Vec<_> = now.shown().chain(now.pictures()).filter(|(id, _)| is_later(id)).collect();
        self.has_begun = !later.is_empty();
        drafts.erase(room, later.into_iter().map(|(id, record)| (id, record.drawn.text.as_ref())))?;
        if then.background() != now.background() {
            drafts.set_background(room, then.background(), std::mem::replace(&mut self.has_begun, true))?;
        }
        let mut elements: Vec<_> = then.shown().chain(then.pictures()).map(|(id, record)| (record.level, id)).collect();
        elements.sort_unstable();
        Ok(elements.into_iter().rev().map(|(_, id)| id).collect())
    }

    /// Proposes the next elements. Returns whether those were the last.
    fn go_on(
        &mut self,
        (then, now): (&Board, &Board),
        unexplained: Option<&BTreeSet<ElementId>>,
        has_file: impl Fn(&Blob) -> bool,
        (room, drafts): (&Room, &mut Drafts),
    ) -> Result<bool, ProposeError> {
        let had_begun = self.has_begun;
        let mut waiting = match self.waiting.take() {
            Some(waiting) => waiting,
            None => self.begin((then, now), unexplained, (room, drafts))?,
        };
        let next = waiting.split_off(waiting.len().saturating_sub(ELEMENTS_PER_FRAME_MAX));
        for (id, record) in next.into_iter().rev().filter_map(|id| Some((id, then.get(id)?))) {
            // The history has only commands. An element that is still there may have changed to a trimmed file.
            let is_lost = |file: &Blob| match (now.get(id).and_then(|it| it.file.as_ref()), record.drawn.sheet) {
                (Some(_), Some(_)) => false,
                (Some(present), None) => present != file,
                // Only a document that the board has is known to be trimmed to its shown pages.
                (None, Some(_)) => !has_file(file),
                (None, None) => !has_file(file) && !room.has_blob(file),
            };
            if record.file.as_ref().is_some_and(is_lost) {
                self.lost_pictures += 1;
            } else {
                self.has_begun |= drafts.restore(room, id, record, now.get(id), self.has_begun)?;
            }
        }
        if self.has_begun && !had_begun {
            room.propose(&AnnounceRestore)?;
        }
        Ok(self.waiting.insert(waiting).is_empty())
    }

    fn outcome(&self) -> String {
        match self.lost_pictures {
            0 if self.has_begun => "The board is as it was then. Undo takes that back".to_owned(),
            0 => "The board already looks like that".to_owned(),
            1 => "Restored without one picture, whose file the board no longer has".to_owned(),
            count => format!("Restored without {count} pictures, whose files the board no longer has"),
        }
    }
}

/// Proposes a restore as fast as the room commits it, and then returns to the present.
pub fn propose(
    (mut lapse, mut past): (ResMut<TimeLapse>, ResMut<Past>),
    (rooms, files, now): (Query<&Room>, Query<&Blob, With<ElementId>>, Res<Board>),
    (mut drafts, mut notice): (ResMut<Drafts>, ResMut<Notice>),
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let Some(viewing) = lapse.0.as_mut().filter(|viewing| viewing.is_settled()) else { return };
    let (Some(restoring), Some(then), Ok(room)) = (&mut viewing.restoring, &past.0, rooms.single()) else { return };
    if is_backed_up(room) || room.status().pending >= PENDING_MAX {
        return;
    }
    redraw.write(RequestRedraw);
    let has_file = |file: &Blob| files.iter().any(|kept| kept.id() == file.id());
    match restoring.go_on((then, &now), viewing.unexplained.as_ref(), has_file, (room, &mut drafts)) {
        Ok(false) => return,
        Ok(true) => notice.show(restoring.outcome()),
        Err(error) => notice.show(format!("That moment can't be restored: {error}")),
    }
    (lapse.0, past.0) = (None, None);
}

/// Says who has restored a moment, because much of the drawing may have vanished.
pub fn announce(restore: On<Committed<AnnounceRestore>>, names: Names, mut notice: ResMut<Notice>) {
    if let Some(name) = names.list([restore.author]).filter(|_| restore.own.is_none() && !restore.replayed) {
        notice.show(format!("An earlier moment was restored by {name}. The time-lapse still has the later ones"));
    }
}
