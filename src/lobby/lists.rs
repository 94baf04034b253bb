//! Posts a room to lists, reads them, and asks for quick matches.
//!
//! On a local network, the players' own servers keep the list, and the oldest one makes the matches.

use super::{
    LobbyError, Place,
    place::{Role, Servers},
    task::{Reporter, unless},
};
use crate::{
    link::{
        LinkError,
        net::websocket::{self, Message, Outbox, Progress, printable},
        timing::{RECONNECT, SERVER_TIMEOUT},
    },
    mutex::lock,
    raft::Permission,
    room::OpenMode,
    wire::{self, ClusterId, Invitation, is_local_address, listing::*, random_bytes},
};
use futures::{StreamExt, channel::mpsc, future};
use futures_timer::Delay;
use std::{collections::BTreeMap, io::ErrorKind, sync::Mutex, time::Duration};
use web_time::Instant;

/// How often a room looks for changes to post, and how often a list is read.
const POST_INTERVAL: Duration = Duration::from_millis(250);
const READ_INTERVAL: Duration = Duration::from_secs(2);
/// A player's server doesn't see a room end, so posts are short-lived there.
const LOCAL_POST_SECONDS: u8 = 6;
/// Servers are ordered by the second in which they started. After this time, the oldest one is known to all.
const DISCOVERY: Duration = Duration::from_millis(2_000);
const LOCAL_TIMEOUT: Duration = Duration::from_secs(3);

/// Keeps a room listed while `current` returns it, and withdraws it in the end.
pub async fn post(
    game: &str,
    place: Place,
    current: impl Fn() -> Option<Post>,
    to: &Reporter<()>,
) -> Result<(), LobbyError> {
    let (servers, poster) = (place.open_list(game, Role::Both).await?, u64::from_le_bytes(random_bytes()));
    let posted = Mutex::new(None);
    let withdraw = async |server: String| {
        let post = lock(&posted).clone()?;
        servers.ask(&server, ListRequest::Post { post, poster, seconds: 0 }).await.ok()
    };
    let keep = async |server: String| {
        let seconds = if servers.named.contains(&server) { POST_SECONDS_MAX } else { LOCAL_POST_SECONDS };
        let (mut known, mut due, mut round_trip_ms, mut failures) = (None, Instant::now(), None, 0);
        loop {
            let post = current();
            if let Some(post) = post.clone().filter(|_| post != known || Instant::now() >= due) {
                let post = lock(&posted).insert(Post { round_trip_ms: round_trip_ms.unwrap_or(0), ..post }).clone();
                due = Instant::now() + Duration::from_secs(u64::from(seconds) / 3);
                match servers.ask(&server, ListRequest::Post { post, poster, seconds }).await {
                    Ok((_, measured)) if round_trip_ms.replace(measured).is_none() => due = Instant::now(),
                    Ok(_) => failures = 0,
                    Err(error) => {
                        // On a local network, players' servers come and go.
                        if failures == 0 && (servers.own.is_none() || !is_local_address(&server)) {
                            to.report(Err(error));
                        }
                        (due, failures) = (due.min(Instant::now() + RECONNECT[1].after(failures)), failures + 1);
                    }
                }
            } else if post != known {
                withdraw(server.clone()).await;
            }
            known = post;
            Delay::new(POST_INTERVAL).await;
        }
    };
    to.unless_dropped(servers.visit_each(keep)).await;
    future::join_all(servers.all().into_iter().map(&withdraw)).await;
    Ok(())
}

/// Reports a game's rooms, best first, or an error while no server answers.
pub async fn read(game: &str, place: Place, to: &Reporter<Vec<Post>>) -> Result<(), LobbyError> {
    let (servers, answers) = (place.open_list(game, Role::Searches).await?, Mutex::new(BTreeMap::new()));
    let report = || {
        let (mut answers, all) = (lock(&answers), servers.all());
        answers.retain(|server, answer: &mut Result<Vec<Post>, LobbyError>| {
            servers.named.contains(server) || (answer.is_ok() && all.contains(server))
        });
        let once: BTreeMap<_, _> =
            answers.values().flatten().flatten().map(|it| (it.invitation.cluster.0, it)).collect();
        let mut rooms = Vec::from_iter(once.into_values().cloned());
        rooms.sort_by_key(|room| Post::rank(room.players, room.seats, room.round_trip_ms));
        let failure = answers.values().next().filter(|_| answers.values().all(Result::is_err));
        to.report(failure.cloned().unwrap_or(Ok(rooms)));
    };
    let poll = async |server: String| {
        loop {
            let answer = servers.ask(&server, ListRequest::Find(game.into())).await;
            lock(&answers).insert(server.clone(), answer.map(|(rooms, _)| rooms));
            report();
            Delay::new(READ_INTERVAL).await;
        }
    };
    // The last server of a local network may vanish with its room.
    let tidy = async {
        while servers.search.is_some() {
            Delay::new(READ_INTERVAL).await;
            report();
        }
    };
    future::join(tidy, servers.visit_each(poll)).await;
    Ok(())
}

/// Reports the room to join or to open. This program's server then stays, because it may keep the list or be the room's.
pub async fn find_match(
    (listing, seats, failed): (Listing, u16, Vec<ClusterId>),
    place: Place,
    to: &Reporter<OpenMode>,
) -> Result<(), LobbyError> {
    let (mut servers, mut failure) = (place.open_list(&listing.game, Role::Both).await?, LobbyError::NoList);
    for server in to.unless_dropped(servers.best_first(&listing.game)).await.unwrap_or_default() {
        let address = servers.own.as_ref().filter(|_| !servers.named.contains(&server)).unwrap_or(&server);
        let invitation = Invitation::new([address], Permission::Editor)
            .map_err(|_| LinkError::BadAddress { url: address.clone() })?;
        let own =
            Post { listing: listing.clone(), invitation: invitation.clone(), players: 1, seats, round_trip_ms: 0 };
        match servers.ask(&server, ListRequest::Match { own: own.clone(), failed: failed.clone() }).await {
            Ok((mut found, _)) => {
                let opens = found.is_empty();
                to.report(Ok(found.pop().map_or(OpenMode::Found(invitation), |room| OpenMode::Join(room.invitation))));
                servers.search = None;
                to.unless_dropped(future::pending::<()>()).await;
                if opens {
                    // The player may have left before the room has posted itself.
                    servers.ask(&server, ListRequest::Post { post: own, poster: 0, seconds: 0 }).await?;
                }
                return Ok(());
            }
            Err(error) => failure = error,
        }
    }
    Err(failure)
}

impl Servers {
    /// Returns the addresses, beginning with those that list the best free seat.
    async fn best_first(&self, game: &str) -> Vec<String> {
        if self.search.is_some() {
            Delay::new(DISCOVERY).await;
        }
        let all = self.all();
        // The servers of one local network have the same rooms, and only the oldest may reserve their seats.
        if self.named.is_empty() || all.len() == 1 {
            return all;
        }
        let ranked = all.into_iter().map(async |server| {
            let rooms = self.ask(&server, ListRequest::Find(game.into())).await.map(|(rooms, _)| rooms);
            let best = rooms.map(|all| {
                all.first().filter(|it| it.players < it.seats).map_or(u32::MAX, |it| it.round_trip_ms.into())
            });
            (best.map_err(drop), server)
        });
        let mut ranked = future::join_all(ranked).await;
        ranked.sort_by_key(|(best, _)| *best);
        ranked.into_iter().map(|(_, server)| server).collect()
    }

    /// Returns the rooms in a server's answer, and its round trip in milliseconds.
    async fn ask(&self, server: &String, mut request: ListRequest) -> Result<(Vec<Post>, u16), LobbyError> {
        // Strangers needn't learn the room's other addresses.
        if let ListRequest::Post { post, .. } = &mut request
            && self.named.contains(server)
            && let Ok(invitation) = post.invitation.clone().with_rendezvous([server])
        {
            post.invitation = invitation;
        }
        let ((outbox, queue), (sender, mut received)) = (Outbox::new(), mpsc::unbounded());
        outbox.send(Message::Binary(wire::encode(&request).expect("numbers and strings always have an encoding")));
        let (path, opened, is_named) =
            (format!("/list?{LIST_QUERY}"), Mutex::new(Instant::now()), self.named.contains(server));
        let socket = websocket::run(server, &path, queue, |progress| match progress {
            Progress::Received(Message::Ping) => {}
            Progress::Received(message) => _ = sender.unbounded_send(Ok(message)),
            _ => *lock(&opened) = Instant::now(),
        });
        let run = async {
            let end = unless(Delay::new(if is_named { SERVER_TIMEOUT } else { LOCAL_TIMEOUT }), socket).await;
            let late = LinkError::Unreachable { url: server.clone(), kind: ErrorKind::TimedOut };
            _ = sender.unbounded_send(Err(end.and_then(Result::err).unwrap_or(late)));
            future::pending::<()>().await;
        };
        let Some(Message::Binary(bytes)) = unless(run, received.next()).await.flatten().transpose()? else {
            return Err(LobbyError::Refused("it needs an update".into()));
        };
        let round_trip_ms = u16::try_from(lock(&opened).elapsed().as_millis()).unwrap_or(u16::MAX);
        let answer: ListAnswer = wire::decode(&bytes, FOUND_MAX * REQUEST_BYTES_MAX)
            .map_err(|_| LinkError::Garbled { url: server.clone() })?;
        let rooms = answer.map_err(|reason| LobbyError::Refused(printable(&reason)))?.into_iter().take(FOUND_MAX);
        let rooms = rooms.filter(|room| room.listing.is_valid()).filter_map(|room| {
            // A stranger's invitation mustn't send this player anywhere else.
            let local = room.invitation.signaling_servers().filter(|it| is_local_address(it)).map(String::from);
            let addresses = if is_named { vec![server.clone()] } else { local.collect() };
            let is_far = is_named && room.round_trip_ms > 0;
            let round_trip_ms = if is_far { room.round_trip_ms.saturating_add(round_trip_ms) } else { 0 };
            Some(Post { invitation: room.invitation.clone().with_rendezvous(addresses).ok()?, round_trip_ms, ..room })
        });
        Ok((rooms.collect(), round_trip_ms))
    }
}

#[cfg(all(test, feature = "signaling", target_os = "linux"))]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::signaling::{Limits, Signaling};
    use futures::executor::block_on;

    #[test]
    #[ignore = "a benchmark"]
    fn the_cost_of_a_long_list() {
        let limits = Limits { connections_per_address: 10_000, ..Limits::default() };
        let server = Signaling::new(limits).serve(([127, 0, 0, 1], 0)).unwrap();
        let servers = block_on(Place::server(server.url()).open_list("arena", Role::Searches)).unwrap();
        let ask = |request| block_on(servers.ask(&server.url(), request)).unwrap().0;
        let fill = |count| {
            for number in 0..count {
                let listing = Listing::new("arena", format!("Arena number {number}")).with_data([0; 64]);
                let invitation = Invitation::new([server.url()], Permission::Editor).unwrap();
                let post = Post { listing, invitation, players: number % 8, seats: 8, round_trip_ms: 0 };
                ask(ListRequest::Post { post, poster: 1, seconds: 90 });
            }
            std::fs::read_to_string("/proc/self/statm").unwrap().split(' ').nth(1).unwrap().parse::<usize>().unwrap()
                * 4_096
        };
        let (before, after) = (fill(100), fill(5_000));
        let mut times = [(); 101].map(|()| {
            let start = Instant::now();
            assert_eq!(ask(ListRequest::Find("arena".into())).len(), FOUND_MAX);
            start.elapsed()
        });
        times.sort();
        println!("{} bytes for each room; {:.1?} for a query in the median", (after - before) / 5_000, times[50]);
    }
}
