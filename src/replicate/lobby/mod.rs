//! Connects rooms with [codes and lists](crate::lobby).

mod doors;
mod inviting;
mod register;
mod room_list;
mod search;

pub(super) use doors::Doors;
pub use room_list::{ListedRoom, RoomList};
pub(super) use search::{Search, Searching, begin_search};

use super::{AppWaker, QuorumSystems, Room, apply, side_channels::whisper};
use crate::mutex::lock;
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use std::task::Waker;

pub(super) fn plugin(app: &mut App) {
    whisper::register_message::<doors::News>(app);
    let is_used = |rooms: Query<&Room>, lists: Query<(), With<RoomList>>| {
        !lists.is_empty() || rooms.iter().any(|room| room.searching.is_some() || lock(&room.doors).are_used())
    };
    let systems = (search::follow, doors::review, room_list::follow).chain_ignore_deferred().run_if(is_used);
    app.init_resource::<search::Skipped>()
        .add_observer(search::note_leaving)
        .add_observer(doors::receive)
        .add_systems(PreUpdate, systems.in_set(QuorumSystems::Apply).after(apply::queue_updates));
}

fn waker(app: Option<&AppWaker>) -> &Waker {
    app.map_or(Waker::noop(), AppWaker::waker)
}
