//! Build steps that cargo itself doesn't provide.
//!
//! `cargo xtask web` builds the examples as web pages, and `cargo xtask web --serve` also serves them.

use bevy_quorum_pages::web;
use clap::Parser;
use std::process::ExitCode;

/// Build steps that cargo itself doesn't provide.
#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask")]
enum Task {
    /// Builds the examples that run in a browser as one folder of static files.
    Web(web::Arguments),
}

fn main() -> ExitCode {
    let Task::Web(arguments) = Task::parse();
    match web::run(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("xtask: {failure}");
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn released_and_documented_command_lines_are_accepted() {
        for line in [
            "xtask web --profile web --examples whiteboard,arena --out site --compiler installed --serve 0.0.0.0:1",
            "xtask web --profile web-test --compiler distribution --lint",
            "xtask web --examples whiteboard --profile quick --serve",
        ] {
            assert!(Task::try_parse_from(line.split(' ')).is_ok(), "{line}");
        }
    }
}
