//! Warns developers when a normal system changes this app's copy of shared state, because nobody else sees that.
//! Release builds don't look for it.

use crate::{
    replicate::SharedIn,
    state::{Owner, StateRegistry, Synced},
};
use bevy_app::prelude::*;
use bevy_ecs::{
    change_detection::Tick,
    prelude::*,
    system::{SystemChangeTick, SystemParam},
};
use std::any::TypeId;

/// The number of copies of each component to look at in a frame, so that large worlds stay fast.
const COPIES_MAX: usize = 256;

/// When this app's copies were last brought up to date.
#[derive(Resource, Default)]
pub(in crate::replicate) struct UpToDate(Tick);

pub(in crate::replicate) fn note_update(ticks: SystemChangeTick, mut up_to_date: ResMut<UpToDate>) {
    up_to_date.0 = ticks.this_run();
}

/// Notes that the plugin itself has just changed copies, outside of its usual place in the frame.
pub(in crate::replicate) fn excuse(world: &mut World) {
    let now = world.increment_change_tick();
    world.get_resource_mut::<UpToDate>().into_iter().for_each(|mut up_to_date| up_to_date.0 = now);
}

/// Looks for changed copies of a component until there is one.
pub(in crate::replicate) fn watch_component<T: Component>(app: &mut App, name: &'static str) {
    let look = move |copies: Query<(Ref<T>, Has<Owner>, Has<Synced>), With<SharedIn>>,
                     types: Res<StateRegistry>,
                     mut watch: Watch| {
        let of = || types.by_type(TypeId::of::<T>()).map(|kind| types.get(kind));
        let is_allowed = |(copy, is_owned, is_synced): &(Ref<T>, bool, bool)| {
            (*is_owned && of().is_some_and(|of| of.stream.is_some()))
                || (*is_synced && (copy.is_added() || of().is_some_and(|of| of.is_synced || !of.is_games_component())))
        };
        let copies = copies.iter().take(COPIES_MAX).filter(|copy| copy.0.is_changed() && !is_allowed(copy));
        watch.look(name, copies.map(|(copy, ..)| copy.last_changed()));
    };
    app.add_systems(Last, look);
}

/// Does the same for a resource.
pub(in crate::replicate) fn watch_resource<T: Resource>(app: &mut App, name: &'static str) {
    let look = move |copy: Option<Res<T>>, types: Res<StateRegistry>, mut watch: Watch| {
        let copy =
            copy.filter(|copy| copy.is_changed() && types.by_name(name).is_none_or(|kind| !types.get(kind).is_synced));
        watch.look(name, copy.into_iter().map(|copy| copy.last_changed()));
    };
    app.add_systems(Last, look);
}

#[derive(SystemParam)]
struct Watch<'w, 's> {
    up_to_date: Option<Res<'w, UpToDate>>,
    ticks: SystemChangeTick,
    is_done: Local<'s, bool>,
}

impl Watch<'_, '_> {
    /// Warns once if one of these changes happened after the copies were brought up to date.
    fn look(&mut self, name: &str, mut changes: impl Iterator<Item = Tick>) {
        let Some(up_to_date) = self.up_to_date.as_ref().filter(|_| !*self.is_done) else { return };
        *self.is_done = changes.any(|changed| changed.is_newer_than(up_to_date.0, self.ticks.this_run()));
        if *self.is_done {
            tracing::warn!(
                "a system has changed this app's replica of `{name}`, which nobody else sees and the room may replace; to \
                 change it for everybody, propose a command, or sync it"
            );
        }
    }
}
