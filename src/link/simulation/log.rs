//! Collects each thread's debug log. With `LINK_LOG=1`, it is also printed.

use crate::raft::{Moment, NodeId};
use std::{cell::RefCell, fmt::Debug, sync::LazyLock};
use tracing::{
    Event, Level, Metadata, Subscriber,
    field::Field,
    span::{Attributes, Id, Record},
};

thread_local! {
    static LINES: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Returns the lines since the last call.
pub fn take(now: Moment, node: NodeId) -> Vec<String> {
    static PRINTS: LazyLock<bool> = LazyLock::new(|| {
        tracing::subscriber::set_global_default(Collector).unwrap();
        std::env::var_os("LINK_LOG").is_some()
    });
    let lines = LINES.take();
    if *PRINTS {
        lines.iter().for_each(|line| println!("{:.2?} {node}: {line}", now - Moment::ZERO));
    }
    lines
}

struct Collector;

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata) -> bool {
        *metadata.level() == Level::DEBUG && metadata.target().starts_with("bevy_quorum::link")
    }

    fn event(&self, event: &Event) {
        let mut values = Vec::new();
        event.record(&mut |_: &Field, value: &dyn Debug| values.push(format!("{value:?}")));
        LINES.with_borrow_mut(|lines| lines.push(values.join(" ")));
    }

    fn new_span(&self, _: &Attributes) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}
