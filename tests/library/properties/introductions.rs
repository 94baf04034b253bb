//! The handshake between two nodes, with an attacker in the middle that drops, duplicates, changes and forges frames.

use arbtest::arbitrary::{Result, Unstructured};
use bevy_quorum::{
    link::{
        ChannelBinding, Credentials, Lane, Link, LinkEvent, LinkId, PeerSessions, Plane, SessionEvent,
        UNPROVEN_LINKS_MAX,
    },
    raft::{Message, MessageBody, Moment, NodeId, Permission, Term},
    wire::{Invitation, PROTOCOL_VERSION, Payload},
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use std::{
    collections::{BTreeSet, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Waker,
    time::Duration,
};

/// The maximum number of steps in a run.
const STEPS_MAX: usize = 250;
/// The maximum number of frames in transit in one direction.
const FRAMES_MAX: usize = 64;
/// The index of the node that was invited as an editor. The other is a viewer.
const EDITOR: usize = 0;
/// An invitation for editors, the same in every run.
const INVITATION: &[u8] = include_bytes!("../../../src/golden/invitation.txt");

/// Only authenticated nodes are linked, nothing panics, every frame fits its lane, and the number of open connections
/// stays limited.
pub fn link_only_authenticated_nodes(bytes: &[u8]) {
    let mut u = Unstructured::new(bytes);
    let mut pair = Pair::new();
    for _ in 0..STEPS_MAX {
        if u.is_empty() || pair.step(&mut u).is_err() {
            return;
        }
    }
}

/// The state of one end of the transport.
#[derive(Default)]
struct Ends {
    events: VecDeque<LinkEvent>,
    sent: VecDeque<(LinkId, Lane, Bytes)>,
    open: BTreeSet<LinkId>,
}

#[derive(Clone, Default)]
struct Wire(Arc<Mutex<Ends>>);

impl Wire {
    fn ends(&self) -> MutexGuard<'_, Ends> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Link for Wire {
    fn poll(&mut self) -> Option<LinkEvent> {
        self.ends().events.pop_front()
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        assert!(frame.len() <= lane.bytes_max(), "{} bytes on {lane:?}", frame.len());
        let mut ends = self.ends();
        ends.sent.push_back((link, lane, frame));
        if ends.sent.len() > FRAMES_MAX {
            ends.sent.pop_front();
        }
    }

    fn close(&mut self, link: LinkId) {
        self.ends().open.remove(&link);
    }

    fn wake(&mut self, _: Waker) {}
}

struct End {
    wire: Wire,
    sessions: PeerSessions,
    node: NodeId,
}

impl End {
    fn new(number: u8, invitation: &Invitation) -> Self {
        let credentials = Credentials::new(SigningKey::from_bytes(&[number; 32]), invitation);
        let (wire, node) = (Wire::default(), credentials.node());
        Self { sessions: PeerSessions::new(Box::new(wire.clone()), credentials, [number; 32]), wire, node }
    }
}

/// Two nodes and the connections between them.
struct Pair {
    ends: [End; 2],
    now: Moment,
    links: u64,
}

impl Pair {
    fn new() -> Self {
        let text = std::str::from_utf8(INVITATION).expect("the golden file is text");
        let link = text.split_whitespace().nth(1).expect("the first line is `editors LINK`");
        let editors: Invitation = link.parse().expect("the golden link is valid");
        let viewers = editors.clone().with_permission(Permission::Viewer).expect("an editor can invite viewers");
        let mut pair = Self { ends: [End::new(1, &editors), End::new(2, &viewers)], now: Moment::ZERO, links: 0 };
        pair.connect(Plane::Consensus);
        pair
    }

    /// Connects both nodes. The connection has the same id on both sides.
    fn connect(&mut self, plane: Plane) {
        self.links += 1;
        let link = LinkId(self.links);
        let binding = ChannelBinding([self.links as u8; 32]);
        for end in &self.ends {
            let mut ends = end.wire.ends();
            ends.open.insert(link);
            ends.events.push_back(LinkEvent::Opened { link, plane, binding });
        }
    }

    fn step(&mut self, u: &mut Unstructured) -> Result<()> {
        let from = usize::from(u.arbitrary::<bool>()?);
        match u.int_in_range(0..=15)? {
            0..=8 => self.transport(u, from)?,
            9 => self.forge(u, from)?,
            10 => self.connect(if u.ratio(3, 4)? { Plane::Consensus } else { Plane::Bulk }),
            11 => {
                let link = LinkId(u.int_in_range(1..=self.links)?);
                self.ends[from].wire.ends().events.push_back(LinkEvent::Closed(link));
            }
            12 => {
                let message = Message { term: Term(1), body: MessageBody::Retire };
                let to = self.ends[1 - from].node;
                // This fails while the nodes aren't linked.
                let _ = self.ends[from].sessions.send(to, Payload::Consensus(message));
            }
            13 if u.ratio(1, 8)? => self.ends[from].sessions.leave(),
            _ => {
                self.now = self.now + Duration::from_millis(u.int_in_range(0..=12_000)?);
                self.ends[from].sessions.tick(self.now);
            }
        }
        self.check(from);
        self.check(1 - from);
        Ok(())
    }

    /// Delivers a frame in transit, or drops, duplicates or changes it.
    fn transport(&mut self, u: &mut Unstructured, from: usize) -> Result<()> {
        let count = self.ends[from].wire.ends().sent.len();
        if count == 0 {
            return Ok(());
        }
        let index = if u.ratio(3, 4)? { 0 } else { u.int_in_range(0..=count - 1)? };
        let fate = u.int_in_range(0..=15)?;
        let frame = match fate {
            0 => self.ends[from].wire.ends().sent.get(index).cloned(),
            _ => self.ends[from].wire.ends().sent.remove(index),
        };
        let Some((link, lane, frame)) = frame else { return Ok(()) };
        let mut frame = frame.to_vec();
        match fate {
            1 => return Ok(()),
            2 => {
                let index = u.int_in_range(0..=frame.len() - 1)?;
                frame[index] ^= 1 << u.int_in_range(0..=7)?;
            }
            3 => frame.truncate(u.int_in_range(0..=frame.len())?),
            _ => {}
        }
        let link = if fate == 4 { LinkId(u.int_in_range(1..=self.links)?) } else { link };
        self.deliver(1 - from, link, lane, frame);
        Ok(())
    }

    /// Delivers a forged frame, or one that the receiver itself sent.
    fn forge(&mut self, u: &mut Unstructured, to: usize) -> Result<()> {
        let link = LinkId(u.int_in_range(1..=self.links)?);
        let lane = *u.choose(&[Lane::Unreliable, Lane::Reliable, Lane::BulkUnreliable, Lane::BulkReliable])?;
        let mirrored = self.ends[to].wire.ends().sent.front().map(|(_, _, frame)| frame.to_vec());
        let frame = match mirrored {
            Some(frame) if u.arbitrary()? => frame,
            _ => {
                let count = u.int_in_range(0..=80)?;
                [&PROTOCOL_VERSION.to_le_bytes(), &[0; 8][..], u.bytes(count)?].concat()
            }
        };
        self.deliver(to, link, lane, frame);
        Ok(())
    }

    fn deliver(&mut self, to: usize, link: LinkId, lane: Lane, frame: Vec<u8>) {
        let mut ends = self.ends[to].wire.ends();
        if ends.open.contains(&link) {
            ends.events.push_back(LinkEvent::Received { link, lane, frame: frame.into() });
        }
    }

    /// Handles all events of a node and checks its links.
    fn check(&mut self, at: usize) {
        let (node, other) = (self.ends[at].node, self.ends[1 - at].node);
        let sessions = &mut self.ends[at].sessions;
        while let Some(event) = sessions.poll(self.now) {
            match event {
                SessionEvent::Linked { node, permission, .. } => {
                    assert_eq!(node, other);
                    assert!(at != EDITOR || permission == Permission::Viewer, "a viewer is accepted as {permission:?}");
                }
                // The encrypted channel protects the payload.
                SessionEvent::Frame { from, .. } => assert_eq!(from, other),
                _ => {}
            }
        }
        assert!(sessions.linked().all(|linked| linked == other && linked != node));
        let open = self.ends[at].wire.ends().open.len();
        assert!(open <= UNPROVEN_LINKS_MAX + 2 * 4 + 1, "{open} connections are open");
        let _ = self.ends[at].sessions.deadline();
    }
}
