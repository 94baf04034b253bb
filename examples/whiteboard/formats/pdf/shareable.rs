//! The one way in which a document gets onto a board, from a file or from another board: as a new file with only what the chosen
//! pages show.

use super::{Reader, check_document_size, overlay, overlay::Overlay};
use crate::{
    board::{Drawn, ElementId, sheets::Sheet},
    formats::{Item, OpenError, Scene},
};
use bytes::Bytes;
use std::collections::BTreeSet;

/// A warning names at most this many pages.
const NAMED_MAX: usize = 3;

/// Elements whose documents have no other pages.
#[derive(Debug)]
pub struct Shareable {
    scene: Scene,
    /// The sheets that have comments.
    commented: BTreeSet<ElementId>,
}

impl Shareable {
    /// The sheets in `scene` have whole documents, which `reader` can open.
    pub async fn new(mut scene: Scene, reader: &mut Reader) -> Result<Self, OpenError> {
        let mut commented = BTreeSet::new();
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
                commented.extend(written.pages[place].has_comments.then_some(item.id));
            }
        }
        Ok(Self { scene, commented })
    }

    /// Says which pages have comments, without a full stop. They are easy to overlook, because they open only on a click.
    pub fn remark(&self) -> Option<String> {
        let sheets = self.scene.items.iter().filter(|item| self.commented.contains(&item.id));
        let names = names(sheets.map(|item| &item.drawn));
        (!names.is_empty()).then(|| format!("There are comments on {names}, which everybody can read"))
    }

    pub fn into_scene(self) -> Scene {
        self.scene
    }

    /// Replaces the pages that have comments with pictures of them.
    #[cfg(not(target_arch = "wasm32"))]
    pub async fn without_comments(self) -> Result<Scene, OpenError> {
        let Self { mut scene, commented } = self;
        for before in documents(&scene.items) {
            let doomed = pages_of(&before, scene.items.iter().filter(|item| commented.contains(&item.id)));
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
