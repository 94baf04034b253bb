//! What the library's status of a saved board means for this person.

use bevy_quorum::saved::{SaveStatus, SavingError};

/// Returns whether the server has the board, or is meant to get it.
pub fn is_on(status: SaveStatus) -> bool {
    !matches!(status, SaveStatus::Unavailable | SaveStatus::Off | SaveStatus::Deleting | SaveStatus::NotDeleted(_))
}

/// Returns whether the server has any files of the board, or is meant to get them.
pub fn involves_server(status: SaveStatus) -> bool {
    !matches!(status, SaveStatus::Unavailable | SaveStatus::Off)
}

/// Returns whether the server has all of this person's work, whatever others have saved since.
#[cfg(target_arch = "wasm32")]
pub fn has_own_work(status: SaveStatus) -> bool {
    matches!(status, SaveStatus::Saved | SaveStatus::Checking | SaveStatus::Unchecked(_))
}

/// Returns why the server can't do its part.
pub fn problem(status: SaveStatus) -> Option<SavingError> {
    match status {
        SaveStatus::Failed(error) | SaveStatus::Unchecked(error) | SaveStatus::NotDeleted(error) => Some(error),
        _ => None,
    }
}

/// Returns whether waiting alone may not help, so that this person has to be told.
pub fn needs_attention(status: SaveStatus) -> bool {
    problem(status).is_some() || status == SaveStatus::Incomplete
}
