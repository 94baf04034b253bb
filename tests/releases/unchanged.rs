//! Nobody edits what a release stored.

use crate::stores::{FIFTH, FIRST, FOURTH, SECOND, SIXTH, SIXTH_ON_BEVY_0_20, THIRD, folder_of};
use std::fs;

#[test]
fn every_byte_of_the_stores_is_as_it_was_written() {
    let digests = [FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH, SIXTH_ON_BEVY_0_20].map(|release| {
        let mut files: Vec<_> = fs::read_dir(folder_of(release)).unwrap().map(|entry| entry.unwrap().path()).collect();
        files.sort();
        let mut hasher = blake3::Hasher::new();
        for file in files {
            hasher.update(&fs::read(file).unwrap());
        }
        hasher.finalize().to_hex()[..16].to_owned()
    });
    let written = [
        "03440f1407e0f046",
        "8bfa192a7eaf3c1d",
        "a7c0f51474cbc165",
        "3ef1e756e3209067",
        "e12d3fcec821a061",
        "5a93a8102507d206",
        "b2b63094e02e1bb1",
    ];
    assert_eq!(digests, written, "restore the files from Git's history");
}
