//! The clients: each has at most one open operation, at one of the peers, and starts the next soon after the reply. The
//! history records all calls and replies in chronological order.

use crate::{
    faults::Dice,
    party::Party,
    peer::{Reply, Request},
    register::{Action, Operation, Register},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

/// The number of clients per peer.
const CLIENTS: usize = 4;
/// The number of registers in use at the same time.
const KEYS: u64 = 4;
/// After this many operations, the clients switch to other registers, so that no register's history is too long to
/// check.
const EPOCH: u64 = 500;
/// The longest pause between a client's operations.
const PAUSE_MAX_MS: u64 = 80;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// A client starts an operation. Recorded before the peer receives it.
    Call { client: usize, operation: Operation },
    /// A client receives the reply. Recorded after the peer sent it.
    Reply { number: u64, reply: Reply },
}

impl Event {
    /// Returns a call's operation, or `None` for replies.
    pub fn call(&self) -> Option<Operation> {
        match self {
            Self::Call { operation, .. } => Some(*operation),
            Self::Reply { .. } => None,
        }
    }
}

struct Client {
    /// A client whose operation stays unanswered gets a new id.
    id: usize,
    peer: usize,
    open: Option<u64>,
    due: Instant,
}

pub struct Clients {
    clients: Vec<Client>,
    dice: Dice,
    operations: BTreeMap<u64, Operation>,
    /// The latest known value of each register.
    values: BTreeMap<u64, u64>,
    next_id: usize,
    pub history: Vec<Event>,
}

impl Clients {
    pub fn new(peers: usize, seed: u64) -> Self {
        let client = |id| Client { id, peer: id % peers, open: None, due: Instant::now() };
        Self {
            clients: (0..peers * CLIENTS).map(client).collect(),
            dice: Dice::new(seed),
            operations: BTreeMap::new(),
            values: BTreeMap::new(),
            next_id: peers * CLIENTS,
            history: Vec::new(),
        }
    }

    /// Starts an operation for every client that is due, unless its peer is killed or suspended. Returns when the next
    /// client is due.
    pub fn start_due(&mut self, party: &mut Party) -> Instant {
        let now = Instant::now();
        self.start_if(party, |client, party| client.due <= now && party.seats[client.peer].is_running());
        let idle = self.clients.iter().filter(|client| client.open.is_none() && client.due > now);
        idle.map(|client| client.due).min().unwrap_or(now + Duration::from_millis(PAUSE_MAX_MS))
    }

    /// Starts an operation for every idle client of a suspended peer. When the peer resumes, it handles these
    /// operations first, although the other peers may have moved on.
    pub fn start_at(&mut self, peer: usize, party: &mut Party) {
        self.start_if(party, |client, _| client.peer == peer);
    }

    fn start_if(&mut self, party: &mut Party, condition: impl Fn(&Client, &Party) -> bool) {
        for index in 0..self.clients.len() {
            let client = &self.clients[index];
            if client.open.is_none() && condition(client, party) {
                let (id, peer) = (client.id, client.peer);
                let operation = self.choose();
                self.operations.insert(operation.number, operation);
                self.clients[index].open = Some(operation.number);
                self.history.push(Event::Call { client: id, operation });
                party.send(peer, &Request::Run(operation));
            }
        }
    }

    fn choose(&mut self) -> Operation {
        let number = self.operations.len() as u64 + 1;
        let key = number / EPOCH * KEYS + self.dice.below(KEYS);
        let value = self.values.get(&key).copied().unwrap_or_default();
        // The operation's number is the written value, so every written value is unique.
        let action = match self.dice.below(5) {
            0 => Action::Write(number),
            1 => Action::Swap { from: value, to: number },
            2 => Action::ReadByCommand,
            _ => Action::Read,
        };
        Operation { number, key, action }
    }

    pub fn receive(&mut self, (number, reply): (u64, Reply)) {
        self.history.push(Event::Reply { number, reply });
        if let Reply::Value(previous) = reply {
            let Operation { key, action, .. } = self.operations[&number];
            let mut register = Register(previous);
            register.apply(action);
            self.values.insert(key, register.0);
        }
        let due = Instant::now() + Duration::from_millis(self.dice.below(PAUSE_MAX_MS));
        if let Some(client) = self.clients.iter_mut().find(|client| client.open == Some(number)) {
            (client.open, client.due) = (None, due);
            if reply == Reply::Unknown {
                client.id = self.next_id;
                self.next_id += 1;
            }
        }
    }

    /// Lets a killed peer's clients continue under new ids. Their open operations may still be answered later.
    pub fn abandon(&mut self, peer: usize) {
        for client in self.clients.iter_mut().filter(|client| client.peer == peer && client.open.is_some()) {
            (client.id, client.open) = (self.next_id, None);
            self.next_id += 1;
        }
    }

    /// Returns the number of clients with an open operation.
    pub fn waiting(&self) -> usize {
        self.clients.iter().filter(|client| client.open.is_some()).count()
    }

    /// Returns the number of operations started.
    pub fn started(&self) -> usize {
        self.operations.len()
    }

    /// Returns the number of operations answered.
    pub fn answered(&self) -> usize {
        let answered = |event: &Event| match event {
            Event::Reply { number, reply: Reply::Value(_) } => Some(*number),
            _ => None,
        };
        self.history.iter().filter_map(answered).collect::<BTreeSet<u64>>().len()
    }
}
