//! The connection to one server: a websocket that reconnects when it breaks.

use super::{
    backoff::backoff,
    websocket::{self, Message, Reader, Writer},
};
use crate::link::LinkError;
use futures::{
    FutureExt, SinkExt, StreamExt,
    channel::mpsc::{Sender, UnboundedReceiver, UnboundedSender, unbounded},
    future::{AbortHandle, Abortable, Either, Fuse, FusedFuture, poll_immediate, select},
    pin_mut, select_biased,
};
use futures_timer::Delay;
use std::{cell::Cell, convert::Infallible, io::ErrorKind, rc::Rc, time::Duration};
use web_time::Instant;

/// The timeout for connecting to a server and for writing to it.
const SERVER_TIMEOUT: Duration = Duration::from_secs(10);
/// The delay before the first reconnection. It doubles with each consecutive failure.
const BACKOFF_MIN: Duration = Duration::from_millis(500);
/// How long a server may take to answer a regular ping.
pub(super) const PING_TIMEOUT: Duration = Duration::from_secs(20);
/// How long an overdue answer is still awaited. A busy page may have it in its queue.
const LAST_CHANCE: Duration = Duration::from_millis(100);

/// How often a server is bothered.
#[derive(Clone, Copy)]
pub(super) struct Manners {
    /// The longest delay before a reconnection, while no server is connected.
    backoff_max: Duration,
    /// The same while another server of its kind is connected, or after the server has ended a connection early.
    backoff_calm_max: Duration,
    /// The interval between pings. Browsers don't allow them.
    ping_interval: Duration,
    /// How long a connection has to last to count as a success.
    stable_after: Duration,
}

impl Manners {
    pub(super) const SIGNALING: Self = Self::in_seconds(8, 30, 10, 2);
    /// For servers that others run for the public.
    pub(super) const GUEST: Self = Self::in_seconds(16, 900, 45, 60);

    const fn in_seconds(backoff_max: u64, backoff_calm_max: u64, ping_interval: u64, stable_after: u64) -> Self {
        Self {
            backoff_max: Duration::from_secs(backoff_max),
            backoff_calm_max: Duration::from_secs(backoff_calm_max),
            ping_interval: Duration::from_secs(ping_interval),
            stable_after: Duration::from_secs(stable_after),
        }
    }
}

/// What a connection reports.
pub(super) enum ServerEvent {
    Opened,
    Received(Message),
    /// The server can't be reached, closed the connection or is full.
    Lost(LinkError),
}

/// Reports events, each with the server's index.
pub(super) type Reports = Sender<(usize, ServerEvent)>;

/// Whether any server of one kind is connected. Shared by the connections to them.
pub(super) type AnyConnected = Rc<Cell<bool>>;

/// A connection to a server, before it runs.
pub(super) struct ServerConnection {
    pub(super) url: String,
    /// The address without the room's name, for error messages.
    pub(super) server: String,
    pub(super) index: usize,
    pub(super) manners: Manners,
    pub(super) reports: Reports,
    pub(super) any_connected: AnyConnected,
}

/// Sends to a server. Dropping it ends the connection.
pub(super) struct ServerHandle {
    outbox: Outbox,
    timeouts: UnboundedSender<Duration>,
    abort: AbortHandle,
}

#[derive(Clone)]
struct Outbox {
    messages: UnboundedSender<Message>,
    bytes: Rc<Cell<usize>>,
}

/// The other ends of a handle's channels.
struct Inbox {
    outbox: Outbox,
    messages: UnboundedReceiver<Message>,
    timeouts: UnboundedReceiver<Duration>,
}

impl ServerHandle {
    pub(super) fn send(&self, message: Message) {
        self.outbox.send(message);
    }

    /// Reconnects unless the server sends something within `timeout`.
    pub(super) fn expect_answer(&self, timeout: Duration) {
        // Sending fails only during shutdown.
        let _ = self.timeouts.unbounded_send(timeout);
    }

    /// Returns the number of bytes that wait to be written.
    pub(super) fn backlog(&self) -> usize {
        self.outbox.bytes.get()
    }
}

impl Drop for ServerHandle {
    fn drop(&mut self) {
        self.abort.abort();
    }
}

impl Outbox {
    fn send(&self, message: Message) {
        self.bytes.update(|bytes| bytes + message.bytes());
        // Sending fails only during shutdown.
        let _ = self.messages.unbounded_send(message);
    }
}

impl ServerConnection {
    /// Returns the future that runs the connection, and its handle.
    pub(super) fn start(self) -> (impl Future<Output = ()>, ServerHandle) {
        let ((message, messages), (timeout, timeouts)) = (unbounded(), unbounded());
        let (outbox, (abort, aborted)) = (Outbox { messages: message, bytes: Rc::default() }, AbortHandle::new_pair());
        let run = self.run(Inbox { outbox: outbox.clone(), messages, timeouts });
        (Abortable::new(run, aborted).map(drop), ServerHandle { outbox, timeouts: timeout, abort })
    }

    /// Connects, and reconnects whenever the connection breaks.
    async fn run(mut self, mut inbox: Inbox) {
        let mut failures = 0;
        loop {
            let connected = with_timeout(websocket::connect(&self.url, &self.server)).await;
            let timed_out = || LinkError::Unreachable { url: self.server.clone(), kind: ErrorKind::TimedOut };
            // What was meant for the old connection makes no sense on a new one.
            while inbox.messages.try_recv().is_ok() || inbox.timeouts.try_recv().is_ok() {}
            inbox.outbox.bytes.set(0);
            failures += 1;
            let was_reached = matches!(connected, Some(Ok(_)));
            let error = match connected.unwrap_or_else(|| Err(timed_out())) {
                Ok(socket) => {
                    let opened_at = Instant::now();
                    let Err(error) = self.serve(socket, &mut inbox).await;
                    if opened_at.elapsed() >= self.manners.stable_after && !matches!(error, LinkError::Full { .. }) {
                        failures = 0;
                    }
                    error
                }
                Err(error) => error,
            };
            self.report(ServerEvent::Lost(error)).await;
            self.wait(failures, was_reached).await;
        }
    }

    /// Exchanges messages with the server until the connection ends. Reading goes on while a write waits, because the
    /// server may be waiting to write, too.
    async fn serve(&mut self, socket: (Writer, Reader), inbox: &mut Inbox) -> Result<Infallible, LinkError> {
        let ((mut writer, mut reader), Inbox { outbox, messages, timeouts }) = (socket, inbox);
        let write = async {
            while let Some(message) = messages.next().await {
                outbox.bytes.update(|bytes| bytes.saturating_sub(message.bytes()));
                if with_timeout(writer.send(message)).await != Some(true) {
                    return;
                }
            }
        };
        let write = write.fuse();
        pin_mut!(write);
        self.report(ServerEvent::Opened).await;
        let (mut ping, mut answer) = (self.next_ping(), Expected::nothing());
        loop {
            select_biased! {
                () = write => break,
                message = reader.next().fuse() => {
                    answer = Expected::nothing();
                    self.report(ServerEvent::Received(message?)).await;
                }
                timeout = timeouts.select_next_some() => answer.within(timeout),
                () = ping => {
                    outbox.send(Message::Ping);
                    answer.within(PING_TIMEOUT);
                    ping = self.next_ping();
                }
                () = &mut answer.timer => match answer.by.take() {
                    Some(_) => answer.timer = Delay::new(LAST_CHANCE).fuse(),
                    None => break,
                },
            }
        }
        Err(LinkError::Gone { url: self.server.clone() })
    }

    fn next_ping(&self) -> Fuse<Delay> {
        if cfg!(target_arch = "wasm32") { Fuse::terminated() } else { Delay::new(self.manners.ping_interval).fuse() }
    }

    async fn report(&mut self, event: ServerEvent) {
        // Sending fails only during shutdown.
        let _ = self.reports.send((self.index, event)).await;
    }

    /// Waits before the next connection. A long wait ends early once no other server is left.
    async fn wait(&self, failures: u32, was_reached: bool) {
        let is_calm = || was_reached || self.any_connected.get();
        let mut left = self.delay(failures, is_calm());
        loop {
            let part = left.min(self.manners.backoff_max);
            Delay::new(part).await;
            left -= part;
            if left.is_zero() || !is_calm() {
                return;
            }
        }
    }

    /// Returns the delay before the next connection. It is random, so that peers don't all reconnect at the same time.
    fn delay(&self, failures: u32, is_calm: bool) -> Duration {
        let max = if is_calm { self.manners.backoff_calm_max } else { self.manners.backoff_max };
        let longest = backoff(BACKOFF_MIN, failures.saturating_sub(1), max);
        let random = getrandom::u32().unwrap_or(u32::MAX / 2);
        longest.mul_f64(0.5 + 0.5 * f64::from(random) / f64::from(u32::MAX))
    }
}

/// The time by which the server has to send something.
struct Expected {
    timer: Fuse<Delay>,
    by: Option<Instant>,
}

impl Expected {
    fn nothing() -> Self {
        Self { timer: Fuse::terminated(), by: None }
    }

    fn within(&mut self, timeout: Duration) {
        let by = Instant::now() + timeout;
        if self.timer.is_terminated() || self.by.is_some_and(|earlier| by < earlier) {
            *self = Self { timer: Delay::new(timeout).fuse(), by: Some(by) };
        }
    }
}

/// Returns the output of `future`, or `None` after [`SERVER_TIMEOUT`]. Most writes are done at once, without a timer.
async fn with_timeout<F: Future>(future: F) -> Option<F::Output> {
    pin_mut!(future);
    if let Some(output) = poll_immediate(&mut future).await {
        return Some(output);
    }
    match select(future, Delay::new(SERVER_TIMEOUT)).await {
        Either::Left((output, _)) => Some(output),
        Either::Right(_) => None,
    }
}
