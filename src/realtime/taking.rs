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

/// Marks an entity that any editor may [take](Ownership::take). A shared component.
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

/// Changes who owns [`Takeable`] entities, after [`allow_taking`](RealtimeAppExt::allow_taking). Everything is predicted.
/// If two players take an entity at once, the first in the log keeps it, and the other's copy fades back.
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
    /// Returns whether an entity is [`Takeable`], nobody else holds it, and this app can own entities.
    pub fn can_take(&self, entity: Entity) -> bool {
        let Ok((room, _, is_mine, is_held)) = self.things.get(entity) else { return false };
        let can_own = self.rooms.get(room.0).is_ok_and(|(_, streams)| streams.owners.own.is_some());
        can_own && (is_mine || !is_held) && self.ids.contains(entity)
    }

    /// Makes an entity [`Mine`] once this system's commands are applied, or in the next frame if it has no owner. Returns
    /// [`can_take`](Self::can_take).
    pub fn take(&mut self, entity: Entity) -> bool {
        self.take_all([entity]);
        self.can_take(entity)
    }

    /// Takes those of these entities that it can, with one command for up to 128 of them.
    pub fn take_all(&mut self, entities: impl IntoIterator<Item = Entity>) {
        self.act(Act::Take, entities);
    }

    /// Takes an entity and makes it [`Held`]. It is still adopted if this player leaves or falls silent.
    pub fn hold(&mut self, entity: Entity) -> bool {
        self.act(Act::Hold, [entity]);
        self.can_take(entity)
    }

    /// Lets others take an entity again. It stays this app's until they do.
    pub fn release(&mut self, entity: Entity) {
        self.act(Act::Release, [entity]);
    }

    /// Releases an entity, and gives it to the [director](super::Director).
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
