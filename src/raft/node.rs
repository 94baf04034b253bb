//! The Raft state machine of one node.

use super::{
    Ballot, BranchMutant, Config, Durable, Effect, Entry, Input, LogIndex, LogPosition, Membership, Moment, NodeId,
    NotAccepted, Role, Serial, Term,
    branching::twins::Twins,
    clients::{forwarding::Forwarding, outbox::Outbox, reads::Reads, sessions::ClientSessions},
    dice::Dice,
    leadership::{
        priority::{LateTimers, PRIORITY_DEFAULT, TransferBackoff},
        term_limit::TermLimit,
    },
    members::{autopilot::Links, leave::Leaving},
    persistence::{log::Log, pending_writes::Durability},
    role::{Following, RoleState},
    snapshots::{compaction::Snapshots, shipment::Incoming, snapshot::SnapshotImage},
    trace::Trace,
};
use bytes::Bytes;
use std::{collections::VecDeque, time::Duration};

/// A Raft node as a pure state machine.
///
/// Feed it with [`handle`](Self::handle) and [`propose`](Self::propose), then carry out every effect that
/// [`poll`](Self::poll) returns. Then wait for the next input or the [`deadline`](Self::deadline). When the deadline is
/// reached, hand in all messages that have arrived, and only then [`Input::Wake`].
///
/// ```
/// use bevy_quorum::raft::{Config, Durable, Effect, Input, InvitationKeys, Moment, Node, NodeId};
///
/// let id = NodeId(1);
/// let founding = Durable::founding(id, [0; 32], InvitationKeys::default());
/// let mut node = Node::new(id, Config::default(), 7, founding, Moment::ZERO);
/// node.handle(Moment::ZERO, Input::Wake);
/// node.propose(Moment::ZERO, "hello".into()).expect("the outbox has room");
/// let mut applied = Vec::new();
/// while let Some(effect) = node.poll() {
///     match effect {
///         Effect::Persist { id, .. } => node.handle(Moment::ZERO, Input::Persisted(id)),
///         Effect::Apply(batch) => applied.extend(batch.commands().map(|command| command.body.clone())),
///         _ => unreachable!("a room of one node sends nothing, and this one neither reads nor takes snapshots"),
///     }
/// }
/// assert_eq!(applied, ["hello"]);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node {
    pub(super) id: NodeId,
    pub(super) config: Config,
    pub(super) dice: Dice,
    pub(super) now: Moment,
    pub(super) ballot: Ballot,
    pub(super) log: Log,
    pub(super) commit: LogIndex,
    pub(super) applied: LogIndex,
    pub(super) role: RoleState,
    /// The room's election timeout, as published by the last leader.
    pub(super) election_timeout: Duration,
    pub(super) late_timers: LateTimers,
    /// Whether the leader's silence has been excused because this node was asleep, and the leader hasn't been heard
    /// from since.
    pub(super) excused: bool,
    /// The number of this node's campaigns that have failed since it last heard from a leader.
    pub(super) failed_elections: u32,
    /// When the election timer fires.
    pub(super) election_at: Moment,
    pub(super) durability: Durability,
    /// When the commit index is written even if nothing else is.
    pub(super) commit_write_at: Moment,
    pub(super) sessions: ClientSessions,
    pub(super) outbox: Outbox,
    pub(super) forwarding: Forwarding,
    pub(super) reads: Reads,
    pub(super) priority: u8,
    pub(super) transfer_backoff: TransferBackoff,
    pub(super) links: Links,
    pub(super) leaving: Option<Leaving>,
    /// Until this index is committed here, others know better than this node's log that it may only view the room.
    pub(super) view_only_until: LogIndex,
    /// The store lost entries, which are restored up to here.
    pub(super) restoring_until: LogIndex,
    pub(super) term_limit: TermLimit,
    pub(super) snapshots: Snapshots,
    /// The snapshot that the leader is sending.
    pub(super) incoming: Option<Incoming>,
    /// The entries of a branch that snapshots have replaced, until the driver takes them.
    pub(super) retired: Vec<super::Stretch>,
    pub(super) twins: Twins,
    pub(super) branch_mutant: Option<BranchMutant>,
    pub(super) ignored: u64,
    /// Whether something has changed since the last flush.
    pub(super) dirty: bool,
    pub(super) effects: VecDeque<Effect>,
    pub(super) trace: Trace,
}

impl Node {
    /// Creates a node from the contents of its store, for the first time or after a restart.
    ///
    /// A node with an empty log waits to be admitted and never campaigns. `seed` determines the random timeouts.
    pub fn new(id: NodeId, config: Config, seed: u64, durable: Durable, now: Moment) -> Self {
        let Durable { ballot, snapshot, base, log, commit, session, outbox, last_serial } = durable;
        let mut log = Log::new(base, snapshot.as_deref(), log);
        config.mistake_on_restart(&mut log, commit);
        let last = log.last().index;
        let outbox = Outbox::new(outbox, last_serial, session);
        let snapshots = Snapshots::new(snapshot.clone().map(SnapshotImage::new));
        let start = snapshots.stored_index();
        let mut dice = Dice::new(seed ^ id.0);
        let reads = Reads::new(dice.roll());
        assert!(start <= commit && commit <= last, "the stored commit index is outside of the stored log");
        assert!(base.index <= start, "the stored log begins after the snapshot");
        let witness = config.witness;
        let priority = if witness { 0 } else { PRIORITY_DEFAULT };
        let config = Config { makes_snapshots: config.makes_snapshots && !witness, ..config };
        // No round trip has been measured yet.
        let election_timeout = (config.election_timeout_min * 2).min(config.election_timeout_max);
        let mut node = Self {
            id,
            dice,
            config,
            now,
            ballot,
            commit,
            applied: start,
            role: RoleState::Follower(Following { term: ballot.term, verified: commit, ..Following::default() }),
            failed_elections: 0,
            election_at: Moment::NEVER,
            election_timeout,
            late_timers: LateTimers::default(),
            excused: false,
            durability: Durability::new(ballot, session, last, commit, outbox.last()),
            commit_write_at: Moment::NEVER,
            sessions: snapshot.as_ref().map_or_else(ClientSessions::default, |snapshot| snapshot.sessions.clone()),
            outbox,
            forwarding: Forwarding::default(),
            reads,
            priority,
            transfer_backoff: TransferBackoff::default(),
            links: Links::default(),
            leaving: None,
            view_only_until: LogIndex(0),
            restoring_until: LogIndex(0),
            term_limit: TermLimit::default(),
            snapshots,
            incoming: None,
            retired: Vec::new(),
            twins: Twins::default(),
            branch_mutant: None,
            ignored: 0,
            dirty: true,
            log,
            effects: snapshot.filter(|_| !witness).map(Effect::Restore).into_iter().collect(),
            trace: Trace::default(),
        };
        node.start();
        node
    }

    fn start(&mut self) {
        if let RoleState::Follower(following) = &mut self.role
            && !self.log.membership_at(self.commit).may_edit(self.id)
        {
            following.term = Term(0);
        }
        self.settle_restored();
        self.reset_election_timer();
        // A node that is alone has no leader to wait for or to disturb.
        if self.is_sole_voter() {
            self.election_at = self.now;
        }
    }

    /// Commits the log up to an entry that an earlier process had applied. The stored commit index may lag behind that.
    pub(crate) fn recall_commit(&mut self, applied: LogPosition) {
        if self.log.holds(applied) && applied.index > self.commit {
            self.commit_to(applied.index);
        }
    }

    /// Handles one input at the time `now`. Never blocks. Messages that no honest peer would send are ignored and
    /// counted.
    pub fn handle(&mut self, now: Moment, input: Input) {
        self.advance_clock(now);
        self.dirty = true;
        match input {
            Input::Wake => self.wake(),
            Input::Receive { from, permission, message } => self.receive(from, permission, message),
            Input::Persisted(id) => self.persisted(id),
            Input::Linked(joiner) => self.linked(joiner),
            Input::Unlinked(node) => self.links.remove(node),
            Input::Snapshotted { index, state } => self.handle_snapshotted(index, state),
            Input::SnapshotArriving(digest) => self.handle_arriving(digest),
            Input::SnapshotFetched { digest, bytes } => self.handle_fetched(digest, bytes),
            Input::Priority(priority) => self.set_priority(priority),
            Input::Transfer { to } => self.transfer(to),
            Input::Leave => self.leave(),
        }
    }

    /// Proposes a command and returns its serial.
    ///
    /// The command stays in the outbox until it is settled, across restarts and leader changes.
    ///
    /// # Errors
    /// Returns an error if the command is too large, too many commands are already waiting, the log is full, or this
    /// node is leaving, is a witness, or may only view the room.
    pub fn propose(&mut self, now: Moment, body: Bytes) -> Result<Serial, NotAccepted> {
        self.advance_clock(now);
        self.check_proposal(&body)?;
        Ok(self.enqueue(body))
    }

    /// Checks that this node may propose a command now.
    #[inline]
    pub(crate) fn check_proposal(&self, body: &[u8]) -> Result<(), NotAccepted> {
        self.check_takes_requests()?;
        if self.is_viewer() {
            return Err(NotAccepted::ViewOnly);
        }
        if self.is_restoring() {
            return Err(NotAccepted::Restoring);
        }
        if self.is_log_full() {
            return Err(NotAccepted::LogFull { bytes: usize::try_from(self.log_bytes()).unwrap_or(usize::MAX) });
        }
        self.outbox.check(body, &self.config).map_err(|error| match error {
            NotAccepted::OutboxFull { waiting, .. } => NotAccepted::OutboxFull { waiting, blocked: self.blocked() },
            error => error,
        })
    }

    /// Puts a command into the outbox without any checks.
    pub(crate) fn enqueue_at(&mut self, now: Moment, body: Bytes) -> Serial {
        self.advance_clock(now);
        self.enqueue(body)
    }

    #[inline]
    fn enqueue(&mut self, body: Bytes) -> Serial {
        let serial = self.outbox.push(body);
        self.durability.stage_command(serial);
        self.dirty = true;
        serial
    }

    /// Checks that this node may propose and read.
    pub(super) fn check_takes_requests(&self) -> Result<(), NotAccepted> {
        match () {
            () if self.config.witness => Err(NotAccepted::Witness),
            () if self.leaving.is_some() => Err(NotAccepted::Leaving),
            () => Ok(()),
        }
    }

    /// Returns the next effect to carry out, or `None` if there is nothing left to do for now.
    pub fn poll(&mut self) -> Option<Effect> {
        self.effects.pop_front().or_else(|| self.next_effect())
    }

    /// Computes the next effect. Kept separate so that the common case of `poll` stays small.
    #[inline(never)]
    fn next_effect(&mut self) -> Option<Effect> {
        loop {
            if let Some(effect) = self.effects.pop_front() {
                return Some(effect);
            }
            if std::mem::take(&mut self.dirty) {
                self.flush();
                continue;
            }
            if let Some(effect) = self.next_applied() {
                return Some(effect);
            }
            if self.effects.is_empty() && !self.dirty {
                return None;
            }
        }
    }

    /// Returns when [`Input::Wake`] is due, as of the last [`poll`](Self::poll) that returned `None`.
    pub fn deadline(&self) -> Moment {
        let role = match &self.role {
            RoleState::Follower(_) => self.election_at,
            RoleState::Candidate(candidacy) => self.election_at.min(candidacy.retry_at),
            RoleState::Leader(leadership) => self.retry_at(leadership).min(leadership.heartbeat_at),
        };
        let leaving = self.leaving.as_ref().map_or(Moment::NEVER, |leaving| leaving.retry_at);
        role.min(self.commit_write_at).min(self.forwarding.retry_at()).min(self.reads.deadline()).min(leaving)
    }

    /// Returns the node's id.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the node's role.
    pub fn role(&self) -> Role {
        let kind = self.role.kind();
        let outside = kind == Role::Follower && !self.membership().members.contains_key(&self.id);
        if outside { Role::Waiting } else { kind }
    }

    /// Returns the leader, if this node knows it. A leader returns itself.
    pub fn leader(&self) -> Option<NodeId> {
        match &self.role {
            RoleState::Follower(following) => following.leader,
            RoleState::Candidate(_) => None,
            RoleState::Leader(_) => Some(self.id),
        }
    }

    /// Returns the current term.
    pub fn term(&self) -> Term {
        self.ballot.term
    }

    /// Returns the room's election timeout, as published by the last leader.
    pub fn election_timeout(&self) -> Duration {
        self.election_timeout
    }

    /// Returns the term and the vote in it. Their write may still be in progress.
    pub fn ballot(&self) -> Ballot {
        self.ballot
    }

    /// Returns the commit index, as far as this node knows it.
    pub fn commit(&self) -> LogIndex {
        self.commit
    }

    /// Returns the last index of the log.
    pub fn last(&self) -> LogIndex {
        self.log.last().index
    }

    /// Returns the last durable index of the log.
    pub fn durable(&self) -> LogIndex {
        self.durability.log()
    }

    /// Returns the last index that may be sent to others. Later entries contain commands of this node that aren't
    /// durable yet.
    pub(super) fn sendable(&self) -> LogIndex {
        self.durability.sendable(self.last()).max(self.commit)
    }

    /// Returns the position before the first entry that is still in the log.
    pub fn base(&self) -> LogPosition {
        self.log.base()
    }

    /// Returns the entry at `index`, or `None` if the log doesn't contain it.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        self.log.get(index)
    }

    /// Returns whether any entry from `first` to `last` has a command from another branch.
    pub(crate) fn has_carried(&self, first: LogIndex, last: LogIndex) -> bool {
        self.log.entries_between(first, last).any(|entry| super::Kept::carried_in(entry).is_some())
    }

    /// Returns the configuration in force.
    pub fn membership(&self) -> &Membership {
        self.log.membership()
    }

    /// Returns the configuration that was in force at `index`.
    pub fn membership_at(&self, index: LogIndex) -> &Membership {
        self.log.membership_at(index)
    }

    /// Returns the last index that the state machine has applied.
    pub fn applied(&self) -> LogIndex {
        self.applied
    }

    /// Returns the configurations in the log after `index`.
    pub fn memberships_after(&self, index: LogIndex) -> impl Iterator<Item = &Membership> + Clone {
        self.log.memberships_since(index).skip(1)
    }

    /// Resets counters that don't affect the node's behaviour, so that a model checker recognizes equal states reached
    /// in different ways.
    #[cfg(feature = "playtest")]
    pub fn forget_counts(&mut self) {
        self.ignored = 0;
        self.failed_elections = 0;
        self.term_limit = TermLimit::default();
        self.durability.renumber();
    }

    /// Returns when the election timer fires, if it runs.
    #[cfg(feature = "playtest")]
    pub(crate) fn election_deadline(&self) -> Option<Moment> {
        Some(self.election_at).filter(|at| *at != Moment::NEVER && self.role.leadership().is_none())
    }

    #[cfg(feature = "playtest")]
    pub(crate) fn set_election_deadline(&mut self, at: Moment) {
        self.election_at = at;
    }

    /// Returns the number of messages ignored because no honest peer would send them.
    pub fn ignored(&self) -> u64 {
        self.ignored
    }

    /// Returns the number of this node's commands that aren't settled.
    pub fn waiting(&self) -> usize {
        self.outbox.waiting()
    }
}
