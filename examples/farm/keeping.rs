//! Tells the player what has become of their work, and offers copies and a save.

use crate::{News, platform};
use bevy::prelude::*;
use bevy_egui::egui::Ui;
use bevy_quorum::{
    prelude::*,
    replicate::{Carried, CopyKept, SaveLoaded, Saved},
};

pub fn plugin(app: &mut App) {
    app.add_observer(announce_work).add_observer(announce_copy).add_observer(announce_load).add_observer(write_save);
}

fn announce_work(_: On<Carried>, mut news: ResMut<News>) {
    news.0 = "Work from another evening has arrived.".into();
}

fn announce_copy(_: On<CopyKept>, mut news: ResMut<News>) {
    news.0 = "The farm as you had it is kept as a copy.".into();
}

fn announce_load(loaded: On<SaveLoaded>, mut news: ResMut<News>) {
    if !loaded.replayed {
        news.0 = "The owner has loaded another farm.".into();
    }
}

fn write_save(saved: On<Saved>, mut news: ResMut<News>) {
    news.0 = platform::write(&saved.save).map_or_else(|error| format!("Sorry, {error}."), |()| "Saved.".into());
}

pub fn show_buttons(ui: &mut Ui, room: &Room, news: &mut News) {
    let mut result = Ok(());
    ui.horizontal(|ui| {
        if ui.button("Save").clicked() {
            result = room.save().map_err(|error| error.to_string());
        }
        if ui.button("Load").clicked() {
            result = platform::read().and_then(|save| room.load(&save).map(drop).map_err(|error| error.to_string()));
        }
    });
    for copy in room.copies() {
        ui.horizontal_wrapped(|ui| {
            ui.label(format!("A copy. Tasks that only it has: {}", copy.missing()));
            if ui.button("Make it the farm").clicked() {
                result = room.restore_copy(copy).map(drop).map_err(|error| error.to_string());
            }
            if ui.button("Save it").clicked() {
                result = room.save_copy(copy).map_err(|error| error.to_string());
            }
            if ui.button("Delete it").clicked() {
                room.delete_copy(copy);
            }
        });
    }
    if let Err(error) = result {
        news.0 = format!("Sorry, {error}.");
    }
}
