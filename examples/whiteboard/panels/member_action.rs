//! What people may do about each other on a board.

use super::notice::capitalised;
use crate::editor::{Notice, majority::has_majority};
use bevy_quorum::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberAction {
    LetDraw,
    LetOnlyWatch,
    Remove,
}

impl MemberAction {
    /// Returns what a person with the permission `own` may do about another person.
    pub fn offered(own: Option<Permission>, other: Option<Permission>) -> &'static [Self] {
        let (Some(own), Some(other)) = (own, other) else { return &[] };
        match other {
            _ if !own.may_edit() || own < other => &[],
            Permission::Viewer => &[Self::LetDraw, Self::Remove],
            Permission::Editor | Permission::Owner => &[Self::LetOnlyWatch, Self::Remove],
        }
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::LetDraw => "Let them draw",
            Self::LetOnlyWatch => "Let them only watch",
            Self::Remove => "Remove from the board…",
        }
    }
}

/// Tells the person if a requested change is refused or has to wait. Otherwise, they see the change itself.
pub fn report(requested: Result<(), MemberError>, room: &Room, notice: &mut Notice) {
    match requested {
        Err(error) => notice.show(format!("{}.", capitalised(&error.to_string()))),
        Ok(()) if !has_majority(room.status()) && !room.goes_on() => {
            notice.show("This will happen once enough people are here.")
        }
        Ok(()) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use MemberAction::*;
    use Permission::*;

    #[test]
    fn people_are_offered_only_what_they_may_do() {
        let offered = |own, other| MemberAction::offered(Some(own), Some(other));
        assert_eq!(offered(Owner, Editor), [LetOnlyWatch, Remove]);
        assert_eq!(offered(Editor, Editor), [LetOnlyWatch, Remove]);
        assert_eq!(offered(Editor, Viewer), [LetDraw, Remove]);
        assert!(offered(Editor, Owner).is_empty() && offered(Viewer, Viewer).is_empty());
        assert!(MemberAction::offered(Some(Owner), None).is_empty(), "this person hasn't joined yet");
    }
}
