//! An entity for each player.

use super::Owner;
use crate::{
    raft::NodeId,
    replicate::QuorumAppExt,
    state::{Decided, Joined, Left, Portable, Reject, RoomCommands, Shared},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The member that an entity [was spawned for](super::RealtimeAppExt::spawn_players). A shared component.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[component(immutable)]
#[non_exhaustive]
pub struct Player {
    /// The member.
    pub node: NodeId,
    /// The lowest number, from zero, that no other `Player` had then. It suits colours and starting places.
    pub number: usize,
}

impl Portable for Player {
    const NAME: &'static str = "room:player";
}

/// Marks a [`Player`] whose member has [left](Left). A shared component.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Away;

impl Portable for Away {
    const NAME: &'static str = "room:away";
}

pub(super) fn register<B: Bundle>(app: &mut App, components: fn(&Player) -> B) {
    let joined =
        move |joined: In<Decided<Joined>>, players: Shared<&Player>, mut room: RoomCommands| -> Result<(), Reject> {
            if let Some((id, _)) = players.iter().find(|(_, player)| player.node == joined.node) {
                room.remove::<Away>(id);
                return Ok(());
            }
            let taken: BTreeSet<_> = players.iter().map(|(_, player)| player.number).collect();
            let number = taken.iter().zip(0..).take_while(|(taken, number)| *taken == number).count();
            let player = Player { node: joined.node, number };
            let id = room.spawn((player, Owner::fixed(player.node)));
            room.insert(id, components(&player));
            Ok(())
        };
    app.replicate::<Player>().replicate::<Away>().add_command(joined).add_command(left);
}

fn left(left: In<Decided<Left>>, players: Shared<&Player>, mut room: RoomCommands) -> Result<(), Reject> {
    players.iter().filter(|(_, player)| player.node == left.node).for_each(|(id, _)| room.insert(id, Away));
    Ok(())
}
