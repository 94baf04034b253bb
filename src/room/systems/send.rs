//! Passes writes to the store and messages to the links.

use super::{components::*, seats::Seats};
use crate::{room::branches::Branches, wire::Payload};
use bevy_ecs::prelude::*;

pub fn submit_writes(mut nodes: Query<(&Store, &mut Branches, &mut Effects, &Shutdown)>) {
    for (store, mut branches, mut effects, shutdown) in &mut nodes {
        let mut storage = store.lock();
        branches.submit(&mut **storage);
        for (id, write) in effects.writes.drain(..) {
            if shutdown.failure.is_none() {
                storage.submit(id, write);
            }
        }
    }
}

pub fn send_messages(mut nodes: Query<(&Sessions, &mut Effects, &Seats, &Shutdown)>) {
    for (sessions, mut effects, seats, shutdown) in &mut nodes {
        let mut sessions = sessions.lock();
        effects.unlinked.drain(..).for_each(|node| sessions.refuse_node(node));
        for (to, message) in effects.messages.drain(..) {
            if shutdown.failure.is_none() && !seats.keeps_out(to) {
                // A message to a node without a link is lost, and the core retries.
                let _ = sessions.send(to, Payload::Consensus(message));
            }
        }
    }
}
