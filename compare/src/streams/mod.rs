//! Compares streams with lightyear and bevy_replicon: what it costs when one app moves entities and others show them.
//!
//! All run in one process, on one core, and pack a position into the same four bytes. Each figure is for all apps together.
//! The games take turns after each simulated second, so a machine whose speed varies slows them all alike.

mod bodies;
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
/// The seconds that are measured in each run. Runs differ in how their memory is laid out.
const SECONDS: usize = 30;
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
trait Contender: 'static {
    fn start(setup: Setup) -> Self
    where
        Self: Sized;
    /// Runs a frame of every app.
    fn update(&mut self);
    /// Returns the owner's app, or that of a receiver from 1 on.
    fn app(&mut self, number: usize) -> &mut App;
    /// Returns the bytes that all apps have sent so far.
    fn bytes_sent(&self) -> u64;
}

/// A game whose entities either move or rest.
struct Measured {
    game: Box<dyn Contender>,
    setup: Setup,
}

impl Measured {
    fn start<C: Contender>(setup: Setup, is_moving: bool) -> Self {
        let mut measured = Self { game: Box::new(C::start(setup)), setup };
        measured.game.app(0).insert_resource(Moving(is_moving));
        (0..WARM_UP_SECONDS).for_each(|_| _ = measured.second());
        measured
    }

    /// Plays a second. Returns the nanoseconds and the bytes for one position and receiver.
    fn second(&mut self) -> [f64; 2] {
        let Self { game, setup } = self;
        let (before, positions) = (game.bytes_sent(), (setup.entities * setup.receivers) as f64 * f64::from(RATE));
        let time = cpu::time(|| (0..setup.frames_per_second()).for_each(|_| game.update()));
        [time.as_nanos() as f64 / positions, (game.bytes_sent() - before) as f64 / positions]
    }
}

/// Runs the cases whose names contain `only`, and prints a row for each.
pub fn compare(only: &str) -> Vec<Ratio> {
    println!("\nPer position and receiver, for all apps together, ours and the rival's: median of {RUNS} runs");
    println!("{:<38} {:>17} {:>17} {:>17}", "", "ns in all", "ns, movement", "bytes, movement");
    let mut ratios = Vec::new();
    for (entities, receivers) in ENTITIES.into_iter().flat_map(|entities| RECEIVERS.map(|it| (entities, it))) {
        let setup = |interpolates| Setup { entities, receivers, interpolates };
        ratios.extend(compare_with::<lightyear::Game>("streams/lightyear", setup(true), only));
        ratios.extend(compare_with::<replicon::Game>("streams/replicon", setup(false), only));
    }
    if "frames".contains(only) {
        frames::measure();
    }
    bodies::measure(only);
    ratios
}

fn compare_with<C: Contender>(contenders: &'static str, setup: Setup, only: &str) -> Vec<Ratio> {
    let case = format!("entities={} receivers={}", setup.entities, setup.receivers);
    let name = format!("{} {case}", contenders.trim_start_matches("streams/"));
    if !name.contains(only) {
        return Vec::new();
    }
    let runs: Vec<_> = (0..RUNS).map(|_| measure::<C>(setup)).collect();
    print!("{name:<38}");
    let ratios = FIGURES.iter().enumerate().map(|(position, figure)| {
        let [ours, theirs] = [0, 1].map(|side| runs.iter().map(|run| run[side][position]).collect::<Vec<_>>());
        print!(" {:>8.1} {:>8.1}", Spread::of(&ours).median, Spread::of(&theirs).median);
        Ratio::of_times(contenders, &format!("{case} {figure}"), &ours, &theirs)
    });
    let ratios = ratios.collect();
    println!();
    ratios
}

/// The total time, and the time and the bytes that exceed those of the same game at rest.
const FIGURES: [&str; 3] = ["cpu", "movement", "bytes"];

/// Returns our [`FIGURES`] and the rival's, as means over the seconds of one run.
fn measure<C: Contender>(setup: Setup) -> [[f64; 3]; 2] {
    let starts = [Measured::start::<room::Game>, Measured::start::<C>];
    let (mut games, mut means) = (starts.map(|start| [start(setup, true), start(setup, false)]), [[0.0; 3]; 2]);
    for _ in 0..SECONDS {
        for (pair, means) in games.iter_mut().zip(&mut means) {
            let [[time, bytes], [idle_time, idle_bytes]] = pair.each_mut().map(Measured::second);
            let figures = [time, time - idle_time, bytes - idle_bytes];
            means.iter_mut().zip(figures).for_each(|(mean, figure)| *mean += figure / SECONDS as f64);
        }
    }
    games.iter_mut().for_each(|[moving, _]| check(&mut *moving.game, setup));
    means
}

/// Checks that every receiver shows every entity near the owner's, and moves it in each frame.
fn check(game: &mut dyn Contender, setup: Setup) {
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

/// Repeats one case of our streams, for a profiler.
pub fn profile(runs: usize, entities: usize, receivers: usize) {
    let mut game = Measured::start::<room::Game>(Setup { entities, receivers, interpolates: false }, true);
    let nanos: f64 = (0..runs * SECONDS).map(|_| game.second()[0]).sum();
    println!("{:.0} ns per position", nanos / (runs * SECONDS) as f64);
}
