//! Catch the coin before your friends do. `cargo run` opens a lobby, and `cargo run CODE` joins one.

mod game;
mod lobby;
mod strangers;
mod view;

use bevy::{
    input::common_conditions::input_just_pressed,
    log::{DEFAULT_FILTER, LogPlugin},
    prelude::*,
};
use bevy_egui::EguiPlugin;
use bevy_quorum::{LOG_FILTER, prelude::*};
use bevy_quorum_devtools::{PlaytestPlugin, Tester, headless_in_scripts};

fn main() -> AppExit {
    let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
    let window = Window { title: env!("CARGO_PKG_NAME").into(), ..default() };
    let engine = DefaultPlugins.set(log).set(WindowPlugin { primary_window: Some(window), ..default() });
    App::new()
        .add_plugins((PlaytestPlugin, headless_in_scripts(engine), EguiPlugin::default(), QuorumPlugins))
        .add_plugins((game::plugin, lobby::plugin, strangers::plugin, view::plugin))
        .add_systems(Startup, enter)
        .add_systems(Update, try_a_panic.run_if(resource_exists::<Tester>).run_if(input_just_pressed(KeyCode::F9)))
        .run()
}

fn enter(mut commands: Commands) {
    #[cfg(target_arch = "wasm32")]
    let room = Room::for_page();
    #[cfg(not(target_arch = "wasm32"))]
    let room = match std::env::args().nth(1) {
        Some(code_or_link) => Room::join_by_code(code_or_link, bevy_quorum::lobby::Place::here()),
        None => Room::open_here(),
    };
    commands.spawn(game::with_rules(room));
}

/// Shows how a tester's panic reaches you. Delete it once you have seen that.
fn try_a_panic() {
    panic!("F9 was pressed");
}
