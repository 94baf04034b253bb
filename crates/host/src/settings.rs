//! Validated settings, with defaults for those that are missing.

#[cfg(feature = "feeds")]
use crate::feeds::FeedLimits;
#[cfg(feature = "kept_rooms")]
use crate::upgraded_rooms;
use crate::{
    Args, Failure,
    ice::{Ice, Turn},
};
use bevy_quorum::{
    link::IceServer,
    raft::Permission,
    signaling::{Limits, RelayLimits},
    wire::{Invitation, InvitationError, OutdatedLink},
};
use std::{
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

const LISTEN: (Ipv4Addr, u16) = (Ipv4Addr::LOCALHOST, 8080);
const DATA: &str = "rooms";
/// Longer than most visits: a connection through a TURN server ends when its credential expires.
const TURN_LIFETIME: Duration = Duration::from_secs(12 * 60 * 60);

/// Enough for a class of pupils who open a page at the same time behind the same router.
const HTTP_CONNECTIONS_PER_ADDRESS: usize = 256;
#[cfg(feature = "feeds")]
const FEED_BYTES: usize = 256 * 1024 * 1024;

/// A host's settings.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The address to listen on.
    pub listen: SocketAddr,
    /// A separate address for health and metrics.
    pub admin: Option<SocketAddr>,
    /// The folder with the web pages.
    pub pages: Option<PathBuf>,
    /// The TLS certificate and key files.
    pub tls: Option<(PathBuf, PathBuf)>,
    /// Whether a proxy in front of the host adds the clients' addresses to requests.
    pub behind_proxy: bool,
    /// How many of them do so in a row, if any does.
    pub proxies: usize,
    /// The origins of websites that may use the signaling server.
    pub origins: Vec<String>,
    /// Signaling servers for the pages. If empty, pages use the host that served them.
    pub rendezvous: Vec<String>,
    /// The address that --stun-listen names.
    pub stun_listen: Option<SocketAddr>,
    /// The limits of the relay, or `None` if it is off.
    pub relay: Option<RelayLimits>,
    /// The limits for broadcasts.
    #[cfg(feature = "feeds")]
    pub feeds: FeedLimits,
    /// Other STUN and TURN servers for the peers.
    pub ice: Ice,
    /// The rooms to keep.
    pub keep: Vec<RoomToKeep>,
    /// The limits of the signaling server.
    pub limits: Limits,
    /// The maximum number of other HTTP connections from one address.
    pub http_connections_per_address: usize,
}

/// A room to keep.
#[derive(Clone, Debug)]
pub struct RoomToKeep {
    /// An invitation that allows editing.
    pub invitation: Invitation,
    /// The folder for the room's store.
    pub folder: PathBuf,
}

impl Settings {
    /// Returns how many entries of `X-Forwarded-For` are trusted.
    pub fn trusted_proxies(&self) -> usize {
        if self.behind_proxy { self.proxies } else { 0 }
    }

    /// Validates flags together with the config file that they name.
    ///
    /// # Errors
    /// Returns an error if a file can't be read, or a setting is invalid.
    pub fn from_args(flags: Args) -> Result<Self, Failure> {
        let args = match &flags.config {
            Some(path) => {
                let file = Args::read(path)?;
                flags.or(file)
            }
            None => flags,
        };
        if cfg!(not(feature = "feeds")) && args.feeds > Some(0) {
            return Err(Failure::Usage("--feeds needs a host that was built with the feature `feeds`".into()));
        }
        Ok(Self {
            listen: args.listen.unwrap_or(LISTEN.into()),
            admin: args.admin,
            tls: certificate_and_key(args.tls.clone())?,
            behind_proxy: args.behind_proxy.unwrap_or(args.proxies.is_some()),
            proxies: args.proxies.map_or(1, Into::into),
            origins: with_scheme(&args.origin, ["http://", "https://"])?,
            rendezvous: signaling_urls(&args.rendezvous)?,
            stun_listen: args.stun_listen,
            relay: relay(&args)?,
            #[cfg(feature = "feeds")]
            feeds: FeedLimits { feeds: args.feeds.unwrap_or(0), bytes: args.feed_bytes.unwrap_or(FEED_BYTES) },
            ice: ice(&args)?,
            keep: rooms(&links(&args)?, args.data.as_deref().unwrap_or(Path::new(DATA)))?,
            limits: limits(&args)?,
            http_connections_per_address: args.http_connections_per_address.unwrap_or(HTTP_CONNECTIONS_PER_ADDRESS),
            pages: args.pages,
        })
    }
}

fn certificate_and_key(files: Option<Vec<PathBuf>>) -> Result<Option<(PathBuf, PathBuf)>, Failure> {
    let Some(files) = files else { return Ok(None) };
    let pair: [PathBuf; 2] =
        files.try_into().map_err(|_| Failure::Usage("tls takes two files, a certificate and its key".into()))?;
    let [cert, key] = pair;
    Ok(Some((cert, key)))
}

/// Accepts the same addresses as an invitation.
fn signaling_urls(urls: &[String]) -> Result<Vec<String>, Failure> {
    if !urls.is_empty() {
        Invitation::new(urls, Permission::Editor).map_err(|error| Failure::Usage(error.to_string()))?;
    }
    Ok(urls.to_vec())
}

fn ice(args: &Args) -> Result<Ice, Failure> {
    let stun = with_scheme(&args.stun, ["stun:", "stuns:"])?;
    let urls = with_scheme(&args.turn, ["turn:", "turns:"])?;
    let turn = match (&args.turn_secret_file, &args.turn_username, &args.turn_password_file) {
        (None, None, None) if urls.is_empty() => None,
        (Some(secret), None, None) if !urls.is_empty() => Some(Turn::Shared {
            urls,
            secret: read_secret(secret)?,
            lifetime: args.turn_lifetime_seconds.map_or(TURN_LIFETIME, Duration::from_secs),
        }),
        (None, Some(username), Some(password)) if !urls.is_empty() => {
            Some(Turn::Permanent { urls, username: username.clone(), password: read_secret(password)? })
        }
        _ => {
            let reason = "turn needs either turn-secret-file, or turn-username and turn-password-file";
            return Err(Failure::Usage(reason.into()));
        }
    };
    let ice = Ice { stun, turn };
    if ice.usable_stun().len() < ice.stun.len() {
        tracing::warn!("peers can't use stuns: servers, so they aren't told about them");
    }
    IceServer::merged(&ice.servers(SystemTime::now(), Ipv4Addr::LOCALHOST.into()))
        .map_err(|error| Failure::Usage(error.to_string()))?;
    Ok(ice)
}

fn relay(args: &Args) -> Result<Option<RelayLimits>, Failure> {
    let mut limits = RelayLimits::default();
    limits.connections = args.relay_connections.unwrap_or(limits.connections);
    limits.bytes_per_second = args.relay_bytes_per_second.unwrap_or(limits.bytes_per_second);
    limits.bytes_per_day = args.relay_bytes_per_day.unwrap_or(limits.bytes_per_day);
    if limits.bytes_per_second == 0 || limits.bytes_per_day == 0 {
        return Err(Failure::Usage(
            "a limit of 0 would refuse everybody; --relay-connections 0 turns the relay off".into(),
        ));
    }
    Ok((limits.connections > 0).then_some(limits))
}

fn with_scheme(urls: &[String], schemes: [&str; 2]) -> Result<Vec<String>, Failure> {
    match urls.iter().find(|url| !schemes.iter().any(|scheme| url.starts_with(scheme))) {
        Some(url) => Err(Failure::Usage(format!("{url:?} doesn't begin with {} or {}", schemes[0], schemes[1]))),
        None => Ok(urls.to_vec()),
    }
}

/// Reads a file without its trailing newline.
fn read_secret(path: &Path) -> Result<String, Failure> {
    let failure = |reason: String| Failure::TurnSecret { path: path.to_owned(), reason };
    let text = std::fs::read_to_string(path).map_err(|error| failure(error.to_string()))?;
    let secret = text.trim_end_matches(['\r', '\n']);
    if secret.is_empty() { Err(failure("it is empty".into())) } else { Ok(secret.to_owned()) }
}

/// Returns the links in the files and in the environment variable, one per line.
fn links(args: &Args) -> Result<String, Failure> {
    let mut links = args.keep.iter().map(|path| links_in(path)).collect::<Result<Vec<_>, _>>()?;
    links.push(args.keep_variable.clone());
    Ok(links.join("\n"))
}

/// Reads a file with links, or returns the link that stands in place of a file's name. Errors don't show the name,
/// because it may be a damaged link.
fn links_in(path: &Path) -> Result<String, Failure> {
    let text = path.to_string_lossy();
    std::fs::read_to_string(path).or_else(|error| match text.parse::<Invitation>() {
        Err(_) if text.parse::<OutdatedLink>().is_ok() => Ok(text.into_owned()),
        Err(InvitationError::NotAnInvitation) => Err(Failure::KeepFile { error }),
        invitation => {
            let link = invitation?.to_string();
            tracing::warn!("other users of this machine may see the link in --keep; move it to a file and name that");
            Ok(link)
        }
    })
}

fn rooms(links: &str, data: &Path) -> Result<Vec<RoomToKeep>, Failure> {
    let mut rooms: Vec<RoomToKeep> = Vec::new();
    for link in links.split_whitespace() {
        let RoomToKeep { invitation, folder } = room(link, data)?;
        let room = invitation.cluster.to_string();
        if invitation.permission() < Permission::Editor {
            return Err(Failure::OnlyViewing { room });
        }
        if rooms.iter().any(|other| other.invitation.cluster == invitation.cluster) {
            return Err(Failure::KeptTwice { room });
        }
        rooms.push(RoomToKeep { invitation, folder });
    }
    Ok(rooms)
}

#[cfg(not(feature = "kept_rooms"))]
fn room(_link: &str, _data: &Path) -> Result<RoomToKeep, Failure> {
    Err(Failure::Usage("--keep needs a host that was built with the feature `kept_rooms`".into()))
}

#[cfg(feature = "kept_rooms")]
fn room(link: &str, data: &Path) -> Result<RoomToKeep, Failure> {
    if let Ok(outdated) = link.parse() {
        return upgraded_rooms::upgrade(&outdated, data);
    }
    let invitation: Invitation = link.parse()?;
    let folder = upgraded_rooms::folder_of(&invitation, data);
    Ok(RoomToKeep { folder: folder.unwrap_or_else(|| data.join(invitation.cluster.to_string())), invitation })
}

fn limits(args: &Args) -> Result<Limits, Failure> {
    let defaults = Limits::default();
    let limits = Limits {
        connections: args.connections.unwrap_or(defaults.connections),
        connections_per_address: args.connections_per_address.unwrap_or(defaults.connections_per_address),
        connections_per_room: args.seats_per_room.unwrap_or(defaults.connections_per_room),
        rooms: args.rooms.unwrap_or(defaults.rooms),
        signal_bytes: args.signal_bytes.unwrap_or(defaults.signal_bytes),
        signals_per_second: args.signals_per_second.unwrap_or(defaults.signals_per_second),
        idle: args.idle_seconds.map_or(defaults.idle, Duration::from_secs),
    };
    let counts = [limits.connections, limits.connections_per_address, limits.connections_per_room, limits.rooms];
    let has_zero = counts.contains(&0)
        || args.http_connections_per_address == Some(0)
        || args.feed_bytes == Some(0)
        || limits.signal_bytes == 0
        || limits.signals_per_second == 0
        || limits.idle.is_zero();
    if has_zero { Err(Failure::Usage("a limit of 0 would refuse everybody".into())) } else { Ok(limits) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn error(change: impl FnOnce(&mut Args)) -> String {
        let mut args = Args::default();
        change(&mut args);
        Settings::from_args(args).unwrap_err().to_string()
    }

    fn link(permission: Permission) -> String {
        Invitation::new(["ws://a"], Permission::Editor).unwrap().with_permission(permission).unwrap().to_string()
    }

    #[test]
    fn errors_name_the_invalid_setting() {
        assert!(error(|args| args.turn = vec!["turn:a".into()]).contains("turn-secret-file"));
        assert!(error(|args| args.turn_username = Some("me".into())).contains("turn-password-file"));
        assert!(error(|args| args.stun = vec!["turn:a".into()]).contains("stun:"));
        assert!(error(|args| args.stun = vec!["stun:a b".into()]).contains("`stun:a b` is not"));
        assert!(error(|args| args.relay_bytes_per_day = Some(0)).contains("--relay-connections 0"));
        assert!(error(|args| args.rendezvous = vec!["http://a".into()]).contains("http://a"));
        assert!(error(|args| args.rooms = Some(0)).contains("a limit of 0"));
        assert!(error(|args| args.tls = Some(vec!["one".into()])).contains("two files"));
        assert!(error(|args| args.origin = vec!["board.example".into()]).contains("https://"));
        assert!(error(|args| args.keep_variable = "not a link".into()).contains("can't keep a room"));
        assert!(error(|args| args.config = Some("no/such/file".into())).contains("no/such/file"));
    }

    #[test]
    fn a_viewing_link_cannot_keep_a_room() {
        assert!(error(|args| args.keep_variable = link(Permission::Viewer)).contains("for viewing"));
    }

    #[test]
    fn a_damaged_link_among_the_arguments_is_refused_and_not_repeated() {
        let link = link(Permission::Editor);
        let (_, secret) = link[..link.len() - 3].rsplit_once('.').unwrap();
        for (damaged, advice) in [(&link[..link.len() - 3], "copy the whole link"), (secret, "--keep takes a file")] {
            let error = error(|args| args.keep = vec![damaged.into()]);
            assert!(error.contains(advice) && !error.contains(secret), "{error}");
        }
    }

    #[test]
    fn each_kept_room_has_a_folder_and_one_link() {
        let (one, two) = (link(Permission::Editor), link(Permission::Editor));
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, format!("{one}\n")).unwrap();
        let keep = vec![file.path().to_owned()];
        let settings = Settings::from_args(Args { keep, keep_variable: two, ..Args::default() }).unwrap();
        assert_ne!(settings.keep[0].folder, settings.keep[1].folder);
        assert!(error(|args| args.keep_variable = format!("{one}\n{one}")).contains("two of the links"));
    }
}
