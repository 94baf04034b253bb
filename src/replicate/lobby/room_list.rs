//! Listed rooms as entities.

use crate::{
    lobby::{Listing, LobbyError, Place, lists, task::Task},
    replicate::{AppWaker, Room},
    wire::{Invitation, listing::Post},
};
use bevy_ecs::prelude::*;
use std::{collections::BTreeMap, time::Duration};

/// A component that fetches a game's [listed](Room::list) rooms, for a server browser.
///
/// Spawn it, and its entity gets one child with a [`ListedRoom`] for each room, up to the best hundred of each server.
/// The list is refreshed every two seconds until the entity is despawned.
///
/// Needs the feature `webrtc`.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{lobby::Place, replicate::{ListedRoom, RoomList}};
///
/// fn open_menu(mut commands: Commands) {
///     commands.spawn(RoomList::new("tanks 1.2", Place::here()));
/// }
///
/// fn show(rooms: Query<&ListedRoom>) {
///     for room in rooms.iter().sort_by_key::<&ListedRoom, _>(|room| room.position) {
///         println!("{}: {} of {}", room.listing.name, room.players, room.seats);
///     }
/// }
/// ```
#[derive(Component)]
pub struct RoomList {
    game: String,
    place: Place,
    task: Option<Task<Vec<Post>>>,
    result: Option<Result<(), LobbyError>>,
}

/// One room in a [`RoomList`]. This is a component of a child of the list's entity.
///
/// Needs the feature `webrtc`.
#[derive(Component, Clone, Debug, PartialEq)]
pub struct ListedRoom {
    /// The name and the data with which the room was listed.
    pub listing: Listing,
    /// The number of players in the room, including those whom a quick match has just sent there.
    pub players: usize,
    /// The [maximum number of players](Room::max_players).
    pub seats: usize,
    /// The round-trip time to one of the room's players through the server. It is zero for a room on the local network.
    pub round_trip: Duration,
    /// The room's position in the list, counted from zero. Rooms with a free seat come first, then nearby ones, then
    /// fuller ones.
    pub position: usize,
    invitation: Invitation,
}

impl RoomList {
    /// Creates a list of the rooms at `place` whose [`Listing::game`] is `game`.
    pub fn new(game: impl Into<String>, place: Place) -> Self {
        Self { game: game.into(), place, task: None, result: None }
    }

    /// Returns the result of the latest refresh, or `None` before the first one has finished. After an error, the list
    /// is empty.
    pub fn result(&self) -> Option<&Result<(), LobbyError>> {
        self.result.as_ref()
    }
}

impl ListedRoom {
    /// Returns a [`Room`] that joins this listed room when you spawn it.
    pub fn join(&self) -> Room {
        let room = Room::join(self.invitation.to_string());
        #[cfg(target_arch = "wasm32")]
        let room = room.loading_site();
        room
    }
}

pub(super) fn follow(
    mut all: Query<(Entity, &mut RoomList)>,
    shown: Query<(Entity, &ListedRoom, &ChildOf)>,
    app: Option<Res<AppWaker>>,
    mut commands: Commands,
) {
    for (entity, mut list) in &mut all {
        let RoomList { game, place, task, .. } = list.bypass_change_detection();
        let task = task.get_or_insert_with(|| {
            let (game, place) = (game.clone(), place.clone());
            Task::start(super::waker(app.as_deref()), async move |to| lists::read(&game, place, to).await)
        });
        let Some(answer) = task.take() else { continue };
        list.result = Some(answer.as_ref().map(drop).map_err(Clone::clone));
        let former = shown.iter().filter(|(.., of)| of.parent() == entity);
        let mut former: BTreeMap<_, _> =
            former.map(|(child, room, _)| (room.invitation.cluster.0, (child, room))).collect();
        for (position, post) in answer.into_iter().flatten().enumerate() {
            let (players, seats, round_trip) =
                (post.players.into(), post.seats.into(), Duration::from_millis(post.round_trip_ms.into()));
            let room =
                ListedRoom { listing: post.listing, players, seats, round_trip, position, invitation: post.invitation };
            match former.remove(&room.invitation.cluster.0) {
                Some((_, known)) if *known == room => {}
                Some((child, _)) => _ = commands.entity(child).try_insert(room),
                None => _ = commands.spawn((room, ChildOf(entity))),
            }
        }
        former.into_values().for_each(|(child, _)| commands.entity(child).try_despawn());
    }
}
