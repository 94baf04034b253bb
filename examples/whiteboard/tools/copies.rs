//! Copies of elements, for duplicating and pasting.

use crate::{
    board::{AddPicture, Board, Change, Drafts, ElementId, Kind, Record, Revise},
    editor::{Locked, Selection, Shown, with_contents},
    formats::Item,
    transfer::pictures,
};
use bevy::prelude::*;
use bevy_quorum::{blobs::BlobId, prelude::*};
use std::collections::BTreeMap;

/// Copied elements, from bottom to top.
#[derive(Clone, Debug, Default)]
pub struct Copies(Vec<Copied>);

#[derive(Clone, Debug)]
struct Copied {
    item: Item,
    /// The file of a picture.
    file: Option<Blob>,
}

impl Copied {
    /// Returns the blob of a picture, after handing its bytes to the room.
    fn blob(&self, room: &Room, drafts: &mut Drafts) -> Option<Blob> {
        match self.item.picture.clone() {
            // The picture may come from another board.
            Some(bytes) => pictures::share(bytes, room, drafts),
            None => self.file.clone(),
        }
    }
}

impl FromIterator<Item> for Copies {
    fn from_iter<T: IntoIterator<Item = Item>>(items: T) -> Self {
        Self(items.into_iter().map(|item| Copied { item, file: None }).collect())
    }
}

impl Copies {
    /// Copies the selected elements, and what is inside selected frames.
    pub fn of(selection: &Selection, board: &Board, shown: &Shown) -> Self {
        let ids = with_contents(selection.ids(), Locked::Included, board, shown);
        Self::of_elements(shown.elements(board).into_iter().filter(|(id, _)| ids.contains(id)))
    }

    /// Copies elements that are ordered from bottom to top.
    pub fn of_elements<'a>(elements: impl IntoIterator<Item = (ElementId, &'a Record)>) -> Self {
        Self(
            elements.into_iter().map(|(_, record)| Copied { item: record.into(), file: record.file.clone() }).collect(),
        )
    }

    /// Returns the blobs of the pictures.
    pub fn blobs(&self) -> impl Iterator<Item = BlobId> {
        self.0.iter().filter_map(|copied| copied.file.as_ref().map(Blob::id))
    }

    /// Keeps the bytes of a picture, which other boards and programs need.
    pub fn keep_picture(&mut self, blob: BlobId, bytes: &[u8]) {
        for copied in self.0.iter_mut().filter(|copied| copied.file.as_ref().is_some_and(|file| file.id() == blob)) {
            copied.item.picture = Some(bytes.to_vec());
        }
    }

    /// Returns the elements for other programs, without the pictures whose bytes are missing.
    pub fn items(&self) -> Vec<Item> {
        let complete = self.0.iter().filter(|copied| copied.file.is_none() || copied.item.picture.is_some());
        complete.map(|copied| copied.item.clone()).collect()
    }

    /// Returns the smallest rectangle around the elements, in board pixels.
    pub fn bounds(&self) -> Option<Rect> {
        self.0.iter().map(|copied| copied.item.drawn.area.bounds()).reduce(|all, area| all.union(area))
    }

    /// Adds the elements to the board, moved by a distance in board pixels, and selects them. Returns whether that
    /// worked.
    pub fn add(&self, by: Vec2, room: &Room, drafts: &mut Drafts, selection: &mut Selection) -> bool {
        match self.try_add(by, room, drafts) {
            Ok(added) if !added.is_empty() => {
                selection.replace(added);
                true
            }
            Ok(_) => false,
            Err(error) => {
                drafts.refusal = Some(format!("Can't copy this: {error}."));
                false
            }
        }
    }

    /// Returns the new elements. What would be off the board is left out.
    fn try_add(&self, by: Vec2, room: &Room, drafts: &mut Drafts) -> Result<Vec<ElementId>, ProposeError> {
        let (mut added, mut groups) = (Vec::new(), BTreeMap::<u64, Vec<ElementId>>::new());
        let mut kept = Vec::new();
        for copied in &self.0 {
            let Item { drawn, ties, fields, .. } = &copied.item;
            let area = drawn.area.moved_to(drawn.area.corners().0 + by);
            let Some(moved) = area.and_then(|area| drawn.placed(area).ok()) else { continue };
            let (id, continued) = (ElementId::random(), !added.is_empty());
            if moved.kind == Kind::Picture {
                let Some(file) = copied.blob(room, drafts) else { continue };
                drafts.add_picture(room, AddPicture { id, area: moved.area, file, continued }, moved.look.opacity)?;
            } else {
                drafts.add(room, id, &moved, continued)?;
            }
            added.push(id);
            kept.extend(fields.iter().map(|fields| (id, fields.clone())));
            ties.group.iter().for_each(|group| groups.entry(*group).or_default().push(id));
        }
        for ids in groups.into_values() {
            let group = Change::Group(Some(ElementId::random().0));
            drafts.edit(room, Revise::also(ids, group))?;
        }
        drafts.keep_fields(room, kept)?;
        Ok(added)
    }
}
