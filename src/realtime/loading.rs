//! Has the app load the room's level, and shares what it has placed there.

use super::{
    Directed, SharedLevel, StreamSystems, Streams, Takeable, announce,
    level::{self, LevelCommand, Piece, Step},
    taking::TakingPlugin,
};
use crate::{
    lifecycle::{OnDiscard, OnInsert},
    raft::COMMAND_BYTES_MAX,
    replicate::{
        self, QuorumAppExt, QuorumSystems, Rejoined, Room, SharedIn,
        placing::{self, PlacedKey, Unplaced},
        shared_state,
    },
    state::{self, StateRegistry},
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use std::{collections::BTreeMap, time::Duration};

/// How long those who have loaded a level wait for the others.
pub const LOADING_PATIENCE: Duration = Duration::from_secs(30);
/// How long a step may take to reach the log, before it is proposed again.
const LIFETIME: Duration = Duration::from_secs(2);
/// The size of the entities in one command, and the number of commands that are on their way at once.
const PART_BYTES_MAX: usize = COMMAND_BYTES_MAX - 256;
const PARTS_MAX: usize = 32;

/// Asks the app to load a level. Triggered when it has caught up, and whenever a handler [begins](super::Levels::begin) one.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::realtime::*;
/// # #[derive(Component)]
/// # struct Door;
/// # const FILES: [&str; 1] = ["cellar/door"];
///
/// fn load(load: On<LoadLevel>, mut commands: Commands) {
///     let file = FILES[load.number as usize];
///     for name in file.lines() {
///         commands.spawn((Door, Placed::key(name)));
///     }
///     commands.queue(load.finish(file));
/// }
/// ```
#[derive(Event, Clone, Copy, Debug)]
pub struct LoadLevel {
    /// The level's number.
    pub number: u32,
    room: Entity,
    round: u32,
}

impl LoadLevel {
    /// Returns the command to queue once all entities of the level are spawned, in this frame or a later one. Nothing is
    /// [`Mine`](super::Mine) until then. `file` is the level's content or version, which is [compared](LevelDiffers).
    pub fn finish<F: AsRef<[u8]>>(&self, file: F) -> impl FnOnce(&mut World) + Send + use<F> {
        let (Self { room, round, .. }, file) = (*self, state::mix_bytes(0, file.as_ref()));
        move |world: &mut World| {
            let loaded = Loaded::collect(world, file);
            if let Some(mut loader) =
                world.get_mut::<Loader>(room).filter(|it| it.round == Some(round) && it.bound_at.is_none())
            {
                loader.loaded = Some(loaded);
            }
        }
    }
}

/// Triggered in an app whose level has another file or other keys than the one that the room plays. The app goes on with its
/// own scenery and the room's entities.
#[derive(Event, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct LevelDiffers {
    /// The level's number.
    pub number: u32,
}

/// Marks an entity that is despawned when its level ends.
#[derive(Component, Clone, Copy, Debug, Default)]
pub struct Scenery;

/// Makes an entity that every app loads the copy of a shared entity, and keeps its local components.
///
/// The first app that has loaded the level commits the replicated components. In a later one, the entity gets the current
/// values instead, or is despawned if it has been destroyed. If it is [`Takeable`] or [`Directed`], the director owns it.
#[derive(Component, Clone, Debug, PartialEq, Eq)]
#[require(Scenery)]
pub struct Placed(String);

impl Placed {
    /// The key is unique in its level and the same in every app, such as a path of names or an editor's id.
    pub fn key(key: impl Into<String>) -> Self {
        Self(key.into())
    }
}

/// A run condition that returns `true` once this app and all editors have loaded the level, or [long](LOADING_PATIENCE) after
/// the first has. Nobody waits for a later newcomer.
pub fn everybody_has_loaded(rooms: Query<&Streams>) -> bool {
    rooms.iter().any(|streams| !streams.owners.is_loading && !streams.owners.awaits_loaders)
}

/// How far this app has come with the level, on the room's entity.
#[derive(Component, Default)]
struct Loader {
    round: Option<u32>,
    loaded: Option<Loaded>,
    /// When the loaded entities became copies.
    bound_at: Option<f64>,
    /// The progress that the last proposal would bring, and when to give up on it.
    awaited: (u64, f64),
}

struct Loaded {
    file: u64,
    entities: BTreeMap<PlacedKey, Entity>,
    parts: Vec<Vec<Piece>>,
}

impl Loaded {
    fn collect(world: &mut World, mut file: u64) -> Self {
        let mut all = BTreeMap::new();
        for (entity, Placed(name)) in world.query_filtered::<(EntityRef, &Placed), Without<SharedIn>>().iter(world) {
            let types = world.resource::<StateRegistry>().types().filter(|(_, of)| of.is_games_component());
            let components = types.filter_map(|(_, of)| {
                let mut bytes = Vec::new();
                of.access.encode(world, entity.id(), &mut bytes).ok()?.then(|| (of.key(), of.version, bytes.into()))
            });
            let (key, is_owned) = (
                PlacedKey(state::mix_bytes(0, name.as_bytes())),
                entity.contains::<Takeable>() || entity.contains::<Directed>(),
            );
            let piece = Piece { key, is_owned, components: components.collect() };
            let bytes = crate::wire::encode(&piece).map_or(usize::MAX, |bytes| bytes.len());
            if bytes > PART_BYTES_MAX {
                tracing::error!(
                    "{name:?} isn't shared: its replicated components take more than {PART_BYTES_MAX} bytes"
                );
            } else if all.insert(key, (entity.id(), piece, bytes)).is_some() {
                tracing::error!(
                    "two entities of this level have the key {name:?}, and only one is shared; give each its own"
                );
            }
        }
        let (mut entities, mut parts, mut part, mut used) = (BTreeMap::new(), Vec::new(), Vec::new(), 0);
        for (key, (entity, piece, bytes)) in all {
            if used + bytes > PART_BYTES_MAX {
                parts.push(std::mem::take(&mut part));
                used = 0;
            }
            (used, file) = (used + bytes, state::mix_bytes(file, &key.0.to_le_bytes()));
            part.push(piece);
            entities.insert(key, entity);
        }
        parts.push(part);
        Self { file, entities, parts }
    }

    /// Returns the next parts that the room lacks, and the number of entities that it will have then.
    fn steps(&self, placed: u32) -> (Vec<Step>, u32) {
        let (mut steps, mut end) = (Vec::new(), 0);
        for (number, pieces) in self.parts.iter().enumerate() {
            let (first, is_last) = (end, number + 1 == self.parts.len());
            end += pieces.len() as u32;
            steps.extend((end > placed || is_last).then(|| Step::Place {
                file: self.file,
                first,
                pieces: pieces.clone(),
                is_last,
            }));
            if steps.len() == PARTS_MAX {
                break;
            }
        }
        (steps, end)
    }
}

pub(super) struct LevelsPlugin;

impl Plugin for LevelsPlugin {
    fn build(&self, app: &mut App) {
        super::add_once(app, TakingPlugin);
        let systems = (follow_level, propose).chain().in_set(QuorumSystems::Apply);
        app.replicate::<PlacedKey>()
            .replicate_resource::<SharedLevel>()
            .add_command(level::handle)
            .add_observer(begin)
            .add_observer(end)
            // All copies are new then.
            .add_observer(|it: On<Rejoined>, mut commands: Commands| {
                _ = commands.entity(it.room).try_insert(Loader::default())
            })
            .add_systems(PreUpdate, systems.after(replicate::queue_updates).before(StreamSystems::Receive));
    }
}

fn begin(inserted: OnInsert<Streams>, mut rooms: Query<&mut Streams>, mut commands: Commands) {
    rooms.get_mut(inserted.entity).into_iter().for_each(|mut streams| streams.owners.is_loading = true);
    commands.entity(inserted.entity).try_insert((Loader::default(), Unplaced::default()));
}

type Remains<'w, 's> = Query<'w, 's, Entity, (With<Scenery>, Without<SharedIn>)>;

fn end(ended: OnDiscard<Streams>, loaders: Query<&Loader>, remains: Remains, mut commands: Commands) {
    if loaders.get(ended.entity).is_ok_and(|loader| loader.round.is_some()) {
        remains.iter().for_each(|entity| commands.entity(entity).try_despawn());
    }
}

fn follow_level(
    (level, primary): (Res<SharedLevel>, Res<shared_state::PrimaryRoom>),
    mut rooms: Query<(&Room, &Streams, &mut Loader, &Unplaced)>,
    remains: Remains,
    mut commands: Commands,
) {
    let Some((entity, (room, streams, mut loader, unplaced))) =
        primary.0.and_then(|it| Some((it, rooms.get_mut(it).ok()?)))
    else {
        return;
    };
    let (number, round, file, now) = (level.number(), level.round, level.file, streams.now);
    if loader.round != Some(round) && room.is_caught_up() {
        *loader = Loader { round: Some(round), ..Loader::default() };
        remains.iter().for_each(|entity| commands.entity(entity).try_despawn());
        commands.trigger(LoadLevel { number, room: entity, round });
    } else if level.is_placed && (loader.loaded.is_some() || (loader.bound_at.is_some() && !unplaced.0.is_empty())) {
        let entities = loader.loaded.as_ref().map(|loaded| loaded.entities.clone()).unwrap_or_default();
        commands.queue(move |world: &mut World| {
            let is_bound = placing::bind(world, entity, entities);
            let Some(mut loader) = world.get_mut::<Loader>(entity).filter(|_| is_bound) else { return };
            loader.bound_at.get_or_insert(now);
            if loader.loaded.take().is_some_and(|loaded| loaded.file != file) {
                tracing::warn!("this app's level {number} differs from the room's; all players need the same files");
                world.trigger(LevelDiffers { number });
            }
        });
    }
}

/// The progress of a level after that of its entities.
const PLACED: u64 = 1 << 32;
const LOADED: u64 = PLACED + 1;

/// Proposes the next step towards the level's start.
fn propose(level: Res<SharedLevel>, mut rooms: Query<(&Room, &mut Streams, &mut Loader)>) {
    for (room, mut streams, mut loader) in &mut rooms {
        (streams.owners.is_loading, streams.owners.awaits_loaders) = (loader.bound_at.is_none(), !level.has_started);
        let Some(own) = room.status().node.filter(|_| !level.has_started) else { continue };
        let placed = if loader.loaded.as_ref().is_some_and(|it| it.file == level.file) { level.placed } else { 0 };
        let progress = if level.is_placed { PLACED + u64::from(level.loaded.contains(&own)) } else { placed.into() };
        if progress < loader.awaited.0 && streams.now < loader.awaited.1 {
            continue;
        }
        let is_editor = |peer: &&_| streams.lines.get(*peer).is_some_and(|line| line.may_edit);
        let have_all_loaded = room.status().peers.iter().filter(is_editor).all(|peer| level.loaded.contains(peer));
        let (steps, awaited) = match (&loader.loaded, loader.bound_at) {
            (Some(loaded), _) if !level.is_placed => {
                let (steps, placed) = loaded.steps(placed);
                (steps, placed.max(1).into())
            }
            (_, Some(_)) if progress < LOADED => (vec![Step::Loaded], LOADED),
            (_, Some(at)) if have_all_loaded || streams.now >= at + LOADING_PATIENCE.as_secs_f64() => {
                (vec![Step::Start], u64::MAX)
            }
            _ => continue,
        };
        loader.awaited = (awaited, streams.now + LIFETIME.as_secs_f64());
        steps.into_iter().for_each(|step| _ = announce::one(room, LIFETIME, &LevelCommand(level.round, step)));
    }
}
