//! The reasons for refusing a client, and how the client learns them.

use crate::wire::ROOM_FULL;
use axum::extract::ws::{CloseFrame, close_code};

/// Why the server refused or closed a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Refusal {
    /// The client is a web page that isn't [accepted](super::Signaling::origins).
    Origin,
    /// The room's name is too long.
    RoomName,
    /// The server has [too many connections](super::Limits::connections).
    ServerFull,
    /// The client's address has [too many connections](super::Limits::connections_per_address).
    AddressFull,
    /// The room has [too many connections](super::Limits::connections_per_room).
    RoomFull,
    /// The server has [too many rooms](super::Limits::rooms).
    TooManyRooms,
    /// A signal was [too large](super::Limits::signal_bytes).
    SignalTooLarge,
    /// The client sent [too many signals](super::Limits::signals_per_second).
    TooManySignals,
    /// A message was not a signal.
    Malformed,
    /// The client didn't read its messages.
    SlowReader,
    /// The client was [silent for too long](super::Limits::idle).
    Idle,
    /// The relay has [too many connections](super::RelayLimits::connections). Signaling goes on.
    RelayFull,
    /// The client's address has [sent too much](super::RelayLimits::bytes_per_day) through the relay. Signaling goes
    /// on.
    RelayQuota,
    /// The client sends [too fast](super::RelayLimits::bytes_per_second) through the relay, and is slowed down.
    RelayRate,
    /// The client's address has its share of the [room's connections](super::Limits::connections_per_room).
    RoomFullForAddress,
}

impl Refusal {
    /// Returns the close frame that tells the client. Players see the reason of a policy, and of "try again later",
    /// which means that the server is full.
    pub(super) fn close_frame(self) -> CloseFrame {
        let (code, reason) = match self {
            Self::Origin => (close_code::POLICY, "this server doesn't accept this web page"),
            Self::RoomName => (close_code::POLICY, "the room's name is too long"),
            Self::ServerFull => (close_code::AGAIN, "this server has too many connections"),
            Self::AddressFull => (close_code::AGAIN, "too many connections from your address"),
            Self::RoomFull => (close_code::AGAIN, ROOM_FULL),
            Self::RoomFullForAddress => {
                (close_code::AGAIN, &*format!("{ROOM_FULL}: too many connections from your address"))
            }
            Self::TooManyRooms => (close_code::AGAIN, "this server has too many rooms"),
            Self::SignalTooLarge => (close_code::SIZE, "the signal is too large"),
            Self::TooManySignals => (close_code::POLICY, "too many signals"),
            Self::Malformed => (close_code::POLICY, "the message is not a signal"),
            Self::SlowReader => (close_code::POLICY, "the client reads too slowly"),
            Self::Idle => (close_code::AWAY, "the client was silent for too long"),
            Self::RelayFull => (close_code::AGAIN, "the relay has too many connections"),
            Self::RelayQuota => (close_code::AGAIN, "your address has used up the relay's bytes for today"),
            Self::RelayRate => {
                (close_code::AGAIN, "this device has sent faster than the relay allows, and was slowed down")
            }
        };
        CloseFrame { code, reason: reason.into() }
    }
}
