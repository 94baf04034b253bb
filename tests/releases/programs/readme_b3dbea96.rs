use bevy::{app::*, log::LogPlugin, prelude::*, time::common_conditions::on_timer};
use bevy_quorum::game::*;
use std::{collections::BTreeMap, time::Duration};

/// Every app has the same scores, even if it joins later.
#[derive(Resource, Reflect, Default)]
struct Scores(BTreeMap<NodeId, u32>);

#[derive(Message, Reflect)]
struct Point;

fn main() -> AppExit {
    // A game with a window adds only `DefaultPlugins.set(log)` and `QuorumPlugins`.
    let frames = MinimalPlugins.set(ScheduleRunnerPlugin::run_loop(Duration::from_millis(16)));
    let log = LogPlugin { filter: LOG_FILTER.into(), ..default() };
    App::new()
        .add_plugins((frames, log, TerminalCtrlCHandlerPlugin, QuorumPlugins))
        .init_resource::<Scores>()
        .sync_resource::<Scores>()
        .add_player_message::<Point>()
        .add_systems(Startup, open_or_join)
        .add_systems(Update, (count.run_if(is_director), play.run_if(on_timer(Duration::from_secs(1)))))
        .run()
}

/// The rules run in one player's app, the director. If it vanishes, another one goes on.
fn count(mut points: MessageReader<FromPlayer<Point>>, mut scores: ResMut<Scores>) {
    for point in points.read() {
        *scores.0.entry(point.sender).or_default() += 1;
    }
}

fn play(scores: Res<Scores>, mut points: MessageWriter<Point>) {
    println!("points: {:?}", scores.0.values());
    points.write(Point);
}
