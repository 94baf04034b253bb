//! The files that newcomers get in place of cropped pictures, and of documents with deleted pages.
//!
//! Handlers can't read files. So apps prepare these in advance, and the board changes to them when somebody new comes.

use super::{
    Area, Assign, Crop, ElementId, Extras, FileFields, Picture, Property,
    editor::{BoardParams, Editor},
    edits::Edit,
    element::Elements,
    shared_elements::SharedElements,
    sheets::{DOCUMENT_KIND, Sheet},
};
use bevy::prelude::*;
use bevy_quorum::{blobs::BlobId, prelude::*};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What the board shows of a file that has more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownPart {
    pub file: BlobId,
    pub cut: Cut,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cut {
    /// Without a crop, the picture's fields have one.
    Picture { id: ElementId, crop: Option<Crop> },
    /// `last` is the highest page that the document is known to have.
    Pages { shown: BTreeSet<u16>, last: u16 },
}

/// Its entity's [`Blob`] has only that part. Without a blob, the file is damaged or has no more, so it stays as it is.
#[derive(Component, Clone, Debug, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct Trimmed(pub ShownPart);

/// Offers a [`Trimmed`] file. It changes nothing that people see.
#[derive(Clone, Debug, Serialize, Deserialize, Portable)]
pub struct OfferTrimmed {
    pub part: ShownPart,
    pub file: Option<Blob>,
}

/// Assigns a crop and its area. On a file that has been trimmed in the meantime, they would show something else.
#[derive(Clone, Debug, Serialize, Deserialize, Portable)]
pub struct CropPicture {
    pub file: BlobId,
    pub change: Assign,
}

impl Edit for CropPicture {
    fn changes(&self, elements: &dyn Elements, index: LogIndex) -> Vec<(ElementId, Property)> {
        self.change.changes(elements, index)
    }

    fn is_continued(&self) -> bool {
        self.change.continued
    }

    fn areas(&self) -> Vec<(ElementId, Area)> {
        self.change.areas()
    }
}

pub(super) fn crop(crop: In<Decided<CropPicture>>, board: BoardParams) -> Result<(), Reject> {
    let mut editor = Editor::new(board, &crop);
    let file = editor.elements.ids.get(&crop.change.id).and_then(|entity| editor.elements.files.get(entity).ok());
    if file.is_some_and(|file| file.id() != crop.file) {
        return Err(Reject::because("the picture has just changed; crop it again"));
    }
    editor.edit(&*crop.value)
}

/// An element with a file.
pub struct FileUse<'a> {
    pub id: ElementId,
    pub is_shown: bool,
    pub file: &'a Blob,
    pub sheet: Option<&'a Sheet>,
    pub extras: Option<&'a Extras>,
    pub fields: Option<&'a FileFields>,
}

impl FileUse<'_> {
    fn crop(&self) -> Option<Cut> {
        let crop = self.extras.and_then(|extras| extras.crop);
        let in_fields = || self.fields?.as_str().split_once("\"crop\":");
        let is_cropped = match crop {
            Some(crop) => crop != Crop::WHOLE,
            None => in_fields().is_some_and(|(_, value)| value.trim_start_matches('[').starts_with('{')),
        };
        (self.is_shown && is_cropped).then_some(Cut::Picture { id: self.id, crop })
    }
}

/// Returns the parts that have to be trimmed. Those that are `known` tell how long their documents are.
pub fn shown_parts<'a>(
    uses: impl Iterator<Item = FileUse<'a>>,
    known: impl Iterator<Item = &'a Trimmed>,
) -> Vec<ShownPart> {
    let mut parts = Vec::new();
    let mut documents: BTreeMap<BlobId, (BTreeSet<u16>, u16)> = BTreeMap::new();
    for one in uses {
        let Some(Sheet { page }) = one.sheet else {
            parts.extend(one.crop().map(|cut| ShownPart { file: one.file.id(), cut }));
            continue;
        };
        let (shown, last) = documents.entry(one.file.id()).or_default();
        shown.extend(one.is_shown.then_some(page));
        *last = (*last).max(*page);
    }
    for Trimmed(part) in known {
        if let (Cut::Pages { last: known, .. }, Some((_, last))) = (&part.cut, documents.get_mut(&part.file)) {
            *last = (*last).max(*known);
        }
    }
    documents.retain(|_, (shown, last)| (1..=usize::from(*last)).contains(&shown.len()));
    parts
        .extend(documents.into_iter().map(|(file, (shown, last))| ShownPart { file, cut: Cut::Pages { shown, last } }));
    parts
}

/// What the handlers need besides the board.
pub type Files<'w, 's> = (
    Shared<'w, 's, (&'static ElementId, &'static Blob, Option<&'static Sheet>)>,
    Shared<'w, 's, (&'static Trimmed, Option<&'static Blob>)>,
);

fn parts_of(elements: &SharedElements, (uses, trimmed): &Files) -> Vec<ShownPart> {
    let uses = uses.iter().map(|(entity, (id, file, sheet))| FileUse {
        id: *id,
        is_shown: elements.is_shown(*id),
        file,
        sheet,
        extras: elements.extras.get(entity).ok(),
        fields: elements.fields.get(entity).ok(),
    });
    shown_parts(uses, trimmed.iter().map(|(_, (trimmed, _))| trimmed))
}

/// An offer that comes too late isn't rejected, because that would count as lost work after people have drawn apart.
pub(super) fn offer(offer: In<Decided<OfferTrimmed>>, board: BoardParams, files: Files) -> Result<(), Reject> {
    let OfferTrimmed { part, file } = &*offer.value;
    let mut elements = Editor::new(board, &offer).elements;
    let needed = parts_of(&elements, &files);
    let is_suitable = file.iter().all(|file| match part.cut {
        Cut::Picture { .. } => Picture::KINDS.contains(&file.kind()),
        Cut::Pages { .. } => file.kind() == DOCUMENT_KIND,
    });
    let has_file = files.1.iter().any(|(_, (Trimmed(other), file))| other == part && file.is_some());
    if has_file || !is_suitable || !needed.contains(part) {
        return Ok(());
    }
    let is_outdated = |other: &ShownPart| other == part || (other.file == part.file && !needed.contains(other));
    files
        .1
        .iter()
        .filter(|(_, (other, _))| is_outdated(&other.0))
        .for_each(|(entity, _)| elements.room.despawn(entity));
    let entity = elements.room.spawn(Trimmed(part.clone()));
    file.iter().for_each(|file| elements.room.insert(entity, file.clone()));
    Ok(())
}

/// Gives the shown elements their trimmed files. Returns whether any has changed, or `None` if one has yet to be offered.
pub(super) fn replace_files(elements: &mut SharedElements, files: &Files) -> Option<bool> {
    let mut has_changed = false;
    for part in parts_of(elements, files) {
        let (_, (_, trimmed)) = files.1.iter().find(|(_, (Trimmed(other), _))| *other == part)?;
        let Some(trimmed) = trimmed else { continue };
        has_changed = true;
        for (entity, (own, _, sheet)) in files.0.iter().filter(|(_, (_, file, _))| file.id() == part.file) {
            match (&part.cut, sheet) {
                (Cut::Picture { id, .. }, _) if id == own => {
                    elements.replace_picture(entity, trimmed, Some(Crop::WHOLE))
                }
                (Cut::Pages { shown, .. }, Some(Sheet { page })) if elements.is_shown(*own) => {
                    elements.room.insert(entity, (trimmed.clone(), Sheet { page: shown.range(..page).count() as u16 }));
                }
                _ => {}
            }
        }
    }
    files.1.iter().for_each(|(entity, _)| elements.room.despawn(entity));
    Some(has_changed)
}
