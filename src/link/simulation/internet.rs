//! Stands in for routers, WebRTC, and one server: a signaling server or a Nostr relay.

use crate::{
    link::{
        Lane, LinkError, LinkId, Plane,
        meet::{DtlsRole, ServerId, Step, samples},
        net::websocket::Message,
        router::{Command, Input},
    },
    raft::{Dice, Moment, NodeId},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};
use uuid::Uuid;

const HOP: Duration = Duration::from_millis(25);
/// When ICE gives up on a vanished peer, when the server does, and when a handshake is given up.
const ICE_TIMEOUT: Duration = Duration::from_secs(30);
const IDLE_TIMEOUT: Duration = Duration::from_secs(90);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(7);

/// What is between a machine and the internet.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    Public,
    Ordinary,
    Strict,
    Blocking,
}

type End = (NodeId, LinkId);

enum Event {
    Input(NodeId, Input),
    /// Arrives unless the socket has been closed or has lost its address.
    FromServer(Uuid, Message),
    SocketEnds(Uuid),
}

pub struct Internet {
    pub now: Moment,
    pub is_server_up: bool,
    pub has_relay: bool,
    /// How late the server is.
    pub lag: Duration,
    pub udp_loss_percent: u64,
    /// The other end of each WebRTC connection, once it is open.
    pub calls: BTreeMap<End, Option<End>>,
    /// The size of the frames that each end has sent.
    pub sent: BTreeMap<End, usize>,
    machines: BTreeMap<NodeId, (Kind, Vec<Input>)>,
    /// The server's clients, with their plane unless it is a Nostr relay.
    sockets: BTreeMap<Uuid, (Option<Plane>, Option<(NodeId, ServerId)>)>,
    clients: BTreeMap<(NodeId, ServerId), Uuid>,
    events: BTreeMap<Moment, Vec<Event>>,
    server_free_at: Moment,
    dice: Dice,
}

impl Internet {
    pub fn new(seed: u64) -> Self {
        let (now, lag, udp_loss_percent, calls, sent, machines, sockets, clients, events, server_free_at) =
            Default::default();
        let (is_server_up, has_relay, dice) = (true, true, Dice::new(seed));
        Self {
            now,
            is_server_up,
            has_relay,
            lag,
            udp_loss_percent,
            calls,
            sent,
            machines,
            sockets,
            clients,
            events,
            server_free_at,
            dice,
        }
    }

    pub fn add(&mut self, node: NodeId, kind: Kind) {
        self.machines.insert(node, (kind, Vec::new()));
    }

    pub fn remove(&mut self, node: NodeId, closes_sockets: bool) {
        self.cut(node, if closes_sockets { HOP } else { IDLE_TIMEOUT });
        self.machines.remove(&node);
    }

    /// Silences all of a machine's connections without closing them.
    pub fn change_address(&mut self, node: NodeId) {
        self.cut(node, IDLE_TIMEOUT);
    }

    pub fn kill_server(&mut self) {
        (self.is_server_up, self.sockets) = (false, BTreeMap::new());
        for (node, server) in std::mem::take(&mut self.clients).into_keys() {
            self.tell(HOP, node, Input::ServerLost(server, LinkError::Gone { url: String::new() }));
        }
    }

    /// Adds a client that knows the room's name, but not its key.
    pub fn add_stranger(&mut self) {
        self.accept(Some(Plane::Consensus), None);
    }

    pub fn allows_webrtc(&self, one: NodeId, other: NodeId) -> bool {
        let kinds = [one, other].map(|node| self.machines.get(&node).map_or(Kind::Blocking, |(kind, _)| *kind));
        !kinds.contains(&Kind::Blocking) && (kinds.contains(&Kind::Public) || !kinds.contains(&Kind::Strict))
    }

    pub fn inbox(&mut self, node: NodeId) -> &mut Vec<Input> {
        &mut self.machines.get_mut(&node).unwrap().1
    }

    pub fn advance(&mut self, time: Duration) {
        self.now = self.now + time;
        let due: Vec<_> = self.events.extract_if(..=self.now, |_, _| true).collect();
        for event in due.into_iter().flat_map(|(_, events)| events) {
            match event {
                Event::Input(node, input) => _ = self.machines.entry(node).and_modify(|(_, inbox)| inbox.push(input)),
                Event::FromServer(socket, message) => {
                    if let Some(&(_, Some((node, server)))) = self.sockets.get(&socket) {
                        self.inbox(node).push(Input::ServerMessage(server, message));
                    }
                }
                Event::SocketEnds(socket) => {
                    if let Some((plane @ Some(_), _)) = self.sockets.remove(&socket) {
                        self.broadcast(plane, &json!({ "PeerLeft": socket }));
                    }
                }
            }
        }
    }

    pub fn carry_out(&mut self, node: NodeId, command: Command) {
        match command {
            Command::Connect { server, url, .. } if !self.is_server_up => {
                self.tell(HOP * 2, node, Input::ServerLost(server, LinkError::Gone { url }));
            }
            Command::Connect { server, plane, path, .. } => {
                self.tell(HOP, node, Input::ServerOpened(server));
                self.accept((!path.is_empty()).then_some(plane), Some((node, server)));
            }
            Command::Write(server, message) => {
                if let Some(socket) = self.clients.get(&(node, server)) {
                    self.serve(*socket, message);
                }
            }
            Command::Disconnect(server) => self.disconnect((node, server), HOP),
            Command::Call { link, offer, .. } => {
                // A certificate names the end that has made it.
                let mut description = samples::description();
                description.fingerprint.0[..16].copy_from_slice([node.0, link.0].map(u64::to_le_bytes).as_flattened());
                let step = if offer.is_some() {
                    Step::Answer(description, DtlsRole::Active)
                } else {
                    Step::Offer(description)
                };
                self.calls.insert((node, link), None);
                self.tell(HOP, node, Input::Step(link, step));
            }
            Command::Step(link, Step::Answer(answer, _)) => {
                let number = |index: usize| u64::from_le_bytes(answer.fingerprint.0.as_chunks().0[index]);
                self.shake_hands((node, link), (NodeId(number(0)), LinkId(number(1))));
            }
            Command::Frame(link, lane, frame) => {
                let Some(&Some((peer, far))) = self.calls.get(&(node, link)) else { return };
                let is_lost = self.dice.roll() % 100 < self.udp_loss_percent;
                *self.sent.entry((node, link)).or_default() += frame.len();
                if !is_lost || lane == Lane::reliable(lane.plane()) {
                    self.tell(if is_lost { HOP * 40 } else { HOP }, peer, Input::Frame(far, lane, frame));
                }
            }
            Command::HangUp(link) => {
                if let Some(Some((peer, far))) = self.calls.remove(&(node, link)) {
                    self.tell(HOP * 80, peer, Input::Ended(far, "the peer disconnected".into()));
                }
            }
            Command::Step(..) | Command::Transport { .. } => unreachable!(),
        }
    }

    fn shake_hands(&mut self, caller: End, callee: End) {
        let are_waiting = [caller, callee].iter().all(|end| self.calls.contains_key(end));
        let succeeds = are_waiting && self.allows_webrtc(caller.0, callee.0) && self.udp_loss_percent < 100;
        for (end @ (node, link), other) in [(caller, callee), (callee, caller)] {
            if succeeds {
                self.calls.insert(end, Some(other));
                self.tell(HOP * 12, node, Input::Connected(link));
            } else {
                self.tell(HANDSHAKE_TIMEOUT, node, Input::Ended(link, "the handshake took too long".into()));
            }
        }
    }

    fn cut(&mut self, node: NodeId, noticed_after: Duration) {
        for client in self.clients.keys().copied().filter(|(owner, _)| *owner == node).collect::<Vec<_>>() {
            self.disconnect(client, noticed_after);
        }
        let broken = self.calls.extract_if(.., |end, other| end.0 == node || other.is_some_and(|it| it.0 == node));
        for ((node, link), _) in broken.collect::<Vec<_>>() {
            self.tell(ICE_TIMEOUT, node, Input::Ended(link, "ICE has failed".into()));
        }
    }

    fn disconnect(&mut self, client: (NodeId, ServerId), noticed_after: Duration) {
        if let Some(socket) = self.clients.remove(&client) {
            self.sockets.get_mut(&socket).unwrap().1 = None;
            self.events.entry(self.now + noticed_after).or_default().push(Event::SocketEnds(socket));
        }
    }

    fn accept(&mut self, plane: Option<Plane>, client: Option<(NodeId, ServerId)>) {
        let socket = Uuid::from_u128(self.dice.roll().into());
        if plane.is_some() {
            self.broadcast(plane, &json!({ "NewPeer": socket }));
            self.say(socket, &json!({ "Services": { "relays": self.has_relay } }));
            self.say(socket, &json!({ "IdAssigned": socket }));
        }
        self.sockets.insert(socket, (plane, client));
        self.clients.extend(client.zip(Some(socket)));
    }

    fn serve(&mut self, from: Uuid, message: Message) {
        let request: Value = match message {
            Message::Text(text) => serde_json::from_str(&text).unwrap(),
            Message::Binary(bytes) if !bytes.is_empty() => {
                let (to, packet) = bytes.split_first_chunk().unwrap();
                return self.write(Uuid::from_bytes(*to), Message::Binary([from.as_bytes(), packet].concat()));
            }
            ping => return self.write(from, ping),
        };
        match (request[0].as_str(), request["Signal"]["receiver"].as_str()) {
            (Some("REQ"), _) => self.say(from, &json!(["EOSE", request[1]])),
            (Some("EVENT"), _) => self.broadcast(None, &json!(["EVENT", "", request[1]])),
            (_, Some(to)) => self
                .say(to.parse().unwrap(), &json!({ "Signal": { "sender": from, "data": request["Signal"]["data"] } })),
            _ => {}
        }
    }

    fn broadcast(&mut self, plane: Option<Plane>, message: &Value) {
        let listeners =
            self.sockets.iter().filter(|(_, it)| it.0 == plane && it.1.is_some()).map(|(socket, _)| *socket);
        listeners.collect::<Vec<_>>().into_iter().for_each(|socket| self.say(socket, message));
    }

    fn say(&mut self, to: Uuid, message: &Value) {
        self.write(to, Message::Text(message.to_string()));
    }

    fn write(&mut self, to: Uuid, message: Message) {
        self.server_free_at = self.server_free_at.max(self.now + HOP * 2 + self.lag);
        self.events.entry(self.server_free_at).or_default().push(Event::FromServer(to, message));
    }

    fn tell(&mut self, delay: Duration, node: NodeId, input: Input) {
        self.events.entry(self.now + delay).or_default().push(Event::Input(node, input));
    }
}
