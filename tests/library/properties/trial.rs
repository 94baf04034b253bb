//! Tries a property without a fuzzer: on its corpus, on mutations of the corpus, and on random bytes.

use arbtest::{
    arbitrary::{Result, Unstructured},
    arbtest,
};
use bevy_quorum_test_support::in_repository;
use std::{env, fs};

const BUDGET_MS: u64 = 2_500;
/// The maximum number of mutations of one input.
const MUTATIONS_MAX: usize = 8;

/// Tries a property on its corpus, and then on mutated and random inputs.
///
/// A failure prints its seed. `PROPERTY_SEED=0x… cargo test --test properties NAME` replays it.
pub fn hold(name: &str, property: fn(&[u8])) {
    let corpus = corpus(name);
    corpus.iter().for_each(|bytes| property(bytes));
    let trial = arbtest(|u| {
        property(&input(u, &corpus)?);
        Ok(())
    });
    let seed = env::var("PROPERTY_SEED").ok();
    match seed {
        Some(seed) => {
            let seed = u64::from_str_radix(seed.trim_start_matches("0x"), 16).expect("PROPERTY_SEED is hexadecimal");
            drop(trial.seed(seed));
        }
        None => drop(trial.budget_ms(BUDGET_MS)),
    }
}

/// Returns the fuzzer's initial inputs.
fn corpus(name: &str) -> Vec<Vec<u8>> {
    let folder = fs::read_dir(in_repository("fuzz/corpus").join(name)).expect("every property has a corpus");
    let mut files: Vec<_> = folder.map(|file| file.expect("folders can be read").path()).collect();
    files.sort();
    files.iter().map(|file| fs::read(file).expect("files can be read")).collect()
}

/// Returns random bytes, or a mutated input from the corpus.
fn input(u: &mut Unstructured, corpus: &[Vec<u8>]) -> Result<Vec<u8>> {
    if corpus.is_empty() || u.ratio(1, 4)? {
        return u.bytes(u.len()).map(<[u8]>::to_vec);
    }
    let mut bytes = u.choose(corpus)?.clone();
    for _ in 0..u.int_in_range(0..=MUTATIONS_MAX)? {
        mutate(u, &mut bytes)?;
    }
    Ok(bytes)
}

fn mutate(u: &mut Unstructured, bytes: &mut Vec<u8>) -> Result<()> {
    let start = u.int_in_range(0..=bytes.len())?;
    let end = start + u.int_in_range(0..=(bytes.len() - start).min(16))?;
    match u.int_in_range(0..=5)? {
        0 => bytes.truncate(start),
        1 => drop(bytes.drain(start..end)),
        2 => bytes.insert(start, u.arbitrary()?),
        3 => bytes.extend_from_within(start..end),
        4 => bytes[start..end].fill(u.arbitrary()?),
        _ => {
            if let Some(byte) = bytes.get_mut(start) {
                *byte ^= 1 << u.int_in_range(0..=7)?;
            }
        }
    }
    Ok(())
}
