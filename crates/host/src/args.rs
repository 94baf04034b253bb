//! The command line and the config file, which have the same settings.

use crate::{Failure, failure::one_line};
use clap::Parser;
use serde::{Deserialize, Deserializer, de::DeserializeOwned};
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
};

/// Serves web pages, runs a signaling server with a relay and a STUN server, and keeps rooms.
#[derive(Parser, Deserialize, Clone, Debug, Default, PartialEq)]
#[command(name = "host", version)]
#[serde(default, deny_unknown_fields)]
pub struct Args {
    /// A TOML file with these settings. The keys are the flag names, with `_` for `-`. Flags override the file.
    #[arg(long, value_name = "FILE")]
    #[serde(skip)]
    pub config: Option<PathBuf>,
    /// The address to listen on. Port 0 chooses a free port [default: 127.0.0.1:8080]
    #[arg(long, value_name = "ADDR")]
    pub listen: Option<SocketAddr>,
    /// The folder with the web pages that `cargo xtask web` builds.
    #[arg(long, value_name = "DIR")]
    pub pages: Option<PathBuf>,
    /// A certificate and its key as PEM files. SIGHUP reloads them.
    #[arg(long, num_args = 2, value_names = ["CERT", "KEY"])]
    pub tls: Option<Vec<PathBuf>>,
    /// Serve health and metrics on this address instead of the public one, and with the details of kept rooms.
    #[arg(long, value_name = "ADDR")]
    pub admin: Option<SocketAddr>,
    /// Take a client's address from the last entry of X-Forwarded-For.
    #[arg(long, num_args = 0..=1, default_missing_value = "true", value_name = "BOOL")]
    pub behind_proxy: Option<bool>,
    /// The number of proxies in a row that add to X-Forwarded-For, such as a CDN and nginx. Implies --behind-proxy.
    #[arg(long, value_name = "N")]
    pub proxies: Option<std::num::NonZeroUsize>,
    /// The origin of a website that may use the signaling server, `https://…`. By default, all websites may, unless the
    /// browser is on this machine or in the local network.
    #[arg(long, value_name = "ORIGIN")]
    pub origin: Vec<String>,
    /// A signaling server for the pages, `wss://…`. By default, they use the server that they come from.
    #[arg(long, value_name = "URL")]
    pub rendezvous: Vec<String>,
    /// The UDP address of the built-in STUN server. By default, it is that of --listen, unless that is a loopback
    /// address or --stun names another server.
    #[arg(long, value_name = "ADDR")]
    pub stun_listen: Option<SocketAddr>,
    /// Another STUN server, `stun:host:port`.
    #[arg(long, value_name = "URL")]
    pub stun: Vec<String>,
    /// A TURN server, `turn:host:port?transport=udp`.
    #[arg(long, value_name = "URL")]
    pub turn: Vec<String>,
    /// A file with the secret that the TURN servers share with this server (coturn: `use-auth-secret`).
    #[arg(long, value_name = "FILE")]
    pub turn_secret_file: Option<PathBuf>,
    /// How long a credential made with that secret is valid [default: 43200]
    #[arg(long, value_name = "SECONDS")]
    pub turn_lifetime_seconds: Option<u64>,
    /// A permanent user name for the TURN servers, if they don't share a secret.
    #[arg(long, value_name = "NAME")]
    pub turn_username: Option<String>,
    /// A file with that user's password.
    #[arg(long, value_name = "FILE")]
    pub turn_password_file: Option<PathBuf>,
    /// A file with invitations of rooms to keep, one per line. They must allow editing. The environment variable
    /// QUORUM_KEEP can contain invitations too.
    #[arg(long, value_name = "FILE")]
    #[serde(deserialize_with = "one_or_many")]
    pub keep: Vec<PathBuf>,
    /// The value of QUORUM_KEEP. Invitations shouldn't be arguments, because every user of a machine can read those.
    #[arg(skip)]
    #[serde(skip)]
    pub keep_variable: String,
    /// The folder for kept rooms, each of which has its own subfolder [default: rooms]
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Concurrent signaling connections [default: 50000]
    #[arg(long, value_name = "COUNT")]
    pub connections: Option<usize>,
    /// Signaling connections from one IPv4 address or one IPv6 /64 network [default: 256]
    #[arg(long, value_name = "COUNT")]
    pub connections_per_address: Option<usize>,
    /// Other HTTP connections from one address [default: 256]
    #[arg(long, value_name = "COUNT")]
    pub http_connections_per_address: Option<usize>,
    /// Signaling connections in one room. A peer has one in each of two rooms [default: 128]
    #[arg(long, value_name = "COUNT")]
    pub seats_per_room: Option<usize>,
    /// Concurrent rooms. A game's room counts as two [default: 20000]
    #[arg(long, value_name = "COUNT")]
    pub rooms: Option<usize>,
    /// The size of a signal [default: 65536]
    #[arg(long, value_name = "BYTES")]
    pub signal_bytes: Option<usize>,
    /// Signals per second from one connection, after a burst of ten times as many [default: 50]
    #[arg(long, value_name = "COUNT")]
    pub signals_per_second: Option<u32>,
    /// How long a connection may be silent [default: 90]
    #[arg(long, value_name = "SECONDS")]
    pub idle_seconds: Option<u64>,
    /// Connections that may use the relay. A peer has two. 0 turns the relay off [default: 2000]
    #[arg(long, value_name = "COUNT")]
    pub relay_connections: Option<usize>,
    /// How fast one connection may send through the relay [default: 2097152]
    #[arg(long, value_name = "BYTES")]
    pub relay_bytes_per_second: Option<u32>,
    /// How much one address may send through the relay in a day [default: 4294967296]
    #[arg(long, value_name = "BYTES")]
    pub relay_bytes_per_day: Option<u64>,
    /// Broadcasts to carry at the same time. Anybody who can reach the host can start one [default: 0]
    #[arg(long, value_name = "COUNT")]
    pub feeds: Option<usize>,
    /// The memory for one broadcast's state and pictures [default: 268435456]
    #[arg(long, value_name = "BYTES")]
    pub feed_bytes: Option<usize>,
}

impl Args {
    /// Reads a config file.
    ///
    /// # Errors
    /// Returns an error if the file can't be read, or a setting is invalid.
    pub fn read(path: &Path) -> Result<Self, Failure> {
        read_keys(path, |key| !is_for_saves(key))
    }

    /// Fills in missing settings from `other`.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self {
            config: self.config,
            listen: self.listen.or(other.listen),
            pages: self.pages.or(other.pages),
            tls: self.tls.or(other.tls),
            admin: self.admin.or(other.admin),
            behind_proxy: self.behind_proxy.or(self.proxies.map(|_| true)).or(other.behind_proxy),
            proxies: self.proxies.or(other.proxies),
            origin: or_if_empty(self.origin, other.origin),
            rendezvous: or_if_empty(self.rendezvous, other.rendezvous),
            stun_listen: self.stun_listen.or(other.stun_listen),
            stun: or_if_empty(self.stun, other.stun),
            turn: or_if_empty(self.turn, other.turn),
            turn_secret_file: self.turn_secret_file.or(other.turn_secret_file),
            turn_lifetime_seconds: self.turn_lifetime_seconds.or(other.turn_lifetime_seconds),
            turn_username: self.turn_username.or(other.turn_username),
            turn_password_file: self.turn_password_file.or(other.turn_password_file),
            keep: or_if_empty(self.keep, other.keep),
            keep_variable: self.keep_variable,
            data: self.data.or(other.data),
            connections: self.connections.or(other.connections),
            connections_per_address: self.connections_per_address.or(other.connections_per_address),
            http_connections_per_address: self.http_connections_per_address.or(other.http_connections_per_address),
            seats_per_room: self.seats_per_room.or(other.seats_per_room),
            rooms: self.rooms.or(other.rooms),
            signal_bytes: self.signal_bytes.or(other.signal_bytes),
            signals_per_second: self.signals_per_second.or(other.signals_per_second),
            idle_seconds: self.idle_seconds.or(other.idle_seconds),
            relay_connections: self.relay_connections.or(other.relay_connections),
            relay_bytes_per_second: self.relay_bytes_per_second.or(other.relay_bytes_per_second),
            relay_bytes_per_day: self.relay_bytes_per_day.or(other.relay_bytes_per_day),
            feeds: self.feeds.or(other.feeds),
            feed_bytes: self.feed_bytes.or(other.feed_bytes),
        }
    }
}

/// The settings for saved rooms have a type of their own, because another field would break programs that construct [`Args`].
pub(crate) fn is_for_saves(key: &str) -> bool {
    cfg!(feature = "saves") && key.starts_with("saves")
}

/// Reads those of a config file's settings that `is_wanted` accepts.
pub(crate) fn read_keys<T: DeserializeOwned>(path: &Path, is_wanted: fn(&str) -> bool) -> Result<T, Failure> {
    let text = std::fs::read_to_string(path).map_err(|error| Failure::ConfigFile { path: path.to_owned(), error })?;
    let read = toml::de::DeTable::parse(&text).and_then(|mut table| {
        let all = std::mem::take(table.get_mut());
        *table.get_mut() = all.into_iter().filter(|(key, _)| is_wanted(key.get_ref())).collect();
        T::deserialize(toml::de::Deserializer::from(table))
    });
    read.map_err(|error| Failure::Config {
        path: path.to_owned(),
        line: error.span().map_or(1, |span| text[..span.start.min(text.len())].matches('\n').count() + 1),
        reason: one_line(error.message()),
    })
}

fn or_if_empty<T>(first: Vec<T>, second: Vec<T>) -> Vec<T> {
    if first.is_empty() { second } else { first }
}

fn one_or_many<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<PathBuf>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected the name of a file")]
    enum Paths {
        One(PathBuf),
        Many(Vec<PathBuf>),
    }

    Ok(match Paths::deserialize(deserializer)? {
        Paths::One(path) => vec![path],
        Paths::Many(paths) => paths,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Args, Failure> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("host.toml");
        std::fs::write(&path, text).unwrap();
        Args::read(&path)
    }

    #[test]
    fn flags_override_the_file() {
        let file = read("listen = \"127.0.0.1:1\"\nrooms = 7\nkeep = \"links\"\nbehind_proxy = true").unwrap();
        let flags = Args::parse_from(["host", "--listen", "127.0.0.1:2", "--tls", "c.pem", "k.pem"]);
        let both = flags.or(file);
        assert_eq!(both.listen, Some(([127, 0, 0, 1], 2).into()));
        assert_eq!((both.rooms, both.behind_proxy, both.keep), (Some(7), Some(true), vec!["links".into()]));
        assert_eq!(both.tls, Some(vec!["c.pem".into(), "k.pem".into()]));
    }

    #[test]
    fn the_error_about_an_unknown_key_names_its_line() {
        let error = read("rooms = 7\n\nroom = 8\n").unwrap_err().to_string();
        assert!(error.contains("line 3") && error.contains("unknown field `room`"), "{error}");
    }

    #[test]
    fn the_error_about_an_invalid_value_names_its_line() {
        let error = read("rooms = 7\nlisten = \"here\"\n").unwrap_err().to_string();
        assert!(error.contains("line 2") && error.contains("address"), "{error}");
        assert!(read("rooms = ").unwrap_err().to_string().contains("line 1"));
    }

    #[test]
    fn flags_decide_how_many_proxies_are_trusted() {
        for (flag, file, count) in [
            ("--rooms=1", "", 0),
            ("--rooms=1", "proxies = 2", 2),
            ("--behind-proxy", "", 1),
            ("--behind-proxy", "proxies = 2", 2),
            ("--behind-proxy=false", "proxies = 2", 0),
            ("--proxies=3", "behind_proxy = false", 3),
        ] {
            let both = Args::parse_from(["host", flag]).or(read(file).unwrap());
            assert_eq!(crate::Settings::from_args(both).unwrap().trusted_proxies(), count, "{flag} with {file}");
        }
    }

    #[test]
    fn a_flag_without_a_value_is_true() {
        assert_eq!(Args::parse_from(["host", "--behind-proxy"]).behind_proxy, Some(true));
    }
}
