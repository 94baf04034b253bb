//! Ways into an arena without its link: a code, the list, and a quick match.

use super::FAINT;
use crate::platform;
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_egui::egui::{Button, RichText, ScrollArea, Ui};
use bevy_quorum::{
    lobby::{Listing, Place},
    prelude::*,
    replicate::{ListedRoom, RoomList},
};

const GAME: &str = "bevy_quorum arena 1";

pub fn quick_match(place: Place) -> Room {
    platform::with_profile(Room::quick_match(Listing::new(GAME, "Open arena"), place))
}

/// Shows this arena's code, and the switch that lists it. Both fail only if the room has closed.
pub fn show_offers(ui: &mut Ui, room: &Room) {
    match room.code(Permission::Editor) {
        Some(code) => _ = ui.label(RichText::new(format!("Code: {code}")).size(17.0)),
        None if ui.button("Show a code").clicked() => _ = room.open_code(Permission::Editor),
        None => {}
    }
    let mut is_listed = room.listing().is_some();
    if let Some(invitation) = room.invitation().filter(|it| it.signaling_servers().next().is_some())
        && ui.checkbox(&mut is_listed, "Open to strangers").changed()
    {
        _ = room.list(is_listed.then(|| Listing::new(GAME, format!("Arena {:.4}", invitation.cluster.to_string()))));
    }
}

/// The page of the lobby that leads to other arenas. It is open while there is a list.
#[derive(SystemParam)]
pub struct Finder<'w, 's> {
    list: Option<Single<'w, 's, (Entity, &'static RoomList)>>,
    rooms: Query<'w, 's, &'static ListedRoom>,
    options: Res<'w, platform::Options>,
    #[cfg(not(target_arch = "wasm32"))]
    code: Local<'s, String>,
    commands: Commands<'w, 's>,
}

impl Finder<'_, '_> {
    pub fn is_open(&self) -> bool {
        self.list.is_some()
    }

    /// Shows the page, or the button that opens it. Returns the room that the player has chosen.
    pub fn show(&mut self, ui: &mut Ui) -> Option<Room> {
        let Some(&(entity, list)) = self.list.as_deref() else {
            if ui.button("Find another arena").clicked() {
                self.commands.spawn(RoomList::new(GAME, self.options.place()));
            }
            return None;
        };
        ui.set_min_width(ui.available_width());
        let mut chosen = ui.horizontal(|ui| self.ask_for_code(ui)).inner;
        let heading = match list.result() {
            None => "Looking for arenas…".into(),
            Some(Err(error)) => error.to_string(),
            Some(Ok(())) if self.rooms.is_empty() => "No arena is open to strangers. A quick match opens one.".into(),
            Some(Ok(())) => "Open to strangers:".into(),
        };
        ui.label(RichText::new(heading).color(FAINT));
        ScrollArea::vertical().max_height(160.0).show(ui, |ui| {
            for room in self.rooms.iter().sort_by_key::<&ListedRoom, _>(|room| room.position) {
                let text = format!("{} of {}: {}", room.players, room.seats, room.listing.name);
                if ui.add_enabled(room.players < room.seats, Button::new(text).truncate()).clicked() {
                    chosen = Some(platform::with_profile(room.join()));
                }
            }
        });
        ui.horizontal(|ui| {
            if ui.button("Quick match").clicked() {
                chosen = Some(quick_match(self.options.place()));
            }
            if ui.button("Back").clicked() || chosen.is_some() {
                self.commands.entity(entity).despawn();
            }
        });
        chosen
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn ask_for_code(&mut self, ui: &mut Ui) -> Option<Room> {
        use bevy_egui::egui::{Key, TextEdit};

        let field = ui.add(TextEdit::singleline(&mut *self.code).hint_text("Code").desired_width(140.0).margin(7.0));
        let is_entered = field.lost_focus() && ui.input(|input| input.key_pressed(Key::Enter));
        (ui.button("Join").clicked() || is_entered).then(|| Room::join_by_code(&*self.code, self.options.place()))
    }

    /// Only a field of the page itself opens a phone's keyboard.
    #[cfg(target_arch = "wasm32")]
    fn ask_for_code(&self, ui: &mut Ui) -> Option<Room> {
        if ui.button("Join with a code…").clicked() {
            bevy_quorum::page::ask_for_link();
        }
        None
    }
}
