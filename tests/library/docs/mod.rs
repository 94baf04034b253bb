//! The docs name only tests that exist, their links work, and their Rust code compiles.

mod links;
#[cfg(all(feature = "playtest", feature = "signaling", feature = "transform", feature = "webrtc"))]
#[rustfmt::skip]
mod snippets;
mod tutorial;

use crate::sources::files;
use bevy_quorum_test_support::in_repository;
use std::{collections::BTreeSet, fs};

/// A name with this many words is taken for a test's. Shorter ones are mostly settings and fields.
const WORDS_MIN: usize = 4;

fn read_all(folders: &[&str], extension: &str) -> Vec<String> {
    let files = folders.iter().flat_map(|folder| files(&in_repository(folder), extension));
    files.map(|file| fs::read_to_string(file).unwrap()).collect()
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && !"_$".contains(letter))
}

#[test]
fn the_tests_that_the_docs_name_exist() {
    let sources = read_all(&["src", "tests", "examples", "devtools", "crates", "cli"], "rs");
    let known: BTreeSet<&str> = sources.iter().flat_map(|source| names(source)).collect();
    let mut pages = read_all(&["docs"], "md");
    pages.extend(
        ["README.md", "DESIGN.md", "CONTRIBUTING.md"].map(|page| fs::read_to_string(in_repository(page)).unwrap()),
    );
    // Constants, metrics and nginx's variables have long names, too.
    let is_test = |name: &&str| {
        name.split('_').count() >= WORDS_MIN
            && !name.contains(char::is_uppercase)
            && !name.contains("quorum_")
            && !name.starts_with('$')
    };
    let named: Vec<_> = pages.iter().flat_map(|page| names(page)).filter(is_test).collect();
    assert!(named.len() > 50, "only {} names were found", named.len());
    // A command may give the start of a name as a filter.
    let exists = |name: &&str| known.range(*name..).next().is_some_and(|test| test.starts_with(name));
    assert_eq!(named.into_iter().filter(|name| !exists(name)).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn the_rust_code_of_the_guides_is_compiled() {
    let squeeze = |code: &str| code.split_whitespace().collect::<String>();
    let compiled = read_all(&["examples/coop/game"], "rs").concat() + include_str!("snippets.rs");
    let (compiled, pages) = (squeeze(&compiled), read_all(&["docs"], "md"));
    let blocks: Vec<_> = pages.iter().flat_map(|page| page.split("```rust").skip(1)).collect();
    assert!(!blocks.is_empty());
    for block in blocks {
        let code = block.split_once('\n').unwrap().1.split("```").next().unwrap();
        assert!(compiled.contains(&squeeze(code)), "copy this into tests/library/docs/snippets.rs:\n{code}");
    }
}
