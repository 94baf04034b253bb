//! What systems can read and write.

use bevy_ecs::{
    component::ComponentId,
    prelude::*,
    query::{Access, FilteredAccessSet},
    schedule::{ConditionWithAccess, SystemWithAccess},
};

/// Returns `None` for an exclusive system. Only initialising a system returns its access, and that keeps its `Local`s.
pub(super) fn of_system(world: &mut World, system: &mut SystemWithAccess) -> Option<FilteredAccessSet> {
    let last_run = system.get_last_run();
    let access = system.initialize(world);
    system.set_last_run(last_run);
    (!access.is_exclusive()).then(|| access.to_filtered_access_set().into_owned())
}

pub(super) fn of_condition(condition: &ConditionWithAccess) -> FilteredAccessSet {
    condition.access.to_filtered_access_set().into_owned()
}

/// Returns the components and resources that can be read, or `None` if the access doesn't name them one by one.
pub(super) fn named(access: &Access) -> Option<impl Iterator<Item = ComponentId>> {
    Some(access.reads().as_finite_set()?.iter())
}
