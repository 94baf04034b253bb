//! Keeps this app's streamed values when their entities are despawned and return, because the log has only older ones.
//!
//! That happens when a predicted despawn is rejected, and when the app moves to another branch.

use super::{
    Mine, Owner, StreamSystems,
    stream::StreamOf,
    track::{Streamable, Track},
};
use crate::{
    raft::{LogIndex, NodeId},
    replicate::{Room, SharedIn},
    state::{SharedChildOf, SharedId},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use std::collections::BTreeMap;

/// At least this many of the latest values are kept, and at most twice as many.
const KEPT: usize = 2_048;

#[derive(Resource)]
struct LastPlaces<T: Streamable> {
    recent: BTreeMap<Holding, T>,
    older: BTreeMap<Holding, T>,
}

/// A value counts only while all of this is the same.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Holding {
    id: SharedId,
    room: Entity,
    run: u16,
    owner: NodeId,
    since: LogIndex,
    parent: Option<SharedChildOf>,
}

type Held<'a> = (&'a SharedId, &'a SharedIn, &'a Owner, Option<&'a SharedChildOf>);

impl Holding {
    fn of((id, room, owner, parent): Held, rooms: &Query<&Room>, stream: u32) -> Option<Self> {
        // Nothing is `Mine` while the app moves.
        let run = rooms.get(room.0).ok().filter(|room| room.status().node == Some(owner.node()))?.run();
        Some(Self {
            id: *id,
            room: room.0,
            run,
            owner: owner.node(),
            since: owner.valid_from(stream),
            parent: parent.copied(),
        })
    }
}

pub(super) fn add_systems<T: Streamable>(app: &mut App) {
    app.insert_resource(LastPlaces::<T> { recent: BTreeMap::new(), older: BTreeMap::new() })
        .add_observer(keep::<T>)
        .add_systems(PreUpdate, put_back::<T>.in_set(StreamSystems::Place));
}

fn keep<T: Streamable>(
    despawned: On<Remove<SharedIn>>,
    own: Query<(Held, &T), Allow<Disabled>>,
    rooms: Query<&Room>,
    of: StreamOf<T>,
    mut places: ResMut<LastPlaces<T>>,
) {
    let Ok((held, value)) = own.get(despawned.entity) else { return };
    if places.recent.len() == KEPT {
        places.older = std::mem::take(&mut places.recent);
    }
    places.recent.extend(Holding::of(held, &rooms, of.get().2).map(|holding| (holding, value.clone())));
}

fn put_back<T: Streamable>(
    mut returned: Query<(Held, &mut T, &mut Track<T>), (Added<Mine>, Allow<Disabled>)>,
    rooms: Query<&Room>,
    of: StreamOf<T>,
    mut places: ResMut<LastPlaces<T>>,
) {
    for (held, mut value, mut track) in &mut returned {
        let Some(holding) = Holding::of(held, &rooms, of.get().2) else { continue };
        if let Some(last) = places.recent.remove(&holding).or_else(|| places.older.remove(&holding)) {
            *value = last;
            track.stepped = None;
            // The value may have been committed only on the branch that the app has left, so it has to be sent again.
            track.happenings.is_renewed = true;
        }
    }
}
