//! The tests for a game's own transport.

use crate::link::{FRAME_BYTES_MAX, Transport, TransportEvent};
use std::{
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
        mpsc::{Sender, channel},
    },
    task::{Wake, Waker},
    thread,
    time::{Duration, Instant},
};

const UNRELIABLE_BYTES_MAX: usize = 1_200;

/// Tests your own implementation of [`Transport`]. Needs the features `playtest` and `webrtc`, and doesn't exist in
/// browsers.
///
/// Pass two transports that connect to each other and to nobody else. The test sends packets in both directions, and
/// then drops `other`. It runs in real time, and waits up to `timeout` for each event.
///
/// # Panics
/// Panics if one of the transports breaks a rule of [`Transport`]. The message names that rule.
pub fn check_transport(one: impl Transport, other: impl Transport, timeout: Duration) {
    let (mut one, mut other) = (End { transport: one, timeout }, End { transport: other, timeout });
    // Some transports send only while they are polled, so each end runs until both are done.
    let running = AtomicUsize::new(2);
    let (peer, far) = thread::scope(|scope| {
        let far = scope.spawn(|| other.run(&running));
        (one.run(&running), far.join().flatten())
    });
    let peer = far.and(peer).unwrap_or_else(|panic| resume_unwind(panic));
    drop(other);
    while one.next("`Disconnected` after the other end was dropped") != TransportEvent::Disconnected(peer) {}
    one.transport.send(peer, b"too late", true);
}

struct End<T> {
    transport: T,
    timeout: Duration,
}

impl<T: Transport> End<T> {
    fn run(&mut self, running: &AtomicUsize) -> thread::Result<u64> {
        let result = catch_unwind(AssertUnwindSafe(|| self.exchange()));
        running.fetch_sub(1, Ordering::Relaxed);
        while running.load(Ordering::Relaxed) > 0 {
            self.transport.poll(Waker::noop());
            thread::sleep(Duration::from_millis(1));
        }
        result
    }

    /// Sends packets, and checks those of the other end. Returns its number.
    fn exchange(&mut self) -> u64 {
        let TransportEvent::Connected(peer) = self.next("`Connected`") else { panic!("`Connected` must come first") };
        self.transport.send(!peer, b"for nobody", true);
        let sizes = [1, 100, UNRELIABLE_BYTES_MAX + 1, FRAME_BYTES_MAX].repeat(25);
        let reliable: Vec<Vec<u8>> =
            sizes.iter().zip(0..).map(|(size, first)| (first..first + size).map(|it| it as u8).collect()).collect();
        let unreliable = [u8::MAX; UNRELIABLE_BYTES_MAX];
        for packet in &reliable {
            self.transport.send(peer, &unreliable, false);
            self.transport.send(peer, packet, true);
        }
        let (mut arrived, mut has_unreliable) = (0, false);
        while arrived < reliable.len() || !has_unreliable {
            let event = self.next(if has_unreliable { "reliable packet" } else { "unreliable packet" });
            let TransportEvent::Received(from, packet) = event else { panic!("{event:?} came in place of a packet") };
            assert_eq!(from, peer, "a peer must keep its number");
            if packet == unreliable {
                has_unreliable = true;
            } else {
                assert!(
                    reliable.get(arrived) == Some(&packet),
                    "reliable packets must arrive whole, once and in order"
                );
                arrived += 1;
            }
        }
        peer
    }

    fn next(&mut self, expected: &str) -> TransportEvent {
        let ((sender, woken), end) = (channel(), Instant::now() + self.timeout);
        let waker = Waker::from(Arc::new(Alarm(sender)));
        loop {
            if let Some(event) = self.transport.poll(&waker) {
                return event;
            }
            if end.checked_duration_since(Instant::now()).is_none_or(|left| woken.recv_timeout(left).is_err()) {
                assert!(self.transport.poll(&waker).is_none(), "an event must wake the waker of the last `poll`");
                panic!("no {expected} arrived");
            }
        }
    }
}

struct Alarm(Sender<()>);

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        let _ = self.0.send(());
    }
}
