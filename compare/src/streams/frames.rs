//! What streams and predictions cost in one app's frames, without consensus and the network.

use super::{Contender, Setup, position::Moving, room};
use crate::{allocations, report::Spread};
use bevy::{app::MainScheduleOrder, ecs::schedule::ScheduleLabel, prelude::*};
use bevy_quorum::{
    playtest::{Conditions, FRAME, Party},
    prelude::*,
    realtime::RealtimeAppExt,
};
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};

const FRAMES: u32 = 1_200;
const PENDING: usize = 8;

#[derive(ScheduleLabel, Debug, Clone, PartialEq, Eq, Hash)]
enum Stopwatch {
    Start,
    Stop,
}

/// When the frame began, and how many microseconds the frames have taken.
#[derive(Resource)]
struct Times(Instant, Vec<f64>);

fn time_frames(app: &mut App) {
    let mut order = app.world_mut().resource_mut::<MainScheduleOrder>();
    order.labels.insert(0, Stopwatch::Start.intern());
    order.labels.push(Stopwatch::Stop.intern());
    app.insert_resource(Times(Instant::now(), Vec::with_capacity(FRAMES as usize)))
        .add_systems(Stopwatch::Start, |mut times: ResMut<Times>| times.0 = Instant::now())
        .add_systems(Stopwatch::Stop, |mut times: ResMut<Times>| {
            let time = times.0.elapsed();
            times.1.push(time.as_secs_f64() * 1e6);
        });
}

/// Returns the median of the mean of two frames, because only every second one sends.
fn typical(app: &mut App) -> f64 {
    let pairs = app.world().resource::<Times>().1.as_chunks().0.iter().map(|[first, second]| (first + second) / 2.0);
    Spread::of(&pairs.collect::<Vec<_>>()).median
}

pub fn measure() {
    println!("\nA whole frame of the owner, with 7 peers");
    for entities in [0, 10, 100, 300, 1_000] {
        let before = allocations::live_bytes();
        let mut game = room::Game::start(Setup { entities, receivers: 7, interpolates: true });
        time_frames(game.app(0).insert_resource(Moving(true)));
        (0..FRAMES).for_each(|_| game.update());
        let kilobytes = (allocations::live_bytes() - before) / 8_000;
        println!("entities={entities}: {:.0} µs, and {kilobytes} kB in each peer", typical(game.app(0)));
    }
    println!("\nA whole frame with one commit, one new command, and {PENDING} pending ones");
    for entities in [1_000, 100_000] {
        let [plain, predicted] = [false, true].map(|predicts| predict(entities, predicts));
        println!("entities={entities}: {predicted:.0} µs with prediction, and {plain:.0} µs without");
    }
}

#[derive(Component, Serialize, Deserialize, Portable)]
struct Health(u32);

#[derive(Serialize, Deserialize, Portable)]
struct Fill(usize);

#[derive(Serialize, Deserialize, Portable)]
struct Heal(SharedId);

fn predict(entities: usize, predicts: bool) -> f64 {
    let game = move |app: &mut App| {
        app.replicate::<Health>().add_command(|fill: In<Decided<Fill>>, mut room: RoomCommands| {
            (0..fill.value.0).for_each(|_| _ = room.spawn(Health(0)));
            Ok(())
        });
        app.add_command(|heal: In<Decided<Heal>>, mut all: Shared<&mut Health>| {
            all.get_mut(heal.value.0)?.0 += 1;
            Ok(())
        });
        if predicts {
            app.predict::<Heal>();
        }
    };
    let mut party = Party::new(7, game).without_restores().over(Conditions::round_trip(FRAME * PENDING as u32));
    let [host, _] = party.gather();
    party.room(host).propose(&Fill(entities)).expect("the room is open");
    party.run_for(Duration::from_secs(5));
    let world = party.app(host).world_mut();
    let ids: Vec<SharedId> = world.query::<&SharedId>().iter(world).copied().collect();
    time_frames(party.app(host));
    for frame in 0..FRAMES as usize {
        party.room(host).propose(&Heal(ids[frame * 7_919 % entities])).expect("the room is open");
        party.run_for(FRAME);
    }
    assert!(party.room(host).status().pending.abs_diff(PENDING) <= 1, "a round trip takes that many frames");
    typical(party.app(host))
}
