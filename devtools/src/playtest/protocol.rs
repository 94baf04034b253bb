//! What the supervisor and its players tell each other: lines of JSON over a socket on the loopback address.

use super::network::Network;
use crate::figures::Figures;
use bevy_quorum::{inspect::SharedTypes, prelude::LogIndex, realtime::ShownValue};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    io::{self, BufRead, Read, Write},
    net::SocketAddr,
    path::PathBuf,
    time::Duration,
};

/// The maximum size of a message.
const LINE_BYTES_MAX: u64 = 1024 * 1024;

/// What a player needs to know when it starts.
#[derive(Clone, Serialize, Deserialize)]
pub struct Seat {
    pub number: usize,
    pub is_scripted: bool,
    /// Whether the process only reports its types, and doesn't play.
    pub(super) is_probe: bool,
    pub(super) supervisor: SocketAddr,
    /// The player's first message. It differs for each process, and other users of the machine can't guess it.
    pub(super) token: u64,
    pub(super) invitation: String,
    /// Whether the room doesn't exist yet, and this player opens it.
    pub(super) opens: bool,
    /// The playtest's temporary folder, and the file to record into.
    pub(super) folder: PathBuf,
    pub(super) recording: Option<PathBuf>,
    pub(super) network: Network,
}

/// From the supervisor to a player.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Order {
    /// The number of windows that share the screen.
    Tile(usize),
    Network(Network),
    CutOff(bool),
    Group(Option<u8>),
    Freeze(bool),
    RequestDigest,
    RequestShown,
    RequestSnapshot,
    /// With the index at which the states were compared.
    Quit(Option<LogIndex>),
}

/// From a player to the supervisor.
#[derive(Debug, Serialize, Deserialize)]
pub enum Report {
    Started {
        has_window: bool,
    },
    Types(SharedTypes),
    Figures(Box<Figures>),
    Digest(LogIndex, String),
    /// Some of the streamed values that the player shows, and whether they are the last.
    Shown(Vec<ShownValue>, bool),
    /// The room has noticed that this player's state differs from another's.
    Diverged,
    EndAfter(Duration),
    Panic(String),
}

pub fn write(mut to: impl Write, message: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    to.write_all(&line)
}

/// Returns `None` if the other side is gone, or says something else.
pub fn read<T: DeserializeOwned>(from: &mut impl BufRead) -> Option<T> {
    let mut line = Vec::new();
    from.take(LINE_BYTES_MAX).read_until(b'\n', &mut line).ok()?;
    serde_json::from_slice(&line).ok()
}
