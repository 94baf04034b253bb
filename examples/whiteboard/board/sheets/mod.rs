//! The pages of documents. The code calls them sheets, because the undo history has [pages](super::pages) too.
//!
//! A sheet is a frame with a [`Sheet`]. Unless it is empty, it also has its document as a [`Blob`].

mod edits;
pub(super) mod layout;
mod pin;

pub use edits::{EditSheets, MOVED_MAX, SheetChange, SheetMove};
pub use layout::{GAP, QUARTER_TURN, ROW_LENGTH};
pub use pin::{Pin, Pinning, sheet_beneath};

use super::{AddShape, Area, Content, ElementId, Look, Picture, ShapeKind, element::Elements};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

/// The maximum number of sheets that a board shows.
pub const SHEETS_MAX: usize = 1_000;
/// The kind and the maximum size of a document's blob.
pub const DOCUMENT_KIND: &str = "pdf";
pub const DOCUMENT_BYTES_MAX: usize = 64 << 20;
/// The maximum length of a sheet's first name. A whole row has to fit into one command.
const NAME_BYTES_MAX: usize = 200;
/// Stands between a page and its document in a sheet's name.
const NAME_SEPARATOR: &str = " · ";

#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct Sheet {
    /// The page of the blob, from zero.
    pub page: u16,
}

impl Sheet {
    pub const LOOK: Look = Look { text_size: 14 * super::STEPS_PER_PX as u16, ..Look::plain([0xbb; 3], 8) };

    /// Returns a name such as "Page 3 · Fractions".
    pub fn name(page: &str, document: &str) -> Option<Content> {
        let separator = if document.is_empty() { "" } else { NAME_SEPARATOR };
        let name = [page, separator, document].concat();
        Content::tidied(&name[..name.floor_char_boundary(NAME_BYTES_MAX)])
    }

    /// Returns the page and the document in a name.
    pub fn split_name(name: &str) -> (&str, &str) {
        name.split_once(NAME_SEPARATOR).unwrap_or((name, ""))
    }
}

/// Adds a row of sheets. If another sheet is in their way, they go below all others.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct AddSheets {
    pub document: Option<Blob>,
    pub sheets: Vec<NewSheet>,
    /// Whether they go below all others in any case, so that a document's rows keep their order.
    pub is_last: bool,
    pub continued: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewSheet {
    pub id: ElementId,
    pub sheet: Sheet,
    pub area: Area,
    pub name: Option<Content>,
}

impl NewSheet {
    /// Returns `None` unless the element is a sheet.
    pub fn of(id: ElementId, drawn: &super::Drawn) -> Option<Self> {
        let name = drawn.text.as_ref().and_then(|name| Sheet::name(name.as_str(), ""));
        Some(Self { id, sheet: drawn.sheet?, area: drawn.area, name })
    }
}

impl AddSheets {
    /// Returns the frames in their places, or why the board can't take them.
    pub(super) fn frames(&self, elements: &dyn Elements) -> Result<Vec<(AddShape, Sheet)>, String> {
        let ids: std::collections::BTreeSet<_> = self.sheets.iter().map(|new| new.id).collect();
        let is_valid = (1..=ROW_LENGTH).contains(&ids.len())
            && ids.len() == self.sheets.len()
            && self.sheets.iter().all(|new| Picture::is_valid_area(new.area))
            && self.document.iter().all(|file| file.kind() == DOCUMENT_KIND && file.length() <= DOCUMENT_BYTES_MAX);
        if !is_valid {
            return Err("the board can't show these pages".to_owned());
        }
        let present = elements.sheets();
        if present.len() + ids.len() > SHEETS_MAX {
            return Err(format!("a board can show at most {SHEETS_MAX} pages"));
        }
        let down = layout::way_down(&present, self.sheets.iter().map(|new| new.area), self.is_last);
        let frame = |new: &NewSheet| {
            let area = Some(Area { y: new.area.y + down, ..new.area }).filter(|area| area.is_valid())?;
            let frame = AddShape {
                id: new.id,
                continued: self.continued,
                kind: ShapeKind::Frame,
                area,
                look: Sheet::LOOK,
                text: new.name.clone(),
                route: None,
                holds: None,
            };
            Some((frame, new.sheet))
        };
        let frames = self.sheets.iter().map(frame).collect::<Option<_>>();
        frames.ok_or_else(|| "there is no space below the other pages".to_owned())
    }
}
