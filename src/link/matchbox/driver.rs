//! Connects the router with sockets and timers. Every thread that has an input runs the router itself.

use super::socket::{self, Call};
use crate::{
    link::{
        LinkId, Plane,
        meet::ServerId,
        net::websocket::Outbox,
        router::{Command, Input, Router, run_socket},
        transport::SharedTransport,
    },
    mutex::lock,
    raft::Moment,
};
use futures::{
    FutureExt, StreamExt,
    channel::{
        mpsc::{UnboundedSender, unbounded},
        oneshot,
    },
    future::{LocalBoxFuture, select},
};
use futures_timer::Delay;
use std::{
    collections::BTreeMap,
    pin::pin,
    sync::{Arc, Mutex, MutexGuard},
    task::Waker,
    time::Duration,
};
use web_time::{Instant, SystemTime};

/// How long connections remain after the link is dropped, so that goodbyes arrive.
const FAREWELL: Duration = Duration::from_millis(250);
/// The maximum number of each plane's WebRTC connections and attempts. Each takes a few file descriptors, and Chromium
/// allows 500 in all.
const CALLS_MAX: usize = 128;

/// Dropping this ends a task.
pub type Guard = oneshot::Sender<()>;
type Task = Box<dyn FnOnce(Shared) -> LocalBoxFuture<'static, ()> + Send>;

#[derive(Clone)]
pub struct Shared(Arc<Mutex<Driver>>);

pub struct Driver {
    pub router: Router,
    pub waker: Waker,
    pub calls: BTreeMap<LinkId, Call>,
    pub transport: Option<SharedTransport>,
    /// Starts the search on the local network, unless it runs.
    pub search: Option<Box<dyn FnMut() + Send>>,
    origin: Instant,
    timer: Option<(Moment, Guard)>,
    servers: BTreeMap<ServerId, (Outbox, Guard)>,
    /// Consensus doesn't wait for bulk data: each plane's tasks have their own thread.
    tasks: [UnboundedSender<Task>; 2],
    /// The number of each plane's calls, including those that linger.
    call_counts: [usize; 2],
}

impl Shared {
    /// Starts both planes' threads.
    pub fn start(router: Router) -> std::io::Result<(Self, [Guard; 2])> {
        let [(first, consensus), (second, bulk)] = [unbounded::<Task>(), unbounded()];
        let (calls, transport, search, timer, servers, call_counts) = Default::default();
        let (waker, origin, tasks) = (Waker::noop().clone(), Instant::now(), [first, second]);
        let driver = Driver { router, waker, calls, transport, search, origin, timer, servers, tasks, call_counts };
        let shared = Self(Arc::new(Mutex::new(driver)));
        let [consensus, bulk] = [consensus, bulk].map(|tasks| {
            let ((guard, dropped), shared) = (oneshot::channel(), shared.clone());
            let run = || async move {
                let all = tasks.for_each_concurrent(None, |task| task(shared.clone()));
                select(all, dropped.then(|_| Delay::new(FAREWELL))).await;
            };
            crate::link::net::spawn(run).map(|()| guard)
        });
        Ok((shared, [consensus?, bulk?]))
    }

    pub fn lock(&self) -> MutexGuard<'_, Driver> {
        lock(&self.0)
    }

    /// Passes inputs to the router, and does everything that follows. That includes what is overdue, because a hidden
    /// page's timers are up to a minute late.
    pub fn handle(&self, inputs: impl IntoIterator<Item = Input>) {
        let mut driver = self.lock();
        let now = Moment::ZERO + driver.origin.elapsed();
        driver.router.set_time(now, SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default());
        inputs.into_iter().for_each(|input| driver.router.handle(input));
        let due = driver.router.settle();
        while let Some(command) = driver.router.commands.pop_front() {
            driver.carry_out(command);
        }
        if driver.router.searches()
            && let Some(search) = &mut driver.search
        {
            search();
        }
        if due < driver.timer.as_ref().map_or(Moment::NEVER, |(at, _)| *at) {
            let guard = driver.spawn_guarded(Plane::Consensus, async move |shared| {
                Delay::new(due - now).await;
                shared.lock().timer = None;
                shared.handle([]);
            });
            driver.timer = Some((due, guard));
        }
        if std::mem::take(&mut driver.router.inbox.has_news) {
            let waker = driver.waker.clone();
            drop(driver);
            waker.wake();
        }
    }
}

impl Driver {
    /// Returns `None` if the command's socket is gone.
    fn carry_out(&mut self, command: Command) -> Option<()> {
        match command {
            Command::Connect { server, plane, url, path } => {
                let (outbox, queue) = Outbox::new();
                let guard = self.spawn_guarded(plane, async move |shared| {
                    run_socket(server, url, path, queue, |input| shared.handle([input])).await;
                });
                self.servers.insert(server, (outbox, guard));
            }
            Command::Write(server, message) => self.servers.get(&server)?.0.send(message),
            Command::Disconnect(server) => _ = self.servers.remove(&server),
            Command::Call { link, plane, .. } if self.call_counts[plane as usize] >= CALLS_MAX => {
                let refusal = Input::Ended(link, format!("this node already has {CALLS_MAX} connections"));
                self.spawn(plane, async move |shared| shared.handle([refusal]));
            }
            Command::Call { link, plane, ice, offer, has_slow_signals } => {
                let (call, socket) = socket::call(link, plane, offer, has_slow_signals);
                self.calls.insert(link, call);
                self.call_counts[plane as usize] += 1;
                self.spawn(plane, async move |shared| {
                    socket.run(ice, &shared).await;
                    shared.lock().call_counts[plane as usize] -= 1;
                });
            }
            Command::Step(link, step) => self.calls.get(&link)?.receive(step),
            Command::Frame(link, lane, frame) => self.calls.get(&link)?.send(lane, frame),
            Command::HangUp(link) => _ = self.calls.remove(&link),
            Command::Transport { peer, packet, is_reliable } => {
                self.transport.as_ref()?.send(peer, &packet, is_reliable)
            }
        }
        Some(())
    }

    fn spawn(&self, plane: Plane, task: impl AsyncFnOnce(Shared) + Send + 'static) {
        // Sending fails only during shutdown.
        let _ = self.tasks[plane as usize].unbounded_send(Box::new(|shared| task(shared).boxed_local()));
    }

    fn spawn_guarded(&self, plane: Plane, task: impl AsyncFnOnce(Shared) + Send + 'static) -> Guard {
        let (guard, dropped) = oneshot::channel();
        self.spawn(plane, async move |shared| _ = select(dropped, pin!(task(shared))).await);
        guard
    }
}
