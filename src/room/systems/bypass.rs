//! Moves packets and pings without the schedule while a room streams. Most of its steps have nothing else to do.

use super::components::{Bridge, Sessions};
use crate::{
    link::{PeerSessions, SessionEvent},
    mutex::lock,
    raft::{Moment, NodeId},
    room::{ReceivedPacket, Request, RoomSide},
    wire::{Payload, streams},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::TryRecvError,
    },
    task::{Wake, Waker},
    time::Duration,
};

/// After this many requests or events, the schedule takes the rest.
const MOVED_MAX: usize = 256;
/// A room counts as streaming for this long after a packet. Apps report to each other more often.
const STREAMING: Duration = Duration::from_millis(250);
/// How long the schedule may overlook what changes in the links without an event. Heartbeats usually come sooner.
const OVERSIGHT_MAX: Duration = Duration::from_millis(100);

/// Looks at a step's input before the schedule does.
#[derive(Component)]
pub struct Bypass {
    /// The first request and the first event that aren't packets. The schedule begins with them.
    pub(super) request: Option<Request>,
    pub(super) event: Option<SessionEvent>,
    alarm: Arc<Alarm>,
    /// When the schedule is due, and when the sessions are.
    due: Moment,
    sessions_due: Moment,
    streams_until: Moment,
}

struct Alarm {
    has_rung: AtomicBool,
    driver: Waker,
}

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        self.has_rung.store(true, Ordering::Release);
        self.driver.wake_by_ref();
    }
}

impl Bypass {
    pub fn new(driver: Waker) -> Self {
        let alarm = Arc::new(Alarm { has_rung: AtomicBool::new(false), driver });
        Self {
            request: None,
            event: None,
            alarm,
            due: Moment::ZERO,
            sessions_due: Moment::ZERO,
            streams_until: Moment::ZERO,
        }
    }

    /// Returns the waker for all but the app and the links. It asks for the whole schedule.
    pub fn waker(&self) -> Waker {
        self.alarm.clone().into()
    }

    /// Notes when the schedule is due again, apart from the sessions' timers. Returns when the next step is.
    pub fn plan(&mut self, due: Moment, sessions: &Sessions) -> Moment {
        (self.due, self.sessions_due) = (due, sessions.lock().deadline());
        self.due.min(self.sessions_due)
    }

    /// Returns when the next step is due, or `None` if this one needs the schedule.
    pub fn step(&mut self, now: Moment, Bridge(bridge): &Bridge, sessions: &Sessions) -> Option<Moment> {
        if self.alarm.has_rung.swap(false, Ordering::AcqRel) || self.due <= now {
            return None;
        }
        let sessions = &mut *sessions.lock();
        let (sent, received) = (self.send(bridge, sessions)?, self.receive(now, bridge, sessions)?);
        if sent + received > 0 {
            self.streams_until = now + STREAMING;
        } else if now >= self.streams_until {
            return None;
        }
        if self.sessions_due <= now {
            sessions.tick(now);
            self.receive(now, bridge, sessions)?;
        }
        // Sending can make a ping due.
        if self.sessions_due <= now || sent > 0 {
            self.sessions_due = sessions.deadline();
        }
        self.due = self.due.min(now + OVERSIGHT_MAX);
        Some(self.due.min(self.sessions_due))
    }

    /// Returns the number of requests, or `None` if some are left for the schedule.
    fn send(&mut self, bridge: &RoomSide, sessions: &mut PeerSessions) -> Option<usize> {
        let requests = lock(&bridge.requests);
        for count in 0..MOVED_MAX {
            match requests.try_recv() {
                Ok(Request::Packets(packets)) => send_packets(sessions, packets),
                Err(TryRecvError::Empty) => return Some(count),
                other => {
                    self.request = other.ok();
                    break;
                }
            }
        }
        None
    }

    /// The same for events.
    fn receive(&mut self, now: Moment, bridge: &RoomSide, sessions: &mut PeerSessions) -> Option<usize> {
        for count in 0..MOVED_MAX {
            match sessions.poll(now) {
                Some(SessionEvent::Frame { from, permission, payload: Payload::Whisper(it) })
                    if streams::is_in(&it) =>
                {
                    bridge.shared.pass_packet(ReceivedPacket { from, permission, arrived: now, bytes: it.body });
                }
                None => return Some(count),
                other => {
                    self.event = other;
                    break;
                }
            }
        }
        None
    }
}

pub(super) fn send_packets(sessions: &mut PeerSessions, packets: Vec<(NodeId, Bytes)>) {
    // The next packet replaces a lost one.
    packets.into_iter().for_each(|(to, packet)| _ = sessions.send(to, streams::payload(packet)));
}
