//! What the library logs during the tests.

use std::{
    fmt::{Debug, Write},
    sync::{Mutex, Once},
    thread::{self, ThreadId},
};
use tracing::{
    Event, Metadata, Subscriber,
    field::{Field, Visit},
    span,
};

/// Collects what the library logs in this process.
pub struct Log;

static LINES: Mutex<Vec<(ThreadId, String)>> = Mutex::new(Vec::new());

impl Log {
    pub fn start() {
        static START: Once = Once::new();
        START.call_once(|| tracing::subscriber::set_global_default(Log).unwrap());
    }

    pub fn lines_with(text: &str) -> Vec<String> {
        LINES.lock().unwrap().iter().map(|(_, line)| line).filter(|line| line.contains(text)).cloned().collect()
    }

    /// Returns the warnings and errors that this thread logs during `run`.
    pub fn problems(run: impl FnOnce()) -> Vec<String> {
        Self::start();
        let start = LINES.lock().unwrap().len();
        run();
        let lines = LINES.lock().unwrap()[start..].to_vec();
        let own = lines.into_iter().filter(|(thread, _)| *thread == thread::current().id()).map(|(_, line)| line);
        own.filter(|line| line.starts_with("WARN") || line.starts_with("ERROR")).collect()
    }
}

impl Subscriber for Log {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.target().starts_with("bevy_quorum")
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn event(&self, event: &Event<'_>) {
        struct Line(String);
        impl Visit for Line {
            fn record_debug(&mut self, _: &Field, value: &dyn Debug) {
                write!(self.0, " {value:?}").unwrap();
            }
        }
        let mut line = Line(event.metadata().level().to_string());
        event.record(&mut line);
        LINES.lock().unwrap().push((thread::current().id(), line.0));
    }

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}
