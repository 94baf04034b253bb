//! Starts a host and whiteboards, and reads their output as a script does.

use super::{host_program, program};
use bevy_quorum_test_support::console::Console;
use serde_json::Value;
use std::{path::Path, process::Command};

/// A host that saves rooms and carries a broadcast.
pub struct Host {
    _program: Console,
    pub url: String,
}

impl Host {
    pub fn start(saves: &Path) -> Self {
        let flags = ["--listen", "127.0.0.1:0", "--feeds", "1", "--saves"];
        let program = Console::start(Command::new(host_program()).args(flags).arg(saves));
        let url = format!("ws{}", program.after("serving: http"));
        Self { _program: program, url }
    }
}

/// Starts a whiteboard whose status lines are read as a script reads them.
pub fn start_whiteboard(data: &Path, more: &[&str]) -> Console {
    let mut command = Command::new(program("whiteboard"));
    Console::start(command.args(["--headless", "--status-json", "--data"]).arg(data).args(more))
}

/// Waits for a status without pending changes that meets a condition. Returns its line.
#[track_caller]
pub fn wait_for_status(whiteboard: &Console, what: &str, condition: impl Fn(&Value) -> bool) -> String {
    whiteboard.find(what, |line| {
        let status: Value = serde_json::from_str(line).ok()?;
        (status["pending"] == 0 && condition(&status)).then(|| line.to_owned())
    })
}

/// Does the same until the host has everything, too.
#[track_caller]
pub fn wait_until_saved(whiteboard: &Console, what: &str, condition: impl Fn(&Value) -> bool) -> String {
    wait_for_status(whiteboard, what, |status| status["saving"] == "saved" && condition(status))
}
