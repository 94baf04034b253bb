//! Draws messages for a node. Most are close to its state, because it ignores complete nonsense immediately.

use arbtest::arbitrary::{Result, Unstructured};
use bevy_quorum::raft::{
    Blocked, Command, Decision, Digest, Entry, InvitationKeys, LogIndex, LogPosition, LogTime, Marked, Member,
    MemberChange, Membership, MembershipRequest, Message, MessageBody, Moment, Node, NodeId, Payload, Permission,
    Rejection, Serial, Snapshot, Standing, Term,
};
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// The node under test.
pub const ME: NodeId = NodeId(3);
/// Peers that are usually members.
pub const PEERS: [NodeId; 4] = [NodeId(1), NodeId(2), NodeId(4), NodeId(5)];
/// A peer that is never a member.
const STRANGER: NodeId = NodeId(9);
/// Sizes of command bodies. The last one is a byte too large.
const BODY_BYTES: [usize; 4] = [0, 3, 4 * 1024, 4 * 1024 + 1];

/// Draws messages and other inputs for `node`, whose clock shows `now`.
pub struct Draw<'a, 'b> {
    pub u: &'a mut Unstructured<'b>,
    pub node: &'a Node,
    pub now: Moment,
}

impl Draw<'_, '_> {
    pub fn message(&mut self) -> Result<Message> {
        Ok(Message { term: self.term()?, body: self.body()? })
    }

    fn body(&mut self) -> Result<MessageBody> {
        Ok(match self.u.int_in_range(0..=22)? {
            0 => MessageBody::PreVote { last: self.position()? },
            1 => {
                let ahead = if self.u.arbitrary()? { Some(self.position()?) } else { None };
                MessageBody::PreVoteReply { asked: self.term()?, granted: self.u.arbitrary()?, ahead }
            }
            2 => MessageBody::Vote { last: self.position()?, transfer: self.u.arbitrary()? },
            3 => MessageBody::VoteReply { granted: self.u.arbitrary()? },
            4..=6 => {
                let (previous, entries) = self.entries()?;
                let (commit, durable, sent) = (self.index()?, self.index()?, self.moment()?);
                MessageBody::Append { previous, entries: entries.into(), commit, durable, sent }
            }
            7 => MessageBody::Appended { matched: self.index()? },
            8 => MessageBody::Mismatch { hint: self.position()?, sent: self.moment()? },
            9 => MessageBody::CommitUpdate { commit: self.position()?, durable: self.index()? },
            10 => {
                let (commit, round, sent) = (self.position()?, self.number()?, self.moment()?);
                MessageBody::Heartbeat { commit, round, election_timeout_ms: self.u.arbitrary()?, sent }
            }
            11 => {
                let (priority, round, sent) = (self.u.arbitrary()?, self.number()?, self.moment()?);
                MessageBody::HeartbeatReply { priority, round, sent, marked: self.marked()? }
            }
            12 => MessageBody::CatchUp { last: self.position()? },
            13 => {
                let (previous, entries) = self.entries()?;
                MessageBody::CatchUpReply {
                    previous,
                    entries: entries.into(),
                    last: self.position()?,
                    commit: self.index()?,
                }
            }
            14 => MessageBody::Outdated,
            15 => self.forward()?,
            16 => {
                let (appended, gap, sent) = (self.serial()?, self.u.arbitrary()?, self.moment()?);
                let blocked = if self.u.arbitrary()? { Some(Blocked::Full) } else { None };
                MessageBody::Forwarded { appended, gap, blocked, sent }
            }
            17 => MessageBody::UnknownSession { session: self.index()? },
            18 => MessageBody::ReadIndex { question: self.number()? },
            19 => MessageBody::ReadIndexReply { question: self.number()?, index: self.index()? },
            20 => MessageBody::TimeoutNow { last: self.position()? },
            21 => match self.u.int_in_range(0..=3)? {
                0 => MessageBody::Retire,
                1 => MessageBody::ChangeMembership(self.membership_request()?),
                2 => MessageBody::ViewOnly { since: self.index()? },
                _ => MessageBody::LostEntries { until: self.index()? },
            },
            _ if self.u.arbitrary()? => self.chunk()?,
            _ => self.chunk_received()?,
        })
    }

    fn chunk_received(&mut self) -> Result<MessageBody> {
        let mut missing = Vec::new();
        for _ in 0..self.u.int_in_range(0..=17)? {
            missing.push(self.number()?..self.number()?);
        }
        let (mark, received, sent) = (self.index()?, self.number()?, self.moment()?);
        Ok(MessageBody::SnapshotReceived { mark, received, missing, sent })
    }

    /// Draws a possible member or, sometimes, the stranger.
    pub fn node_id(&mut self) -> Result<NodeId> {
        Ok(match self.u.int_in_range(0..=9)? {
            0 => STRANGER,
            1 => ME,
            _ => *self.u.choose(&PEERS)?,
        })
    }

    pub fn membership(&mut self) -> Result<Membership> {
        let mut members = BTreeMap::new();
        for node in PEERS.into_iter().chain([ME]) {
            if self.u.ratio(3, 4)? {
                members.insert(node, self.member()?);
            }
        }
        let invitations = InvitationKeys { epoch: self.u.int_in_range(0..=1)?, ..InvitationKeys::default() };
        Ok(Membership { members, invitations })
    }

    pub fn membership_request(&mut self) -> Result<MembershipRequest> {
        let change = match self.u.int_in_range(0..=4)? {
            0 => MemberChange::RenewInvitations,
            1 | 2 => MemberChange::Remove(self.node_id()?),
            _ => MemberChange::Permit(self.node_id()?, self.permission()?),
        };
        let epoch = if self.u.ratio(7, 8)? { self.node.membership().invitations.epoch.wrapping_add(1) } else { 7 };
        Ok(MembershipRequest { change, invitations: InvitationKeys { epoch, ..InvitationKeys::default() } })
    }

    fn permission(&mut self) -> Result<Permission> {
        Ok(*self.u.choose(&[Permission::Viewer, Permission::Editor, Permission::Owner])?)
    }

    fn member(&mut self) -> Result<Member> {
        let standing = if self.u.ratio(2, 3)? { Standing::Voter } else { Standing::Learner };
        let permission = self.permission()?;
        let session = if self.u.ratio(7, 8)? { LogIndex(1) } else { self.index()? };
        Ok(Member { standing, permission, key: [0; 32], session })
    }

    fn term(&mut self) -> Result<Term> {
        let own = self.node.term().0;
        Ok(Term(match self.u.int_in_range(0..=15)? {
            0 => own.saturating_sub(1),
            1..=3 => own.saturating_add(1),
            4 => *self.u.choose(&[0, 1 << 62, (1 << 62) + 1, u64::MAX])?,
            _ => own,
        }))
    }

    /// Draws an index, usually in the log or close to its end.
    pub fn index(&mut self) -> Result<LogIndex> {
        let node = self.node;
        let known = [node.last(), node.commit(), node.applied(), node.base().index, node.durable(), LogIndex(0)];
        let at = self.u.choose(&known)?.0;
        Ok(LogIndex(match self.u.int_in_range(0..=15)? {
            0..=3 => at.saturating_add(1),
            4..=5 => at.saturating_sub(1),
            6 => at.saturating_add(self.u.int_in_range(0..=300)?),
            7 => *self.u.choose(&[1 << 62, u64::MAX - 1, u64::MAX])?,
            _ => at,
        }))
    }

    fn position(&mut self) -> Result<LogPosition> {
        let index = self.index()?;
        let held = self.node.position_at(index).filter(|_| index > LogIndex(0));
        match held {
            Some(position) if self.u.ratio(3, 4)? => Ok(position),
            _ => Ok(LogPosition { term: self.term()?, index }),
        }
    }

    pub fn moment(&mut self) -> Result<Moment> {
        Ok(match self.u.int_in_range(0..=7)? {
            0 => Moment(u64::MAX),
            1 => Moment::ZERO,
            2 => self.now + Duration::from_millis(1),
            3 => Moment(self.now.0.saturating_sub(50_000_000)),
            _ => self.now,
        })
    }

    fn number(&mut self) -> Result<u64> {
        Ok(match self.u.int_in_range(0..=7)? {
            0 => u64::MAX,
            1 => self.u.arbitrary()?,
            2 => self.u.int_in_range(0..=20_000)?,
            _ => self.u.int_in_range(0..=1_000)?,
        })
    }

    fn serial(&mut self) -> Result<Serial> {
        let far = *self.u.choose(&[1 << 62, (1 << 62) + 1, u64::MAX])?;
        Ok(Serial(if self.u.ratio(1, 16)? { far } else { self.u.int_in_range(0..=9)? }))
    }

    fn digest(&mut self) -> Result<Digest> {
        let made = self.node.snapshot().filter(|_| self.u.arbitrary().unwrap_or_default());
        Ok(made.map_or(Digest([7; 32]), |snapshot| snapshot.digest()))
    }

    fn marked(&mut self) -> Result<Marked> {
        let made = if self.u.arbitrary()? { Some((self.index()?, self.digest()?)) } else { None };
        let wants = if self.u.arbitrary()? { Some(self.index()?) } else { None };
        let fetches = if self.u.arbitrary()? { Some(self.index()?) } else { None };
        Ok(Marked { makes: self.u.arbitrary()?, made, wants, fetches })
    }

    fn payload(&mut self) -> Result<Payload> {
        Ok(match self.u.int_in_range(0..=9)? {
            0 => Payload::Membership(self.membership()?.into()),
            1 => Payload::Mark,
            2 => Payload::Agreed { mark: self.index()?, digest: self.digest()? },
            3 => Payload::Empty,
            _ => {
                let body = Bytes::from(vec![0; *self.u.choose(&BODY_BYTES)?]);
                Payload::Command(Command { author: self.node_id()?, serial: self.serial()?, body })
            }
        })
    }

    /// Draws entries and the position before them, usually as a leader would send them.
    fn entries(&mut self) -> Result<(LogPosition, Vec<Entry>)> {
        let previous = self.position()?;
        let (mut last, mut entries) = (previous, Vec::new());
        for _ in 0..self.u.int_in_range(0..=6)? {
            let held = self.node.entry(LogIndex(last.index.0.saturating_add(1))).cloned();
            let entry = match held {
                Some(entry) if self.u.arbitrary()? => entry,
                _ => self.entry_after(last)?,
            };
            last = entry.position();
            entries.push(entry);
        }
        Ok((previous, entries))
    }

    fn entry_after(&mut self, last: LogPosition) -> Result<Entry> {
        let skewed = self.u.ratio(1, 16)?;
        let index = if skewed { self.index()? } else { LogIndex(last.index.0.saturating_add(1)) };
        let term = match self.u.int_in_range(0..=7)? {
            0 => self.term()?,
            1..=2 => self.node.term().max(last.term),
            _ => last.term,
        };
        let time = LogTime(if self.u.ratio(1, 16)? { u64::MAX } else { self.u.int_in_range(0..=90)? * 1_000 });
        Ok(Entry { term, index, time, payload: self.payload()? })
    }

    fn forward(&mut self) -> Result<MessageBody> {
        let mut commands = Vec::new();
        let mut serial = self.serial()?;
        for _ in 0..self.u.int_in_range(0..=4)? {
            commands.push((serial, Bytes::from(vec![1; *self.u.choose(&BODY_BYTES)?])));
            serial = if self.u.ratio(7, 8)? { Serial(serial.0.saturating_add(1)) } else { self.serial()? };
        }
        let session = if self.u.ratio(3, 4)? { LogIndex(1) } else { self.index()? };
        Ok(MessageBody::Forward { session, after: self.serial()?, commands, sent: self.moment()? })
    }

    /// Draws one chunk of a snapshot, or all of it.
    fn chunk(&mut self) -> Result<MessageBody> {
        let (mark, membership) = (self.position()?, self.membership()?);
        let room = self.room(mark, &membership)?;
        let state = Bytes::from(vec![5; self.u.int_in_range(0..=2_000)?]);
        let bytes: Bytes = [&(room.len() as u32).to_le_bytes()[..], &room, &state].concat().into();
        let snapshot = Snapshot::from_parts(&room, state);
        let digest = snapshot.map_or(Digest([0; 32]), |snapshot| snapshot.digest());
        let (mut offset, mut end, mut total) = (0, bytes.len(), bytes.len() as u64);
        if self.u.ratio(1, 3)? {
            offset = self.u.int_in_range(0..=bytes.len())?;
            end = self.u.int_in_range(offset..=bytes.len())?;
        }
        let mut start = offset as u64;
        if self.u.ratio(1, 8)? {
            (start, total) = (self.number()?, self.number()?);
        }
        let bytes = bytes.slice(offset..end);
        Ok(MessageBody::Snapshot { mark, digest, total, offset: start, bytes, sent: self.moment()? })
    }

    /// Draws a snapshot's encoded room.
    fn room(&mut self, mark: LogPosition, membership: &Membership) -> Result<Vec<u8>> {
        let mut sessions = BTreeMap::new();
        for (node, member) in &membership.members {
            sessions.insert(*node, self.session(member.session)?);
        }
        let set = if self.u.ratio(3, 4)? { LogIndex(1).min(mark.index) } else { self.index()? };
        let room = (mark, LogTime(self.u.int_in_range(0..=90_000)?), membership, set, sessions);
        Ok(bincode::serde::encode_to_vec(room, bincode::config::standard()).expect("a room can be encoded"))
    }

    fn session(&mut self, opened: LogIndex) -> Result<Session> {
        let last = if self.u.arbitrary()? { Some(self.serial()?) } else { None };
        let rejection = if self.u.arbitrary()? { Some(Rejection::NotPermitted) } else { None };
        let recent = last.map(|last| (last, Decision { index: self.node.commit(), rejection })).into_iter().collect();
        Ok((opened, last, LogTime(self.u.int_in_range(0..=90_000)?), recent))
    }
}

/// A session as encoded: the index where it started, its last serial, that serial's time, and its latest outcomes.
type Session = (LogIndex, Option<Serial>, LogTime, Vec<(Serial, Decision)>);
