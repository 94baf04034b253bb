//! Rooms that are online without a server of their own: their invitations name Nostr relays.
//!
//! A relay is an address like any other, with a suffix. So the format of invitations is that of the releases.

use super::{Invitation, InvitationError, RENDEZVOUS_MAX};

/// The public Nostr relays through which the players of an online room find each other, unless the game names other
/// relays.
///
/// An invitation contains the first few of these relays. The others are tried if those fail, or if nobody answers
/// there. The relays' operators have made no promise to keep them available, and this crate's tests never contact them.
pub const PUBLIC_NOSTR_RELAYS: &[&str] = &[
    "wss://relay.primal.net",
    "wss://bucket.coracle.social",
    "wss://relay.snort.social",
    "wss://nos.lol",
    "wss://ephemeral.snowflare.cc",
];

/// The address of a room that has only the game's transport. No such host can exist (RFC 6761).
pub(crate) const NO_SERVER: &str = "ws://transport.invalid";

/// Returns whether this build or a release puts a relay into links by default.
#[cfg(feature = "webrtc")]
pub(crate) fn is_default_relay(url: &str) -> bool {
    PUBLIC_NOSTR_RELAYS.contains(&url) || ["wss://relay.damus.io", "wss://nostr.mom"].contains(&url)
}

/// The STUN servers that online rooms use unless the game, a signaling server or a member names others.
pub const PUBLIC_STUN_SERVERS: &[&str] = &["stun:stun.cloudflare.com:3478", "stun:stun.l.google.com:19302"];

/// Ends the address of a Nostr relay in an invitation.
const SUFFIX: &str = "/~nostr";
/// The number of places in a full invitation that signaling servers give up for relays.
const PLACES_MIN: usize = 2;

/// Returns the address under which an invitation names a Nostr relay.
pub(crate) fn nostr_address(url: &str) -> String {
    format!("{}{SUFFIX}", url.trim_end_matches('/'))
}

/// Returns the Nostr relay that an address of an invitation names, or `None` for a signaling server.
pub(crate) fn nostr_relay(address: &str) -> Option<&str> {
    address.strip_suffix(SUFFIX)
}

impl Invitation {
    /// Returns the Nostr relays through which the room's players find each other.
    pub fn nostr_relays(&self) -> impl Iterator<Item = &str> {
        self.rendezvous().iter().filter_map(|address| nostr_relay(address))
    }

    /// Returns the addresses that are signaling servers rather than Nostr relays.
    pub fn signaling_servers(&self) -> impl Iterator<Item = &str> {
        self.rendezvous()
            .iter()
            .map(String::as_str)
            .filter(|address| nostr_relay(address).is_none() && *address != NO_SERVER)
    }

    /// Returns whether the room's players find each other through Nostr relays.
    pub fn is_online(&self) -> bool {
        self.nostr_relays().next().is_some()
    }

    /// Returns whether one of the invitation's signaling servers has an address on a local network. If so, the members
    /// also look for each other on the local network.
    pub fn is_local(&self) -> bool {
        self.signaling_servers().any(super::is_local_address)
    }

    /// Replaces the invitation's Nostr relays with as many of `relays` as fit.
    ///
    /// An invitation has at most four addresses. If necessary, its oldest signaling servers are removed so that two
    /// relays fit.
    ///
    /// ```
    /// # use bevy_quorum::{raft::Permission, wire::Invitation};
    /// let invitation = Invitation::new(["ws://192.168.1.2:3536"], Permission::Editor)?;
    /// let online = invitation.clone().with_nostr_relays(["wss://relay.example"])?;
    /// assert!(online.nostr_relays().eq(["wss://relay.example"]));
    /// assert_eq!(online.with_nostr_relays([""; 0]), Ok(invitation));
    /// # Ok::<(), bevy_quorum::wire::InvitationError>(())
    /// ```
    ///
    /// # Errors
    /// Returns an error if an address is invalid, or if none would be left.
    pub fn with_nostr_relays(self, relays: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self, InvitationError> {
        let relays: Vec<String> = relays.into_iter().map(|url| url.as_ref().to_owned()).collect();
        relays.iter().try_for_each(|url| super::signaling_address::check(url))?;
        let mut addresses: Vec<String> = self.signaling_servers().map(ToOwned::to_owned).collect();
        addresses.drain(..(addresses.len() + relays.len().min(PLACES_MIN)).saturating_sub(RENDEZVOUS_MAX));
        addresses.extend(relays.iter().map(|url| nostr_address(url)).take(RENDEZVOUS_MAX - addresses.len()));
        self.with_rendezvous(addresses)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::Permission;

    fn online(servers: &[&str]) -> Invitation {
        Invitation::new(servers.to_vec(), Permission::Editor).unwrap().with_nostr_relays(PUBLIC_NOSTR_RELAYS).unwrap()
    }

    #[test]
    fn relays_fill_the_free_places_and_take_at_least_two() {
        assert_eq!(online(&["ws://a"]).nostr_relays().count(), 3);
        let full = online(&["ws://a", "ws://b", "ws://c", "ws://d"]);
        assert!(full.signaling_servers().eq(["ws://c", "ws://d"]) && full.nostr_relays().count() == 2);
        assert!(full.with_nostr_relays(["relay.example"]).is_err());
    }

    #[test]
    fn a_link_never_leads_to_a_relay_or_to_a_strangers_local_network() {
        for (first, start) in
            [("wss://a/~nostr", "quorum:#q"), ("ws://192.168.1.2:1", "quorum:#q"), ("wss://b", "https://b/#q")]
        {
            let invitation = online(&[first]);
            assert!(invitation.to_string().starts_with(start), "{invitation}");
            assert_eq!(invitation.to_string().parse(), Ok(invitation));
        }
    }
}
