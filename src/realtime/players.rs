//! An entity for each player.

use super::Owner;
use crate::{
    raft::NodeId,
    replicate::QuorumAppExt,
    state::{Decided, HandlerParam, Joined, Left, Portable, Reject, RoomCommands, Seats, Shared, TypeUse},
};
use bevy_app::App;
use bevy_ecs::{prelude::*, system::SystemParam};
use bevy_reflect::Reflect;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};

/// A shared component that says which player an entity belongs to. `bevy_quorum::game` exports this type as
/// `RoomPlayer`.
///
/// Every [hero](crate::sync::SyncAppExt::sync_hero) has it, and so does every entity from
/// [`spawn_players`](super::RealtimeAppExt::spawn_players).
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[component(immutable, clone_behavior = Ignore)]
#[non_exhaustive]
pub struct Player {
    /// The id of the member that the entity was spawned for.
    pub node: NodeId,
    /// A small number that you can use to choose the player's colour or starting position. It is the lowest number,
    /// from zero, that no other `Player` had when this player joined.
    ///
    /// If the room has [`max_players`](crate::replicate::Room::max_players), the number stays below that limit. When
    /// all numbers are taken, a new player gets the same number as a player who is [`Away`]. If the absent player then
    /// returns, the returning player gets another number.
    pub number: usize,
}

impl Portable for Player {
    const NAME: &'static str = "room:player";
}

/// A shared component that marks the entity of a [`Player`] who has [left](Left) the room or lost the connection. It is
/// removed when the player returns.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[component(clone_behavior = Ignore)]
pub struct Away;

impl Portable for Away {
    const NAME: &'static str = "room:away";
}

/// The players whose heroes the director has despawned. They keep their numbers. Only a game with heroes has this resource.
#[derive(Resource, Reflect, Default, Serialize, Deserialize)]
pub(crate) struct FallenPlayers(pub Vec<Fallen>);

impl Portable for FallenPlayers {
    const NAME: &'static str = "quorum:fallen";
}

#[derive(Reflect, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Fallen {
    pub node: u64,
    pub couch: Option<u8>,
    pub number: u32,
}

#[derive(SystemParam)]
pub(super) struct Lobby<'w> {
    seats: Option<Res<'w, Seats>>,
    fallen: Option<Res<'w, FallenPlayers>>,
}

impl Lobby<'_> {
    pub fn seats(&self) -> Option<usize> {
        self.seats.as_ref()?.0.map(usize::from)
    }

    /// Returns the numbers that are kept for other members' fallen players.
    fn reserved_numbers(&self, node: NodeId) -> impl Iterator<Item = usize> {
        let fallen = self.fallen.iter().flat_map(|fallen| &fallen.0);
        fallen.filter(move |fallen| fallen.node != node.0).map(|fallen| fallen.number as usize)
    }
}

impl HandlerParam for Lobby<'_> {
    fn uses(_: &mut Vec<TypeUse>) {}
}

pub(crate) fn lowest_free(taken: &BTreeSet<usize>) -> usize {
    taken.iter().zip(0..).take_while(|(taken, number)| *taken == number).count()
}

pub(super) fn register<B: Bundle>(app: &mut App, components: fn(&Player) -> B) {
    let joined = move |joined: In<Decided<Joined>>,
                       players: Shared<(&Player, Has<Away>)>,
                       lobby: Lobby,
                       mut room: RoomCommands| {
        let seats = lobby.seats();
        let others = || players.iter().map(|(_, it)| it).filter(|(player, _)| player.node != joined.node);
        let present = others().filter(|(_, is_away)| !is_away).map(|(player, _)| player.number).collect();
        let used = others().map(|(player, _)| player.number).chain(lobby.reserved_numbers(joined.node));
        let unused = lowest_free(&used.collect());
        let number =
            seats.filter(|seats| unused >= *seats).map_or(unused, |seats| lowest_free(&present) % seats.max(1));
        let player = Player { node: joined.node, number };
        if let Some((id, (former, _))) = players.iter().find(|(_, (former, _))| former.node == joined.node) {
            room.remove::<Away>(id);
            if seats.is_some() && present.contains(&former.number) {
                room.insert(id, player);
            }
        } else {
            let id = room.spawn((player, Owner::fixed(player.node)));
            room.insert(id, components(&player));
        }
        Ok(())
    };
    app.insert_resource(super::couch::Equip(Arc::new(move |room, id, player| room.insert(id, components(player)))));
    app.replicate::<Player>().replicate::<Away>().add_command(joined).add_command(left);
}

fn left(
    left: In<Decided<Left>>,
    players: Shared<(&Player, Has<Away>)>,
    lobby: Lobby,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let (mut present, mut twin) = (BTreeSet::new(), None);
    for (id, (player, is_away)) in players.iter() {
        if player.node == left.node {
            room.insert(id, Away);
        } else if !is_away && !present.insert(player.number) {
            twin = Some((id, player.node));
        }
    }
    // The log may have a newcomer before it has lost the player whose seat that one has got.
    let number = lowest_free(&present);
    if let Some((id, node)) = twin.filter(|_| Some(number) < lobby.seats()) {
        room.insert(id, Player { node, number });
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        raft::{LogIndex, LogTime, Serial, Term},
        state::{CommandInfo, Parked, Presence, SharedId, StateRegistry, StateWorld, seal},
        wire::{self, Rules},
    };

    #[test]
    fn a_newcomer_that_is_logged_before_a_leaver_gets_its_number() {
        let mut app = App::new();
        // With `QuorumPlugins`, the unit tests would compile most of the library a second time.
        register(app.replicate::<Owner>().replicate::<Parked>(), |_| ());
        let registry = app.world().resource::<StateRegistry>();
        let (mut state, build) = (StateWorld::new(registry.clone()).unwrap(), seal(registry.build()).unwrap());
        let (term, rules) = (Term(1), Rules { players_max: Some(2), ..Rules::default() }.seal());
        let presence = seal(&Presence { term, nodes: [NodeId(1), NodeId(3)].into() }).unwrap();
        for (number, (author, body)) in (1..).zip([(1, &build), (1, &rules), (2, &build), (3, &build), (1, &presence)])
        {
            let (index, author, serial) = (LogIndex(number), NodeId(author), Serial(number));
            state.carry_out(body, CommandInfo::new(term, index, author, serial, LogTime(0))).unwrap();
        }
        let player =
            |id| wire::decode::<Player>(&state.store().get(SharedId(id), Player::NAME).unwrap().bytes, 64).unwrap();
        assert_eq!([player(1).number, player(3).number], [0, 1]);
    }
}
