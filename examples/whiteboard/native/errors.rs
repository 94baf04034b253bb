//! The errors that end the whiteboard. Each is one line that says what to do.

use crate::formats::OpenError;
use bevy_quorum::wire::InvitationError;
use std::{io, net::SocketAddr, path::PathBuf};

#[derive(Debug, thiserror::Error)]
pub enum Failure {
    #[error("{0}; run `whiteboard --help` to see the options")]
    Usage(String),
    #[error(transparent)]
    Invitation(#[from] InvitationError),
    #[error(transparent)]
    Code(#[from] bevy_quorum::lobby::LobbyError),
    #[error("can't draw {}: {error}", path.display())]
    DrawFile { path: PathBuf, error: OpenError },
    #[error("can't open {}: {error}", path.display())]
    Scene { path: PathBuf, error: OpenError },
    #[error("can't save the board as {}: {reason}", path.display())]
    Export { path: PathBuf, reason: String },
    #[error("saved the board as {}, but the file is incomplete. {warning}", path.display())]
    Incomplete { path: PathBuf, warning: String },
    #[error("some work isn't saved online: {reason}. It stays on this device; open the board again to upload it")]
    Unsaved { reason: String },
    #[error("can't add {}: {error}", path.display())]
    Picture { path: PathBuf, error: OpenError },
    #[error("can't reach the signaling server {url}: {reason}; check the address, and whether the server is running")]
    Unreachable { url: String, reason: String },
    #[error("{reason}; try again later, or ask the person who runs the server")]
    ServerFull { reason: String },
    #[error("can't listen on {address}: {error}; choose another address with --listen")]
    Listen { address: SocketAddr, error: io::Error },
    #[error("can't use the folder {}: {error}; choose another one with --data", folder.display())]
    Folder { folder: PathBuf, error: io::Error },
    #[error("there is no board to continue in {}; choose its folder with --data", folder.display())]
    NothingToContinue { folder: PathBuf },
    #[error("this system has no standard folder for application data; choose a folder with --data")]
    NoFolder,
    #[error("{0}")]
    Room(String),
}

impl Failure {
    /// Returns the exit code: 2 for an invalid command line, 1 for everything else.
    pub fn code(&self) -> u8 {
        match self {
            Self::Usage(_) => 2,
            _ => 1,
        }
    }

    /// Prints the error on standard error.
    pub fn report(&self) {
        eprintln!("whiteboard: {}", one_line(&self.to_string()));
    }
}

/// Error messages from libraries may contain line breaks.
fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_messages_are_printed_in_one_line() {
        let failure = Failure::Room("the store\nis damaged".into());
        assert_eq!(one_line(&failure.to_string()), "the store is damaged");
    }

    #[test]
    fn only_a_wrong_command_line_exits_with_2() {
        assert_eq!(Failure::Usage("no".into()).code(), 2);
        assert_eq!(Failure::NoFolder.code(), 1);
    }
}
