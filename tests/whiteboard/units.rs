//! Runs the unit tests beside the whiteboard's code.
//!
//! Cargo builds an example either as a program or as tests, and the other tests need the program.

// Nothing calls the example's `main` here. Its own build reports dead code.
#[allow(dead_code)]
#[path = "../../examples/whiteboard/main.rs"]
mod whiteboard;

// The example's modules refer to each other as `crate::…`.
use whiteboard::*;

/// Both releases read this variable. A process can't safely change its own, so the test runs again in another one.
#[test]
fn the_variable_user_gives_the_default_name() {
    use std::{env, process::Command};

    if env::var("USER").is_ok_and(|user| user == "ada") {
        assert_eq!(board::Myself::called(None).0.as_str(), "ada");
        assert_eq!(board::Myself::called(Some("Bob")).0.as_str(), "Bob");
        return;
    }
    let mut again = Command::new(env::current_exe().expect("the test has a path"));
    again.args(["--exact", "the_variable_user_gives_the_default_name"]).env("USER", "ada");
    let output = again.output().expect("the test can start itself");
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(report.contains(" 1 passed"), "{report}");
}
