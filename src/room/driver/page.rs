//! A page's driver: a task on its event loop, woken by links and by a timer.
//!
//! Browsers stop drawing a hidden page and throttle its timers, but they don't throttle its messages or the timers of a
//! worker. So consensus keeps running at full speed while the page is hidden. A hidden page is still a poor leader, so
//! its node hands leadership over and leads only if no other node can. When the page is closed, there is no time to
//! wait for replies: the node immediately sends what it can.

mod clock;
mod events;
mod room;

use crate::mutex::lock;
use crate::room::{ConsensusWorld, RoomError, RoomOptions, RoomSide};
use clock::Clock;
use events::PageEvents;
use room::PageRoom;
use std::{
    future::poll_fn,
    rc::Rc,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};
use wasm_bindgen_futures::spawn_local;
use web_time::Instant;

/// How long consensus runs before it yields to the page.
const SLICE: Duration = Duration::from_millis(8);

/// Starts a task that runs the room until it ends. Returns the task's waker.
pub(crate) fn drive(options: RoomOptions, bridge: RoomSide) -> Waker {
    let task_waker = Arc::new(TaskWaker::default());
    let waker = Waker::from(task_waker.clone());
    spawn_local(run(options, bridge, task_waker, waker.clone()));
    waker
}

async fn run(options: RoomOptions, bridge: RoomSide, task_waker: Arc<TaskWaker>, waker: Waker) {
    let shared = bridge.shared.clone();
    if let Err(error) = step_until_end(options, bridge, &task_waker, &waker).await {
        shared.fail(error);
    }
    shared.end();
}

/// Steps the room whenever the task is woken or a deadline has passed.
async fn step_until_end(
    options: RoomOptions,
    bridge: RoomSide,
    task_waker: &TaskWaker,
    waker: &Waker,
) -> Result<(), RoomError> {
    let shared = bridge.shared.clone();
    #[cfg(feature = "webrtc")]
    let options = crate::room::Site::load_for(options).await?;
    let store = options.store.open_later().await?;
    let world = ConsensusWorld::start(store, options.node, bridge, waker, shared.now())?;
    let room = Rc::new(PageRoom::new(world, shared));
    let clock = Clock::start(waker.clone());
    let _events = PageEvents::listen(&room, waker.clone());
    let mut slice = Instant::now();
    loop {
        task_waker.clear();
        let Some(deadline) = room.step() else { return Ok(()) };
        if !task_waker.is_woken() {
            clock.wake_in(deadline - room.now());
            poll_fn(|context| task_waker.poll(context)).await;
            slice = Instant::now();
        } else if slice.elapsed() >= SLICE {
            clock.yield_to_page().await;
            slice = Instant::now();
        }
    }
}

/// Wakes the driver's task. A wake-up isn't lost while the task is busy.
#[derive(Default)]
struct TaskWaker {
    woken: AtomicBool,
    task: Mutex<Option<Waker>>,
}

impl TaskWaker {
    fn clear(&self) {
        self.woken.store(false, Ordering::Release);
    }

    fn is_woken(&self) -> bool {
        self.woken.load(Ordering::Acquire)
    }

    fn poll(&self, context: &Context) -> Poll<()> {
        *lock(&self.task) = Some(context.waker().clone());
        if self.is_woken() { Poll::Ready(()) } else { Poll::Pending }
    }
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.woken.store(true, Ordering::Release);
        if let Some(task) = lock(&self.task).take() {
            task.wake();
        }
    }
}
