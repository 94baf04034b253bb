//! Keeps a connection to a server or a relay alive. Links and [topics](super::topic) both use this.

use super::{Command, Input};
use crate::{
    link::{
        LinkError, Rendezvous, ServerKind,
        meet::{
            Request, Server, ServerId,
            nostr::relays::{RelayOutput, Relays},
        },
        net::websocket::{self, Message, Progress, Queue},
        timing::{Clock, SERVER_PING_TIMEOUT},
    },
    raft::Moment,
};
use std::collections::VecDeque;

/// One server, and where the commands for its socket go.
pub struct Client<'a> {
    pub id: ServerId,
    pub server: &'a mut Server,
    pub commands: &'a mut VecDeque<Command>,
}

impl Client<'_> {
    /// Connects if that is due. `room` returns the path at a signaling server.
    pub fn connect(&mut self, clock: &mut Clock, is_needed: bool, room: impl FnOnce() -> String) {
        if self.server.connects(clock, is_needed) {
            let Server { plane, ref url, kind, .. } = *self.server;
            let path = if kind == ServerKind::Nostr { String::new() } else { room() };
            tracing::debug!(?plane, "server {}: connecting to {url}", self.id);
            self.commands.push_back(Command::Connect { server: self.id, plane, url: url.clone(), path });
        }
    }

    /// Asks for a sign of life now and then. Returns an error if the server has taken too long.
    pub fn watch(&mut self, clock: &mut Clock, idle_relays: Option<&mut Relays>) -> Result<(), LinkError> {
        if self.server.pings(clock) {
            let ping = self.server.ping(clock.now + SERVER_PING_TIMEOUT);
            if let (None, ServerKind::Nostr, Some(relays)) = (&ping, self.server.kind, idle_relays) {
                relays.check_idle(clock.now);
                clock.wake_at(clock.now);
            }
            let keep_alive = self.server.own.map(|_| text(&Request::KeepAlive));
            self.commands.extend(ping.into_iter().chain(keep_alive).map(|message| Command::Write(self.id, message)));
        }
        self.server.timeout(clock).map_or(Ok(()), Err)
    }

    pub fn carry_out(&mut self, now: Moment, output: RelayOutput) {
        match output {
            RelayOutput::Send { text, timeout } => {
                self.server.expect_answer(now + timeout);
                self.commands.push_back(Command::Write(self.id, Message::Text(text)));
            }
            RelayOutput::Usable => self.server.status = Rendezvous::Connected,
            RelayOutput::Refused { reason, is_final } => {
                tracing::debug!("server {} refuses signals: {reason}", self.id);
                self.server.status = Rendezvous::Lost(LinkError::Refused { url: self.server.url.clone(), reason });
                if is_final {
                    self.server.leave();
                    self.commands.push_back(Command::Disconnect(self.id));
                }
            }
        }
    }
}

/// Runs the socket that [`Command::Connect`] asks for.
pub async fn run_socket(id: ServerId, url: String, path: String, queue: Queue, handle: impl Fn(Input)) {
    let report = |progress| match progress {
        Progress::Received(message) => handle(Input::ServerMessage(id, message)),
        Progress::Reached => handle(Input::ServerReached(id)),
        Progress::Opened => handle(Input::ServerOpened(id)),
    };
    let Err(error) = websocket::run(&url, &path, queue, report).await;
    handle(Input::ServerLost(id, error));
}

pub fn text(request: &Request) -> Message {
    Message::Text(serde_json::to_string(request).expect("ids and JSON values have a text form"))
}
