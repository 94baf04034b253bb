//! Metrics in Prometheus's text format.

use crate::kept_rooms::KeptRoom;
use bevy_quorum::signaling::{Refusal, Statistics};
use prometheus_client::{
    encoding::{EncodeLabelSet, text::encode},
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::Registry,
};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ReasonLabel {
    reason: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RoomLabel {
    room: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RoleLabels {
    room: String,
    role: &'static str,
}

/// The figures of all feeds.
#[derive(Default)]
pub(crate) struct FeedStatistics {
    pub feeds: usize,
    pub bytes: usize,
    pub requests: u64,
    pub uploaded_bytes: u64,
}

/// Writes the current metrics as text.
///
/// # Errors
/// Returns an error if a metric can't be encoded.
pub fn text(signaling: &Statistics, relayed_bytes: u64, kept_rooms: &[KeptRoom]) -> Result<String, fmt::Error> {
    with_feeds(signaling, relayed_bytes, kept_rooms, &FeedStatistics::default())
}

pub(crate) fn with_feeds(
    signaling: &Statistics,
    relayed_bytes: u64,
    kept_rooms: &[KeptRoom],
    feeds: &FeedStatistics,
) -> Result<String, fmt::Error> {
    let mut registry = Registry::with_prefix("quorum_host");
    registry.register("feeds", "Feeds of broadcasts", gauge(feeds.feeds));
    registry.register("feed_bytes", "Memory for the parts of feeds", gauge(feeds.bytes));
    registry.register("feed_requests", "Requests of publishers and watchers", counter(feeds.requests));
    registry.register("feed_uploaded_bytes", "Bytes received from publishers", counter(feeds.uploaded_bytes));
    add_signaling(&mut registry, signaling, relayed_bytes);
    add_kept_rooms(&mut registry, kept_rooms);
    let mut text = String::new();
    encode(&mut text, &registry)?;
    Ok(text)
}

fn add_signaling(registry: &mut Registry, statistics: &Statistics, relayed_bytes: u64) {
    registry.register("signals", "Signals delivered", counter(statistics.signals));
    registry.register("relayed_bytes", "Bytes passed on by the relay", counter(relayed_bytes));
    let refused = Family::<ReasonLabel, Counter>::default();
    for (refusal, count) in &statistics.refusals {
        refused.get_or_create(&ReasonLabel { reason: reason(*refusal) }).inc_by(*count);
    }
    registry.register("refused", "Signaling connections refused or ended", refused);
    registry.register(
        "rooms",
        "Rooms on the signaling server; each game's room counts as two",
        gauge(statistics.rooms),
    );
    registry.register("seats", "Connections to the signaling server", gauge(statistics.connections));
}

fn add_kept_rooms(registry: &mut Registry, rooms: &[KeptRoom]) {
    let (roles, commits, log_bytes) = <(Family<_, Gauge>, Family<_, Gauge>, Family<_, Gauge>)>::default();
    for room in rooms {
        let label = RoomLabel { room: room.name.clone() };
        roles.get_or_create(&RoleLabels { room: room.name.clone(), role: room.role() }).set(1);
        commits.get_or_create(&label).set(room.commit as i64);
        log_bytes.get_or_create(&label).set(room.log_bytes as i64);
    }
    registry.register("kept_room", "The host's role in a kept room", roles);
    registry.register("kept_room_commit", "The commit index", commits);
    registry.register("kept_room_log_bytes", "Bytes of log since the last snapshot", log_bytes);
}

fn counter(value: u64) -> Counter {
    let counter = Counter::default();
    counter.inc_by(value);
    counter
}

fn gauge(value: usize) -> Gauge {
    let gauge = Gauge::default();
    gauge.set(value as i64);
    gauge
}

/// Returns the value of the `reason` label. Dashboards depend on these values.
fn reason(refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::Origin => "Origin",
        Refusal::RoomName => "Name",
        Refusal::ServerFull => "Connections",
        Refusal::AddressFull | Refusal::RoomFullForAddress => "Address",
        Refusal::RoomFull => "Seats",
        Refusal::TooManyRooms => "Rooms",
        Refusal::SignalTooLarge => "Size",
        Refusal::TooManySignals => "Rate",
        Refusal::Malformed => "Nonsense",
        Refusal::SlowReader => "Slow",
        Refusal::Idle => "Idle",
        Refusal::RelayFull => "RelayConnections",
        Refusal::RelayQuota => "RelayBytes",
        Refusal::RelayRate => "RelayRate",
        _ => "Other",
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_released_reasons_keep_their_labels() {
        for (refusal, label) in [
            (Refusal::Origin, "Origin"),
            (Refusal::RoomName, "Name"),
            (Refusal::ServerFull, "Connections"),
            (Refusal::AddressFull, "Address"),
            (Refusal::RoomFull, "Seats"),
            (Refusal::TooManyRooms, "Rooms"),
            (Refusal::SignalTooLarge, "Size"),
            (Refusal::TooManySignals, "Rate"),
            (Refusal::Malformed, "Nonsense"),
            (Refusal::SlowReader, "Slow"),
            (Refusal::Idle, "Idle"),
        ] {
            assert_eq!(reason(refusal), label);
        }
    }

    #[test]
    fn each_metric_has_its_name_and_value() {
        let refusals = [(Refusal::TooManySignals, 7)].into();
        let text = text(&Statistics { rooms: 3, connections: 5, signals: 1, refusals }, 0, &[]).unwrap();
        for line in
            ["quorum_host_signals_total 1", "quorum_host_refused_total{reason=\"Rate\"} 7", "quorum_host_rooms 3"]
        {
            assert!(text.contains(line), "{text}");
        }
    }
}
