//! Commands that both consensus and the shared state read.
//!
//! Their envelopes are like those of a game's commands. Every build lists their names, so a build that lacks them is
//! treated like any other that lacks a command.

use super::{decode, encode};
use crate::raft::{KeptIds, LogIndex, LogTime, Past};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The names of commands that only the room itself can give begin with this.
pub(crate) const RESERVED: &str = "room:";
pub(crate) const BLOB_ANNOUNCEMENT: &str = "room:announce_blob";
/// Follows a player's build in a room that carries work, so that another branch learns that this player was there.
pub(crate) const ARRIVAL: &[u8] = b"\x0croom:arrival\0\0";
/// The name of the commands with which an owner loads a save.
pub(crate) const LOAD: &str = "quorum:load";
/// The name of the command with a player's messages to the director.
pub(crate) const POST: &str = "quorum:post";
/// A post without messages. The director gives one when players have changed its world in another way.
pub(crate) const SIGN_OF_PLAY: &[u8] = b"\x0bquorum:post\0\0\0";
/// The same when its rules may have answered messages with commands. Another director would answer them a second time.
pub(crate) const SIGN_OF_ANSWERS: &[u8] = b"\x0bquorum:post\0\0\x01\0\0";

/// What the owner of a room has chosen for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rules {
    pub players_max: Option<u16>,
    pub only_owners_remove: bool,
    /// Only the logs of stored [pairs](crate::migrate::pairs) set this.
    pub alone_after_ms: Option<u32>,
}

impl Rules {
    pub const NAME: &str = "quorum:rules";

    /// Encodes the command that sets these rules.
    pub fn seal(self) -> Bytes {
        seal(Self::NAME, &encode(&self).expect("rules contain only numbers"))
    }

    /// Returns the rules that a command sets.
    pub fn open(command: &[u8]) -> Option<Self> {
        let body = open(Self::NAME, command)?;
        decode(body, body.len()).ok()
    }

    /// Returns whether a command would set rules, with or without a time limit.
    pub fn are_in(command: &[u8]) -> bool {
        open(Self::NAME, bare(command)).is_some()
    }

    /// Returns a command that every build rejects. It takes the place of forbidden rules, because serials have no gaps.
    pub fn refused() -> Bytes {
        // Without the outer envelope, its author would take it for the room's own command, and never settle it.
        Expiring { deadline: LogTime(u64::MAX), command: &seal("room:rules", &[]) }.seal()
    }
}

/// Where a room has last withheld its past from newcomers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cutoff {
    /// These two tell apart the cutoffs of different branches.
    pub index: LogIndex,
    pub time: LogTime,
    /// The work before it.
    pub work: KeptIds,
}

impl Cutoff {
    pub const NAME: &str = "quorum:cutoff";
}

/// A game's command that counts only if a leader appends it in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Expiring<'a> {
    pub deadline: LogTime,
    /// Empty once its author has given up on it.
    pub command: &'a [u8],
}

impl<'a> Expiring<'a> {
    pub const NAME: &'static str = "quorum:expiring";

    /// Returns a command without any effect. It takes the place of another one, because serials have no gaps.
    pub fn expired() -> Bytes {
        Self { deadline: LogTime(0), command: &[] }.seal()
    }

    pub fn seal(self) -> Bytes {
        seal(Self::NAME, &[&self.deadline.0.to_le_bytes(), self.command].concat())
    }

    pub fn open(command: &'a [u8]) -> Option<Self> {
        let (deadline, command) = open(Self::NAME, command)?.split_first_chunk()?;
        Some(Self { deadline: LogTime(u64::from_le_bytes(*deadline)), command })
    }

    /// Returns whether the command has no effect if it is appended at `time`.
    pub fn is_over(self, time: LogTime) -> bool {
        self.command.is_empty() || time > self.deadline
    }
}

/// Ends the commands that a node has carried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Merged {
    /// How long their branch went on after the last of them.
    pub idle_ms: u32,
    /// The time that their branch had reached.
    pub time: LogTime,
}

impl Merged {
    pub const NAME: &str = "room:merged";

    pub fn seal(self) -> Bytes {
        seal(Self::NAME, &encode(&self).expect("it contains only numbers"))
    }

    pub fn open(command: &[u8]) -> Option<Self> {
        let body = open(Self::NAME, command)?;
        decode(body, body.len()).ok()
    }
}

/// What a command means to a room that carries work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Worth {
    /// A player's own doing, which must not get lost.
    Work,
    /// What the library does for a player, such as saving positions. It is carried, but counts for no rank and no copy.
    Chore,
    /// It only concerns its own branch.
    Local,
}

impl Worth {
    pub fn of(command: &[u8]) -> Self {
        let expiring = Expiring::open(command);
        match name_in(expiring.map_or(command, |expiring| expiring.command)) {
            b"room:announce_blob" | b"room:arrival" | b"quorum:couch" | b"quorum:level" | b"quorum:owned" => {
                Self::Chore
            }
            // With a time limit, these two take entities from their owners.
            b"room:streams" | b"quorum:take" if expiring.is_none() => Self::Chore,
            b"quorum:take" | b"quorum:direct" | b"quorum:pause" | b"quorum:ready" | b"quorum:rules" => Self::Local,
            name if name.starts_with(RESERVED.as_bytes()) => Self::Local,
            _ => Self::Work,
        }
    }
}

/// Returns a command without its past and its time limit.
pub(crate) fn bare(command: &[u8]) -> &[u8] {
    let (_, command) = Past::split(command);
    Expiring::open(command).map_or(command, |expiring| expiring.command)
}

pub(crate) fn is_load(command: &[u8]) -> bool {
    name_in(bare(command)) == LOAD.as_bytes()
}

/// Returns whether a command has messages, or is one of the director's signs.
pub(crate) fn is_post(command: &[u8]) -> bool {
    name_in(bare(command)) == POST.as_bytes()
}

/// Returns whether a command only stands for something that the director has done, and that can't be carried.
pub(crate) fn is_sign(command: &[u8]) -> bool {
    [SIGN_OF_PLAY, SIGN_OF_ANSWERS].contains(&command)
}

pub(crate) fn is_checkpoint(command: &[u8]) -> bool {
    name_in(command) == b"room:streams"
}

/// Returns the name and the version of a command's type.
pub(crate) fn type_of(command: &[u8]) -> Option<(&str, u16)> {
    let command = bare(command);
    let name = std::str::from_utf8(name_in(command)).ok()?;
    Some((name, u16::from_le_bytes(*command.get(1 + name.len()..)?.first_chunk()?)))
}

/// Returns whether the room itself has given a command, and not its game.
pub(crate) fn is_from_room(command: &[u8]) -> bool {
    command.get(1..).is_some_and(|name| name.starts_with(RESERVED.as_bytes())) || open(Rules::NAME, command).is_some()
}

/// Returns the name of a command's type, which is empty if the command is malformed.
pub(crate) fn name_of(command: &[u8]) -> String {
    String::from_utf8_lossy(name_in(bare(command))).into_owned()
}

fn name_in(command: &[u8]) -> &[u8] {
    command.split_first().and_then(|(length, rest)| rest.get(..usize::from(*length))).unwrap_or_default()
}

/// Returns whether a command that is still waiting means the same on another branch: it is the game's own and has no
/// time limit, or it announces a blob.
pub(crate) fn is_kept(command: &[u8]) -> bool {
    (!is_from_room(command) && open(Expiring::NAME, command).is_none()) || open(BLOB_ANNOUNCEMENT, command).is_some()
}

fn seal(name: &str, body: &[u8]) -> Bytes {
    [&[name.len() as u8], name.as_bytes(), &[0, 0], body].concat().into()
}

fn open<'a>(name: &str, command: &'a [u8]) -> Option<&'a [u8]> {
    command.strip_prefix(&[name.len() as u8])?.strip_prefix(name.as_bytes())?.strip_prefix(&[0, 0])
}

#[cfg(test)]
mod tests {
    use super::*;

    // Stores and other builds contain these bytes.
    #[test]
    fn the_encodings_are_stable() {
        let rules = Rules { players_max: Some(4), only_owners_remove: true, alone_after_ms: None };
        assert_eq!(&rules.seal()[..], b"\x0cquorum:rules\0\0\x01\x04\x01\0");
        assert_eq!(Rules::open(&rules.seal()), Some(rules));
        let expiring = Expiring { deadline: LogTime(258), command: b"x" };
        assert_eq!(&expiring.seal()[..], b"\x0fquorum:expiring\0\0\x02\x01\0\0\0\0\0\0x");
        assert_eq!(Expiring::open(&expiring.seal()), Some(expiring));
    }

    #[test]
    fn truncated_commands_are_neither_rules_nor_expiring() {
        for command in [Rules::default().seal(), Expiring::expired()] {
            for cut in (0..command.len()).map(|length| &command[..length]) {
                assert_eq!((Rules::open(cut), Expiring::open(cut)), (None, None));
            }
        }
    }
}
