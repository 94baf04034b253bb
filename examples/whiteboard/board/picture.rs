//! Pictures on the board. They lie beneath everything that is drawn, so that people can draw on them.
//!
//! The file itself is a [`Blob`] on the same entity.

use super::{Area, ElementId};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    raft::{COMMAND_BYTES_MAX, LogIndex},
    wire,
};
use serde::{Deserialize, Serialize};

/// The largest width or height of a picture on the board, in grid steps.
const SIDE_MAX: u32 = 1 << 17;
/// Where a picture was put, and by whom.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[component(immutable)]
#[portable(version = 1, migrate = super::stored::picture)]
pub struct Picture {
    pub author: NodeId,
    /// The log index of the command that added it. Later pictures lie on top.
    pub index: LogIndex,
    pub area: Area,
    /// What it counts towards [`BOARD_COST_MAX`](super::editor::BOARD_COST_MAX).
    pub cost: u32,
}

impl Picture {
    /// The kinds of files that everybody can show.
    pub const KINDS: [&str; 3] = ["png", "jpg", "svg"];
    /// A board has space for 5,000 pictures, and for a hundred of those that [`AddPicture`] has added by itself.
    pub const COST: u32 = 40_000;
    pub const STORED_COST: u32 = 2_000_000;
    /// The maximum number of different files that a board shows. Copies share their memory.
    pub const FILES_MAX: usize = 1_000;
    /// The same for [`PutPicture`].
    pub const STORED_FILES_MAX: usize = 100;

    /// Returns whether a picture fits into an area.
    pub fn is_valid_area(area: Area) -> bool {
        area.is_valid() && [area.width, area.height].iter().all(|side| (1..=SIDE_MAX).contains(&side.unsigned_abs()))
    }
}

/// Adds a picture whose copies hardly count towards the board's limits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct PlacePicture(pub AddPicture);

/// The same with a lower limit on the board's files. It is only in stored boards, whose histories have to come out as they did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct PutPicture(pub AddPicture);

/// A picture to add. As a command of its own, it is only in stored boards.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "picture_add", version = 2, migrate = read_earlier)]
pub struct AddPicture {
    pub id: ElementId,
    pub area: Area,
    pub file: Blob,
    /// Whether this belongs to the same action as the author's previous command, so that both are undone together.
    pub continued: bool,
}

/// In versions 0 and 1, each picture is an action of its own. Programs that know only version 0 can't show photos.
fn read_earlier(version: u16, bytes: &[u8]) -> Option<AddPicture> {
    let (id, area, file) = (version < 2).then(|| wire::decode(bytes, COMMAND_BYTES_MAX).ok())??;
    Some(AddPicture { id, area, file, continued: false })
}
