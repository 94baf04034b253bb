//! Nobody edits what a release stored, or a program that was written for it.

use crate::stores::{FIRST, FOURTH, SECOND, THIRD, folder_of};
use std::fs;

/// Returns the files of a release's programs, in `programs/`.
fn programs_of(release: &str) -> Vec<String> {
    if release == FOURTH {
        let files = ["Cargo.toml.in", "src/game.rs", "src/lobby.rs", "src/main.rs", "src/view.rs"];
        return files.map(|file| format!("game_{release}/{file}")).into();
    }
    vec![format!("game_{release}.rs"), format!("readme_{release}.rs")]
}

#[test]
fn every_byte_of_the_stores_and_programs_is_as_it_was_released() {
    let digests = [FIRST, SECOND, THIRD, FOURTH].map(|release| {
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
        ["a600516b33569209", "31c6732018d6a41b", "bbeb8d7b5024ed26", "71d41f27eeba6893"],
        "restore the files from Git's history"
    );
}
