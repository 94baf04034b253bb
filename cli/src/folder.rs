//! The folder of one playtest. Its names contain nothing that a tester has written.
//!
//! ```text
//! build/                    the game's program and assets, because a replay needs the build that recorded it
//! tester-2/reports.jsonl
//! tester-2/1.replay         one for each room that this tester entered
//! ```

use crate::Failure;
use bevy_quorum_pages::{OrFail, web::copy_folder};
use std::{
    env, fs,
    path::{self, Path, PathBuf},
    process::Command,
};

#[derive(Clone)]
pub struct Folder(pub PathBuf);

impl Folder {
    /// Creates the next numbered folder in `playtests`, with a build and the assets of the package in `root`.
    pub fn create(program: &Path, root: &Path) -> Result<Self, Failure> {
        let parent = parent()?;
        let next = numbers(&parent, "").last().map_or(1, |last| last.saturating_add(1));
        let folder = Self(parent.join(next.to_string()));
        fs::create_dir_all(&parent).and_then(|()| fs::create_dir(&folder.0)).or_fail(&folder.0)?;
        // Testers' addresses and notes don't belong in a repository.
        fs::write(folder.0.join(".gitignore"), "*\n").or_fail(&folder.0)?;
        copy_folder(&root.join("assets"), &folder.0.join("build/assets"))?;
        fs::copy(program, folder.program()).or_fail(&folder.program())?;
        Ok(folder)
    }

    /// Opens the chosen playtest, or else the latest one.
    pub fn open(chosen: Option<PathBuf>) -> Result<Self, Failure> {
        let latest =
            |parent: PathBuf| numbers(&parent, "").last().map_or(parent.clone(), |it| parent.join(it.to_string()));
        let path = chosen.map_or_else(|| parent().map(latest), Ok)?;
        let folder = Self(path::absolute(&path).or_fail(&path)?);
        if folder.program().exists() || !folder.testers().is_empty() {
            Ok(folder)
        } else {
            Err(Failure::NoPlaytest(path))
        }
    }

    pub fn testers(&self) -> Vec<usize> {
        numbers(&self.0, "tester-")
    }

    /// Returns the path of a tester's reports for 0, and of a recording otherwise.
    pub fn file(&self, tester: usize, file: usize) -> PathBuf {
        let name = if file == 0 { "reports.jsonl".into() } else { format!("{file}.replay") };
        self.0.join(format!("tester-{tester}")).join(name)
    }

    pub fn program(&self) -> PathBuf {
        self.0.join("build/game").with_extension(env::consts::EXE_EXTENSION)
    }

    /// Returns a command that starts a build of the game with this playtest's assets.
    pub fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.env("BEVY_ASSET_ROOT", self.0.join("build"));
        command
    }
}

/// Returns the folder `playtests` beside the nearest manifest.
fn parent() -> Result<PathBuf, Failure> {
    let here = env::current_dir().or_fail(".".as_ref())?;
    Ok(here.ancestors().find(|folder| folder.join("Cargo.toml").exists()).unwrap_or(&here).join("playtests"))
}

fn numbers(folder: &Path, prefix: &str) -> Vec<usize> {
    let names = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let mut numbers = Vec::from_iter(names.filter_map(|name| name.to_str()?.strip_prefix(prefix)?.parse().ok()));
    numbers.sort_unstable();
    numbers
}
