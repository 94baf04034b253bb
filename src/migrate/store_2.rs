//! Reads a store of version 2, and turns it into the store of a new room that continues the old one.
//!
//! The old room can't go on as it was: its members prove their invitations in another way. So each node continues alone,
//! with its own key and everything that it has stored.

use super::{former_room::FormerRoom, outdated_link::OutdatedLink};
use crate::storage::{
    Damage, Identity, Shelf,
    load::{Contents, Meta, Records, Refusal, check_outbox, read_log, read_outbox, read_state},
    record::{BASE, COMMIT, GROUPS, INVITATION, KEY, LAST_SERIAL},
};
use crate::{
    raft::{
        ClientSessions, Command, Decision, Digest, Durable, Entry, LogIndex, LogPosition, LogTime, Member, Membership,
        NodeId, Payload, Permission, SNAPSHOT_BYTES_MAX, Serial, Term,
    },
    wire::{DECODE_BYTES_MAX, Invitation, decode_canonical},
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The version of the stores that the first release wrote.
pub(crate) const FORMER_VERSION: u16 = 2;

type Members = BTreeMap<NodeId, Member>;

/// The room's own part of a snapshot: position, time, members, the index of that configuration, and sessions.
type FormerSnapshot = (LogPosition, LogTime, Members, LogIndex, ClientSessions);

#[derive(Serialize, Deserialize)]
struct FormerEntry {
    term: Term,
    index: LogIndex,
    time: LogTime,
    payload: FormerPayload,
}

#[derive(Serialize, Deserialize)]
enum FormerPayload {
    Empty,
    Command(Command),
    Membership(Members),
    Mark,
    Agreed(LogIndex, Digest),
}

/// Reads the whole store. Returns what the new store contains, or the first damage it finds.
pub(crate) fn read<R: Records>(records: &R) -> Result<Contents, Refusal<R::Error>> {
    let meta = Meta(records);
    let (key, link): (_, OutdatedLink) = (SigningKey::from_bytes(&meta.value(KEY)?), meta.value(INVITATION)?);
    let mut invitation =
        Invitation::new(link.rendezvous(), Permission::Editor).map_err(|_| Damage::Value { what: INVITATION })?;
    invitation.cluster = link.successor(&key);
    let identity = Identity { key, invitation };

    let mut history = History::new(identity.node());
    let snapshot = read_state(&meta)?.map(|(room, state)| history.begin(&room, state)).transpose()?;
    let base: LogPosition = meta.value(BASE)?;
    if base.index > history.last {
        return Err(Damage::Value { what: "snapshot" }.into());
    }
    // The stored commit index is only a hint, so the entries after it may be committed, too.
    read_log(records, base.index, |entry: &FormerEntry| entry.index)?.into_iter().for_each(|entry| history.add(entry));
    if history.last < meta.value(COMMIT)? {
        return Err(Damage::Entry { index: history.last.next() }.into());
    }
    let (outbox, last_serial) = (read_outbox(records)?, meta.value(LAST_SERIAL)?);
    check_outbox(&outbox, last_serial)?;
    history.add_pending(outbox);

    let state = FormerRoom { cluster: link.cluster(), snapshot, commands: history.commands }.seal();
    if state.len() > SNAPSHOT_BYTES_MAX {
        return Err(Refusal::TooLarge(state.len()));
    }
    let (end, keys) = ((history.last.next(), history.time), identity.invitation.keys());
    let durable = Durable::continuing(identity.node(), identity.public_key(), keys, end, state);
    Ok(Contents {
        identity,
        durable: Durable { last_serial, ..durable },
        shelf: Shelf::new(),
        groups: meta.value(GROUPS)?,
    })
}

/// Collects the commands that take effect, by the same rules as the consensus core.
struct History {
    node: NodeId,
    last: LogIndex,
    time: LogTime,
    membership: Membership,
    sessions: ClientSessions,
    /// This node's last command that the room has decided, in any session.
    decided: Option<Serial>,
    commands: Vec<Entry>,
}

impl History {
    fn new(node: NodeId) -> Self {
        let (last, time, membership, sessions) = Default::default();
        Self { node, last, time, membership, sessions, decided: None, commands: Vec::new() }
    }

    /// Begins after a snapshot.
    fn begin(&mut self, room: &[u8], state: Bytes) -> Result<(Bytes, LogTime), Damage> {
        let (position, time, members, _, sessions): FormerSnapshot =
            decode_canonical(room, DECODE_BYTES_MAX).map_err(|_| Damage::Value { what: "snapshot" })?;
        self.decided = sessions.last_of(self.node);
        (self.last, self.time, self.membership.members, self.sessions) = (position.index, time, members, sessions);
        Ok((state, time))
    }

    fn add(&mut self, FormerEntry { term, index, time, payload }: FormerEntry) {
        // The log keeps some entries that the snapshot covers.
        if index <= self.last {
            return;
        }
        (self.last, self.time) = (index, time);
        match payload {
            FormerPayload::Membership(members) => {
                self.membership.members = members;
                self.sessions.configure(&self.membership, time);
            }
            FormerPayload::Command(command) => {
                let (author, serial) = (command.author, command.serial);
                if !self.sessions.decide(author, serial, time, Decision { index, rejection: None }) {
                    return;
                }
                if author == self.node {
                    self.decided = Some(serial);
                }
                if self.membership.may_edit(author) {
                    self.commands.push(Entry { term, index, time, payload: Payload::Command(command) });
                }
            }
            FormerPayload::Empty | FormerPayload::Mark | FormerPayload::Agreed(..) => {}
        }
    }

    /// Appends this node's commands that haven't reached the log. Now that it is alone, nothing else could come first.
    fn add_pending(&mut self, outbox: BTreeMap<Serial, Bytes>) {
        for (serial, body) in outbox.into_iter().filter(|(serial, _)| Some(*serial) > self.decided) {
            self.last = self.last.next();
            let payload = Payload::Command(Command { author: self.node, serial, body });
            self.commands.push(Entry { term: Term(0), index: self.last, time: self.time, payload });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Standing;

    const OWN: NodeId = NodeId(1);
    const OTHER: NodeId = NodeId(2);
    const VIEWER: NodeId = NodeId(3);

    fn members(nodes: &[NodeId]) -> FormerPayload {
        let member = |node| {
            let permission = if node == VIEWER { Permission::Viewer } else { Permission::Editor };
            (node, Member { standing: Standing::Voter, permission, key: [0; 32], session: LogIndex(1) })
        };
        FormerPayload::Membership(nodes.iter().copied().map(member).collect())
    }

    fn command(author: NodeId, serial: u64) -> FormerPayload {
        FormerPayload::Command(Command { author, serial: Serial(serial), body: Bytes::new() })
    }

    /// Returns the index, the author and the serial of each command that the new room starts with.
    fn kept(log: Vec<FormerPayload>, outbox: &[u64]) -> Vec<(u64, NodeId, u64)> {
        let mut history = History::new(OWN);
        for (index, payload) in (1..).map(LogIndex).zip(log) {
            history.add(FormerEntry { term: Term(1), index, time: LogTime(0), payload });
        }
        history.add_pending(outbox.iter().map(|serial| (Serial(*serial), Bytes::new())).collect());
        let describe = |entry: Entry| match entry.payload {
            Payload::Command(command) => (entry.index.0, command.author, command.serial.0),
            payload => panic!("{payload:?} isn't a command"),
        };
        history.commands.into_iter().map(describe).collect()
    }

    #[test]
    fn duplicates_and_the_commands_of_viewers_and_strangers_are_left_out() {
        let stranger = NodeId(9);
        let commands = [(OTHER, 1), (OTHER, 1), (VIEWER, 1), (stranger, 1), (OTHER, 2)];
        let log = [members(&[OWN, OTHER, VIEWER])].into_iter().chain(commands.map(|(node, n)| command(node, n)));
        assert_eq!(kept(log.collect(), &[]), [(2, OTHER, 1), (6, OTHER, 2)]);
    }

    #[test]
    fn a_pending_command_that_has_reached_the_log_counts_once() {
        let log = || vec![members(&[OWN, OTHER]), command(OWN, 1), members(&[OTHER])];
        assert_eq!(kept(log(), &[1, 2, 3]), [(2, OWN, 1), (4, OWN, 2), (5, OWN, 3)]);
    }

    #[test]
    fn a_node_that_was_never_admitted_keeps_its_pending_commands() {
        assert_eq!(kept(Vec::new(), &[1]), [(1, OWN, 1)]);
    }
}
