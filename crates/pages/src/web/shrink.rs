//! Runs wasm-opt, if it is installed. This makes a module's download slightly smaller.

use crate::failure::{Failure, OrFail};
use std::{
    env, fmt, fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

/// The first release that is known to handle Rust's current output. Release 108 exports the wrong table.
const VERSION_MIN: u32 = 116;

/// The passes that help after compression. `-Oz` makes the module smaller but its download larger, because it inlines
/// and reorders functions.
const PASSES: [&str; 11] = [
    "--dce",
    "--remove-unused-names",
    "--remove-unused-brs",
    "--optimize-instructions",
    "--precompute",
    "--vacuum",
    "--merge-blocks",
    "--coalesce-locals",
    "--reorder-locals",
    "--duplicate-function-elimination",
    "--remove-unused-module-elements",
];

/// The WebAssembly features that Rust's compiler uses. Older releases don't read them from the module.
const FEATURES: [&str; 6] = [
    "--enable-bulk-memory",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
];

/// An installed wasm-opt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Optimiser {
    program: PathBuf,
    version: u32,
}

impl Optimiser {
    /// Looks for the program that `WASM_OPT` names, or for `wasm-opt` on the `PATH`. Ignores one that is too old.
    pub fn find() -> Option<Self> {
        let program = PathBuf::from(env::var_os("WASM_OPT").unwrap_or_else(|| "wasm-opt".into()));
        let output = Command::new(&program).arg("--version").stdin(Stdio::null()).output().ok()?;
        let version = version(&String::from_utf8_lossy(&output.stdout))?;
        Some(Self { program, version })
    }

    /// Optimises the module for size, in place.
    pub fn shrink(&self, module: &Path) -> Result<(), Failure> {
        let smaller = module.with_extension("smaller");
        let mut command = Command::new(&self.program);
        command.args(PASSES).args(FEATURES).arg(module).arg("-o").arg(&smaller);
        let status = command.status().map_err(|error| Failure::Start { program: self.program.clone(), error })?;
        if !status.success() {
            return Err(Failure::Ended { program: "wasm-opt", status });
        }
        fs::rename(&smaller, module).or_fail(module)
    }
}

impl fmt::Display for Optimiser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "wasm-opt {}", self.version)
    }
}

/// Reads the number in `wasm-opt version 132 (version_132)`. Returns `None` if it is too low.
fn version(output: &str) -> Option<u32> {
    output
        .strip_prefix("wasm-opt version ")?
        .split_whitespace()
        .next()?
        .parse()
        .ok()
        .filter(|version| *version >= VERSION_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_releases_are_not_used() {
        assert_eq!(version("wasm-opt version 132 (version_132)\n"), Some(132));
        assert_eq!(version("wasm-opt version 108\n"), None);
    }

    #[test]
    fn unexpected_output_is_not_a_version() {
        assert_eq!(version("command not found"), None);
        assert_eq!(version("wasm-opt version unknown"), None);
    }
}
