//! The folder of one playtest. Its names contain nothing that a tester has written.
//!
//! ```text
//! build/                    the game's program and assets, because a replay needs the build that recorded it
//! pages.json                how far the pages have got
//! tester-2/reports.jsonl
//! tester-2/1.replay         one for each room that this tester entered
//! ```

use crate::{Failure, reports::Reports};
use bevy_quorum_pages::{
    OrFail,
    web::{Program, copy_folder},
};
use std::{
    env, fs,
    path::{self, Path, PathBuf},
    process::Command,
};

/// The number of playtests that keep their programs even without a note or a panic.
const BUILDS_KEPT: usize = 5;
/// Marks a program that may be deleted. Those of release 4 stay.
const DISPOSABLE: &str = "build/.disposable";
/// The variable that says where dynamic libraries are.
const LIBRARY_PATH: &str = cfg_select! {
    windows => { "PATH" }
    target_os = "macos" => { "DYLD_FALLBACK_LIBRARY_PATH" }
    _ => { "LD_LIBRARY_PATH" }
};

#[derive(Clone)]
pub struct Folder(pub PathBuf);

impl Folder {
    /// Creates the next numbered folder in `playtests`, with a build and the assets of the package in `root`.
    pub fn create(program: &Program, root: &Path) -> Result<Self, Failure> {
        Self::create_in(parent()?, program, root)
    }

    fn create_in(parent: PathBuf, program: &Program, root: &Path) -> Result<Self, Failure> {
        let next = numbers(&parent, "").last().map_or(1, |last| last.saturating_add(1));
        let folder = Self(parent.join(next.to_string()));
        fs::create_dir_all(&parent).and_then(|()| fs::create_dir(&folder.0)).or_fail(&folder.0)?;
        // Testers' addresses and notes don't belong in a repository.
        fs::write(folder.0.join(".gitignore"), "*\n").or_fail(&folder.0)?;
        copy_folder(&root.join("assets"), &folder.0.join("build/assets"))?;
        fs::copy(&program.executable, folder.program()).or_fail(&folder.program())?;
        for library in &program.libraries {
            fs::copy(library, folder.program().with_file_name(library.file_name().unwrap_or_default()))
                .or_fail(library)?;
        }
        fs::write(folder.0.join(DISPOSABLE), "").or_fail(&folder.0)?;
        for older in numbers(&parent, "").iter().rev().skip(BUILDS_KEPT) {
            Self(parent.join(older.to_string())).prune();
        }
        Ok(folder)
    }

    /// Deletes the program and its libraries, unless a moment needs them. A file that is in use stays.
    fn prune(&self) {
        let is_uneventful =
            |tester| Reports::read(self, tester).is_ok_and(|reports| reports.moments().next().is_none());
        if self.0.join(DISPOSABLE).exists() && self.testers().into_iter().all(is_uneventful) {
            let files = fs::read_dir(self.0.join("build")).into_iter().flatten().flatten();
            files.filter(|file| file.path().is_file()).for_each(|file| _ = fs::remove_file(file.path()));
        }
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
    pub fn command(&self, program: &Program) -> Command {
        let mut command = Command::new(&program.executable);
        let own = program.libraries.iter().map(|library| library.with_file_name("")).chain([self.0.join("build")]);
        let inherited = env::var_os(LIBRARY_PATH).filter(|paths| !paths.is_empty());
        if let Ok(paths) = env::join_paths(own.chain(inherited.iter().flat_map(env::split_paths))) {
            command.env(LIBRARY_PATH, paths);
        }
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

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn old_programs_are_deleted_unless_they_have_a_note_or_come_from_release_4() {
        let root = tempfile::tempdir().unwrap();
        let program = Program { executable: root.path().join("game"), libraries: Vec::new() };
        fs::write(&program.executable, "").unwrap();
        let create = |()| Folder::create_in(root.path().join("playtests"), &program, root.path()).unwrap();
        let [released, noted, plain] = [(); 3].map(create);
        fs::remove_file(released.0.join(DISPOSABLE)).unwrap();
        fs::create_dir(noted.0.join("tester-1")).unwrap();
        fs::write(noted.file(1, 0), r#"{"kind":"note","text":"","at":{"seconds":1,"recording":1,"bytes":1}}"#).unwrap();
        let [recent, ..] = [(); BUILDS_KEPT].map(create);
        assert_eq!([released, noted, plain, recent].map(|folder| folder.program().exists()), [true, true, false, true]);
    }
}
