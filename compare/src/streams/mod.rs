//! Compares streams with lightyear and bevy_replicon: what it costs when one app moves entities and others show them.
//!
//! All run in one process, on one core, in alternating runs, and pack a position into the same four bytes. Each figure is
//! for all apps together, less what the same apps cost while nothing moves.

mod frames;
mod lightyear;
mod position;
mod replicon;
mod room;

use crate::{
    cpu,
    report::{Ratio, Spread},
};
use bevy::prelude::*;
use position::{Moving, Number, Position};
use std::time::Duration;

/// The positions per second that each entity sends.
const RATE: u32 = 30;
const ENTITIES: [usize; 2] = [10, 100];
const RECEIVERS: [usize; 2] = [1, 7];
const WARM_UP_SECONDS: u32 = 3;
const SECONDS: u32 = 20;
const RUNS: usize = 5;

/// What a run looks like.
#[derive(Clone, Copy)]
struct Setup {
    entities: usize,
    receivers: usize,
    /// With interpolation, apps draw 60 frames a second. Without it, they draw one for each position.
    interpolates: bool,
}

impl Setup {
    fn frames_per_second(self) -> u32 {
        if self.interpolates { 2 * RATE } else { RATE }
    }

    fn frame(self) -> Duration {
        Duration::from_nanos(1_000_000_000_u64.div_ceil(self.frames_per_second().into()))
    }
}

/// Apps that play together.
trait Contender {
    fn start(setup: Setup) -> Self;
    /// Runs a frame of every app.
    fn update(&mut self);
    /// Returns the owner's app, or that of a receiver from 1 on.
    fn app(&mut self, number: usize) -> &mut App;
    /// Returns the bytes that all apps have sent so far.
    fn bytes_sent(&self) -> u64;
}

/// What one position for one receiver costs.
struct Cost {
    nanos: f64,
    bytes: f64,
}

/// Runs the cases whose names contain `only`, and prints a row for each.
pub fn compare(only: &str) -> Vec<Ratio> {
    println!("\nPer position and receiver, for all apps together: median (minimum to maximum) of {RUNS} runs");
    println!("{:<38} {:>20} {:>20} {:>8} {:>8}", "", "ns, streams", "ns, rival", "B, ours", "rival");
    let mut ratios = Vec::new();
    for (entities, receivers) in ENTITIES.into_iter().flat_map(|entities| RECEIVERS.map(|it| (entities, it))) {
        let setup = |interpolates| Setup { entities, receivers, interpolates };
        ratios.extend(compare_with::<lightyear::Game>("streams/lightyear", setup(true), only));
        ratios.extend(compare_with::<replicon::Game>("streams/replicon", setup(false), only));
    }
    if "frames".contains(only) {
        frames::measure();
    }
    ratios
}

fn compare_with<C: Contender>(contenders: &'static str, setup: Setup, only: &str) -> Vec<Ratio> {
    let case = format!("entities={} receivers={}", setup.entities, setup.receivers);
    let name = format!("{} {case}", contenders.trim_start_matches("streams/"));
    if !name.contains(only) {
        return Vec::new();
    }
    let (ours, theirs): (Vec<_>, Vec<_>) =
        (0..RUNS).map(|_| (measure::<room::Game>(setup), measure::<C>(setup))).unzip();
    let figures = |figure: fn(&Cost) -> f64| [&ours, &theirs].map(|costs| costs.iter().map(figure).collect::<Vec<_>>());
    let (nanos, bytes) = (figures(|cost| cost.nanos), figures(|cost| cost.bytes));
    let [time, their_time] = nanos.each_ref().map(|nanos| Spread::of(nanos).whole());
    let [size, their_size] = bytes.each_ref().map(|bytes| Spread::of(bytes).median);
    println!("{name:<38} {time:>20} {their_time:>20} {size:>8.2} {their_size:>8.2}");
    let ratio = |figure, [ours, theirs]: [Vec<f64>; 2]| {
        Ratio::of_times(contenders, &format!("{case} {figure}"), &ours, &theirs)
    };
    vec![ratio("cpu", nanos), ratio("bytes", bytes)]
}

fn measure<C: Contender>(setup: Setup) -> Cost {
    let mut game = C::start(setup);
    let [idle, busy] = [false, true].map(|is_moving| {
        game.app(0).insert_resource(Moving(is_moving));
        (0..WARM_UP_SECONDS * setup.frames_per_second()).for_each(|_| game.update());
        let before = game.bytes_sent();
        let time = cpu::time(|| (0..SECONDS * setup.frames_per_second()).for_each(|_| game.update()));
        [time.as_nanos() as f64, (game.bytes_sent() - before) as f64]
    });
    check(&mut game, setup);
    let positions = (setup.entities * setup.receivers) as f64 * f64::from(SECONDS * RATE);
    Cost { nanos: (busy[0] - idle[0]) / positions, bytes: (busy[1] - idle[1]) / positions }
}

/// Checks that every receiver shows every entity near the owner's, and moves it in each frame.
fn check(game: &mut impl Contender, setup: Setup) {
    fn shown(app: &mut App) -> Vec<Vec2> {
        let mut all: Vec<_> = app.world_mut().query::<(&Number, &Position)>().iter(app.world()).collect();
        all.sort_unstable_by_key(|(number, _)| number.0);
        all.into_iter().map(|(_, position)| position.0).collect()
    }
    let mut before = vec![Vec::new(); setup.receivers + 1];
    for _ in 0..10 {
        game.update();
        let own = shown(game.app(0));
        for (receiver, before) in before.iter_mut().enumerate() {
            let now = shown(game.app(receiver));
            assert_eq!(now.len(), setup.entities, "all entities are shown");
            assert!(
                now.iter().zip(&own).all(|(shown, own)| shown.distance(*own) < 0.3 * position::SPEED),
                "they are recent"
            );
            assert!(now.iter().zip(&*before).all(|(now, before)| now != before), "they move in each frame");
            *before = now;
        }
    }
}

/// Repeats the largest case of our streams, for a profiler.
pub fn profile(runs: usize) {
    for _ in 0..runs {
        let cost = measure::<room::Game>(Setup { entities: 100, receivers: 7, interpolates: false });
        println!("{:.0} ns and {:.1} bytes per position", cost.nanos, cost.bytes);
    }
}
