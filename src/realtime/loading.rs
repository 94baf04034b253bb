//! Has the app load the room's level, and shares what it has placed there.

use super::{
    Departing, SharedLevel, StreamSystems, Streams, announce,
    level::{self, LevelCommand, Step},
    loaded::Loaded,
    taking::TakingPlugin,
};
use crate::{
    replicate::{
        self, QuorumAppExt, QuorumSystems, Room, SharedIn,
        app_state::{
            placing::{self, PlacedKey, Respawned, Unplaced},
            shared_state,
        },
    },
    state::{self, SharedChildOf},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use std::time::Duration;

/// How long the players who have loaded a level wait for the others.
#[doc(hidden)]
pub const LOADING_PATIENCE: Duration = Duration::from_secs(30);
/// How long a step may take to reach the log, before it is proposed again.
pub(super) const LIFETIME: Duration = Duration::from_secs(2);
/// After this many attempts at one step, the app says so.
pub(super) const ATTEMPTS_BEFORE_WARNING: u32 = 5;

/// An event that asks the app to load a level, in a game that calls
/// [`share_levels`](super::RealtimeAppExt::share_levels).
///
/// It is triggered when the app has entered the room and caught up, and whenever a handler
/// [begins](super::Levels::begin) a level. Your observer spawns the level's entities, gives the shared ones a
/// [`Placed`] key, and queues [`finish`](Self::finish). An app loads one level at a time, so the next `LoadLevel` waits
/// until the app has finished this one.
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
    /// Returns a Bevy command that tells the library that the level is loaded. Pass it to `Commands::queue` once you
    /// have spawned all of the level's entities, in this frame or a later one. Until then, no entity is
    /// [`Mine`](super::Mine) in this app.
    ///
    /// `file` is the content of the level's file, or its version. If it differs from the one that the room plays, the
    /// app gets the event [`LevelDiffers`].
    pub fn finish<F: AsRef<[u8]>>(&self, file: F) -> impl FnOnce(&mut World) + Send + use<F> {
        let load = *self;
        let file = state::mix_bytes(0, file.as_ref());
        move |world: &mut World| {
            let loaded = Loaded::collect(world, file);
            load.finish_with(world, loaded);
        }
    }

    /// Finishes loading a level whose keys the app has taken from the room's, so that it can't differ.
    pub(super) fn finish_as_rooms(self, world: &mut World) {
        let mut loaded = Loaded::collect(world, 0);
        loaded.file = world.resource::<SharedLevel>().file;
        self.finish_with(world, loaded);
    }

    fn finish_with(self, world: &mut World, loaded: Loaded) {
        if let Some(mut loader) = world.get_mut::<Loader>(self.room).filter(|it| it.unfinished == Some(self.round)) {
            loader.loaded = Some(loaded);
            loader.unfinished = None;
        }
    }

    pub(crate) fn room(self) -> Entity {
        self.room
    }

    pub(super) fn round(self) -> u32 {
        self.round
    }
}

/// An event that says that this app has loaded a different version of the level than the room plays. Either the `file`
/// that it passed to [`LoadLevel::finish`] differs, or its [`Placed`] keys do.
///
/// The app keeps playing, with its own [`Scenery`] and the room's shared entities.
#[derive(Event, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct LevelDiffers {
    /// The level's number.
    pub number: u32,
}

/// Marks an entity that belongs to the current [level](LoadLevel), such as a wall. The entity is despawned when the
/// level ends. This marker doesn't share the entity; [`Placed`] does.
#[derive(Component, Clone, Copy, Debug, Default)]
pub struct Scenery;

/// Shares an entity that every app spawns when it [loads a level](LoadLevel), such as a door or a crate. Entities with
/// the same [key](Self::key) become the same shared entity, and keep their local components in each app.
///
/// The first app that loads the level commits the entity's replicated components. In an app that loads the level later,
/// the entity gets the room's current values instead, or is despawned if it has already been destroyed in the room.
///
/// If the entity is [`Takeable`](super::Takeable) or [`Directed`](super::Directed), the director becomes its owner. If
/// the entity's parent is `Placed` too, that parent becomes its [shared parent](SharedChildOf).
#[derive(Component, Clone, Debug, PartialEq, Eq)]
#[require(Scenery)]
#[component(clone_behavior = Ignore)]
pub struct Placed(pub(super) String);

impl Placed {
    /// Creates the component with the key that identifies the entity. The key must be unique within its level, and the
    /// same in every app. For example, use a path of names, or an id from your level editor.
    pub fn key(key: impl Into<String>) -> Self {
        Self(key.into())
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

/// A run condition that returns `true` once this app and all players who may edit have [loaded](LoadLevel) the current
/// level.
///
/// The room waits for slow players for at most 30 seconds after the first player has loaded the level. Once the level
/// has started, nobody waits for a player who joins later.
pub fn everybody_has_loaded(rooms: Query<&Streams>) -> bool {
    rooms.iter().any(|streams| !streams.owners.is_loading && !streams.owners.awaits_loaders)
}

/// How far this app has come with the level, on the room's entity.
#[derive(Component, Default)]
struct Loader {
    round: Option<u32>,
    /// The round that the app is still loading. The entities of two levels couldn't be told apart.
    unfinished: Option<u32>,
    loaded: Option<Loaded>,
    /// When the loaded entities became copies.
    bound_at: Option<f64>,
    /// The progress that the last proposal would bring, and when to give up on it.
    awaited: (u64, f64),
    failed_attempts: u32,
}

pub(super) struct LevelsPlugin;

impl Plugin for LevelsPlugin {
    fn build(&self, app: &mut App) {
        super::add_once(app, TakingPlugin);
        let systems = (follow_level, propose, super::extension::propose).chain().in_set(QuorumSystems::Apply);
        app.replicate::<PlacedKey>()
            .replicate::<SharedChildOf>()
            .replicate_resource::<SharedLevel>()
            .insert_resource(state::FindByToken(super::tokens::find_in_field))
            .add_command(level::handle)
            .add_observer(begin)
            .add_observer(end)
            .add_observer(load_again)
            .add_systems(PreUpdate, systems.after(replicate::queue_updates).before(StreamSystems::Receive));
    }
}

fn load_again(respawned: On<Respawned>, mut loaders: Query<&mut Loader>) {
    if let Ok(mut loader) = loaders.get_mut(respawned.room) {
        loader.round = None;
        loader.bound_at = None;
    }
}

fn begin(inserted: On<Insert<Streams>>, mut rooms: Query<&mut Streams>, mut commands: Commands) {
    rooms.get_mut(inserted.entity).into_iter().for_each(|mut streams| streams.owners.is_loading = true);
    commands.entity(inserted.entity).try_insert((Loader::default(), Unplaced::default()));
}

type Remains<'w, 's> =
    Query<'w, 's, Entity, (With<Scenery>, Or<(Without<SharedIn>, With<Departing>)>, Allow<Disabled>)>;

fn end(ended: On<Discard<Streams>>, loaders: Query<&Loader>, remains: Remains, mut commands: Commands) {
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
    if loader.round != Some(round) {
        if loader.unfinished.is_some() || !room.is_caught_up() {
            return;
        }
        *loader = Loader { round: Some(round), unfinished: Some(round), ..Loader::default() };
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
        let takes_part = loader.round == Some(level.round) && room.status().permission.is_some_and(|it| it.may_edit());
        let Some(own) = room.status().node.filter(|_| takes_part && !level.has_started) else { continue };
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
        let has_failed = progress < loader.awaited.0 && room.status().blocked.is_none();
        loader.failed_attempts = if has_failed { loader.failed_attempts + 1 } else { 0 };
        if loader.failed_attempts == ATTEMPTS_BEFORE_WARNING {
            tracing::warn!(
                "the room doesn't accept level {}; it may be full, or somebody's build lacks levels or one of their components",
                level.number()
            );
        }
        loader.awaited = (awaited, streams.now + LIFETIME.as_secs_f64());
        steps.into_iter().for_each(|step| _ = announce::one(room, LIFETIME, &LevelCommand(level.round, step)));
    }
}
