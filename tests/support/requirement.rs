//! Reports a test as ignored if this machine lacks what it needs. Rust's own harness can't decide that at run time, so
//! these tests run in `libtest_mimic`.

use libtest_mimic::{Failed, Trial};
use std::env;

/// Something that tests need from this machine.
pub struct Requirement {
    /// Why this machine doesn't meet it.
    missing: Option<String>,
    ignores: bool,
}

impl Requirement {
    /// If the environment `variable` is `required`, as in CI, tests fail instead of being ignored.
    pub fn new(variable: &str, missing: Option<String>) -> Self {
        let is_required = env::var(variable).is_ok_and(|value| value == "required");
        let reason_to_ignore = missing.as_ref().filter(|_| !is_required);
        if let Some(reason) = reason_to_ignore {
            eprintln!("some tests are ignored: {reason}");
        }
        Self { ignores: reason_to_ignore.is_some(), missing }
    }

    /// Returns a test that runs only if the requirement is met.
    pub fn trial(&self, name: &str, run: impl FnOnce() -> Result<(), Failed> + Send + 'static) -> Trial {
        let missing = self.missing.clone();
        Trial::test(name, move || missing.map_or_else(run, |reason| Err(reason.into()))).with_ignored_flag(self.ignores)
    }

    /// Does the same for a test that fails by panicking.
    pub fn test(&self, name: &str, run: impl FnOnce() + Send + 'static) -> Trial {
        self.trial(name, move || {
            run();
            Ok(())
        })
    }
}

/// Names the first of these programs that isn't in `PATH`.
pub fn missing_program(programs: &[&str]) -> Option<String> {
    let path = env::var_os("PATH").unwrap_or_default();
    let is_installed = |program: &str| env::split_paths(&path).any(|folder| folder.join(program).is_file());
    programs.iter().find(|program| !is_installed(program)).map(|program| format!("`{program}` isn't installed"))
}
