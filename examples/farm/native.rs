//! The farm as a program: its folder, its link and its file.

use bevy::prelude::*;
use bevy_quorum::{prelude::*, replicate::RoomSave};
use std::path::PathBuf;

pub const INVITING: &str = "Send friends the link in your terminal.";

pub fn plugin(app: &mut App) {
    app.add_observer(|_: On<CaughtUp>, room: Single<&Room>| {
        room.invitation().into_iter().for_each(|link| println!("Invite friends with {link}"));
    });
}

fn folder() -> PathBuf {
    std::env::args_os().nth(1).unwrap_or("farm".into()).into()
}

pub fn stored_room() -> Room {
    match std::env::args().nth(2) {
        Some(host) if host.starts_with("ws") => Room::open(host).or_resume(folder()),
        Some(link) => Room::join(link).store(folder()),
        None => Room::open_here().or_resume(folder()),
    }
}

pub fn write(save: &RoomSave) -> Result<(), String> {
    save.write(folder().join("farm.save")).map_err(|error| error.to_string())
}

pub fn read() -> Result<RoomSave, String> {
    RoomSave::read(folder().join("farm.save")).map_err(|error| error.to_string())
}
