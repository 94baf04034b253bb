//! Finds a compiler that builds for browsers and runs it.
//!
//! Rustup downloads the standard library for browsers. Debian packages only its source, which Debian's compiler can
//! build. Cargo supports that only on nightly or with `RUSTC_BOOTSTRAP`.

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

/// The folder of Debian's compiler. A different compiler may come first on the `PATH`.
const DISTRIBUTION: &str = "/usr/bin";

/// Where the standard library for browsers comes from.
#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The default compiler has it, or rustup downloads it.
    Installed,
    /// Debian's compiler builds it from source.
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
        let download = || requested != Some(Kind::Distribution) && add_target() && has_standard_library();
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
        let mut command = self.cargo();
        command.args([subcommand, "--target", TARGET, "--profile", profile.name()]);
        // Clippy only gets the options that follow its name.
        command.args(self.config.iter().map(|setting| format!("--config={setting}")));
        command
    }

    /// Returns a cargo command with the settings that this compiler needs.
    pub fn cargo(&self) -> Command {
        let mut command = match self.kind {
            Kind::Installed => cargo(),
            Kind::Distribution => {
                let mut command = Command::new(Path::new(DISTRIBUTION).join("cargo"));
                distribution_environment(&mut command);
                command
            }
        };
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
            Self::Installed => has_standard_library(),
            Self::Distribution => has_source_and_linker(),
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
            Kind::Distribution => write!(f, "{DISTRIBUTION}/rustc, its standard library built from source"),
        }
    }
}

/// Makes Debian's cargo use Debian's compiler and lets it build the standard library.
fn distribution_environment(command: &mut Command) {
    let path = env::var_os("PATH").unwrap_or_default();
    let first = env::join_paths([PathBuf::from(DISTRIBUTION)].into_iter().chain(env::split_paths(&path)));
    command
        .env("PATH", first.unwrap_or(path))
        .env("RUSTC_BOOTSTRAP", "1")
        // `cargo clippy` ignores the option `-Zbuild-std`.
        .env("CARGO_UNSTABLE_BUILD_STD", "std,panic_abort")
        .env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_LINKER", "wasm-ld")
        // The cargo that started this program sets these to its own toolchain.
        .env_remove("RUSTUP_TOOLCHAIN")
        .env_remove("RUSTC")
        .env_remove("LD_LIBRARY_PATH");
}

/// Returns whether the default compiler has the standard library for browsers. Rustup names the library's folder even
/// before it exists.
fn has_standard_library() -> bool {
    let folder = printed_path(Command::new("rustc").args(["--print", "target-libdir", "--target", TARGET]));
    let Some(files) = folder.and_then(|folder| std::fs::read_dir(folder).ok()) else { return false };
    files.flatten().any(|file| file.file_name().to_string_lossy().starts_with("libstd-"))
}

fn add_target() -> bool {
    println!("adding the target {TARGET} with rustup");
    let mut rustup = Command::new("rustup");
    rustup.args(["target", "add", TARGET]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    rustup.status().is_ok_and(|status| status.success())
}

fn has_source_and_linker() -> bool {
    let folder = Path::new(DISTRIBUTION);
    let mut rustc = Command::new(folder.join("rustc"));
    distribution_environment(&mut rustc);
    let sysroot = printed_path(rustc.args(["--print", "sysroot"]));
    let source = sysroot.map(|sysroot| sysroot.join("lib/rustlib/src/rust/library/std/Cargo.toml"));
    source.is_some_and(|source| source.exists()) && ["cargo", "wasm-ld"].iter().all(|name| folder.join(name).exists())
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
    fn debians_compiler_comes_first_and_may_build_the_standard_library() {
        let compiler = Compiler {
            kind: Kind::Distribution,
            target_directory: "/target-web".into(),
            packages: Vec::new(),
            config: Vec::new(),
        };
        let command = compiler.cargo();
        let variable = |name: &str| command.get_envs().find(|(key, _)| *key == name).and_then(|(_, value)| value);
        assert!(variable("PATH").is_some_and(|path| path.to_string_lossy().starts_with("/usr/bin")));
        assert_eq!(variable("RUSTC_BOOTSTRAP"), Some("1".as_ref()));
        assert_eq!(variable("CARGO_TARGET_DIR"), Some("/target-web".as_ref()));
    }
}
