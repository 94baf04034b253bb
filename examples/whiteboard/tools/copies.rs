//! Copies of elements, for duplicating and pasting.

use crate::{
    board::{
        AddPicture, Board, Drafts, ElementId, Kind, Record,
        sheets::{AddSheets, DOCUMENT_KIND, NewSheet, SheetChange},
    },
    drawing::in_reading_order,
    editor::{Locked, Notice, Selection, Shown, with_contents},
    formats::{Item, picture_file::extension, renumber},
};
use bevy::prelude::*;
use bevy_quorum::{blobs::BlobId, prelude::*};
use bytes::Bytes;
use std::{collections::HashMap, error::Error};

/// Copied elements, from bottom to top.
#[derive(Clone, Debug, Default)]
pub struct Copies(Vec<Copied>);

#[derive(Clone, Debug)]
struct Copied {
    item: Item,
    /// The file of a picture, or the document of a sheet.
    file: Option<Blob>,
    /// The bytes of that document. It may have other pages, so no other board gets it as it is.
    whole_document: Option<Bytes>,
}

impl FromIterator<Item> for Copies {
    fn from_iter<T: IntoIterator<Item = Item>>(items: T) -> Self {
        Self(items.into_iter().map(|item| Copied { item, file: None, whole_document: None }).collect())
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
        let copy = |(id, record): (_, &Record)| Copied {
            item: Item { id, ..record.into() },
            file: record.file.clone(),
            whole_document: None,
        };
        Self(elements.into_iter().map(copy).collect())
    }

    /// Returns the blobs of the pictures.
    pub fn blobs(&self) -> impl Iterator<Item = BlobId> {
        self.0.iter().filter_map(|copied| copied.file.as_ref().map(Blob::id))
    }

    /// Keeps the bytes of a picture or a document, which other boards and programs need.
    pub fn keep_picture(&mut self, blob: BlobId, bytes: &Bytes) {
        for copied in self.0.iter_mut().filter(|copied| copied.file.as_ref().is_some_and(|file| file.id() == blob)) {
            let kept =
                if copied.item.drawn.sheet.is_some() { &mut copied.whole_document } else { &mut copied.item.picture };
            *kept = Some(bytes.clone());
        }
    }

    /// Returns the elements for other programs, without the pictures whose bytes are missing.
    pub fn items(&self) -> Vec<Item> {
        let complete = self.0.iter().filter(|copied| {
            copied.file.is_none() || copied.item.picture.is_some() || copied.item.drawn.sheet.is_some()
        });
        complete.map(|copied| copied.item.clone()).collect()
    }

    pub fn documents(&self) -> impl Iterator<Item = &Blob> {
        self.0.iter().filter(|copied| copied.item.drawn.sheet.is_some()).flat_map(|copied| &copied.file)
    }

    /// Returns the elements with their sheets' whole documents, or `None` if one of those hasn't been loaded.
    pub fn with_whole_documents(&self) -> Option<Vec<Item>> {
        let mut items = self.items();
        for item in items.iter_mut().filter(|item| item.drawn.sheet.is_some()) {
            if let Some(copied) = self.0.iter().find(|copied| copied.item.id == item.id && copied.file.is_some()) {
                item.attach(copied.whole_document.clone()?);
            }
        }
        Some(items)
    }

    /// Returns the smallest rectangle around the elements, in board pixels.
    pub fn bounds(&self) -> Option<Rect> {
        self.0.iter().map(|copied| copied.item.drawn.area.bounds()).reduce(|all, area| all.union(area))
    }

    /// Adds the elements to the board, moved by a distance in board pixels, and selects them. Returns whether that
    /// worked.
    pub fn add(
        &self,
        by: Vec2,
        room: &Room,
        drafts: &mut Drafts,
        selection: &mut Selection,
        notice: &mut Notice,
    ) -> bool {
        match self.try_add(by, room, drafts) {
            Ok(added) if !added.is_empty() => {
                selection.replace(added);
                true
            }
            Ok(_) => false,
            Err(error) => {
                notice.show(format!("Can't copy this: {error}."));
                false
            }
        }
    }

    /// Returns the new elements. What would be off the board is left out. An end whose shape isn't copied becomes loose.
    fn try_add(&self, by: Vec2, room: &Room, drafts: &mut Drafts) -> Result<Vec<ElementId>, Box<dyn Error>> {
        let moved = self.0.iter().filter_map(|Copied { item, file, .. }| {
            let mut item = item.clone();
            item.shift(by).map(|()| (item, file.clone()))
        });
        let mut moved: Vec<_> = moved.collect();
        // Writing is pinned to the sheets that are there already.
        moved.sort_by_key(|(item, _)| item.drawn.sheet.is_none());
        let (items, files): (Vec<_>, Vec<_>) = moved.into_iter().unzip();
        let items: Vec<Item> = renumber(items).collect();
        let sheets = items.iter().filter(|item| item.drawn.sheet.is_some());
        let sheets = in_reading_order(sheets.map(|item| ((item.id, item.drawn.area), item.drawn.area.bounds())));
        let in_the_way = sheets.iter().find_map(|((_, area), _)| drafts.sheet_in_the_way(*area));
        let (mut added, mut kept, mut shared) = (Vec::new(), Vec::new(), HashMap::new());
        for (Item { id, drawn, groups, fields, picture, document, .. }, mut file) in items.into_iter().zip(files) {
            let continued = !added.is_empty();
            // The picture may come from another board. Its copies share their bytes, which are hashed only once.
            if let Some(bytes) = picture.or(document) {
                let kind = if drawn.sheet.is_some() { DOCUMENT_KIND } else { extension(&bytes) };
                let known = shared.remove(&bytes.as_ptr());
                let blob = known.map_or_else(|| room.add_blob(bytes.clone(), kind), Ok)?;
                shared.insert(bytes.as_ptr(), blob.clone());
                file = Some(blob);
            }
            if let Some(sheet) = NewSheet::of(id, &drawn) {
                drafts
                    .add_sheets(room, AddSheets { document: file, sheets: vec![sheet], is_last: false, continued })?;
            } else if drawn.kind == Kind::Picture {
                let Some(file) = file else { continue };
                drafts.add_picture(room, AddPicture { id, area: drawn.area, file, continued }, drawn.look.opacity)?;
                drafts.put_in_frame(room, id, drawn.frame)?;
            } else {
                drafts.add(room, id, &drawn, continued)?;
            }
            drafts.tie(room, id, groups, false)?;
            added.push(id);
            kept.extend(fields.map(|fields| (id, fields)));
        }
        drafts.keep_fields(room, kept)?;
        // The room has put covering sheets below all others, out of sight. They belong in the row where this person wanted them.
        if let Some((mut neighbour, mut is_after)) = in_the_way {
            for ((moved, _), _) in sheets {
                drafts.change_sheets(room, [SheetChange::Reorder { moved, neighbour, is_after }], true)?;
                neighbour = moved;
                is_after = true;
            }
        }
        Ok(added)
    }
}
