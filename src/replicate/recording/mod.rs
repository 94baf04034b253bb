//! Records what an app sees of its room, and plays it back.

mod blobs;
mod file;
mod playback;
mod recorder;

pub(super) use blobs::{RecordedBlobs, record_blobs};
pub(crate) use file::Event;
pub use file::{RECORDING_BYTES_MAX, RECORDING_EVENTS_MAX, Recording};
pub use playback::Playback;
pub(super) use playback::{Cue, launch, play};
pub(crate) use recorder::Recorder;
pub(super) use recorder::Sink;
