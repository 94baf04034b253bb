//! A link that delays and drops a player's frames, or cuts it off from everybody or from other groups.
//!
//! It sits above WebRTC, whose congestion control doesn't see these losses. So a real network with the same figures is
//! worse.

use super::{groups::Groups, network::Network};
use bevy_quorum::{
    link::{Lane, Link, LinkEvent, LinkId, NetworkReport, Plane, Rendezvous, Route},
    prelude::NodeId,
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    task::Waker,
    thread,
    time::{Duration, Instant},
};

/// How much later a lost frame arrives on a reliable lane. This is WebRTC's shortest timeout.
const RETRANSMISSION: Duration = Duration::from_secs(1);
/// The maximum number of frames that are held back in each direction. Further ones are lost.
const HELD_MAX: usize = 8_192;

/// Controls the network of one player. Clones control the same.
#[derive(Clone, Default)]
pub struct Conditioner(Arc<(Mutex<State>, Condvar)>);

#[derive(Default)]
struct State {
    network: Network,
    is_cut_off: bool,
    groups: Groups,
    /// The real link, until the room drops it.
    link: Option<Box<dyn Link>>,
    waker: Option<Waker>,
    /// What waits to be sent, by when it is due. `None` closes the connection.
    outgoing: BTreeMap<(Instant, u64), (LinkId, Option<(Lane, Bytes)>)>,
    count: u64,
    /// The reliable frames that have arrived while the player was cut off from their senders.
    incoming: VecDeque<(LinkId, LinkEvent)>,
    /// The connections that have lost their last frame.
    in_burst: BTreeSet<LinkId>,
    dice: u64,
}

impl Conditioner {
    pub fn set_network(&self, network: Network) {
        self.lock().network = network;
    }

    pub fn set_cut_off(&self, is_cut_off: bool) {
        let mut state = self.lock();
        state.is_cut_off = is_cut_off;
        state.waker.iter().for_each(Waker::wake_by_ref);
        self.0.1.notify_one();
    }

    pub fn set_group(&self, group: Option<u8>) {
        let mut state = self.lock();
        state.groups.own = group;
        state.waker.iter().for_each(Waker::wake_by_ref);
    }

    /// Returns the link that the room uses in place of the real one.
    pub fn wrap(self, link: Box<dyn Link>) -> Box<dyn Link> {
        let mut state = self.lock();
        (state.link, state.dice) = (Some(link), getrandom::u64().unwrap_or_default());
        drop(state);
        let sender = self.clone();
        thread::spawn(move || sender.send_when_due());
        Box::new(Conditioned(self))
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn send_when_due(&self) {
        let mut state = self.lock();
        while state.link.is_some() {
            let now = Instant::now();
            state.send_due(Some(now));
            let next = state.outgoing.first_key_value().filter(|_| !state.is_cut_off);
            let pause = next.map_or(RETRANSMISSION, |((due, _), _)| *due - now);
            state = self.0.1.wait_timeout(state, pause).unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}

fn is_reliable(lane: Lane) -> bool {
    lane == Lane::reliable(lane.plane())
}

impl State {
    /// Sends what is due by `now`, or everything.
    fn send_due(&mut self, now: Option<Instant>) {
        let Some(link) = self.link.as_mut().filter(|_| !self.is_cut_off) else { return };
        while let Some(first) = self.outgoing.first_entry().filter(|first| now.is_none_or(|now| first.key().0 <= now)) {
            match first.remove() {
                (id, Some((lane, frame))) => link.send(id, lane, frame),
                (id, None) => link.close(id),
            }
        }
    }

    fn hold(&mut self, delay: Duration, link: LinkId, frame: Option<(Lane, Bytes)>) {
        self.count += 1;
        if self.outgoing.len() < HELD_MAX || frame.is_none() {
            self.outgoing.insert((Instant::now() + delay, self.count), (link, frame));
        }
    }

    /// Returns how long a frame takes, or `None` if it is lost.
    fn fate(&mut self, link: LinkId, lane: Lane) -> Option<Duration> {
        let conditions = self.network.conditions();
        let chance =
            if self.in_burst.remove(&link) { conditions.burst } else { conditions.loss * (1.0 - conditions.burst) };
        let delay = conditions.delay + conditions.jitter.mul_f64(self.roll());
        if self.roll() >= chance && !self.is_cut_off {
            return Some(delay);
        }
        self.in_burst.insert(link);
        is_reliable(lane).then_some(delay + RETRANSMISSION)
    }

    fn hears(&self, link: LinkId) -> bool {
        !self.is_cut_off && self.groups.hears(link)
    }

    fn forget(&mut self, link: LinkId) {
        self.groups.forget(link);
        self.incoming.retain(|(from, _)| *from != link);
    }

    /// Returns a number from 0 to 1.
    fn roll(&mut self) -> f64 {
        self.dice = self.dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.dice >> 11) as f64 / (1_u64 << 53) as f64
    }
}

struct Conditioned(Conditioner);

impl Conditioned {
    fn with_link(&self, call: impl FnOnce(&mut dyn Link)) {
        self.0.lock().link.as_deref_mut().into_iter().zip([call]).for_each(|(link, call)| call(link));
    }
}

impl Link for Conditioned {
    fn poll(&mut self) -> Option<LinkEvent> {
        let state = &mut *self.0.lock();
        loop {
            if let Some(held) = state.incoming.iter().position(|(link, _)| state.hears(*link)) {
                return state.incoming.remove(held).map(|(_, frame)| frame);
            }
            let event = state.link.as_mut()?.poll()?;
            match event {
                LinkEvent::Received { link, ref frame, .. } if state.groups.take_badge(link, frame) => {}
                LinkEvent::Received { link, lane, .. } if !state.hears(link) => {
                    let is_held = is_reliable(lane) && state.incoming.len() < HELD_MAX;
                    state.incoming.extend(is_held.then_some((link, event)));
                }
                LinkEvent::Closed(link) => {
                    state.forget(link);
                    return Some(event);
                }
                _ => return Some(event),
            }
        }
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        let mut state = self.0.lock();
        if let Some((badge, real)) = state.groups.badge_for(link).zip(state.link.as_mut()) {
            real.send(link, lane, badge);
        }
        if let Some(delay) = state.fate(link, lane) {
            state.hold(delay, link, Some((lane, frame)));
            state.send_due(Some(Instant::now()));
            if !state.outgoing.is_empty() {
                self.0.0.1.notify_one();
            }
        }
    }

    /// A goodbye gets out first.
    fn close(&mut self, link: LinkId) {
        let mut state = self.0.lock();
        let conditions = state.network.conditions();
        state.in_burst.remove(&link);
        state.forget(link);
        state.hold(conditions.delay + conditions.jitter, link, None);
        self.0.0.1.notify_one();
    }

    fn redial(&mut self, link: LinkId) {
        self.with_link(|real| real.redial(link));
    }

    fn seek(&mut self, plane: Plane, node: NodeId) {
        self.with_link(|real| real.seek(plane, node));
    }

    fn stop_seeking(&mut self, plane: Plane, node: NodeId) {
        self.with_link(|real| real.stop_seeking(plane, node));
    }

    fn receive_signal(&mut self, plane: Plane, from: NodeId, sealed: String) {
        self.with_link(|real| real.receive_signal(plane, from, sealed));
    }

    fn route(&self, link: LinkId) -> Route {
        self.0.lock().link.as_ref().map_or(Route::Direct, |real| real.route(link))
    }

    fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        self.with_link(|real| real.set_stalled(link, is_stalled));
    }

    fn add_connection(&mut self, link: LinkId) {
        self.with_link(|real| real.add_connection(link));
    }

    fn set_rendezvous(&mut self, addresses: &[String]) {
        self.with_link(|real| real.set_rendezvous(addresses));
    }

    fn report(&self) -> Option<Arc<NetworkReport>> {
        let state = self.0.lock();
        let mut report = state.link.as_ref()?.report()?;
        if state.is_cut_off {
            Arc::make_mut(&mut report).servers.iter_mut().for_each(|server| server.state = Rendezvous::Connecting);
        }
        Some(report)
    }

    fn wake(&mut self, waker: Waker) {
        self.0.lock().waker = Some(waker.clone());
        self.with_link(|real| real.wake(waker));
    }
}

impl Drop for Conditioned {
    fn drop(&mut self) {
        let mut state = self.0.lock();
        state.send_due(None);
        state.link = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_network_loses_its_share_and_only_delays_reliable_frames() {
        for network in Network::ALL {
            let (mut state, conditions) = (State { network, ..State::default() }, network.conditions());
            let delays: Vec<_> = (0..200_000).filter_map(|_| state.fate(LinkId(1), Lane::Unreliable)).collect();
            let loss = 1.0 - delays.len() as f64 / 200_000.0;
            assert!((loss - conditions.loss).abs() <= conditions.loss / 5.0, "{network:?} loses {loss}");
            assert!(
                delays.iter().all(|delay| (conditions.delay..=conditions.delay + conditions.jitter).contains(delay))
            );
            assert!((0..10_000).all(|_| state.fate(LinkId(1), Lane::Reliable).is_some()));
        }
    }
}
