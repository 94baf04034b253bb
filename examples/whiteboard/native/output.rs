//! Writes to standard output on a separate thread, so that a slow reader never blocks the board.

use bevy::prelude::Resource;
use std::{
    collections::VecDeque,
    io::{self, Write},
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

/// The minimum time between two states. States in between are skipped, except for the last one.
pub const STATE_INTERVAL: Duration = Duration::from_millis(50);
/// How long the program waits for a blocked reader when it exits.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(300);
/// The maximum number of lines that wait for a slow reader. Additional lines are dropped.
const LINES_MAX: usize = 64;

#[derive(Resource)]
pub struct Output {
    shared: Arc<Shared>,
    writer: Option<JoinHandle<()>>,
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    lines: VecDeque<String>,
    state: Option<String>,
    closed: bool,
}

impl Default for Output {
    fn default() -> Self {
        Self::to(io::stdout())
    }
}

impl Output {
    pub fn to(sink: impl Write + Send + 'static) -> Self {
        let shared = Arc::<Shared>::default();
        let writer = thread::Builder::new().name("stdout".into()).spawn({
            let shared = shared.clone();
            move || shared.write_all(sink)
        });
        Self { shared, writer: writer.ok() }
    }

    /// Writes a line that must not be skipped.
    pub fn line(&self, text: String) {
        let mut queue = self.shared.lock();
        if queue.lines.len() < LINES_MAX {
            queue.lines.push_back(text);
        }
        self.shared.changed.notify_one();
    }

    /// Writes a state, replacing any earlier one that hasn't been written yet.
    pub fn state(&self, text: String) {
        self.shared.lock().state = Some(text);
        self.shared.changed.notify_one();
    }
}

impl Drop for Output {
    fn drop(&mut self) {
        self.shared.lock().closed = true;
        self.shared.changed.notify_one();
        let Some(writer) = self.writer.take() else { return };
        let deadline = Instant::now() + FLUSH_TIMEOUT;
        while !writer.is_finished() && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(1));
        }
        if writer.is_finished() {
            // The program ends anyway, whether or not the writer panicked.
            let _ = writer.join();
        }
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes until the output is closed or the reader is gone.
    fn write_all(&self, mut sink: impl Write) {
        let mut state_due = Instant::now();
        while let Some(text) = self.next(&mut state_due) {
            if writeln!(sink, "{text}").and_then(|()| sink.flush()).is_err() {
                return;
            }
        }
    }

    /// Waits for the next text. Returns `None` once everything is written and the output is closed.
    fn next(&self, state_due: &mut Instant) -> Option<String> {
        let mut queue = self.lock();
        loop {
            if let Some(line) = queue.lines.pop_front() {
                return Some(line);
            }
            let delay = state_due.saturating_duration_since(Instant::now());
            if (delay.is_zero() || queue.closed) && queue.state.is_some() {
                *state_due = Instant::now() + STATE_INTERVAL;
                return queue.state.take();
            }
            if queue.closed {
                return None;
            }
            let pause = if queue.state.is_some() { delay } else { Duration::from_secs(60) };
            queue = self.changed.wait_timeout(queue, pause).unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    /// Blocks each write until the test allows it.
    struct Slow {
        turns: mpsc::Receiver<()>,
        read: Arc<Mutex<Vec<u8>>>,
    }

    impl Write for Slow {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let _ = self.turns.recv();
            self.read.lock().unwrap().extend(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_slow_reader_misses_all_states_but_the_last() {
        let (turn, turns) = mpsc::channel();
        let read = Arc::<Mutex<Vec<u8>>>::default();
        let output = Output::to(Slow { turns, read: read.clone() });
        for number in 0..1000 {
            output.state(number.to_string());
        }
        output.line("invite: link".into());
        drop(turn);
        drop(output);
        let text = String::from_utf8(read.lock().unwrap().clone()).unwrap();
        assert!(text.lines().count() < 1000, "unread states were kept");
        assert!(text.contains("invite: link\n"));
        assert!(text.contains("999\n"), "{text}");
    }

    #[test]
    fn a_reader_that_never_reads_does_not_block_the_exit() {
        let (turn, turns) = mpsc::channel();
        let output = Output::to(Slow { turns, read: Arc::default() });
        output.state("1".into());
        drop(output);
        drop(turn);
    }
}
