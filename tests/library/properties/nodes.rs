//! One node, and peers that may send any message: members and strangers, honest or hostile.

use super::{
    draw::{Draw, ME, PEERS},
    store,
};
use arbtest::arbitrary::{Result, Unstructured};
use bevy_quorum::raft::{
    Ballot, Command, Config, Durable, Effect, Entry, Input, InvitationKeys, Joiner, LogIndex, LogPosition, LogTime,
    Marked, Message, MessageBody, Moment, Node, NodeId, Payload, Permission, ReadId, Serial, Term, WantedSnapshot,
    Write, WriteId,
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

/// The maximum number of steps in a run.
const STEPS_MAX: usize = 400;
/// The number of the node's latest messages that may still get a reply.
const SENT_MAX: usize = 12;
/// The largest message: a frame on a reliable channel, without its header.
const MESSAGE_BYTES_MAX: usize = 16 * 1024 - 12;
/// The maximum number of messages to one peer after one input: those that waited for the disk, a full window, and a few
/// more.
const MESSAGES_MAX: usize = 1_024 + 256 + 64;
/// The largest state of the game.
const STATE_BYTES_MAX: usize = 20_000;

/// Whatever messages a node receives, and whenever its writes complete: it doesn't panic, its queues stay within their
/// limits, it promises only what is durable, and its term, vote, commit index and committed log never go backwards.
pub fn survive_any_messages(bytes: &[u8]) {
    let mut u = Unstructured::new(bytes);
    // An error means that the bytes are used up, which ends the run.
    let _ = Run::new(&mut u).and_then(|mut run| run.run(&mut u));
}

/// The node under test, with its clock, its disk and its game.
struct Run {
    node: Node,
    config: Config,
    now: Moment,
    disk: Durable,
    writes: VecDeque<(WriteId, Write)>,
    sent: VecDeque<(NodeId, Message)>,
    /// The index of the last snapshot the node requested.
    snapshot_index: Option<LogIndex>,
    reads: BTreeSet<ReadId>,
    /// The number of times the node has started.
    starts: u64,
    last_seen: LastSeen,
}

/// What the node had at the last check and must not take back.
struct LastSeen {
    ballot: Ballot,
    commit: LogPosition,
    applied: LogIndex,
}

impl Run {
    fn new(u: &mut Unstructured) -> Result<Self> {
        let (config, disk) = (config(u)?, disk(u)?);
        let node = Node::new(ME, config.clone(), 1, disk.clone(), Moment::ZERO);
        let (ballot, applied) = (node.ballot(), node.applied());
        let last_seen = LastSeen { ballot, commit: LogPosition::default(), applied };
        let mut run = Self {
            node,
            config,
            now: Moment::ZERO,
            disk,
            writes: VecDeque::new(),
            sent: VecDeque::new(),
            snapshot_index: None,
            reads: BTreeSet::new(),
            starts: 1,
            last_seen,
        };
        run.drain();
        Ok(run)
    }

    fn run(&mut self, u: &mut Unstructured) -> Result<()> {
        for _ in 0..STEPS_MAX {
            if u.is_empty() {
                return Ok(());
            }
            self.step(u)?;
            self.drain();
        }
        Ok(())
    }

    fn step(&mut self, u: &mut Unstructured) -> Result<()> {
        match u.int_in_range(0..=24)? {
            0..=7 => self.receive(u)?,
            8..=11 => self.receive_reply(u)?,
            12..=13 => self.wake(u)?,
            14..=16 => self.finish_write(),
            17 => drop(self.node.propose(self.now, Bytes::from(vec![2; u.int_in_range(0..=5_000)?]))),
            18 => {
                let id = ReadId(self.reads.last().map_or(1, |last| last.0 + 1));
                if self.node.read(self.now, id).is_ok() {
                    self.reads.insert(id);
                }
            }
            19 => self.link(u)?,
            20 => self.request(u)?,
            21 => self.deliver_snapshot(u)?,
            22 => self.change(u)?,
            23 => self.fetch_snapshot(u)?,
            _ if u.ratio(1, 4)? => self.restart(u)?,
            _ => self.now = self.now + Duration::from_millis(u.int_in_range(0..=3_000)?),
        }
        Ok(())
    }

    fn draw<'a, 'b>(&'a self, u: &'a mut Unstructured<'b>) -> Draw<'a, 'b> {
        Draw { u, node: &self.node, now: self.now }
    }

    fn receive(&mut self, u: &mut Unstructured) -> Result<()> {
        let from = self.draw(u).node_id()?;
        let permission = if u.ratio(1, 8)? { Permission::Viewer } else { Permission::Editor };
        let message = self.draw(u).message()?;
        self.node.handle(self.now, Input::Receive { from, permission, message });
        Ok(())
    }

    /// Answers one of the node's latest messages with the reply it hopes for.
    fn receive_reply(&mut self, u: &mut Unstructured) -> Result<()> {
        if self.sent.is_empty() {
            return self.wake(u);
        }
        let index = u.int_in_range(0..=self.sent.len() - 1)?;
        let (from, message) = &self.sent[index];
        if let Some(message) = favourable_reply(message) {
            self.node.handle(self.now, Input::Receive { from: *from, permission: Permission::Editor, message });
        }
        Ok(())
    }

    fn wake(&mut self, u: &mut Unstructured) -> Result<()> {
        let deadline = self.node.deadline();
        if deadline != Moment::NEVER {
            self.now = self.now.max(deadline);
        }
        if u.ratio(1, 8)? {
            self.now = self.now + Duration::from_millis(u.int_in_range(0..=20_000)?);
        }
        self.node.handle(self.now, Input::Wake);
        Ok(())
    }

    /// Makes the oldest write durable.
    fn finish_write(&mut self) {
        if let Some((id, write)) = self.writes.pop_front() {
            store::write(&mut self.disk, write);
            self.node.handle(self.now, Input::Persisted(id));
        }
    }

    fn link(&mut self, u: &mut Unstructured) -> Result<()> {
        let node = self.draw(u).node_id()?;
        let permission = *u.choose(&[Permission::Viewer, Permission::Editor])?;
        let joiner = Joiner { node, key: [0; 32], permission, epoch: u.int_in_range(0..=1)? };
        let input = if u.ratio(3, 4)? { Input::Linked(joiner) } else { Input::Unlinked(node) };
        self.node.handle(self.now, input);
        Ok(())
    }

    fn request(&mut self, u: &mut Unstructured) -> Result<()> {
        let to = if u.arbitrary()? { Some(self.draw(u).node_id()?) } else { None };
        let input = match u.int_in_range(0..=8)? {
            0 => Input::Leave,
            1..=4 => Input::Priority(u.arbitrary()?),
            _ => Input::Transfer { to },
        };
        self.node.handle(self.now, input);
        Ok(())
    }

    fn deliver_snapshot(&mut self, u: &mut Unstructured) -> Result<()> {
        let index = if u.ratio(7, 8)? { self.snapshot_index } else { Some(self.draw(u).index()?) };
        if let Some(index) = index {
            let state = Bytes::from(vec![3; u.int_in_range(0..=STATE_BYTES_MAX)?]);
            self.node.handle(self.now, Input::Snapshotted { index, state });
        }
        Ok(())
    }

    /// Reports progress with the snapshot that the node wants to fetch, or delivers something else in its place.
    fn fetch_snapshot(&mut self, u: &mut Unstructured) -> Result<()> {
        let Some(WantedSnapshot { digest, length }) = self.node.wanted_snapshot() else { return Ok(()) };
        let bytes = usize::try_from(length).unwrap_or(usize::MAX);
        let input = match bytes <= STATE_BYTES_MAX && u.arbitrary()? {
            true => Input::SnapshotFetched { digest, bytes: vec![3; bytes].into() },
            false => Input::SnapshotArriving(digest),
        };
        self.node.handle(self.now, input);
        Ok(())
    }

    /// Lets the node's own user request a different configuration.
    fn change(&mut self, u: &mut Unstructured) -> Result<()> {
        if u.arbitrary()? {
            let request = self.draw(u).membership_request()?;
            self.node.request_change(self.now, request);
        } else {
            let membership = self.draw(u).membership()?;
            let _ = self.node.change(membership);
        }
        Ok(())
    }

    /// Crashes the node with some of its writes durable, then restarts it from its disk.
    fn restart(&mut self, u: &mut Unstructured) -> Result<()> {
        let durable = u.int_in_range(0..=self.writes.len())?;
        for (_, write) in self.writes.drain(..).take(durable) {
            store::write(&mut self.disk, write);
        }
        self.starts += 1;
        self.node = Node::new(ME, self.config.clone(), self.starts, self.disk.clone(), self.now);
        self.snapshot_index = None;
        self.reads.clear();
        // A term or a vote that was not durable may be lost, because the node promised neither.
        assert!(self.disk.ballot.term <= self.last_seen.ballot.term);
        let commit = self.node.position_at(self.node.commit()).expect("the commit index is within the log");
        self.last_seen = LastSeen { ballot: self.disk.ballot, commit, applied: self.node.applied() };
        Ok(())
    }

    /// Carries out the node's effects and checks them.
    fn drain(&mut self) {
        let (mut messages, mut chunks) = (BTreeMap::<NodeId, usize>::new(), BTreeMap::<NodeId, usize>::new());
        // A full window of new chunks and one of repeated chunks. The last chunk may exceed the window.
        let chunk_bytes_max = 2 * (self.config.window_bytes + self.config.append_bytes_max);
        while let Some(effect) = self.node.poll() {
            match effect {
                Effect::Persist { id, write } => self.writes.push_back((id, write)),
                Effect::Send { to, message } => {
                    let count = messages.entry(to).or_default();
                    *count += 1;
                    assert!(*count <= MESSAGES_MAX, "{count} messages to {to} after one input");
                    if let MessageBody::Snapshot { bytes, .. } = &message.body {
                        let sum = chunks.entry(to).or_default();
                        *sum += bytes.len();
                        assert!(*sum <= chunk_bytes_max, "{sum} snapshot bytes to {to} after one input");
                    }
                    self.check_message(to, &message);
                    self.sent.push_back((to, message));
                }
                Effect::Apply(batch) => {
                    for applied in batch.applied() {
                        assert!(applied.index > self.last_seen.applied, "entry {} is applied twice", applied.index);
                        self.last_seen.applied = applied.index;
                    }
                }
                Effect::Snapshot { position } => self.snapshot_index = Some(position.index),
                Effect::Restore(snapshot) => self.last_seen.applied = snapshot.position.index,
                Effect::Read { id, .. } => assert!(self.reads.remove(&id), "read {id} ends twice"),
                Effect::Settled { .. } | Effect::Unlink(_) => {}
            }
            while self.sent.len() > SENT_MAX {
                self.sent.pop_front();
            }
        }
        self.check_node();
    }

    /// Asserts that a message fits in a frame and that everything it promises is durable.
    fn check_message(&self, to: NodeId, message: &Message) {
        let bytes =
            bincode::serde::encode_to_vec(message, bincode::config::standard()).expect("messages can be encoded");
        assert!(bytes.len() <= MESSAGE_BYTES_MAX, "{} bytes: {message:?}", bytes.len());
        match &message.body {
            MessageBody::VoteReply { granted: true } => {
                let (sent, durable) = (Ballot { term: message.term, vote: Some(to) }, self.disk.ballot);
                assert!(durable == sent || durable.term > sent.term, "sent {sent:?}, but {durable:?} is durable");
            }
            MessageBody::Appended { matched } => {
                assert!(*matched <= store::last_index(&self.disk) && message.term <= self.disk.ballot.term);
            }
            MessageBody::Forward { commands, .. } => {
                let last = self.disk.last_serial;
                let are_durable = commands.iter().all(|(serial, _)| *serial <= last);
                assert!(are_durable, "sent {commands:?}, but only serials up to {last} are durable");
            }
            _ => {}
        }
    }

    /// Asserts that the node took nothing back and that its queues are within their limits.
    fn check_node(&mut self) {
        let Self { node, last_seen, .. } = self;
        let (ballot, before) = (node.ballot(), last_seen.ballot);
        let has_voted = ballot.term == before.term && before.vote.is_some();
        assert!(ballot.term >= before.term && (!has_voted || ballot == before), "{ballot:?} after {before:?}");
        assert!(node.commit() >= last_seen.commit.index, "the commit index went back");
        // There is no position if the entry has been compacted.
        let is_kept = node.position_at(last_seen.commit.index).is_none_or(|position| position == last_seen.commit);
        assert!(is_kept || last_seen.commit == LogPosition::default(), "a committed entry was replaced");
        let snapshot = node.snapshot().map_or(LogIndex(0), |snapshot| snapshot.position.index);
        let order = [node.base().index, snapshot, node.applied(), node.commit(), node.last()];
        assert!(order.is_sorted(), "base, snapshot, applied, commit index, end of log: {order:?}");
        for queue in node.queues() {
            assert!(queue.length <= queue.limit, "{queue:?}");
        }
        let _ = (node.status(), node.blocked(), node.deadline());
        let commit = node.position_at(node.commit()).expect("the commit index is within the log");
        *last_seen = LastSeen { ballot, commit, applied: last_seen.applied };
    }
}

/// Returns the reply that a message's sender hopes for.
fn favourable_reply(message: &Message) -> Option<Message> {
    let term = message.term;
    let body = match &message.body {
        MessageBody::PreVote { .. } => MessageBody::PreVoteReply { asked: term, granted: true, ahead: None },
        MessageBody::Vote { .. } => MessageBody::VoteReply { granted: true },
        MessageBody::Append { previous, entries, .. } => {
            MessageBody::Appended { matched: LogIndex(previous.index.0 + entries.len() as u64) }
        }
        MessageBody::Heartbeat { round, sent, .. } => {
            let (round, sent, marked) = (*round, *sent, Marked { makes: true, ..Marked::default() });
            MessageBody::HeartbeatReply { priority: 100, round, sent, marked }
        }
        MessageBody::ReadIndex { question } => MessageBody::ReadIndexReply { question: *question, index: LogIndex(1) },
        MessageBody::Forward { commands, sent, .. } => {
            let appended = commands.last().map_or(Serial(0), |(serial, _)| *serial);
            MessageBody::Forwarded { appended, gap: false, blocked: None, sent: *sent }
        }
        MessageBody::Snapshot { mark, offset, bytes, sent, .. } => {
            let (mark, received, sent) = (mark.index, offset + bytes.len() as u64, *sent);
            MessageBody::SnapshotReceived { mark, received, missing: Vec::new(), sent }
        }
        MessageBody::TimeoutNow { last } => {
            let body = MessageBody::Vote { last: *last, transfer: true };
            return Some(Message { term: term.next(), body });
        }
        _ => return None,
    };
    Some(Message { term, body })
}

/// Draws the default settings, or limits small enough to be reached.
fn config(u: &mut Unstructured) -> Result<Config> {
    let (makes_snapshots, witness) = (u.ratio(3, 4)?, u.ratio(1, 8)?);
    let fetch_bytes_min = if u.arbitrary()? { 0 } else { u64::MAX };
    let config = Config { makes_snapshots, witness, fetch_bytes_min, ..Config::default() };
    if u.ratio(1, 3)? {
        return Ok(config);
    }
    Ok(Config {
        append_bytes_max: 300,
        window_bytes: 4_000,
        forward_window_bytes: 1_000,
        uncommitted_bytes_max: 20_000,
        mark_bytes: 500,
        mark_entries: u.int_in_range(1..=20)?,
        tail_bytes: u.int_in_range(0..=1_000)?,
        log_bytes_max: 20_000,
        outbox_commands_max: 8,
        outbox_bytes_max: 20_000,
        reads_max: 4,
        ..config
    })
}

/// Draws a valid disk: empty, or with a log that starts with a configuration.
fn disk(u: &mut Unstructured) -> Result<Durable> {
    match u.int_in_range(0..=7)? {
        0 => return Ok(Durable::default()),
        1 => return Ok(Durable::founding(ME, [0; 32], InvitationKeys::default())),
        2 => {
            let (end, state) = ((LogIndex(40), LogTime(9)), Bytes::from_static(b"state"));
            return Ok(Durable::continuing(ME, [0; 32], InvitationKeys::default(), end, state));
        }
        _ => {}
    }
    // `Draw` needs a node. With this one, it draws indexes close to an empty log.
    let empty = Node::new(ME, Config::default(), 1, Durable::default(), Moment::ZERO);
    let membership = Draw { u, node: &empty, now: Moment::ZERO }.membership()?;
    let entry = |term, index, payload| Entry { term: Term(term), index: LogIndex(index), time: LogTime(0), payload };
    let (mut log, mut term) = (vec![entry(1, 1, Payload::Membership(membership.into()))], 1);
    for index in 2..=u.int_in_range(1..=60)? {
        term += u64::from(u.ratio(1, 8)?);
        let command = Command { author: PEERS[0], serial: Serial(index), body: Bytes::new() };
        let payload = if u.arbitrary()? { Payload::Command(command) } else { Payload::Empty };
        log.push(entry(term, index, payload));
    }
    let commit = LogIndex(u.int_in_range(1..=log.len() as u64)?);
    let ballot = Ballot { term: Term(term + u.int_in_range(0..=2)?), vote: None };
    Ok(Durable { ballot, log, commit, ..Durable::default() })
}
