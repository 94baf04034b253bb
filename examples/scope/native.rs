//! The scope as a native program.

use crate::model::{Session, Source, bug_named};
use bevy_quorum::raft::Mutant;
use clap::Parser;
use std::sync::Mutex;

/// Shows Raft step by step.
#[derive(Parser)]
struct Options {
    /// The link of a run.
    #[arg(conflicts_with_all = ["seed", "mutant"])]
    link: Option<String>,
    /// Shows the last steps of this seed of the simulator.
    #[arg(long)]
    seed: Option<u64>,
    /// A known mistake that all nodes make.
    #[arg(long, value_parser = bug_named)]
    mutant: Option<Mutant>,
    /// Prints a line of JSON whenever what is shown changes.
    #[arg(long)]
    status_json: bool,
}

/// Returns what to show first, and whether to report the status.
pub fn start() -> (Session, bool) {
    let options = Options::parse();
    crate::model::catch_failures();
    let source = options.seed.map_or(Source::Story(0), Source::Simulation);
    (
        options.link.map_or_else(|| Session::new(source, options.mutant), |link| Session::from_link(&link)),
        options.status_json,
    )
}

pub fn report(status: &str) {
    println!("{status}");
}

/// Offers the link of a run. Returns where it is.
pub fn share(fragment: &str) -> &'static str {
    // Under X11, a program has to serve what it has copied.
    static CLIPBOARD: Mutex<Option<arboard::Clipboard>> = Mutex::new(None);
    println!("link: {fragment}");
    let is_copied = CLIPBOARD.lock().is_ok_and(|mut clipboard| {
        *clipboard = clipboard.take().or_else(|| arboard::Clipboard::new().ok());
        clipboard.as_mut().is_some_and(|clipboard| clipboard.set_text(fragment).is_ok())
    });
    match is_copied {
        true => {
            "The link is copied. Pass it to this program in quotes, or append it to the address of the scope's page."
        }
        false => "There is no clipboard, so the link is only in the terminal.",
    }
}
