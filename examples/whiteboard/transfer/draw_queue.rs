//! Adds the elements of files as if a person had drawn them.

use super::pictures::{self, SceneQueue};
use crate::{
    board::{AddPicture, Change, Drafts, ElementId, Revise, Stroke, Ties},
    formats::Item,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::Blocked};
use std::collections::VecDeque;

const ELEMENTS_PER_FRAME_MAX: usize = 200;
/// The queue waits while more proposals than this are in flight.
const PENDING_MAX: usize = 2_000;
const STALLED: &str = "The rest of the file waits for the other people. Keep the board open until they are back.";

/// The elements still to be drawn.
#[derive(Resource, Debug, Default)]
pub struct DrawQueue {
    files: SceneQueue,
    /// Each element, and whether it begins an undo step.
    waiting: VecDeque<(Item, bool)>,
    /// The latest proposal of the current step. If this person does something else in between, another step begins.
    step: Option<Proposal>,
    /// The latest value of [`Drafts::undos`].
    undos: u64,
    /// Whether this person knows that the rest waits for the room.
    has_warned: bool,
}

impl DrawQueue {
    /// Each of these strokes is an undo step of its own.
    pub fn of_strokes(strokes: Vec<Stroke>) -> Self {
        Self { waiting: strokes.into_iter().map(|stroke| (stroke.into(), true)).collect(), ..default() }
    }

    /// Adds the elements of a file, from bottom to top, as one undo step unless this person does something else meanwhile.
    pub fn add_file(&mut self, items: Vec<Item>) {
        self.files.push(items);
    }

    fn add_prepared(&mut self, items: Vec<Item>) {
        self.waiting.extend(items.into_iter().enumerate().map(|(index, item)| (item, index == 0)));
    }

    /// Drops the rest of a file whose beginning has been undone.
    fn drop_undone(&mut self, drafts: &mut Drafts) {
        if std::mem::replace(&mut self.undos, drafts.undos()) != drafts.undos() {
            let rest = self.waiting.iter().take_while(|(_, begins_step)| !begins_step).count();
            if self.waiting.drain(..rest).count() > 0 {
                drafts.refusal = Some("The rest of the file wasn't added. Open it again to get everything.".to_owned());
            }
        }
    }

    /// Warns once if the room takes no more elements. Closing the board would drop the rest.
    fn warn_if_stalled(&mut self, room: &Room, drafts: &mut ResMut<Drafts>) {
        let RoomStatus { pending, blocked, .. } = room.status();
        let lacks_people = matches!(blocked, Some(Blocked::NoLeader | Blocked::NoMajority));
        self.has_warned &= !self.waiting.is_empty();
        if *pending >= PENDING_MAX && lacks_people && !self.waiting.is_empty() && !self.has_warned {
            (self.has_warned, drafts.refusal) = (true, Some(STALLED.to_owned()));
        }
    }

    pub fn len(&self) -> usize {
        self.files.len() + self.waiting.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    fn propose(&mut self, count: usize, room: &Room, drafts: &mut Drafts) -> Result<(), ProposeError> {
        let mut kept = Vec::new();
        for (Item { drawn, ties, fields, picture }, begins_step) in self.waiting.drain(..count) {
            self.step.take_if(|step| begins_step || Some(*step) != drafts.latest());
            let (id, continued) = (ElementId::random(), self.step.is_some());
            if let Some(file) = picture {
                let Some(file) = pictures::share(file, room, drafts) else { continue };
                drafts.add_picture(room, AddPicture { id, area: drawn.area, file, continued }, drawn.look.opacity)?;
            } else {
                drafts.add(room, id, &drawn, continued)?;
            }
            tie(id, ties, room, drafts)?;
            self.step = drafts.latest();
            kept.extend(fields.map(|fields| (id, fields)));
        }
        drafts.keep_fields(room, kept)
    }
}

/// Returns whether the room commits commands faster than this app applies them. More drafts would only slow it down.
pub fn is_backed_up(room: &Room) -> bool {
    room.status().commit.0.saturating_sub(room.status().applied.0) >= ELEMENTS_PER_FRAME_MAX as u64
}

/// Proposes the next elements, as fast as the room commits them.
pub fn draw_next(
    mut queue: ResMut<DrawQueue>,
    rooms: Query<&Room>,
    mut drafts: ResMut<Drafts>,
    waker: Option<Res<AppWaker>>,
) {
    // A room knows whether this person may draw as soon as it knows its node.
    let Some(room) = rooms.single().ok().filter(|room| room.status().node.is_some()) else { return };
    while let Some(items) = queue.files.pop(&mut drafts, waker.as_deref()) {
        queue.add_prepared(items);
    }
    queue.drop_undone(&mut drafts);
    queue.warn_if_stalled(room, &mut drafts);
    let free = if is_backed_up(room) { 0 } else { PENDING_MAX.saturating_sub(room.status().pending) };
    let count = queue.waiting.len().min(free).min(ELEMENTS_PER_FRAME_MAX);
    // One picture a frame is enough, because hashing a large one takes some time.
    let picture = queue.waiting.iter().take(count).position(|(item, _)| item.picture.is_some());
    if let Err(error) = queue.propose(picture.map_or(count, |index| index + 1), room, &mut drafts) {
        queue.waiting.clear();
        drafts.refusal = Some(format!("the file can't be drawn: {error}"));
    }
    if let Some(waker) = waker.filter(|_| picture.is_some() && !queue.is_empty()) {
        waker.wake();
    }
}

/// Proposes what a new element is tied to.
fn tie(id: ElementId, ties: Ties, room: &Room, drafts: &mut Drafts) -> Result<(), ProposeError> {
    let group = ties.group.map(|group| Change::Group(Some(group)));
    let changes = group.into_iter().chain(ties.is_locked.then_some(Change::Lock(true)));
    drafts.edit(room, changes.flat_map(|change| Revise::also([id], change)))
}
