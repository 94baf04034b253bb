//! The owner of a shared entity, which may move it. The log decides who that is.

use super::{Change, Portable, SharedId, StateWorld, Value, predicting::Predicting};
use crate::{
    raft::{LogIndex, NodeId},
    wire,
};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};
use std::{any::TypeId, collections::BTreeMap};

/// The member whose app writes an entity's [streamed](crate::realtime::Stream) components. A shared component.
///
/// A handler hands an entity over by inserting another `Owner`, so who may take what is an ordinary rule of the game.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, realtime::Owner};
/// # use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Grab { ball: SharedId, since: LogIndex }
///
/// /// If two players grab the ball at once, the first in the log gets it.
/// fn grab(grab: In<Decided<Grab>>, owners: Shared<&Owner>, mut room: RoomCommands) -> Result<(), Reject> {
///     (owners.get(grab.ball)?.since() == grab.since).then_some(()).or_reject("somebody was faster")?;
///     room.insert(grab.ball, Owner::adoptable(grab.author));
///     Ok(())
/// }
/// ```
#[derive(Component, Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[component(immutable)]
pub struct Owner {
    node: NodeId,
    is_adoptable: bool,
    /// The last entry that has set the owner, and the last that has set another member.
    taken: LogIndex,
    handed_over: LogIndex,
    /// The last entry in which a handler has written a streamed component, by its type's key.
    overruled: BTreeMap<u32, LogIndex>,
    /// Never set in the room's own state.
    is_predicted: bool,
}

impl Portable for Owner {
    const NAME: &'static str = "room:owner";
}

/// Marks the copies whose streamed components this app writes. It appears once the app has
/// [caught up](crate::replicate::CaughtUp), and never for a viewer.
#[derive(Component, Clone, Copy, Debug, Default)]
pub struct Mine;

impl Owner {
    /// The entity stays where it is while this member is silent. This suits a player's own character.
    pub fn fixed(node: NodeId) -> Self {
        Self {
            node,
            is_adoptable: false,
            taken: LogIndex(0),
            handed_over: LogIndex(0),
            overruled: BTreeMap::new(),
            is_predicted: false,
        }
    }

    /// Another member takes the entity over once this one is [silent](crate::realtime::Stale). This suits balls and
    /// monsters.
    pub fn adoptable(node: NodeId) -> Self {
        Self { is_adoptable: true, ..Self::fixed(node) }
    }

    /// Returns the member.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Returns whether others take the entity over once its owner is silent.
    pub fn is_adoptable(&self) -> bool {
        self.is_adoptable
    }

    /// Returns the last entry that has set the owner, or in which a handler has written a streamed component.
    ///
    /// Put it into a command to notice that the entity has changed hands or was moved in the meantime.
    pub fn since(&self) -> LogIndex {
        self.overruled.values().copied().fold(self.taken, LogIndex::max)
    }

    pub(crate) fn overruled(&self, key: u32) -> LogIndex {
        self.overruled.get(&key).copied().unwrap_or_default()
    }

    /// Returns how much of the log the owner must have applied for its samples to count.
    pub(crate) fn valid_from(&self, key: u32) -> LogIndex {
        self.taken.max(self.overruled(key))
    }

    pub(crate) fn handed_over(&self) -> LogIndex {
        self.handed_over
    }

    pub(crate) fn is_predicted(&self) -> bool {
        self.is_predicted
    }
}

/// What a handler has done to one entity.
#[derive(Default)]
struct Written {
    /// `Some(None)` if the entity ends up without an owner.
    owner: Option<Option<Owner>>,
    streams: Vec<u32>,
}

impl StateWorld {
    pub(super) fn owner(&self, id: SharedId) -> Option<&Owner> {
        self.world.get(*self.entities.get(&id)?)
    }

    /// Records in each `Owner` when it was set and overruled. Call this before making a handler's changes.
    pub(super) fn stamp_owners(&self, changes: &mut Vec<Change>, index: LogIndex) {
        let Some(kind) = self.registry.by_type(TypeId::of::<Owner>()) else { return };
        let is_predicted = self.world.contains_resource::<Predicting>();
        let mut all = BTreeMap::<SharedId, Written>::new();
        changes.retain(|change| {
            let owner = match change {
                Change::Set { kind: set, value, .. } if *set == kind => wire::decode(&value.bytes, usize::MAX).ok(),
                Change::Remove { kind: removed, .. } if *removed == kind => None,
                Change::Despawn(_) => None,
                // Predictions don't move entities.
                Change::Set { id, kind, .. } if !is_predicted && self.store.contains(*id) => {
                    let of = Some(self.registry.get(*kind)).filter(|of| of.stream.is_some());
                    of.into_iter().for_each(|of| all.entry(*id).or_default().streams.push(of.key()));
                    return true;
                }
                _ => return true,
            };
            let is_replaced_below = owner.is_some();
            all.entry(change.id()).or_default().owner = Some(owner);
            !is_replaced_below
        });
        for (id, Written { owner, streams }) in all {
            let former = self.owner(id);
            let overruled = former.map(|former| former.overruled.clone()).unwrap_or_default();
            let new = |owner: Option<Owner>| {
                let owner = owner?;
                let handed_over = former.filter(|former| former.node == owner.node).map_or(index, Owner::handed_over);
                Some(Owner { taken: index, handed_over, overruled, is_predicted, ..owner })
            };
            let Some(mut owner) = owner.map_or_else(|| former.cloned(), new) else { continue };
            owner.overruled.extend(streams.into_iter().map(|key| (key, index)));
            changes.push(Change::Set { id, kind, value: owner.encode() });
        }
    }
}

impl Owner {
    pub(super) fn encode(&self) -> Value {
        Value { version: Self::VERSION, bytes: wire::encode(self).expect("an owner contains only numbers").into() }
    }
}
