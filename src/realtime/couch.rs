//! Further players who share one member's app.

use super::{
    Away, Owner, Player,
    players::{Lobby, lowest_free},
};
use crate::{
    raft::NodeId,
    replicate::{Proposal, QuorumAppExt, Room, SharedIn},
    room::{ProposeError, Request},
    state::{COUCH, Decided, Portable, Reject, RoomCommands, Shared, SharedId},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};

/// A shared component that tells apart several people who [play at one app](super::RealtimeAppExt::allow_couch).
///
/// The entity of the app's first [`Player`] has no `Couch`. The second player's entity has `Couch(1)`, the third
/// player's has `Couch(2)`, and so on.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[component(immutable, clone_behavior = Ignore)]
pub struct Couch(pub u8);

impl Portable for Couch {
    const NAME: &'static str = "room:couch";
}

impl Couch {
    /// The maximum number of players at one app.
    pub const PLAYERS_MAX: u8 = 8;
}

/// Gives a new player the game's components.
#[derive(Resource, Clone)]
pub(super) struct Equip(pub Arc<dyn Fn(&mut RoomCommands, SharedId, &Player) + Send + Sync>);

#[derive(Serialize, Deserialize)]
struct SetPlayers(u8);

impl Portable for SetPlayers {
    const NAME: &'static str = COUCH;
}

/// # Several players at one app
impl Room {
    /// Sets how many people play at this app, from 1 to 8. The game has to call
    /// [`allow_couch`](super::RealtimeAppExt::allow_couch) first.
    ///
    /// Each person after the first gets an entity with a [`Player`] and a [`Couch`], and counts towards
    /// [`max_players`](Self::max_players). The room rejects the proposal if it has too few free seats.
    ///
    /// When you lower the count, or when this app leaves the room, the additional players' entities get the marker
    /// [`Away`]. They return when you call this method again with a count that includes them.
    ///
    /// # Errors
    /// Returns an error if the room isn't ready yet or is closed.
    pub fn set_couch_players(&self, count: u8) -> Result<Proposal, ProposeError> {
        self.propose(&SetPlayers(count))
    }
}

type Players<'w, 's> = Shared<'w, 's, (&'static Player, Option<&'static Couch>, Has<Away>)>;

pub(super) fn register(app: &mut App) {
    let equip = app.world().get_resource::<Equip>().expect("call `spawn_players` or `one_per_player` first").clone();
    let handle = move |command: In<Decided<SetPlayers>>, players: Players, lobby: Lobby, mut room: RoomCommands| {
        // Another group had seats of its own.
        let seats = lobby.seats().filter(|_| !command.is_carried());
        seat(command.author, command.value.0, seats.unwrap_or(usize::MAX), &players, &equip, &mut room)
    };
    app.replicate::<Couch>().add_command(handle).add_systems(Last, report_seats);
}

fn seat(
    node: NodeId,
    count: u8,
    seats: usize,
    players: &Players,
    equip: &Equip,
    room: &mut RoomCommands,
) -> Result<(), Reject> {
    if !(1..=Couch::PLAYERS_MAX).contains(&count) {
        return Err(Reject::because(format!("an app can have 1 to {} players", Couch::PLAYERS_MAX)));
    }
    let mut used: BTreeSet<_> = players.iter().map(|(_, (player, ..))| player.number).collect();
    let present = players.iter().filter(|(_, (.., is_away))| !is_away);
    let mut present: BTreeSet<_> = present.map(|(_, (player, ..))| player.number).collect();
    for place in (1..Couch::PLAYERS_MAX).map(Couch) {
        let former = players.iter().find(|(_, (player, couch, _))| player.node == node && *couch == Some(&place));
        match former {
            Some((id, (.., false))) if place.0 >= count => room.insert(id, Away),
            Some((_, (.., false))) => {}
            _ if place.0 >= count => {}
            _ => {
                let wanted = former.map_or_else(|| lowest_free(&used), |(_, (player, ..))| player.number);
                let mut numbers = [wanted, lowest_free(&present)].into_iter();
                let number = numbers.find(|number| *number < seats && !present.contains(number));
                let player = Player { node, number: number.ok_or(Reject::because("the room has no free seat"))? };
                used.insert(player.number);
                present.insert(player.number);
                if let Some((id, _)) = former {
                    room.remove::<Away>(id);
                    room.insert(id, player);
                } else {
                    let id = room.spawn((player, place, Owner::fixed(node)));
                    equip.0(room, id, &player);
                }
            }
        }
    }
    Ok(())
}

/// The number of seats that consensus keeps for such players, on the room's entity.
#[derive(Component, PartialEq)]
struct Reported {
    seats: usize,
    /// Another room on the same entity knows nothing of them.
    run: u16,
}

/// The leader admits members, but knows nothing of the game's state.
fn report_seats(
    rooms: Query<(Entity, &Room, Option<&Reported>)>,
    seated: Query<&SharedIn, (With<Couch>, Without<Away>, Allow<Disabled>)>,
    mut commands: Commands,
) {
    for (entity, room, reported) in &rooms {
        let seats = seated.iter().filter(|shared_in| shared_in.0 == entity).count();
        let report = Reported { seats, run: room.run() };
        if reported != Some(&report) && room.request(Request::CouchSeats(seats)) {
            commands.entity(entity).try_insert(report);
        }
    }
}
