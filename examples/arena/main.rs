//! A fight for two to eight players, without a server.
//!
//! `QUORUM_PLAYERS=4 cargo run --release --example arena` opens four windows with a fight between them. Without the
//! variable, it opens one window with a link for your friends. `-- --help` lists the options.
//!
//! `game/` has everything that concerns the room, and runs without a window. Start with `game/mod.rs`.

mod controls;
mod hud;
mod look;
#[cfg(not(target_arch = "wasm32"))]
mod native;
#[cfg(target_arch = "wasm32")]
mod page;
#[cfg(not(target_arch = "wasm32"))]
mod report;

use bevy::{
    log::{DEFAULT_FILTER, LogPlugin},
    prelude::*,
};
use bevy_egui::EguiPlugin;
use bevy_quorum::{LOG_FILTER, prelude::*};
use bevy_quorum_devtools::{InspectorPlugin, Playtest, PlaytestPlugin, headless_in_scripts};
use bevy_quorum_examples::arena::game;
#[cfg(target_arch = "wasm32")]
use bevy_quorum_examples::loading_screen;
#[cfg(not(target_arch = "wasm32"))]
use native as platform;
#[cfg(target_arch = "wasm32")]
use page as platform;

fn main() -> AppExit {
    let options = platform::Options::read();
    let mut app = App::new();
    app.add_plugins(PlaytestPlugin);
    let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
    if options.headless {
        let frames = bevy::app::ScheduleRunnerPlugin::run_loop(std::time::Duration::from_secs(1) / 60);
        app.add_plugins((MinimalPlugins.set(frames), log));
    } else {
        let window =
            WindowPlugin { primary_window: Some(Window { title: "Arena".into(), ..platform::window() }), ..default() };
        app.add_plugins((headless_in_scripts(DefaultPlugins.set(window).set(log)), EguiPlugin::default()));
        app.add_plugins((look::plugin, hud::plugin, controls::plugin, InspectorPlugin));
    }
    // In a playtest, bots play until somebody uses a window.
    let has_autopilot = options.bots || app.world().contains_resource::<Playtest>();
    app.add_plugins((QuorumPlugins, game::plugin, platform::plugin))
        .insert_resource(game::Autopilot(has_autopilot))
        .insert_resource(options)
        .add_systems(Startup, |options: Res<platform::Options>, mut commands: Commands| {
            commands.spawn(game::with_rules(options.room()));
        })
        .run()
}
