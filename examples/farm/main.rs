//! A farm that lasts: friends play on any evening, together or alone, and their work comes together when they meet.
//!
//! `cargo run --example farm -- ada` opens the farm in the folder `ada`, and `cargo run --example farm -- bob LINK` joins it.
//! With `-- ada ws://HOST`, a host that runs with `--saves` keeps the farm while nobody plays.
//! `docs/lasting-worlds.md` explains it. `game.rs` has the rules, and `keeping.rs` the copies and saves.

mod field;
mod keeping;
#[cfg(not(target_arch = "wasm32"))]
mod native;
#[cfg(target_arch = "wasm32")]
mod page;

use bevy::{
    log::{DEFAULT_FILTER, LogPlugin},
    prelude::*,
};
use bevy_egui::EguiPlugin;
use bevy_quorum::{LOG_FILTER, prelude::*};
use bevy_quorum_examples::farm::game;
#[cfg(not(target_arch = "wasm32"))]
use native as platform;
#[cfg(target_arch = "wasm32")]
use page as platform;

/// The latest message for the player.
#[derive(Resource, Default)]
struct News(String);

fn main() -> AppExit {
    let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
    let window = Window {
        title: "Farm".into(),
        canvas: Some("#board".into()),
        fit_canvas_to_parent: true,
        resolution: (720, 720).into(),
        ..default()
    };
    App::new()
        .add_plugins(DefaultPlugins.set(log).set(WindowPlugin { primary_window: Some(window), ..default() }))
        .add_plugins((EguiPlugin::default(), QuorumPlugins))
        .add_plugins((game::plugin, field::plugin, keeping::plugin, platform::plugin))
        .init_resource::<News>()
        .add_systems(Startup, enter)
        .run()
}

fn enter(mut commands: Commands) {
    // Text and buttons have smooth edges anyway.
    commands.spawn((Camera2d, Msaa::Off));
    commands.spawn(platform::stored_room().saved());
}
