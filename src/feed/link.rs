//! The link for watchers.

use super::{FeedName, record::Signer};
use crate::wire::{self, INVITATION_BYTES_MAX, Invitation, InvitationError, Secret};
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// The letter and the version at the beginning of the link's fragment.
const MARK: (char, u16) = ('w', 1);
const SECRET_CONTEXT: &str = "bevy_quorum 2026-12 secret of a feed";

/// The link with which people watch a room's broadcast. Needs the feature `webrtc`.
///
/// It displays as a URL, which a watcher passes to [`Room::join`](crate::replicate::Room::join). Unlike an invitation
/// for viewing, this link doesn't connect anybody to the room's members.
///
/// ```
/// use bevy_quorum::{feed::WatchLink, prelude::*};
///
/// let invitation = Invitation::new(["wss://game.example"], Permission::Editor)?;
/// let link = WatchLink::new(&invitation, "wss://game.example")?;
/// assert!(link.to_string().starts_with("https://game.example/#w1."));
/// assert_eq!(link.to_string().parse(), Ok(link));
/// # Ok::<(), bevy_quorum::wire::InvitationError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchLink(Fields);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Fields {
    name: [u8; 32],
    secret: Secret,
    server: String,
}

impl WatchLink {
    /// Returns the link that a room's broadcast will have at `server`, so that you can send it out before the broadcast
    /// starts.
    ///
    /// # Errors
    /// Returns an error if the invitation is for viewing, or if `server` isn't a `ws://` or `wss://` address.
    pub fn new(invitation: &Invitation, server: &str) -> Result<Self, InvitationError> {
        if !invitation.permission().may_edit() {
            return Err(InvitationError::OnlyViewing);
        }
        wire::check_address(server)?;
        let secret = Secret::from_bytes(invitation.secret.derive(SECRET_CONTEXT, &invitation.cluster.0));
        Ok(Self(Fields { name: Signer::of(invitation).name().0, secret, server: server.to_owned() }))
    }

    /// Returns whether a text looks like a link to a broadcast. The link may still be incomplete or mistyped.
    pub fn is_in(text: &str) -> bool {
        let mark = text.rsplit('#').next().and_then(|fragment| fragment.trim_start().split_once('.'));
        mark.and_then(|(mark, _)| mark.strip_prefix(MARK.0)).is_some_and(|version| version.parse::<u16>().is_ok())
    }

    /// Returns the name under which the server knows the feed.
    #[doc(hidden)]
    pub fn name(&self) -> FeedName {
        FeedName(self.0.name)
    }

    /// Returns this link as a URL that opens the web page `page`, such as your game's web build.
    #[must_use]
    pub fn link_at(&self, page: &str) -> String {
        wire::write_link(page, MARK, &wire::encode(&self.0).expect("bytes and text always have an encoding"))
    }

    pub(super) fn secret(&self) -> &Secret {
        &self.0.secret
    }

    /// Returns the feed's HTTP address.
    pub(super) fn url(&self) -> String {
        format!("{}/feed/{}", self.0.server.replacen("ws", "http", 1).trim_end_matches('/'), self.name())
    }
}

impl fmt::Display for WatchLink {
    /// Writes a link. It leads to the page that this runs in, or else to the server.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.link_at(&wire::this_page().unwrap_or_else(|| wire::origin(&self.0.server) + "/")))
    }
}

impl FromStr for WatchLink {
    type Err = InvitationError;

    fn from_str(text: &str) -> Result<Self, InvitationError> {
        let fields = wire::decode_canonical::<Fields>(&wire::read_link(text, MARK)?, INVITATION_BYTES_MAX);
        let fields = fields.map_err(|_| InvitationError::NotAnInvitation)?;
        wire::check_address(&fields.server).map(|()| Self(fields))
    }
}
