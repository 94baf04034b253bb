//! The one way in which a document gets onto a board, from a file or from another board: as a new file with only what the chosen
//! pages show.

use super::{Reader, check_document_size, overlay, overlay::Overlay};
use crate::{
    board::{Drawn, ElementId, sheets::Sheet},
    formats::{Item, OpenError, Scene},
    platform::pdf_worker::messages::{Hidden, WrittenPage},
};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// A warning names at most this many pages.
const NAMED_MAX: usize = 3;

/// Elements whose documents have no other pages.
#[derive(Debug)]
pub struct Shareable {
    scene: Scene,
    /// What some sheets still have without showing it.
    hidden: BTreeMap<ElementId, BTreeSet<Hidden>>,
}

impl Shareable {
    /// The sheets in `scene` have whole documents, which `reader` can open.
    pub async fn new(mut scene: Scene, reader: &mut Reader) -> Result<Self, OpenError> {
        let mut hidden = BTreeMap::new();
        for whole in documents(&scene.items) {
            let pages = Vec::from_iter(pages_of(&whole, scene.items.iter()));
            let written = reader.extract(&whole, pages.clone()).await?;
            scene.differences.extend(written.pages.iter().flat_map(|page| &page.values).flat_map(overlay::differences));
            let values = |page: usize| Overlay::Values(&written.pages[page].values);
            let file = match written.pages.iter().all(|page| page.values.is_empty()) {
                true => written.file.clone(),
                false => overlay::apply(&written.file, values).await.map_err(OpenError::Pages)?,
            };
            check_document_size(&file)?;
            for item in scene.items.iter_mut().filter(|item| shows(item, &whole)) {
                let place = pages.partition_point(|page| Some(*page) < item.drawn.sheet.map(|sheet| sheet.page));
                item.drawn.sheet = Some(Sheet { page: place as u16 });
                item.document = Some(file.clone());
                hidden.insert(item.id, written.pages[place].hidden.clone());
            }
        }
        hidden.retain(|_, kinds| !kinds.is_empty());
        Ok(Self { scene, hidden })
    }

    /// Returns what people have to know before they share these pages, one sentence each and without full stops.
    pub fn warnings(&self) -> Vec<String> {
        let sheets = self.scene.items.iter().filter_map(|item| Some((&item.drawn, self.hidden.get(&item.id)?)));
        warnings(sheets)
    }

    /// Returns the pages with whatever [`Self::warnings`] names.
    pub fn with_hidden_parts(self) -> Scene {
        self.scene
    }

    /// Replaces the pages that hide something with pictures of them.
    pub async fn with_pictures(self) -> Result<Scene, OpenError> {
        let Self { mut scene, hidden } = self;
        for before in documents(&scene.items) {
            let doomed = pages_of(&before, scene.items.iter().filter(|item| hidden.contains_key(&item.id)));
            if doomed.is_empty() {
                continue;
            }
            let choose =
                |page: usize| if doomed.contains(&(page as u16)) { Overlay::Picture } else { Overlay::Values(&[]) };
            let file = overlay::apply(&before, choose).await.map_err(OpenError::Pages)?;
            check_document_size(&file)?;
            scene.items.iter_mut().filter(|item| shows(item, &before)).for_each(|item| item.attach(file.clone()));
        }
        Ok(scene)
    }
}

/// Returns the warning for an exported document, without a full stop. Its comments are meant to be read.
pub fn export_warning<'a>(pages: impl Iterator<Item = (&'a Drawn, &'a WrittenPage)>) -> Option<String> {
    let hidden = Vec::from_iter(pages.map(|(sheet, page)| (sheet, &page.hidden - &[Hidden::Comment].into())));
    let warnings = warnings(hidden.iter().map(|(sheet, kinds)| (*sheet, kinds)));
    (!warnings.is_empty()).then(|| format!("{}. A flattened PDF has only what you see", warnings.join(". ")))
}

fn warnings<'a>(sheets: impl Iterator<Item = (&'a Drawn, &'a BTreeSet<Hidden>)>) -> Vec<String> {
    let mut by_kind: BTreeMap<Hidden, Vec<&Drawn>> = BTreeMap::new();
    for (sheet, kinds) in sheets {
        kinds.iter().for_each(|kind| by_kind.entry(*kind).or_default().push(sheet));
    }
    let sentence = |(kind, sheets): (Hidden, Vec<&Drawn>)| {
        let names = names(sheets);
        match kind {
            Hidden::CutPicture => format!("A picture is cropped on {names}, but the file has all of it"),
            Hidden::CoveredPicture => format!("A box covers a part of the scan on {names}, but the file has all of it"),
            Hidden::CoveredText => format!("Some text may be covered on {names}, but the file has all of it"),
            Hidden::Comment => format!("There are comments on {names}, which everybody can read"),
        }
    };
    by_kind.into_iter().map(sentence).collect()
}

/// Returns the names of the first few sheets, in quotes.
pub fn names<'a>(sheets: impl IntoIterator<Item = &'a Drawn>) -> String {
    let mut names: Vec<String> =
        sheets.into_iter().map(|sheet| format!("“{}”", sheet.name())).take(NAMED_MAX + 1).collect();
    names.iter_mut().skip(NAMED_MAX).for_each(|name| "and others".clone_into(name));
    names.join(", ")
}

/// Returns each file once.
fn documents(items: &[Item]) -> Vec<Bytes> {
    let mut known = BTreeSet::new();
    items.iter().filter_map(|item| item.document.clone()).filter(|file| known.insert(file.as_ptr())).collect()
}

fn shows(item: &Item, file: &Bytes) -> bool {
    item.document.as_ref().is_some_and(|own| own.as_ptr() == file.as_ptr())
}

fn pages_of<'a>(file: &Bytes, items: impl Iterator<Item = &'a Item>) -> BTreeSet<u16> {
    items.filter(|item| shows(item, file)).filter_map(|item| Some(item.drawn.sheet?.page)).collect()
}
