//! The state of one plane's connection to a server.

use crate::{
    link::{
        LinkError, Plane, Rendezvous, ServerKind, ServerReport,
        net::websocket::{Message, printable},
        services::Services,
        timing::*,
    },
    raft::{Dice, Moment},
};
use matchbox_socket::PeerId;
use std::{io::ErrorKind, time::Duration};

pub struct Server {
    pub plane: Plane,
    pub url: String,
    pub kind: ServerKind,
    /// Whether peers can be met there.
    pub status: Rendezvous,
    /// The server's id for this node and what it offers, while connected.
    pub own: Option<PeerId>,
    pub services: Option<Services>,
    pub was_reached: bool,
    socket: Socket,
    failures: u32,
}

enum Socket {
    /// Until the first time if the server is needed, and until the second one otherwise.
    Waiting([Moment; 2]),
    Connecting {
        since: Moment,
    },
    Open {
        since: Moment,
        pinged_at: Moment,
        answer_by: Moment,
        is_overdue: bool,
    },
}

impl Server {
    pub fn new(plane: Plane, url: String, kind: ServerKind) -> Self {
        let (status, socket) = (Rendezvous::Connecting, Socket::Waiting([Moment::ZERO; 2]));
        Self { plane, url, kind, status, own: None, services: None, was_reached: false, socket, failures: 0 }
    }

    /// Returns whether to connect now.
    pub fn connects(&mut self, clock: &mut Clock, is_needed: bool) -> bool {
        let is_due = matches!(self.socket, Socket::Waiting(until) if clock.is_due(until[usize::from(!is_needed)]));
        if is_due {
            self.socket = Socket::Connecting { since: clock.now };
        }
        is_due
    }

    /// Returns whether to ping now, which also makes the proxies before the server keep the connection.
    pub fn pings(&mut self, clock: &mut Clock) -> bool {
        let interval = if self.kind == ServerKind::Nostr { NOSTR_PING_INTERVAL } else { SERVER_TIMEOUT };
        let Socket::Open { pinged_at, .. } = &mut self.socket else { return false };
        let is_due = clock.now >= *pinged_at + interval;
        *pinged_at = if is_due { clock.now } else { *pinged_at };
        clock.wake_at(*pinged_at + interval);
        is_due
    }

    /// Returns an error if the server has taken too long.
    pub fn timeout(&mut self, clock: &mut Clock) -> Option<LinkError> {
        match &mut self.socket {
            Socket::Connecting { since } if clock.is_due(*since + SERVER_TIMEOUT) => {
                Some(LinkError::Unreachable { url: self.url.clone(), kind: ErrorKind::TimedOut })
            }
            Socket::Open { answer_by, is_overdue, .. } if clock.is_due(*answer_by) => {
                *answer_by = clock.now + LAST_CHANCE;
                clock.wake_at(*answer_by);
                std::mem::replace(is_overdue, true).then(|| LinkError::Gone { url: self.url.clone() })
            }
            _ => None,
        }
    }

    /// Records a sign of life. Returns `false` if it comes from a socket that was given up.
    pub fn hear(&mut self, now: Moment) -> bool {
        let (since, pinged_at) = match self.socket {
            Socket::Waiting(_) => return false,
            Socket::Connecting { .. } => (now, now),
            Socket::Open { since, pinged_at, .. } => (since, pinged_at),
        };
        self.socket = Socket::Open { since, pinged_at, answer_by: Moment::NEVER, is_overdue: false };
        true
    }

    /// Gives the connection up unless the server sends something by then.
    pub fn expect_answer(&mut self, by: Moment) {
        if let Socket::Open { answer_by, .. } = &mut self.socket {
            *answer_by = by.min(*answer_by);
        }
    }

    /// Returns a message that the server has to answer by then. A page can ask only this crate's servers.
    pub fn ping(&mut self, by: Moment) -> Option<Message> {
        let plain =
            (cfg!(not(target_arch = "wasm32")) && matches!(self.socket, Socket::Open { .. })).then_some(Message::Ping);
        self.services.as_ref().map(|_| Message::Binary(Vec::new())).or(plain).inspect(|_| self.expect_answer(by))
    }

    /// Plans the next connection. The delay is random, so that peers don't all reconnect at the same time.
    pub fn lose(&mut self, now: Moment, error: LinkError, dice: &mut Dice) {
        // A socket that was given up may still report its end.
        if matches!(self.socket, Socket::Waiting(_)) {
            return;
        }
        let ([soon, late], stable_after) =
            if self.kind == ServerKind::Nostr { (NOSTR_RECONNECT, MEMORY) } else { (RECONNECT, SETTLED_AFTER) };
        let lasted = if let Socket::Open { since, .. } = self.socket { Some(now - since) } else { None };
        let has_worked = lasted >= Some(stable_after) && !matches!(error, LinkError::Full { .. });
        self.failures = if has_worked { 0 } else { self.failures + 1 };
        // A server that ends connections early gets the long delay in any case.
        let delays =
            [if lasted.is_some() { late } else { soon }, late].map(|it| it.after(self.failures.saturating_sub(1)));
        self.socket = Socket::Waiting(delays.map(|delay: Duration| now + dice.between(delay / 2, delay)));
        (self.status, self.own, self.services) = (Rendezvous::Lost(error), None, None);
    }

    /// Never connects again.
    pub fn leave(&mut self) {
        self.socket = Socket::Waiting([Moment::NEVER; 2]);
    }

    pub fn is_lost(&self) -> bool {
        matches!(self.status, Rendezvous::Lost(_))
    }

    pub fn relays(&self) -> bool {
        self.services.as_ref().is_some_and(|services| services.relays)
    }

    pub fn report(&self) -> ServerReport {
        let relay_limit = self.services.as_ref().and_then(|services| services.relay_limit.as_deref()).map(printable);
        let (url, kind, state) = (self.url.clone(), self.kind, self.status.clone());
        ServerReport { url, kind, state, relays: self.relays(), relay_limit }
    }
}
