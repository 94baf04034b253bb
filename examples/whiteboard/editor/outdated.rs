//! Says who has to update when whiteboards of different versions meet. They can't draw together, so each goes on by
//! itself, and their work comes together after the update.

use super::{Notice, majority::StoredIn};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
    wire::PROTOCOL_VERSION,
};

/// Whose whiteboard is the older one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outdated {
    Mine,
    Theirs,
}

impl Outdated {
    /// Returns `None` unless this board has recently met another version, as a peer or in the files at its host.
    pub fn of(status: &RoomStatus, saving: Option<&SaveStatus>) -> Option<Self> {
        if saving == Some(&SaveStatus::Failed(SavingError::Outdated)) {
            return Some(Self::Mine);
        }
        status.other_version.map(|other| if other > PROTOCOL_VERSION { Self::Mine } else { Self::Theirs })
    }

    /// Says who has to do what.
    pub fn advice(self) -> &'static str {
        match self {
            Self::Mine if cfg!(target_arch = "wasm32") => {
                "Others have a newer whiteboard. Reload the page to update yours"
            }
            Self::Mine => "Others have a newer whiteboard. Update yours to join them",
            Self::Theirs => "Somebody else has an older whiteboard and has to update it",
        }
    }

    /// Says in a few words what becomes of this person's work.
    pub fn outlook(self, stored_in: StoredIn) -> &'static str {
        match (self, stored_in) {
            (_, StoredIn::Device) => "Nothing is lost",
            // The update reloads the page.
            (Self::Mine, StoredIn::Tab) => "Save your drawing to a file first",
            (Self::Theirs, StoredIn::Tab) => "Nothing is lost while this tab is open",
        }
    }

    fn notice(self, stored_in: StoredIn) -> String {
        let detail = match stored_in {
            StoredIn::Device => ": what anybody draws in the meantime arrives after the update",
            StoredIn::Tab => "",
        };
        format!("{}. {}{detail}", self.advice(), self.outlook(stored_in))
    }
}

/// Shows a notice when another version turns up. That also reaches people who see no status line: in a slideshow, with
/// hidden panels, or without a window.
pub(super) fn announce(
    room: Single<(&Room, Option<&SaveStatus>)>,
    stored_in: Option<Res<StoredIn>>,
    mut notice: ResMut<Notice>,
    mut announced: Local<Option<Outdated>>,
) {
    let (room, saving) = *room;
    let outdated = Outdated::of(room.status(), saving);
    let before = std::mem::replace(&mut *announced, outdated);
    if let Some(outdated) = outdated.filter(|outdated| Some(*outdated) != before) {
        notice.show(outdated.notice(stored_in.as_deref().copied().unwrap_or_default()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_board_that_a_newer_whiteboard_has_saved_asks_for_an_update() {
        let status = RoomStatus::default();
        assert_eq!(Outdated::of(&status, Some(&SaveStatus::Saved)), None);
        assert_eq!(Outdated::of(&status, Some(&SaveStatus::Failed(SavingError::Outdated))), Some(Outdated::Mine));
    }

    #[test]
    fn a_tab_that_stores_nothing_is_not_promised_that_its_work_survives_the_update() {
        assert!(Outdated::Mine.notice(StoredIn::Tab).ends_with("Save your drawing to a file first"));
    }
}
