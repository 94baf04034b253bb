//! What a leader knows about one peer.

use super::{
    inflight::{DecayingMax, Inflight, RoundTrip},
    window::Window,
};
use crate::raft::{
    Config, LogIndex, LogPosition, Marked, Moment,
    persistence::log::Log,
    snapshots::{shipment::Outgoing, snapshot::SnapshotImage},
};
use bytes::Bytes;
use std::{ops::Range, time::Duration};

/// The state of replication to one follower.
///
/// At first the leader assumes that the logs are equal, which they usually are. It streams: messages follow one another
/// without waiting, as far as the window allows (§10.2.2). Once it has a reason to doubt, it probes: one message at a
/// time searches for the last position at which the logs agree. A follower that needs compacted entries receives a
/// snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Progress {
    /// The match index: the follower's log agrees up to here, durably.
    pub matched: LogIndex,
    /// When the follower reported this match index.
    matched_at: Moment,
    /// The next index: the first entry that hasn't been sent.
    pub next: LogIndex,
    /// Where probing continues while nothing is known to match.
    probe: LogIndex,
    /// The last commit index sent.
    pub commit_sent: LogIndex,
    /// The end of the leader's durable log, as last sent.
    pub durable_sent: LogIndex,
    /// The last round of heartbeats that the follower answered.
    pub round: u64,
    /// When the follower last asked to give up its vote.
    pub retiring: Option<Moment>,
    /// The follower's priority, once it is known.
    pub priority: Option<u8>,
    /// When the priority last changed.
    pub priority_since: Moment,
    /// The follower's last report about its snapshots.
    pub marked: Option<Marked>,
    /// The snapshot that is being sent.
    shipment: Option<Outgoing>,
    /// The longest time the follower recently took to answer a heartbeat.
    pub delay: Option<DecayingMax>,
    streaming: bool,
    inflight: Inflight,
    window: Window,
    round_trip: RoundTrip,
    retries: u32,
    /// When the current attempt began. Answers to earlier messages are outdated.
    restarted: Moment,
    /// When the follower was last heard from, or its silence was last excused.
    heard: Moment,
    /// The send time of the last heartbeat that the follower answered. The follower was alive then or later.
    proven: Option<Moment>,
    /// Whether the follower's silence has been excused because this leader was asleep.
    excused: bool,
    /// When the follower last became responsive.
    present: Option<Moment>,
}

impl Progress {
    /// Creates the state for a peer that counts as heard from at `now`, so that every peer has time to answer a new
    /// leader.
    pub fn new(next: LogIndex, now: Moment) -> Self {
        Self {
            matched: LogIndex(0),
            matched_at: now,
            next,
            probe: next,
            commit_sent: LogIndex(0),
            durable_sent: LogIndex(0),
            round: 0,
            retiring: None,
            priority: None,
            priority_since: now,
            marked: None,
            shipment: None,
            delay: None,
            streaming: true,
            inflight: Inflight::default(),
            window: Window::default(),
            round_trip: RoundTrip::default(),
            retries: 0,
            restarted: now,
            heard: now,
            proven: None,
            excused: false,
            present: None,
        }
    }

    pub fn heard(&self) -> Moment {
        self.heard
    }

    /// Returns whether the peer has answered within `timeout`.
    pub fn is_heard(&self, now: Moment, timeout: Duration) -> bool {
        now - self.heard <= timeout
    }

    /// Returns whether an answer proves that the peer was alive within `election_timeout`. A peer whose silence was
    /// only excused, or whose answer was delayed, may be long gone.
    pub fn is_proven(&self, now: Moment, election_timeout: Duration, config: &Config) -> bool {
        // An answer is one round trip old when it arrives, and this peer may be slower than the majority that
        // determines the timeout.
        let timeout = election_timeout.max(self.round_trip.retry_timeout(1)).min(config.election_timeout_max);
        self.proven.is_some_and(|proven| now - proven <= timeout)
    }

    /// Returns how long the peer has been responsive without a break.
    pub fn presence(&self, now: Moment) -> Option<Duration> {
        self.present.map(|since| now - since)
    }

    /// Records any kind of answer from the peer.
    pub fn answered(&mut self, now: Moment, config: &Config) {
        let was_heard = self.is_heard(now, config.election_timeout_max);
        if !was_heard || self.present.is_none() {
            self.present = Some(now);
        }
        self.heard = now;
        self.excused = false;
        if !was_heard {
            self.restart(now);
            if !self.is_fetching() {
                // The next snapshot to send may be a newer one. If it is the same again, the follower still has its
                // chunks.
                self.shipment = None;
            }
        }
    }

    /// Treats the peer as heard from, but only once until it answers: this node was asleep and couldn't receive
    /// anything.
    pub fn excuse(&mut self, now: Moment) {
        if !std::mem::replace(&mut self.excused, true) {
            self.heard = now;
        }
    }

    /// Samples the round trip of a heartbeat, which never waits for the disk. Ignores answers to heartbeats from before
    /// `since`.
    pub fn observe_heartbeat(&mut self, sent: Moment, since: Moment, now: Moment, election_timeout: Duration) {
        if (since..=now).contains(&sent) {
            self.proven = self.proven.max(Some(sent));
            self.round_trip.observe_network(now - sent);
            self.delay.get_or_insert_default().observe(now - sent, election_timeout);
        }
    }

    /// Records that everything up to `matched` is durable on the follower.
    pub fn appended(&mut self, matched: LogIndex, now: Moment) {
        if matched < self.matched || matched == LogIndex(0) {
            return;
        }
        if matched > self.matched {
            self.matched_at = now;
        }
        self.matched = matched;
        self.next = self.next.max(matched.next());
        let (_, before) = self.in_flight();
        // After a retry it is unknown which attempt was answered (Karn's algorithm).
        if let Some(sent) = self.inflight.answered(matched.0).filter(|_| self.retries == 0) {
            self.round_trip.observe(now - sent);
            self.window.answered(now - sent, before, self.in_flight().1);
        }
        self.streaming = true;
        self.retries = 0;
    }

    /// Returns whether the follower lacks entries that it had acknowledged as durable before the append was sent. Its
    /// disk lost them, or a backup was restored. If so, forgets the acknowledgement, so that they are sent again.
    pub fn has_lost_entries(&mut self, hint: LogPosition, sent: Moment) -> bool {
        let has_lost = hint.index < self.matched && sent > self.matched_at;
        if has_lost {
            self.matched = LogIndex(0);
        }
        has_lost
    }

    /// Handles the answer to an append whose previous entry is missing. The logs may agree at `hint`.
    pub fn mismatched(&mut self, hint: LogPosition, sent: Moment, log: &Log, now: Moment) {
        // Each attempt handles only one mismatch, whatever timestamps the follower returns.
        if !(self.restarted..=now).contains(&sent) {
            return;
        }
        // §3.5: goes back by whole terms, on both sides, instead of one entry per round trip.
        let agreement = log.agreement(hint.index, hint.term);
        let next = agreement.index.next().max(self.matched.next()).min(self.next);
        // If the follower has our entry at `hint`, the logs agree up to there, and an earlier append was lost or
        // overtaken.
        let streaming = self.streaming && agreement == hint;
        self.restart(now);
        self.next = next;
        self.probe = next;
        self.streaming = streaming;
    }

    /// Returns whether entries can be sent from a log that begins after `base`.
    pub fn is_ready(&self, base: LogIndex, last: LogIndex, now: Moment, config: &Config) -> bool {
        let room = if self.streaming {
            self.inflight.has_room(self.window.bytes(config.window_bytes))
        } else {
            self.inflight.is_empty()
        };
        self.next > base && self.next <= last && room && self.is_heard(now, config.election_timeout_max)
    }

    /// Returns whether everything up to `last` has arrived or is in flight and not overdue.
    pub fn is_caught_up(&self, last: LogIndex, now: Moment) -> bool {
        let overdue = self.inflight.oldest().is_some_and(|oldest| oldest + self.round_trip.retry_timeout(0) < now);
        self.matched == last || (self.streaming && self.matched > LogIndex(0) && self.next > last && !overdue)
    }

    /// Records that the entries up to `last` are in flight.
    pub fn sent(&mut self, last: LogIndex, bytes: usize, now: Moment) {
        if !self.streaming {
            self.probe = self.next;
        }
        self.inflight.sent(last.0, bytes, now);
        self.next = last.next();
    }

    /// Returns the number of messages in flight, and their bytes.
    pub fn in_flight(&self) -> (usize, usize) {
        self.inflight.size()
    }

    /// Returns when the messages in flight are considered lost. Nothing is resent to a silent follower.
    pub fn retry_at(&self, now: Moment, config: &Config) -> Moment {
        if !self.is_heard(now, config.election_timeout_max) {
            return Moment::NEVER;
        }
        let at = |(since, retries): (Moment, u32)| since + self.round_trip.retry_timeout(retries);
        let append = self.inflight.oldest().map_or(Moment::NEVER, |oldest| at((oldest, self.retries)));
        let shipment = self.shipment.as_ref().filter(|_| !self.is_fetching());
        shipment.map_or(Moment::NEVER, |shipment| at(shipment.waiting_since())).min(append)
    }

    /// Treats overdue messages as lost and probes again.
    pub fn handle_timeout(&mut self, now: Moment, config: &Config) {
        if self.inflight.oldest().is_some_and(|oldest| oldest + self.round_trip.retry_timeout(self.retries) <= now) {
            self.restart(now);
            self.retries += 1;
        }
        let is_fetching = self.is_fetching();
        if let Some(shipment) = self.shipment.as_mut().filter(|_| !is_fetching) {
            let (since, retries) = shipment.waiting_since();
            if since + self.round_trip.retry_timeout(retries) <= now {
                self.window.halve();
                shipment.lose(now, self.window.bytes(config.window_bytes), config.append_bytes_max);
            }
        }
    }

    /// Returns the index after which the follower needs entries, now or once it has the snapshot that is being sent.
    pub fn continues_after(&self) -> Option<LogIndex> {
        let matched = Some(self.matched).filter(|matched| self.streaming && *matched > LogIndex(0));
        self.shipped_index().or(matched)
    }

    fn shipped_index(&self) -> Option<LogIndex> {
        self.shipment.as_ref().map(|shipment| shipment.image().index())
    }

    /// Returns whether the follower is getting the snapshot from others, so that it needn't be sent.
    fn is_fetching(&self) -> bool {
        let fetches = self.marked.and_then(|marked| marked.fetches);
        fetches.is_some() && fetches == self.shipped_index()
    }

    /// Decides whether to send a snapshot, given a log that begins after `base`. A transfer in progress continues as
    /// long as the log reaches back to it. If every new snapshot restarted it, a slow transfer would never finish.
    pub fn choose_shipment(&mut self, stored: &SnapshotImage, base: LogIndex) {
        let wanted = self.marked.and_then(|marked| marked.wants).is_some_and(|wanted| wanted <= stored.index());
        let is_fetching = self.is_fetching();
        let is_outdated = |shipment: &Outgoing| {
            let index = shipment.image().index();
            index < base || (index < stored.index() && !shipment.is_answered() && !is_fetching)
        };
        if self.next > base && !wanted {
            self.shipment = None;
        } else if self.shipment.as_ref().is_none_or(is_outdated) {
            self.shipment = Some(Outgoing::new(stored.clone()));
        }
    }

    /// Returns the next chunk to send: its snapshot, its offset and its bytes.
    pub fn next_chunk(&mut self, now: Moment, config: &Config) -> Option<(&SnapshotImage, u64, Bytes)> {
        if !self.is_heard(now, config.election_timeout_max) || self.is_fetching() {
            return None;
        }
        let shipment = self.shipment.as_mut()?;
        let (offset, bytes) = shipment.next(now, self.window.bytes(config.window_bytes), config.append_bytes_max)?;
        Some((shipment.image(), offset, bytes))
    }

    /// Handles a report about the received parts of the snapshot of `mark`.
    pub fn handle_received(
        &mut self,
        mark: LogIndex,
        received: u64,
        missing: Vec<Range<u64>>,
        sent: Moment,
        now: Moment,
    ) {
        let Some(shipment) = self.shipment.as_mut().filter(|shipment| shipment.image().index() == mark) else {
            return;
        };
        let before = shipment.bytes_in_flight();
        if let Some(sample) = shipment.acknowledged(received, missing, sent, now) {
            self.round_trip.observe(sample);
            self.window.answered(sample, before, shipment.bytes_in_flight());
        }
    }

    fn restart(&mut self, now: Moment) {
        self.inflight.clear();
        self.window.halve();
        self.next = if self.matched > LogIndex(0) { self.matched.next() } else { self.probe };
        self.streaming = false;
        self.restarted = now;
    }
}
