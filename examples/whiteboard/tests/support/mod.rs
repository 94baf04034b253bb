//! Runs whiteboards in their own processes, with a separate signaling server.

// Each test file uses only part of this module.
#![allow(dead_code, unused_imports)]
#![allow(clippy::unwrap_used)]

mod dice;
mod dragged_file;
pub mod export;
mod input_method;
#[path = "../../../../tests/releases/support.rs"]
mod lab;
mod likeness;
mod on_failure;
pub mod pdf_files;
mod person;
pub mod poppler;
pub mod random_boards;
pub mod random_pages;
mod saving_host;
pub mod scripted;
pub mod secret_documents;
mod strokes;
mod virtual_screen;
mod whiteboard;

pub use dragged_file::DraggedFile;
pub use input_method::InputMethod;
pub use lab::{Lab, Rendezvous, TIMEOUT};
pub use likeness::differences;
pub use on_failure::OnFailure;
pub use person::{Person, eventually};
pub use program::program;
pub use saving_host::{Line, SLOW, SavingHost, host_program, write_scan};
pub use strokes::{StrokeFile, strokes};
pub use virtual_screen::VirtualScreen;
pub use whiteboard::{Status, Whiteboard, run_and_fail};

use bevy_quorum_test_support::program;
use std::{
    thread,
    time::{Duration, Instant},
};

impl Lab {
    /// Starts a whiteboard without a window that stores its board under `name`.
    pub fn whiteboard(&self, name: &str, more: &[&str]) -> Whiteboard {
        let data = self.path(name);
        let data = data.to_str().unwrap();
        Whiteboard::start(&[&["--headless", "--status-json", "--data", data], more].concat())
    }

    /// Starts a whiteboard that opens a new board.
    pub fn open(&self, name: &str) -> Whiteboard {
        self.whiteboard(name, &["--signal", self.url()])
    }

    /// Starts whiteboards that share a new board. All of them are voters.
    pub fn party<const N: usize>(&self, names: [&str; N]) -> [Whiteboard; N] {
        let mut party: Vec<Whiteboard> = Vec::new();
        for name in names {
            let next = match party.first() {
                None => self.open(name),
                Some(first) => self.whiteboard(name, &[&first.invitation()]),
            };
            party.push(next);
            let voters = party.len();
            for one in &party {
                one.wait(&format!("{voters} voters"), |status| status.voters.len() == voters);
            }
        }
        party.try_into().ok().unwrap()
    }

    /// Kills all whiteboards and restarts them from their folders, with additional arguments for each.
    pub fn restart<const N: usize>(&self, party: [Whiteboard; N], more: [&[&str]; N]) -> [Whiteboard; N] {
        let names = party.map(|one| one.kill().name);
        std::array::from_fn(|number| self.whiteboard(&names[number], more[number]))
    }
}

/// Waits until no whiteboard has pending changes and all show the same board.
pub fn wait_for_agreement(party: &[&Whiteboard]) -> Status {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let mut all: Vec<Status> = party.iter().map(|one| one.status()).collect();
        let same = all.iter().all(|status| status.pending == 0 && status.digest == all[0].digest);
        if same {
            return all.swap_remove(0);
        }
        assert!(Instant::now() < deadline, "the boards still differ: {all:#?}");
        thread::sleep(Duration::from_millis(20));
    }
}

/// Returns the path of a file in `first_hour/`. A drawing needs no ending.
pub fn first_hour(name: &str) -> std::path::PathBuf {
    let ending = if name.contains('.') { "" } else { ".excalidraw" };
    format!("{}/tests/support/first_hour/{name}{ending}", env!("CARGO_MANIFEST_DIR")).into()
}

/// Returns the path of a file in `term/`.
pub fn term(name: &str) -> std::path::PathBuf {
    format!("{}/tests/support/term/{name}", env!("CARGO_MANIFEST_DIR")).into()
}

/// Returns the path of a file in `homework/`.
pub fn homework(name: &str) -> std::path::PathBuf {
    format!("{}/tests/support/homework/{name}", env!("CARGO_MANIFEST_DIR")).into()
}
