//! Runs trials in Linux namespaces and checks whether the system allows them.

use crate::{
    Plan, reconnect, routes,
    trial::{self, FOLDER},
};
use libtest_mimic::Failed;
use std::{
    env,
    path::Path,
    process::{Command, Output, Stdio},
};

/// Returns a command that runs a program with its own processes, mounts and networks, which all disappear when it ends.
/// The program is root only within its namespaces, so the tests don't need privileges.
fn sandboxed(program: &[&str]) -> Command {
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"]);
    command.args(program);
    command
}

/// Returns why this system can't run the trials, or `None` if it can.
pub fn missing() -> Option<String> {
    let needs = [
        (&["true"][..], "`unshare` (util-linux) must be allowed to create namespaces"),
        (&["mount", "-t", "tmpfs", "sandbox", "/run"], "`mount` must be allowed within them"),
        (&["ip", "link", "add", "one", "type", "veth", "peer", "name", "other"], "`ip` (iproute2) must create links"),
        (&["nft", "add", "table", "bridge", "faults"], "`nft` (nftables) must filter a bridge"),
    ];
    needs.into_iter().find_map(|(program, need)| match sandboxed(program).output() {
        Ok(output) if output.status.success() => None,
        Ok(output) => Some(format!("{need}: {}", String::from_utf8_lossy(&output.stderr).trim())),
        Err(error) => Some(format!("{need}: {error}")),
    })
}

/// Runs one trial. `BEVY_QUORUM_SEED` replaces its seed.
pub fn run_trial(plan: Plan) -> Result<(), Failed> {
    let seed = number("BEVY_QUORUM_SEED").unwrap_or(plan.seed);
    run_seed(Plan { seed, ..plan })
}

/// Runs trials of all sizes with many seeds.
pub fn run_many_trials() -> Result<(), Failed> {
    let first = number("BEVY_QUORUM_SEED").unwrap_or(1_000);
    for seed in first..first + number("BEVY_QUORUM_TRIALS").unwrap_or(10) {
        let size = [crate::TWO, crate::THREE, crate::FIVE][usize::try_from(seed % 3)?];
        run_seed(Plan { seed, ..size })?;
    }
    Ok(())
}

fn number(variable: &str) -> Option<u64> {
    env::var(variable)
        .ok()
        .map(|value| value.parse().unwrap_or_else(|_| panic!("{variable} must be a number: {value}")))
}

fn run_seed(plan: Plan) -> Result<(), Failed> {
    let size = match plan.peers {
        2 => "two",
        3 => "three",
        _ => "five",
    };
    let replay = format!(
        "BEVY_QUORUM_SEED={} cargo test --workspace --all-features --test networks -- {size}_peers_stay",
        plan.seed
    );
    run_sandboxed(trial::FLAG, &plan.arguments(), &replay)
}

pub fn run_reconnect() -> Result<(), Failed> {
    run_sandboxed(reconnect::FLAG, &[], "cargo test --workspace --all-features --test networks -- reconnect")
}

pub fn run_routes() -> Result<(), Failed> {
    run_sandboxed(routes::FLAG, &[], "cargo test --workspace --all-features --test networks -- routes")
}

/// Runs this program in its own namespaces. If it fails, the folder with its stores and logs is kept.
fn run_sandboxed(flag: &str, arguments: &[String], replay: &str) -> Result<(), Failed> {
    let folder = tempfile::tempdir()?;
    let program = env::current_exe()?;
    let mut command = sandboxed(&[program.to_str().unwrap(), flag]);
    command.args(arguments).env(FOLDER, folder.path());
    let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    // The trial ends when its standard input closes, even if this process is killed.
    let _lifeline = child.stdin.take();
    let output = child.wait_with_output()?;
    if output.status.success() {
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
        return Ok(());
    }
    Err(failure(replay, &output, &folder.keep()).into())
}

fn failure(replay: &str, output: &Output, folder: &Path) -> String {
    format!(
        "{}{}\nRepeat it with: {replay}\nIts stores and logs are in {}",
        String::from_utf8_lossy(&output.stderr),
        output.status,
        folder.display(),
    )
}
