//! Where the board's links lead, and through which relays it goes online.

use bevy::prelude::*;
use bevy_quorum::{prelude::*, wire::PUBLIC_NOSTR_RELAYS};

#[derive(Resource, Clone, Debug, Default)]
pub struct Sharing {
    /// The whiteboard's web page, if links should lead there.
    pub page: Option<String>,
    /// The Nostr relays to use in place of the public ones.
    pub nostr_relays: Vec<String>,
}

impl Sharing {
    pub fn link(&self, invitation: &Invitation) -> String {
        self.page.as_ref().map_or_else(|| invitation.to_string(), |page| invitation.link_at(page))
    }

    /// Lets people elsewhere join, or stops that.
    pub fn set_online(&self, room: &Room, is_online: bool) -> Result<(), RoomError> {
        match &self.nostr_relays[..] {
            _ if !is_online => room.set_nostr_relays([""; 0]),
            [] => room.set_nostr_relays(PUBLIC_NOSTR_RELAYS),
            relays => room.set_nostr_relays(relays),
        }
    }
}
