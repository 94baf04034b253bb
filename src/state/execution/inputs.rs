//! What the room itself tells its game: who comes and goes, that time passes, and what becomes of its old commands.

use crate::{
    raft::{NodeId, Term},
    state::{Blob, Portable, Reject},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The name of [`Upgrade`](crate::replicate::Upgrade).
pub(crate) const UPGRADE: &str = "room:upgrade";

/// A built-in command that says that a member has connected to the room. Register a handler for it with
/// [`add_command`](crate::replicate::QuorumAppExt::add_command). Every app runs the handler at the same point in the
/// log.
///
/// There is also a `Joined` for the member who opens the room, and for a member who returns after the others have
/// noticed the absence. There is none for viewers, who may only watch, or for
/// witnesses, which don't play.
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
///
/// Several plugins can each add a handler for `Joined`. The handlers run in the order in which they were added. If one
/// returns an error, only its own changes are undone, and the player still enters the room. To keep players out, use
/// [`Room::max_players`](crate::replicate::Room::max_players).
///
/// In the app, observers of `On<Committed<Joined>>` run once for each `Joined`, even if the game has no handler for it.
/// They don't run if every handler has returned an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Joined {
    /// The id of the member who has joined.
    pub node: NodeId,
}

/// A built-in command that says that a member has left the room, has lost the connection, or was removed. Register a
/// handler for it with [`add_command`](crate::replicate::QuorumAppExt::add_command). As for [`Joined`], several plugins
/// can each add a handler.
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
    /// The id of the member who has left.
    pub node: NodeId,
}

/// A built-in command that says that a fixed interval of the [room's time](crate::replicate::Room::time) has passed.
/// Register a handler for it, and choose the interval, with [`add_tick`](crate::replicate::QuorumAppExt::add_tick).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tick {
    /// The number of intervals since the room was opened.
    pub number: u64,
}

/// A built-in command that hands your game a batch of old commands before the room drops them from its log. Register a
/// handler for it if you want to keep the room's history, for a replay or to see who did what.
///
/// The room drops old commands about every 4 MB or every 16,000 commands, because its state doesn't depend on them.
/// Each `Archived` has a blob with the commands since the previous `Archived`. The room keeps that blob only while a
/// shared entity has it as a component:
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
///
/// [`Archive`](crate::replicate::Archive) reads these blobs, and also has the latest commands, which aren't in a blob
/// yet. Together, they are the room's whole history. The history lacks only commands that a player's older version of
/// the game couldn't archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archived {
    /// The blob that contains the commands. Every app in the room has computed the same blob, so only players who join
    /// later have to download it.
    pub commands: Blob,
}

/// A built-in command that lets a game with shared state keep its past from newcomers. If the game has a handler for it, the
/// leader gives this command before it admits anybody new, saves at a host or starts a broadcast. While the room has a broadcast
/// or a witness, it also does so shortly after each change.
///
/// The handler removes from the shared state whatever newcomers mustn't get, such as erased things. The room then takes a
/// snapshot, and hands no newcomer the commands from before it. Each member's device keeps those commands and the removed
/// entities as a [`Withheld`](crate::room::Withheld).
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, state::Withhold};
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize, Portable)]
/// # struct Post(String);
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Deleted;
///
/// fn withhold(
///     withhold: In<Decided<Withhold>>,
///     deleted: Shared<&Deleted>,
///     mut room: RoomCommands,
/// ) -> Result<(), Reject> {
///     if withhold.has_only(&[Post::NAME]) {
///         return Err(Withhold::NEEDLESS);
///     }
///     deleted.iter().for_each(|(post, _)| room.despawn(post));
///     Ok(())
/// }
///
/// # use bevy_app::App;
/// App::new().add_plugins(QuorumPlugins).replicate::<Deleted>().add_command(withhold);
/// ```
///
/// If the handler rejects the command for any other reason than [`NEEDLESS`](Self::NEEDLESS), the newcomer waits, and the
/// leader tries again after the next command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Withhold {
    /// The names of the game's commands since the last time, unless a snapshot has replaced some of them.
    pub(crate) commands: Option<BTreeSet<String>>,
}

impl Withhold {
    /// Return this from the handler if newcomers may have everything. They are then admitted without a snapshot.
    pub const NEEDLESS: Reject = Reject::NOTHING_TO_WITHHOLD;

    /// Returns whether all of the game's commands that a newcomer could get are known to have one of these names.
    #[must_use]
    pub fn has_only(&self, names: &[&str]) -> bool {
        self.commands.as_ref().is_some_and(|commands| commands.iter().all(|name| names.contains(&name.as_str())))
    }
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

impl Portable for Withhold {
    const NAME: &'static str = "room:withhold";
}

impl Portable for Presence {
    const NAME: &'static str = "room:presence";
}

/// Encodes a leader's report.
pub(crate) fn presence(term: Term, nodes: &BTreeSet<NodeId>) -> Bytes {
    crate::state::seal(&Presence { term, nodes: nodes.clone() }).expect("a report contains only numbers")
}
