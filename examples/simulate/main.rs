//! Simulates rooms with faults, ten virtual minutes for each seed, and checks their guarantees.
//! Run: `cargo run --release --example simulate --features playtest -- --first 0 --seeds 1000`

mod mutants;

use bevy_quorum::{
    playtest::{Coverage, Simulation},
    raft::Mutant,
};
use bevy_quorum_examples::simulate::{hunt, seeds, trial};
use clap::Parser;
use std::{panic::set_hook, process::ExitCode};

/// The command that repeats a failed seed.
const REPLAY: &str = "cargo run --release --example simulate --features playtest --";
/// The command that shows its last steps.
const SCOPE: &str = "cargo run --release --example scope --features playtest --";

/// Simulates rooms with faults and checks their guarantees.
#[derive(Parser)]
struct Options {
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    first: u64,
    /// The number of seeds.
    #[arg(long, default_value_t = 300)]
    seeds: u64,
    /// A known mistake that all nodes make. With `--mutants`, only this one is tested.
    #[arg(long, value_parser = mutants::named)]
    mutant: Option<Mutant>,
    /// Instead, tests whether the checks reveal each known mistake within `--seeds` seeds, and prints a table.
    #[arg(long)]
    mutants: bool,
}

fn main() -> ExitCode {
    let options = Options::parse();
    // Failures are printed at the end, so the panics themselves stay silent.
    set_hook(Box::new(|_| {}));
    if options.mutants {
        let mutants = options.mutant.map_or(Mutant::ALL.to_vec(), |mutant| vec![mutant]);
        return mutants::print_table(&mutants, options.first, options.seeds);
    }
    let total = seeds::run_all(options.first, options.seeds, options.mutant);
    if let Some((seed, _)) = total.failures.first() {
        // Run it again to print its trace.
        let _ = trial::run(Simulation::with(*seed, options.mutant).traced());
    }
    let mutant = options.mutant.map_or_else(String::new, |mutant| format!(" --mutant {}", mutant.name()));
    for (seed, failure) in &total.failures {
        println!("seed {seed} failed: {failure}\n  {REPLAY} --first {seed} --seeds 1{mutant}");
        println!("  {SCOPE} --seed {seed}{mutant}");
    }
    print!("{}", total.coverage);
    let tame = total.tame();
    tame.iter().for_each(|line| println!("{line}"));
    let failures = total.failures.len() + tame.len();
    let (hours, Coverage { faults, commits, .. }) = (total.elapsed.as_secs() / 3_600, total.coverage);
    println!("seeds={} hours={hours} faults={faults} commits={commits} failures={failures}", options.seeds);
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
