//! Tunnels: connections over any carrier that passes packets on, encrypted from end to end.
//!
//! A carrier is a relay or another member. It can drop packets, but it can't read, change or repeat them. This is a
//! state machine without I/O, and its owner decides where to dial.

mod channel;
mod handshake;
mod packet;
#[cfg(test)]
mod tests;

pub(super) use packet::TunnelId;

use super::{
    ChannelBinding, Lane, Plane,
    timing::{Clock, MEMORY, PATIENCE},
};
use crate::{raft::Moment, wire::Secret};
use channel::Channel;
use handshake::{Call, Key};
use packet::{Kind, Packet};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of tunnels on one plane, including those that are being opened.
const TUNNELS_MAX: usize = 1_024;
/// The maximum number of answered calls from one carrier that haven't led to a tunnel yet. The oldest makes room.
const ANSWERED_MAX: usize = 4;

/// What the owner of the tunnels has to do.
#[derive(Debug, PartialEq)]
pub(super) enum Output<Carrier> {
    Send(Carrier, Vec<u8>),
    Opened(TunnelId, Carrier, ChannelBinding),
    Frame(TunnelId, Lane, Vec<u8>),
    Closed(TunnelId),
}

/// The tunnels of one plane. A `Carrier` leads to one node.
pub(super) struct Tunnels<Carrier> {
    key: Key,
    plane: Plane,
    calls: BTreeMap<Carrier, Calling>,
    tunnels: BTreeMap<TunnelId, Tunnel<Carrier>>,
    outputs: VecDeque<Output<Carrier>>,
}

struct Calling {
    id: TunnelId,
    call: Call,
    sent_at: Moment,
}

struct Tunnel<Carrier> {
    carrier: Carrier,
    channel: Channel,
    /// Set until the caller's first frame. Anybody could repeat a call, so only that frame opens the tunnel.
    answered: Option<Answered>,
}

struct Answered {
    answer: Vec<u8>,
    binding: ChannelBinding,
    timeout: Moment,
}

impl<Carrier: Copy + Ord> Tunnels<Carrier> {
    pub(super) fn new(signal_key: &Secret, plane: Plane) -> Self {
        let key = Key::new(signal_key, plane);
        Self { key, plane, calls: BTreeMap::new(), tunnels: BTreeMap::new(), outputs: VecDeque::new() }
    }

    pub(super) fn poll(&mut self) -> Option<Output<Carrier>> {
        self.outputs.pop_front()
    }

    /// Sends a call over a carrier. If one is waiting for its answer there, that is repeated instead.
    pub(super) fn dial(&mut self, now: Moment, carrier: Carrier, id: TunnelId) {
        if !self.calls.contains_key(&carrier) && self.count() < TUNNELS_MAX {
            self.calls.extend(self.key.call(id).map(|call| (carrier, Calling { id, call, sent_at: now })));
        }
        if let Some(Calling { id, call, sent_at }) = self.calls.get_mut(&carrier) {
            *sent_at = now;
            self.outputs
                .push_back(Output::Send(carrier, Packet { kind: Kind::Call, id: *id, body: &call.message }.encode()));
        }
    }

    /// Handles a packet. Ignores it unless it comes from the other end of a tunnel, or from a caller with the key.
    /// Returns when that tunnel needs a [review](Self::review).
    pub(super) fn receive(&mut self, now: Moment, carrier: Carrier, packet: &[u8]) -> Option<Moment> {
        let Packet { kind, id, body } = Packet::decode(packet)?;
        match kind {
            Kind::Call => self.receive_call(now, carrier, id, body),
            Kind::Answer => self.receive_answer(carrier, id, body),
            Kind::Unreliable | Kind::Reliable => self.receive_data(now, (carrier, id), kind == Kind::Reliable, body),
        }
        self.tunnels.get(&id)?.deadline()
    }

    pub(super) fn send(&mut self, id: TunnelId, lane: Lane, frame: &[u8]) {
        let Some(tunnel) = self.tunnels.get_mut(&id) else { return };
        let packets = tunnel.channel.seal(lane == Lane::reliable(self.plane), frame);
        self.outputs.extend(packets.into_iter().map(|packet| Output::Send(tunnel.carrier, packet)));
    }

    /// Closes a tunnel and tells its other end.
    pub(super) fn close(&mut self, id: TunnelId) {
        self.outputs.extend(self.tunnels.get_mut(&id).map(|tunnel| Output::Send(tunnel.carrier, tunnel.channel.end())));
        self.remove(|other, _| other == id);
    }

    /// Closes the tunnels over carriers that are gone.
    pub(super) fn lose(&mut self, is_lost: impl Fn(Carrier) -> bool) {
        self.calls.retain(|carrier, _| !is_lost(*carrier));
        self.remove(|_, tunnel| is_lost(tunnel.carrier));
    }

    /// Ends the calls and the tunnels that have waited too long.
    pub(super) fn review(&mut self, clock: &mut Clock) {
        self.calls.retain(|_, calling| !clock.is_due(calling.sent_at + MEMORY));
        let expired = self.tunnels.iter().filter(|(_, tunnel)| tunnel.deadline().is_some_and(|due| clock.is_due(due)));
        for id in expired.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.close(id);
        }
    }

    pub(super) fn count(&self) -> usize {
        self.calls.len() + self.tunnels.len()
    }

    fn receive_call(&mut self, now: Moment, carrier: Carrier, id: TunnelId, call: &[u8]) {
        if !self.tunnels.contains_key(&id) {
            let Some((answer, channel, binding)) = self.key.answer(id, call) else { return };
            self.make_room(carrier);
            if self.count() >= TUNNELS_MAX {
                return;
            }
            let answered = Some(Answered { answer, binding, timeout: now + PATIENCE });
            self.tunnels.insert(id, Tunnel { carrier, channel, answered });
        }
        if let Some(Tunnel { carrier, answered: Some(answered), .. }) = self.tunnels.get(&id) {
            let packet = Packet { kind: Kind::Answer, id, body: &answered.answer };
            self.outputs.push_back(Output::Send(*carrier, packet.encode()));
        }
    }

    fn make_room(&mut self, carrier: Carrier) {
        let over_it = self.tunnels.iter().filter(|(_, tunnel)| tunnel.carrier == carrier);
        let answered = over_it.filter_map(|(id, tunnel)| Some((tunnel.answered.as_ref()?.timeout, *id)));
        if let Some((_, oldest)) = answered.clone().min().filter(|_| answered.count() >= ANSWERED_MAX) {
            self.tunnels.remove(&oldest);
        }
    }

    fn receive_answer(&mut self, carrier: Carrier, id: TunnelId, answer: &[u8]) {
        if !self.calls.get_mut(&carrier).is_some_and(|calling| calling.id == id && calling.call.accepts(answer)) {
            return;
        }
        let Some((channel, binding)) = self.calls.remove(&carrier).and_then(|calling| calling.call.finish()) else {
            return;
        };
        self.tunnels.insert(id, Tunnel { carrier, channel, answered: None });
        self.open(id, carrier, binding);
    }

    fn receive_data(&mut self, now: Moment, (carrier, id): (Carrier, TunnelId), is_reliable: bool, body: &[u8]) {
        let Some(tunnel) = self.tunnels.get_mut(&id).filter(|tunnel| tunnel.carrier == carrier) else { return };
        let Some((number, plain)) = tunnel.channel.decrypt(is_reliable, body) else { return };
        let (mut frames, mut result) = (Vec::new(), Ok(()));
        if is_reliable {
            result = tunnel.channel.receive_reliable(now, (number, plain), &mut frames);
        } else {
            frames.extend(tunnel.channel.receive_unreliable(number, &plain));
        }
        if let Some(answered) = tunnel.answered.take() {
            self.open(id, carrier, answered.binding);
        }
        let lane = if is_reliable { Lane::reliable(self.plane) } else { Lane::unreliable(self.plane) };
        self.outputs.extend(frames.into_iter().map(|frame| Output::Frame(id, lane, frame)));
        if result.is_err() {
            self.close(id);
        }
    }

    /// Reports a tunnel as open. It replaces any other over its carrier.
    fn open(&mut self, id: TunnelId, carrier: Carrier, binding: ChannelBinding) {
        self.remove(|other, tunnel| other != id && tunnel.carrier == carrier);
        self.outputs.push_back(Output::Opened(id, carrier, binding));
    }

    fn remove(&mut self, is_removed: impl Fn(TunnelId, &Tunnel<Carrier>) -> bool) {
        let removed = self.tunnels.extract_if(.., |id, tunnel| is_removed(*id, tunnel));
        self.outputs.extend(removed.filter(|(_, tunnel)| tunnel.answered.is_none()).map(|(id, _)| Output::Closed(id)));
    }
}

impl<Carrier> Tunnel<Carrier> {
    fn deadline(&self) -> Option<Moment> {
        self.answered.as_ref().map(|answered| answered.timeout).or(self.channel.deadline())
    }
}
