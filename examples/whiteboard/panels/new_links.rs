//! Notifies people when the board's links have changed, because the links that they have sent to others stop working.

use crate::editor::Notice;
use bevy::prelude::*;
use bevy_quorum::{prelude::*, replicate::Upgraded, wire::ClusterId};

const TEXT: &str = "This board has new links. The old ones no longer work.";
pub const UPGRADED: &str = "This board comes from an earlier version of the whiteboard, and now has a new link. Send it to \
    the people you drew with.";

/// The board that this person is on, and how often its links were renewed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Links {
    board: ClusterId,
    epoch: u32,
}

pub fn update(rooms: Query<&Room, Changed<Room>>, mut known: Local<Option<Links>>, mut notice: ResMut<Notice>) {
    let Some(invitation) = rooms.iter().find_map(Room::invitation) else { return };
    let links = Links { board: invitation.cluster, epoch: invitation.epoch };
    if known.replace(links).is_some_and(|known| links.renew(known)) {
        notice.show(TEXT);
    }
}

pub fn announce_upgrade(_: On<Upgraded>, mut notice: ResMut<Notice>) {
    notice.show(UPGRADED);
}

impl Links {
    fn renew(self, former: Self) -> bool {
        self.board == former.board && self.epoch > former.epoch
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_new_links_to_the_same_board_are_worth_a_notice() {
        let links = |board, epoch| Links { board: ClusterId([board; 16]), epoch };
        assert!(links(1, 1).renew(links(1, 0)));
        assert!(!links(1, 1).renew(links(1, 1)) && !links(2, 1).renew(links(1, 0)));
    }
}
