//! A temporary folder, and a signaling server that runs in the test's own process.

use bevy_quorum::signaling::SignalingServer;
use std::{net::Ipv4Addr, time::Duration};
use tempfile::TempDir;

/// How long a test waits for any single step. Busy machines are slow.
pub const TIMEOUT: Duration = Duration::from_secs(90);

/// The environment of one test: a signaling server, and a folder for each peer.
pub struct Lab {
    /// Set this to `None` to stop the server.
    pub rendezvous: Option<Rendezvous>,
    url: String,
    root: TempDir,
}

impl Lab {
    pub fn new() -> Self {
        let rendezvous = Rendezvous::start();
        Self { url: rendezvous.url(), rendezvous: Some(rendezvous), root: tempfile::tempdir().unwrap() }
    }

    /// Returns the signaling server's address, even after the server has stopped.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns a path in the test's temporary folder.
    pub fn path(&self, name: &str) -> std::path::PathBuf {
        self.root.path().join(name)
    }
}

/// A running server. Dropping it closes all of its connections.
pub struct Rendezvous(SignalingServer);

impl Rendezvous {
    pub fn start() -> Self {
        Self(SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).unwrap())
    }

    pub fn url(&self) -> String {
        self.0.url()
    }
}
