//! The cards of boards on this machine. Each lies in its board's folder.

use super::{Card, newest_first};
use bevy::prelude::{Res, Resource};
use bevy_quorum::{blobs::BlobId, prelude::Room};
use std::{
    fs::{self, File},
    io::{self, Read},
    path::{Path, PathBuf},
};

const CARD_FILE: &str = "card.json";
/// The file in a board's folder that is locked while the board is open.
const LOCK_FILE: &str = "room.lock";
/// What else a board keeps in its folder. With `--data`, people may have their own files there.
const FILES: [&str; 8] = [
    "room.redb",
    "version-2/room.redb",
    "version-2/room.lock",
    "blobs/unfinished",
    "listen",
    "continued",
    "id",
    CARD_FILE,
];
/// Larger files aren't read.
const CARD_BYTES_MAX: u64 = 256 * 1024;

/// The folder of the open board.
#[derive(Resource, Default, PartialEq)]
pub struct BoardFolder(pub PathBuf);

pub type Here<'w> = Res<'w, BoardFolder>;

pub fn place(room: &Room, here: &Here) -> Option<String> {
    room.status().node?;
    here.0.to_str().map(str::to_owned)
}

pub fn save(card: &Card) -> io::Result<()> {
    crate::platform::private::write(&Path::new(&card.place).join(CARD_FILE), serde_json::to_vec(card)?)
}

pub fn card(place: &str) -> Option<Card> {
    read(Path::new(place))
}

/// Lists the boards next to the open one.
pub fn list(here: &Here) -> Vec<Card> {
    here.0.parent().map(cards_in).unwrap_or_default()
}

/// Returns the board that was open last among those in a folder, except boards that are open in another window.
pub fn last_opened(boards: &Path) -> Option<PathBuf> {
    let card = cards_in(boards).into_iter().next()?;
    Some(card.place.into())
}

/// Deletes this machine's copy of a board.
pub async fn delete(place: String) -> Result<(), String> {
    let folder = Path::new(&place);
    let lock = File::open(folder.join(LOCK_FILE)).ok();
    lock.iter().try_for_each(File::try_lock).map_err(|_| "it is open in another window")?;
    let is_picture = |name: &str| name.split_once('-').is_some_and(|(id, _)| id.parse::<BlobId>().is_ok());
    let pictures = fs::read_dir(folder.join("blobs")).into_iter().flatten().flatten();
    let pictures = pictures.filter(|file| file.file_name().to_str().is_some_and(is_picture)).map(|file| file.path());
    let results = pictures.chain(FILES.map(|name| folder.join(name))).map(fs::remove_file);
    if let Some(error) = results.filter_map(Result::err).find(|error| error.kind() != io::ErrorKind::NotFound) {
        return Err(error.to_string());
    }
    drop(lock);
    let _ = fs::remove_file(folder.join(LOCK_FILE));
    // A folder stays if anything else is in it.
    let _ = [&folder.join("blobs"), &folder.join("version-2"), folder].map(fs::remove_dir);
    Ok(())
}

fn cards_in(boards: &Path) -> Vec<Card> {
    let entries = fs::read_dir(boards).into_iter().flatten().flatten();
    let closed = entries.map(|entry| entry.path()).filter(|folder| !is_open(folder));
    newest_first(closed.filter_map(|folder| read(&folder)).collect())
}

fn is_open(folder: &Path) -> bool {
    File::open(folder.join(LOCK_FILE)).is_ok_and(|file| file.try_lock().is_err())
}

fn read(folder: &Path) -> Option<Card> {
    let mut json = Vec::new();
    File::open(folder.join(CARD_FILE)).ok()?.take(CARD_BYTES_MAX).read_to_end(&mut json).ok()?;
    let card: Card = serde_json::from_slice(&json).ok()?;
    // The folder may have been moved.
    Some(Card { place: folder.to_str()?.to_owned(), ..card })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn closed_boards_are_listed_from_newest_to_oldest_and_damaged_cards_are_skipped() {
        let root = tempfile::tempdir().unwrap();
        for (name, opened) in [("a", 5), ("b", 9), ("c", 7)] {
            let place = root.path().join(name);
            fs::create_dir(&place).unwrap();
            save(&Card { place: place.to_str().unwrap().to_owned(), opened, ..Card::default() }).unwrap();
        }
        fs::write(root.path().join("c").join(CARD_FILE), "{").unwrap();
        let opened: Vec<_> = cards_in(root.path()).iter().map(|card| card.opened).collect();
        assert_eq!(opened, [9, 5]);
        assert_eq!(last_opened(root.path()).unwrap(), root.path().join("b"));
        let lock = File::create(root.path().join("b").join(LOCK_FILE)).unwrap();
        lock.lock().unwrap();
        assert_eq!(last_opened(root.path()).unwrap(), root.path().join("a"), "b is open in another window");
        let delete = |name| bevy::tasks::block_on(delete(root.path().join(name).display().to_string()));
        let files = ["a/notes.txt", "a/blobs/my-notes.txt", &format!("a/blobs/{}-9.0", "ab".repeat(32))];
        let files = files.map(|name| root.path().join(name));
        fs::create_dir(root.path().join("a/blobs")).unwrap();
        files.iter().for_each(|file| fs::write(file, "mine").unwrap());
        assert_eq!([delete("a"), delete("b")], [Ok(()), Err("it is open in another window".to_owned())]);
        assert_eq!(files.map(|file| file.exists()), [true, true, false]);
        assert_eq!(["a/card.json", "b/card.json"].map(|it| root.path().join(it).exists()), [false, true]);
    }
}
