//! Copies and pastes elements, in the format of Excalidraw's clipboard.

use super::{copies::Copies, pasted_text};
use crate::{
    board::{Drafts, ElementId},
    editor::{
        Notice, Open, Pointer, Selection, Tool, Toolbox, View,
        joining::{Joining, invitation_in},
    },
    formats::{self, Difference, Scene, library::Library},
    transfer::{
        draw_queue::DrawQueue,
        dropped_files::{FileDrag, Inbox, check_size},
        pictures::SceneQueue,
    },
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::{blobs::BlobId, prelude::*};
use std::collections::BTreeSet;

const COPIED_PAGES: &str = "Copied. These pages can be pasted only in this window";
const PAGES_ELSEWHERE: &str = "PDF pages can't be pasted from another window. Export them there, and add that file";
const COPIED_CROPPED: &str = "Copied. The copy of a cropped picture has the whole picture";
const PAGES_MISSING: &str = "These pages hadn't arrived when you copied them. Copy them again";
const ONLY_WATCHING: &str = "You can't paste while you only watch";
const DENIED: &str = "The board can't read the clipboard. Press Ctrl V, or add a file instead.";

/// What this person has copied.
#[derive(Resource, Default)]
pub struct Clipboard {
    copies: Copies,
    /// What was put into the system's clipboard for the copies: first without their pictures, then with them.
    texts: Vec<String>,
    /// The pictures that are being read from the store.
    loading: BTreeSet<BlobId>,
    /// What this person has pasted from elsewhere.
    pasted: SceneQueue,
    /// Where in the window that belongs, if not at the pointer.
    place: Option<Vec2>,
}

impl Clipboard {
    pub fn copy(&mut self, copies: Copies, room: &Room, notice: &mut Notice) {
        // By the end of a download, the person may have copied something else in another program.
        let downloads = room.downloads();
        let mut loading: BTreeSet<_> = copies.blobs().collect();
        loading.retain(|blob| !downloads.contains_key(blob) && room.load_blob(*blob).is_ok());
        (self.copies, self.texts, self.loading) = (copies, Vec::new(), loading);
        self.publish(notice);
    }

    fn publish(&mut self, notice: &mut Notice) {
        let items = self.copies.items();
        let has_pages = self.copies.documents().next().is_some();
        let text = formats::write_clipboard(&items, has_pages);
        let is_cropped =
            items.iter().flat_map(|item| &item.fields).any(|fields| formats::visible_part(fields).is_some());
        let message = match (is_cropped, has_pages) {
            (true, _) => COPIED_CROPPED,
            (false, true) => COPIED_PAGES,
            (false, false) => "Copied",
        };
        notice.copy(&text, message);
        self.texts.push(text);
    }

    /// Returns the elements for a text from elsewhere: those from Excalidraw, or the text itself.
    fn elements(text: &str, toolbox: &Toolbox, notice: &mut Notice) -> Option<Scene> {
        check_size(text.len() as u64).inspect_err(|reason| notice.show(reason)).ok()?;
        if formats::lacks_pages(text) {
            notice.show(PAGES_ELSEWHERE);
            return None;
        }
        let scene = match formats::read(text.as_bytes()) {
            Ok(scene) => scene,
            Err(error) if text.starts_with('{') && text.contains("\"excalidraw/clipboard\"") => {
                notice.show(format!("This drawing can't be pasted: {error}."));
                return None;
            }
            Err(_) => {
                let differences = Difference::of_text(text, &toolbox.look).collect();
                Scene { items: pasted_text::elements(text, toolbox.look)?, differences, ..default() }
            }
        };
        if let Some(warning) = scene.warning() {
            notice.show(warning);
        }
        Some(scene)
    }
}

/// Writes the system's clipboard again once all copied pictures are loaded.
pub fn add_picture(loaded: On<BlobLoaded>, mut clipboard: ResMut<Clipboard>, mut notice: ResMut<Notice>) {
    if clipboard.loading.remove(&loaded.blob) {
        clipboard.copies.keep_picture(loaded.blob, &loaded.bytes);
        if clipboard.loading.is_empty() {
            clipboard.publish(&mut notice);
        }
    }
}

/// Adds what this person has pasted, at the pointer.
pub fn paste(
    mut pasted: MessageReader<FileDrag>,
    (mut selection, mut drafts, mut toolbox): (ResMut<Selection>, ResMut<Drafts>, ResMut<Toolbox>),
    (mut clipboard, view, mut notice): (ResMut<Clipboard>, Res<View>, ResMut<Notice>),
    (rooms, window): (Query<&Room>, Single<&Window, With<PrimaryWindow>>),
    (pointer, inbox, waker): (Res<Pointer>, Option<Res<Inbox>>, Option<Res<AppWaker>>),
    mut joining: ResMut<Joining>,
    mut open: ResMut<Open>,
    mut queue: ResMut<DrawQueue>,
    files: Query<&Blob, With<ElementId>>,
) {
    let Some(room) = rooms.iter().next() else { return pasted.clear() };
    // Such a document is from another board, or this one has withheld it because of its deleted pages.
    let is_foreign = |document: &Blob| files.iter().all(|file| file != document);
    let mut ready = Vec::new();
    for event in pasted.read() {
        clipboard.place = if let FileDrag::Placed(_, at) = event { Some(*at) } else { None };
        match event {
            FileDrag::Pasted(text)
                if !text.starts_with('{')
                    && let Some(link) = invitation_in(text) =>
            {
                joining.pasted = Some(link.to_owned());
                *open = Open::Join;
            }
            FileDrag::Pasted(_) | FileDrag::Placed(..) | FileDrag::PasteDenied if toolbox.only_watches => {
                notice.show(ONLY_WATCHING)
            }
            FileDrag::Pasted(text)
                if let Some(inbox) = &inbox
                    && !matches!(Library::read(text), Ok(None)) =>
            {
                inbox.push(FileDrag::Dropped(Ok(text.clone().into_bytes().into())));
            }
            FileDrag::Pasted(text) | FileDrag::Placed(text, _) if !clipboard.texts.contains(text) => {
                if let Some(scene) = Clipboard::elements(text, &toolbox, &mut notice) {
                    clipboard.pasted.push(scene);
                }
            }
            FileDrag::PasteDenied if clipboard.texts.is_empty() => notice.show(DENIED),
            FileDrag::Pasted(_) | FileDrag::PasteDenied if clipboard.copies.documents().any(is_foreign) => {
                match clipboard.copies.with_whole_documents() {
                    Some(items) => queue.documents.push_pasted(items),
                    None => notice.show(PAGES_MISSING),
                }
            }
            FileDrag::Pasted(_) | FileDrag::PasteDenied => ready.push(clipboard.copies.clone()),
            _ => {}
        }
    }
    while let Some(scene) = clipboard.pasted.pop(&mut notice, waker.as_deref()) {
        ready.push(scene.items.into_iter().collect());
    }
    if !queue.documents.pasted.is_empty() {
        ready.extend(queue.documents.pasted.drain(..).map(|scene| scene.items.into_iter().collect()));
    }
    for copies in ready {
        let middle = view.to_board(clipboard.place.or(pointer.position).unwrap_or(window.size() / 2.0));
        let by = copies.bounds().map_or(Vec2::ZERO, |bounds| middle - bounds.center());
        if copies.add(by, room, &mut drafts, &mut selection, &mut notice) {
            toolbox.tool = Tool::Select;
        }
    }
}

#[cfg(test)]
#[path = "clipboard_tests.rs"]
mod tests;
