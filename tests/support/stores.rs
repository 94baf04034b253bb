//! Unpacks the stores that the releases have written. `tests/releases/stores/README.md` describes them.

use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

pub const FIRST: &str = "49ecc69";
pub const SECOND: &str = "13dc858";
pub const THIRD: &str = "d793ea7";
pub const FOURTH: &str = "3097101";
pub const FIFTH: &str = "b3dbea96";
pub const SIXTH: &str = "b14225a9";
/// What the same commit has written when it was built for Bevy 0.20.
pub const SIXTH_ON_BEVY_0_20: &str = "b14225a9-bevy-0.20";

/// Returns the folder of a release's stores.
pub fn folder_of(release: &str) -> PathBuf {
    crate::in_repository("tests/releases/stores").join(release)
}

/// What a release knew about a store when it wrote it.
pub struct Stored(Value);

impl Stored {
    /// Puts a store into a new folder.
    pub fn unpack(release: &str, name: &str, folder: &Path) -> Self {
        let stores = folder_of(release);
        fs::create_dir_all(folder).unwrap();
        let mut tar = Command::new("tar");
        // With the archive's dates, a host would find its saved rooms expired.
        tar.arg("-xmzf").arg(stores.join(format!("{name}.tar.gz"))).arg("-C").arg(folder);
        assert!(tar.status().unwrap().success(), "{release}/{name} can't be unpacked");
        Self::expected(release, name)
    }

    /// Returns what the release showed, without unpacking the store.
    pub fn expected(release: &str, name: &str) -> Self {
        let file = fs::read(folder_of(release).join("expected.json")).unwrap();
        let all: Value = serde_json::from_slice(&file).unwrap();
        Self(all[name].clone())
    }

    pub fn link(&self) -> &str {
        self.0["link"].as_str().unwrap()
    }

    /// Returns a board's digest as today's whiteboard prints it. The first four releases left the pictures out of theirs.
    pub fn digest(&self, field: &str) -> String {
        let file = fs::read(crate::in_repository("tests/releases/stores/digests-with-pictures.json")).unwrap();
        let mut with_pictures: BTreeMap<String, String> = serde_json::from_slice(&file).unwrap();
        let released = self.get(field);
        with_pictures.remove(&released).unwrap_or(released)
    }

    pub fn get<T: serde::de::DeserializeOwned>(&self, field: &str) -> T {
        serde_json::from_value(self.0[field].clone()).unwrap()
    }
}
