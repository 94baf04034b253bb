//! The file of a recording.
//!
//! It begins with [`MAGIC`] and a version. Each record is a length, a check of that length, an event with its time, and
//! a check of everything up to there. So a file that ends early can be told from a damaged one.

use crate::{
    blobs::{BlobId, Content},
    raft::{Command, LogIndex, LogTime, Moment, NodeId, Rejection, Term},
    room::ReplayError,
    wire,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, io::Read, sync::Arc, time::Duration};

/// The maximum size of a recording, in bytes. Recording stops when this size is reached.
pub const RECORDING_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The maximum number of commands and packets in a recording. Recording stops when this number is reached.
pub const RECORDING_EVENTS_MAX: usize = 4_000_000;

const MAGIC: &[u8] = b"bevy_quorum replay\n";
const VERSION: u16 = 1;
/// No recording lasts a year, and sums of such times don't overflow.
const TIME_MAX: Moment = Moment(365 * 24 * 60 * 60 * 1_000_000_000);

/// Something that an app has seen. None of this is secret from the room's members, and none of it lets anybody join.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Event {
    /// The first event: the encoded build of the game.
    Build(Bytes),
    /// The whole state. If it `is_jump`, it doesn't follow from the events before it.
    State {
        index: LogIndex,
        time: LogTime,
        state: Bytes,
        is_jump: bool,
    },
    Command {
        index: LogIndex,
        term: Term,
        time: LogTime,
        command: Command,
        rejection: Option<Rejection>,
        is_replayed: bool,
    },
    /// A snapshot was due, which ends an archive.
    Mark(LogIndex),
    /// The app has caught up as this node.
    CaughtUp(NodeId),
    /// A packet with the streamed values that the app has shown.
    Samples(Bytes),
    /// A whisper from an editor to everybody.
    Whisper {
        from: NodeId,
        kind: u64,
        body: Bytes,
    },
    /// An encoded sample of the hashes of what commands have changed.
    Fingerprints(Bytes),
    End,
    /// The bytes of a blob that the room refers to.
    Blob(Bytes),
}

/// Writes or checks records. Each check depends on all records before it.
#[derive(Default)]
pub(super) struct Chain([u8; 32]);

impl Chain {
    pub fn beginning() -> Vec<u8> {
        [MAGIC, &VERSION.to_le_bytes()].concat()
    }

    pub fn write(&mut self, time: Moment, event: &Event, bytes: &mut Vec<u8>) {
        let body = wire::encode(&(time, event)).expect("events contain only numbers and bytes");
        let length = body.len() as u32;
        bytes.extend([length, !length].into_iter().flat_map(u32::to_le_bytes));
        bytes.extend_from_slice(&body);
        bytes.extend(self.check(&body));
    }

    fn check(&mut self, body: &[u8]) -> [u8; 4] {
        self.0 = *blake3::keyed_hash(&self.0, body).as_bytes();
        *self.0.first_chunk().expect("a hash has 32 bytes")
    }

    /// Removes a record from the front. Returns `Ok(None)` if the bytes end within it, and `Err` if it is damaged.
    fn read(&mut self, rest: &mut &[u8]) -> Result<Option<(Moment, Event)>, ()> {
        let Some((head, after)) = rest.split_first_chunk::<8>() else { return Ok(None) };
        let head = u64::from_le_bytes(*head);
        let length = Some(head as u32).filter(|length| *length == !(head >> 32) as u32).ok_or(())?;
        let Some((body, after)) = after.split_at_checked(length as usize) else { return Ok(None) };
        let Some((check, after)) = after.split_first_chunk() else { return Ok(None) };
        *rest = after;
        (*check == self.check(body)).then(|| wire::decode(body, body.len()).ok()).flatten().map(Some).ok_or(())
    }
}

/// A recording that has been read and checked. Play it with [`Room::replay`](crate::replicate::Room::replay). Clones are
/// cheap.
#[derive(Clone)]
pub struct Recording {
    /// Ordered by time. The first one is the build.
    pub(super) events: Arc<[(Moment, Event)]>,
    /// When the app had caught up, and as which node.
    pub(super) start: Moment,
    pub(super) node: NodeId,
    pub(super) blobs: Arc<BTreeMap<BlobId, Bytes>>,
}

impl Recording {
    /// Reads a recording. A recording that ends early, for example because the game crashed, can still be read and
    /// played; see [`is_complete`](Self::is_complete).
    ///
    /// # Errors
    /// Returns an error if this isn't a recording, if it is damaged or too large, or if it has nothing to show.
    pub fn read(mut reader: impl Read) -> Result<Self, ReplayError> {
        let mut take = |limit: usize| {
            let mut bytes = Vec::new();
            let read = reader.by_ref().take(limit as u64).read_to_end(&mut bytes);
            read.map(|_| bytes).map_err(|error| ReplayError::Unreadable(Arc::new(error)))
        };
        let beginning = take(Chain::beginning().len())?;
        let version = beginning.strip_prefix(MAGIC).and_then(|version| version.try_into().ok());
        match version.map(u16::from_le_bytes).ok_or(ReplayError::NotARecording)? {
            VERSION => {}
            version => return Err(ReplayError::OtherFormat { version }),
        }
        let bytes = take(RECORDING_BYTES_MAX + 1 - beginning.len())?;
        if beginning.len() + bytes.len() > RECORDING_BYTES_MAX {
            return Err(ReplayError::TooLarge);
        }
        let events = read_events(&bytes, beginning.len())?;
        let start = events
            .iter()
            .find_map(|(time, event)| if let Event::CaughtUp(node) = event { Some((*time, *node)) } else { None });
        let (start, node) = start.ok_or(ReplayError::Empty)?;
        let blobs = events.iter().filter_map(|(_, event)| match event {
            Event::Blob(bytes) => Some((Content::new(bytes.clone())?.id(), bytes.clone())),
            _ => None,
        });
        Ok(Self { blobs: Arc::new(blobs.collect()), events: events.into(), start, node })
    }

    /// Returns how long the recording lasts.
    pub fn duration(&self) -> Duration {
        self.events.last().map_or(Duration::ZERO, |(end, _)| *end - self.start)
    }

    /// Returns `false` if the recording ends early, because its game was killed or the file was cut.
    pub fn is_complete(&self) -> bool {
        matches!(self.events.last(), Some((_, Event::End)))
    }
}

fn read_events(bytes: &[u8], offset: usize) -> Result<Vec<(Moment, Event)>, ReplayError> {
    let (mut rest, mut chain, mut events) = (bytes, Chain::default(), Vec::<(Moment, Event)>::new());
    while !rest.is_empty() {
        let damaged = ReplayError::Damaged { offset: offset + bytes.len() - rest.len() };
        let (time, event) = match (chain.read(&mut rest), events.last()) {
            (Err(()), _) | (_, Some((_, Event::End))) => return Err(damaged),
            (Ok(None), _) => break,
            (Ok(Some(record)), _) => record,
        };
        let is_in_order = events.last().is_none_or(|(last, _)| *last <= time) && time <= TIME_MAX;
        if !is_in_order || matches!(event, Event::Build(_)) != events.is_empty() || !event.is_plausible() {
            return Err(damaged);
        }
        if events.len() == RECORDING_EVENTS_MAX {
            return Err(ReplayError::TooLarge);
        }
        events.push((time, event));
    }
    Ok(events)
}

impl Event {
    /// Returns whether its numbers are small enough to calculate with.
    fn is_plausible(&self) -> bool {
        match self {
            Self::State { index, time, .. } => index.0.max(time.0) < 1 << 62,
            Self::Command { index, time, command, .. } => index.0.max(time.0).max(command.serial.0) < 1 << 62,
            Self::Mark(index) => index.0 < 1 << 62,
            _ => true,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn file() -> Vec<u8> {
        let (mut chain, mut bytes) = (Chain::default(), Chain::beginning());
        let events = [Event::Build("build".into()), Event::CaughtUp(NodeId(7)), Event::Mark(LogIndex(3)), Event::End];
        events.iter().zip(0..).for_each(|(event, time)| chain.write(Moment(time), event, &mut bytes));
        bytes
    }

    // Testers' files contain these bytes.
    #[test]
    fn the_encoding_is_stable() {
        assert_eq!(&blake3::hash(&file()).to_hex()[..16], "de10175e83511956");
    }

    #[test]
    fn every_changed_bit_is_noticed() {
        let file = file();
        assert!(Recording::read(&file[..]).unwrap().is_complete());
        for bit in 0..8 * file.len() {
            let mut changed = file.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            assert!(Recording::read(&changed[..]).is_err(), "bit {bit}");
        }
        let longer = [&file[..], b"x"].concat();
        assert!(matches!(Recording::read(&longer[..]), Err(ReplayError::Damaged { offset }) if offset == file.len()));
    }

    #[test]
    fn a_file_that_ends_early_is_incomplete_or_empty() {
        let file = file();
        let results: Vec<_> = (0..file.len()).map(|end| Recording::read(&file[..end])).collect();
        assert!(results.iter().flatten().all(|recording| !recording.is_complete()));
        assert!(results.is_sorted_by_key(Result::is_ok) && results.last().unwrap().is_ok());
        assert!(!results.iter().any(|result| matches!(result, Err(ReplayError::Damaged { .. }))));
    }

    #[test]
    fn an_endless_file_is_refused() {
        let beginning = Chain::beginning();
        assert!(matches!(Recording::read(beginning.chain(std::io::repeat(0))), Err(ReplayError::TooLarge)));
        assert!(matches!(Recording::read(std::io::repeat(0)), Err(ReplayError::NotARecording)));
    }
}
