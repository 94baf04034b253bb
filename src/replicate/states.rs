//! Lets shared resources drive Bevy's states.

use super::{QuorumSystems, Room, progress::Progress, shared_state::PrimaryRoom};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_state::{app::StatesPlugin, prelude::*, state::FreelyMutableState};

/// Keeps the state `S` equal to a part of the resource `R`.
pub(super) fn drive<R: Resource + Default, S: FreelyMutableState>(app: &mut App, part: fn(&R) -> S) {
    if !app.is_plugin_added::<StatesPlugin>() {
        app.add_plugins(StatesPlugin);
    }
    if !app.world().contains_resource::<State<S>>() {
        app.insert_state(part(&R::default()));
    }
    let follow = move |resource: Res<R>, state: Res<State<S>>, mut next: ResMut<NextState<S>>| {
        let shared = part(&resource);
        if shared != *state.get() {
            next.set(shared);
        }
    };
    app.init_resource::<R>().add_systems(PreUpdate, follow.run_if(is_complete).after(QuorumSystems::Apply));
}

/// Returns `false` while the app is entering its room, or a large state appears over several frames. So `OnEnter` doesn't
/// run for a state that is over, and finds all entities.
fn is_complete(primary: Res<PrimaryRoom>, rooms: Query<(&Room, &Progress)>) -> bool {
    let room = primary.0.and_then(|room| rooms.get(room).ok());
    room.is_none_or(|(room, progress)| room.is_caught_up() && progress.showing.is_none())
}
