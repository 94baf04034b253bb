//! Spawns the heroes of a new round, and those of players whose heroes have been despawned. Only the director does that.

use super::{Heroes, WhileAbsent, cloning::ModelledInRoom};
use crate::{
    raft::NodeId,
    realtime::{Away, Couch, Fallen, FallenPlayers, Mine, Owner, Player, lowest_free},
    replicate::{
        SharedEntities, SharedIn,
        app_state::{moments::Moments, shared_state},
    },
    state::{Change, Portable, SharedId, StateRegistry, Synced},
    sync::{direction::Direction, states},
};
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use std::collections::BTreeSet;

pub(super) fn note_fall(
    removed: On<Remove<Player>>,
    players: Query<(&Player, Option<&Couch>, Has<Away>, Option<(&SharedId, &SharedIn)>), Allow<Disabled>>,
    rooms: Query<&SharedEntities>,
    direction: Res<Direction>,
    mut heroes: ResMut<Heroes>,
) {
    let Ok((player, couch, is_away, shared)) = players.get(removed.entity) else { return };
    // The room forgets an entity before it despawns it.
    let is_known = |(id, room): (&SharedId, &SharedIn)| rooms.get(room.0).is_ok_and(|all| all.get(*id).is_some());
    if !direction.is_directing() || !shared.is_none_or(is_known) {
        return;
    }
    if !is_away {
        heroes.just_fallen.push((*player, couch.copied()));
    } else if let Some((id, _)) = shared {
        heroes.despawned_while_away.insert(player.node, *id);
    }
}

/// Notices that the room has given a returning player the hero that this director had despawned a moment before.
pub(in crate::sync) fn notice_returns(world: &mut World, changes: &[Change]) {
    let away = world.resource::<StateRegistry>().by_name(Away::NAME);
    let Some(heroes) = world.get_resource_mut::<Heroes>().map(Mut::into_inner) else { return };
    for change in changes.iter().filter(|change| matches!(change, Change::Remove { .. }) && change.kind() == away) {
        let returned = heroes.despawned_while_away.extract_if(.., |_, id| *id == change.id());
        heroes.returned_in_vain.extend(returned.map(|(node, _)| node));
    }
}

pub(super) fn review(world: &mut World) {
    let new_model = world.resource_mut::<Heroes>().new_model.take();
    let returned = std::mem::take(&mut world.resource_mut::<Heroes>().returned_in_vain);
    let Some(room) = directed_room(world) else {
        let mut heroes = world.resource_mut::<Heroes>();
        heroes.just_fallen.clear();
        heroes.despawned_while_away.clear();
        return;
    };
    if let Some(spawned_at) = new_model {
        // The heroes of a lasting world are its players' progress, unless the game has asked for lives.
        let is_lasting = world.get::<Moments>(room).is_some_and(|moments| moments.carries_work);
        let keeps_heroes = is_lasting && world.resource::<Heroes>().while_absent == WhileAbsent::Shown;
        if states::has_changed_after(world, spawned_at) && !keeps_heroes {
            despawn_heroes(world, |_| true);
        }
    }
    record_falls(world, room);
    if new_model.is_some() || !returned.is_empty() {
        spawn_missing(world, room, |node| new_model.is_some() || returned.contains(&node));
    }
}

/// Gives a member's players new heroes.
pub(in crate::sync) fn respawn(world: &mut World, node: NodeId) {
    let Some(room) = directed_room(world).filter(|_| world.contains_resource::<Heroes>()) else {
        return tracing::warn!("only the director of a game with `sync_hero` or `one_per_player` can respawn a hero");
    };
    despawn_heroes(world, |other| other == node);
    record_falls(world, room);
    spawn_missing(world, room, |other| other == node);
    super::review(world);
}

fn directed_room(world: &World) -> Option<Entity> {
    world.resource::<Direction>().tenure.as_ref().map(|tenure| tenure.room)
}

fn despawn_heroes(world: &mut World, is_meant: impl Fn(NodeId) -> bool) {
    let mut heroes = world.query_filtered::<(Entity, &Player), (With<ModelledInRoom>, Allow<Disabled>)>();
    let meant = heroes.iter(world).filter(|(_, player)| is_meant(player.node));
    for hero in Vec::from_iter(meant.map(|(hero, _)| hero)) {
        _ = world.try_despawn(hero);
    }
}

fn record_falls(world: &mut World, room: Entity) {
    let just_fallen = std::mem::take(&mut world.resource_mut::<Heroes>().just_fallen);
    if just_fallen.is_empty() {
        return;
    }
    let present = shared_state::present_players(world, room);
    let all = &mut world.resource_mut::<FallenPlayers>().into_inner().0;
    for (player, couch) in just_fallen {
        let fallen = Fallen { node: player.node.0, couch: couch.map(|couch| couch.0), number: player.number as u32 };
        all.retain(|other| (other.node, other.couch) != (fallen.node, fallen.couch));
        all.push(fallen);
    }
    all.retain(|fallen| present.contains(&NodeId(fallen.node)));
}

/// Spawns the entities of present players who have none. They are dressed afterwards.
fn spawn_missing(world: &mut World, room: Entity, is_meant: impl Fn(NodeId) -> bool) {
    let present = shared_state::present_players(world, room);
    let mut players = world.query_filtered::<(&Player, Option<&Couch>), Allow<Disabled>>();
    let mut seated = BTreeSet::from_iter(players.iter(world).map(|(it, couch)| (it.node.0, couch.map(|it| it.0))));
    let mut taken = BTreeSet::from_iter(players.iter(world).map(|(player, _)| player.number));

    let all = &mut world.resource_mut::<FallenPlayers>().into_inner().0;
    let mut wanted = Vec::from_iter(all.extract_if(.., |fallen| is_meant(NodeId(fallen.node))));
    let unrecorded = present.iter().filter(|node| is_meant(**node));
    wanted.extend(unrecorded.map(|node| Fallen { node: node.0, couch: None, number: 0 }));
    let own = world.resource::<Direction>().tenure.as_ref().map(|tenure| tenure.node);
    for Fallen { node, couch, number } in wanted {
        if !present.contains(&NodeId(node)) || !seated.insert((node, couch)) {
            continue;
        }
        let node = NodeId(node);
        let number = Some(number as usize).filter(|number| !taken.contains(number)).unwrap_or(lowest_free(&taken));
        taken.insert(number);
        let mut hero = world.spawn((Player { node, number }, Owner::fixed(node), Synced));
        if let Some(couch) = couch {
            hero.insert(Couch(couch));
        }
        if Some(node) == own {
            hero.insert(Mine);
        }
    }
}
