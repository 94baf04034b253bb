//! The replicated state machine: registers that clients write, read and swap.

use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

/// What an operation does with a register. The reply is the register's previous value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    Write(u64),
    /// Writes `to` if the register holds `from`.
    Swap {
        from: u64,
        to: u64,
    },
    /// Reads with a command in the log.
    ReadByCommand,
    /// Reads the peer's own state, without a command, once the room confirms that it is recent enough.
    Read,
}

/// A register. Its initial value is 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Register(pub u64);

impl Register {
    /// Applies an action and returns the previous value.
    pub fn apply(&mut self, action: Action) -> u64 {
        let previous = self.0;
        match action {
            Action::Write(value) => self.0 = value,
            Action::Swap { from, to } if previous == from => self.0 = to,
            Action::Swap { .. } | Action::ReadByCommand | Action::Read => {}
        }
        previous
    }
}

/// An action on one register. Every operation has a unique number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Operation {
    pub number: u64,
    pub key: u64,
    pub action: Action,
}

impl Portable for Operation {
    const NAME: &'static str = "operation";
}
