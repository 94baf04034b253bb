//! Raft step by step: the same `raft::Node` that every game runs, on a simulated network that you control.
//! Run: `cargo run --release --example scope --features playtest`
//!
//! `model/` runs without a window. Start with `model/run.rs`.

mod model;
#[cfg_attr(not(target_arch = "wasm32"), path = "native.rs")]
#[cfg_attr(target_arch = "wasm32", path = "page.rs")]
mod platform;
mod status;
mod ui;

use bevy::{
    app::PanicHandlerPlugin,
    log::LogPlugin,
    prelude::*,
    winit::{UpdateMode, WinitSettings},
};
use bevy_egui::EguiPlugin;
#[cfg(target_arch = "wasm32")]
use bevy_quorum_examples::loading_screen;
use std::time::Duration;

fn main() -> AppExit {
    let (session, reports) = platform::start();
    let window = Window {
        title: "Raft scope".into(),
        resolution: (1280, 800).into(),
        canvas: Some("#board".into()),
        fit_canvas_to_parent: true,
        // The browser's own keys stay usable.
        prevent_default_event_handling: false,
        ..default()
    };
    let log = LogPlugin { level: bevy::log::Level::ERROR, ..default() };
    let paused = UpdateMode::reactive(Duration::from_millis(250));
    let mut app = App::new();
    // In a page, Bevy's panic hook would replace the one that tells the referee's verdict.
    app.add_plugins(
        DefaultPlugins
            .set(WindowPlugin { primary_window: Some(window), ..default() })
            .set(log)
            .disable::<PanicHandlerPlugin>(),
    )
    .add_plugins((EguiPlugin::default(), ui::plugin))
    .insert_resource(WinitSettings { focused_mode: paused, unfocused_mode: paused })
    .insert_resource(session)
    .add_systems(Last, status::report.run_if(move || reports));
    #[cfg(target_arch = "wasm32")]
    app.add_systems(Last, loading_screen::hide);
    app.run()
}
