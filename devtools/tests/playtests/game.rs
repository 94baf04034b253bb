//! A game that knows next to nothing of playtests: players count together. The variable `GAME` says how it misbehaves.

use bevy::{
    app::ScheduleRunnerPlugin,
    diagnostic::{DiagnosticsPlugin, DiagnosticsStore},
    log::LogPlugin,
    prelude::*,
    time::common_conditions::on_timer,
};
use bevy_quorum::{LOG_FILTER, prelude::*, realtime::*, replicate::GoOn};
use bevy_quorum_devtools::{Playtest, PlaytestPlugin, QuorumDiagnosticsPlugin};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Total(u64);

#[derive(Serialize, Deserialize, Portable)]
struct Count;

pub fn run(kind: &str) -> AppExit {
    let mut app = App::new();
    let frames = ScheduleRunnerPlugin::run_loop(Duration::from_millis(20));
    let log = LogPlugin { filter: LOG_FILTER.into(), ..default() };
    app.add_plugins((
        PlaytestPlugin,
        MinimalPlugins.set(frames),
        log,
        DiagnosticsPlugin,
        QuorumPlugins,
        QuorumDiagnosticsPlugin,
    ));
    let player = app.world().get_resource::<Playtest>().map(Playtest::number);
    println!("started as {player:?}");
    let step = if kind == "counts twice" || (kind == "differs" && player == Some(2)) { 2 } else { 1 };
    let limit = if kind == "has a bad handler" { 5 } else { u64::MAX };
    app.replicate_resource::<Total>().add_command(move |_: In<Decided<Count>>, mut total: ResMut<Total>| {
        total.0 += step;
        assert!(total.0 <= limit, "the total is too large");
        Ok(())
    });
    if kind == "panics" && player == Some(3) {
        app.add_systems(Update, |total: Res<Total>| assert!(total.0 < 20, "the dragon is missing"));
    }
    if kind == "ends" && player.is_none_or(|player| player == 2) {
        app.add_systems(Update, |total: Res<Total>, mut exit: MessageWriter<AppExit>| {
            _ = (total.0 >= 5).then(|| exit.write(AppExit::Success))
        });
    }
    if let Some(depth) = kind.strip_prefix("falls ").and_then(|depth| depth.parse::<f32>().ok()) {
        app.stream(Stream::transform_2d(10.0)).spawn_players(|_| Transform::default());
        app.add_systems(Update, move |mut hero: Single<&mut Transform, With<Mine>>, time: Res<Time>| {
            hero.translation.y =
                if player == Some(2) { (hero.translation.y - 0.5).max(-depth) } else { time.elapsed_secs().sin() };
        });
    }
    let rule = (kind == "goes on").then(|| GoOn::after(Duration::from_secs(3)));
    // Nothing listens there, so players meet only if their room is redirected.
    let room = move || rule.into_iter().fold(Room::open("ws://127.0.0.1:9"), Room::go_on);
    app.add_systems(Startup, move |mut commands: Commands| _ = commands.spawn(room()));
    app.add_systems(Update, count.run_if(on_timer(Duration::from_millis(200)))).run()
}

fn count(room: Single<&Room>, total: Res<Total>, diagnostics: Res<DiagnosticsStore>) {
    _ = room.propose(&Count);
    let [round_trip, links, pending] =
        [QuorumDiagnosticsPlugin::ROUND_TRIP, QuorumDiagnosticsPlugin::LINKS, QuorumDiagnosticsPlugin::PENDING]
            .map(|path| diagnostics.get_measurement(&path).map_or(0, |it| it.value as u64));
    println!("total={} round_trip={round_trip} links={links} pending={pending}", total.0);
}
