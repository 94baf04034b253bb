//! Work that takes longer than a frame. It runs on another thread, or on a page's event loop.

use bevy::tasks::ConditionalSendFuture;
use bevy_quorum::prelude::AppWaker;
use std::sync::{
    Mutex,
    mpsc::{Receiver, TryRecvError, channel},
};

/// Runs one future at a time.
#[derive(Debug)]
pub struct Job<T>(Option<Mutex<Receiver<T>>>);

impl<T> Default for Job<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: Send + 'static> Job<T> {
    /// Returns `false` from the start of the work until its result has been taken.
    pub fn is_idle(&self) -> bool {
        self.0.is_none()
    }

    /// Starts the work, and wakes the app when the result is ready.
    pub fn start(&mut self, waker: Option<&AppWaker>, work: impl ConditionalSendFuture<Output = T> + 'static) {
        let ((sender, receiver), waker) = (channel(), waker.cloned());
        self.0 = Some(Mutex::new(receiver));
        let work = async move {
            let _ = sender.send(work.await);
            waker.inspect(|waker| waker.wake());
        };
        #[cfg(target_arch = "wasm32")]
        wasm_bindgen_futures::spawn_local(work);
        #[cfg(not(target_arch = "wasm32"))]
        std::thread::spawn(|| bevy::tasks::block_on(work));
    }

    /// Takes the result if it is ready. Panics if the work has panicked.
    pub fn take(&mut self) -> Option<T> {
        match self.0.as_mut()?.get_mut().ok()?.try_recv() {
            Err(TryRecvError::Empty) => None,
            result => {
                self.0 = None;
                Some(result.expect("the job has panicked"))
            }
        }
    }
}
