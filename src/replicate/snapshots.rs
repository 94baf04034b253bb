//! Saves a room's state in snapshots and restores it from them. Encoding and decoding run in the background.

use super::{
    Archive, Parent, Room, archive,
    background_task::{Task, Workplace},
    game_state::GameState,
    progress::Progress,
    rejected_commands::Rejections,
    shared_state,
    upgrade::{self, Backlog, Upgrade},
};
use crate::{
    blobs::Content,
    compat,
    raft::{LogIndex, Snapshot},
    room::{Request, StateError},
    state::{Change, StateRegistry, StateWorld, Store, UPGRADE},
    wire::FormerRoom,
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{collections::VecDeque, sync::Arc};

/// The number of snapshots for which this app remembers its own state.
const MARKS_MAX: usize = 4;
/// The number of changes after which the time is checked while the app's copies are updated.
const SHOWN_AT_ONCE: usize = 200;
/// The number of differences that are reported when this app's state has diverged.
const DIFFERENCES_MAX: usize = 8;

/// Triggered on the room's entity when a snapshot has replaced the shared state.
///
/// This happens when an app joins a room whose log has been compacted, and when it has fallen far behind. The state
/// includes the effects of all commands up to `index`, and there are no [`Committed`](super::Committed) events for
/// them. Observers of shared components run as usual.
///
/// If the state is large, its entities appear over several frames before this event, so that no frame takes long
/// ([`ApplyBudget`](super::ApplyBudget)). First all get their [`SharedId`](crate::state::SharedId)s, then one after the
/// other gets its components. No command takes effect in the meantime.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn report(restored: On<StateRestored>, room: Single<&SharedEntities>) {
///     println!("{} entities as of {}", room.len(), restored.index);
/// }
/// ```
#[derive(EntityEvent, Clone, Debug)]
pub struct StateRestored {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The last log entry that the state includes.
    pub index: LogIndex,
    /// How this app's state differed although it had applied the same commands: the first few values, with their types
    /// and entities. Usually empty. Otherwise, a handler isn't deterministic.
    pub differed: Vec<String>,
}

/// The work on a room's snapshots, on the room's entity.
#[derive(Component, Default)]
pub(super) struct Snapshots {
    /// The latest commands rejected by their handlers.
    pub rejections: Rejections,
    restoring: Option<(Arc<Snapshot>, Task<Result<Restored, StateError>>)>,
    /// A snapshot that has replaced the state, but not yet all of the app's copies.
    showing: Option<Showing>,
    /// A state that is being encoded for the driver.
    encoding: Option<(LogIndex, Task<Result<Encoded, StateError>>)>,
    /// The state to encode next.
    waiting: Option<(LogIndex, GameState)>,
    /// This app's own state at the latest snapshots.
    marks: VecDeque<(LogIndex, Store)>,
}

/// The contents of a snapshot.
struct Restored {
    parent: Option<Parent>,
    rejections: Rejections,
    state: StateWorld,
    /// What is left of an upgrade, if the snapshot contains a room of the first release.
    backlog: Option<Backlog>,
}

impl Restored {
    /// Decodes a snapshot. Resources that it lacks get their values from `start`.
    fn decode(snapshot: &Snapshot, registry: StateRegistry, start: &[Change]) -> Result<Self, StateError> {
        let index = snapshot.position.index;
        let (GameState { parent, rejections, shared }, upgrade) = match FormerRoom::open(&snapshot.state) {
            None => (GameState::open(&snapshot.state)?, None),
            Some(former) => {
                let (state, upgrade) = Upgrade::of(former.map_err(|_| StateError::Malformed)?, index, &registry)?;
                (state, Some(upgrade))
            }
        };
        let (converts, shared) = (registry.handles(UPGRADE), shared.complete(start, &registry));
        let mut state = StateWorld::restored(registry, shared)?;
        let backlog = match upgrade {
            Some(upgrade) if converts => {
                let converted = state.upgrade(&upgrade, index, snapshot.time);
                converted.map_err(|reason| StateError::NotUpgraded { reason: reason.to_string().into() })?;
                Some(Backlog::default())
            }
            upgrade => upgrade.map(Backlog::from),
        };
        Ok(Self { parent, rejections, state, backlog })
    }
}

/// What is left to do after a snapshot has replaced the state.
struct Showing {
    snapshot: Arc<Snapshot>,
    parent: Option<Parent>,
    rejections: Rejections,
    differed: Vec<String>,
    /// What changes in the app's copies, and how much of it has been done.
    changes: Vec<Change>,
    shown: usize,
    backlog: Option<Backlog>,
}

/// A state in bytes.
struct Encoded {
    bytes: Bytes,
    shared: Store,
}

/// Whether the next update can be applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Readiness {
    Ready,
    /// Not until more work is done.
    Busy,
    /// Not until a task has finished, which wakes the app.
    Waiting,
}

/// Starts saving the current state. Does nothing if the app replicates no state.
pub(super) fn begin_saving(world: &mut World, room: Entity, index: LogIndex) {
    if !world.resource::<StateRegistry>().has_types() {
        return;
    }
    let shared = shared_state::store(world, room);
    let parent = world.get::<Room>(room).and_then(Room::parent);
    if let Some(mut snapshots) = world.get_mut::<Snapshots>(room) {
        let rejections = snapshots.rejections.clone();
        snapshots.waiting = Some((index, GameState { parent, rejections, shared }));
    }
}

/// Starts replacing the state with a snapshot's.
pub(super) fn begin_restoring(world: &mut World, room: Entity, snapshot: Arc<Snapshot>) {
    let Some(workplace) = workplace(world, room) else { return };
    let (encoded, registry) = (snapshot.clone(), world.resource::<StateRegistry>().clone());
    let start = compat::starting_resources(world);
    let decoding = Task::begin(workplace, move || Restored::decode(&encoded, registry, &start));
    if let Some(mut snapshots) = world.get_mut::<Snapshots>(room) {
        snapshots.restoring = Some((snapshot, decoding));
    }
}

/// Returns whether a snapshot is about to replace the state.
pub(super) fn is_restoring(world: &World, room: Entity) -> bool {
    world.get::<Snapshots>(room).is_some_and(|snapshots| snapshots.restoring.is_some() || snapshots.showing.is_some())
}

/// Encodes the current state for a room that starts with it. Also returns the archive of the latest commands.
///
/// # Errors
/// Returns an error if the state is too large.
pub(super) fn encode_now(world: &World, room: Entity, parent: Parent) -> Result<(Bytes, Option<Content>), StateError> {
    let (shared, archive) = archive::finish_for_successor(world, room, parent.index)?;
    Ok((GameState { parent: Some(parent), rejections: Rejections::default(), shared }.seal()?, archive))
}

/// Does what can be done on the room's snapshots.
///
/// # Errors
/// Returns an error if a snapshot can't be restored.
pub(super) fn work_on(world: &mut World, room: Entity) -> Result<Readiness, StateError> {
    submit_encoded(world, room);
    encode_waiting(world, room);
    let Some(mut snapshots) = world.get_mut::<Snapshots>(room) else { return Ok(Readiness::Ready) };
    if let Some(showing) = snapshots.showing.take() {
        show_more(world, room, showing)?;
        return Ok(Readiness::Busy);
    }
    let Some((snapshot, decoding)) = snapshots.restoring.take() else { return Ok(Readiness::Ready) };
    let Some(restored) = decoding.result() else {
        snapshots.restoring = Some((snapshot, decoding));
        return Ok(Readiness::Waiting);
    };
    restore(world, room, snapshot, restored?)?;
    Ok(Readiness::Busy)
}

/// Encodes the next state in the background.
fn encode_waiting(world: &mut World, room: Entity) {
    let Some(mut snapshots) = world.get_mut::<Snapshots>(room).filter(|snapshots| snapshots.encoding.is_none()) else {
        return;
    };
    let Some((index, state)) = snapshots.waiting.take() else { return };
    let Some(workplace) = workplace(world, room) else { return };
    let registry = world.resource::<StateRegistry>().clone();
    let encode = move || {
        // A mistake in the game's types shows during development. Checking takes as long as decoding everything.
        if cfg!(debug_assertions) {
            state.shared.check_encodings(&registry)?;
        }
        Ok(Encoded { bytes: state.seal()?, shared: state.shared })
    };
    let encoding = Task::begin(workplace, encode);
    if let Some(mut snapshots) = world.get_mut::<Snapshots>(room) {
        snapshots.encoding = Some((index, encoding));
    }
}

/// Sends an encoded state to the driver.
fn submit_encoded(world: &mut World, room: Entity) {
    let Some(mut snapshots) = world.get_mut::<Snapshots>(room) else { return };
    let Some((index, result)) = snapshots.encoding.as_ref().and_then(|(index, task)| Some((*index, task.result()?)))
    else {
        return;
    };
    snapshots.encoding = None;
    match result {
        Ok(Encoded { bytes, shared }) => {
            if snapshots.marks.len() == MARKS_MAX {
                snapshots.marks.pop_front();
            }
            snapshots.marks.push_back((index, shared));
            if let Some(mut room) = world.get_mut::<Room>(room) {
                room.set_state_error(None);
                room.request(Request::Snapshotted { index, state: bytes });
            }
        }
        // The room continues as long as other nodes take their snapshots or its log has space.
        Err(error) => {
            tracing::error!("can't take a snapshot of the room at index {index}: {error}");
            if let Some(mut room) = world.get_mut::<Room>(room) {
                room.set_state_error(Some(error));
            }
        }
    }
}

/// Replaces the state. The app's copies follow in [`show_more`].
fn restore(world: &mut World, room: Entity, snapshot: Arc<Snapshot>, restored: Restored) -> Result<(), StateError> {
    let (index, Restored { parent, rejections, state, backlog }) = (snapshot.position.index, restored);
    let own = world.get::<Snapshots>(room).and_then(|own| own.marks.iter().find(|(mark, _)| *mark == index));
    let differed = own.map_or_else(Vec::new, |(_, own)| {
        compat::differing_resources(world, own, state.store())
            .unwrap_or_else(|| own.differences(state.store(), DIFFERENCES_MAX))
    });
    if !differed.is_empty() {
        tracing::error!(
            "up to index {index}, the same commands produced another state here than on other peers: {}; check that the \
             handlers are deterministic",
            differed.join("; ")
        );
    }
    let changes = shared_state::replace(world, room, state)?;
    if let Some(mut snapshots) = world.get_mut::<Snapshots>(room) {
        snapshots.showing = Some(Showing { snapshot, parent, rejections, differed, changes, shown: 0, backlog });
    }
    Ok(())
}

/// Updates some of the app's copies, always all components of an entity together. After that, carries out one
/// command of the backlog.
fn show_more(world: &mut World, room: Entity, mut showing: Showing) -> Result<(), StateError> {
    let rest = &showing.changes[showing.shown..];
    let next = rest.chunk_by(|one, next| one.id() == next.id()).scan(0, |count, changes| {
        let is_enough = *count >= SHOWN_AT_ONCE;
        *count += changes.len();
        (!is_enough).then_some(*count)
    });
    if let Some(count) = next.last() {
        shared_state::show(world, room, &rest[..count]);
        showing.shown += count;
    } else if !showing.backlog.as_mut().map_or(Ok(false), |backlog| backlog.carry_out_next(world, room))? {
        finish_restoring(world, room, showing);
        return Ok(());
    }
    // An observer may have despawned the room.
    if let Some(mut snapshots) = world.get_mut::<Snapshots>(room) {
        snapshots.showing = Some(showing);
    }
    Ok(())
}

fn finish_restoring(world: &mut World, room: Entity, showing: Showing) {
    let Showing { snapshot, parent, rejections, differed, backlog, .. } = showing;
    let index = snapshot.position.index;
    if let Some(mut snapshots) = world.get_mut::<Snapshots>(room) {
        snapshots.rejections = rejections;
    }
    if let Some(mut archive) = world.get_mut::<Archive>(room) {
        *archive = Archive::default();
    }
    let Some(mut component) = world.get_mut::<Room>(room) else { return };
    let applied = component.status().applied;
    component.restored(index, parent);
    if let Some(mut progress) = world.get_mut::<Progress>(room) {
        // Commands applied after the snapshot are delivered again, marked as replayed.
        progress.extend_history(applied);
        progress.time = snapshot.time;
    }
    world.trigger(StateRestored { room, index, differed });
    world.flush();
    if backlog.is_some() {
        upgrade::announce(world, room, index);
    }
}

/// Where the room's tasks run.
fn workplace(world: &World, room: Entity) -> Option<Workplace> {
    let shared = world.get::<Room>(room)?.shared()?;
    Some(if shared.is_driven_by_hand() { Workplace::Here } else { Workplace::Thread(shared.clone()) })
}
