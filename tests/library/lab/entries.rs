//! Shorthand for entries, configurations and snapshots.

use super::{A, B, ME};
use bevy_quorum::raft::{
    Command, Decision, Entry, InvitationKeys, LogIndex, LogPosition, LogTime, Member, Membership, NodeId, Payload,
    Permission, Serial, Snapshot, Standing, Term,
};
use bytes::Bytes;
use std::collections::BTreeMap;

pub fn at(term: u64, index: u64) -> LogPosition {
    LogPosition { term: Term(term), index: LogIndex(index) }
}

/// Returns an empty entry.
pub fn entry(term: u64, index: u64) -> Entry {
    Entry { term: Term(term), index: LogIndex(index), time: LogTime(0), payload: Payload::Empty }
}

/// Returns an entry with one of A's commands.
pub fn command(term: u64, index: u64, serial: u64) -> Entry {
    let payload = Payload::Command(Command { author: A, serial: Serial(serial), body: Bytes::new() });
    Entry { payload, ..entry(term, index) }
}

/// Returns an entry that changes the configuration.
pub fn configuration(term: u64, index: u64, voters: &[NodeId], learners: &[NodeId]) -> Entry {
    Entry { payload: Payload::Membership(membership(voters, learners).into()), ..entry(term, index) }
}

pub fn membership(voters: &[NodeId], learners: &[NodeId]) -> Membership {
    let voters = voters.iter().map(|node| (*node, member(Standing::Voter, 1)));
    let learners = learners.iter().map(|node| (*node, member(Standing::Learner, 1)));
    Membership { members: voters.chain(learners).collect(), ..Membership::default() }
}

pub fn member(standing: Standing, session: u64) -> Member {
    Member { standing, permission: Permission::Owner, key: [0; 32], session: LogIndex(session) }
}

/// Returns a snapshot of a room with three voters, after A's commands up to serial `last_serial` were applied.
pub fn snapshot(position: LogPosition, last_serial: u64, state: &[u8]) -> Snapshot {
    let room = room(position, last_serial);
    Snapshot::from_parts(&room, Bytes::copy_from_slice(state)).expect("the room is valid")
}

/// Returns the encoded room from the same [`snapshot`]: everything in it but the game's state.
pub fn room(position: LogPosition, last_serial: u64) -> Vec<u8> {
    let decision = Decision { index: LogIndex(2), rejection: None };
    let session = |last: Option<Serial>| {
        let recent: Vec<_> = last.into_iter().map(|serial| (serial, decision)).collect();
        (LogIndex(1), last, LogTime(0), recent)
    };
    let members: BTreeMap<_, _> = [ME, A, B].map(|voter| (voter, member(Standing::Voter, 1))).into();
    let sessions: BTreeMap<_, _> =
        [(ME, session(None)), (A, session(Some(Serial(last_serial)))), (B, session(None))].into();
    let room = (position, LogTime(9), members, InvitationKeys::default(), LogIndex(1), sessions);
    bincode::serde::encode_to_vec(room, bincode::config::standard()).expect("a room can be encoded")
}

/// Returns all bytes of a snapshot, as leaders send them.
pub fn image(snapshot: &Snapshot) -> Bytes {
    let room = snapshot.room();
    [&(room.len() as u32).to_le_bytes()[..], &room, &snapshot.state].concat().into()
}
