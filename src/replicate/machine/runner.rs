//! Steps a state machine while its app draws no frames.
//!
//! Natively, it has a thread of its own, so that slow handlers can't delay consensus. A page has only one thread, so it
//! works in short slices there.

use super::{Machine, Step};
use crate::{
    mutex::lock,
    room::{Capture, FRAME_PATIENCE, Runner, Summary, WithholdRequest},
};
use std::{
    sync::{
        Arc, Mutex, OnceLock, Weak,
        mpsc::{SyncSender, sync_channel},
    },
    task::Poll,
    thread,
    time::Duration,
};
use web_time::Instant;

/// How long the machine runs on a page before consensus has its turn again.
const SLICE: Duration = Duration::from_millis(4);
/// How often the thread looks whether a snapshot has been decoded.
const TASK_INTERVAL: Duration = Duration::from_millis(2);

/// The runner of one machine. It keeps the machine until the driver has stored its last state.
pub(crate) struct MachineRunner {
    machine: Arc<Mutex<Machine>>,
    /// Whether a test drives the room. All work is then done at once, so that the run is reproducible.
    is_driven_by_hand: bool,
    /// Wakes the thread, which is started when it is first needed.
    thread: OnceLock<SyncSender<()>>,
}

impl MachineRunner {
    pub fn new(machine: Arc<Mutex<Machine>>, is_driven_by_hand: bool) -> Self {
        Self { machine, is_driven_by_hand, thread: OnceLock::new() }
    }

    fn start_thread(&self) -> SyncSender<()> {
        let (machine, (wake, woken)) = (Arc::downgrade(&self.machine), sync_channel(1));
        let run = move || {
            for () in woken {
                while work(&machine, None) {
                    thread::sleep(TASK_INTERVAL);
                }
            }
        };
        if let Err(error) = thread::Builder::new().name("quorum-machine".into()).spawn(run) {
            tracing::warn!("the room's state follows the log only in frames, because a thread can't start: {error}");
        }
        wake
    }
}

impl Runner for MachineRunner {
    fn run(&self) -> bool {
        if self.is_driven_by_hand || cfg!(target_arch = "wasm32") {
            return work(&Arc::downgrade(&self.machine), (!self.is_driven_by_hand).then_some(SLICE));
        }
        // If this fails, the thread has been woken already.
        let _ = self.thread.get_or_init(|| self.start_thread()).try_send(());
        false
    }

    // Consensus never waits for a handler, so these only try the lock.
    fn has_stopped(&self) -> bool {
        self.machine.try_lock().is_ok_and(|machine| machine.is_paused || machine.has_failed)
    }

    fn summary(&self) -> Option<Summary> {
        self.machine.try_lock().ok().map(|machine| machine.summary())
    }

    #[cfg(feature = "webrtc")]
    fn blobs(&self) -> Option<std::collections::BTreeSet<crate::blobs::BlobKey>> {
        let is_ready = |machine: &Machine| !machine.has_failed && (machine.is_early || !machine.is_busy());
        let machine = self.machine.try_lock().ok().filter(|machine| is_ready(machine))?;
        Some(machine.state.store().blobs().collect())
    }

    fn withhold_request(&self) -> Option<WithholdRequest> {
        self.machine.try_lock().ok()?.withhold_request()
    }

    fn capture(&self) -> Poll<Option<Capture>> {
        let Some(machine) = self.machine.try_lock().ok().filter(|machine| !machine.is_busy()) else {
            return Poll::Pending;
        };
        Poll::Ready(machine.save().ok().map(|save| Capture { save, tally: machine.state.store().work.tally.clone() }))
    }
}

/// Steps a machine until it is idle or the app is back. Returns whether it stopped earlier: for a task, or after `limit`.
fn work(machine: &Weak<Mutex<Machine>>, limit: Option<Duration>) -> bool {
    let start = Instant::now();
    while let Some(machine) = machine.upgrade() {
        match lock(&machine).step_without_app() {
            Step::Idle => break,
            Step::Worked | Step::Noted if limit.is_none_or(|limit| start.elapsed() < limit) => {}
            Step::Worked | Step::Noted | Step::Waiting => return true,
        }
    }
    false
}

impl Machine {
    fn step_without_app(&mut self) -> Step {
        let Some(shared) = self.handle.as_ref().map(|handle| handle.shared()) else { return Step::Idle };
        let now = shared.now();
        if shared.waiting_since().is_none_or(|since| now < since + FRAME_PATIENCE && !shared.is_left()) {
            return Step::Idle;
        }
        self.queue.prepare_to_wait(now, self.state.store());
        self.step(None)
    }
}
