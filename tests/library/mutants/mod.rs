//! Every known mistake is detected, either by one of the simulator's checks in the first few worlds or by a short
//! story.
//!
//! `cargo test --workspace --all-features --test library mutants:: -- --nocapture` prints what detects each of them.
//! `docs/mutants.md` explains the method.

mod table;

use crate::simulation::hunt;
use bevy_quorum::raft::Mutant;
use std::{
    panic::{set_hook, take_hook},
    sync::{
        Once,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
};
use table::{Killer, Story, killer};

/// The maximum number of worlds it may take to detect a mistake. Most take one or two.
const WORLDS_MAX: u64 = 40;

/// The number of tests that currently expect panics.
static EXPECTING: AtomicUsize = AtomicUsize::new(0);

/// Hides panics in unnamed threads, where mistakes fail on purpose. Later tests print theirs again once it is dropped.
struct ExpectedPanics;

impl ExpectedPanics {
    fn hide() -> Self {
        static HOOK: Once = Once::new();
        HOOK.call_once(|| {
            let print = take_hook();
            set_hook(Box::new(move |panic| {
                if thread::current().name().is_some() || EXPECTING.load(Ordering::Relaxed) == 0 {
                    print(panic);
                }
            }));
        });
        EXPECTING.fetch_add(1, Ordering::Relaxed);
        Self
    }
}

impl Drop for ExpectedPanics {
    fn drop(&mut self) {
        EXPECTING.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Returns whether a story ends as it should.
fn ends_well(story: Story, mutant: Option<Mutant>) -> bool {
    thread::spawn(move || story(mutant)).join().expect("a story returns how it ends")
}

/// Returns what detects a mistake, and where, as the end of a table row, or `None` if nothing does.
fn detected_by(mutant: Mutant) -> Option<String> {
    match killer(mutant) {
        Killer::Worlds => hunt::hunt(mutant, 0, WORLDS_MAX).map(|kill| format!("{kill} | {}", kill.seeds)),
        Killer::Story(name, story) => (!ends_well(story, Some(mutant))).then(|| format!("`{name}` | story")),
    }
}

#[test]
fn every_mistake_is_detected() {
    let _hidden = ExpectedPanics::hide();
    let mut undetected = Vec::new();
    for mutant in Mutant::ALL {
        match detected_by(*mutant) {
            Some(check) => println!("| `{}` | {} | {check} |", mutant.name(), mutant.mistake()),
            None => undetected.push(mutant.name()),
        }
    }
    assert_eq!(undetected, [""; 0], "these mistakes are not detected");
}

#[test]
fn every_story_ends_well_without_its_mistake() {
    let _hidden = ExpectedPanics::hide();
    for mutant in Mutant::ALL {
        if let Killer::Story(name, story) = killer(*mutant) {
            assert!(ends_well(story, None), "{name}");
        }
    }
}
