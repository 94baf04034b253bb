//! The arena as a program: its command line, and its link.

use bevy::prelude::*;
use bevy_quorum::{lobby::Place, prelude::*};
use bevy_quorum_devtools::Playtest;
use clap::Parser;
use std::sync::Mutex;

/// A fight for two to eight players, without a server.
#[derive(Parser, Resource)]
#[command(name = "arena")]
pub struct Options {
    /// The link or the code of the arena to join. Without one, this opens a new arena.
    link: Option<String>,
    /// Opens or looks for an arena at this signaling server, such as `wss://example.org`, instead of on the local network.
    #[arg(long, value_name = "URL")]
    server: Option<String>,
    /// Joins an arena that is open to strangers, or opens one.
    #[arg(long, conflicts_with = "link")]
    quick: bool,
    /// Runs without a window.
    #[arg(long)]
    pub headless: bool,
    /// Lets people anywhere join a new room, through public Nostr relays and STUN servers.
    #[arg(long)]
    pub online: bool,
    /// Lets a bot play for you.
    #[arg(long)]
    pub bots: bool,
    /// Ends after this time in the arena, and prints a line of JSON with the state's digest and the number of hits.
    #[arg(long, value_name = "N")]
    pub seconds: Option<u32>,
}

impl Options {
    pub fn read() -> Self {
        Self::parse()
    }

    pub fn room(&self) -> Room {
        match &self.link {
            Some(text) => Room::join_by_code(text, self.place()),
            None if self.quick => crate::hud::quick_match(self.place()),
            None => self.new_room(),
        }
    }

    pub fn place(&self) -> Place {
        let place = self.server.as_ref().map_or_else(Place::here, Place::server);
        if self.online { place.and(Place::online()) } else { place }
    }

    pub fn new_room(&self) -> Room {
        let room = self.server.as_ref().map_or_else(Room::open_here, Room::open);
        if self.online { room.online() } else { room }
    }
}

pub fn plugin(app: &mut App) {
    app.add_plugins(crate::report::plugin).add_observer(print_link);
}

/// Keeps this player's key, so that a restart doesn't undo a vote.
pub fn with_profile(room: Room) -> Room {
    room.match_profile(std::env::current_exe().unwrap_or_default().with_file_name("arena-profiles"))
}

pub fn window() -> Window {
    Window { resolution: (1_200, 780).into(), ..default() }
}

/// Returns whether the text is on the clipboard.
pub fn copy(text: &str) -> bool {
    // On Linux, the text is gone when the clipboard is dropped.
    static CLIPBOARD: Mutex<Option<arboard::Clipboard>> = Mutex::new(None);
    let Ok(mut clipboard) = CLIPBOARD.lock() else { return false };
    *clipboard = clipboard.take().or_else(|| arboard::Clipboard::new().ok());
    clipboard.as_mut().is_some_and(|clipboard| clipboard.set_text(text).is_ok())
}

fn print_link(_: On<CaughtUp>, room: Single<&Room>, playtest: Option<Res<Playtest>>) {
    if let Some(invitation) = room.invitation().filter(|_| playtest.is_none()) {
        eprintln!("To join: cargo run --release --example arena '{invitation}'");
    }
}
