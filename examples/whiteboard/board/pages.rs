//! Pages keep the bulk of large actions out of a person's undo history.
//!
//! Every command encodes its author's history again. If that listed each element of a file, the time to open the file
//! would grow with the square of its size. A page is an entity of its own and is encoded only once.

use super::{element::Elements, undo::Touch};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// The number of changes on a page.
pub const PAGE_LENGTH: usize = 256;
/// The maximum number of pages on a board, about 4 MB. Beyond that, the next action drops the histories with pages that
/// have been idle longest.
pub const PAGES_MAX: usize = 512;

/// The command that wrote a page, and a number that tells its pages apart.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct PageId(pub LogIndex, pub u32);

/// Consecutive changes of one action.
#[derive(Component, Clone, Debug, Serialize, Deserialize, Portable)]
#[component(immutable)]
pub struct Page(pub Vec<Touch>);

/// A board with its pages: the shared one, or a person's preview of it.
pub trait Pages: Elements {
    /// Returns the changes on a page that an earlier command added.
    fn page(&self, id: PageId) -> &[Touch];
    fn add_page(&mut self, id: PageId, page: Page);
    fn remove_page(&mut self, id: PageId);
}
