//! One player at a time who runs what belongs to nobody, such as monsters.

use super::{Mine, Owner, StreamSystems, Streams, announce};
use crate::{
    raft::NodeId,
    replicate::{QuorumAppExt, Room, SharedIn},
    state::{Decided, HandlerParam, OrReject, Portable, Reject, RoomCommands, Shared, SharedId, TypeUse},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*, system::SystemParam};
use serde::{Deserialize, Serialize};

/// Marks the one shared entity whose [`Owner`] is the *director*: the player whose app runs the game's rules and moves
/// its [`Directed`] entities.
///
/// Most games need only the run condition [`is_director`], and [`Directing`] in handlers. A room has a director if the
/// game [syncs](crate::sync) or calls [`add_director`](super::RealtimeAppExt::add_director).
///
/// If the director leaves or goes [silent](super::Stale), another player [adopts](Owner::adoptable) this entity and
/// becomes the director. The new director has only what is shared or streamed. The director isn't necessarily the
/// room's *leader*, which puts the log in order and may be a witness that doesn't play.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
#[component(clone_behavior = Ignore)]
pub struct Director;

impl Portable for Director {
    const NAME: &'static str = crate::state::DIRECTOR;
}

/// A shared component that marks an entity that belongs to the current [`Director`], such as a monster. When another
/// player becomes the director, that player becomes the entity's [`Owner`].
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Directed;

impl Portable for Directed {
    const NAME: &'static str = "quorum:directed";
}

/// A run condition that returns `true` while this app is the [`Director`].
///
/// In a game that [syncs](crate::sync), the systems with this condition are the game's *rules*. Put it on a system, on
/// a tuple of systems, or on a system set.
///
/// ```
/// # use bevy::prelude::*;
/// # use bevy_quorum::game::*;
/// # fn spawn_monsters() {}
/// # fn deal_damage() {}
/// App::new().add_systems(Update, (spawn_monsters, deal_damage).run_if(is_director));
/// ```
pub fn is_director(directors: Query<(), (With<Director>, With<Mine>)>) -> bool {
    !directors.is_empty()
}

/// A system parameter that tells a handler which member is the [`Director`]. Use it for commands that only the director
/// may send.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, realtime::*};
/// # struct Wave;
///
/// fn spawn_wave(wave: In<Decided<Wave>>, directing: Directing, mut room: RoomCommands) -> Result<(), Reject> {
///     room.spawn((Directed, directing.require(wave.author)?));
///     Ok(())
/// }
/// ```
#[derive(SystemParam)]
pub struct Directing<'w, 's> {
    directors: Shared<'w, 's, &'static Owner, With<Director>>,
    room: RoomCommands<'w>,
}

impl HandlerParam for Directing<'_, '_> {
    fn uses(uses: &mut Vec<TypeUse>) {
        Shared::<&Owner, With<Director>>::uses(uses);
    }
}

impl Directing<'_, '_> {
    /// Returns the id of the director. Returns `None` in a new room, which has no director for a moment.
    pub fn node(&self) -> Option<NodeId> {
        self.directors.iter().next().map(|(_, owner)| owner.node())
    }

    /// Checks that a command's `author` is the director. Returns an [`Owner`] that names the director, for the entities
    /// that the handler spawns.
    ///
    /// # Errors
    /// Returns a rejection if `author` isn't the director. That includes a former director whose app doesn't know yet
    /// that it has been replaced. A [carried](Decided::is_carried) command is always accepted, because its author was
    /// the director of the group in which the command first ran.
    pub fn require(&self, author: NodeId) -> Result<Owner, Reject> {
        if self.room.is_carried() {
            return Ok(Owner::adoptable(self.node().unwrap_or(author)));
        }
        self.node().filter(|node| *node == author).map(Owner::adoptable).or_reject("only the director can do this")
    }
}

/// Makes the author the director if there is none, and gives the director its entities.
#[derive(Serialize, Deserialize)]
struct Direct;

impl Portable for Direct {
    const NAME: &'static str = "quorum:direct";
}

pub(super) struct DirectorPlugin;

impl Plugin for DirectorPlugin {
    fn build(&self, app: &mut App) {
        super::add_once(app, super::StreamsPlugin);
        app.replicate::<Director>().replicate::<Directed>().add_command(direct);
        app.add_systems(PreUpdate, review.in_set(StreamSystems::Place));
    }
}

fn direct(
    command: In<Decided<Direct>>,
    directing: Directing,
    directed: Shared<Option<&Owner>, With<Directed>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let director = Owner::adoptable(directing.node().unwrap_or(command.author));
    if directing.node().is_none() {
        room.spawn((Director, director.clone()));
    }
    let strays = directed.iter().filter(|(_, owner)| owner.map(Owner::node) != Some(director.node()));
    strays.for_each(|(id, _)| room.insert(id, director.clone()));
    Ok(())
}

fn review(
    mut rooms: Query<(Entity, &Room, &mut Streams)>,
    directors: Query<(&SharedIn, Has<Mine>), (With<Director>, With<Owner>)>,
    strays: Query<&SharedIn, (With<Directed>, With<SharedId>, Without<Mine>, Allow<Disabled>)>,
) {
    for (entity, room, mut streams) in rooms.iter_mut().filter(|(.., streams)| streams.owners.own.is_some()) {
        let director = directors.iter().find(|(room, _)| room.0 == entity);
        if director.is_some_and(|(_, is_mine)| !is_mine || strays.iter().all(|room| room.0 != entity)) {
            streams.direction_due = 0.0;
        } else if streams.now >= streams.direction_due {
            streams.direction_due = streams.now + announce::LIFETIME.as_secs_f64();
            announce::one(room, announce::LIFETIME, &Direct);
        }
    }
}
