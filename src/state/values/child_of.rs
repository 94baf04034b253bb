//! The parents of shared entities.

use crate::state::{Portable, SharedId};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};

/// A component that names the parent of a shared entity. Handlers use it in place of Bevy's [`ChildOf`].
///
/// Register it with `replicate::<SharedChildOf>()`. In each app, the child then gets a `ChildOf` that points to the
/// parent, so the child moves with its parent. When a command despawns the parent, the children are despawned too. To
/// list an entity's children in a handler, use [`Lookup::all`](crate::state::Lookup::all).
///
/// ```
/// # #[cfg(feature = "playtest")] {
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{playtest::Rehearsal, prelude::*};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Tank;
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Turret;
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Build;
///
/// fn build(_: In<Decided<Build>>, mut room: RoomCommands) -> Result<(), Reject> {
///     let tank = room.spawn(Tank);
///     room.spawn((Turret, SharedChildOf(tank)));
///     Ok(())
/// }
///
/// let mut rehearsal = Rehearsal::new(|app| {
///     app.replicate::<Tank>().replicate::<Turret>().replicate::<SharedChildOf>().add_command(build);
/// });
/// rehearsal.play(NodeId(1), &Build).expect("the handler accepts it");
/// let world = rehearsal.app().world_mut();
/// let (_, child_of) = world.query::<(&Turret, &ChildOf)>().single(world).expect("there is one turret");
/// assert!(world.get::<Tank>(child_of.parent()).is_some());
/// # }
/// ```
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[component(immutable, clone_behavior = Ignore)]
pub struct SharedChildOf(pub SharedId);

impl Portable for SharedChildOf {
    const NAME: &'static str = "room:child_of";
}

/// Puts a synced child behind its siblings with a lower rank, or without one. Children with the same rank are ordered by age.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, bevy_reflect::Reflect)]
#[component(immutable, clone_behavior = Ignore)]
pub(crate) struct SiblingRank(pub u64);
