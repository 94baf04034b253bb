//! Background threads for work on a whole state. On platforms without threads, the work runs immediately.

use crate::mutex::lock;
use crate::room::Shared;
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Mutex},
    thread,
};

/// Where a task runs.
pub(crate) enum Workplace {
    /// On the current thread: in tests, which must be reproducible, and on platforms without threads.
    Here,
    /// On its own thread, which wakes the app when it finishes.
    Thread(Arc<Shared>),
}

/// A running or finished task.
pub(crate) struct Task<T>(Arc<Mutex<Option<thread::Result<T>>>>);

impl<T: Send + 'static> Task<T> {
    pub fn begin(workplace: Workplace, work: impl FnOnce() -> T + Send + 'static) -> Self {
        let result = Arc::new(Mutex::new(None));
        let slot = result.clone();
        let work = move || *lock(&slot) = Some(catch_unwind(AssertUnwindSafe(work)));
        match workplace {
            Workplace::Thread(room) if cfg!(not(target_arch = "wasm32")) => {
                let work = move || {
                    work();
                    room.wake_app();
                };
                let thread = thread::Builder::new().name("quorum-state".into()).spawn(work);
                thread.expect("the operating system starts a thread for the room's state");
            }
            _ => work(),
        }
        Self(result)
    }

    /// Takes the result, which is an error if the task has panicked. Returns `None` until the task has finished.
    pub fn result(&self) -> Option<thread::Result<T>> {
        lock(&self.0).take()
    }
}
