//! A game as people wrote it for `d793ea7`, with streams, prediction, rules, a profile and a playtest. That release ran it
//! to write the stores in `../stores/d793ea7`.
//!
//! Arguments: `store` or `profile`, a folder, and a signaling server or a link. It reads `fly X`, `take COINS` and `quit`,
//! and prints what it shows.

use bevy::{app::ScheduleRunnerPlugin, prelude::*};
use bevy_quorum::{
    prelude::*,
    realtime::{Mine, Owner, Predicted, RealtimeAppExt, Stream},
    replicate::GoOn,
};
use bevy_quorum_devtools::{Playtest, PlaytestPlugin};
use serde::{Deserialize, Serialize};
use std::{
    sync::{
        Mutex,
        mpsc::{Receiver, channel},
    },
    time::Duration,
};

#[derive(Serialize, Deserialize, Portable)]
struct Take {
    coins: u32,
}

#[derive(Component, Serialize, Deserialize, Portable)]
struct Purse(u32);

#[derive(Resource)]
struct Typed(Mutex<Receiver<String>>);

fn take(take: In<Decided<Take>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn(Purse(Some(take.coins).filter(|coins| *coins <= 100).or_reject("that is too much")?));
    Ok(())
}

fn main() -> AppExit {
    let (lines, typed) = channel();
    std::thread::spawn(move || std::io::stdin().lines().map_while(Result::ok).try_for_each(|line| lines.send(line)));
    let frames = MinimalPlugins.set(ScheduleRunnerPlugin::run_loop(Duration::from_millis(20)));
    App::new()
        .add_plugins((PlaytestPlugin, frames, QuorumPlugins))
        .stream(Stream::transform_2d(2_048.0))
        .spawn_players(|_| Transform::default())
        .replicate::<Purse>()
        .add_command(take)
        .predict::<Take>()
        .insert_resource(Typed(Mutex::new(typed)))
        .add_observer(play_by_itself)
        .add_systems(Startup, enter)
        .add_systems(Update, (obey, show))
        .run()
}

fn enter(mut commands: Commands) {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [kind, folder, place] = &arguments[..] else {
        commands.spawn(Room::open_here());
        return;
    };
    let room = match place.contains('#') {
        true => Room::join(place).store(folder),
        false => Room::open(place).or_resume(folder),
    };
    let room = if kind == "profile" { room.profile(folder) } else { room };
    commands.spawn(room.max_players(2).go_on(GoOn::after(Duration::from_secs(3))).without_local_discovery());
}

fn play_by_itself(_: On<CaughtUp>, room: Single<&Room>, playtest: Option<Res<Playtest>>) -> Result {
    if let Some(playtest) = playtest {
        room.propose(&Take { coins: playtest.number() as u32 })?;
    }
    Ok(())
}

fn obey(
    typed: Res<Typed>,
    room: Single<&Room>,
    mut ship: Single<&mut Transform, With<Mine>>,
    mut exit: MessageWriter<AppExit>,
) -> Result {
    for line in typed.0.lock().expect("nothing panics").try_iter() {
        match line.split_once(' ') {
            Some(("fly", x)) => ship.translation.x = x.parse()?,
            Some(("take", coins)) => _ = room.propose(&Take { coins: coins.parse()? })?,
            _ => _ = exit.write(AppExit::Success),
        }
    }
    Ok(())
}

fn show(
    room: Single<(&Room, &RoomState)>,
    ships: Query<&Transform, With<Owner>>,
    purses: Query<(&Purse, Has<Predicted>)>,
    mut shown: Local<String>,
) {
    let (room, state) = *room;
    let mut ships: Vec<i32> = ships.iter().map(|ship| ship.translation.x.round() as i32).collect();
    ships.sort_unstable();
    let sum = |is_predicted| purses.iter().filter(|it| it.1 == is_predicted).map(|it| it.0.0).sum::<u32>();
    let (status, link) = (room.status(), room.invitation().map(ToString::to_string).unwrap_or_default());
    let line = format!(
        "ships={ships:?} coins={} predicted={} voters={} node={} state={state:?} link={link}",
        sum(false),
        sum(true),
        status.voters.len(),
        status.node.map(|node| node.to_string()).unwrap_or_default(),
    );
    if *shown != line {
        println!("{line}");
        *shown = line;
    }
}
