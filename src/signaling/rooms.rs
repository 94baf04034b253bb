//! The members of each room, and the events they receive.

use super::{Limits, Refusal, queue::Queue};
use crate::link::services::{ADDRESS_BYTES, is_droppable};
use axum::extract::ws::Utf8Bytes;
use matchbox_protocol::{JsonPeerEvent, PeerId};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use uuid::{Builder, Uuid};

type Members = BTreeMap<PeerId, Seat>;

struct Seat {
    queue: Queue,
    network: IpAddr,
    /// Whether the peer may receive packets.
    uses_relay: bool,
}

#[derive(Clone)]
pub(super) struct Rooms {
    members: Arc<Mutex<BTreeMap<String, Members>>>,
    limits: Limits,
}

/// A peer in a room. Dropping this makes the peer leave.
pub(super) struct Member {
    rooms: Rooms,
    room: String,
    id: PeerId,
}

impl Rooms {
    pub(super) fn new(limits: Limits) -> Self {
        Self { members: Arc::default(), limits }
    }

    /// Adds a peer to a room and tells the other members. Also returns the peer's events. `network` is the
    /// one that its connection permit names.
    pub(super) fn join(&self, room: &str, network: IpAddr) -> Result<(Member, Queue), Refusal> {
        let mut rooms = self.lock();
        match rooms.get(room) {
            Some(members) => self.check_seats(members, network)?,
            None if rooms.len() >= self.limits.rooms => return Err(Refusal::TooManyRooms),
            None => {}
        }
        let id = random_id();
        let queue = Queue::new(self.limits.queue_bytes());
        let members = rooms.entry(room.to_owned()).or_default();
        let text = encode(&JsonPeerEvent::NewPeer(id));
        members.values().for_each(|seat| seat.queue.push_arrival(id, text.clone()));
        members.insert(id, Seat { queue: queue.clone(), network, uses_relay: false });
        drop(rooms);
        Ok((Member { rooms: self.clone(), room: room.to_owned(), id }, queue))
    }

    /// Checks that a peer can have a seat. A network must leave at least as many seats free as it takes, so that it
    /// can't keep others out.
    fn check_seats(&self, members: &Members, network: IpAddr) -> Result<(), Refusal> {
        let free = self.limits.connections_per_room.saturating_sub(members.len());
        let taken = members.values().filter(|seat| seat.network == network).count();
        match free {
            0 => Err(Refusal::RoomFull),
            _ if taken >= free => Err(Refusal::RoomFullForAddress),
            _ => Ok(()),
        }
    }

    pub(super) fn has(&self, room: &str) -> bool {
        self.lock().contains_key(room)
    }

    /// Returns the number of rooms and their total number of members.
    pub(super) fn count(&self) -> (usize, usize) {
        let rooms = self.lock();
        (rooms.len(), rooms.values().map(BTreeMap::len).sum())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Members>> {
        self.members.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Member {
    /// Returns a connection's first event, which tells the peer its id.
    pub(super) fn greeting(&self) -> Utf8Bytes {
        encode(&JsonPeerEvent::IdAssigned(self.id))
    }

    /// Sends a signal to another member of the room. Returns false if there is no such member, or if too many signals
    /// are waiting for it.
    pub(super) fn signal(&self, receiver: PeerId, data: serde_json::Value) -> Result<bool, Refusal> {
        let event = encode(&JsonPeerEvent::Signal { sender: self.id, data });
        // JSON can grow when it is reserialized: `1e9` becomes `1000000000.0`.
        if event.len() > self.rooms.limits.message_bytes() {
            return Err(Refusal::SignalTooLarge);
        }
        let rooms = self.rooms.lock();
        let seat = rooms.get(&self.room).and_then(|members| members.get(&receiver));
        Ok(seat.is_some_and(|seat| seat.queue.push_signal(self.id, event)))
    }

    pub(super) fn set_uses_relay(&self, uses_relay: bool) {
        if let Some(seat) = self.rooms.lock().get_mut(&self.room).and_then(|members| members.get_mut(&self.id)) {
            seat.uses_relay = uses_relay;
        }
    }

    /// Passes a packet to the member whose id it begins with, under this member's id.
    pub(super) fn relay(&self, message: &[u8]) -> Result<(), Refusal> {
        let (receiver, packet) = message.split_first_chunk::<ADDRESS_BYTES>().ok_or(Refusal::Malformed)?;
        let message = [self.id.0.as_bytes(), packet].concat();
        let rooms = self.rooms.lock();
        let seat = rooms.get(&self.room).and_then(|members| members.get(&PeerId(Uuid::from_bytes(*receiver))));
        if let Some(seat) = seat.filter(|seat| seat.uses_relay) {
            seat.queue.push_packet(message.into(), is_droppable(packet));
        }
        Ok(())
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let mut rooms = self.rooms.lock();
        let Some(members) = rooms.get_mut(&self.room) else { return };
        members.remove(&self.id);
        let text = encode(&JsonPeerEvent::PeerLeft(self.id));
        members.values().for_each(|seat| seat.queue.push_departure(self.id, text.clone()));
        if members.is_empty() {
            rooms.remove(&self.room);
        }
    }
}

fn encode(event: &JsonPeerEvent) -> Utf8Bytes {
    event.to_string().into()
}

fn random_id() -> PeerId {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).expect("the operating system provides random bytes");
    PeerId(Builder::from_random_bytes(bytes).into_uuid())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::{super::queue::QUEUE_SIGNALS_MAX, *};

    const ADA: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 1));
    const BOB: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 2));

    fn rooms(connections_per_room: usize, rooms: usize) -> Rooms {
        Rooms::new(Limits { connections_per_room, rooms, ..Limits::default() })
    }

    fn next(events: &Queue) -> Option<JsonPeerEvent> {
        events.pop().map(|event| event.message.to_text().unwrap().parse().unwrap())
    }

    #[test]
    fn a_room_is_forgotten_with_its_last_member() {
        let rooms = rooms(2, 2);
        let members = (rooms.join("a", ADA).unwrap(), rooms.join("a", BOB).unwrap());
        assert_eq!(rooms.count(), (1, 2));
        drop(members);
        assert_eq!(rooms.count(), (0, 0));
    }

    #[test]
    fn members_receive_arrivals_signals_and_departures_of_their_room() {
        let rooms = rooms(2, 2);
        let (first, events) = rooms.join("a", ADA).unwrap();
        let (second, _) = rooms.join("a", BOB).unwrap();
        let id = second.id;
        assert_eq!(next(&events), Some(JsonPeerEvent::NewPeer(id)));
        assert_eq!(second.signal(first.id, "hello".into()), Ok(true));
        drop(second);
        let _elsewhere = rooms.join("b", BOB).unwrap();
        assert_eq!(next(&events), Some(JsonPeerEvent::Signal { sender: id, data: "hello".into() }));
        assert_eq!(next(&events), Some(JsonPeerEvent::PeerLeft(id)));
        assert_eq!(next(&events), None);
    }

    #[test]
    fn a_full_room_and_a_full_server_refuse_peers() {
        let rooms = rooms(1, 2);
        let members = [rooms.join("a", ADA).unwrap(), rooms.join("b", ADA).unwrap()];
        assert_eq!(rooms.join("a", BOB).err(), Some(Refusal::RoomFull));
        assert_eq!(rooms.join("c", BOB).err(), Some(Refusal::TooManyRooms));
        drop(members);
        assert!(rooms.join("c", BOB).is_ok());
    }

    #[test]
    fn an_address_leaves_as_many_seats_free_as_it_takes() {
        let rooms = rooms(64, 1);
        let join = |network| std::iter::from_fn(|| rooms.join("a", network).ok()).collect::<Vec<_>>();
        let (ada, bob) = (join(ADA), join(BOB));
        assert_eq!((ada.len(), bob.len()), (32, 16));
        assert_eq!(rooms.join("a", ADA).err(), Some(Refusal::RoomFullForAddress));
    }

    #[test]
    fn signals_that_a_member_does_not_read_are_lost_and_its_seat_is_not() {
        let rooms = rooms(4, 1);
        let (slow, unread) = rooms.join("a", ADA).unwrap();
        let (sender, events) = rooms.join("a", BOB).unwrap();
        for number in 0..QUEUE_SIGNALS_MAX {
            assert_eq!(sender.signal(slow.id, number.into()), Ok(true));
        }
        assert_eq!(sender.signal(slow.id, 0.into()), Ok(false));
        assert_eq!((rooms.count(), next(&events)), ((1, 2), None));
        while next(&unread).is_some() {}
        assert_eq!(sender.signal(slow.id, 0.into()), Ok(true));
    }

    #[test]
    fn a_signal_that_grows_too_large_is_refused() {
        let rooms = Rooms::new(Limits { signal_bytes: 400, ..Limits::default() });
        let (member, _) = rooms.join("a", ADA).unwrap();
        let numbers = serde_json::from_str(&format!("[{}1e9]", "1e9,".repeat(90))).unwrap();
        assert_eq!(member.signal(member.id, numbers), Err(Refusal::SignalTooLarge));
    }
}
