//! The STUN and TURN servers that the host recommends to peers, with credentials.

use base64::{Engine, engine::general_purpose::STANDARD};
use bevy_quorum::link::IceServer;
use hmac::{Hmac, KeyInit, Mac};
use sha1::Sha1;
use std::{
    fmt,
    net::IpAddr,
    time::{Duration, SystemTime},
};

/// Begins the part of the user name that a TURN server's log shows, and by which it counts quotas.
const TURN_USER: &str = "quorum";

/// The recommended servers.
#[derive(Clone, Debug, Default)]
pub struct Ice {
    /// URLs of STUN servers.
    pub stun: Vec<String>,
    /// TURN servers and their credentials.
    pub turn: Option<Turn>,
}

/// TURN servers and how clients authenticate to them.
#[derive(Clone)]
pub enum Turn {
    /// With temporary credentials, which the host derives from a secret that the servers share with it.
    Shared {
        /// The servers' URLs.
        urls: Vec<String>,
        /// The shared secret.
        secret: String,
        /// How long a credential is valid.
        lifetime: Duration,
    },
    /// With a permanent user name.
    Permanent {
        /// The servers' URLs.
        urls: Vec<String>,
        /// The user name.
        username: String,
        /// The user's password.
        password: String,
    },
}

impl fmt::Debug for Turn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Shared { urls, .. } | Self::Permanent { urls, .. }) = self;
        f.debug_struct("Turn").field("urls", urls).finish_non_exhaustive()
    }
}

impl Ice {
    /// Returns the servers for a client that asks at `now`.
    pub fn servers(&self, now: SystemTime, client: IpAddr) -> Vec<IceServer> {
        let stun = IceServer { urls: self.usable_stun(), ..IceServer::default() };
        let stun = Some(stun).filter(|stun| !stun.urls.is_empty());
        stun.into_iter().chain(self.turn.as_ref().map(|turn| turn.server(now, client))).collect()
    }

    /// Returns the STUN servers without those that begin with `stuns:`, which would make a peer's room fail.
    pub fn usable_stun(&self) -> Vec<String> {
        self.stun.iter().filter(|url| !url.starts_with("stuns:")).cloned().collect()
    }

    /// Returns how often peers need new credentials.
    pub fn renewal(&self) -> Duration {
        if let Some(Turn::Shared { lifetime, .. }) = &self.turn { *lifetime / 4 } else { Duration::MAX }
    }
}

impl Turn {
    fn server(&self, now: SystemTime, client: IpAddr) -> IceServer {
        let (urls, username, credential) = match self {
            Self::Shared { urls, secret, lifetime } => {
                let expiry = (now + *lifetime).duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
                let username = format!("{}:{TURN_USER}-{}", expiry.as_secs(), pseudonym(secret, client));
                let credential = credential(secret, &username);
                (urls, username, credential)
            }
            Self::Permanent { urls, username, password } => (urls, username.clone(), password.clone()),
        };
        IceServer { urls: urls.clone(), username: Some(username), credential: Some(credential) }
    }
}

/// Returns a name for a client's address that doesn't reveal it.
fn pseudonym(secret: &str, client: IpAddr) -> String {
    credential(secret, &format!("client {client}")).chars().filter(char::is_ascii_alphanumeric).take(10).collect()
}

/// Returns the password for a temporary user name, which begins with its expiry time. coturn's `use-auth-secret`
/// computes the same one.
pub fn credential(secret: &str, username: &str) -> String {
    let mut mac = Hmac::<Sha1>::new_from_slice(secret.as_bytes()).expect("HMAC takes keys of any length");
    mac.update(username.as_bytes());
    STANDARD.encode(mac.finalize().into_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADA: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 1));

    fn turn(seconds: u64) -> Ice {
        let urls = vec!["turn:a:3478".to_owned()];
        let turn = Turn::Shared { urls, secret: "north".into(), lifetime: Duration::from_secs(seconds) };
        Ice { stun: vec!["stun:a:3478".into(), "stuns:b".into()], turn: Some(turn) }
    }

    /// `printf '%s' 1700003600:quorum | openssl dgst -sha1 -hmac north -binary | base64`
    #[test]
    fn coturn_accepts_the_credential() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000);
        assert_eq!(credential("north", "1700003600:quorum"), "H474PfNFSZU5D4kiuHQJFZOBBr8=");
        let servers = turn(3_600).servers(now, ADA);
        assert_eq!(servers[0].urls, ["stun:a:3478"]);
        let username = servers[1].username.clone().unwrap_or_default();
        assert!(username.starts_with("1700003600:quorum-"), "{username}");
        assert_eq!(servers[1].credential, Some(credential("north", &username)));
        assert_eq!((servers[0].username.as_deref(), servers[0].credential.as_deref()), (None, None));
    }

    #[test]
    fn without_servers_the_list_is_empty() {
        assert_eq!(Ice::default().servers(SystemTime::UNIX_EPOCH, ADA), []);
    }

    #[test]
    fn each_address_is_a_user_of_its_own() {
        let user = |client| turn(1).servers(SystemTime::UNIX_EPOCH, client).remove(1).username;
        assert_eq!(user(ADA), user(ADA));
        assert_ne!(user(ADA), user([203, 0, 113, 2].into()));
    }

    #[test]
    fn debug_output_hides_the_secret() {
        assert!(!format!("{:?}", turn(1)).contains("north"));
    }
}
