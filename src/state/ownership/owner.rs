//! The owner of a shared entity, which may move it. The log decides who that is.

use crate::{
    raft::{LogIndex, NodeId},
    state::{Change, Parked, Portable, SharedChildOf, SharedId, StateWorld, Value, prediction::predicting::Predicting},
    wire,
};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};
use std::{any::TypeId, collections::BTreeMap};

/// A shared component that names the member whose app writes the entity's [streamed](crate::realtime::Stream)
/// components. In that member's app, the entity has the marker [`Mine`].
///
/// To hand an entity to another player, insert a new `Owner` in a handler. So your handlers decide who may take what.
/// [`Ownership`](crate::realtime::Ownership) lets players take entities without a handler of yours.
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
#[component(immutable, clone_behavior = Ignore)]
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

/// Marks the shared entities whose [`Owner`] is this app's player. This app writes their
/// [streamed](crate::realtime::Stream) components, so query `With<Mine>` in the systems that steer them.
///
/// The marker appears once the app has [caught up](crate::replicate::CaughtUp) with the room. It never appears in the
/// app of a viewer, who may only watch.
#[derive(Component, Clone, Copy, Debug, Default)]
#[component(clone_behavior = Ignore)]
pub struct Mine;

impl Owner {
    /// Makes the member `node` the owner, and keeps it the owner even while that member is absent or
    /// [silent](crate::realtime::Stale). The entity then stays where it is. This suits a player's own character.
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

    /// Makes the member `node` the owner, until that member leaves or goes [silent](crate::realtime::Stale). Another
    /// member then *adopts* the entity, and becomes its owner. This suits balls and monsters.
    pub fn adoptable(node: NodeId) -> Self {
        Self { is_adoptable: true, ..Self::fixed(node) }
    }

    /// Returns the id of the member who owns the entity.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Returns whether another member becomes the owner when this owner leaves or goes
    /// [silent](crate::realtime::Stale).
    pub fn is_adoptable(&self) -> bool {
        self.is_adoptable
    }

    /// Returns the position in the log at which the owner was last set, or at which a handler last wrote one of the
    /// entity's streamed components, whichever is later.
    ///
    /// Put this value into a command, and compare it with the current value in the handler. If they differ, the entity
    /// has changed hands or a handler has moved it since the command was proposed.
    pub fn since(&self) -> LogIndex {
        self.overruled.values().copied().fold(self.taken, LogIndex::max)
    }

    /// Returns the same owner, as if the entry at `index` had set it for the first time.
    pub(crate) fn since_only(&self, index: LogIndex) -> Self {
        Self { is_adoptable: self.is_adoptable, taken: index, handed_over: index, ..Self::fixed(self.node) }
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

    /// Returns the same owner, for an entity that has it before the room has decided that.
    pub(crate) fn predicted(self) -> Self {
        Self { is_predicted: true, ..self }
    }

    /// Returns whether a game has just made it, so that neither the room nor a prediction has seen it.
    pub(crate) fn is_new(&self) -> bool {
        self.taken == LogIndex(0) && !self.is_predicted
    }

    pub(crate) fn is_predicted(&self) -> bool {
        self.is_predicted
    }
}

/// A shared component that marks an entity that its owner [holds](crate::realtime::Ownership::hold), so that no other
/// player can take it. The marker is removed when the entity is released or gets another owner.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[component(clone_behavior = Ignore)]
pub struct Held;

impl Portable for Held {
    const NAME: &'static str = "room:held";
}

/// What a handler has done to one entity.
#[derive(Default)]
struct Written {
    /// `Some(None)` if the entity ends up without an owner.
    owner: Option<Option<Owner>>,
    streams: Vec<u32>,
    has_new_parent: bool,
    is_held: bool,
    is_despawned: bool,
}

impl StateWorld {
    pub(in crate::state) fn component<T: Component>(&self, id: SharedId) -> Option<&T> {
        self.world.get(*self.entities.get(&id)?)
    }

    pub(in crate::state) fn owner(&self, id: SharedId) -> Option<&Owner> {
        self.component(id)
    }

    /// Returns the change that sets or removes one of the room's own components.
    pub(in crate::state) fn change<T: Portable>(&self, id: SharedId, value: Option<&T>) -> Option<Change> {
        let bytes = value.map(|value| wire::encode(value).expect("it contains only numbers").into());
        Some(Change::to(id, self.registry.by_name(T::NAME)?, bytes.map(|bytes| Value { version: T::VERSION, bytes })))
    }

    /// Records in each `Owner` when it was set and overruled. Call this before making a handler's changes.
    pub(in crate::state) fn stamp_owners(&self, changes: &mut Vec<Change>, index: LogIndex) {
        let Some(kind) = self.registry.by_type(TypeId::of::<Owner>()) else { return };
        for (id, written) in self.take_owners(changes, kind).into_iter().filter(|(_, it)| !it.is_despawned) {
            let (former, owner) = (self.owner(id), self.stamped(id, &written, index));
            if !written.is_held
                && self.component::<Held>(id).is_some()
                && former.map(Owner::node) != owner.as_ref().map(Owner::node)
            {
                changes.extend(self.change::<Held>(id, None));
            }
            let mut parked = self.component::<Parked>(id).filter(|_| owner.is_none()).cloned().unwrap_or_default();
            if former.is_some() && owner.is_none() && self.store.knows_owner_commands() {
                let streamed =
                    self.registry.types().filter(|(_, of)| of.stream.is_some() && self.store.has_any(id, of.name));
                parked.0.extend(streamed.map(|(_, of)| of.key()));
            }
            parked.0.retain(|key| !written.streams.contains(key));
            changes.extend(self.park(id, &parked));
            if owner.is_some() && (written.owner.is_some() || self.overrules(&written)) {
                changes.extend(self.change(id, owner.as_ref()));
            }
        }
    }

    /// Removes the new owners from a handler's changes, and returns what concerns streams. `owner` is the type's number.
    fn take_owners(&self, changes: &mut Vec<Change>, owner: usize) -> BTreeMap<SharedId, Written> {
        let [child_of, held] = [SharedChildOf::NAME, Held::NAME].map(|name| self.registry.by_name(name));
        let mut all = BTreeMap::<SharedId, Written>::new();
        changes.retain(|change| {
            let id = change.id();
            match change {
                Change::Set { kind, value, .. } if *kind == owner => {
                    let owner = wire::decode(&value.bytes, usize::MAX).ok();
                    return all.entry(id).or_default().owner.insert(owner).is_none();
                }
                Change::Remove { kind, .. } if *kind == owner => all.entry(id).or_default().owner = Some(None),
                Change::Despawn(_) => all.entry(id).or_default().is_despawned = true,
                Change::Set { kind, .. } if Some(*kind) == held => all.entry(id).or_default().is_held = true,
                Change::Set { kind, .. } | Change::Remove { kind, .. } if Some(*kind) == child_of => {
                    all.entry(id).or_default().has_new_parent = true;
                }
                Change::Set { kind, .. } if self.registry.get(*kind).stream.is_some() && self.store.contains(id) => {
                    all.entry(id).or_default().streams.push(self.registry.get(*kind).key());
                }
                _ => {}
            }
            true
        });
        all
    }

    /// A prediction moves only an entity that it gives another parent or owner.
    fn overrules(&self, written: &Written) -> bool {
        let may_move =
            written.has_new_parent || written.owner.is_some() || !self.world.contains_resource::<Predicting>();
        may_move && !written.streams.is_empty()
    }

    /// Returns the owner that an entity has after a handler.
    fn stamped(&self, id: SharedId, written: &Written, index: LogIndex) -> Option<Owner> {
        let former = self.owner(id);
        let mut owner = match written.owner.clone() {
            None => former?.clone(),
            Some(owner) => {
                let (owner, overruled) = (owner?, former.map(|former| former.overruled.clone()).unwrap_or_default());
                let handed_over = former.filter(|former| former.node == owner.node).map_or(index, Owner::handed_over);
                Owner { taken: index, handed_over, overruled, ..owner }
            }
        };
        owner.overruled.extend(written.streams.iter().map(|key| (*key, index)));
        Some(Owner { is_predicted: self.world.contains_resource::<Predicting>(), ..owner })
    }
}
