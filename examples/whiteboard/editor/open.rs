//! Which dialog or menu is open.

use bevy::prelude::*;
use bevy_quorum::raft::NodeId;

/// The open dialog. There is never more than one.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Open {
    #[default]
    Nothing,
    Share,
    Help,
    /// Shows what a saved picture will look like, and offers the formats.
    Export,
    /// The details behind the status line.
    Status,
    Palette,
    /// The menu for the selected elements, or for the board.
    Menu,
    /// The menu in the corner.
    MainMenu,
    /// The list of this person's boards.
    Boards,
    /// The list of everybody on the board.
    People,
    /// What somebody may do, and how to change that.
    Person(NodeId),
    /// Asks whether to remove somebody.
    Remove(NodeId),
    /// Asks whether to replace the board's links.
    RenewLinks,
    /// Asks whether to delete the server's copy.
    StopSaving,
    /// Asks whether to continue without the people who are missing.
    Continue,
    /// Offers the latest copy with work that a meeting has left out.
    Copy,
    /// Asks whether to delete the copy with this number.
    DeleteCopy(u32),
    /// Says that nobody, or too few people, have the board open.
    NotOpenYet,
    Search,
    /// The command palette.
    Commands,
    Library,
    Ask(Question),
    /// Asks for the link or the code of another board.
    Join,
    /// Asks about a document that is being added.
    Document,
    /// The list of pages and slides.
    Slides,
    /// Asks whether to leave a board whose server lacks this person's work.
    Unsaved,
}

/// What a dialog with one text field asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    BoardName,
    Link,
    Color,
    Fill,
    /// The name of a new shape in the library.
    ShapeName,
    /// The host for new boards. A page always uses its own.
    #[cfg(not(target_arch = "wasm32"))]
    Host,
}

impl Open {
    /// Returns whether this has a text field that takes all keys.
    pub fn takes_keys(self) -> bool {
        matches!(self, Self::Search | Self::Commands | Self::Library | Self::Ask(_) | Self::Join | Self::Document)
    }

    /// Returns whether this dialog dims the board and takes all clicks.
    pub fn covers_board(self) -> bool {
        !matches!(
            self,
            Self::Nothing
                | Self::Status
                | Self::Palette
                | Self::People
                | Self::Person(_)
                | Self::Menu
                | Self::MainMenu
                | Self::Slides
                | Self::Search
                | Self::Library
                | Self::Commands
        )
    }
}
