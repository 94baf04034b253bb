//! Gives up a slow native handshake. After eight seconds without an answer, DTLS would fail and matchbox would panic.
//! A browser's handshake fails without a panic.

use futures::task::AtomicWaker;
use futures_timer::Delay;
use matchbox_socket::{PeerEvent, PeerRequest, PeerSignal};
use std::{
    future::poll_fn,
    sync::{Arc, OnceLock},
    task::Poll,
    time::Duration,
};
use web_time::Instant;

const TIMEOUT: Duration = Duration::from_secs(7);

/// Notes from when on DTLS may be running. Clones share that.
#[derive(Clone)]
pub(super) struct Handshake {
    began: Arc<(OnceLock<Instant>, AtomicWaker)>,
    /// Whether an answer may take longer than the timeout to reach the caller, as it does through Nostr relays.
    has_slow_signals: bool,
}

impl Handshake {
    pub(super) fn new(has_slow_signals: bool) -> Self {
        Self { began: Arc::default(), has_slow_signals }
    }

    pub(super) fn send(&self, request: &PeerRequest) {
        if !self.has_slow_signals && matches!(request, PeerRequest::Signal { data: PeerSignal::Answer(_), .. }) {
            self.begin();
        }
    }

    pub(super) fn receive(&self, event: &PeerEvent) {
        // A caller sends its candidates once it has the answer.
        if matches!(event, PeerEvent::Signal { data: PeerSignal::Answer(_) | PeerSignal::IceCandidate(_), .. }) {
            self.begin();
        }
    }

    pub(super) fn is_overdue(&self) -> bool {
        self.began.0.get().is_some_and(|began| began.elapsed() >= TIMEOUT)
    }

    /// Resolves once the handshake is overdue.
    pub(super) async fn timeout(&self) {
        let (began, waker) = &*self.began;
        let began = poll_fn(|context| {
            waker.register(context.waker());
            began.get().map_or(Poll::Pending, Poll::Ready)
        });
        Delay::new(TIMEOUT.saturating_sub(began.await.elapsed())).await;
    }

    fn begin(&self) {
        if cfg!(not(target_arch = "wasm32")) && self.began.0.set(Instant::now()).is_ok() {
            self.began.1.wake();
        }
    }
}
