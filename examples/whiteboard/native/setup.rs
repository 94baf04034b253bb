//! Decides at startup which board to open, from which folder and through which signaling server.

use super::{cli::Arguments, continuation::Continuation, errors::Failure, folder::Folder, signaling};
use bevy_quorum::{
    feed::WatchLink,
    prelude::{IceServer, Room},
    signaling::SignalingServer,
    wire::Invitation,
};
use std::{
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    time::Duration,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Everything needed to enter a room.
pub struct Setup {
    /// Not spawned yet, so nothing has happened in it.
    pub room: Room,
    /// The signaling server on this machine, if the board has one.
    pub signaling: Option<SignalingServer>,
    pub continuation: Continuation,
    /// The signaling server required to open the board. Only a first visit needs one: returning visitors have the board
    /// on disk.
    pub required_server: Option<String>,
}

impl Setup {
    /// Prepares the board requested on the command line. The folder may already contain one.
    pub fn prepare(args: &Arguments) -> Result<Self, Failure> {
        let link = args.invitation.as_deref();
        let folder = Folder::choose(args.data.as_deref(), link.map(crate::recent::board_of).transpose()?)?;
        let wanted = match &args.continue_as_new {
            Some(_) if !folder.has_board() => {
                return Err(Failure::NothingToContinue { folder: folder.path().to_owned() });
            }
            Some(path) => Some(Folder::choose(Some(path), None)?),
            None => None,
        };
        if let Some(newer) = folder.continued_in() {
            eprintln!("whiteboard: this board was continued as a new one in {newer}");
        }
        let (room, signaling, required_server) = match (link, folder.has_board()) {
            (Some(link), _) if WatchLink::is_in(link) => (Room::join(link), None, None),
            (None, false) => open(args)?,
            (None, true) => resume(args, &folder)?,
            (Some(link), false) => join(args, link.parse()?)?,
            (Some(link), true) => rejoin(&folder, link)?,
        };
        let rendezvous = args.signal.iter().cloned().chain(signaling.as_ref().map(SignalingServer::url)).collect();
        let room = match &args.nostr_relay[..] {
            _ if !args.online => room,
            [] => room.online(),
            relays => room.online_at(relays),
        };
        let room = with_routes(room.store(folder.path()).go_on(crate::board::apart::rule()).saved_if_new(), args);
        let continuation = Continuation { folder, wanted, rendezvous, may_listen: !args.relay_only };
        Ok(Self { room, signaling, continuation, required_server })
    }

    /// Prepares a new board of this person's own instead of the one in `current`.
    ///
    /// It gets a new folder next to the current one.
    pub fn own_board(args: &Arguments, host: Option<&String>, current: &Folder) -> Result<Self, Failure> {
        let signal =
            if host == args.signal.first() { args.signal.clone() } else { host.cloned().into_iter().collect() };
        let args = &Arguments { signal, ..args.clone() };
        let failed = |error| Failure::Folder { folder: current.path().to_owned(), error };
        Self::in_folder(args, current.new_sibling().map_err(failed)?.path())
    }

    /// Prepares the board in a folder, or a new one if there is none.
    pub fn in_folder(args: &Arguments, folder: &Path) -> Result<Self, Failure> {
        let data = Some(folder.to_owned());
        Self::prepare(&Arguments { invitation: None, continue_as_new: None, listen: None, data, ..args.clone() })
    }
}

/// Applies the flags about how to connect.
pub fn with_routes(room: Room, args: &Arguments) -> Room {
    let room = room.ice_servers((!args.ice_server.is_empty()).then(|| IceServer {
        urls: args.ice_server.clone(),
        username: args.ice_username.clone(),
        credential: args.ice_credential.clone(),
    }));
    let room = if args.no_webrtc { room.without_webrtc() } else { room };
    if args.relay_only { room.relay_only() } else { room }
}

/// A room, this machine's signaling server, and the address of the required server.
type Prepared = (Room, Option<SignalingServer>, Option<String>);

/// Opens a new board.
fn open(args: &Arguments) -> Result<Prepared, Failure> {
    let Some((first, others)) = args.signal.split_first() else {
        let signaling = listen(args.listen.unwrap_or(any_address()))?;
        return Ok((Room::open(signaling.url()), Some(signaling), None));
    };
    let room = others.iter().fold(Room::open(first), Room::also_at);
    let Some(address) = args.listen else {
        // A window opens the board without its server, and says that nobody can join yet.
        let is_required = args.headless || args.is_for_script();
        return Ok((room, None, is_required.then(|| first_reachable(&args.signal)).transpose()?));
    };
    let signaling = listen(address)?;
    Ok((room.also_at(signaling.url()), Some(signaling), None))
}

/// Joins another person's board for the first time.
fn join(args: &Arguments, invitation: Invitation) -> Result<Prepared, Failure> {
    let invitation = match &args.signal[..] {
        [] => invitation,
        urls => invitation.with_rendezvous(urls)?,
    };
    let required = match invitation.rendezvous() {
        // Members may be found elsewhere. A window says so if they aren't.
        [first, ..] if invitation.is_local() || invitation.is_online() => {
            (args.headless || args.is_for_script()).then(|| first.clone())
        }
        urls => Some(first_reachable(urls)?),
    };
    let room = Room::join(invitation.to_string());
    let Some(address) = args.listen else { return Ok((room, None, required)) };
    let signaling = listen(address)?;
    Ok((room.also_at(signaling.url()), Some(signaling), required))
}

/// Opens the board in the folder using its link.
fn rejoin(folder: &Folder, link: &str) -> Result<Prepared, Failure> {
    let room = Room::join(link);
    let Some(address) = folder.last_listen_address() else { return Ok((room, None, None)) };
    let signaling = listen_again(address)?;
    Ok((with_new_url(room, folder, &signaling), Some(signaling), None))
}

/// Opens the board in the folder, at its previous address if that is free.
fn resume(args: &Arguments, folder: &Folder) -> Result<Prepared, Failure> {
    let room = match args.signal.split_first() {
        Some((first, others)) => others.iter().fold(Room::resume(folder.path()).rendezvous(first), Room::also_at),
        None => Room::resume(folder.path()),
    };
    let signaling = match (args.listen, folder.last_listen_address()) {
        (Some(address), _) => listen(address)?,
        (None, Some(address)) if args.signal.is_empty() => listen_again(address)?,
        _ => return Ok((room, None, None)),
    };
    Ok((with_new_url(room, folder, &signaling), Some(signaling), None))
}

/// Replaces the previous address of this machine's signaling server in the room's link.
fn with_new_url(room: Room, folder: &Folder, signaling: &SignalingServer) -> Room {
    let room = folder.last_url().into_iter().fold(room, Room::no_longer_at);
    room.also_at(signaling.url())
}

/// Returns an address for all interfaces and any free port.
fn any_address() -> SocketAddr {
    (Ipv4Addr::UNSPECIFIED, 0).into()
}

fn listen(address: SocketAddr) -> Result<SignalingServer, Failure> {
    signaling::start(address).map_err(|error| Failure::Listen { address, error })
}

/// Listens on the address in the link, or on a different one if another program has taken it.
fn listen_again(address: SocketAddr) -> Result<SignalingServer, Failure> {
    listen(address).or_else(|_| listen(SocketAddr::new(address.ip(), 0))).or_else(|_| listen(any_address()))
}

/// Returns the first of these signaling servers to accept a connection.
fn first_reachable(urls: &[String]) -> Result<String, Failure> {
    let mut failure = None;
    for url in urls {
        match bevy_quorum::link::reach_server(url, CONNECT_TIMEOUT) {
            Ok(()) => return Ok(url.clone()),
            Err(error) => {
                failure.get_or_insert(Failure::Unreachable { url: url.clone(), reason: error.to_string() });
            }
        }
    }
    Err(failure.expect("an invitation names at least one signaling server"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn the_error_names_the_unreachable_server() {
        let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap().local_addr().unwrap();
        let url = format!("ws://{free}");
        let failure = first_reachable(std::slice::from_ref(&url)).unwrap_err().to_string();
        assert!(failure.contains(&url), "{failure}");
    }

    #[test]
    fn one_reachable_server_is_enough() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let url = format!("ws://{}", listener.local_addr().unwrap());
        assert_eq!(first_reachable(&["ws://".into(), url.clone()]).unwrap(), url);
    }

    #[test]
    fn a_board_returns_to_its_address_unless_it_is_taken() {
        let first = listen((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let second = listen_again(first.address()).unwrap();
        assert_ne!(second.address(), first.address());
        let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap().local_addr().unwrap();
        assert_eq!(listen_again(free).unwrap().address(), free);
    }
}
