//! Fits what the log decides into movements, which streams show a little late.

use crate::{
    raft::{LogTime, NodeId},
    replicate::{
        SharedEntities,
        commands::prediction::{self, PredictedCommands},
        entering::progress::with,
    },
    state::{
        Accepted, Cause, Change, Delta, OwnerCommand, Portable, SharedId, StateRegistry, StreamCommand, Tick, Trigger,
        ValueType,
    },
};
use bevy_ecs::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The longest wait for a movement, in seconds.
const LAG_MAX: f64 = 0.5;
/// How long a spawn is also known by its alias.
const ALIAS_LIFETIME: f64 = 1.0;

/// Marks the replica of a despawned entity that is still shown, because its [stream](crate::realtime::Stream) hasn't
/// finished playing the entity's last movement.
///
/// Such a replica has no [`SharedId`], and is despawned within half a second. It is despawned at once instead if the
/// same command spawns an entity with the same shared components, as a respawn does.
///
/// Entities that the [director's systems](crate::sync) despawn never get this marker, because all the changes of the
/// director's frame are delayed until the movement has been shown.
#[derive(Component, Clone, Copy, Debug, Default)]
#[component(clone_behavior = Ignore)]
pub struct Departing;

/// On the entity of a room with streams. The numbers are the seconds that remain.
#[derive(Component, Default)]
pub(crate) struct Moments {
    /// What has made the changes that are being shown.
    pub(in crate::replicate) cause: Cause,
    /// Whether all builds know [`OwnerCommand`] and the notes of samples.
    pub knows_owner_commands: bool,
    pub carries_work: bool,
    /// The players who are in the room, according to the state that the app shows.
    pub present: BTreeSet<NodeId>,
    /// Whether the room is going to fail, unless another player's build turns out to have been updated too.
    pub has_build_conflict: bool,
    /// The time of the last tick, until the streams have taken it.
    pub ticked: Option<LogTime>,
    departing: BTreeMap<SharedId, (f64, Entity)>,
    triggers: Vec<(f64, Trigger)>,
    aliases: BTreeMap<(NodeId, SharedId), (f64, SharedId)>,
}

impl Moments {
    /// Returns the copy that a member's sample names.
    #[inline(always)]
    pub fn copy(&self, copies: &SharedEntities, sender: Option<NodeId>, id: SharedId) -> Option<Entity> {
        let id = if id.is_provisional() { self.aliases.get(&(sender?, id))?.1 } else { id };
        copies.get(id).or_else(|| Some(self.departing.get(&id)?.1))
    }

    /// Lets time pass.
    pub fn pass(&mut self, delta: f64, commands: &mut Commands) {
        let is_due = |left: &mut f64| std::mem::replace(left, *left - delta) <= 0.0;
        self.aliases.retain(|_, (left, _)| !is_due(left));
        self.triggers.extract_if(.., |(left, _)| is_due(left)).for_each(|(_, trigger)| commands.queue(trigger.fire));
        let departed = self.departing.extract_if(.., |_, (left, _)| is_due(left));
        departed.for_each(|(_, (_, copy))| commands.entity(copy).try_despawn());
    }

    pub fn departing(&self) -> impl Iterator<Item = Entity> {
        self.departing.values().map(|(_, copy)| *copy)
    }
}

/// Calls `show` with what a live command shows at once, and keeps its other despawns and events for their moments.
pub(in crate::replicate) fn show(
    world: &mut World,
    room: Entity,
    accepted: &mut Accepted,
    show: impl FnOnce(&mut World, Vec<Change>),
) {
    let changes = std::mem::take(&mut accepted.changes);
    let Some(copies) = world.get::<SharedEntities>(room).filter(|_| world.get::<Moments>(room).is_some()) else {
        return show(world, changes);
    };
    let (values, despawns) = changes.split_at(changes.partition_point(|it| !matches!(it, Change::Despawn(_))));
    let new = if despawns.is_empty() { Vec::new() } else { prediction::spawns(values) };
    let new: BTreeSet<_> = new.into_iter().map(|(_, kinds)| shape(world, |kind, _| kinds.contains(&kind))).collect();
    // A game may count on having only one of a kind, so a respawn doesn't wait.
    let is_replaced = |id: &SharedId| {
        let copy = copies.get(*id).and_then(|copy| world.get_entity(copy).ok());
        copy.is_some_and(|copy| new.contains(&shape(world, |_, of| copy.contains_type_id(of.type_id))))
    };
    let replaced: BTreeSet<_> = despawns.iter().map(Change::id).filter(is_replaced).collect();
    // The director's frames are shown whole.
    let is_delta = accepted.name == Delta::NAME;
    let lag_of = |id: SharedId| {
        let copy = copies.get(id).filter(|_| !is_delta && !replaced.contains(&id))?;
        Some((lag(world, copy), copy)).filter(|(lag, _)| *lag > 0.0)
    };
    let departing: Vec<_> = despawns.iter().map(Change::id).filter_map(|id| Some((id, lag_of(id)?))).collect();
    let later = accepted.triggers.extract_if(.., |trigger| trigger.at.and_then(lag_of).is_some());
    let later: Vec<_> = later.filter_map(|trigger| Some((lag_of(trigger.at?)?.0, trigger))).collect();
    let is_predicted = world.get_resource::<PredictedCommands>().is_some_and(|all| all.0.contains(accepted.name));
    let owner_command = accepted.value.as_ref().and_then(|value| value.downcast_ref::<OwnerCommand>());
    let is_completion = matches!(owner_command, Some(OwnerCommand::Complete { .. }));
    with(world, room, |moments: &mut Moments| {
        let info = accepted.info;
        moments.cause = match accepted.name {
            _ if is_completion => Cause::Completion,
            StreamCommand::NAME | OwnerCommand::NAME => Cause::Owner,
            Tick::NAME => Cause::Tick(*moments.ticked.insert(info.time)),
            _ => Cause::Handler,
        };
        moments.triggers.extend(later);
        moments.departing.extend(departing.iter().copied());
        for (spawn, change) in changes.iter().filter(|it| is_predicted && matches!(it, Change::Spawn(_))).enumerate() {
            moments.aliases.insert((info.author, SharedId::alias(info.serial, spawn)), (ALIAS_LIFETIME, change.id()));
        }
    });
    show(world, changes);
    with(world, room, |moments: &mut Moments| moments.cause = Cause::Handler);
}

/// Returns an entity's shared types, without those that the room adds and removes by itself.
fn shape(world: &World, has: impl Fn(usize, &ValueType) -> bool) -> Vec<usize> {
    let types = world.resource::<StateRegistry>().types();
    types.filter(|(kind, of)| has(*kind, of) && !of.name.starts_with("room:")).map(|(kind, _)| kind).collect()
}

/// Despawns a copy, or lets it depart.
pub(in crate::replicate) fn despawn(world: &mut World, room: Entity, id: SharedId, copy: Entity) {
    let departs = world.get::<Moments>(room).is_some_and(|moments| moments.departing.contains_key(&id));
    // The app may have despawned the copy itself.
    let Ok(mut copy) = world.get_entity_mut(copy) else { return };
    if !departs {
        copy.despawn();
    } else if !copy.insert(Departing).is_despawned() {
        copy.remove::<SharedId>();
    }
}

/// Returns how long a copy and its ancestors need to show what has happened so far.
fn lag(world: &World, copy: Entity) -> f64 {
    let streams = || world.resource::<StateRegistry>().types().filter_map(|(_, of)| of.stream.as_deref());
    let family = std::iter::successors(world.get_entity(copy).ok(), |it| world.get_entity(it.get::<ChildOf>()?.0).ok());
    family.flat_map(|copy| streams().map(move |stream| stream.lag(copy))).fold(0.0, f64::max).min(LAG_MAX)
}
