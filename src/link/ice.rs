//! STUN and TURN servers. STUN tells a peer its public address; TURN relays traffic between peers that can't connect
//! directly.

use crate::wire::is_authority;
use serde::{Deserialize, Deserializer, Serialize};
use std::fmt;

/// A STUN or TURN server, which helps players on different networks to connect. Pass a list of them to
/// [`Room::ice_servers`](crate::replicate::Room::ice_servers).
///
/// A STUN server tells a player its public address. A TURN server, also called a relay, forwards the traffic of players
/// who can't connect directly. The serialized form of this type is the browser's `RTCIceServer`.
///
/// ```
/// use bevy_quorum::link::IceServer;
///
/// let (plain, relay) = (
///     IceServer::from("stun:stun.example:3478"),
///     IceServer::relay("turn:relay.example:3478", "ada", "secret"),
/// );
/// assert_eq!(relay.username.as_deref(), Some("ada"));
/// assert_eq!(plain.username, None);
/// ```
///
/// Browsers support all of these servers. Native programs ignore `turns:`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IceServer {
    /// The server's addresses: `stun:host:port`, `turn:host:port` or `turns:host:port`. The address of a relay may end
    /// in `?transport=udp` or `?transport=tcp`.
    #[serde(deserialize_with = "one_or_several")]
    pub urls: Vec<String>,
    /// The user name for a relay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The password for a relay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credential: Option<String>,
}

/// Why a room's STUN and TURN servers can't be used. The developer or the site's operator has to correct the list of
/// [`IceServer`]s.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum IceServerError {
    /// An address is invalid. It should look like `stun:host:3478` or `turn:host:3478`.
    #[error(
        "`{url}` is not the address of a STUN or TURN server; it should look like stun:host:3478 or turn:host:3478"
    )]
    BadUrl {
        /// The address.
        url: String,
    },
    /// A TURN server lacks a user name or a password. Create it with [`IceServer::relay`].
    #[error("the relay {url} needs a username and a credential; add both")]
    NoCredential {
        /// The relay's address.
        url: String,
    },
    /// The TURN servers have different credentials, but a room can use only one pair. Use servers that share one user
    /// name and password.
    #[error("the relays have different credentials; use relays that share one user name and password")]
    SeveralCredentials,
    /// The room may connect only through TURN servers, but has none. Add a `turn:` server, or allow direct connections.
    #[error("only relays may be used, but no relay is configured; add a turn: server or allow direct connections")]
    NoRelay,
    /// The room may connect only through TURN servers, and all of them have `turns:` addresses, which native programs
    /// can't use. Add a `turn:` server.
    #[error("only relays may be used, but native programs can't use turns:; add a turn: server for UDP or TCP")]
    NoUdpRelay,
}

impl IceServer {
    /// Creates a TURN server with its user name and password.
    pub fn relay(url: impl Into<String>, username: impl Into<String>, credential: impl Into<String>) -> Self {
        Self { urls: vec![url.into()], username: Some(username.into()), credential: Some(credential.into()) }
    }

    /// Returns whether any of the addresses belongs to a TURN server.
    pub fn relays(&self) -> bool {
        self.urls.iter().any(|url| is_relay(url))
    }

    /// Returns whether this program can use any of its relays.
    #[cfg(feature = "webrtc")]
    pub(crate) fn relays_here(&self) -> bool {
        self.urls.iter().any(|url| url.starts_with("turn:") || (cfg!(target_arch = "wasm32") && is_relay(url)))
    }

    /// Merges servers into one, because matchbox accepts only one. STUN servers ignore the user name and password, so
    /// they can be merged with relays that share one pair.
    ///
    /// # Errors
    /// Returns an error if an address is invalid, or if a relay's credentials are missing or differ from another
    /// relay's.
    #[doc(hidden)]
    pub fn merged<'a>(servers: impl IntoIterator<Item = &'a Self>) -> Result<Self, IceServerError> {
        let mut merged = Self::default();
        for server in servers {
            server.check()?;
            merged.urls.extend(server.urls.iter().cloned());
            if server.relays() {
                let credentials = (server.username.clone(), server.credential.clone());
                let previous = (merged.username.take(), merged.credential.take());
                if previous.0.is_some() && previous != credentials {
                    return Err(IceServerError::SeveralCredentials);
                }
                (merged.username, merged.credential) = credentials;
            }
        }
        Ok(merged)
    }

    fn check(&self) -> Result<(), IceServerError> {
        if let Some(url) = self.urls.iter().find(|url| !is_ice_url(url)) {
            return Err(IceServerError::BadUrl { url: url.clone() });
        }
        let is_set = |text: &Option<String>| text.as_ref().is_some_and(|text| !text.is_empty());
        let complete = is_set(&self.username) && is_set(&self.credential);
        match self.urls.iter().find(|url| is_relay(url)) {
            // Browsers throw an exception for a relay without credentials, and nothing would connect.
            Some(url) if !complete => Err(IceServerError::NoCredential { url: url.clone() }),
            _ => Ok(()),
        }
    }
}

impl fmt::Debug for IceServer {
    /// Hides the password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let credential = self.credential.as_ref().map(|_| "…");
        f.debug_struct("IceServer")
            .field("urls", &self.urls)
            .field("username", &self.username)
            .field("credential", &credential)
            .finish()
    }
}

impl From<String> for IceServer {
    fn from(url: String) -> Self {
        Self { urls: vec![url], ..Self::default() }
    }
}

impl From<&str> for IceServer {
    fn from(url: &str) -> Self {
        url.to_owned().into()
    }
}

impl From<&String> for IceServer {
    fn from(url: &String) -> Self {
        url.clone().into()
    }
}

fn one_or_several<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Urls {
        One(String),
        Several(Vec<String>),
    }

    Ok(match Urls::deserialize(deserializer)? {
        Urls::One(url) => vec![url],
        Urls::Several(urls) => urls,
    })
}

fn is_relay(url: &str) -> bool {
    url.starts_with("turn:") || url.starts_with("turns:")
}

fn is_ice_url(url: &str) -> bool {
    if let Some(authority) = url.strip_prefix("stun:") {
        return is_authority(authority);
    }
    let Some(rest) = url.strip_prefix("turn:").or_else(|| url.strip_prefix("turns:")) else { return false };
    let (authority, query) = rest.split_once('?').unwrap_or((rest, "transport=udp"));
    is_authority(authority) && matches!(query, "transport=udp" | "transport=tcp")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn addresses_of_ice_servers_are_recognised() {
        for url in ["stun:stun.example", "stun:10.0.0.1:3478", "turn:[::1]:7", "turns:a.example?transport=tcp"] {
            assert!(is_ice_url(url), "{url}");
        }
        for url in ["", "stun:", "stun://a", "stun:a?transport=udp", "turn:a?transport=dtls", "https://a", "turn:a:0"] {
            assert!(!is_ice_url(url), "{url}");
        }
    }

    #[test]
    fn a_relay_is_merged_with_servers_without_a_password() {
        let relay = IceServer::relay("turn:relay.example", "ada", "secret");
        let merged = IceServer::merged(&["stun:stun.example".into(), relay.clone()]).unwrap();
        assert_eq!(merged.urls, ["stun:stun.example", "turn:relay.example"]);
        assert_eq!(merged.credential, relay.credential);
        assert!(!format!("{merged:?}").contains("secret"));
        assert!(merged.relays() && !IceServer::from("stun:stun.example").relays());
    }

    #[test]
    fn an_unusable_server_is_refused_with_the_reason() {
        let refused = |servers: &[IceServer]| IceServer::merged(servers).unwrap_err().to_string();
        let relay = |credential: &str| IceServer::relay("turn:relay.example", "ada", credential);
        assert!(refused(&["http://a".into()]).contains("http://a"));
        assert!(refused(&["turn:relay.example".into()]).contains("username"));
        assert!(refused(&[relay("")]).contains("credential"));
        assert!(refused(&[relay("one"), relay("two")]).contains("share one"));
        assert!(IceServer::merged(&[relay("one"), relay("one")]).is_ok());
    }

    #[cfg(feature = "webrtc")]
    #[test]
    fn servers_are_read_in_the_browsers_format() {
        let read = |text: &str| serde_json::from_str::<IceServer>(text).unwrap();
        assert_eq!(read(r#"{"urls":"stun:a"}"#), "stun:a".into());
        let relay = read(r#"{"urls":["turn:a"],"username":"ada","credential":"secret"}"#);
        assert_eq!(relay, IceServer::relay("turn:a", "ada", "secret"));
    }
}
