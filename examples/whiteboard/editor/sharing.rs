//! Where the board's links lead, through which relays it goes online, and where it is broadcast.

use super::Notice;
use bevy::prelude::*;
use bevy_quorum::{feed::WatchLink, prelude::*, wire::PUBLIC_NOSTR_RELAYS};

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

    pub fn audience_link(&self, link: &WatchLink) -> String {
        self.page.as_ref().map_or_else(|| link.to_string(), |page| link.link_at(page))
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

/// The signaling server of the boards that this person starts. Without one, their own machine is the server.
#[cfg(not(target_arch = "wasm32"))]
#[derive(Resource, Clone, Debug, Default, PartialEq)]
pub struct NewBoardHost(pub Option<String>);

#[cfg(not(target_arch = "wasm32"))]
impl NewBoardHost {
    /// Also takes the address of the host's page, or only its name.
    pub fn typed(text: &str) -> Result<Self, &'static str> {
        let text = text.trim().split(['#', '?']).next().unwrap_or_default();
        let (scheme, address) = match text.split_once("://") {
            None if text.is_empty() => return Ok(Self(None)),
            None => ("wss", text),
            Some(("ws" | "http", address)) => ("ws", address),
            Some(("wss" | "https", address)) => ("wss", address),
            Some(_) => ("", ""),
        };
        let url = format!("{scheme}://{}", address.trim_end_matches('/'));
        let is_valid = address.starts_with(|first: char| first.is_alphanumeric() || first == '[')
            && !address.contains(char::is_whitespace)
            && Invitation::new([&url], Permission::Editor).is_ok();
        if is_valid {
            Ok(Self(Some(url)))
        } else {
            Err("That isn't a host's address. Write for example https://board.example.org.")
        }
    }
}

/// Starts or stops the broadcast, at the first signaling server in the board's link.
pub fn set_broadcast(room: &Room, is_on: bool, notice: &mut Notice) {
    let result = match room.invitation().and_then(|invitation| invitation.signaling_servers().next()) {
        _ if !crate::board::may_draw(room) => return notice.show("Only people who can draw can broadcast the board."),
        _ if !is_on => room.stop_broadcast(),
        Some(server) => room.start_broadcast(server),
        None => return notice.show("A broadcast needs a host, and this board's link names none."),
    };
    result.unwrap_or_else(|error| notice.show(format!("That didn't work: {error}.")));
}

/// Broadcasts the first board that opens, and none that the person opens after it.
pub fn broadcast_at_start(open: On<CaughtUp>, rooms: Query<&Room>, mut notice: ResMut<Notice>, mut commands: Commands) {
    rooms.get(open.room).into_iter().for_each(|room| set_broadcast(room, true, &mut notice));
    commands.entity(open.observer()).despawn();
}
