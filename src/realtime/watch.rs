//! Finds what this app's systems may have done to synced entities and resources.

use super::{Placed, tokens::PassingTokens};
use crate::{
    replicate::{SharedEntities, SharedIn, app_state::shared_state::PrimaryRoom},
    state::{Portable, SharedChildOf, SharedId, StateRegistry, Synced, ValueType},
    wire::{self, WireError},
};
use bevy_app::App;
use bevy_ecs::{
    change_detection::Tick, entity::EntityHashSet, entity_disabling::Disabled, prelude::*, system::SystemParam,
};
use std::{any::TypeId, collections::BTreeSet};

/// One value: its entity or the room itself, and its type's number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub id: SharedId,
    pub kind: usize,
}

/// Keeps some [synced](crate::sync) component types local on one entity. Each app's systems can then change those
/// components on that entity, and the other apps don't see the changes.
///
/// The entity needs this component in every app, but `Unsynced` itself isn't sent to other apps. So let one of the
/// entity's synced components require it:
///
/// ```
/// # use bevy::prelude::*;
/// # use bevy_quorum::game::*;
/// /// Each app animates its own sprite, although the game syncs `Sprite` for other things.
/// #[derive(Component, Reflect)]
/// #[require(Synced, Unsynced::of::<Sprite>())]
/// struct Torch;
/// ```
///
/// `Unsynced` doesn't stop the [streams](super::Stream) of an entity that has an owner.
#[derive(Component, Clone, Debug, Default)]
pub struct Unsynced(Vec<TypeId>);

impl Unsynced {
    /// Keeps the component `T` local on this entity.
    pub fn of<T: Component>() -> Self {
        Self::default().and::<T>()
    }

    /// Also keeps the component `T` local, as in `Unsynced::of::<Sprite>().and::<Visibility>()`.
    #[must_use]
    pub fn and<T: Component>(mut self) -> Self {
        self.0.push(TypeId::of::<T>());
        self
    }

    pub(crate) fn has(&self, type_id: TypeId) -> bool {
        self.0.contains(&type_id)
    }
}

/// What leaves no change tick behind.
#[derive(Resource, Default)]
pub(crate) struct Noticed {
    /// The entities that have got the marker and aren't shared yet, in that order.
    pub spawned: Vec<Entity>,
    pub despawned: BTreeSet<SharedId>,
    pub removed: Vec<Key>,
    /// Whether a shared entity has got a synced component.
    pub has_additions: bool,
    /// The change ticks at which only the director's values were written, so that these needn't be compared.
    pub received: Vec<Tick>,
}

impl Noticed {
    pub fn is_empty(&self) -> bool {
        self.spawned.is_empty() && self.despawned.is_empty() && self.removed.is_empty()
    }
}

/// Which values to look for.
#[derive(Clone, Copy)]
pub(crate) enum Search {
    All,
    ChangedAfter(Tick),
}

#[derive(Resource, Default)]
pub(crate) struct Watchers {
    /// Each with its type's number.
    all: Vec<(usize, Watcher)>,
    /// The types that contain an `Entity`.
    pub with_entities: BTreeSet<usize>,
}

/// Appends one type's values in a room that have changed after a tick, or all of them.
type Watcher = Box<dyn FnMut(&World, Entity, Option<Tick>, &mut Vec<Key>) + Send + Sync>;

/// Appends values of the room's synced entities and resources.
pub(crate) fn find(world: &mut World, room: Entity, search: Search, found: &mut Vec<Key>) {
    find_of_kinds(world, room, search, |_| true, found);
}

/// Does the same for some of the types.
pub(crate) fn find_of_kinds(
    world: &mut World,
    room: Entity,
    search: Search,
    is_wanted: impl Fn(usize) -> bool,
    found: &mut Vec<Key>,
) {
    let mut all = std::mem::take(&mut world.resource_mut::<Watchers>().all);
    for (_, find) in all.iter_mut().filter(|(kind, _)| is_wanted(*kind)) {
        match search {
            Search::ChangedAfter(tick) => find(world, room, Some(tick), found),
            Search::All => find(world, room, None, found),
        }
    }
    world.resource_mut::<Watchers>().all = all;
}

/// Appends the encoded value that this app has. Returns `false` if it has none.
pub(crate) fn read(world: &World, entity: Entity, of: &ValueType, bytes: &mut Vec<u8>) -> Result<bool, WireError> {
    if of.is_synced || of.name != SharedChildOf::NAME {
        return super::tokens::encode(world, entity, of, bytes);
    }
    let Some(parent) = shared_parent(world, entity) else { return Ok(false) };
    wire::encode_onto(&parent, bytes).map(|()| true)
}

pub(crate) fn shared_parent(world: &World, entity: Entity) -> Option<SharedChildOf> {
    let parent = world.get::<ChildOf>(entity)?.parent();
    let passing = || world.get_resource::<PassingTokens>()?.0.get(&parent).copied().map(SharedId);
    world.get(parent).copied().or_else(passing).map(SharedChildOf)
}

type AnySynced = (With<Synced>, Allow<Disabled>);

pub(crate) fn component<T: Component>(app: &mut App, kind: usize) {
    let mut query = app.world_mut().query_filtered::<(&SharedId, &SharedIn, Ref<T>, Option<&Unsynced>), AnySynced>();
    let find = move |world: &World, room: Entity, since: Option<Tick>, found: &mut Vec<Key>| {
        let now = world.read_change_tick();
        let received = &world.resource::<Noticed>().received;
        query.iter(world).for_each(|(id, shared_in, value, unsynced)| {
            let changed = value.last_changed();
            let is_news = |since| changed.is_newer_than(since, now) && !received.contains(&changed);
            if since.is_none_or(is_news) && shared_in.0 == room && unsynced.is_none_or(|it| !it.has(TypeId::of::<T>()))
            {
                found.push(Key { id: *id, kind });
            }
        });
    };
    app.world_mut().resource_mut::<Watchers>().all.push((kind, Box::new(find)));
    app.add_observer(move |removed: On<Remove<T>>, ids: Ids, mut noticed: ResMut<Noticed>| {
        noticed.removed.extend(ids.get(removed.entity).map(|id| Key { id, kind }));
    });
    app.add_observer(|added: On<Add<T>>, ids: Ids, mut noticed: ResMut<Noticed>| {
        noticed.has_additions |= ids.get(added.entity).is_some();
    });
}

/// The streams of a game that hasn't synced anything yet, each with its type's number.
#[derive(Resource, Default)]
struct Unwatched(Vec<(fn(&mut App, usize), usize)>);

/// Syncs a streamed component too, if the game syncs anything now or later.
pub(super) fn stream<T: Component>(app: &mut App, kind: usize) {
    app.world_mut().get_resource_or_init::<Unwatched>().0.push((component::<T>, kind));
    if app.world().contains_resource::<Watchers>() {
        waiting_streams(app);
    }
}

pub(crate) fn waiting_streams(app: &mut App) {
    for (watch, kind) in app.world_mut().remove_resource::<Unwatched>().unwrap_or_default().0 {
        if app.world_mut().resource_mut::<StateRegistry>().mark_synced(kind) {
            watch(app, kind);
        }
    }
}

pub(crate) fn resource<T: Resource>(app: &mut App, kind: usize) {
    let find = move |world: &World, _: Entity, since: Option<Tick>, found: &mut Vec<Key>| {
        // A resource without ticks may just have been removed.
        let ticks = world.get_resource_change_ticks::<T>().zip(since);
        if ticks.is_none_or(|(ticks, since)| ticks.is_changed(since, world.read_change_tick())) {
            found.push(Key { id: SharedId::ROOM, kind });
        }
    };
    app.world_mut().resource_mut::<Watchers>().all.push((kind, Box::new(find)));
}

#[derive(SystemParam)]
pub(crate) struct Ids<'w, 's> {
    synced: Query<'w, 's, &'static SharedId, AnySynced>,
    rooms: Query<'w, 's, &'static SharedEntities>,
    primary: Res<'w, PrimaryRoom>,
}

impl Ids<'_, '_> {
    /// Returns `None` while the room itself despawns an entity, because it forgets the entity first.
    fn get(&self, entity: Entity) -> Option<SharedId> {
        let id = *self.synced.get(entity).ok()?;
        (self.rooms.get(self.primary.0?).ok()?.get(id) == Some(entity)).then_some(id)
    }
}

pub(crate) fn notice_spawn(
    added: On<Add<Synced>>,
    local: Query<(), (Without<SharedIn>, Allow<Disabled>)>,
    mut noticed: ResMut<Noticed>,
) {
    noticed.spawned.extend(local.contains(added.entity).then_some(added.entity));
}

pub(crate) fn notice_despawn(removed: On<Remove<Synced>>, ids: Ids, mut noticed: ResMut<Noticed>) {
    noticed.despawned.extend(ids.get(removed.entity));
}

/// Takes the new entities that still exist. Those of a level are shared by loading it.
pub(crate) fn take_spawned(world: &mut World) -> Vec<Entity> {
    let mut spawned = std::mem::take(&mut world.resource_mut::<Noticed>().spawned);
    let mut seen = EntityHashSet::new();
    let is_new = |entity: EntityRef| {
        entity.contains::<Synced>() && !entity.contains::<SharedIn>() && !entity.contains::<Placed>()
    };
    spawned.retain(|entity| world.get_entity(*entity).is_ok_and(is_new) && seen.insert(*entity));
    spawned
}
