//! The game's executable, the command that builds it, and the files that it is built from.

use std::{
    env,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::SystemTime,
};

/// The number of names for builds that are set aside. Windows frees one when its processes have ended.
const ASIDE_MAX: usize = 16;

/// One build of the game.
pub struct Program {
    pub path: PathBuf,
    file: File,
    /// Where this build is once it has made way for the next.
    aside: Option<PathBuf>,
}

impl Program {
    pub fn open(path: PathBuf) -> io::Result<Self> {
        Ok(Self { file: File::open(&path)?, path, aside: None })
    }

    /// Renames this build, and leaves a copy for the compiler to replace. Windows lets nobody replace a running program.
    pub fn set_aside(&mut self) -> io::Result<()> {
        if self.aside.is_some() {
            return Ok(());
        }
        let mut names =
            (1..=ASIDE_MAX).map(|number| self.path.with_extension(format!("old{number}{}", env::consts::EXE_SUFFIX)));
        let free =
            names.find(|name| !name.exists() || fs::remove_file(name).is_ok()).ok_or(io::ErrorKind::ResourceBusy)?;
        fs::rename(&self.path, &free)?;
        fs::copy(self.aside.insert(free), &self.path).map(drop)
    }

    /// Returns a command that starts the program. On Linux, that works even after another build has replaced it.
    pub fn command(&self) -> Command {
        if let Some(aside) = &self.aside {
            return Command::new(aside);
        }
        let modified = |file: io::Result<fs::Metadata>| file.and_then(|it| it.modified()).ok();
        match modified(self.file.metadata()) == modified(fs::metadata(&self.path)) {
            #[cfg(target_os = "linux")]
            false => {
                Command::new(format!("/proc/{}/fd/{}", std::process::id(), std::os::fd::AsRawFd::as_raw_fd(&self.file)))
            }
            _ => Command::new(&self.path),
        }
    }

    /// Returns the command that builds the program: the words of `chosen`, or else one that follows from its path.
    pub fn build_command(&self, chosen: Option<&str>) -> Command {
        let mut words = chosen.unwrap_or_default().split_whitespace();
        let mut command = words.next().map_or_else(|| cargo_build(&self.path), Command::new);
        command.args(words).stdin(Stdio::null());
        // `cargo run` sets these, and dependencies that watch them would be built again.
        let prefixes = ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"];
        let names = env::vars_os().filter_map(|(name, _)| name.into_string().ok());
        names
            .filter(|name| prefixes.iter().any(|it| name.starts_with(it)))
            .for_each(|name| _ = command.env_remove(name));
        command
    }

    /// Returns when each source file was changed. Cargo lists them beside the program.
    pub fn source_times(&self) -> Vec<SystemTime> {
        let list = fs::read_to_string(self.path.with_extension("d")).unwrap_or_default();
        sources(&list).iter().filter_map(|file| fs::metadata(file).ok()?.modified().ok()).collect()
    }
}

fn cargo_build(program: &Path) -> Command {
    let mut folders = program.iter().rev().skip(1).peekable();
    let kind = folders.next_if(|folder| *folder == "examples").map_or("--bin", |_| "--example");
    let profile = folders.next().filter(|folder| *folder != "debug").unwrap_or("dev".as_ref());
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(["build", "--profile"]).arg(profile).arg(kind).args(program.file_stem());
    command.args(
        env::var_os("CARGO_PKG_NAME").into_iter().filter(|_| kind == "--bin").flat_map(|it| ["--package".into(), it]),
    );
    command
}

/// Reads a rule in the syntax of `make`, in which a backslash protects a space.
fn sources(rule: &str) -> Vec<String> {
    rule.replace("\\ ", "\0").split_ascii_whitespace().skip(1).map(|file| file.replace('\0', " ")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_that_was_set_aside_outlasts_the_next_ones() -> io::Result<()> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("game");
        fs::write(&path, "first")?;
        let mut program = Program::open(path.clone())?;
        for next in ["refused", "refused again"] {
            program.set_aside()?;
            fs::write(&path, next)?;
            assert_eq!(fs::read_to_string(program.command().get_program())?, "first");
        }
        Ok(())
    }

    #[test]
    fn the_command_and_the_sources_follow_from_what_cargo_has_written() {
        let is = |path: &str, words: &str| cargo_build(path.as_ref()).get_args().take(5).eq(words.split(' '));
        assert!(is("/target/debug/game.exe", "build --profile dev --bin game"));
        assert!(is("/target/release/examples/arena", "build --profile release --example arena"));
        assert_eq!(sources("C:\\my\\ game: C:\\my\\ game\\main.rs /b.rs\r\n"), ["C:\\my game\\main.rs", "/b.rs"]);
    }
}
