//! The links of the manual lead somewhere, both in the repository and in rustdoc's pages.

#[path = "../../../crates/macros/src/guide/links.rs"]
mod rewriting;

use crate::sources::files;
use bevy_quorum_test_support::in_repository;
use std::{fs, path::Path};

/// Returns the parts of a page outside its code blocks.
fn prose(page: &str) -> impl Iterator<Item = &str> {
    page.split("```").step_by(2)
}

/// Returns the target of each `[text](target)`.
fn targets(text: &str) -> impl Iterator<Item = &str> {
    text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0))
}

/// GitHub and rustdoc both make a heading's anchor from its letters, digits, hyphens and underscores.
fn has_anchor(page: &Path, anchor: &str) -> bool {
    let page = fs::read_to_string(page).unwrap_or_default();
    let mut headings = prose(&page).flat_map(str::lines).filter(|line| line.starts_with('#'));
    headings.any(|heading| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.replace(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter), "") == anchor
    })
}

#[test]
fn the_links_between_pages_lead_to_files_and_headings() {
    let mut pages = files(&in_repository("docs"), "md");
    pages.extend(["README.md", "DESIGN.md", "CONTRIBUTING.md", "CHANGELOG.md"].map(in_repository));
    let mut broken = Vec::new();
    let mut checked = 0;
    for page in pages {
        let text = fs::read_to_string(&page).unwrap();
        for target in prose(&text).flat_map(targets).filter(|target| !target.contains(':')) {
            let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
            let linked = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            checked += 1;
            if !linked.exists() || !(anchor.is_empty() || has_anchor(&linked, anchor)) {
                broken.push(format!("{}: {target}", page.display()));
            }
        }
    }
    assert!(checked > 300, "only {checked} links were found");
    assert_eq!(broken, [""; 0]);
}

/// Rustdoc checks only the module in such a link.
#[test]
fn the_links_from_items_to_guides_lead_to_headings() {
    let mut broken = Vec::new();
    let mut checked = 0;
    for source in files(&in_repository("src"), "rs") {
        let text = fs::read_to_string(&source).unwrap();
        let links = targets(&text).filter_map(|target| target.split_once("guide::")?.1.split_once('#'));
        for (module, anchor) in links {
            checked += 1;
            if !has_anchor(&in_repository(format!("docs/{}.md", module.replace('_', "-"))), anchor) {
                broken.push(format!("{}: {module}#{anchor}", source.display()));
            }
        }
    }
    assert!(checked > 5, "only {checked} links were found");
    assert_eq!(broken, [""; 0]);
}

#[test]
fn rustdoc_gets_links_to_guides_and_the_paths_of_other_files() {
    let cases = [
        ("[copies](lasting-worlds.md#copies)", "[copies](crate::guide::lasting_worlds#copies)"),
        ("`[0]` and [worlds](lasting-worlds.md).", "`[0]` and [worlds](crate::guide::lasting_worlds)."),
        ("[the crate](../src/lib.rs)", "[the crate](crate)"),
        ("[above](#copies), [Bevy](https://bevy.org)", "[above](#copies), [Bevy](https://bevy.org)"),
        ("[branches](design/branches.md#rank)", "branches (`docs/design/branches.md` in the repository)"),
        ("[`examples/cards.rs`](../examples/cards.rs)", "`examples/cards.rs`"),
        ("A picture: ![the arena](../assets/arena.png)", "A picture: "),
        ("```text\nlist[0](lasting-worlds.md)\n```", "```text\nlist[0](lasting-worlds.md)\n```"),
    ];
    for (page, expected) in cases {
        assert_eq!(rewriting::with_rustdoc_links(page, &["lasting_worlds".into()]), expected);
    }
}
