//! A game for two whose log grows by itself, so that it takes many snapshots.

use super::show::show;
use bevy::{a11y::AccessibilityPlugin, input::InputPlugin, prelude::*, winit::WinitPlugin};
use bevy_quorum::{prelude::*, raft::Config};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Ticks(u64);

/// Joins the room that follows `#` in the page's address, or opens one. The browser's animation frames run the app.
pub fn play() {
    let location = web_sys::window().unwrap().location();
    let room = match location.hash().unwrap().strip_prefix('#') {
        Some(invitation) => Room::join(invitation),
        None => Room::open(format!("ws://{}", location.host().unwrap())),
    };
    let window = Window { canvas: Some("#board".into()), ..default() };
    let mut app = App::new();
    app.add_plugins((
        TaskPoolPlugin::default(),
        AccessibilityPlugin,
        InputPlugin,
        WindowPlugin { primary_window: Some(window), ..default() },
        WinitPlugin::default(),
        QuorumPlugins,
    ));
    app.replicate_resource::<Ticks>().add_tick(Duration::from_millis(50), tick).add_systems(Update, report);
    app.world_mut().spawn(room.config(Config { mark_entries: 20, ..default() }));
    app.run();
}

fn tick(_: In<Decided<Tick>>, mut ticks: ResMut<Ticks>) -> Result<(), Reject> {
    ticks.0 += 1;
    Ok(())
}

fn report(room: Single<&Room>, ticks: Res<Ticks>, mut frames: Local<u32>) {
    let status = room.status();
    *frames += 1;
    show("frames", *frames);
    show("ticks", ticks.0);
    show("voters", status.voters.len());
    show("snapshot", status.snapshot.0);
    show("trouble", format!("{:?}", status.trouble));
    room.invitation().into_iter().for_each(|invitation| show("invitation", invitation));
}
