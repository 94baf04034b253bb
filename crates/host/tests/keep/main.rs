//! The host's program keeps rooms, with players in other processes, real WebRTC and real disks.
//!
//! Each player is a separate process of this test program: see `player`.
#![allow(missing_docs)]
#![allow(clippy::unwrap_used)]

#[cfg(unix)]
mod cases;
#[cfg(unix)]
mod player;
#[cfg(unix)]
mod program;

use std::process::ExitCode;

#[cfg(unix)]
fn main() -> ExitCode {
    if std::env::var_os(program::PLAYER).is_some() {
        player::run();
        return ExitCode::SUCCESS;
    }
    libtest_mimic::run(&libtest_mimic::Arguments::from_args(), cases::all()).exit_code()
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    ExitCode::SUCCESS
}
