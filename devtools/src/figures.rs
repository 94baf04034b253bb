//! Measures a room a few times a second. Diagnostics, the inspector and the supervisor all show these figures.

use bevy::prelude::*;
use bevy_quorum::{
    inspect::{LogTail, LoggedCommand},
    prelude::*,
    raft::Term,
    realtime::{Mine, Streams},
    replicate::Connection,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

pub const INTERVAL: Duration = Duration::from_millis(250);
/// The number of pending commands that are listed by name.
const PENDING_MAX: usize = 8;

/// How one app stands with its room.
#[derive(Resource, Clone, Debug, Default, Serialize, Deserialize)]
pub struct Figures {
    pub node: Option<NodeId>,
    /// Whether it has caught up.
    pub is_inside: bool,
    pub is_leader: bool,
    pub leader: Option<NodeId>,
    pub role: String,
    /// What keeps it from playing, if anything does.
    pub problem: Option<String>,
    pub has_failed: bool,
    pub term: Term,
    pub commit: u64,
    pub applied: u64,
    pub snapshot: u64,
    pub pending: usize,
    pub pending_names: Vec<String>,
    /// The number of its own commands that have been rejected or have expired.
    pub rejected: u64,
    /// The number of entities that are `Mine`.
    pub owned: usize,
    pub frames_per_second: f64,
    /// In bytes per second.
    pub received: f64,
    pub sent: f64,
    pub links: Vec<LinkFigures>,
    /// The commands since the last figures.
    pub log: Vec<LoggedCommand>,
}

/// The link to one peer. Times are in milliseconds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LinkFigures {
    pub node: NodeId,
    pub round_trip: Option<f64>,
    pub is_relayed: bool,
    /// The jitter of its streams, and the bytes per second that it may be sent.
    pub streams: Option<(f64, u32)>,
}

/// Keeps [`Figures`] up to date, for the first room of the app.
pub struct FiguresPlugin;

/// The system that does so.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
pub struct Measure;

impl FiguresPlugin {
    pub fn add_to(app: &mut App) {
        if !app.is_plugin_added::<Self>() {
            app.add_plugins(Self);
        }
    }
}

impl Plugin for FiguresPlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Figures>()
            .init_resource::<Counters>()
            .add_observer(|room: On<Add<Room>>, mut commands: Commands| {
                _ = commands.entity(room.entity).try_insert(LogTail::default())
            })
            .add_observer(|settled: On<Settled>, mut counters: ResMut<Counters>| {
                counters.rejected += u64::from(matches!(settled.outcome, Outcome::Rejected { .. } | Outcome::Expired));
            })
            .add_systems(Last, measure.in_set(Measure));
    }
}

/// What was counted at the last measurement, or since then.
#[derive(Resource, Default)]
struct Counters {
    measured_at: Option<bevy::platform::time::Instant>,
    frames: u32,
    rejected: u64,
    bytes: BTreeMap<NodeId, [u64; 2]>,
    last_logged: Option<LoggedCommand>,
}

fn measure(
    rooms: Query<(Entity, &Room, &RoomState, &Connection, Option<&LogTail>, Option<&Streams>)>,
    peers: Query<(&Peer, &PeerOf, &LinkStats)>,
    owned: Query<(), With<Mine>>,
    mut counters: ResMut<Counters>,
    mut figures: ResMut<Figures>,
) {
    let now = bevy::platform::time::Instant::now();
    let passed = counters.measured_at.map_or(INTERVAL, |before| now - before);
    counters.frames += 1;
    if passed < INTERVAL {
        return;
    }
    counters.measured_at = Some(now);
    let frames_per_second = f64::from(std::mem::take(&mut counters.frames)) / passed.as_secs_f64();
    let Some((entity, room, state, connection, tail, streams)) = rooms.iter().next() else {
        *figures = Figures { problem: Some("the game hasn't spawned a room".into()), frames_per_second, ..default() };
        return;
    };
    let links: Vec<_> =
        peers.iter().filter(|(_, of, _)| of.0 == entity).map(|(peer, _, link)| (peer.node, link)).collect();
    let [received, sent] = counters.new_bytes(&links).map(|bytes| bytes as f64 / passed.as_secs_f64());
    *figures = Figures {
        rejected: counters.rejected,
        owned: owned.iter().count(),
        frames_per_second,
        received,
        sent,
        links: links.into_iter().map(|(node, link)| LinkFigures::of(node, link, streams)).collect(),
        log: tail.map(|tail| counters.new_commands(tail)).unwrap_or_default(),
        ..Figures::of(room, state, connection)
    };
}

impl Figures {
    /// Names its branch of the log, if the room can go on without a majority.
    pub fn branch(&self) -> Option<String> {
        (self.term.branch() > 0).then(|| format!("branch {:x}", self.term.branch() as u16))
    }

    fn of(room: &Room, state: &RoomState, connection: &Connection) -> Self {
        let status = room.status();
        let problem = match (state, connection) {
            (RoomState::Failed(error), _) => Some(error.to_string()),
            (_, Connection::Connected) => status.blocked.map(|blocked| blocked.to_string()),
            (_, connection) => Some(connection.to_string()),
        };
        Self {
            node: status.node,
            is_inside: room.is_caught_up(),
            is_leader: status.role == Role::Leader,
            leader: status.leader,
            role: format!("{:?}", status.role).to_lowercase(),
            problem,
            has_failed: matches!(state, RoomState::Failed(_)),
            term: status.term,
            commit: status.commit.0,
            applied: status.applied.0,
            snapshot: status.snapshot.0,
            pending: status.pending,
            pending_names: room.pending_commands().into_iter().take(PENDING_MAX).collect(),
            ..default()
        }
    }
}

impl LinkFigures {
    fn of(node: NodeId, link: &LinkStats, streams: Option<&Streams>) -> Self {
        let milliseconds = |time: Duration| time.as_secs_f64() * 1e3;
        let streams = streams.and_then(|it| it.stats(node)).map(|stats| (milliseconds(stats.jitter), stats.budget));
        Self { node, round_trip: link.round_trip.map(milliseconds), is_relayed: link.relayed == Some(true), streams }
    }
}

impl Counters {
    /// Returns the bytes received and sent since the last call. A new link counts from zero again.
    fn new_bytes(&mut self, links: &[(NodeId, &LinkStats)]) -> [u64; 2] {
        let now = links.iter().map(|(node, link)| (*node, [link.bytes_in, link.bytes_out])).collect();
        let before = std::mem::replace(&mut self.bytes, now);
        [0, 1].map(|way| {
            let former = |node| before.get(node).map_or(0, |bytes: &[u64; 2]| bytes[way]);
            self.bytes.iter().map(|(node, bytes)| bytes[way].checked_sub(former(node)).unwrap_or(bytes[way])).sum()
        })
    }

    fn new_commands(&mut self, tail: &LogTail) -> Vec<LoggedCommand> {
        let mut new: Vec<_> =
            tail.iter().rev().take_while(|it| Some(*it) != self.last_logged.as_ref()).cloned().collect();
        new.reverse();
        self.last_logged = new.last().cloned().or(self.last_logged.take());
        new
    }
}
