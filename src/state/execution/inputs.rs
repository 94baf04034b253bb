//! What the room itself tells its game: who comes and goes, that time passes, and where its old commands are.

use crate::{
    raft::{NodeId, Term},
    state::{Blob, Portable},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The name of [`Upgrade`](crate::replicate::Upgrade).
pub(crate) const UPGRADE: &str = "room:upgrade";

/// A member has connected to the room. Handle it like a command: every peer gets it at the same point in the log.
///
/// The member that opens the room gets one too. So does a member that comes back after the others have noticed that it was
/// gone. Members who may only watch don't count, and neither do witnesses.
///
/// Several plugins can each add a handler. These run in the order in which they were added, and one that returns an error
/// undoes only its own changes. That doesn't keep a player out: see
/// [`Room::max_players`](crate::replicate::Room::max_players). Observers of `On<Committed<Joined>>` run once, even without
/// a handler, unless every handler has returned an error.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
/// #[component(immutable)]
/// struct Player(NodeId);
///
/// fn joined(joined: In<Decided<Joined>>, players: Lookup<Player>, mut room: RoomCommands) -> Result<(), Reject> {
///     let player = Player(joined.node);
///     if players.get(&player).is_none() {
///         room.spawn(player);
///     }
///     Ok(())
/// }
///
/// # use bevy_app::App;
/// App::new().add_plugins(QuorumPlugins).replicate::<Player>().add_command(joined);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Joined {
    /// The member.
    pub node: NodeId,
}

/// A member has left the room or lost its connection, or was removed. Handle it like [`Joined`].
///
/// ```
/// # use bevy_ecs::prelude::*;
/// # use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Component, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
/// # #[component(immutable)]
/// # struct Player(NodeId);
/// fn left(left: In<Decided<Left>>, players: Lookup<Player>, mut room: RoomCommands) -> Result<(), Reject> {
///     room.despawn(players.get(&Player(left.node)).or_reject("they had no player")?);
///     Ok(())
/// }
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Left {
    /// The member.
    pub node: NodeId,
}

/// A fixed interval of log time has passed. See [`add_tick`](crate::replicate::QuorumAppExt::add_tick).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tick {
    /// The number of intervals since the room was opened.
    pub number: u64,
}

/// The commands since the last time are about to leave the log. Handle this like a command to keep them.
///
/// This happens about every 4 MB, or every 16,000 commands. The room's state doesn't depend on old commands, so they are
/// gone unless a shared entity refers to the blob. Together with the [`Archive`](crate::replicate::Archive) of the latest
/// commands, which also reads these blobs, they are the whole history of the room: for a replay, or to see who did what.
/// Only commands are missing that somebody's older version of the game couldn't archive.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, state::Archived};
/// # use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Chapter;
///
/// fn keep(archived: In<Decided<Archived>>, mut room: RoomCommands) -> Result<(), Reject> {
///     room.spawn((Chapter, archived.commands.clone()));
///     Ok(())
/// }
///
/// # use bevy_app::App;
/// App::new().add_plugins(QuorumPlugins).replicate::<Chapter>().replicate::<Blob>().add_command(keep);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archived {
    /// The commands. Every peer has computed the same blob, so nobody has to download it except for newcomers.
    pub commands: Blob,
}

/// With this command, a leader reports who is connected. It also makes log time pass.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Presence {
    /// The leader's term. A report that was delayed until another leader took over doesn't count.
    pub term: Term,
    pub nodes: BTreeSet<NodeId>,
}

/// The size of the lobby, while the handlers of [`Joined`] and [`Left`] run. `None` if it has none, or if an older build plays.
#[derive(Resource)]
pub(crate) struct Seats(pub Option<u16>);

impl Portable for Joined {
    const NAME: &'static str = "room:joined";
}

impl Portable for Left {
    const NAME: &'static str = "room:left";
}

impl Portable for Tick {
    const NAME: &'static str = "room:tick";
}

impl Portable for Archived {
    const NAME: &'static str = "room:archived";
}

impl Portable for Presence {
    const NAME: &'static str = "room:presence";
}

/// Encodes a leader's report.
pub(crate) fn presence(term: Term, nodes: &BTreeSet<NodeId>) -> Bytes {
    crate::state::seal(&Presence { term, nodes: nodes.clone() }).expect("a report contains only numbers")
}
