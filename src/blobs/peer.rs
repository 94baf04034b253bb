//! What a node knows about one peer, and what it has requested from it.

use super::{
    line::{Line, Request},
    transfers::Turn,
    window::Window,
};
use crate::{
    raft::Moment,
    wire::{BlobKey, BlobMessage, GroupSet},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The maximum number of blobs whose new parts are announced to a peer.
const SEEKS_MAX: usize = 4_096;
/// The maximum number of pieces that a peer gets between two ticks. It requests the others again.
const PIECES_SERVED_MAX: u32 = 1_024;
/// The number of received pieces that make up for a loss, and the most losses that count.
const PIECES_PER_LOSS: u32 = 400;
const LOSSES_MAX: u32 = 6;

pub(super) struct Peer {
    /// The parts of the wanted blobs that the peer has, in the order in which to download them.
    pub holds: BTreeMap<Turn, (BlobKey, GroupSet)>,
    /// The blobs that the peer is looking for.
    seeks: BTreeSet<BlobKey>,
    /// When it last asked for a part of a blob that this node has.
    pub asked_at: Option<Moment>,
    /// Whether it has sent something that isn't part of a blob. Nothing more is requested from it.
    pub has_lied: bool,
    /// The number of pieces that it has got since the last tick.
    served: u32,
    /// Its connections by their ids. Invariant: `usual` is one of them.
    lines: BTreeMap<u64, Line>,
    usual: u64,
    last_request: u32,
    /// The number of pieces that would make up for WebRTC's recent losses.
    losses: u32,
}

impl Peer {
    pub fn new(now: Moment) -> Self {
        Self {
            holds: BTreeMap::new(),
            seeks: BTreeSet::new(),
            asked_at: None,
            has_lied: false,
            served: 0,
            lines: [(0, Line::new(now, Window::new(now)))].into(),
            usual: 0,
            last_request: 0,
            losses: 0,
        }
    }

    /// Notes that the peer is looking for a blob.
    pub fn seek(&mut self, blob: BlobKey) {
        // Most of them have arrived by then, and the peer asks for the others again.
        if self.seeks.len() == SEEKS_MAX {
            self.seeks.clear();
        }
        self.seeks.insert(blob);
    }

    pub fn seeks(&self, blob: BlobKey) -> bool {
        self.seeks.contains(&blob)
    }

    /// Returns whether the peer may get this many more pieces now.
    pub fn serve(&mut self, pieces: u32) -> bool {
        self.served += pieces;
        self.served <= PIECES_SERVED_MAX
    }

    pub fn begin_tick(&mut self) {
        self.served = 0;
    }

    /// Sets the connections, beginning with the usual one, and whether each is a tunnel.
    pub fn set_lines(&mut self, now: Moment, lines: impl Iterator<Item = (u64, bool)>) {
        self.lines.values_mut().for_each(|line| line.is_open = false);
        for (index, (id, is_tunnel)) in lines.enumerate() {
            let window = self.lines[&self.usual].window.beside(now, is_tunnel);
            self.lines.entry(id).or_insert_with(|| Line::new(now, window)).is_open = true;
            self.usual = if index == 0 { id } else { self.usual };
        }
        self.lines.retain(|id, line| line.is_open || *id == self.usual || line.deadline() != Moment::NEVER);
    }

    pub fn record_round_trip(&mut self, now: Moment, time: Duration) {
        // Consensus may have a shorter route than a tunnel.
        if let Some(line) = self.lines.get_mut(&self.usual).filter(|line| !line.window.is_tunnel) {
            line.window.record_round_trip(now, time);
        }
    }

    /// Returns whether losses slow a download from this peer.
    pub fn is_lossy(&self) -> bool {
        self.losses > PIECES_PER_LOSS && !self.holds.is_empty()
    }

    /// Returns a connection on which pieces can be requested now, and how many. Only the usual one is used while it
    /// delivers, because relays cost their operators traffic.
    pub fn free(&mut self, now: Moment) -> Option<(u64, u32)> {
        // A download that has begun on the relay stays there too, until WebRTC has shown how well it does.
        let usual = &self.lines[&self.usual];
        let is_trial = usual.delivered < PIECES_PER_LOSS && self.lines.values().any(|line| line.is_tunnel_in_use(now));
        let uses_all = is_trial || self.is_lossy() || usual.is_stalled();
        let has_choice = self.has_choice();
        let used = self.lines.iter_mut().filter(|(id, line)| line.is_open && (uses_all || **id == self.usual));
        let ready =
            used.filter(|(_, line)| !self.has_lied && !line.is_paused(now) && (!has_choice || line.has_rested(now)));
        ready.map(|(id, line)| (*id, line.free())).find(|(_, free)| *free > 0)
    }

    fn has_choice(&self) -> bool {
        self.lines.values().any(|line| line.is_open && !line.is_stalled())
    }

    /// Records a request. Returns its number.
    pub fn request(&mut self, now: Moment, line: u64, blob: BlobKey, chunk: u16, pieces: u16) -> u32 {
        self.last_request = self.last_request.wrapping_add(1);
        let has_choice = self.has_choice();
        self.lines.entry(line).and_modify(|line| line.request(now, has_choice, self.last_request, blob, chunk, pieces));
        self.last_request
    }

    /// Returns the connection that a message has to take, unless that is the usual one.
    pub fn line_for(&self, message: &BlobMessage) -> Option<u64> {
        let mut open = self.lines.iter().filter(|(_, line)| line.is_open);
        let line = match message {
            BlobMessage::GetPieces { request, .. } => open.find(|(_, line)| line.has_request(*request)),
            BlobMessage::GetHashes { .. } if self.is_lossy() => {
                open.max_by_key(|(_, line)| (!line.is_stalled(), line.window.is_tunnel, line.silent_since))
            }
            _ => None,
        };
        line.map(|(id, _)| *id).filter(|id| *id != self.usual)
    }

    /// Records the answer to a request. Returns the blob and the chunk, unless the request isn't known.
    pub fn hear(&mut self, now: Moment, number: u32, piece: u8) -> Option<(BlobKey, u16)> {
        let (answered, line) = self.lines.values_mut().find_map(|line| Some((line.hear(now, number, piece)?, line)))?;
        self.losses = self.losses.saturating_sub((!line.window.is_tunnel).into());
        line.delivered = line.delivered.saturating_add(1);
        Some(answered)
    }

    /// Removes the requests whose missing pieces are lost.
    pub fn take_lost(&mut self, now: Moment) -> Vec<Request> {
        let mut all = Vec::new();
        for line in self.lines.values_mut() {
            let lost = line.take_lost(now);
            // Silence may only mean that the peer is busy.
            if !(lost.is_empty() || line.is_stalled() || line.window.is_tunnel) {
                self.losses = (self.losses + PIECES_PER_LOSS).min(LOSSES_MAX * PIECES_PER_LOSS);
            }
            all.extend(lost);
        }
        all
    }

    /// Returns whether the peer has stopped answering.
    pub fn is_paused(&self, now: Moment) -> bool {
        self.lines.values().all(|line| !line.is_open || line.is_paused(now))
    }

    /// Returns when the next request counts as lost.
    pub fn deadline(&self) -> Moment {
        self.lines.values().map(Line::deadline).min().unwrap_or(Moment::NEVER)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::BlobId;

    #[test]
    fn the_relay_is_used_only_while_the_direct_connection_loses_pieces() {
        let (now, blob) = (Moment::ZERO, BlobKey { id: BlobId([0; 32]), length: 20_000 });
        let mut peer = Peer::new(now);
        peer.holds.insert((crate::blobs::Priority::Normal, 0), (blob, GroupSet::ALL));
        peer.set_lines(now, [(2, false), (1, true)].into_iter());
        let line_after = |is_lost: fn(u32) -> bool| {
            for _ in 0..3_000 {
                let number = peer.request(now, 2, blob, 0, 1);
                assert!(is_lost(number) || peer.hear(now, number, 0).is_some());
                peer.take_lost(now);
            }
            peer.free(now).map(|(line, _)| line)
        };
        assert_eq!([|it| it % 1_000 == 0, |it| it % 100 == 0, |_| false].map(line_after), [Some(2), Some(1), Some(2)]);
    }

    #[test]
    fn a_download_leaves_the_relay_only_after_each_new_connection_has_delivered() {
        let (now, blob) = (Moment::ZERO, BlobKey { id: BlobId([0; 32]), length: 20_000 });
        let mut peer = Peer::new(now);
        for direct in [2, 3] {
            peer.set_lines(now, [(direct, false), (1, true)].into_iter());
            let leaves_after = (1..1_000).find(|_| {
                let number = peer.request(now, direct, blob, 0, 1);
                peer.hear(now, number, 0);
                peer.free(now).is_some_and(|(line, _)| line == direct)
            });
            assert_eq!(leaves_after, Some(PIECES_PER_LOSS));
        }
    }

    #[test]
    fn only_a_long_silence_pauses_requests() {
        let (mut peer, blob) = (Peer::new(Moment::ZERO), BlobKey { id: BlobId([0; 32]), length: 20_000 });
        let paused = (0..10_000).find(|ms| {
            let now = Moment::ZERO + Duration::from_millis(*ms);
            let lost = peer.take_lost(now);
            lost.into_iter().for_each(|request| _ = peer.request(now, 0, blob, request.chunk, request.pieces));
            if let 0 | 100 = ms {
                // These never expire at the same time.
                peer.request(now, 0, blob, 0, 1);
            }
            peer.is_paused(now)
        });
        assert!(paused.is_some_and(|ms| ms > 4_000), "{paused:?}");
    }
}
