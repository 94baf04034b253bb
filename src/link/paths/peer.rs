//! The record of one peer, and the rules for its paths.

use super::{Mutant, Path, State};
use crate::{
    link::{
        ChannelBinding, LinkId, Plane,
        meet::{Address, CANDIDATES_MAX, Fingerprint, Step},
        timing::*,
    },
    raft::{Moment, NodeId},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

const BINDING_CONTEXT: &str = "bevy_quorum 2026-11 channel binding";

pub struct Peer {
    /// The run that sent the last signal.
    pub incarnation: Option<u64>,
    /// Where signals reach the peer, and the tunnel there.
    pub addresses: BTreeMap<Address, Path>,
    /// The state of the latest call.
    pub webrtc: Path,
    pub call: Option<Call>,
    /// The connections of earlier calls that still work.
    pub earlier: BTreeSet<LinkId>,
    /// When and why to call again although the latest call succeeded.
    pub call_again: Option<(Moment, &'static str)>,
    /// How long a call waits because a tunnel may be enough, and since when.
    pub delay: (Duration, Moment),
    /// Whether the sessions lack a working WebRTC connection to the peer.
    pub is_sought: bool,
    /// Until when the peer is assumed to be linked to members, even if it isn't sought.
    pub among_members_until: Moment,
    /// Until when its tunnels count as busy.
    pub busy_until: Moment,
    /// Until when its last greeting shows that it is awake.
    pub awake_until: Moment,
    /// When to greet it because its connection has stalled.
    pub greet_at: Moment,
}

/// An attempt to connect through WebRTC.
pub struct Call {
    pub link: LinkId,
    /// The caller's number for it.
    pub number: u64,
    pub address: Address,
    pub began_at: Moment,
    /// The certificates that both ends have announced.
    pub ours: Option<Fingerprint>,
    theirs: Option<Fingerprint>,
    candidates: usize,
}

impl Peer {
    pub fn new(now: Moment, node: NodeId, plane: Plane) -> Self {
        Self {
            incarnation: None,
            addresses: BTreeMap::new(),
            webrtc: Path::new(now, node, plane, None),
            call: None,
            earlier: BTreeSet::new(),
            call_again: None,
            delay: (Duration::ZERO, now),
            is_sought: false,
            among_members_until: now,
            busy_until: now,
            awake_until: now,
            greet_at: Moment::NEVER,
        }
    }

    /// Returns whether a WebRTC connection works.
    pub fn is_connected(&self) -> bool {
        self.webrtc.state == State::Open || !self.earlier.is_empty()
    }

    pub fn is_connecting(&self, now: Moment) -> bool {
        self.webrtc.state == State::Connecting && now < self.webrtc.since + CALL_TIMEOUT.0
    }

    /// Returns whether the peer is connected, or somebody vouches for it who would report that it has left.
    pub fn is_present(&self) -> bool {
        let is_listed = self.webrtc.state != State::Closed && self.addresses.keys().any(|it| it.reports_leaving());
        let is_listed = is_listed || (Mutant::StaysCrowd.is_on() && !self.addresses.is_empty());
        let mut paths = self.addresses.values().chain([&self.webrtc]);
        is_listed || self.is_sought || self.is_connected() || paths.any(Path::has_connection)
    }

    /// Returns when and why to call the peer.
    pub fn next_call(&self) -> Option<(Moment, &'static str)> {
        let Path { state, since, failures, .. } = self.webrtc;
        let (due, reason) = match state {
            State::Idle => (since, "the peer was found"),
            State::Connecting => return None,
            State::Failed => (since + CALL_AGAIN.after(failures.saturating_sub(1)), "the backoff is over"),
            State::Open | State::Stalled | State::Closed => self.call_again?,
        };
        (!self.addresses.is_empty()).then_some((due.max(self.delay.1 + self.delay.0), reason))
    }

    /// Returns where to call: at another address after each failure. Nostr relays carry only calls that are needed.
    pub fn next_address(&self) -> Option<Address> {
        let spares_nostr = self.is_connected() && self.addresses.len() > 1;
        let usable = self.addresses.keys().filter(|it| !(spares_nostr && matches!(it, Address::Nostr(_))));
        usable.cycle().nth(self.webrtc.failures as usize % self.addresses.len().max(1)).copied()
    }

    /// Begins a call. Returns the unfinished one that it replaces.
    pub fn begin(&mut self, now: Moment, link: LinkId, number: u64, address: Address, reason: &str) -> Option<LinkId> {
        let call = Call { link, number, address, began_at: now, ours: None, theirs: None, candidates: 0 };
        let (before, state) = (self.call.replace(call).map(|call| call.link), self.webrtc.state);
        self.earlier.extend(before.filter(|_| state == State::Open));
        self.set_webrtc(now, State::Connecting, reason);
        before.filter(|_| state == State::Connecting)
    }

    pub fn set_webrtc(&mut self, now: Moment, state: State, reason: &str) {
        self.webrtc.set(now, state, reason);
        (self.call_again, self.greet_at) = (None, Moment::NEVER);
        match state {
            State::Open => (self.webrtc.failures, self.awake_until) = (0, now),
            State::Stalled => self.greet_at = now + SETTLED_AFTER,
            _ => {}
        }
    }

    /// Asks for a further call, at least `gap` after the latest one.
    pub fn ask_for_call(&mut self, gap: Duration, reason: &'static str) {
        let due = self.call.as_ref().map_or(Moment::ZERO, |call| call.began_at + gap);
        self.call_again = self.call_again.into_iter().chain([(due, reason)]).min();
    }

    /// Returns where to have tunnels. One relay is enough, but it may refuse the peer, which is then sought.
    pub fn wanted_tunnels(&self, relays: impl Fn(Address) -> bool) -> Vec<Address> {
        let has_relay = self.addresses.iter().any(|(at, tunnel)| relays(*at) && tunnel.has_connection());
        let first = self.addresses.keys().copied().find(|at| relays(*at));
        let is_wanted = |at: &Address| match *at {
            Address::Transport(_) => true,
            Address::Members(_) => !has_relay && self.is_sought,
            at => !has_relay && relays(at) && (self.is_sought || Some(at) == first),
        };
        self.addresses.keys().copied().filter(is_wanted).collect()
    }
}

impl Call {
    /// Records a step from the peer. Returns whether WebRTC may have it, which uses only the first description.
    pub fn accept(&mut self, step: &Step) -> bool {
        match step {
            Step::Answer(..) if self.ours.is_none() => false,
            Step::Offer(description) | Step::Answer(description, _) => {
                let is_first = self.theirs.is_none();
                self.theirs.get_or_insert(description.fingerprint);
                is_first
            }
            Step::Candidate(_) => {
                self.candidates += 1;
                self.ours.or(self.theirs).is_some() && self.candidates <= CANDIDATES_MAX
            }
        }
    }

    /// Returns `None` unless both certificates are known.
    pub fn binding(&self) -> Option<ChannelBinding> {
        let mut both = [self.ours?.0, self.theirs?.0];
        both.sort_unstable();
        Some(ChannelBinding(blake3::derive_key(BINDING_CONTEXT, both.as_flattened())))
    }
}
