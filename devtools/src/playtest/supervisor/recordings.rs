//! Each player's process records, because any of them may be killed. The recording that has seen most is kept.
//!
//! The others are beside it until then, so they are still there if the supervisor is killed.

use crate::settings::StartError;
use std::{
    fs::{self, File},
    io,
    path::{self, Path, PathBuf},
};

pub struct Recordings {
    pub target: PathBuf,
    count: usize,
}

impl Recordings {
    pub fn new(target: PathBuf) -> Result<Self, StartError> {
        let check = |recordings: Self| {
            let first = recordings.part(1);
            if recordings.target.is_dir() {
                return Err(io::ErrorKind::IsADirectory.into());
            }
            File::create(&first).and_then(|_| fs::remove_file(&first)).map(|()| recordings)
        };
        // A game may change its working directory.
        let checked = path::absolute(&target).and_then(|target| check(Self { target, count: 0 }));
        checked.map_err(|error| StartError::Record { path: target, error })
    }

    /// Returns the file for another process.
    pub fn add(&mut self) -> PathBuf {
        self.count += 1;
        self.part(self.count)
    }

    /// Saves what has been recorded under the first free numbered name, and returns that.
    pub fn set_aside(&self) -> io::Result<PathBuf> {
        let mut paths = (1..u32::MAX).map(|number| self.target.with_added_extension(number.to_string()));
        let path = paths.find(|path| !path.exists()).ok_or(io::ErrorKind::AlreadyExists)?;
        self.save_as(&path).map(|()| path)
    }

    fn part(&self, number: usize) -> PathBuf {
        self.target.with_added_extension(format!("part{number}"))
    }

    pub fn finish(&self) -> io::Result<()> {
        self.save_as(&self.target)
    }

    fn save_as(&self, target: &Path) -> io::Result<()> {
        let (size, parts) = (
            |path: &Path| fs::metadata(path).map_or(0, |file| file.len()),
            || (1..=self.count).map(|it| self.part(it)),
        );
        let largest = parts().max_by_key(|part| size(part)).filter(|part| size(part) > 0);
        largest.as_ref().map(|largest| fs::rename(largest, target)).transpose()?;
        // One of them has just been renamed.
        parts().for_each(|part| _ = fs::remove_file(part));
        largest.map(drop).ok_or(io::Error::other("no player has entered the room"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbered_recordings_of_an_earlier_playtest_are_kept() -> Result<(), Box<dyn std::error::Error>> {
        let folder = tempfile::tempdir()?;
        for text in ["first", "second"] {
            let mut recordings = Recordings::new(folder.path().join("match"))?;
            fs::write(recordings.add(), text)?;
            recordings.set_aside()?;
        }
        let read = |name| fs::read_to_string(folder.path().join(name));
        assert_eq!([read("match.1")?, read("match.2")?], ["first", "second"]);
        Ok(())
    }
}
