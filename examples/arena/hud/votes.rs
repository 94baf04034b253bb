//! In an arena with strangers, lets the players vote somebody out.

use super::color32;
use crate::game::Fighter;
use bevy::prelude::*;
use bevy_egui::egui::{Button, RichText, Ui};
use bevy_quorum::{prelude::*, realtime::*};

pub type Players<'w, 's> = Query<'w, 's, (&'static Player, &'static Fighter), Without<Away>>;

/// Shows a button for each of the other players. During a fight, `only_open` leaves out those without a vote.
pub fn show(ui: &mut Ui, room: &Room, players: &Players, only_open: bool) {
    let may_vote = room.is_public() && room.status().permission.is_some_and(Permission::may_edit);
    let Some(me) = room.status().node.filter(|_| may_vote) else { return };
    for (player, fighter) in players.iter().sort_by_key::<&Player, _>(|player| player.number) {
        let vote = room.vote_against(player.node);
        if player.node == me || only_open && vote.is_none() {
            continue;
        }
        let has_voted = vote.as_ref().is_some_and(|vote| vote.voters.contains(&me));
        let count = vote.map(|vote| format!(": {} of {}", vote.voters.len(), vote.needed)).unwrap_or_default();
        let text = RichText::new(format!("Vote out {}{count}", fighter.name())).color(color32(fighter));
        if ui.add(Button::new(text).selected(has_voted)).clicked() {
            if has_voted { room.withdraw_vote(player.node) } else { _ = room.vote_out(player.node) }
        }
    }
}
