//! Enters a room in a game that has no menu for that yet.

use crate::replicate::{CaughtUp, GoOn, Room};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// How long players wait for a vanished leader before they go on without a majority.
const PATIENCE: Duration = Duration::from_secs(2);

/// A start-up system that joins the room whose link is the program's first argument, or opens one for the local network and
/// prints its link. A page reads and shows the link in its address instead. The room ends with its last player; to open
/// another one, load the page without the part from `#` on.
///
/// The room suits a match: the remaining players [go on](Room::go_on), and what a smaller group does apart is dropped. For other
/// rules, spawn a [`Room`] yourself.
pub fn open_or_join(mut commands: Commands) {
    #[cfg(target_arch = "wasm32")]
    let room = Room::for_page();
    #[cfg(not(target_arch = "wasm32"))]
    let room = std::env::args().nth(1).map_or_else(Room::open_here, Room::join);
    commands.spawn(room.go_on(GoOn::after(PATIENCE).drop_commands())).observe(show_link);
}

fn show_link(caught_up: On<CaughtUp>, rooms: Query<&Room>) {
    if let Ok(room) = rooms.get(caught_up.room)
        && let Some(link) = room.invitation()
    {
        #[cfg(target_arch = "wasm32")]
        crate::page::show_link(link);
        #[cfg(not(target_arch = "wasm32"))]
        {
            let done = if std::env::args().len() > 1 { "Joined the room" } else { "Opened a room" };
            println!("{done}. Others can start the game with the argument '{link}'");
        }
    }
}
