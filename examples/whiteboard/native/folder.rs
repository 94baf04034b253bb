//! The folder that stores a board, with the address at which its signaling server last listened.

use super::{board_id, errors::Failure};
use crate::{platform::private, recent};
use bevy_quorum::{storage::DiskStorage, wire::ClusterId};
use std::{
    fmt, fs, io,
    net::SocketAddr,
    path::{Path, PathBuf},
};

/// The file next to the store that records where this machine's signaling server listens, and its URL.
const LISTEN_FILE: &str = "listen";
/// The file next to the store that names the folder where the board was continued as a new one.
const CONTINUED_FILE: &str = "continued";
/// Limits how many continuations are followed, in case they form a cycle.
const CONTINUED_MAX: usize = 1_000;

#[derive(Clone, Debug, PartialEq)]
pub struct Folder(PathBuf);

impl Folder {
    /// Returns the requested folder, or by default one in this user's home. There is one for the board opened here, one
    /// for each continuation, and one for each joined board. Without a link, returns the one that was open last.
    /// Creates the folder if it doesn't exist.
    pub fn choose(requested: Option<&Path>, joined: Option<ClusterId>) -> Result<Self, Failure> {
        let path = match requested {
            Some(path) => path.to_owned(),
            None => default_path(joined)?,
        };
        match private::create_folder(&path) {
            Ok(()) if requested.is_none() && joined.is_none() => {
                let last = path.parent().and_then(recent::last_opened).map(Self).filter(Self::has_board);
                Ok(last.unwrap_or_else(|| Self(path).latest()))
            }
            Ok(()) => Ok(Self(path)),
            Err(error) => Err(Failure::Folder { folder: path, error }),
        }
    }

    /// Creates a folder next to this one, for a board that continues the one here.
    pub fn new_sibling(&self) -> io::Result<Self> {
        let name = self.0.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let paths = (2..=CONTINUED_MAX).map(|number| self.0.with_file_name(format!("{name}-{number}")));
        let free = paths.into_iter().find(|path| !path.exists());
        let path = free.ok_or(io::Error::other("there are too many boards next to it"))?;
        private::create_folder(&path)?;
        Ok(Self(path))
    }

    /// Records that this board was continued in another folder.
    pub fn point_to(&self, other: &Self) -> io::Result<()> {
        private::write(&self.0.join(CONTINUED_FILE), other.0.to_string_lossy().as_bytes())
    }

    /// Returns the folder where this board was continued, or `None` if it wasn't, or if the new board is gone.
    pub fn continued_in(&self) -> Option<Self> {
        let path = fs::read_to_string(self.0.join(CONTINUED_FILE)).ok()?;
        Some(Self(path.into())).filter(Self::has_board)
    }

    fn latest(self) -> Self {
        let all = std::iter::successors(Some(self.clone()), Self::continued_in);
        all.take(CONTINUED_MAX).last().unwrap_or(self)
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    pub fn has_board(&self) -> bool {
        DiskStorage::exists(&self.0)
    }

    /// Returns the address at which the board's signaling server last listened, if it had one here.
    pub fn last_listen_address(&self) -> Option<SocketAddr> {
        fs::read_to_string(self.0.join(LISTEN_FILE)).ok()?.lines().next()?.trim().parse().ok()
    }

    /// Returns that signaling server's URL, as used in the board's link.
    pub fn last_url(&self) -> Option<String> {
        let text = fs::read_to_string(self.0.join(LISTEN_FILE)).ok()?;
        Some(text.lines().nth(1)?.trim().to_owned()).filter(|url| !url.is_empty())
    }

    /// Stores the address and the URL of the board's signaling server, so that the link stays valid after a restart.
    pub fn remember_address(&self, address: SocketAddr, url: &str) -> io::Result<()> {
        private::write(&self.0.join(LISTEN_FILE), format!("{address}\n{url}\n"))
    }
}

impl fmt::Display for Folder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.display().fmt(f)
    }
}

fn default_path(joined: Option<ClusterId>) -> Result<PathBuf, Failure> {
    let boards = crate::platform::own_folder().ok_or(Failure::NoFolder)?;
    Ok(match joined {
        Some(cluster) => board_id::folder_of(cluster, &boards),
        None => boards.join("mine"),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_server_address_is_stored_next_to_the_board() {
        let root = tempfile::tempdir().unwrap();
        let folder = Folder::choose(Some(&root.path().join("a/b")), None).unwrap();
        assert_eq!((folder.last_listen_address(), folder.has_board()), (None, false));
        let address = "0.0.0.0:3536".parse().unwrap();
        folder.remember_address(address, "ws://10.0.0.1:3536").unwrap();
        assert_eq!(folder.last_listen_address(), Some(address));
        assert_eq!(folder.last_url().as_deref(), Some("ws://10.0.0.1:3536"));
    }

    #[test]
    fn the_latest_existing_continuation_is_opened() {
        let root = tempfile::tempdir().unwrap();
        let first = Folder::choose(Some(&root.path().join("mine")), None).unwrap();
        let second = first.new_sibling().unwrap();
        let third = second.new_sibling().unwrap();
        assert_eq!(second.path(), root.path().join("mine-2"));
        first.point_to(&second).unwrap();
        assert_eq!(first.clone().latest(), first, "the other folder has no board");
        fs::write(second.path().join("room.redb"), "a board").unwrap();
        second.point_to(&third).unwrap();
        assert_eq!(first.clone().latest(), second);
        second.point_to(&first).unwrap();
        fs::write(first.path().join("room.redb"), "a board").unwrap();
        assert!([first.clone(), second].contains(&first.latest()), "a cycle of continuations ends");
    }

    #[test]
    fn a_file_cannot_be_the_folder() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let failure = Folder::choose(Some(file.path()), None).unwrap_err();
        assert!(failure.to_string().contains("--data"), "{failure}");
    }

    #[test]
    fn each_joined_board_has_its_own_folder() {
        let (mine, a, b) =
            (default_path(None), default_path(Some(ClusterId([1; 16]))), default_path(Some(ClusterId([2; 16]))));
        assert!(mine.is_ok() && a.is_ok() && b.is_ok());
        assert!(mine.unwrap() != a.as_ref().unwrap().clone() && a.unwrap() != b.unwrap());
    }
}
