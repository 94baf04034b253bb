//! A co-op game with physics, for up to four players.
//!
//! `QUORUM_PLAYERS=3 cargo run --release --example coop` opens three windows. Without the variable, it prints
//! a link for your friends. Start reading at `game/mod.rs`.

#[cfg(not(target_arch = "wasm32"))]
mod native;
mod window;

use bevy::{
    log::{DEFAULT_FILTER, LogPlugin},
    prelude::*,
};
use bevy_quorum::{LOG_FILTER, prelude::*};
use bevy_quorum_coop as game;
use bevy_quorum_devtools::{InspectorPlugin, PlaytestPlugin, headless_in_scripts};
#[cfg(target_arch = "wasm32")]
use bevy_quorum_examples::loading_screen;

fn main() -> AppExit {
    let mut app = App::new();
    app.add_plugins(PlaytestPlugin);
    #[cfg(not(target_arch = "wasm32"))]
    app.add_plugins(native::plugin);
    #[cfg(target_arch = "wasm32")]
    app.add_systems(Last, loading_screen::hide)
        .add_systems(Startup, |mut commands: Commands| _ = commands.spawn(game::with_rules(Room::for_page())));
    let window =
        Window { title: "Co-op".into(), canvas: Some("#board".into()), fit_canvas_to_parent: true, ..default() };
    let engine = DefaultPlugins
        .set(WindowPlugin { primary_window: Some(window), ..default() })
        .set(LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() });
    app.add_plugins((headless_in_scripts(engine), QuorumPlugins, game::plugin, window::plugin, InspectorPlugin)).run()
}
