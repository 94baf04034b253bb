//! Adds the elements of files as if a person had drawn them.

use super::{
    documents::{DocumentQueue, find_space},
    pictures::SceneQueue,
};
use crate::{
    board::{
        AddPicture, Board, Drafts, ElementId, Rgb, Stroke,
        sheets::{AddSheets, DOCUMENT_KIND, NewSheet},
    },
    editor::{Notice, Opened},
    formats::{Item, Scene, counted, drop_transparency, picture_file::extension, renumber},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::Blocked};
use bytes::Bytes;
use std::collections::VecDeque;

const ELEMENTS_PER_FRAME_MAX: usize = 200;
/// An element counts once more for each of this many bytes of its fields or its picture.
const FIELDS_BYTES_PER_ELEMENT: usize = 2 * 1024;
const PICTURE_BYTES_PER_ELEMENT: usize = 16 * 1024;
/// The queue waits while more proposals than this are in flight.
const PENDING_MAX: usize = 2_000;
const STALLED: &str = "The rest of the file waits for the other people. Keep the board open until they are back.";
const UNDONE: &str = "The rest of the file wasn't added. Open it again to get everything.";
const OTHER_BACKGROUND: &str =
    "The file has another background colour. The board keeps its own, because it isn't empty.";

/// The elements still to be drawn.
#[derive(Resource, Debug, Default)]
pub struct DrawQueue {
    pub documents: DocumentQueue,
    files: SceneQueue,
    waiting: VecDeque<Waiting>,
    /// The latest proposal of the current step. If this person does something else in between, another step begins.
    step: Option<Proposal>,
    /// The latest value of [`Drafts::undos`].
    undos: u64,
    /// Whether this person knows that the rest waits for the room.
    has_warned: bool,
    /// The pictures that the room has been given, so that copies aren't hashed again.
    shared: Vec<(Bytes, Blob)>,
    /// The elements that have left the queue, until it is known whether the board has taken them.
    proposed: Vec<ElementId>,
    refused: usize,
}

#[derive(Debug)]
struct Waiting {
    item: Item,
    begins_step: bool,
    /// A file's first element brings its background.
    background: Option<Rgb>,
}

impl DrawQueue {
    /// Each of these strokes is an undo step of its own.
    pub fn of_strokes(strokes: Vec<Stroke>) -> Self {
        let waiting = strokes.into_iter().map(|it| Waiting { item: it.into(), begins_step: true, background: None });
        Self { waiting: waiting.collect(), ..default() }
    }

    /// Adds the elements of a file as one undo step, unless this person does something else meanwhile.
    pub fn add_scene(&mut self, scene: Scene) {
        self.files.push(scene);
    }

    #[cfg(test)]
    pub fn add_file(&mut self, items: Vec<Item>) {
        self.add_scene(Scene { items, ..default() });
    }

    pub fn len(&self) -> usize {
        self.documents.len() + self.files.len() + self.waiting.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of elements that have been refused, or are still in the queue.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn missing(&self) -> usize {
        self.refused + self.documents.refused + self.files.left_out + self.len()
    }

    fn add_prepared(&mut self, Scene { items, mut background, .. }: Scene) {
        let waiting = |(index, item)| Waiting { item, begins_step: index == 0, background: background.take() };
        self.waiting.extend(renumber(items).enumerate().map(waiting));
    }

    /// Returns the area of the first page. Drops all pages unless all of them fit.
    fn place_pages(
        &mut self,
        pages: &mut Vec<Item>,
        board: &Board,
        drafts: &Drafts,
        room: &Room,
    ) -> Result<Rect, String> {
        let preview = drafts.preview(board, room.status().node.unwrap_or(NodeId(0)));
        let committed = board
            .pictures()
            .chain(board.shown())
            .filter(|(id, _)| !preview.hidden.contains(id))
            .map(|(_, record)| record);
        let present: Vec<_> = committed.chain(preview.shown.values().map(|(record, _)| record)).collect();
        let waiting: Vec<_> = self.waiting.iter().map(|waiting| &waiting.item).collect();
        find_space(pages, &present, &waiting).inspect_err(|_| self.refused += std::mem::take(pages).len())
    }

    /// Drops the rest of a file whose beginning has been undone.
    fn drop_undone(&mut self, drafts: &Drafts, notice: &mut ResMut<Notice>) {
        if std::mem::replace(&mut self.undos, drafts.undos()) != drafts.undos() {
            self.proposed.clear();
            let rest = self.waiting.iter().take_while(|waiting| !waiting.begins_step).count();
            if self.waiting.drain(..rest).count() > 0 {
                notice.show(UNDONE);
            }
        }
    }

    /// Warns once if the room takes no more elements. Closing the board would drop the rest.
    fn warn_if_stalled(&mut self, room: &Room, notice: &mut ResMut<Notice>) {
        let RoomStatus { pending, blocked, .. } = room.status();
        let lacks_people = matches!(blocked, Some(Blocked::NoLeader | Blocked::NoMajority)) && !room.goes_on();
        self.has_warned &= !self.waiting.is_empty();
        if *pending >= PENDING_MAX && lacks_people && !self.waiting.is_empty() && !self.has_warned {
            self.has_warned = true;
            notice.show(STALLED);
        }
    }

    /// Says how many elements the board hasn't taken, once it has answered for all of them.
    fn count_refused(&mut self, board: &Board, notice: &mut ResMut<Notice>) {
        let all = std::mem::take(&mut self.proposed);
        let refused = all.iter().filter(|id| board.get(**id).is_none()).count();
        (self.refused, self.waiting, self.shared) = (self.refused + refused, default(), default());
        if refused > 0 {
            let all = counted(all.len());
            notice.show(format!("{refused} of {all} couldn't be added. The board is full, or has refused them."));
        }
    }

    fn propose(&mut self, mut free: usize, room: &Room, drafts: &mut Drafts) -> Result<(), String> {
        let (mut kept, mut result) = (Vec::new(), Ok(()));
        while free > 0
            && result.is_ok()
            && let Some(Waiting { item, begins_step, background }) = self.waiting.pop_front()
        {
            self.step.take_if(|step| begins_step || Some(*step) != drafts.latest());
            self.proposed.push(item.id);
            free = free.saturating_sub(self.weight(&item));
            result = self.add(&item, background, room, drafts).map_err(|error| error.to_string());
            self.step = drafts.latest();
            kept.extend(item.fields.map(|fields| (item.id, fields)));
        }
        result.and(drafts.keep_fields(room, kept).map_err(|error| error.to_string()))
    }

    /// Long fields take many commands, and hashing a large picture takes some time.
    fn weight(&self, Item { fields, picture, .. }: &Item) -> usize {
        let fields = fields.as_ref().map_or(0, |fields| fields.as_str().len());
        let picture = picture.as_ref().filter(|file| self.blob(file).is_none()).map_or(0, Bytes::len);
        1 + fields / FIELDS_BYTES_PER_ELEMENT + picture / PICTURE_BYTES_PER_ELEMENT
    }

    fn blob(&self, file: &Bytes) -> Option<Blob> {
        self.shared.iter().rfind(|(known, _)| known.as_ptr() == file.as_ptr()).map(|(_, blob)| blob.clone())
    }

    fn share(&mut self, file: &Bytes, kind: &str, room: &Room) -> Result<Blob, Box<dyn std::error::Error>> {
        if let Some(known) = self.blob(file) {
            return Ok(known);
        }
        let blob = room.add_blob(file.clone(), kind)?;
        self.shared.push((file.clone(), blob.clone()));
        Ok(blob)
    }

    /// Takes the rest of a row of sheets from the queue, because the room places a row as a whole.
    fn take_row(&mut self, first: NewSheet) -> Vec<NewSheet> {
        let next = self.waiting.iter().map_while(|waiting| NewSheet::of(waiting.item.id, &waiting.item.drawn));
        let rest: Vec<_> = next.take_while(|sheet| sheet.area.y == first.area.y).collect();
        self.proposed.extend(self.waiting.drain(..rest.len()).map(|waiting| waiting.item.id));
        [first].into_iter().chain(rest).collect()
    }

    fn add(
        &mut self,
        item: &Item,
        background: Option<Rgb>,
        room: &Room,
        drafts: &mut Drafts,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let (Item { id, drawn, .. }, continued) = (item, self.step.is_some());
        if let Some(first) = NewSheet::of(*id, drawn) {
            let document = item.document.as_ref().map(|file| self.share(file, DOCUMENT_KIND, room)).transpose()?;
            drafts.add_sheets(room, AddSheets { document, sheets: self.take_row(first), is_last: true, continued })?;
        } else if let Some(picture) = &item.picture {
            let file = self.share(picture, extension(picture), room)?;
            drafts.add_picture(room, AddPicture { id: *id, area: drawn.area, file, continued }, drawn.look.opacity)?;
            drafts.put_in_frame(room, *id, drawn.frame)?;
        } else {
            drafts.add(room, *id, drawn, continued)?;
        }
        drafts.tie(room, *id, item.groups, item.ties.is_locked)?;
        Ok(background.map_or(Ok(()), |color| drafts.set_background(room, Some(color), true))?)
    }
}

/// Returns whether the room commits commands faster than this app applies them. More drafts would only slow it down.
pub fn is_backed_up(room: &Room) -> bool {
    room.status().commit.0.saturating_sub(room.status().applied.0) >= ELEMENTS_PER_FRAME_MAX as u64
}

/// Returns whether it is still unknown what is on the board.
pub fn is_arriving(room: &Room) -> bool {
    !room.is_caught_up() && (room.status().voters.len() <= 1 || room.status().leader.is_some())
}

/// Proposes the next elements, as fast as the room commits them.
pub fn draw_next(
    mut queue: ResMut<DrawQueue>,
    (rooms, board): (Query<&Room>, Res<Board>),
    (mut drafts, mut notice): (ResMut<Drafts>, ResMut<Notice>),
    (mut opened, waker): (Option<ResMut<Opened>>, Option<Res<AppWaker>>),
) {
    // A room knows whether this person may draw as soon as it knows its node.
    let Some(room) = rooms.single().ok().filter(|room| room.status().node.is_some()) else { return };
    if queue.is_empty() && drafts.is_empty() && !queue.proposed.is_empty() {
        queue.count_refused(&board, &mut notice);
    }
    if let Some(pages) = queue.documents.pop(&mut notice, waker.as_deref()) {
        queue.add_scene(pages);
    }
    while !(is_arriving(room) && queue.files.needs_board())
        && let Some(mut scene) = queue.files.pop(&mut notice, waker.as_deref())
    {
        if scene.is_document {
            let first = queue.place_pages(&mut scene.items, &board, &drafts, room);
            let first = first.map_err(|reason| notice.show(format!("These pages can't be added: {reason}."))).ok();
            opened.iter_mut().for_each(|opened| opened.0 = first);
        } else if !board.is_empty() {
            drop_transparency(&mut scene.items);
        }
        let is_empty = room.is_caught_up() && board.is_empty() && drafts.is_empty() && queue.waiting.is_empty();
        if scene.background.take_if(|_| !is_empty).is_some_and(|color| Some(color) != board.background()) {
            // This replaces the notice about the file, so it repeats the warning.
            notice.show(scene.warning().map_or(OTHER_BACKGROUND.into(), |it| format!("{it} {OTHER_BACKGROUND}")));
        }
        queue.add_prepared(scene);
    }
    queue.drop_undone(&drafts, &mut notice);
    queue.warn_if_stalled(room, &mut notice);
    let free = if is_backed_up(room) { 0 } else { PENDING_MAX.saturating_sub(room.status().pending) };
    if free == 0 || queue.waiting.is_empty() {
        return;
    }
    if let Err(error) = queue.propose(free.min(ELEMENTS_PER_FRAME_MAX), room, &mut drafts) {
        let rest = queue.waiting.drain(..).count() + queue.proposed.pop().iter().count();
        queue.refused += rest;
        notice.show(format!("{} of the file can't be drawn: {error}", counted(rest)));
    }
    if let Some(waker) = waker.filter(|_| !queue.is_empty()) {
        waker.wake();
    }
}
