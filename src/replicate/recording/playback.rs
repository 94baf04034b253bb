//! Plays a recording. It stands in for a room's driver, so the game shows it as it would show the room to a viewer.

use super::{Event, Recording};
use crate::{
    mutex::lock,
    raft::{Applied, LogIndex, LogPosition, Moment, Permission, Snapshot, Term},
    replicate::{AppWaker, Room, RoomHandle, app_state::shared_state::SharedState, commands::pending::Pending},
    room::{
        BlobRequest, Connection, Horizon, LogUpdate, OpenMode, ReceivedWhisper, RendezvousState, ReplayError, Request,
        RoomClock, RoomError, RoomSide, RoomStatus, RoomView, bridge,
    },
    state::{Build, StateRegistry},
    wire,
};
use bevy_ecs::prelude::*;
use bevy_time::{Real, Time};
use bytes::Bytes;
use std::{sync::Arc, task::Waker, time::Duration};

/// How far around the present the samples reach that streams blend.
const SAMPLES_AHEAD: Duration = Duration::from_millis(300);
const SPEED_MAX: f32 = 16.0;

/// Controls a [replay](Room::replay): it pauses, seeks and changes the speed. This is a component of the room's entity.
/// The replay advances with Bevy's `Time<Real>`.
#[derive(Component)]
pub struct Playback {
    cue: Cue,
    /// Whether the room has to start again at the cue.
    has_jumped: bool,
    driver: RoomSide,
    /// The next event for the state machine, and for streams.
    next: usize,
    next_samples: usize,
    /// How much of the log the app had applied when it last took samples.
    sampled: Option<LogIndex>,
    horizon: Horizon,
    delivered: LogIndex,
    /// The recorded hashes to compare with once the state machine has caught up.
    unchecked: Option<Bytes>,
}

/// Where and how a recording plays.
#[derive(Clone)]
pub(in crate::replicate) struct Cue {
    recording: Recording,
    position: Duration,
    speed: f32,
    is_paused: bool,
}

/// # Replaying a match
impl Room {
    /// Returns a `Room` that plays a [recording](Self::record) when you spawn it. Use the [`Playback`] component of its
    /// entity to pause and seek.
    ///
    /// The app has the id of the player who made the recording, but is a viewer: no entity is marked as `Mine`, and
    /// proposals aren't accepted. The room fails with a [`ReplayError`] if a build of the game with other types or
    /// handlers made the recording.
    ///
    /// ```no_run
    /// use bevy_quorum::{prelude::*, replay::Recording};
    ///
    /// let room = Room::replay(Recording::read(std::fs::File::open("match.replay")?)?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn replay(recording: Recording) -> Self {
        Self::replay_at(Cue { recording, position: Duration::ZERO, speed: 1.0, is_paused: false })
    }

    fn replay_at(cue: Cue) -> Self {
        Self::enter(OpenMode::Resume { rendezvous: None }).with_entry(|entry| entry.replay = Some(cue))
    }
}

impl Playback {
    /// Returns the recording.
    pub fn recording(&self) -> &Recording {
        &self.cue.recording
    }

    /// Returns the current position, as the time since the beginning of the recording. The position stops at the end.
    pub fn position(&self) -> Duration {
        self.cue.position
    }

    /// Jumps to a position in the recording. All replicas are despawned and spawned again, as if the app had entered
    /// the room at that moment.
    pub fn seek(&mut self, position: Duration) {
        (self.cue.position, self.has_jumped) = (position.min(self.cue.recording.duration()), true);
    }

    /// Returns whether the replay is paused.
    pub fn is_paused(&self) -> bool {
        self.cue.is_paused
    }

    /// Pauses or resumes the replay.
    pub fn set_paused(&mut self, is_paused: bool) {
        self.cue.is_paused = is_paused;
    }

    /// Returns the replay's speed, where 1 is real time. That is the default.
    pub fn speed(&self) -> f32 {
        self.cue.speed
    }

    /// Sets the replay's speed, where 1 is real time. The value is clamped to the range from 0 to 16.
    pub fn set_speed(&mut self, speed: f32) {
        self.cue.speed = if speed.is_nan() { 1.0 } else { speed.clamp(0.0, SPEED_MAX) };
    }

    /// Returns the present by the recorded clock.
    pub(crate) fn now(&self) -> Moment {
        self.cue.recording.start + self.cue.position
    }

    /// Returns the packets that streams need by now and haven't had. After a command, they get the recent ones again,
    /// because it may have spawned an entity.
    pub(crate) fn take_samples(&mut self, applied: LogIndex) -> impl Iterator<Item = &Bytes> {
        if self.sampled.replace(applied) != Some(applied) {
            self.next_samples =
                self.cue.recording.events.partition_point(|(time, _)| *time + SAMPLES_AHEAD < self.now());
        }
        let (events, first, end) = (&self.cue.recording.events, self.next_samples, self.now() + SAMPLES_AHEAD);
        self.next_samples += events[first..].iter().take_while(|(time, _)| *time <= end).count();
        events[first..self.next_samples]
            .iter()
            .filter_map(|(_, it)| if let Event::Samples(it) = it { Some(it) } else { None })
    }

    /// Gives the state machine the events up to the present.
    fn deliver(&mut self) {
        let (events, now, room) = (self.cue.recording.events.clone(), self.now(), self.driver.shared.clone());
        let (mut updates, mut history) = (Vec::new(), self.horizon.history);
        for (at, event) in events[self.next..].iter().take_while(|(at, _)| *at <= now) {
            match event.clone() {
                Event::State { index, time, state, .. } if !self.horizon.is_known => {
                    let (membership, membership_index, sessions) = Default::default();
                    let position = LogPosition { term: Term(0), index };
                    let snapshot = Snapshot { position, time, membership, membership_index, sessions, state };
                    updates.push(LogUpdate::Restore(Arc::new(snapshot)));
                    self.delivered = index;
                    room.set_now(*at);
                    room.follow_log_time((index, time), true);
                }
                Event::State { is_jump: true, .. } => return self.has_jumped = true,
                Event::Command { index, term, time, command, rejection, is_replayed } => {
                    updates.push(LogUpdate::Command(Applied { index, term, time, command, rejection }));
                    (self.delivered, history) = (index, if is_replayed { index } else { history });
                    room.set_now(*at);
                    room.follow_log_time((index, time), true);
                }
                Event::Mark(index) => updates.push(LogUpdate::Snapshot(LogPosition { term: Term(0), index })),
                Event::Whisper { from, kind, body } if self.horizon.is_known => {
                    room.whisper(ReceivedWhisper { from, permission: Permission::Editor, kind, body });
                }
                Event::Fingerprints(sample) => self.unchecked = Some(sample),
                _ => {}
            }
            self.next += 1;
        }
        room.set_now(now);
        if !updates.is_empty() || !self.horizon.is_known {
            let history = if self.horizon.is_known { history } else { self.delivered };
            self.horizon = Horizon { node: None, history, is_known: true, catch_up: history };
            room.set_horizon(self.horizon);
            room.deliver(&mut updates, self.delivered);
        }
    }

    /// Fails the room if the commands have had other effects than in the recording.
    fn check_fingerprints(&mut self) {
        let room = &self.driver.shared;
        let Some(sample) = self.unchecked.take_if(|_| room.is_log_drained()) else { return };
        let sample: Vec<_> = wire::decode(&sample, wire::WHISPER_BYTES_MAX).unwrap_or_default();
        let difference = room.fingerprints().compare(&sample);
        if let Some(it) = difference {
            room.fail(other_build(format!("the commands from index {} to {} have other effects", it.first, it.last)));
        }
    }

    fn answer_requests(&self) {
        let (room, blobs) = (&self.driver.shared, &self.cue.recording.blobs);
        for request in lock(&self.driver.requests).try_iter() {
            match request {
                Request::Blob(BlobRequest::Keep(key) | BlobRequest::KeepLast(key)) if blobs.contains_key(&key.id) => {
                    _ = room.complete_blobs().insert(key)
                }
                Request::Blob(BlobRequest::Load { blob, reply }) if let Some(bytes) = blobs.get(&blob) => {
                    reply.send(room, blob, bytes.clone());
                }
                request => request.refuse(room),
            }
        }
    }
}

fn other_build(difference: String) -> RoomError {
    RoomError::Replay(ReplayError::OtherBuild { difference: difference.into() })
}

/// Connects a room that has just been inserted to its recording.
pub(in crate::replicate) fn launch(
    world: &mut World,
    entity: Entity,
    cue: Cue,
    state: &SharedState,
) -> Result<(), RoomError> {
    let (Recording { events, node, .. }, now) = (cue.recording.clone(), cue.recording.start + cue.position);
    let recorded =
        if let Some((_, Event::Build(build))) = events.first() { wire::decode(build, build.len()).ok() } else { None };
    let own = world.resource::<StateRegistry>().build();
    if let Some(difference) = recorded.map_or(Some("its types".into()), |recorded: Build| own.difference(&recorded)) {
        return Err(other_build(format!("it differs in {difference}")));
    }
    let (app, driver) =
        bridge(world.get_resource::<AppWaker>().map_or(Waker::noop(), AppWaker::waker).clone(), RoomClock::manual(now));
    let status = RoomStatus {
        node: Some(node),
        permission: Some(Permission::Viewer),
        learners: vec![node],
        rendezvous: RendezvousState::Connected,
        ..RoomStatus::default()
    };
    driver.shared.publish(RoomView { status, connection: Connection::Connected, ..RoomView::default() });
    let handle = RoomHandle::new(app, Pending::default(), Waker::noop().clone());
    state.lock().connect(handle.clone());
    #[cfg(feature = "assets")]
    if let Some(rooms) = world.get_resource::<crate::replicate::side_channels::blob_assets::OpenRooms>() {
        rooms.add(handle.clone());
    }
    world
        .get_mut::<Room>(entity)
        .into_iter()
        .zip([handle])
        .for_each(|(mut room, handle)| room.connect(handle, None, 0));
    let past = &events[..events.partition_point(|(time, _)| *time <= now)];
    let next = past.iter().rposition(|(_, event)| matches!(event, Event::State { .. })).unwrap_or(0);
    let (next_samples, sampled, horizon, delivered, unchecked) = Default::default();
    let mut playback =
        Playback { cue, has_jumped: false, driver, next, next_samples, sampled, horizon, delivered, unchecked };
    playback.deliver();
    world.entity_mut(entity).insert(playback);
    Ok(())
}

/// Advances all replays.
pub(in crate::replicate) fn play(
    mut rooms: Query<(Entity, &Room, &mut Playback)>,
    time: Option<Res<Time<Real>>>,
    mut commands: Commands,
) {
    for (entity, room, mut playback) in &mut rooms {
        playback.answer_requests();
        if room.is_caught_up() && !playback.has_jumped {
            playback.check_fingerprints();
            let cue = &mut playback.cue;
            let passed = time.as_ref().filter(|_| !cue.is_paused).map_or(Duration::ZERO, |time| time.delta());
            cue.position = (cue.position + passed.mul_f32(cue.speed)).min(cue.recording.duration());
            playback.deliver();
        }
        if !playback.cue.is_paused && playback.cue.position < playback.cue.recording.duration() {
            playback.driver.shared.request_frame();
        }
        if playback.has_jumped {
            commands.entity(entity).insert(Room::replay_at(playback.cue.clone()));
        }
    }
}
