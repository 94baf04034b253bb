//! Checks timers and collects the core's effects.

use super::{
    components::*,
    whispers::{self, Whispers},
};
use crate::{
    raft::{Effect, Input},
    room::LogUpdate,
};
use bevy_ecs::prelude::*;

/// Tells the node, its sessions and its whispers that a deadline has passed. This must run after everything received was handled, or
/// heartbeats that wait behind a slow step would count as silence.
pub fn check_timers(clock: Res<Clock>, mut nodes: Query<(&mut ConsensusNode, &Sessions, &mut Whispers, &Bridge)>) {
    for (mut node, sessions, mut whispers, bridge) in &mut nodes {
        if node.0.deadline() <= clock.now {
            node.0.handle(clock.now, Input::Wake);
        }
        let mut sessions = sessions.lock();
        if sessions.deadline() <= clock.now {
            sessions.tick(clock.now);
        }
        if whispers.deadline() <= clock.now {
            whispers::release(clock.now, &mut whispers, bridge);
        }
    }
}

/// Sorts the core's effects by destination. Messages don't wait for writes here: the core releases a message only when
/// everything that it promises is durable.
pub fn collect_effects(mut nodes: Query<(&mut ConsensusNode, &mut Effects)>) {
    for (mut node, mut effects) in &mut nodes {
        while let Some(effect) = node.0.poll() {
            match effect {
                Effect::Persist { id, write } => effects.writes.push((id, write)),
                Effect::Send { to, message } => effects.messages.push((to, message)),
                Effect::Unlink(node) => effects.unlinked.push(node),
                Effect::Apply(batch) => effects.updates.extend(batch.applied().map(LogUpdate::Command)),
                Effect::Settled { serial, decision } => {
                    effects.updates.push(LogUpdate::Settled { author: node.0.id(), serial, decision })
                }
                Effect::Read { id, outcome } => effects.updates.push(LogUpdate::Read { ticket: id.0, outcome }),
                Effect::Restore(snapshot) => effects.updates.push(LogUpdate::Restore(snapshot)),
                Effect::Snapshot { position } => effects.updates.push(LogUpdate::Snapshot(position)),
            }
        }
    }
}
