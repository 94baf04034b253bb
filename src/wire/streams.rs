//! The packets of streams. Each stands alone, so any of them may be lost.
//!
//! A packet is a [`StreamHeader`] and any number of sections. A section is a tag, its length in two bytes, the sender's
//! time, and then a report (tag 0) or the samples of one stream (its number plus one). Packets travel as whispers of a
//! reserved kind, and as checkpoints in the log.
//!
//! With 64 added to the tag, each sample also has a [`Note`]. The three highest tags are for games that sync: a [`Standing`], and what
//! a node says for a director that draws no frame.

use super::{Payload, Whisper};
use crate::raft::{LogIndex, NodeId};
use bytes::Bytes;
use std::iter::from_fn;

/// The maximum number of streamed types in a game.
#[doc(hidden)]
pub const STREAMS_MAX: usize = 64;
/// The maximum size of one streamed value, in bytes.
#[doc(hidden)]
pub const SAMPLE_BYTES_MAX: usize = 255;

/// The kind of the whispers that carry packets.
const KIND: u64 = u64::from_le_bytes(*b"quorum:s");
/// Milliseconds would be too coarse: they would make an even movement 3 % faster or slower in each interval.
const TICKS_PER_SECOND: f64 = 10_000.0;
/// The maximum size of a section's beginning, and of a sample's.
const SECTION_BYTES_MAX: usize = 3 + 2 * NUMBER_BYTES_MAX;
const ENTRY_BYTES_MAX: usize = 2 * NUMBER_BYTES_MAX + 1;
const NUMBER_BYTES_MAX: usize = 10;
const STANDING_TAG: u8 = u8::MAX;
const SIGN_OF_LIFE_TAG: u8 = u8::MAX - 1;
const HIDDEN_TAG: u8 = u8::MAX - 2;

/// The beginning of a packet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct StreamHeader {
    /// A hash of the sender's streamed types.
    pub layout: u16,
    /// Differs each time that the sender enters the room. Its clock starts over then.
    pub run: u16,
    /// When the packet was sent, in milliseconds that wrap around.
    pub sent: u16,
}

/// What an app tells each of its peers a few times a second.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct StreamReport {
    /// How much longer than at best the peer's packets take, in milliseconds.
    pub lateness: u16,
    pub focus: Option<[f32; 3]>,
}

/// How well an app would direct. It follows each report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    /// Its mean round trip to the other editors, and the usual length of its frames, in milliseconds.
    pub round_trip: u16,
    pub frame: u16,
    /// Whether its next frame may take long.
    pub expects_long_frame: bool,
    /// Whether it is a visible page, which sends nothing at all during a frame.
    pub is_silent_in_frames: bool,
    /// Whether the rules wouldn't run in it at the moment, for example because of a menu.
    pub is_stalled: bool,
    /// Only the director names one.
    pub heir: Option<NodeId>,
}

/// Which samples a section has.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Batch {
    pub stream: usize,
    /// When they were taken by the sender's clock, in seconds, and how much of the log it had applied.
    pub time: f64,
    pub applied: LogIndex,
    pub has_notes: bool,
}

/// What a transform is relative to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Frame {
    #[default]
    World,
    /// The parent that the receiver's copy has.
    Parent,
    /// The parent that the sender's copy has.
    Entity(u64),
    Platform(u64),
}

/// What only few samples need to say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Note {
    pub frame: Frame,
    /// Whether it follows from a command that its sender only predicts.
    pub is_early: bool,
}

impl Note {
    fn encode(self) -> u64 {
        let frame = match self.frame {
            Frame::World => 0,
            Frame::Parent => 1,
            Frame::Entity(id) => 2 * id,
            Frame::Platform(id) => 2 * id + 1,
        };
        frame << 1 | u64::from(self.is_early)
    }

    fn decode(number: u64) -> Self {
        let frame = match number >> 1 {
            0 => Frame::World,
            1 => Frame::Parent,
            even if even.is_multiple_of(2) => Frame::Entity(even / 2),
            odd => Frame::Platform(odd / 2),
        };
        Self { frame, is_early: number & 1 == 1 }
    }

    /// Returns the number of its bytes.
    pub fn size(self) -> usize {
        (self.encode() | 1).ilog2() as usize / 7 + 1
    }
}

/// A part of a packet.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Section<'a> {
    Report {
        time: f64,
        report: StreamReport,
    },
    Samples {
        batch: Batch,
        entries: &'a [u8],
    },
    Standing(Standing),
    /// The sender's app is in a long frame.
    SignOfLife,
    /// The sender's app draws no frames for now.
    Hidden,
}

/// The packed value of one entity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Entry<'a> {
    pub id: u64,
    /// Counts the entity's teleports, modulo four.
    pub jumps: u8,
    pub note: Note,
    pub value: &'a [u8],
}

/// Returns the whisper that carries a packet.
pub(crate) fn payload(packet: Bytes) -> Payload {
    Payload::Whisper(Whisper { kind: KIND, sequence: 0, body: packet })
}

pub(crate) fn is_in(whisper: &Whisper) -> bool {
    whisper.kind == KIND
}

/// Returns a packet's header, and its sections up to the first malformed one.
pub(crate) fn read(packet: &[u8]) -> Option<(StreamHeader, impl Iterator<Item = Section<'_>>)> {
    let mut rest = packet;
    let mut field = || take(&mut rest).map(u16::from_le_bytes);
    let header = StreamHeader { layout: field()?, run: field()?, sent: field()? };
    Some((header, from_fn(move || take_section(&mut rest)).fuse()))
}

fn take_section<'a>(rest: &mut &'a [u8]) -> Option<Section<'a>> {
    let [tag, length @ ..] = take::<3>(rest)?;
    let mut body = rest.split_off(..usize::from(u16::from_le_bytes(length)))?;
    let time = take_number(&mut body)? as f64 / TICKS_PER_SECOND;
    match tag {
        STANDING_TAG => return take_standing(body).map(Section::Standing),
        SIGN_OF_LIFE_TAG => return Some(Section::SignOfLife),
        HIDDEN_TAG => return Some(Section::Hidden),
        _ => {}
    }
    let Some(stream) = usize::from(tag).checked_sub(1) else {
        let lateness = u16::from_le_bytes(take(&mut body)?);
        let mut part = || take(&mut body).map(f32::from_le_bytes).filter(|part| part.is_finite());
        let focus = part().zip(part()).zip(part()).map(|((x, y), z)| [x, y, z]);
        return Some(Section::Report { time, report: StreamReport { lateness, focus } });
    };
    let applied = LogIndex(take_number(&mut body)?);
    let (stream, has_notes) = stream.checked_sub(STREAMS_MAX).map_or((stream, false), |stream| (stream, true));
    Some(Section::Samples { batch: Batch { stream, time, applied, has_notes }, entries: body })
}

fn take_standing(mut body: &[u8]) -> Option<Standing> {
    let round_trip = u16::from_le_bytes(take(&mut body)?);
    let frame = u16::from_le_bytes(take(&mut body)?);
    let [expects_long_frame, is_silent_in_frames, is_stalled] = take(&mut body)?.map(|flag| flag != 0);
    let heir = take(&mut body).map(u64::from_le_bytes).map(NodeId);
    Some(Standing { round_trip, frame, expects_long_frame, is_silent_in_frames, is_stalled, heir })
}

/// Returns a packet that a node sends for its app: that the app still runs, or that it has been hidden.
pub(crate) fn without_frames(header: StreamHeader, is_hidden: bool) -> Bytes {
    let mut writer = PacketWriter::new(StreamHeader { sent: 0, ..header }, 2 * SECTION_BYTES_MAX);
    let start = writer.begin_section(if is_hidden { HIDDEN_TAG } else { SIGN_OF_LIFE_TAG }, 0.0, 0);
    writer.end_section(start);
    writer.bytes.into()
}

/// Returns a section's entries, up to the first malformed one. `size` is that of each value, unless they differ.
pub(crate) fn entries(mut rest: &[u8], size: Option<usize>, has_notes: bool) -> impl Iterator<Item = Entry<'_>> {
    let mut id = 0_u64;
    let next = move || {
        let head = take_number(&mut rest)?;
        id = id.checked_add((head >> 2) + 1)?;
        let note = if has_notes { Note::decode(take_number(&mut rest)?) } else { Note::default() };
        let size = size.or_else(|| rest.split_off_first().map(|size| usize::from(*size)))?;
        Some(Entry { id, jumps: head as u8 & 3, note, value: rest.split_off(..size)? })
    };
    from_fn(next).fuse()
}

/// Writes packets of a limited size.
#[derive(Clone)]
pub(crate) struct PacketWriter {
    header: StreamHeader,
    bytes_max: usize,
    bytes: Vec<u8>,
    /// Where the last section begins, if it isn't finished, and the stream and the last id in it.
    section: Option<(usize, usize, u64)>,
    finished: Vec<Bytes>,
}

impl PacketWriter {
    pub fn new(header: StreamHeader, bytes_max: usize) -> Self {
        Self { header, bytes_max, bytes: Vec::new(), section: None, finished: Vec::new() }
    }

    pub fn report(&mut self, time: f64, report: StreamReport) {
        let start = self.begin_section(0, time, size_of::<StreamReport>());
        self.bytes.extend(report.lateness.to_le_bytes());
        self.bytes.extend(report.focus.into_iter().flatten().flat_map(f32::to_le_bytes));
        self.end_section(start);
    }

    pub fn standing(&mut self, standing: Standing) {
        let start = self.begin_section(STANDING_TAG, 0.0, size_of::<Standing>());
        self.bytes.extend([standing.round_trip, standing.frame].into_iter().flat_map(u16::to_le_bytes));
        self.bytes
            .extend([standing.expects_long_frame, standing.is_silent_in_frames, standing.is_stalled].map(u8::from));
        self.bytes.extend(standing.heir.into_iter().flat_map(|heir| heir.0.to_le_bytes()));
        self.end_section(start);
    }

    /// Adds a sample. Those of one batch must follow each other, ordered by id. A value has at most
    /// [`SAMPLE_BYTES_MAX`] bytes, and `is_sized` says whether all of its stream have the same number.
    #[inline(always)]
    pub fn sample(&mut self, batch: &Batch, is_sized: bool, entry: Entry) {
        let needed = ENTRY_BYTES_MAX + entry.value.len();
        let (start, last) = match self.section {
            Some((start, stream, last)) if stream == batch.stream && self.bytes.len() + needed <= self.bytes_max => {
                (start, last)
            }
            _ => {
                let tag = batch.stream + 1 + STREAMS_MAX * usize::from(batch.has_notes);
                let start = self.begin_section(tag as u8, batch.time, needed);
                put_number(&mut self.bytes, batch.applied.0);
                (start, 0)
            }
        };
        put_number(&mut self.bytes, (entry.id - last - 1) << 2 | u64::from(entry.jumps & 3));
        if batch.has_notes {
            put_number(&mut self.bytes, entry.note.encode());
        }
        if !is_sized {
            self.bytes.push(entry.value.len() as u8);
        }
        self.bytes.extend_from_slice(entry.value);
        self.section = Some((start, batch.stream, entry.id));
    }

    pub fn finish(mut self) -> Vec<Bytes> {
        self.end_packet();
        self.finished
    }

    fn begin_section(&mut self, tag: u8, time: f64, needed: usize) -> usize {
        self.section.take().into_iter().for_each(|(start, ..)| self.end_section(start));
        if self.bytes.len() + SECTION_BYTES_MAX + needed > self.bytes_max {
            self.end_packet();
        }
        if self.bytes.is_empty() {
            let StreamHeader { layout, run, sent } = self.header;
            self.bytes.reserve(self.bytes_max);
            self.bytes.extend([layout, run, sent].into_iter().flat_map(u16::to_le_bytes));
        }
        let start = self.bytes.len();
        self.bytes.extend([tag, 0, 0]);
        put_number(&mut self.bytes, (time * TICKS_PER_SECOND).round() as u64);
        start
    }

    fn end_section(&mut self, start: usize) {
        let length = (self.bytes.len() - start - 3) as u16;
        self.bytes[start + 1..start + 3].copy_from_slice(&length.to_le_bytes());
    }

    fn end_packet(&mut self) {
        self.section.take().into_iter().for_each(|(start, ..)| self.end_section(start));
        if !self.bytes.is_empty() {
            self.finished.push(std::mem::take(&mut self.bytes).into());
        }
    }
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}

/// Appends a number in as few bytes as possible (LEB128).
#[inline]
fn put_number(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

#[inline]
fn take_number(rest: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let byte = *rest.split_off_first()?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const HEADER: StreamHeader = StreamHeader { layout: 0x0102, run: 7, sent: 9 };

    // Logs and recordings contain these bytes.
    #[test]
    fn the_encoding_is_stable() {
        let (mut writer, batch) =
            (PacketWriter::new(HEADER, 100), Batch { stream: 1, time: 0.5, applied: LogIndex(3), has_notes: false });
        writer.sample(&batch, true, Entry { id: 1, jumps: 0, note: Note::default(), value: b"ab" });
        writer.sample(&batch, true, Entry { id: 4, jumps: 1, note: Note::default(), value: b"cd" });
        writer.report(0.0001, StreamReport { lateness: 5, focus: None });
        assert_eq!(writer.finish(), [&b"\x02\x01\x07\0\x09\0\x02\x09\0\x88\x27\x03\0ab\x09cd\0\x03\0\x01\x05\0"[..]]);
    }

    #[test]
    fn samples_survive_however_they_are_split_into_packets() {
        arbtest::arbtest(|u| {
            let (limit, mut id, mut written) = (u.int_in_range(400..=1_000)?, 0, Vec::new());
            for _ in 0..u.int_in_range(0..=40)? {
                id += 1_u64 << u.int_in_range(0..=40)?;
                written.push((id, u.int_in_range(0..=3)?, vec![7; u.int_in_range(0..=SAMPLE_BYTES_MAX)?]));
            }
            let batch = Batch { stream: STREAMS_MAX - 1, time: 1e9, applied: LogIndex(u64::MAX), has_notes: true };
            let note = Note {
                frame: *u.choose(&[Frame::World, Frame::Parent, Frame::Entity(id + 1), Frame::Platform(id + 1)])?,
                is_early: u.arbitrary()?,
            };
            let mut writer = PacketWriter::new(HEADER, limit);
            for (id, jumps, value) in &written {
                writer.sample(&batch, false, Entry { id: *id, jumps: *jumps, note, value });
            }
            let mut found = Vec::new();
            for packet in writer.finish() {
                assert!(packet.len() <= limit);
                for section in read(&packet).unwrap().1 {
                    let Section::Samples { batch: same, entries: bytes } = section else { panic!("{section:?}") };
                    assert_eq!(same, batch);
                    assert!(entries(bytes, None, true).all(|entry| entry.note == note));
                    found.extend(entries(bytes, None, true).map(|entry| (entry.id, entry.jumps, entry.value.to_vec())));
                }
            }
            assert_eq!(found, written);
            Ok(())
        });
    }

    #[test]
    fn any_bytes_give_ascending_ids_and_a_finite_focus() {
        arbtest::arbtest(|u| {
            let (tag, size, body): (u8, Option<u8>, &[u8]) = u.arbitrary()?;
            let packet = [&[0, 0, 0, 0, 0, 0, tag % 2], &(body.len() as u16).to_le_bytes()[..], body].concat();
            for section in read(&packet).unwrap().1 {
                match section {
                    Section::Report { report, .. } => assert!(report.focus.iter().flatten().all(|it| it.is_finite())),
                    Section::Samples { entries: bytes, .. } => {
                        assert!(
                            entries(bytes, size.map(usize::from), tag > 127).is_sorted_by(|one, next| one.id < next.id)
                        );
                    }
                    other => panic!("the packet has no tag for {other:?}"),
                }
            }
            Ok(())
        });
    }
}
