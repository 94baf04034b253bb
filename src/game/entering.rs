//! Enters a room in a game that has no menu for that yet.

use crate::replicate::{CaughtUp, GoOn, Room, RoomState};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_state::prelude::*;
use std::time::Duration;

/// How long players wait for a vanished leader before they go on without a majority.
const PATIENCE: Duration = Duration::from_secs(3);
/// How long a player who returns from its menu looks for its friends.
const RETURN_PATIENCE: Duration = Duration::from_secs(10);

/// A startup system that enters a room, for games that have no menu for that yet.
///
/// If the program's first argument is an invitation, the system joins that room. Without an argument, it opens a room
/// for the local network. It then prints the invitation for the other players.
///
/// ```no_run
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
///
/// App::new().add_plugins((DefaultPlugins, QuorumPlugins)).add_systems(Startup, open_or_join).run();
/// ```
///
/// The room suits a match. If it loses its majority, the remaining players [go on](Room::go_on) after three seconds.
/// When separated groups reconnect, **what one of them did in the meantime is [discarded](GoOn::drop_commands)**. The
/// room isn't stored, so it ends when its last player leaves. For other rules, spawn a [`Room`] yourself.
///
/// In a browser, the invitation is read from the page's address, and shown there. To open a new room, load the page
/// without the `#` and what follows it.
///
/// Needs the feature `webrtc`, and outside browsers also `signaling`.
pub fn open_or_join(mut commands: Commands) {
    commands.spawn(for_a_match(first_room())).observe(show_link);
}

/// Returns a plugin that keeps the app in a room for as long as it is in `state`, such as the state of the game's
/// playing screen.
///
/// When the app enters the state, the plugin enters a room as [`open_or_join`] does, with the same rules. When the app
/// exits the state, the plugin leaves the room. That happens in the frame in which the state's entities are despawned,
/// so the other players keep those entities.
///
/// If other players were still in the room when the app left, the app joins them again the next time. If there were
/// none, or if it finds nobody within ten seconds, it opens a new room.
///
/// ```no_run
/// # use bevy::prelude::*;
/// # use bevy_quorum::game::*;
/// #[derive(States, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
/// enum Screen { #[default] Title, Playing }
///
/// App::new().add_plugins((DefaultPlugins, QuorumPlugins, room_while(Screen::Playing))).init_state::<Screen>();
/// ```
///
/// For other kinds of room, spawn a [`Room`] yourself in `OnEnter`, together with `DespawnOnExit`.
///
/// Needs the feature `webrtc`, and outside browsers also `signaling`.
pub fn room_while<S: States>(state: S) -> impl Plugin {
    move |app: &mut App| {
        let screen = state.clone();
        // Setting the same state again, as a double click does, runs both schedules.
        let has_left = move |present: Option<Res<State<S>>>| present.is_none_or(|present| *present.get() != screen);
        app.add_systems(OnEnter(state.clone()), enter.run_if(not(any_with_component::<ScreensRoom>)))
            .add_systems(OnExit(state.clone()), leave.run_if(has_left))
            .add_systems(Last, replace_deserted);
    }
}

/// Marks the room of [`room_while`].
#[derive(Component)]
struct ScreensRoom;

fn enter(former: Option<Res<FormerRoom>>, mut commands: Commands) {
    let room = match former.map(|former| former.link.clone()) {
        None => first_room(),
        Some(Some(link)) => Room::join(link).timeout(RETURN_PATIENCE),
        Some(None) => new_room(),
    };
    commands.spawn((for_a_match(room), ScreensRoom)).observe(show_link);
}

fn leave(room: Single<(Entity, &Room), With<ScreensRoom>>, mut commands: Commands) {
    let (entity, room) = *room;
    // A player who has given up looking for its friends tries the same link again.
    if room.is_caught_up() {
        let link = room.invitation().filter(|_| !room.status().peers.is_empty());
        commands.insert_resource(FormerRoom { link: link.map(ToString::to_string) });
    }
    commands.entity(entity).despawn();
}

/// Exists once the app has left a room of [`room_while`].
#[derive(Resource)]
struct FormerRoom {
    /// `None` if nobody else was left in it.
    link: Option<String>,
}

/// Opens a new room if the friends have all left the former one in the meantime.
fn replace_deserted(
    rooms: Query<(Entity, &RoomState), (With<ScreensRoom>, Changed<RoomState>)>,
    former: Option<ResMut<FormerRoom>>,
    mut commands: Commands,
) {
    let failed = rooms.iter().find(|(_, state)| matches!(state, RoomState::Failed(_)));
    if let Some(((room, _), mut former)) = failed.zip(former)
        && former.link.take().is_some()
    {
        tracing::warn!("nobody was found in the former room, so this app opens a new one");
        commands.entity(room).insert(for_a_match(new_room()));
    }
}

fn for_a_match(room: Room) -> Room {
    room.go_on(GoOn::after(PATIENCE).drop_commands())
}

#[cfg(target_arch = "wasm32")]
fn first_room() -> Room {
    Room::for_page()
}

#[cfg(not(target_arch = "wasm32"))]
fn first_room() -> Room {
    std::env::args().nth(1).map_or_else(new_room, Room::join)
}

#[cfg(target_arch = "wasm32")]
fn new_room() -> Room {
    Room::open_for_page()
}

#[cfg(not(target_arch = "wasm32"))]
fn new_room() -> Room {
    Room::open_here()
}

fn show_link(caught_up: On<CaughtUp>, rooms: Query<&Room>) {
    if let Ok(room) = rooms.get(caught_up.room)
        && let Some(link) = room.invitation()
    {
        #[cfg(target_arch = "wasm32")]
        crate::page::show_link(link);
        #[cfg(not(target_arch = "wasm32"))]
        {
            let done = if room.status().peers.is_empty() { "Opened a room" } else { "Joined the room" };
            println!("{done}. Others can start the game with the argument '{link}'");
        }
    }
}
