//! A player of the farm without a window: `farmhand FOLDER SERVER_OR_LINK [updated]`.
//!
//! It reads `house PLOT`, `wall` and `quit`, and prints what it sees. Its crops grow quickly.

use bevy::{app::ScheduleRunnerPlugin, prelude::*};
use bevy_quorum::prelude::*;
use bevy_quorum_examples::farm::game::{self, Content, Farmer, Plot, RIPE, Task};
use serde::{Deserialize, Serialize};
use std::{
    sync::{Mutex, mpsc},
    time::Duration,
};

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Walls {
    count: u32,
    stones_used: u32,
}

#[derive(Serialize, Deserialize, Portable)]
struct Wall;

#[derive(Serialize, Deserialize, Portable)]
#[portable(name = "wall", version = 1)]
struct DearWall;

#[derive(Resource)]
struct Typed(Mutex<mpsc::Receiver<String>>);

fn main() -> AppExit {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let (sender, typed) = mpsc::channel();
    std::thread::spawn(move || std::io::stdin().lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
    let mut app = App::new();
    app.add_plugins((MinimalPlugins.set(ScheduleRunnerPlugin::run_loop(Duration::from_millis(20))), QuorumPlugins));
    app.replicate::<Farmer>().replicate::<Plot>().replicate_resource::<Walls>();
    app.add_command(game::greet).add_command(game::work).add_tick(Duration::from_millis(100), game::grow);
    match arguments.get(2) {
        None => app.add_command(build_wall::<Wall, 1>),
        Some(_) => app.add_command(build_wall::<DearWall, 5>),
    };
    let room = match arguments[1].contains('#') {
        true => Room::join(&arguments[1]).store(&arguments[0]),
        false => Room::open(&arguments[1]).or_resume(&arguments[0]),
    };
    app.world_mut().spawn(room.lasting().without_local_discovery());
    let exit = app.insert_resource(Typed(Mutex::new(typed))).add_systems(Update, (obey, report)).run();
    println!("closed");
    exit
}

fn build_wall<C: Portable, const STONES: u32>(_: In<Decided<C>>, mut walls: ResMut<Walls>) -> Result<(), Reject> {
    walls.count += 1;
    walls.stones_used += STONES;
    (walls.stones_used <= 10).then_some(()).or_reject("there are no more stones")
}

fn obey(
    typed: Res<Typed>,
    room: Single<&Room>,
    plots: Query<(&SharedId, &Plot)>,
    mut planted: Local<Option<u8>>,
    mut exit: MessageWriter<AppExit>,
) -> Result {
    for line in typed.0.lock().expect("nothing panics").try_iter() {
        match line.split_once(' ') {
            Some((_, plot)) => _ = room.propose(&Task::Plant { plot: *planted.insert(plot.parse()?) })?,
            None if line == "wall" => _ = room.propose(&Wall)?,
            None => _ = exit.write(AppExit::Success),
        }
    }
    for (&crop, ripe) in plots.iter().filter(|(_, it)| it.content == Content::Crop { growth: RIPE }) {
        if let Some(plot) = planted.take_if(|plot| *plot == ripe.number) {
            room.propose(&Task::Harvest { crop })?;
            room.propose(&Task::Build { plot })?;
        }
    }
    Ok(())
}

fn report(room: Single<&Room>, plots: Query<&Plot>, walls: Res<Walls>, mut printed: Local<String>) {
    let Some(link) = room.invitation().filter(|_| room.is_caught_up()) else { return };
    let houses = plots.iter().filter(|it| matches!(it.content, Content::House { .. }));
    let houses = Vec::from_iter(houses.map(|house| format!("[{}]", house.number)));
    let line = format!(
        "houses={} walls={} copies={} plots={} link={link}",
        houses.len(),
        walls.count,
        room.copies().len(),
        houses.concat()
    );
    if *printed != line {
        println!("{line}");
        *printed = line;
    }
}
