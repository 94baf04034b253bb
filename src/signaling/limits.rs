//! The limits on what clients of a signaling server can use.

use std::time::Duration;

/// Limits on clients' use of a signaling server.
///
/// A connection uses at most 10 × `signal_bytes` of memory for messages: 2 × for one that is arriving, and 8 × for
/// those waiting to be read. With the defaults, one address can therefore occupy 160 MiB.
///
/// ```
/// use bevy_quorum::signaling::{Limits, Signaling};
///
/// let signaling = Signaling::new(Limits { rooms: 10, ..Limits::default() });
/// let server = signaling.serve(([127, 0, 0, 1], 0))?;
/// # Ok::<(), std::io::Error>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum number of simultaneous connections, each of which takes a file descriptor. The default is 50,000.
    pub connections: usize,
    /// The maximum number of connections from one IPv4 address or one IPv6 /64 network. A peer has two. The default is
    /// 256.
    pub connections_per_address: usize,
    /// The maximum number of connections in one room. A peer has one in each of two rooms. The default is 128. One
    /// address can take half of those that others leave free. Players may share a router, so allow at least twice as
    /// many connections as players.
    pub connections_per_room: usize,
    /// The maximum number of rooms. A game's room counts as two and is forgotten when its last peer leaves. The default
    /// is 20,000.
    pub rooms: usize,
    /// The maximum size of a signal, in bytes. The default is 65,536.
    pub signal_bytes: usize,
    /// The maximum number of messages per second from one connection, after a burst of ten times as many. The default
    /// is 50.
    pub signals_per_second: u32,
    /// How long a connection may be silent. The server pings it twice before that. The default is 90 s. A client
    /// must read each message within a third of this time.
    pub idle: Duration,
}

impl Limits {
    /// A message is read as a whole before its size is checked, so that the server can tell the sender about the limit.
    /// A message of more than twice the limit ends the connection immediately.
    pub(super) fn message_bytes(&self) -> usize {
        self.signal_bytes.saturating_mul(2)
    }

    /// Returns the maximum number of bytes that may wait for a peer to read them.
    pub(super) fn queue_bytes(&self) -> usize {
        self.signal_bytes.saturating_mul(8)
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections: 50_000,
            connections_per_address: 256,
            connections_per_room: 128,
            rooms: 20_000,
            signal_bytes: 64 * 1024,
            signals_per_second: 50,
            idle: Duration::from_secs(90),
        }
    }
}
