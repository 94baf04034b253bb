//! The seeds of a random test.

use std::ops::Range;

/// Reads a count such as `100`, or a range such as `41..42`, from an environment variable.
pub fn seeds(variable: &str, default_count: u64) -> Range<u64> {
    let Ok(seeds) = std::env::var(variable) else { return 0..default_count };
    let (first, end) = seeds.split_once("..").unwrap_or(("0", &seeds));
    first.parse().unwrap()..end.parse().unwrap()
}
