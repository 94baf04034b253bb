//! Taking, holding, releasing and giving back, as one predicted command.

use super::{Directing, Held, Mine, Owner, ProvisionalId, RealtimeAppExt, Streams, director};
use crate::{
    raft::LogIndex,
    replicate::{QuorumAppExt, Room, SharedIn},
    state::{Decided, Portable, Reject, RoomCommands, Shared, SharedId},
};
use bevy_app::prelude::*;
use bevy_ecs::{prelude::*, system::SystemParam};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A take that needs longer than this to reach the log is taken back.
const LIFETIME: Duration = Duration::from_secs(1);
/// The number of entities in one command.
const AT_ONCE: usize = 128;

/// A shared component that marks an entity that any player, except for a viewer, may [take](Ownership::take) from its
/// current owner. The game has to call [`allow_taking`](RealtimeAppExt::allow_taking).
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Takeable;

impl Portable for Takeable {
    const NAME: &'static str = "quorum:takeable";
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Act {
    Take,
    Hold,
    Release,
    GiveBack,
}

/// Each entity comes with the [`Owner::since`] that the author has seen.
#[derive(Serialize, Deserialize)]
struct Handle(Act, Vec<(SharedId, LogIndex)>);

impl Portable for Handle {
    const NAME: &'static str = "quorum:take";
}

/// A system parameter with which a player takes, holds and releases [`Takeable`] entities. The game has to call
/// [`allow_taking`](RealtimeAppExt::allow_taking).
///
/// Every change is [predicted](RealtimeAppExt::predict), so the player doesn't wait for the room. If two players take
/// an entity at the same time, the player whose command is first in the log keeps it. In the other player's app, the
/// entity moves smoothly back to where the new owner has it.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::realtime::*;
///
/// fn grab(ball: Single<Entity, (With<Takeable>, Without<Held>)>, mut ownership: Ownership) {
///     ownership.hold(*ball);
/// }
/// ```
#[derive(SystemParam)]
pub struct Ownership<'w, 's> {
    things: Query<'w, 's, (&'static SharedIn, Option<&'static Owner>, Has<Mine>, Has<Held>), With<Takeable>>,
    ids: Query<'w, 's, AnyOf<(&'static SharedId, &'static ProvisionalId)>>,
    rooms: Query<'w, 's, (&'static Room, &'static Streams)>,
    commands: Commands<'w, 's>,
}

impl Ownership<'_, '_> {
    /// Returns whether this player can take the entity. For that, the entity has to be [`Takeable`], no other player
    /// may be [holding](Self::hold) it, and this app has to be able to own entities, which a viewer's app isn't.
    pub fn can_take(&self, entity: Entity) -> bool {
        let Ok((room, _, is_mine, is_held)) = self.things.get(entity) else { return false };
        let can_own = self.rooms.get(room.0).is_ok_and(|(_, streams)| streams.owners.own.is_some());
        can_own && (is_mine || !is_held) && self.ids.contains(entity)
    }

    /// Makes this player the owner of the entity. Returns `false`, and does nothing, if the player [can't
    /// take](Self::can_take) it.
    ///
    /// The entity becomes [`Mine`] when this system's commands are applied. If the entity had no owner, it becomes
    /// `Mine` in the next frame.
    pub fn take(&mut self, entity: Entity) -> bool {
        self.take_all([entity]);
        self.can_take(entity)
    }

    /// [Takes](Self::take) several entities, and skips those that this player can't take. It proposes one command for
    /// up to 128 entities.
    pub fn take_all(&mut self, entities: impl IntoIterator<Item = Entity>) {
        self.act(Act::Take, entities);
    }

    /// Takes the entity and marks it as [`Held`], so that no other player can take it. Returns `false`, and does
    /// nothing, if this player [can't take](Self::can_take) it.
    ///
    /// If this player leaves or goes [silent](super::Stale), another player still becomes the owner.
    pub fn hold(&mut self, entity: Entity) -> bool {
        self.act(Act::Hold, [entity]);
        self.can_take(entity)
    }

    /// Stops [holding](Self::hold) the entity, so that other players can take it again. This player stays its owner
    /// until somebody does.
    pub fn release(&mut self, entity: Entity) {
        self.act(Act::Release, [entity]);
    }

    /// Stops [holding](Self::hold) the entity, and makes the [director](super::Director) its owner.
    pub fn give_back(&mut self, entity: Entity) {
        self.act(Act::GiveBack, [entity]);
    }

    fn act(&mut self, act: Act, entities: impl IntoIterator<Item = Entity>) {
        let mut changed = Vec::new();
        for entity in entities {
            let thing = self.things.get(entity).ok().zip(self.ids.get(entity).ok());
            let Some(((room, owner, is_mine, is_held), (id, provisional))) = thing else { continue };
            let is_needed = match act {
                Act::Take => !is_mine && self.can_take(entity),
                Act::Hold => !is_held && self.can_take(entity),
                // Nothing is `Mine` while the app loads a level.
                Act::Release | Act::GiveBack => {
                    is_mine
                        || self.rooms.get(room.0).is_ok_and(|(room, _)| room.status().node == owner.map(Owner::node))
                }
            };
            if let Some(id) = id.copied().or(provisional.map(ProvisionalId::get)).filter(|_| is_needed) {
                changed.push((room.0, (id, owner.map(Owner::since).unwrap_or_default())));
                let becomes_mine = owner.is_some() && !is_mine && self.can_take(entity);
                self.commands.entity(entity).try_insert_if(Mine, || becomes_mine);
            }
        }
        for part in changed.chunk_by(|one, next| one.0 == next.0).flat_map(|of_room| of_room.chunks(AT_ONCE)) {
            let Ok((room, _)) = self.rooms.get(part[0].0) else { continue };
            let command = Handle(act, part.iter().map(|(_, entity)| *entity).collect());
            // This fails only if the room has ended, and then nothing stays `Mine`.
            _ = match act {
                Act::Take | Act::Hold => room.propose_within(LIFETIME, &command),
                Act::Release | Act::GiveBack => room.propose(&command),
            };
        }
    }
}

pub(super) struct TakingPlugin;

impl Plugin for TakingPlugin {
    fn build(&self, app: &mut App) {
        super::add_once(app, director::DirectorPlugin);
        app.replicate::<Takeable>().replicate::<Held>().add_command(handle).predict::<Handle>();
    }
}

fn handle(
    command: In<Decided<Handle>>,
    things: Shared<(Option<&Owner>, Has<Held>), With<Takeable>>,
    directing: Directing,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let (Handle(act, entities), author) = (&*command.value, command.author);
    for &(id, since) in entities {
        let Ok((owner, is_held)) = things.get(id) else { continue };
        if owner.map(Owner::node) != Some(author) {
            if is_held || owner.map(Owner::since).unwrap_or_default() != since || !matches!(act, Act::Take | Act::Hold)
            {
                continue;
            }
            room.insert(id, Owner::adoptable(author));
        }
        match act {
            Act::Take => {}
            Act::Hold => room.insert(id, Held),
            Act::Release | Act::GiveBack => room.remove::<Held>(id),
        }
        if let Some(director) = directing.node().filter(|director| *act == Act::GiveBack && *director != author) {
            room.insert(id, Owner::adoptable(director));
        }
    }
    Ok(())
}
