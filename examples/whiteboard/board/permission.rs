//! Whether this person may draw, or only watch.

use bevy_quorum::{prelude::*, raft::NotAccepted};

/// Returns whether this person may draw on the board. Before they have joined it, their link decides.
pub fn may_draw(room: &Room) -> bool {
    allows_drawing(room.status().permission, room.invitation().map(Invitation::permission))
}

/// Returns whether this person may remove people, change what they may do, and renew the links.
pub fn may_manage(room: &Room) -> bool {
    if room.goes_on() { room.status().permission == Some(Permission::Owner) } else { may_draw(room) }
}

fn allows_drawing(own: Option<Permission>, link: Option<Permission>) -> bool {
    own.or(link).is_none_or(Permission::may_edit)
}

/// Proposes a command, unless this person may only watch.
pub(super) fn propose<T: Portable>(room: &Room, command: &T) -> Result<Proposal, ProposeError> {
    if may_draw(room) { room.propose(command) } else { Err(NotAccepted::ViewOnly.into()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_link_decides_until_the_person_has_joined() {
        assert!(allows_drawing(None, None) && allows_drawing(None, Some(Permission::Editor)));
        assert!(!allows_drawing(None, Some(Permission::Viewer)));
        assert!(allows_drawing(Some(Permission::Owner), Some(Permission::Viewer)), "the link may be older");
        assert!(!allows_drawing(Some(Permission::Viewer), Some(Permission::Editor)));
    }
}
