//! Measures how long people wait for a large world, and how long their frames take in the meantime.
//!
//! Run `cargo bench --workspace --all-features --bench large_worlds -- [PART…]`. The part `sleeping` needs `curl`,
//! `gzip`, and a host that was built with the same profile.

mod frames;
mod game;
mod joining;
mod player;
mod sleeping;
mod slow_line;

use std::time::Duration;

/// Everybody's line has 10 Mbit/s, and a round trip takes 50 ms.
const BYTES_PER_SECOND: u64 = 1_250_000;
const DELAY: Duration = Duration::from_millis(25);
/// Only a failing run waits this long.
const TIMEOUT: Duration = Duration::from_secs(120);

fn main() {
    let chosen: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    let parts: [(&str, fn()); 4] = [
        ("class", joining::class),
        ("returning", joining::returning),
        ("frames", frames::measure),
        ("sleeping", sleeping::measure),
    ];
    for (name, measure) in parts {
        if chosen.is_empty() || chosen.iter().any(|part| part == name) {
            measure();
        }
    }
}
