//! Starts the room that was inserted on an entity.

use super::{
    continue_as_new::{self, Inheritance},
    leaving,
    player_key::RecentKeys,
    progress::{Progress, with},
    start_options::Entry,
};
use crate::{
    migrate::{
        old_store,
        starting_values::{self, InsertedResources},
    },
    raft::Config,
    replicate::{
        AppWaker, Room, RoomHandle, RoomState,
        app_state::shared_state::{self, SharedState},
        commands::pending::Pending,
        machine::MachineRunner,
        persistence::{game_state::GameState, saving},
        recording::{self, Recorder},
        side_channels::{blobs, whisper::Whispers},
    },
    room::{
        BlobRequest, Connection, ManualDriver, NodeOptions, OpenMode, ReferenceReader, Reports, Request, RoomClock,
        RoomError, StoreLocation, bridge, drive,
    },
    state::{self, Archived, Portable, StateRegistry},
};
use bevy_ecs::prelude::*;
use std::{
    sync::{Arc, Mutex},
    task::Waker,
};

/// The number of entries from which on a small state is worth a snapshot, in a game with ticks or streams. It keeps
/// joining quick.
const EARLY_MARK_TICKS: u64 = 256;
/// The same in other games. Most matches of a turn-based one stay below it, so newcomers get the events of all moves.
const EARLY_MARK_COMMANDS: u64 = 2_048;

/// The driver of a room that a test drives by hand, on the room's entity.
#[derive(Component, Clone)]
pub(crate) struct DrivenByHand(#[cfg_attr(not(feature = "playtest"), allow(dead_code))] pub Arc<Mutex<ManualDriver>>);

/// Starts the room on an entity. Its game begins with the state that every room starts with, or with that of the room
/// it continues.
pub(in crate::replicate) fn start(world: &mut World, entity: Entity) {
    crate::replicate::app_state::leftovers::finish(world);
    let Some(mut room) = world.get_mut::<Room>(entity) else { return };
    let Some(entry) = room.take_entry() else { return };
    let is_witness = room.is_witness();
    // The room may replace another one on the same entity.
    leaving::clear(world, entity);
    with(world, entity, |progress: &mut Progress| *progress = Progress::default());
    let started = entry.and_then(|entry| try_start(world, entity, entry, is_witness));
    let connection = if started.is_ok() { Connection::Connecting } else { Connection::Ended };
    with(world, entity, |shown: &mut Connection| *shown = connection);
    with(world, entity, |state: &mut RoomState| {
        *state = started.map_or_else(RoomState::Failed, |()| RoomState::Opening)
    });
    shared_state::choose_primary(world);
}

fn try_start(world: &mut World, entity: Entity, mut entry: Entry, is_witness: bool) -> Result<(), RoomError> {
    // An observer may have despawned the room while its predecessor was cleared.
    world.get_entity(entity).map_err(|_| RoomError::Unsupported("the room was despawned"))?;
    let (state, old) = (shared_state::begin(world, entity, is_witness)?, entry.continues);
    if let Some(cue) = entry.replay {
        return recording::launch(world, entity, cue, &state);
    }

    #[cfg(feature = "webrtc")]
    if let (Some(room), crate::room::Transport::Network(network)) =
        (world.get::<Room>(entity), &entry.options.node.transport)
    {
        crate::mutex::lock(&room.doors).may_announce = !network.relay_only && !network.is_discovery_off;
    }
    #[cfg(feature = "webrtc")]
    if let Some(search) = entry.search.take() {
        crate::replicate::lobby::begin_search(world, entity, search, entry);
        return Ok(());
    }
    let inheritance = old.map(|old| continue_as_new::begin(world, old, entity)).transpose()?;
    if let Some((old, inheritance)) = old.zip(inheritance.as_ref()) {
        state.lock().continue_from(inheritance.shown.clone(), inheritance.start.index);
        with(world, entity, |progress: &mut Progress| progress.continues = Some((old, inheritance.shown.clone())));
    }
    entry.options.node.blobs = entry.options.store.location.blobs();
    fit_to_game(&mut entry.options.node, world.resource(), is_witness);
    entry.options.node.public_whispers = world.resource::<Whispers>().public.clone();
    let has_joined = entry.options.node.reports.build.is_none();
    with(world, entity, |progress: &mut Progress| progress.has_joined = has_joined);
    #[cfg(feature = "webrtc")]
    {
        entry.options.node.is_stored =
            crate::replicate::persistence::saved_rooms::prepare(&mut entry.options, state.lock().can_skip())?;
    }
    if state.lock().can_skip() {
        let node = &mut entry.options.node;
        node.runner = Some(Box::new(MachineRunner::new(state.0.clone(), entry.manual_start.is_some())));
        node.is_stored |= !matches!(entry.options.store.location, StoreLocation::Memory);
        if node.is_stored {
            state.lock().track_changes();
            let registry = world.resource::<StateRegistry>().clone();
            let inserted = world.get_resource::<InsertedResources>().cloned().unwrap_or_default();
            node.check_old_store = Some(Box::new(move |own, log, has_notes| {
                starting_values::check(&registry, &inserted, log, has_notes)?;
                if has_notes { Ok(()) } else { old_store::check(&registry, own, log) }
            }));
        }
        with(world, entity, |room: &mut Room| room.machine = Arc::downgrade(&state.0));
    } else {
        entry.options.node.early_marks = Default::default();
    }
    launch(world, entity, entry, inheritance, &state)?;
    old.into_iter().for_each(|old| blobs::hand_over(world, old, entity));
    Ok(())
}

/// Tells the node what it has to do for this game.
fn fit_to_game(options: &mut NodeOptions, registry: &StateRegistry, is_witness: bool) {
    options.config.witness |= is_witness;
    options.config.makes_snapshots = registry.has_types();
    options.config.holds_newcomers =
        registry.handles(<state::Withhold as state::Portable>::NAME) && registry.has_types() && !options.config.witness;
    options.rules_in_state = GameState::rules;
    options.reader = Some(ReferenceReader {
        in_state: GameState::blobs,
        in_command: state::announced,
        tally: GameState::tally,
        #[cfg(feature = "webrtc")]
        patched: GameState::patched,
    });
    options.references = options.reader.filter(|_| is_witness);
    let interval = registry.tick_interval();
    if registry.plays() && !options.config.witness {
        options.reports =
            Reports { build: state::seal(registry.build()).ok(), encode: Some(state::presence), interval };
    }
    // Each snapshot ends an archive, and a game may have chosen its own intervals.
    let (config, default) = (&options.config, Config::default());
    let has_own_marks = (config.mark_entries, config.mark_bytes) != (default.mark_entries, default.mark_bytes);
    options.early_marks.at_rest = !has_own_marks;
    if !has_own_marks && !registry.handles(Archived::NAME) {
        options.early_marks.entries =
            Some(if interval.is_some() || registry.has_streams() { EARLY_MARK_TICKS } else { EARLY_MARK_COMMANDS });
    }
}

/// Starts the driver and connects the room to it.
fn launch(
    world: &mut World,
    entity: Entity,
    entry: Entry,
    inheritance: Option<Inheritance>,
    state: &SharedState,
) -> Result<(), RoomError> {
    let Entry { mut options, manual_start, recording, copies, save, .. } = entry;
    if let Some(save) = save {
        let registry = world.resource::<StateRegistry>().clone();
        let recent_keys = world.get_resource::<RecentKeys>();
        let blobs = saving::begin_with(&save, &mut options.store, registry, recent_keys)?;
        with(world, entity, |progress: &mut Progress| progress.starting_blobs = blobs);
    }
    let (seed, mut parent, mut pending, mut archive) = (options.node.seed, None, Pending::default(), None);
    if let (OpenMode::Open { rendezvous }, Some(inheritance)) = (&options.store.mode, inheritance) {
        options.store.mode = OpenMode::Continue { rendezvous: rendezvous.clone(), start: inheritance.start };
        (parent, pending, archive) = (Some(inheritance.parent), inheritance.pending, inheritance.archive);
    }
    let app = world.get_resource::<AppWaker>().map_or(Waker::noop(), AppWaker::waker).clone();
    let handle = match manual_start {
        #[cfg(feature = "webrtc")]
        _ if let Some(link) = entry.watches => {
            let (app, room) = bridge(app, RoomClock::system());
            RoomHandle::new(app, pending, crate::room::watcher::drive(link, options.node.join_timeout, room)?)
        }
        None => {
            let (app, room) = bridge(app, RoomClock::system());
            RoomHandle::new(app, pending, drive(options, room))
        }
        Some(now) => {
            let (app, room) = bridge(app, RoomClock::manual(now));
            let (driver, waker) = ManualDriver::start(options, room)?;
            world.entity_mut(entity).insert(DrivenByHand(Arc::new(Mutex::new(driver))));
            RoomHandle::new(app, pending, waker)
        }
    };
    state.lock().connect(handle.clone());
    if let Some((old, copy)) = copies {
        blobs::pass_on(copy.blobs(), &old, &handle);
    }
    if let Some(sink) = recording {
        let recorder = Recorder::new(sink, handle.shared().clone(), world.resource::<StateRegistry>().build());
        state.lock().taps.recorder = Some(recorder.clone());
        with(world, entity, |room: &mut Room| room.recorder = Some(recorder.clone()));
        world.entity_mut(entity).insert((recorder, recording::RecordedBlobs::default()));
    }
    archive.into_iter().for_each(|archive| _ = handle.request(Request::Blob(BlobRequest::Add(archive))));
    #[cfg(feature = "assets")]
    if let Some(rooms) = world.get_resource::<crate::replicate::side_channels::blob_assets::OpenRooms>() {
        rooms.add(handle.clone());
    }
    if let Some(mut room) = world.get_mut::<Room>(entity) {
        room.connect(handle, parent, seed);
    }
    Ok(())
}
