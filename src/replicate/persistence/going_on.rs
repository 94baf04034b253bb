//! The rule that lets any group of a room go on without the others, and what apps learn when groups meet again.

use crate::{
    raft::{NodeId, Rule},
    replicate::{PlayerKey, Room},
    room::{OpenMode, Request, RoomCopy},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// The shortest patience. Ordinary elections need about this long.
const PATIENCE_MIN: Duration = Duration::from_secs(1);
/// The same unless the room goes on offline. A device needs this long to notice that its servers don't answer.
const ONLINE_PATIENCE_MIN: Duration = Duration::from_secs(3);

/// The settings for [`Room::go_on`]: how long players wait before they play on without a majority, and what happens to
/// their work when they reconnect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct GoOn(Rule);

impl GoOn {
    /// Lets players go on once the room has had no leader for `patience`.
    ///
    /// A time below three seconds is raised to three seconds. With [`even_offline`](Self::even_offline), the minimum is
    /// one second.
    pub fn after(patience: Duration) -> Self {
        let patience_ms = u32::try_from(patience.as_millis()).unwrap_or(u32::MAX);
        Self(Rule { patience_ms, ..Rule::default() })
    }

    /// Also lets a player go on right after starting the game, and while none of the room's servers can be reached.
    /// That suits documents and lasting worlds.
    ///
    /// Without this, such a player waits, because the others are probably still playing together.
    pub fn even_offline(mut self) -> Self {
        self.0.even_offline = true;
        self
    }

    /// Discards the commands that a group has committed separately, if that group's state is replaced on reconnecting.
    /// By default, those commands run again on the state that remains.
    ///
    /// This suits action games, in which an old shot means nothing. Commands that hadn't been committed yet aren't
    /// discarded.
    pub fn drop_commands(mut self) -> Self {
        self.0.drops_commands = true;
        self
    }
}

/// # Playing on without a majority
///
/// By default, a room commits nothing while a majority of its voters is missing. [Choosing a
/// room](crate::guide::choosing) compares the alternatives.
impl Room {
    /// Lets any group of players keep playing when the room has lost its majority, even a single player. The group
    /// keeps the same invitation, and can admit newcomers. Viewers can't go on by themselves.
    ///
    /// ```
    /// use bevy_quorum::game::*;
    /// use std::time::Duration;
    ///
    /// // A match: what a player does while cut off is discarded.
    /// let arena = Room::open("wss://signal.example").go_on(GoOn::after(Duration::from_secs(3)).drop_commands());
    /// // A document: everybody's work is merged.
    /// let board = Room::open("wss://signal.example").go_on(GoOn::after(Duration::from_secs(2)).even_offline());
    /// ```
    ///
    /// **In such a room, a commit isn't final.** When separated groups reconnect, one group keeps its world. The
    /// players of the other group receive that world and a [`Rejoined`](crate::replicate::Rejoined) event. What happens
    /// to their commands depends on the [`GoOn`]:
    ///
    /// - By default, the group that has done more work keeps its world. The other group's commands run again in that
    ///   world, once each and in order, even if their authors have left. They get the same random numbers as before,
    ///   and the time between them passes again. If a command that had been accepted is now rejected, the replaced
    ///   world is [kept as a copy](CopyKept).
    /// - With [`GoOn::drop_commands`], the other group's commands are discarded.
    ///
    /// For a world that friends play in on different days, call [`lasting`](Self::lasting) instead.
    ///
    /// With this rule, only owners may [`remove`](Self::remove) members, change their permissions or renew the
    /// invitation. The rule is stored in the room. An owner can change its settings by entering with other ones, but
    /// can't remove it.
    ///
    /// Any editor can still list the room with `Room::list`. A majority of the players can then vote anybody out,
    /// including an owner.
    #[must_use]
    pub fn go_on(self, GoOn(mut rule): GoOn) -> Self {
        let shortest = if rule.even_offline { PATIENCE_MIN } else { ONLINE_PATIENCE_MIN };
        rule.patience_ms = rule.patience_ms.max(shortest.as_millis() as u32);
        self.with_entry(|entry| entry.options.node.go_on = Some(rule))
    }

    /// Makes the room a world that friends can play in at any time, together or separately.
    ///
    /// A player who enters the room can play within two seconds, even alone or offline. When players are connected
    /// again, the room merges their commands. This is short for
    /// `go_on(GoOn::after(Duration::from_secs(2)).even_offline())`; see [`go_on`](Self::go_on). Also store the room,
    /// with [`or_resume`](Self::or_resume) or [`profile`](Self::profile).
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn enter(mut commands: Commands) {
    ///     let room = std::env::args().nth(1).map_or_else(Room::open_online, Room::join);
    ///     commands.spawn(room.or_resume("my-farm").lasting());
    /// }
    /// ```
    ///
    /// What [the director's systems](crate::sync) have done in separate sessions can't be merged: one world stays, and
    /// the other becomes a [copy](Self::copies). A game with a director should call [`saved`](#method.saved) instead,
    /// and warn the player while [`may_be_outdated`](Self::may_be_outdated) returns `true`. See [Lasting
    /// worlds](crate::guide::lasting_worlds).
    #[must_use]
    pub fn lasting(self) -> Self {
        self.go_on(GoOn::after(Duration::from_secs(2)).even_offline())
    }

    /// Returns whether the room goes on without a majority, as far as this player knows.
    #[doc(hidden)]
    pub fn goes_on(&self) -> bool {
        self.shared().is_some_and(|shared| shared.view(|view| view.goes_on))
    }

    /// Returns whether a friend may have a newer version of this world, which could replace this one when they
    /// reconnect.
    ///
    /// In a room that [goes on](Self::go_on) without a majority, this returns `true` until every editor has been in the
    /// room since this player entered. In a [`saved`](#method.saved) room, it also returns `false` while the host
    /// answers. In a room that needs a majority, it always returns `false`. Call it only once the app [has caught
    /// up](Self::is_caught_up).
    ///
    /// What [the director's systems](crate::sync) do can't be merged, so a game with a director should warn the player
    /// before a long session.
    ///
    /// ```
    /// use bevy_ecs::prelude::*;
    /// use bevy_quorum::prelude::*;
    ///
    /// fn warn(room: Single<&Room>) {
    ///     if room.is_caught_up() && room.may_be_outdated() {
    ///         println!("Your friends may have a newer world. What you build now may end up in a copy.");
    ///     }
    /// }
    /// ```
    pub fn may_be_outdated(&self) -> bool {
        self.shared().is_some_and(|shared| shared.view(|view| view.may_be_outdated))
    }

    /// Returns the copies in this player's store, oldest first.
    ///
    /// A *copy* is a former world that the room has kept, because it contains work that the current world lacks. The
    /// [`CopyKept`] event reports each new one. Pass a copy to [`open_copy`](Self::open_copy),
    /// [`restore_copy`](Self::restore_copy), [`save_copy`](Self::save_copy) or [`delete_copy`](Self::delete_copy).
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn list_copies(room: Single<&Room>) {
    ///     for copy in room.copies() {
    ///         info!("copy {} has {} actions that this world lacks", copy.number(), copy.missing());
    ///     }
    /// }
    /// ```
    pub fn copies(&self) -> &[RoomCopy] {
        &self.copies
    }

    /// Returns a new room that starts from one of the [`copies`](Self::copies), with this player as its owner and only
    /// member. `rendezvous` is a signaling server, as in [`open`](Self::open).
    ///
    /// The player keeps their id, and so their hero. Spawn the new room while this one still exists, because it gets
    /// the copy's blobs from this room. The new room can't use the same store as this one.
    ///
    /// ```
    /// use bevy_ecs::prelude::*;
    /// use bevy_quorum::{prelude::*, replicate::CopyKept};
    ///
    /// fn open(kept: On<CopyKept>, room: Single<&Room>, mut commands: Commands) {
    ///     commands.spawn(room.open_copy(&kept.copy, "wss://signal.example").store("another-folder"));
    /// }
    /// ```
    pub fn open_copy(&self, copy: &RoomCopy, rendezvous: impl Into<String>) -> Self {
        let room = match copy.save() {
            Some(save) => Self::open(rendezvous).starting_from(save.clone()),
            None => Self::enter(OpenMode::Copy { rendezvous: rendezvous.into(), copy: copy.clone() }),
        };
        room.with_entry(|entry| {
            entry.options.store.beginning.key = self.player_key().map(PlayerKey::signing_key);
            entry.options.node.go_on = copy.rule;
            entry.copies = self.handle().map(|handle| (handle, copy.clone()));
        })
    }

    /// Deletes one of the [`copies`](Self::copies) from this player's store.
    ///
    /// A copy that was kept when groups reconnected is also deleted automatically, once all of its work has been merged
    /// into the room.
    pub fn delete_copy(&self, copy: &RoomCopy) {
        self.request(Request::DeleteCopy(copy.number));
    }
}

/// Triggered on the room's entity when commands from a group that [played separately](Room::go_on) have been merged
/// into the room's world. Running such commands again is called *carrying* them.
///
/// Each event counts the commands of one author and one type. A large merge may be reported in several events. Rejected
/// commands aren't counted.
#[derive(EntityEvent, Clone, Debug)]
#[non_exhaustive]
pub struct Carried {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The player who proposed the commands. That may be this player, or a player who has left.
    pub author: NodeId,
    /// The [name](crate::state::Portable::NAME) of the commands' type.
    ///
    /// Names that begin with `quorum:` are the library's own commands, such as the parts of a loaded save.
    pub name: String,
    /// The number of commands that took effect.
    pub commands: usize,
}

/// Triggered on the room's entity when this player's former world has been kept as a [copy](Room::copies), because it
/// contains accepted work that the room's current world lacks. Tell the player, who would otherwise not know where that
/// work has gone.
///
/// A copy is kept when an owner loads a save. It is also kept when [separated groups](Room::go_on) reconnect and some
/// commands can't be merged: because they are now rejected, because they have to wait, or because their authors may no
/// longer edit.
///
/// A player who was away at the time gets the event on returning. [`RoomCopy::missing`] says how much work is missing.
///
/// In a saved room, one split can cause several events, because the other group keeps saving newer states of its world. Each
/// newer copy replaces the copies whose work it contains. So list [`Room::copies`] instead of collecting the events' copies.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
///
/// fn tell_player(_: On<CopyKept>) {
///     warn!("Some of your work may be missing. Your former world was kept as a copy.");
/// }
/// ```
#[derive(EntityEvent, Clone, Debug)]
#[non_exhaustive]
pub struct CopyKept {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The former world, which stays in this player's store.
    pub copy: RoomCopy,
}

/// Triggered on the room's entity when this app gets a new [`NodeId`], because another store has the same one. That
/// happens when a player copies their store to a second device, or restores a backup. Tell the player.
///
/// In a room that [goes on](Room::go_on) without a majority, both stores normally count as the same player, and this
/// event is triggered only if both are running at once. The app that started later then plays as a guest, with a hero
/// of its own. It gets the same guest id each time that this happens, and has the player's own id again after its next
/// start.
///
/// In any other room, a duplicate store permanently becomes a new member.
///
/// In both cases, the app keeps its permission and its unsettled commands, and can still open its [hidden](Room::hide)
/// values. Anything that the shared state assigns to the former id stays with that id.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct NewIdentity {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The id that this player had.
    pub former: NodeId,
}
