//! Nobody edits what a release stored, or a program that was written for it.

use crate::stores::{FIRST, SECOND, THIRD, folder_of};
use std::fs;

#[test]
fn every_byte_of_the_stores_and_programs_is_as_it_was_released() {
    let digests = [FIRST, SECOND, THIRD].map(|release| {
        let mut files: Vec<_> = fs::read_dir(folder_of(release)).unwrap().map(|entry| entry.unwrap().path()).collect();
        files.sort();
        files.extend(["game", "readme"].map(|name| format!("releases/programs/{name}_{release}.rs").into()));
        let mut hasher = blake3::Hasher::new();
        for file in files {
            hasher.update(&fs::read(file).unwrap());
        }
        hasher.finalize().to_hex()[..16].to_owned()
    });
    assert_eq!(
        digests,
        ["a600516b33569209", "31c6732018d6a41b", "bbeb8d7b5024ed26"],
        "restore the files from Git's history"
    );
}
