//! Hides a hero while its player can't steer it: before that player's app is ready, and after it has left.
//!
//! The hero is only disabled, so a player who returns after a dropout has lost nothing.

use super::{
    cloning::{Modelled, ModelledInRoom},
    model::Models,
};
use crate::{
    realtime::{Away, Director, Owner, Player, Streams, announce},
    replicate::{QuorumAppExt, Room, SharedIn},
    state::{Decided, Joined, Portable, Reject, RoomCommands, Shared, Stamp},
    sync::{SyncAppExt, SyncSystems, checks, direction::Direction, messages::inbox::Inbox, rules::GameSystems},
};
use bevy_app::prelude::*;
use bevy_ecs::{change_detection::Tick, entity_disabling::Disabled, prelude::*};
use bevy_reflect::Reflect;
use serde::{Deserialize, Serialize};

/// After this many seconds without a model, the log says why the player has no hero.
const MODEL_PATIENCE: f64 = 8.0;

/// Marks a player who has joined, until its app is ready. A shared component.
#[derive(Component, Serialize, Deserialize)]
#[component(clone_behavior = Ignore)]
pub(super) struct Arriving;

impl Portable for Arriving {
    const NAME: &'static str = "room:arriving";
}

/// Marks a hero that a director has let appear. So its rules see the hero as added, and no other director's do.
#[derive(Component, Reflect)]
pub(super) struct SyncedWelcome;

/// Says that the author's app can steer its hero.
#[derive(Serialize, Deserialize)]
struct Ready;

impl Portable for Ready {
    const NAME: &'static str = "quorum:ready";
}

/// Marks the entities that this module has disabled.
#[derive(Component)]
#[component(clone_behavior = Ignore)]
pub(super) struct Hidden {
    /// Systems haven't seen what has happened to the entity after this.
    since: Tick,
}

/// Whether the room has yet to learn that this app is ready, and the times in seconds that concern that.
#[derive(Resource, Default)]
struct Arrival {
    since: Option<f64>,
    next_announcement: f64,
}

pub(super) fn register(app: &mut App) {
    app.sync::<SyncedWelcome>()
        .replicate::<Arriving>()
        .add_command(joined)
        .add_command(ready)
        .init_resource::<Arrival>();
    app.add_systems(Last, announce_readiness.before(SyncSystems::End));
}

fn joined(joined: In<Decided<Joined>>, players: Shared<&Player>, mut room: RoomCommands) -> Result<(), Reject> {
    let own = players.iter().filter(|(_, player)| player.node == joined.node);
    own.for_each(|(id, _)| room.insert(id, Arriving));
    Ok(())
}

fn ready(
    ready: In<Decided<Ready>>,
    players: Shared<&Player, With<Arriving>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let own = players.iter().filter(|(_, player)| player.node == ready.author);
    own.for_each(|(id, _)| room.remove::<Arriving>(id));
    Ok(())
}

/// Returns whether this player's messages have to wait, because the rules wouldn't find its hero.
pub(in crate::sync) fn is_arriving(world: &World) -> bool {
    world.get_resource::<Arrival>().is_some_and(|arrival| arrival.since.is_some())
}

fn announce_readiness(
    arriving: Query<(&Player, &SharedIn), (With<Arriving>, Allow<Disabled>)>,
    heroes: Query<(), (With<ModelledInRoom>, Allow<Disabled>)>,
    models: Models,
    rooms: Query<(&Room, &Streams)>,
    mut arrival: ResMut<Arrival>,
    mut commands: Commands,
) {
    let own = arriving.iter().find_map(|(player, shared_in)| {
        rooms.get(shared_in.0).ok().filter(|(room, _)| room.status().node == Some(player.node))
    });
    let Some((room, streams)) = own else { return *arrival = Arrival::default() };
    let (now, _) = streams.time();
    let since = *arrival.since.get_or_insert(now);
    // In a lobby, nobody has a hero yet.
    let lacks_model = models.is_empty() && !heroes.is_empty();
    if lacks_model && now > since + MODEL_PATIENCE {
        commands.queue(checks::report_missing_model);
    }
    if !lacks_model && streams.own().is_some() && now >= arrival.next_announcement {
        arrival.next_announcement = now + announce::LIFETIME.as_secs_f64();
        announce::one(room, announce::LIFETIME, &Ready);
    }
}

pub(super) fn hide_absent(
    heroes: Query<
        (Entity, &Player, Has<Away>, Has<Arriving>, Has<SyncedWelcome>),
        (Or<(With<Modelled>, With<ModelledInRoom>)>, Allow<Disabled>),
    >,
    children: Query<&Children, Allow<Disabled>>,
    enabled: Query<(), Without<Disabled>>,
    hidden: Query<Entity, (With<Hidden>, Allow<Disabled>)>,
    directors: Query<&Owner, With<Director>>,
    systems: Res<GameSystems>,
    direction: Res<Direction>,
    inbox: Res<Inbox>,
    stamp: Res<Stamp>,
    mut commands: Commands,
) {
    let mut families = Vec::new();
    for (hero, player, is_away, is_arriving, is_welcome) in &heroes {
        // The rules never begin without a hero, because they might take that for a defeat.
        let directs = directors.iter().any(|owner| owner.node() == player.node);
        // After a merge, messages may arrive without their player. The rules would drop them if they found no hero.
        let is_there = (!is_away && (directs || !is_arriving)) || inbox.is_reading(player.node);
        let may_welcome = direction.is_directing() || (directs && *stamp == Stamp::default());
        if is_there && !is_welcome && may_welcome {
            commands.entity(hero).try_insert(SyncedWelcome);
        } else if !is_there || !is_welcome {
            families.extend(std::iter::once(hero).chain(children.iter_descendants(hero)));
        }
    }
    for entity in families.iter().filter(|entity| enabled.contains(**entity)) {
        commands.entity(*entity).try_insert((Hidden { since: systems.frame_began }, Disabled));
    }
    for entity in hidden.iter().filter(|entity| !families.contains(entity)) {
        commands.entity(entity).queue_silenced(reveal);
    }
}

/// Enables an entity. `Added` and `Changed` then match what systems couldn't see.
fn reveal(mut entity: EntityWorldMut) {
    let Some(Hidden { since }) = entity.take() else { return };
    let now = entity.world().read_change_tick();
    for component in entity.archetype().components().to_vec() {
        match entity.get_mut_by_id(component) {
            Ok(mut value) if value.added().is_newer_than(since, now) => value.set_added(),
            Ok(mut value) if value.last_changed().is_newer_than(since, now) => value.set_changed(),
            _ => {}
        }
    }
    super::place(&mut entity);
    entity.remove::<Disabled>();
}
