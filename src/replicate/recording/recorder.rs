//! Writes a recording while a room runs.

use super::{Event, RECORDING_BYTES_MAX, RECORDING_EVENTS_MAX, file::Chain};
use crate::{mutex::lock, raft::Moment, replicate::Room, room::Shared, state::Build, wire};
use bevy_ecs::prelude::*;
use std::{
    fmt::Display,
    io::Write,
    sync::{Arc, Mutex},
    time::Duration,
};

/// How often the whole state is recorded at most. Seeking starts from there.
const STATE_INTERVAL: Duration = Duration::from_secs(30);
const FINGERPRINTS_INTERVAL: Duration = Duration::from_secs(1);

/// Where a recording goes.
pub(in crate::replicate) type Sink = Box<dyn Write + Send + Sync>;

/// Records a room, on its entity. The recording ends when the last clone is dropped.
#[derive(Component, Clone)]
pub(crate) struct Recorder(Arc<Mutex<Writer>>);

struct Writer {
    /// `None` once the recording has stopped.
    sink: Option<Sink>,
    room: Arc<Shared>,
    chain: Chain,
    bytes: usize,
    events: usize,

    state_due: Moment,
    fingerprints_due: Moment,
}

/// # Recording a match
impl Room {
    /// Writes a recording of what this app sees, from entering the room until leaving it, to `sink`. [`Room::replay`]
    /// plays the recording back.
    ///
    /// A recording contains the commands, the shared state, up to 64 MiB of blobs, the streamed values, and the
    /// whispers that were sent to everybody. It contains no keys, no invitation and no private messages. Each event is
    /// written at once, so a crash loses nothing. If writing fails, the log says so and the game continues.
    ///
    /// ```no_run
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::open("wss://signal.example").record(std::fs::File::create("match.replay")?);
    /// # Ok::<(), std::io::Error>(())
    /// ```
    #[must_use]
    pub fn record(self, sink: impl Write + Send + Sync + 'static) -> Self {
        self.with_entry(|entry| entry.recording = Some(Box::new(sink)))
    }
}

impl Recorder {
    pub(in crate::replicate) fn new(sink: Sink, room: Arc<Shared>, build: &Build) -> Self {
        let (state_due, fingerprints_due) = (room.now() + STATE_INTERVAL, room.now());
        let mut writer = Writer {
            sink: Some(sink),
            room,
            chain: Chain::default(),
            bytes: 0,
            events: 0,

            state_due,
            fingerprints_due,
        };
        writer.write(&Chain::beginning());
        writer.add(&Event::Build(wire::encode(build).expect("a build contains only names and numbers").into()));
        Self(Arc::new(Mutex::new(writer)))
    }

    pub fn add(&self, event: Event) {
        let mut writer = lock(&self.0);
        let now = writer.room.now();
        match event {
            Event::State { .. } => writer.state_due = now + STATE_INTERVAL,
            Event::Command { .. } if now >= writer.fingerprints_due => writer.add_fingerprints(),
            _ => {}
        }
        writer.add(&event);
    }

    pub(in crate::replicate) fn wants_state(&self) -> bool {
        let writer = lock(&self.0);
        writer.sink.is_some() && writer.room.now() >= writer.state_due
    }

    pub(in crate::replicate) fn stop(&self, reason: &dyn Display) {
        lock(&self.0).stop(reason);
    }
}

impl Writer {
    fn add(&mut self, event: &Event) {
        if self.sink.is_none() {
            return;
        }
        let mut record = Vec::new();
        self.chain.write(self.room.now(), event, &mut record);
        self.events += 1;
        if self.bytes + record.len() > RECORDING_BYTES_MAX || self.events > RECORDING_EVENTS_MAX {
            return self.stop(&"it has reached the maximum size");
        }
        self.write(&record);
    }

    /// With these, a build whose handlers do something else notices that.
    fn add_fingerprints(&mut self) {
        self.fingerprints_due = self.room.now() + FINGERPRINTS_INTERVAL;
        let sample = self.room.fingerprints().sample();
        self.add(&Event::Fingerprints(wire::encode(&sample).expect("these are numbers").into()));
    }

    fn write(&mut self, bytes: &[u8]) {
        self.bytes += bytes.len();
        if let Some(Err(error)) = self.sink.as_mut().map(|sink| sink.write_all(bytes).and_then(|()| sink.flush())) {
            self.stop(&error);
        }
    }

    fn stop(&mut self, reason: &dyn Display) {
        if self.sink.take().is_some() {
            tracing::warn!("the recording ends here: {reason}");
        }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.add_fingerprints();
        self.add(&Event::End);
    }
}
