//! How commands get from their author's outbox into the leader's log.

use crate::raft::{
    Blocked, LogIndex, MessageBody, Moment, Mutant, Node, NodeId, Serial,
    log_replication::{
        inflight::{Inflight, RoundTrip},
        window::Window,
    },
    persistence::entry::ENTRY_BYTES,
    role::{Leadership, RoleState},
};
use bytes::Bytes;

/// The number of failed attempts after which the leader counts as silent, or as persistently blocked.
const RETRIES: u32 = 2;

/// The state of forwarding this node's commands to the leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(in crate::raft) struct Forwarding {
    /// The leader's log has all commands up to here.
    acknowledged: Serial,
    /// All commands up to here were sent.
    sent: Serial,
    inflight: Inflight,
    window: Window,
    round_trip: RoundTrip,
    /// The number of attempts since the leader last appended a command.
    retries: u32,
    /// The number of attempts since the leader last answered.
    unanswered: u32,
    /// When the current attempt began. Answers to earlier messages are outdated.
    restarted: Moment,
    /// The leader doesn't know this node's session.
    forgotten: bool,
    /// Why the leader isn't appending or committing anything, according to its last answer.
    blocked: Option<Blocked>,
    /// Later commands stay in the outbox, even if this node leads.
    limit: Option<Serial>,
}

impl Forwarding {
    /// Starts over with the first unsettled command. There may be a new leader, which knows nothing about what was sent
    /// to the last one.
    pub fn restart(&mut self, settled: Serial) {
        self.acknowledged = settled;
        self.retries = 0;
        self.unanswered = 0;
        self.forgotten = false;
        self.blocked = None;
        self.window = Window::default();
        self.send_again();
    }

    /// Returns when the messages in flight are considered lost.
    pub fn retry_at(&self) -> Moment {
        self.inflight.oldest().map_or(Moment::NEVER, |oldest| oldest + self.round_trip.retry_timeout(self.retries))
    }

    /// Returns what blocks the commands, judging by the leader's answers or its silence.
    pub fn blocked(&self) -> Option<Blocked> {
        match () {
            () if self.forgotten => Some(Blocked::Forgotten),
            () if self.unanswered >= RETRIES => Some(Blocked::NoAnswer),
            () => self.blocked,
        }
    }

    /// Returns whether this node is probing: while the leader stays blocked, it sends only one command now and then, to
    /// find out whether the leader accepts any.
    fn is_probing(&self) -> bool {
        self.blocked.is_some() && self.retries >= RETRIES
    }

    /// Returns whether another message may be sent.
    fn has_room(&self, window_bytes: usize) -> bool {
        if self.is_probing() {
            self.inflight.is_empty()
        } else {
            self.inflight.has_room(self.window.bytes(window_bytes))
        }
    }

    pub fn send_again(&mut self) {
        self.sent = self.acknowledged;
        self.inflight.clear();
        self.window.halve();
    }
}

impl Node {
    pub(crate) fn send_limit(&self) -> Option<Serial> {
        self.forwarding.limit
    }

    /// Holds back this node's commands after `last`.
    pub(crate) fn set_send_limit(&mut self, last: Serial) {
        self.dirty |= self.forwarding.limit.replace(last) != Some(last);
    }

    /// Sends the leader the commands that it lacks, in order, as far as the window allows. Only durable commands are
    /// sent: a serial that others have seen must never be reused for a different command after a crash.
    pub(in crate::raft) fn forward(&mut self) {
        if self.outbox.waiting() == 0 {
            return;
        }
        let Some(leader) = self.forward_target().filter(|leader| *leader != self.id) else { return };
        let Some(session) = self.own_session().filter(|_| !self.forwarding.forgotten) else { return };
        if self.is_viewer() || self.holds_commands() || self.has_twin() {
            return;
        }
        while self.forwarding.has_room(self.config.forward_window_bytes) {
            let (commands, bytes) = self.next_commands();
            let Some((last, _)) = commands.last() else { return };
            self.forwarding.sent = *last;
            self.forwarding.inflight.sent(last.0, bytes, self.now);
            let after = self.outbox.settled();
            self.send(leader, MessageBody::Forward { session, after, commands, sent: self.now });
        }
    }

    fn next_commands(&self) -> (Vec<(Serial, Bytes)>, usize) {
        let mut bytes = 0;
        let fits = |(_, body): &(Serial, &Bytes)| {
            bytes += ENTRY_BYTES + body.len();
            bytes <= self.config.append_bytes_max
        };
        let ready = self.outbox.ready(self.forwarding.sent.next());
        let ready = ready.take_while(|(serial, _)| self.forwarding.limit.is_none_or(|limit| *serial <= limit));
        let count = if self.forwarding.is_probing() { 1 } else { usize::MAX };
        let commands: Vec<_> =
            ready.take(count).take_while(fits).map(|(serial, body)| (serial, body.clone())).collect();
        let bytes = commands.iter().map(|(_, body)| ENTRY_BYTES + body.len()).sum();
        (commands, bytes)
    }

    /// Resends commands that weren't answered in time.
    pub(in crate::raft) fn retry_forwarding(&mut self) {
        if self.now >= self.forwarding.retry_at() {
            self.forwarding.retries += 1;
            self.forwarding.unanswered += 1;
            self.forwarding.restarted = self.now;
            self.forwarding.inflight.clear();
            if self.forwards_again() {
                self.forwarding.send_again();
            }
        }
    }

    fn forwards_again(&self) -> bool {
        !self.config.errs(Mutant::ForwardOnce)
    }

    /// Handles the leader's report of this node's last command in its log.
    pub(in crate::raft) fn handle_forwarded(
        &mut self,
        from: NodeId,
        appended: Serial,
        gap: bool,
        blocked: Option<Blocked>,
        sent: Moment,
    ) {
        if self.forward_target() != Some(from) || from == self.id || appended > self.outbox.last() {
            return self.ignore();
        }
        let gap = gap && self.forwards_again();
        let forwarding = &mut self.forwarding;
        forwarding.blocked = blocked;
        forwarding.unanswered = 0;
        if sent <= self.now {
            forwarding.round_trip.observe(self.now - sent);
        }
        if appended > forwarding.acknowledged {
            forwarding.acknowledged = appended;
            forwarding.sent = forwarding.sent.max(appended);
            forwarding.retries = 0;
            let (_, before) = forwarding.inflight.size();
            if forwarding.inflight.answered(appended.0).is_some() && sent <= self.now {
                forwarding.window.answered(self.now - sent, before, forwarding.inflight.size().1);
            }
        }
        // A leader that is blocked drops everything it receives. Sending it again immediately would achieve nothing.
        if gap && blocked.is_none() && (forwarding.restarted..=self.now).contains(&sent) {
            forwarding.restarted = self.now;
            forwarding.send_again();
        }
    }

    /// Handles a leader whose configuration doesn't contain this session. That configuration may not be committed yet,
    /// and may never be. Until this node learns more, or another node leads, it doesn't send the leader any commands.
    pub(in crate::raft) fn handle_unknown_session(&mut self, from: NodeId, session: LogIndex) {
        if self.leader() != Some(from) || from == self.id {
            return self.ignore();
        }
        if self.own_session() == Some(session) {
            self.forwarding.send_again();
            self.forwarding.forgotten = true;
        }
    }

    /// Appends those of a member's commands that come next in its order, and ignores the rest.
    pub(in crate::raft) fn handle_forward(
        &mut self,
        from: NodeId,
        session: LogIndex,
        after: Serial,
        mut commands: Vec<(Serial, Bytes)>,
        sent: Moment,
    ) {
        let bytes_max = self.term().body_bytes_max();
        let is_bounded = |(serial, body): &(Serial, Bytes)| *serial <= Serial::MAX && body.len() <= bytes_max;
        if after > Serial::MAX || !commands.iter().all(is_bounded) {
            return self.ignore();
        }
        let RoleState::Leader(leadership) = &self.role else { return };
        if !self.is_open(leadership, from, session) {
            return self.send(from, MessageBody::UnknownSession { session });
        }
        let first_received = commands.first().map(|(serial, _)| *serial);
        let after = self.session_start(after, first_received);
        let next = self.next_serial(self.appended(from, session, after), first_received);
        commands.drain(..commands.iter().take_while(|(serial, _)| *serial < next).count());
        let in_order = commands.iter().zip(next.0..).take_while(|((serial, _), next)| serial.0 == *next).count();
        let gap = commands.get(in_order).is_some_and(|(serial, _)| serial.0 > next.0 + in_order as u64);
        commands.truncate(in_order);
        let mut first = next;
        while let Some(count) = self.fitting_count(commands.iter().map(|(_, body)| body)) {
            let Self { role: RoleState::Leader(leadership), log, ballot, now, .. } = self else { return };
            let bodies = commands.drain(..count).map(|(_, body)| body);
            first = leadership.append_commands(log, ballot.term, *now, from, first, bodies);
            self.stage_appended();
        }
        let appended = self.appended(from, session, after);
        self.send(from, MessageBody::Forwarded { appended, gap, blocked: self.leader_blocked(), sent });
    }

    /// Appends the leader's own commands. They don't need forwarding, but they too must be durable before others see
    /// them. If the store is idle, one write makes them durable together with their entries.
    pub(in crate::raft) fn append_own_commands(&mut self) {
        if self.outbox.waiting() == 0 {
            return;
        }
        let Some(session) = self.own_session() else { return };
        let mut first = self.appended(self.id, session, self.outbox.settled()).next();
        if first <= self.outbox.settled() {
            return;
        }
        let last = if self.durability.is_writing() { self.outbox.durable() } else { self.outbox.last() };
        let last = self.forwarding.limit.map_or(last, |limit| limit.min(last));
        if last > self.outbox.durable() {
            self.durability.withhold(self.last(), last);
        }
        while let Some(count) = self.fitting_count(self.outbox.between(first, last).map(|(_, body)| body)) {
            let Self { role: RoleState::Leader(leadership), outbox, log, ballot, now, id, .. } = self else { return };
            let bodies = outbox.between(first, last).take(count).map(|(_, body)| body.clone());
            first = leadership.append_commands(log, ballot.term, *now, *id, first, bodies);
            self.stage_appended();
        }
    }

    /// Returns the number of commands to append together. They must fit in one message, and only the last one may
    /// exhaust the budget. The rest stays in its author's outbox. Returns `None` if no command fits.
    fn fitting_count<'a>(&self, bodies: impl Iterator<Item = &'a Bytes>) -> Option<usize> {
        let (budget, mut bytes) = (self.append_budget(), 0);
        let fits = |body: &&Bytes| {
            let before = bytes;
            bytes += ENTRY_BYTES + body.len();
            before < budget && (before == 0 || bytes <= self.config.append_bytes_max)
        };
        Some(bodies.take_while(fits).count()).filter(|count| *count > 0)
    }

    /// Returns this node's session, once the store has it. After a restart the node must know which session its
    /// commands may have been sent in.
    pub(in crate::raft) fn own_session(&self) -> Option<LogIndex> {
        let session = self.membership().members.get(&self.id)?.session;
        let is_durable = self.durability.session() == Some(session) || self.config.errs(Mutant::ForwardUnbound);
        // After a move, the entries before the session may still settle commands.
        let is_reached = session <= self.applied || !self.term().is_branching();
        (is_durable && is_reached).then_some(session)
    }

    /// Returns whether a session is open, so that its commands may be appended.
    fn is_open(&self, leadership: &Leadership, author: NodeId, session: LogIndex) -> bool {
        leadership.appended.holds(author, session) || self.config.errs(Mutant::AcceptForgotten)
    }

    /// Returns the last command of `author` in this leader's log, or `after` if its session has none yet.
    fn appended(&self, author: NodeId, session: LogIndex, after: Serial) -> Serial {
        let last = self.role.leadership().and_then(|leadership| leadership.appended.last(author, session));
        last.unwrap_or(after)
    }
}
