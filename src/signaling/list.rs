//! The rooms that have listed themselves, and quick matches among them.
//!
//! A listing holds no connection. It ends with its time, or when the room's last member leaves this server.

use super::{ConnectionLimit, ConnectionPermit, Limits, Signaling, connection_limit::network, websocket};
use crate::{
    link::budget::Budget,
    mutex::lock,
    raft::Moment,
    wire::{self, ClusterId, listing::*},
};
use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    time::{Duration, Instant},
};
use tokio::time::timeout;

/// How long a client may take to send its request, and to read the answer.
const TIMEOUT: Duration = Duration::from_secs(10);
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// In this time, an address may search four times for each connection that it may have.
const SEARCH_PERIOD: Duration = Duration::from_secs(20);

pub(super) struct List {
    /// By the name under which their members meet.
    rooms: BTreeMap<String, Box<Listed>>,
    /// Counts listings and reserved seats.
    limit: ConnectionLimit,
    swept_at: Instant,
    /// The searches of the addresses that have searched lately, and how many each may make at once.
    searches: BTreeMap<IpAddr, Budget>,
    searches_max: u32,
    started_at: Instant,
}

struct Listed {
    post: Post,
    poster: u64,
    until: Instant,
    /// Whether its members have been seen at this server.
    meets_here: bool,
    /// The seats of players who are on their way, oldest first, each with its end.
    reserved: Vec<(Instant, ConnectionPermit)>,
    permit: ConnectionPermit,
}

impl Signaling {
    pub(super) async fn serve_list(&self, mut socket: WebSocket, client: IpAddr) {
        let Ok(Some(Ok(Message::Binary(request)))) = timeout(TIMEOUT, socket.recv()).await else { return };
        let request = wire::decode(&request, REQUEST_BYTES_MAX).map_err(|_| "it can't read the request".to_owned());
        let answer =
            request.and_then(|it| lock(&self.list).answer(Instant::now(), client, it, |room| self.rooms.has(room)));
        let answer = wire::encode(&answer).expect("numbers and strings always have an encoding");
        if websocket::write(&mut socket, Message::binary(answer), TIMEOUT).await.is_ok() {
            websocket::close(&mut socket, CloseFrame { code: close_code::NORMAL, reason: "".into() }).await;
        }
    }
}

impl List {
    pub(super) fn new(limits: Limits) -> Self {
        let limit = ConnectionLimit::new(limits.rooms, limits.connections_per_address);
        let (now, searches_max) = (Instant::now(), 4 * limits.connections_per_address.clamp(1, 1 << 20) as u32);
        Self { rooms: BTreeMap::new(), limit, swept_at: now, searches: BTreeMap::new(), searches_max, started_at: now }
    }

    fn answer(
        &mut self,
        now: Instant,
        client: IpAddr,
        request: ListRequest,
        is_met: impl Fn(&str) -> bool,
    ) -> ListAnswer {
        let moment = Moment::ZERO + (now - self.started_at);
        if now >= self.swept_at + SWEEP_INTERVAL {
            self.swept_at = now;
            self.rooms.retain(|name, room| room.lasts(now, is_met(name)));
            self.searches.retain(|_, budget| budget.available_at(self.searches_max as usize) > moment);
        }
        let budget = Budget::new(self.searches_max, SEARCH_PERIOD);
        if !matches!(request, ListRequest::Post { .. })
            && !self.searches.entry(network(client)).or_insert(budget).take(moment, 1)
        {
            return Err("it gets too many searches from your address".into());
        }
        match request {
            ListRequest::Post { post, poster, seconds: 0 } => {
                if self.rooms.get(&name_of(&post)).is_some_and(|room| room.poster == poster) {
                    self.rooms.remove(&name_of(&post));
                }
            }
            ListRequest::Post { post, poster, seconds } => {
                let meets_here = is_met(&name_of(&post));
                self.add(client, post, poster, after(now, seconds))?.meets_here = meets_here;
            }
            ListRequest::Find(game) => {
                return Ok(self.best(&game, client, &[]).take(FOUND_MAX).map(|room| room.shown_to(client)).collect());
            }
            ListRequest::Match { own, failed } => {
                let seat = self.acquire(client)?;
                if let Some(room) =
                    self.best(&own.listing.game, client, &failed).find(|it| it.players() < it.post.seats)
                {
                    room.reserved.push((after(now, RESERVED_SECONDS), seat));
                    return Ok(vec![room.shown_to(client)]);
                }
                drop(seat);
                self.add(client, own, 0, after(now, RESERVED_SECONDS))?;
            }
        }
        Ok(Vec::new())
    }

    fn add(&mut self, client: IpAddr, post: Post, poster: u64, until: Instant) -> Result<&mut Listed, String> {
        if !post.listing.is_valid() {
            return Err("the listing is invalid".into());
        }
        let name = name_of(&post);
        let reserved = self.rooms.remove(&name).map_or_else(Vec::new, |former| {
            // Players who have arrived would otherwise count twice.
            former.reserved.into_iter().skip(post.players.saturating_sub(former.post.players).into()).collect()
        });
        let room = Listed { post, poster, until, meets_here: false, reserved, permit: self.acquire(client)? };
        Ok(self.rooms.entry(name).or_insert(room.into()))
    }

    fn acquire(&self, client: IpAddr) -> Result<ConnectionPermit, String> {
        self.limit.acquire(client).map_err(|_| "it has too many listings, in all or from your address".into())
    }

    fn best(&mut self, game: &str, client: IpAddr, failed: &[ClusterId]) -> impl Iterator<Item = &mut Box<Listed>> {
        let suits = |post: &Post| post.listing.game == game && !failed.contains(&post.invitation.cluster);
        let mut rooms = Vec::from_iter(self.rooms.values_mut().filter(|room| suits(&room.post)));
        rooms.sort_by_cached_key(|room| Post::rank(room.players(), room.post.seats, room.round_trip_ms(client)));
        rooms.into_iter()
    }
}

impl Listed {
    fn lasts(&mut self, now: Instant, is_met: bool) -> bool {
        self.reserved.retain(|(until, _)| now < *until);
        self.meets_here |= is_met;
        now < self.until && (is_met || !self.meets_here)
    }

    fn players(&self) -> u16 {
        self.post.players.saturating_add(self.reserved.len() as u16)
    }

    fn round_trip_ms(&self, client: IpAddr) -> u16 {
        if network(client) == self.permit.network { 0 } else { self.post.round_trip_ms.max(1) }
    }

    fn shown_to(&self, client: IpAddr) -> Post {
        Post { players: self.players(), round_trip_ms: self.round_trip_ms(client), ..self.post.clone() }
    }
}

/// Returns the name under which a room's members meet for consensus.
fn name_of(post: &Post) -> String {
    [&post.invitation.room_name(), "-c"].concat()
}

fn after(now: Instant, seconds: u8) -> Instant {
    now + Duration::from_secs(seconds.min(POST_SECONDS_MAX).into())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{raft::Permission, wire::Invitation};

    fn room(name: &str, players: u16, round_trip_ms: u16) -> Post {
        let invitation = Invitation::new(["ws://a"], Permission::Editor).unwrap();
        // The constructor would mend a bad name.
        let listing = Listing { name: name.into(), ..Listing::new("chess", "") };
        Post { listing, invitation, players, seats: 4, round_trip_ms }
    }

    /// Returns the names and the players in the answer. Rooms have no members from the 50th second on.
    fn ask(list: &mut List, second: u64, client: u8, request: ListRequest) -> String {
        let now = Instant::now() + Duration::from_secs(second);
        let answer = list.answer(now, [10, 0, 0, client].into(), request, |_| second < 50);
        answer.map_or_else(
            |reason| reason,
            |all| all.iter().map(|it| format!("{}:{} ", it.listing.name, it.players)).collect(),
        )
    }

    fn post(post: Post, poster: u64, seconds: u8) -> ListRequest {
        ListRequest::Post { post, poster, seconds }
    }

    fn find() -> ListRequest {
        ListRequest::Find("chess".into())
    }

    #[test]
    fn near_rooms_with_a_seat_come_first_until_their_time_is_up_or_their_members_are_gone() {
        let list = &mut List::new(Limits::default());
        for room in [room("full", 4, 1), room("far", 3, 200), room("empty", 1, 10), room("busy", 3, 30)] {
            ask(list, 0, 2, post(room, 1, 10));
        }
        ask(list, 0, 1, post(room("home", 1, 300), 1, 90));
        assert_eq!(ask(list, 0, 1, ListRequest::Find("go".into())), "");
        assert_eq!(
            [0, 20, 50].map(|at| ask(list, at, 1, find())),
            ["home:1 busy:3 empty:1 far:3 full:4 ", "home:1 ", ""]
        );
    }

    #[test]
    fn a_reserved_seat_counts_once_and_is_free_again_if_nobody_comes() {
        let (list, own) = (&mut List::new(Limits::default()), room("a", 1, 0));
        let asks = |own| ListRequest::Match { own, failed: Vec::new() };
        let answers = [own.clone(), room("b", 1, 0), room("c", 1, 0)].map(|own| ask(list, 0, 1, asks(own)));
        assert_eq!(answers, ["", "a:2 ", "a:3 "]);
        ask(list, 1, 1, post(Post { players: 2, ..own.clone() }, 1, 90));
        ask(list, 1, 1, post(own, 2, 0));
        assert_eq!([2, 25].map(|at| ask(list, at, 1, find())), ["a:3 ", "a:2 "]);
    }

    #[test]
    fn listings_and_searches_are_limited_for_each_address() {
        let list = &mut List::new(Limits { connections_per_address: 1, ..Limits::default() });
        let is_taken = |(client, name)| ask(list, 0, client, post(room(name, 1, 0), 1, 9)).is_empty();
        let posts = [(1, "a"), (1, "b"), (2, "\x1b[2J"), (2, &"c".repeat(65)), (2, "d")];
        assert_eq!(posts.map(is_taken), [true, false, false, false, true]);
        let searches = [(0, 1), (0, 1), (0, 1), (0, 1), (0, 1), (0, 2), (6, 1)];
        let is_refused = searches.map(|(second, client)| ask(list, second, client, find()).contains("too many"));
        assert_eq!(is_refused, [false, false, false, false, true, false, false]);
    }
}
