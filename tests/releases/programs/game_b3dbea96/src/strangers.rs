//! Quick matches, in which the players can vote somebody out.

use bevy::prelude::*;
use bevy_egui::egui;
use bevy_quorum::{
    lobby::{Listing, Place},
    prelude::*,
    replicate::RoomList,
};
use bevy_quorum_devtools::Tester;

const GAME: &str = concat!(env!("CARGO_PKG_NAME"), " ", env!("CARGO_PKG_VERSION"));

/// Exists once a list of rooms has answered. A page on a static site has no such list.
#[derive(Resource)]
pub struct CanMatch;

pub fn plugin(app: &mut App) {
    // Testers stay in the playtest's room.
    app.add_systems(Startup, ask_list.run_if(not(resource_exists::<Tester>))).add_systems(Update, hear_list);
}

/// Finds players on this network, or at the host that serves the page. Use `Place::server` for a host of your own.
fn place() -> Place {
    Place::here()
}

fn ask_list(mut commands: Commands) {
    commands.spawn(RoomList::new(GAME, place()));
}

fn hear_list(list: Single<(Entity, &RoomList)>, mut commands: Commands) {
    let (entity, list) = *list;
    if list.result().is_some_and(Result::is_ok) {
        commands.insert_resource(CanMatch);
        commands.entity(entity).despawn();
    }
}

pub fn quick_match() -> Room {
    // The profile keeps the player's key, so a restart doesn't undo a vote.
    Room::quick_match(Listing::new(GAME, "Quick match"), place()).match_profile("profile")
}

pub fn show_vote(ui: &mut egui::Ui, room: &Room, target: NodeId) {
    let Some(me) = room.status().node.filter(|me| room.is_public() && *me != target) else { return };
    let vote = room.vote_against(target);
    let has_voted = vote.as_ref().is_some_and(|vote| vote.voters.contains(&me));
    let text = vote.map_or("Vote out".into(), |vote| format!("Vote out: {} of {}", vote.voters.len(), vote.needed));
    if ui.add(egui::Button::new(text).small().selected(has_voted)).clicked() {
        if has_voted { room.withdraw_vote(target) } else { _ = room.vote_out(target) }
    }
}
