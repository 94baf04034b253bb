//! Carries the letters about a code through signaling servers and Nostr relays. Neither has to know about codes.

use super::{
    Code, LobbyError, Place,
    exchange::{Guest, Keeper, LIFETIME_SECONDS, Letter, Ticket, unix_time},
    place::Role,
    task::{Reporter, unless},
};
use crate::{
    link::{
        LinkError,
        budget::Budget,
        meet::{Event, Request, nostr::event::Events},
        net::websocket::{self, Message, Outbox, Progress, printable},
        timing::{NOSTR_PING_INTERVAL, NOSTR_RECONNECT},
    },
    mutex::lock,
    raft::Moment,
    wire::{Invitation, Secret, nostr_relay},
};
use futures_timer::Delay;
use matchbox_socket::PeerId;
use serde_json::{Value, json};
use std::{io::ErrorKind, sync::Mutex, time::Duration};
use web_time::Instant;

/// A guest looks at its outcome this often. It counts in these steps, so that a busy page doesn't give up early.
const STEP: Duration = Duration::from_millis(20);
const PATIENCE_STEPS: u32 = 750;
/// How long a guest waits after a refusal, in case another room has the same place.
const GRACE_STEPS: u32 = 40;
/// Relays don't say when a keeper arrives.
const KNOCK_INTERVAL: Duration = Duration::from_secs(4);
/// The strictest relays allow eight events a minute. Half of them are for each round of the exchange.
const NOSTR_LETTERS: Budget = Budget::new(4, Duration::from_secs(60));
const SERVER_LETTERS: Budget = Budget::new(100, Duration::from_secs(10));

struct Mailbox<'a> {
    topic: Secret,
    events: Events,
    is_guest: bool,
    answer: &'a (dyn Fn(PeerId, Letter) -> Option<Letter> + Sync),
    /// Whether any server has worked, or else the last error.
    reached: Mutex<Option<Result<(), LinkError>>>,
}

/// Asks for a code's invitation.
pub async fn ask(code: Code, place: Place) -> Result<Invitation, LobbyError> {
    let (servers, guest) = (place.open(&code.topic(), Role::Searches).await?, Mutex::new(Guest::new(code)));
    let answer = |_, letter| lock(&guest).answer(letter);
    let mailbox = Mailbox::new(code, true, &answer);
    let end = async {
        let mut left = PATIENCE_STEPS;
        while left > 0 {
            Delay::new(STEP).await;
            left =
                lock(&guest).outcome.as_ref().map_or(left, |it| if it.is_ok() { 1 } else { left.min(GRACE_STEPS) }) - 1;
        }
    };
    unless(end, servers.visit_each(async |address| mailbox.attend(&address).await)).await;
    let failure = match (lock(&mailbox.reached).take(), servers.named.first()) {
        (Some(Err(error)), Some(_)) => error.into(),
        (None, Some(url)) => LinkError::Unreachable { url: url.clone(), kind: ErrorKind::TimedOut }.into(),
        _ => LobbyError::UnknownCode,
    };
    lock(&guest).outcome.take().unwrap_or(Err(failure))
}

/// Answers until some time after the code has expired. Reports its ticket after each wrong guess.
pub async fn answer_guests(keeper: Keeper, place: Place, to: &Reporter<Ticket>) -> Result<(), LobbyError> {
    let (Ticket { code, expiry, .. }, keeper) = (keeper.ticket, Mutex::new(keeper));
    let answer = |guest, letter| {
        let mut keeper = lock(&keeper);
        let (before, answer) = (keeper.ticket, keeper.answer(unix_time(), guest, letter));
        if keeper.ticket != before {
            to.report(Ok(keeper.ticket));
        }
        answer
    };
    let (servers, mailbox) = (place.open(&code.topic(), Role::Serves).await?, Mailbox::new(code, false, &answer));
    let seconds = expiry.saturating_sub(unix_time()).min(2 * LIFETIME_SECONDS) + LIFETIME_SECONDS;
    unless(Delay::new(Duration::from_secs(seconds)), servers.visit_each(async |it| mailbox.attend(&it).await)).await;
    Ok(())
}

impl<'a> Mailbox<'a> {
    fn new(code: Code, is_guest: bool, answer: &'a (dyn Fn(PeerId, Letter) -> Option<Letter> + Sync)) -> Self {
        let topic = code.topic();
        Self { events: Events::new(&topic, &Secret::random()), topic, is_guest, answer, reached: Mutex::default() }
    }

    /// Stays connected to a server.
    async fn attend(&self, address: &str) {
        let (relay, start) = (nostr_relay(address), Instant::now());
        let budgets = Mutex::new([if relay.is_some() { NOSTR_LETTERS } else { SERVER_LETTERS }; 2]);
        let path = relay.map_or_else(|| format!("/code-{}", blake3::hash(self.topic.bytes())), |_| String::new());
        for failures in 0.. {
            let (outbox, queue) = Outbox::new();
            let send = |(to, letter): (Option<PeerId>, Letter)| {
                let round = usize::from(matches!(letter, Letter::Knock | Letter::Offer(..)));
                let text = || match relay {
                    Some(_) => self.events.publish(unix_time(), &(to, letter)),
                    None => Some(json!(Request::Signal { receiver: to?, data: json!(letter) }).to_string()),
                };
                if let Some(text) = lock(&budgets)[round].take(Moment::ZERO + start.elapsed(), 1).then(text).flatten() {
                    outbox.send(Message::Text(text));
                }
            };
            let socket = websocket::run(relay.unwrap_or(address), &path, queue, |progress| match (progress, relay) {
                (Progress::Opened, Some(_)) => outbox.send(Message::Text(self.events.subscription(0))),
                (Progress::Received(Message::Text(text)), Some(url)) => {
                    self.read_event(url, &text).into_iter().for_each(send)
                }
                (Progress::Received(Message::Text(text)), None) => self.read_signal(&text).into_iter().for_each(send),
                _ => {}
            });
            let repeat = async {
                loop {
                    Delay::new(if self.is_guest { KNOCK_INTERVAL } else { NOSTR_PING_INTERVAL }).await;
                    if self.is_guest { send((None, Letter::Knock)) } else { outbox.send(Message::Ping) }
                }
            };
            if let Some(Err(error)) = unless(repeat, socket).await {
                self.note(Err(error));
            }
            Delay::new(NOSTR_RECONNECT[0].after(failures)).await;
        }
    }

    /// Returns the answer to a signaling server's message, and its receiver.
    fn read_signal(&self, text: &str) -> Option<(Option<PeerId>, Letter)> {
        let event = serde_json::from_str(text).ok()?;
        self.note(Ok(()));
        let (from, letter) = match event {
            // Only the one who was there first hears of the other.
            Event::NewPeer(peer) if self.is_guest => return Some((Some(peer), Letter::Knock)),
            Event::NewPeer(peer) => (peer, Letter::Knock),
            Event::Signal { sender, data } => (sender, serde_json::from_slice(data.to_string().as_bytes()).ok()?),
            _ => return None,
        };
        Some((Some(from), (self.answer)(from, letter)?))
    }

    /// Does the same for a relay's message. Without a receiver, the answer is for everybody.
    fn read_event(&self, url: &str, text: &str) -> Option<(Option<PeerId>, Letter)> {
        let message: Value = serde_json::from_str(text).ok()?;
        match (message[0].as_str()?, message[2].as_bool()) {
            ("EOSE", _) => self.is_guest.then_some((None, Letter::Knock)),
            ("OK", Some(false)) | ("CLOSED", _) => {
                let reason = printable(message.as_array()?.last()?.as_str()?);
                self.note(Err(LinkError::Refused { url: url.into(), reason }));
                None
            }
            ("OK" | "EVENT", _) => {
                self.note(Ok(()));
                let event = self.events.open::<(Option<PeerId>, Letter)>(&message[2])?;
                let (_, letter) = Some(event.envelope).filter(|(to, _)| to.is_none_or(|to| to == self.events.own))?;
                Some((Some(event.from), (self.answer)(event.from, letter)?))
            }
            _ => None,
        }
    }

    fn note(&self, result: Result<(), LinkError>) {
        let mut reached = lock(&self.reached);
        let result = result.inspect_err(|error| tracing::debug!("a code can't use a server: {error}"));
        *reached = reached.take().filter(Result::is_ok).or(Some(result));
    }
}
