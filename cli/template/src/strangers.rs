//! Quick matches, in which the players can vote somebody out.

use bevy_egui::egui;
use bevy_quorum::{
    lobby::{Listing, Place},
    prelude::*,
};

/// Finds players on this network, or at the host that serves the page. Use `Place::server` for a host of your own.
pub fn quick_match() -> Room {
    let game = concat!(env!("CARGO_PKG_NAME"), " ", env!("CARGO_PKG_VERSION"));
    // The profile keeps the player's key, so a restart doesn't undo a vote. Each window needs a folder of its own.
    Room::quick_match(Listing::new(game, "Quick match"), Place::here()).profile("profile")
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
