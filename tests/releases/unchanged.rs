//! Nobody edits what a release stored, or a program that was written for it.

use crate::stores::{FIFTH, FIRST, FOURTH, SECOND, THIRD, folder_of};
use std::fs;

/// Returns the files of a release's programs, in `programs/`.
fn programs_of(release: &str) -> Vec<String> {
    let in_new_game = |file| format!("game_{release}/{file}");
    let new_game = ["Cargo.toml.in", "src/game.rs", "src/lobby.rs", "src/main.rs", "src/view.rs"].map(in_new_game);
    let single_file = |name| format!("{name}_{release}.rs");
    match release {
        FOURTH => new_game.into(),
        FIFTH => {
            let others = ["castle", "farm", "readme", "tutorial"].map(single_file);
            [&new_game[..], &[in_new_game("src/strangers.rs")], &others].concat()
        }
        _ => ["game", "readme"].map(single_file).into(),
    }
}

#[test]
fn every_byte_of_the_stores_and_programs_is_as_it_was_released() {
    let digests = [FIRST, SECOND, THIRD, FOURTH, FIFTH].map(|release| {
        let mut files: Vec<_> = fs::read_dir(folder_of(release)).unwrap().map(|entry| entry.unwrap().path()).collect();
        files.sort();
        files.extend(programs_of(release).iter().map(|file| format!("releases/programs/{file}").into()));
        let mut hasher = blake3::Hasher::new();
        for file in files {
            hasher.update(&fs::read(file).unwrap());
        }
        hasher.finalize().to_hex()[..16].to_owned()
    });
    assert_eq!(
        digests,
        ["a600516b33569209", "31c6732018d6a41b", "bbeb8d7b5024ed26", "71d41f27eeba6893", "289a474d4edc0eb4"],
        "restore the files from Git's history"
    );
}
