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
        meet::{
            Event, Request,
            nostr::{
                event::Events,
                relay::{PAUSE_MIN, Verdict},
            },
        },
        net::websocket::{self, Message, Outbox, Progress, printable},
        timing::{NOSTR_PING_INTERVAL, NOSTR_RECONNECT, SERVER_TIMEOUT},
    },
    mutex::lock,
    raft::Moment,
    wire::{Invitation, Secret, is_local_address, nostr_relay},
};
use futures::{StreamExt, channel::mpsc};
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

/// What a server's message calls for.
enum Heard {
    /// A keeper may be there. Relays don't say who.
    Keeper(Option<PeerId>),
    Letter(PeerId, Letter),
    Refusal(String),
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

    /// Stays connected to a server, unless that wants to be left alone.
    async fn attend(&self, address: &str) {
        let budget = if nostr_relay(address).is_some() { NOSTR_LETTERS } else { SERVER_LETTERS };
        let (budgets, start) = (Mutex::new([budget; 2]), Instant::now());
        for failures in 0.. {
            let error = self.converse(address, &budgets, start).await;
            // A guest returns the error. On a local network, players' servers come and go.
            if failures == 0 && !self.is_guest && !is_local_address(address) {
                tracing::warn!("the room's code doesn't work at one of its servers: {error}");
            }
            self.note(Err(error.clone()));
            match (error, nostr_relay(address)) {
                (LinkError::Refused { reason, .. }, Some(_)) if Verdict::of(&reason) == Verdict::Leave => return,
                (LinkError::Refused { .. }, Some(_)) => Delay::new(PAUSE_MIN).await,
                _ => Delay::new(NOSTR_RECONNECT[0].after(failures)).await,
            }
        }
    }

    /// Uses one connection, and returns why it has ended. Each round of the exchange has a budget.
    async fn converse(&self, address: &str, budgets: &Mutex<[Budget; 2]>, start: Instant) -> LinkError {
        let (relay, now) = (nostr_relay(address), || Moment::ZERO + start.elapsed());
        let path = relay.map_or_else(|| format!("/code-{}", blake3::hash(self.topic.bytes())), |_| String::new());
        let (url, is_open, may_knock) = (relay.unwrap_or(address), Mutex::new(false), Mutex::new(self.is_guest));
        let ((outbox, queue), (end, mut ends)) = (Outbox::new(), mpsc::unbounded());
        let send = |round: usize, to: Option<PeerId>, letter: Letter| {
            let text = || match relay {
                Some(_) => self.events.publish(unix_time(), &(to, letter)),
                None => Some(json!(Request::Signal { receiver: to?, data: json!(letter) }).to_string()),
            };
            if let Some(text) = lock(budgets)[round].take(now(), 1).then(text).flatten() {
                outbox.send(Message::Text(text));
            }
        };
        let read = |text: &str| match if relay.is_some() { self.read_event(text) } else { self.read_signal(text) } {
            Some(Heard::Keeper(keeper)) => send(0, keeper, Letter::Knock),
            Some(Heard::Letter(from, letter)) => {
                let round = usize::from(letter != Letter::Knock);
                // A keeper's answers take time to compute.
                let may_answer = self.is_guest || lock(budgets)[round].available_at(1) <= now();
                if may_answer && let Some(answer) = (self.answer)(from, letter) {
                    send(round, Some(from), answer);
                }
            }
            // A guest stays for the answer to an earlier knock.
            Some(Heard::Refusal(reason)) if self.is_guest && Verdict::of(&reason) != Verdict::Leave => {
                *lock(&may_knock) = false;
                self.note(Err(LinkError::Refused { url: url.into(), reason }));
            }
            Some(Heard::Refusal(reason)) => _ = end.unbounded_send(LinkError::Refused { url: url.into(), reason }),
            None => {}
        };
        let socket = websocket::run(url, &path, queue, |progress| {
            *lock(&is_open) = true;
            match progress {
                Progress::Opened if relay.is_some() => outbox.send(Message::Text(self.events.subscription(0))),
                Progress::Received(Message::Text(text)) => read(&text),
                _ => {}
            }
        });
        let repeat = async {
            let mut pause = if self.is_guest { KNOCK_INTERVAL } else { SERVER_TIMEOUT };
            loop {
                match unless(Delay::new(pause), ends.next()).await.flatten() {
                    Some(error) => return error,
                    None if *lock(&may_knock) => send(0, None, Letter::Knock),
                    None if *lock(&is_open) => {
                        outbox.send(Message::Ping);
                        pause = NOSTR_PING_INTERVAL;
                    }
                    None => return LinkError::Unreachable { url: url.into(), kind: ErrorKind::TimedOut },
                }
            }
        };
        let run = async {
            _ = end.unbounded_send(socket.await.err().unwrap_or(LinkError::Gone { url: url.into() }));
            std::future::pending::<()>().await;
        };
        unless(run, repeat).await.expect("only `repeat` ends")
    }

    fn read_signal(&self, text: &str) -> Option<Heard> {
        let event = serde_json::from_str(text).ok()?;
        self.note(Ok(()));
        match event {
            // Only the one who was there first hears of the other.
            Event::NewPeer(peer) if self.is_guest => Some(Heard::Keeper(Some(peer))),
            Event::NewPeer(peer) => Some(Heard::Letter(peer, Letter::Knock)),
            Event::Signal { sender, data } => Some(Heard::Letter(sender, serde_json::from_value(data).ok()?)),
            _ => None,
        }
    }

    fn read_event(&self, text: &str) -> Option<Heard> {
        let message: Value = serde_json::from_str(text).ok()?;
        match (message[0].as_str()?, message[2].as_bool()) {
            ("EOSE", _) => self.is_guest.then_some(Heard::Keeper(None)),
            ("OK", Some(false)) | ("CLOSED", _) => {
                let reason = printable(message.as_array()?.last()?.as_str()?);
                (Verdict::of(&reason) != Verdict::CarryOn).then_some(Heard::Refusal(reason))
            }
            ("OK" | "EVENT", _) => {
                self.note(Ok(()));
                let event = self.events.open::<(Option<PeerId>, Letter)>(&message[2])?;
                let (_, letter) = Some(event.envelope).filter(|(to, _)| to.is_none_or(|to| to == self.events.own))?;
                Some(Heard::Letter(event.from, letter))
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
