//! The errors that end the host, each as one line that says what to do.

use bevy_quorum::{room::RoomError, wire::InvitationError};
use std::{io, net::SocketAddr, path::PathBuf, process::ExitCode};

/// Why the host stopped.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// A setting is invalid.
    #[error("{0}; `host --help` lists the settings")]
    Usage(String),
    /// The config file can't be read.
    #[error("can't read the config file {}: {error}", path.display())]
    ConfigFile {
        /// The file.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The config file is invalid.
    #[error("the config file {}, line {line}: {reason}", path.display())]
    Config {
        /// The file.
        path: PathBuf,
        /// The line with the error, counted from 1.
        line: usize,
        /// What is wrong with it.
        reason: String,
    },
    /// The folder has no web pages to serve.
    #[error("the folder {} {reason}; run `cargo xtask web` first, or choose another folder with --pages", folder.display())]
    Pages {
        /// The folder.
        folder: PathBuf,
        /// What is wrong with it.
        reason: &'static str,
    },
    /// The host can't listen on an address.
    #[error("can't listen on {address}: {error}; choose another address with {flag}")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The cause.
        error: io::Error,
        /// The flag that chooses another address.
        flag: &'static str,
    },
    /// The certificate can't be used.
    #[error("can't use the certificate {} with the key {}: {error}; --tls takes two PEM files", cert.display(), key.display())]
    Tls {
        /// The certificate file.
        cert: PathBuf,
        /// The key file.
        key: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The secret of the TURN server can't be read.
    #[error("can't read the secret of the TURN server from {}: {reason}", path.display())]
    TurnSecret {
        /// The file.
        path: PathBuf,
        /// The cause.
        reason: String,
    },
    /// The file with links of rooms to keep can't be read.
    #[error("can't read the links of the rooms to keep: {error}; --keep takes a file with one link per line")]
    KeepFile {
        /// The cause.
        error: io::Error,
    },
    /// An invitation can't be read.
    #[error("can't keep a room: {0}")]
    Invitation(#[from] InvitationError),
    /// An invitation doesn't allow editing.
    #[error("can't keep the room {room}: its link is for viewing, and viewers have no vote; use a link for editing")]
    OnlyViewing {
        /// The room.
        room: String,
    },
    /// Two invitations lead to the same room.
    #[error("two of the links to keep lead to the room {room}; remove one of them")]
    KeptTwice {
        /// The room.
        room: String,
    },
    /// A room can't be kept.
    #[error("can't keep the room in {}: {error}", folder.display())]
    Keep {
        /// The room's folder.
        folder: PathBuf,
        /// The cause.
        error: RoomError,
    },
    /// The new link of an upgraded room can't be saved.
    #[error("can't save the room's new link in {}: {error}", path.display())]
    SaveLink {
        /// The file for the link.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The operating system can't provide a thread or a signal handler.
    #[error("can't start a thread or install a signal handler: {0}")]
    Runtime(io::Error),
}

impl Failure {
    /// Returns the exit code: 2 for invalid settings, 1 for everything else.
    pub fn code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Config { .. } => 2,
            _ => 1,
        }
    }

    /// Prints the error on standard error and returns the exit code.
    pub fn report(&self) -> ExitCode {
        eprintln!("host: {}", one_line(&self.to_string()));
        ExitCode::from(self.code())
    }
}

/// Removes line breaks, which messages of libraries can have.
pub fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
