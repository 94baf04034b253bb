//! Counts how far the testers' pages get. One that can't start can't report either, so it sends only a fixed word.

use crate::folder::Folder;
use axum::{Router, extract::Path, http::StatusCode, routing::get};
use std::{
    collections::BTreeMap,
    fs,
    sync::{Arc, Mutex, PoisonError},
};

const FILE: &str = "pages.json";
const OPENED: &str = "opened";
const STARTED: &str = "started";
/// The reasons on the page's cards.
const FAILURES: [(&str, &str); 8] = [
    ("no-webassembly", "its browser has no WebAssembly"),
    ("no-webgl", "its browser has no WebGL 2"),
    ("unsupported", "its browser is too old"),
    ("incomplete", "its download broke off"),
    ("graphics-error", "it had a graphics error"),
    ("graphics-lost", "its browser stopped the graphics"),
    ("crash", "the game crashed"),
    ("app", "the game ended with an error"),
];
/// Anybody who can reach the page can send these words.
const COUNT_MAX: u32 = 9_999;
const PRINTED_MAX: u32 = 5;

type Counts = BTreeMap<String, u32>;

pub fn routes(folder: Folder) -> Router {
    let counts = Arc::new(Mutex::new(Counts::new()));
    let count = async move |Path(word): Path<String>| {
        add(&folder, &mut counts.lock().unwrap_or_else(PoisonError::into_inner), word)
    };
    Router::new().route("/playtest/pages/{word}", get(count))
}

fn add(folder: &Folder, counts: &mut Counts, word: String) -> StatusCode {
    let failure = FAILURES.iter().find(|(known, _)| *known == word);
    if failure.is_none() && word != OPENED && word != STARTED {
        return StatusCode::NOT_FOUND;
    }
    let count = counts.entry(word).or_default();
    if *count == COUNT_MAX {
        return StatusCode::TOO_MANY_REQUESTS;
    }
    *count += 1;
    if let Some((_, reason)) = failure.filter(|_| *count <= PRINTED_MAX) {
        println!("A page couldn't start: {reason}.");
    }
    let written = fs::write(folder.0.join(FILE), serde_json::json!(counts).to_string());
    written.map_or(StatusCode::INTERNAL_SERVER_ERROR, |()| StatusCode::NO_CONTENT)
}

/// Returns nothing if every page has started.
pub fn summary(folder: &Folder) -> String {
    let counts: Counts = serde_json::from_slice(&fs::read(folder.0.join(FILE)).unwrap_or_default()).unwrap_or_default();
    let [opened, started] = [OPENED, STARTED].map(|word| counts.get(word).copied().unwrap_or(0));
    let failures = FAILURES.iter().filter_map(|(word, reason)| Some(format!("  {} × {reason}\n", counts.get(*word)?)));
    match String::from_iter(failures) {
        failures if failures.is_empty() && started >= opened => failures,
        failures => format!("\nPages opened: {opened}. Games started: {started}.\n{failures}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_has_the_pages_that_never_started() {
        let root = tempfile::tempdir().expect("a temporary folder");
        let folder = Folder(root.path().into());
        let mut counts = Counts::new();
        let mut after = |words: &str| {
            words.split(' ').for_each(|word| _ = add(&folder, &mut counts, word.into()));
            summary(&folder)
        };
        assert_eq!(after("opened started nonsense"), "");
        assert_eq!(
            after("opened opened no-webgl"),
            "\nPages opened: 3. Games started: 1.\n  1 × its browser has no WebGL 2\n"
        );
        assert_eq!(counts.len(), 3);
    }
}
