//! Finds a compiler that builds for browsers and runs it.
//!
//! Rustup downloads the standard library for browsers. Distributions often have that library only for a second, older
//! compiler.

use super::{
    Profile, TARGET, WORKER,
    manifest::{Example, Manifest},
};
use crate::failure::Failure;
use std::{
    env,
    ffi::OsString,
    fmt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

/// The variable that names the folder with the distribution's `rustc` and `cargo`.
const DISTRIBUTION_VARIABLE: &str = "QUORUM_WEB_RUST";
/// The folder of Debian's compiler. A different compiler may come first on the `PATH`.
const DEBIAN_FOLDER: &str = "/usr/bin";
const LINKER: &str = "wasm-ld";

/// Where the standard library for browsers comes from.
#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The default compiler has it, or rustup downloads it.
    Installed,
    /// The compiler in /usr/bin or in the folder QUORUM_WEB_RUST has it.
    Distribution,
}

/// A compiler that builds for browsers.
#[derive(Debug)]
pub struct Compiler {
    kind: Kind,
    target_directory: PathBuf,
    packages: Vec<String>,
    /// The values for cargo's option `--config`.
    config: Vec<String>,
}

impl Compiler {
    /// Returns the requested compiler, or the first that works.
    pub fn find(requested: Option<Kind>, manifest: &Manifest, config: &[String]) -> Result<Self, Failure> {
        let kind = match requested {
            None => Kind::first_working(),
            Some(kind) => kind.works().then_some(kind),
        };
        // Nothing is downloaded while a compiler on this machine can do the job.
        let download = || requested != Some(Kind::Distribution) && add_target() && Kind::Installed.works();
        let kind = kind.or_else(|| download().then_some(Kind::Installed)).ok_or(Failure::NoCompiler)?;
        Ok(Self {
            kind,
            target_directory: kind.target_directory(&manifest.target_directory),
            packages: manifest.packages.clone(),
            config: config.to_vec(),
        })
    }

    /// Returns a compiler that works without a download.
    pub fn for_game(target_directory: &Path) -> Result<Self, Failure> {
        let kind = Kind::first_working().ok_or(Failure::NoCompiler)?;
        Ok(Self {
            kind,
            target_directory: kind.target_directory(target_directory),
            packages: Vec::new(),
            config: Vec::new(),
        })
    }

    /// Compiles `examples` and returns the paths of their modules.
    pub fn build(&self, profile: Profile, examples: &[Example]) -> Result<Vec<PathBuf>, Failure> {
        // A published page doesn't get the features of another. Test pages share one build of the library.
        for group in examples.chunk_by(|one, next| one.features == next.features || profile == Profile::WebTest) {
            run(self.command("build", profile, group))?;
        }
        Ok(examples.iter().map(|example| self.module(profile, &example.name)).collect())
    }

    /// Compiles a package's worker and returns the path of its module. Built with the pages, it would add features to their
    /// dependencies.
    pub fn build_worker(&self, profile: Profile, package: &str) -> Result<PathBuf, Failure> {
        run(self.worker_command("build", profile, package)).map(|()| self.module(profile, WORKER))
    }

    fn worker_command(&self, subcommand: &str, profile: Profile, package: &str) -> Command {
        let mut command = self.for_browsers(subcommand, profile);
        command.args(["--package", package, "--example", WORKER]);
        command
    }

    fn module(&self, profile: Profile, example: &str) -> PathBuf {
        self.target_directory.join(TARGET).join(profile.name()).join("examples").join(example).with_extension("wasm")
    }

    /// Runs clippy on the library, `examples` and their workers. Warnings are errors.
    pub fn lint(&self, profile: Profile, examples: &[Example]) -> Result<(), Failure> {
        let workers =
            examples.iter().filter_map(|it| Some(self.worker_command("clippy", profile, it.worker.as_ref()?)));
        workers.chain([self.command("clippy", profile, examples)]).try_for_each(|mut command| {
            command.args(["--", "-D", "warnings"]);
            run(command)
        })
    }

    fn command(&self, subcommand: &str, profile: Profile, examples: &[Example]) -> Command {
        let mut command = self.for_browsers(subcommand, profile);
        command.args(self.packages.iter().flat_map(|package| ["--package", package.as_str()]));
        command.args(examples.iter().flat_map(|example| ["--example", example.name.as_str()]));
        command
            .args(examples.iter().filter_map(|example| example.features.as_deref()).flat_map(|it| ["--features", it]));
        command
    }

    fn for_browsers(&self, subcommand: &str, profile: Profile) -> Command {
        let mut command = self.cargo(subcommand);
        command.args(["--profile", profile.name()]);
        // Clippy only gets the options that follow its name.
        command.args(self.config.iter().map(|setting| format!("--config={setting}")));
        command
    }

    /// Returns a cargo command for browsers, with the settings that this compiler needs.
    pub fn cargo(&self, subcommand: &str) -> Command {
        let mut command = match self.kind {
            Kind::Installed => cargo(),
            Kind::Distribution => distribution_cargo(),
        };
        command.args([subcommand, "--target", TARGET]);
        if self.kind == Kind::Distribution {
            // The code in pages also compiles with Debian's compiler, which is older than the manifests require.
            command.arg("--ignore-rust-version");
        }
        command.env("CARGO_TARGET_DIR", &self.target_directory);
        command
    }
}

/// Returns the cargo that has started this program.
pub fn cargo() -> Command {
    Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
}

/// Runs a command of cargo's, and returns what it prints.
pub fn output(cargo: &mut Command) -> Result<Vec<u8>, Failure> {
    let output = cargo.stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| Failure::Start { program: cargo.get_program().into(), error })?;
    output.status.success().then_some(output.stdout).ok_or(Failure::Ended { program: "cargo", status: output.status })
}

fn run(mut command: Command) -> Result<(), Failure> {
    let program = PathBuf::from(command.get_program());
    let status = command.status().map_err(|error| Failure::Start { program, error })?;
    status.success().then_some(()).ok_or(Failure::Ended { program: "cargo", status })
}

impl Kind {
    fn first_working() -> Option<Self> {
        [Self::Installed, Self::Distribution].into_iter().find(|kind| kind.works())
    }

    fn works(self) -> bool {
        match self {
            Self::Installed => has_standard_library(Command::new("rustc")),
            Self::Distribution => {
                has_standard_library(distribution_program("rustc")) && distribution_folder().join("cargo").exists()
            }
        }
    }

    /// Returns this compiler's own folder: in a shared one, each compiler would rebuild what the other had built.
    fn target_directory(self, target_directory: &Path) -> PathBuf {
        match self {
            Self::Installed => target_directory.to_path_buf(),
            Self::Distribution => {
                let mut name = OsString::from(target_directory);
                name.push("-web");
                name.into()
            }
        }
    }
}

impl fmt::Display for Compiler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            Kind::Installed => write!(f, "the default compiler"),
            Kind::Distribution => {
                let rustc = distribution_folder().join("rustc");
                write!(f, "{}, even if a crate requires a newer compiler", rustc.display())
            }
        }
    }
}

fn distribution_folder() -> PathBuf {
    env::var_os(DISTRIBUTION_VARIABLE).map_or_else(|| DEBIAN_FOLDER.into(), PathBuf::from)
}

/// Returns a command for one of the distribution's programs, which finds the others on its `PATH`.
fn distribution_program(name: &str) -> Command {
    let folder = distribution_folder();
    let mut command = Command::new(folder.join(name));
    let path = env::var_os("PATH").unwrap_or_default();
    let first = env::join_paths([folder].into_iter().chain(env::split_paths(&path)));
    command
        .env("PATH", first.unwrap_or(path))
        // The cargo that started this program sets these to its own toolchain.
        .env_remove("RUSTUP_TOOLCHAIN")
        .env_remove("RUSTC")
        .env_remove("LD_LIBRARY_PATH");
    command
}

fn distribution_cargo() -> Command {
    let mut command = distribution_program("cargo");
    // Debian's compilers don't bring their own linker.
    if distribution_folder().join(LINKER).exists() {
        command.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_LINKER", LINKER);
    }
    command
}

/// Returns whether a compiler has the standard library for browsers. The compiler names the library's folder even
/// before it exists.
fn has_standard_library(mut rustc: Command) -> bool {
    let folder = printed_path(rustc.args(["--print", "target-libdir", "--target", TARGET]));
    let Some(files) = folder.and_then(|folder| std::fs::read_dir(folder).ok()) else { return false };
    files.flatten().any(|file| file.file_name().to_string_lossy().starts_with("libstd-"))
}

fn add_target() -> bool {
    println!("adding the target {TARGET} with rustup");
    let mut rustup = Command::new("rustup");
    rustup.args(["target", "add", TARGET]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    rustup.status().is_ok_and(|status| status.success())
}

/// Returns the path that a command prints.
pub fn printed_path(command: &mut Command) -> Option<PathBuf> {
    let output = command.stderr(Stdio::null()).output().ok().filter(|output| output.status.success())?;
    Some(PathBuf::from(String::from_utf8(output.stdout).ok()?.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debians_compiler_has_its_own_target_directory() {
        let target = Path::new("/target");
        assert_eq!(Kind::Installed.target_directory(target), Path::new("/target"));
        assert_eq!(Kind::Distribution.target_directory(target), Path::new("/target-web"));
    }

    #[test]
    fn settings_follow_the_subcommand() {
        let compiler = Compiler {
            kind: Kind::Installed,
            target_directory: "/target".into(),
            packages: Vec::new(),
            config: vec!["quick.toml".into()],
        };
        let command = compiler.command("clippy", Profile::WebTest, &[]);
        let arguments: Vec<_> = command.get_args().collect();
        assert_eq!(arguments, ["clippy", "--target", TARGET, "--profile", "web-test", "--config=quick.toml"]);
    }

    #[test]
    fn the_distributions_compiler_comes_first_and_may_be_older() {
        let compiler = Compiler {
            kind: Kind::Distribution,
            target_directory: "/target-web".into(),
            packages: Vec::new(),
            config: Vec::new(),
        };
        let command = compiler.cargo("build");
        let variable = |name: &str| command.get_envs().find(|(key, _)| *key == name).and_then(|(_, value)| value);
        assert_eq!(env::split_paths(variable("PATH").unwrap_or_default()).next(), Some(distribution_folder()));
        assert_eq!(Vec::from_iter(command.get_args()), ["build", "--target", TARGET, "--ignore-rust-version"]);
        assert_eq!(variable("CARGO_TARGET_DIR"), Some("/target-web".as_ref()));
    }
}
