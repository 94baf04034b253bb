//! Computes the state of a room that the first release has stored.

use super::former_room::FormerRoom;
use crate::{
    raft::{Command, Entry, LogIndex, Payload},
    replicate::{
        ArchivedCommand, Parent,
        persistence::{game_state::GameState, rejected_commands::Rejections},
    },
    room::StateError,
    state::{Change, CommandInfo, Envelope, Portable, Reject, SharedId, StateRegistry, Store, UPGRADE, Value},
    wire::{self, DECODE_BYTES_MAX},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// Triggered on the room's entity if its store came from the first release, once the app has the old room's state.
///
/// The room has a new [invitation](crate::replicate::Room::invitation), and this peer is its only member. Ask the player to send the new
/// link to the others.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replicate::Upgraded};
///
/// fn announce(upgraded: On<Upgraded>, rooms: Query<&Room>) {
///     if let Some(invitation) = rooms.get(upgraded.room).ok().and_then(Room::invitation) {
///         println!("This game has a new link: {invitation}");
///     }
/// }
/// ```
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Upgraded {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
}

/// What a room of the first release contained. Handle it like a command if your game's types have changed since then.
///
/// Without such a handler, the room begins with the old resources, and the old commands run again with today's
/// handlers. With one, the room begins empty, and the handler fills it. If the handler returns an error, the room fails.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replicate::Upgrade};
/// # use serde::{Deserialize, Serialize};
///
/// /// A resource and a command of the old game.
/// #[derive(Default, Serialize, Deserialize, Portable)]
/// struct Coins(Vec<u32>);
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct DropCoin(u32);
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Coin(u32);
///
/// fn upgrade(old: In<Decided<Upgrade>>, mut room: RoomCommands) -> Result<(), Reject> {
///     let Coins(mut coins) = old.resource()?.unwrap_or_default();
///     coins.extend(old.commands().iter().filter_map(|command| command.open().map(|DropCoin(value)| value)));
///     coins.into_iter().for_each(|value| _ = room.spawn(Coin(value)));
///     Ok(())
/// }
///
/// # use bevy_app::App;
/// App::new().add_plugins(QuorumPlugins).replicate::<Coin>().add_command(upgrade);
/// ```
#[derive(Debug, Serialize, Deserialize)]
pub struct Upgrade {
    resources: Resources,
    commands: Vec<ArchivedCommand>,
}

/// The version and the bytes of each resource, by name.
type Resources = BTreeMap<String, (u16, Bytes)>;

impl Portable for Upgrade {
    const NAME: &'static str = UPGRADE;
}

impl Upgrade {
    /// Returns a resource as it was before the [commands](Self::commands), or `None` if it still had its first value.
    ///
    /// # Errors
    /// Returns an error if the stored value isn't a `T`.
    pub fn resource<T: Portable>(&self) -> Result<Option<T>, Reject> {
        let open = |(version, body): &(u16, Bytes)| {
            let value = Envelope { name: T::NAME, version: *version, body }.open();
            value.ok_or_else(|| Reject::because(format!("version {version} of {:?} can't be decoded", T::NAME)))
        };
        self.resources.get(T::NAME).map(open).transpose()
    }

    /// Returns the commands since then in order, including those that their handlers rejected. The commands that were
    /// still pending come last.
    pub fn commands(&self) -> &[ArchivedCommand] {
        &self.commands
    }

    /// Decodes the old room in the snapshot at `index`. Returns the state that it begins with, and what has to follow.
    ///
    /// # Errors
    /// Returns an error if the old state is damaged, or contains a resource that the game can't place.
    pub(crate) fn of(
        former: FormerRoom,
        index: LogIndex,
        registry: &StateRegistry,
    ) -> Result<(GameState, Self), StateError> {
        let (mut shared, mut resources) = (Store::default(), Resources::new());
        if let Some((state, time)) = former.snapshot {
            let parts: (Option<Parent>, Rejections, Resources) =
                wire::decode(&state, DECODE_BYTES_MAX).map_err(|_| StateError::Malformed)?;
            (shared.time, resources) = (time, parts.2);
        }
        if !registry.handles(UPGRADE) {
            for (name, (version, bytes)) in std::mem::take(&mut resources) {
                let kind = registry.by_name(&name).filter(|kind| registry.get(*kind).is_resource);
                let kind = kind.ok_or(StateError::Unknown { name: name.into() })?;
                shared.apply(&Change::Set { id: SharedId::ROOM, kind, value: Value { version, bytes } }, registry);
            }
        }
        let commands = former.commands.into_iter().filter_map(|Entry { term, index, time, payload }| match payload {
            Payload::Command(command) => Some(ArchivedCommand { index, time, term, command }),
            _ => None,
        });
        let parent = Some(Parent { cluster: former.cluster, index });
        let state = GameState { parent, rejections: Rejections::default(), shared };
        Ok((state, Self { resources, commands: commands.collect() }))
    }
}

/// The old commands that have yet to be carried out.
#[derive(Default)]
pub(crate) struct Backlog(VecDeque<ArchivedCommand>);

impl From<Upgrade> for Backlog {
    fn from(upgrade: Upgrade) -> Self {
        Self(upgrade.commands.into())
    }
}

impl Backlog {
    /// Takes the next command.
    pub fn next(&mut self, registry: &StateRegistry) -> Option<(Bytes, CommandInfo)> {
        let ArchivedCommand { index, time, term, command: Command { author, serial, body } } = self.0.pop_front()?;
        if let Some(Envelope { name, .. }) = Envelope::read(&body).filter(|envelope| !registry.handles(envelope.name)) {
            tracing::warn!(
                "the stored command `{name}` at index {index} has no handler; register one with `add_command`"
            );
        }
        Some((body, CommandInfo::new(term, index, author, serial, time)))
    }
}
