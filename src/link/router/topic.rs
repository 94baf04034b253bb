//! Lets programs that share no room yet exchange a few messages, at signaling servers and Nostr relays.

use super::{
    Command, Input,
    client::{Client, run_socket, text},
};
use crate::{
    link::{
        LinkError, Plane, Rendezvous, ServerKind,
        meet::{
            Event, Request, Server, ServerId,
            nostr::{
                event::Events,
                relays::{Received, Relays},
            },
        },
        net::websocket::{Message, Outbox},
        timing::Clock,
    },
    raft::{Dice, Moment},
    wire::{Secret, nostr_relay, random_bytes},
};
use futures::{FutureExt, StreamExt, channel::mpsc, future::abortable, select_biased, stream::FuturesUnordered};
use futures_timer::Delay;
use matchbox_socket::PeerId;
use serde_json::Value;
use std::collections::{BTreeMap, VecDeque};
use web_time::Instant;

/// The number of events that are remembered, because each arrives through several relays.
const SEEN_MAX: usize = 256;

pub enum Heard {
    /// Somebody has come to a signaling server. Only those who were there first hear that.
    Arrival(ServerId, PeerId),
    Signal(ServerId, PeerId, Value),
    /// Events reach others from now on, and the earlier ones may not have.
    RelaysReady,
    Event(PeerId, Value),
}

pub struct Topic {
    pub relays: Relays,
    /// The path at signaling servers.
    path: String,
    servers: BTreeMap<ServerId, Server>,
    last_id: ServerId,
    dice: Dice,
    seen: VecDeque<blake3::Hash>,
    commands: VecDeque<Command>,
}

impl Topic {
    pub fn new(secret: &Secret, path: String) -> Self {
        Self {
            relays: Relays::new(Events::new(secret, &Secret::random())),
            path,
            servers: BTreeMap::new(),
            last_id: 0,
            dice: Dice::new(u64::from_le_bytes(random_bytes())),
            seen: VecDeque::new(),
            commands: VecDeque::new(),
        }
    }

    /// Replaces the addresses, which are written as in an invitation.
    pub fn set_addresses(&mut self, addresses: &[String]) {
        let wanted = addresses.iter().map(|address| match nostr_relay(address) {
            Some(url) => (url, ServerKind::Nostr),
            None => (address.as_str(), ServerKind::Signaling),
        });
        let dropped = self.servers.extract_if(.., |_, server| wanted.clone().all(|(url, _)| url != server.url));
        self.commands.extend(dropped.map(|(id, _)| Command::Disconnect(id)));
        for (url, kind) in wanted {
            if self.servers().all(|server| server.url != url) {
                self.last_id += 1;
                self.servers.insert(self.last_id, Server::new(Plane::Consensus, url.to_owned(), kind));
            }
        }
    }

    pub fn servers(&self) -> impl Iterator<Item = &Server> {
        self.servers.values()
    }

    pub fn signal(&mut self, server: ServerId, receiver: PeerId, data: Value) {
        self.commands.push_back(Command::Write(server, text(&Request::Signal { receiver, data })));
    }

    /// Calls `step` for everything that is heard, and at the times that it asks for, until it returns something.
    pub async fn run<T>(mut self, mut step: impl FnMut(&mut Self, &mut Clock, Option<Heard>) -> Option<T>) -> T {
        let start = Instant::now();
        let (sender, mut inputs) = mpsc::unbounded();
        let mut outboxes = BTreeMap::new();
        let mut sockets = FuturesUnordered::new();
        let mut input = None;
        loop {
            let mut clock = Clock::new(Moment::ZERO + start.elapsed());
            let heard = input.take().and_then(|input| self.handle(clock.now, input));
            if let Some(result) = step(&mut self, &mut clock, heard) {
                return result;
            }
            self.review(&mut clock);
            for command in self.commands.drain(..) {
                match command {
                    Command::Connect { server, url, path, .. } => {
                        let (outbox, queue) = Outbox::new();
                        let sender = sender.clone();
                        let (socket, handle) = abortable(run_socket(server, url, path, queue, move |input| {
                            _ = sender.unbounded_send(input)
                        }));
                        sockets.push(socket);
                        outboxes.insert(server, (outbox, handle));
                    }
                    Command::Write(server, message) if let Some((outbox, _)) = outboxes.get(&server) => {
                        outbox.send(message)
                    }
                    Command::Disconnect(server) if let Some((_, handle)) = outboxes.remove(&server) => handle.abort(),
                    _ => {}
                }
            }
            // The sockets are read only once all inputs are handled, so those can't pile up.
            select_biased! {
            next = inputs.next() => input = next,
            _ = sockets.select_next_some() => {}
            () = Delay::new(clock.next - clock.now).fuse() => {}
            }
        }
    }

    fn review(&mut self, clock: &mut Clock) {
        self.relays.tick(clock.now);
        for (id, output) in self.relays.outputs.drain(..) {
            if let Some(server) = self.servers.get_mut(&id) {
                Client { id, server, commands: &mut self.commands }.carry_out(clock.now, output);
            }
        }
        let mut lost = Vec::new();
        for (&id, server) in &mut self.servers {
            let mut client = Client { id, server, commands: &mut self.commands };
            client.connect(clock, true, || self.path.clone());
            lost.extend(client.watch(clock, Some(&mut self.relays)).err().map(|error| (id, error)));
        }
        for (id, error) in lost {
            self.lose(clock.now, id, error);
            clock.wake_at(clock.now);
        }
        clock.wake_at(self.relays.deadline());
    }

    fn lose(&mut self, now: Moment, id: ServerId, error: LinkError) {
        if let Some(server) = self.servers.get_mut(&id) {
            server.lose(now, error, &mut self.dice);
        }
        self.relays.lose(now, id);
        self.commands.push_back(Command::Disconnect(id));
    }

    fn handle(&mut self, now: Moment, input: Input) -> Option<Heard> {
        match input {
            Input::ServerOpened(id) => {
                let server = self.servers.get_mut(&id)?;
                if server.hear(now) && server.kind == ServerKind::Nostr {
                    self.relays.add(now, id);
                }
            }
            Input::ServerLost(id, error) => self.lose(now, id, error),
            Input::ServerMessage(id, message) => return self.receive(now, id, message),
            _ => {}
        }
        None
    }

    fn receive(&mut self, now: Moment, id: ServerId, message: Message) -> Option<Heard> {
        let server = self.servers.get_mut(&id)?;
        let Message::Text(text) = server.hear(now).then_some(message)? else { return None };
        if server.kind == ServerKind::Nostr {
            return self.receive_from_relay(now, id, &text);
        }
        match serde_json::from_str(&text).ok()? {
            Event::IdAssigned(own) => {
                server.own = Some(own);
                server.status = Rendezvous::Connected;
                None
            }
            Event::NewPeer(peer) => Some(Heard::Arrival(id, peer)),
            Event::Signal { sender, data } => Some(Heard::Signal(id, sender, data)),
            _ => None,
        }
    }

    fn receive_from_relay(&mut self, now: Moment, id: ServerId, text: &str) -> Option<Heard> {
        let Received::Event(event) = self.relays.receive::<Value>(now, id, text)? else {
            return Some(Heard::RelaysReady);
        };
        let hash = blake3::hash(format!("{} {} {}", event.from, event.created_at, event.envelope).as_bytes());
        if self.seen.contains(&hash) {
            return None;
        }
        self.seen.push_front(hash);
        self.seen.truncate(SEEN_MAX);
        Some(Heard::Event(event.from, event.envelope))
    }
}
