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

/// When and how a room [goes on](Room::go_on) without a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct GoOn(Rule);

impl GoOn {
    /// Goes on after this long without a leader: at least three seconds, or one [even offline](Self::even_offline).
    pub fn after(patience: Duration) -> Self {
        let patience_ms = u32::try_from(patience.as_millis()).unwrap_or(u32::MAX);
        Self(Rule { patience_ms, ..Rule::default() })
    }

    /// Also goes on right after a start, and without a connection to the room's servers. That suits documents.
    /// Otherwise, such a player waits, because it is probably the one who is missing.
    pub fn even_offline(mut self) -> Self {
        self.0.even_offline = true;
        self
    }

    /// Drops what a losing group has committed, instead of deciding it again. That suits action games, in which an
    /// old shot means nothing. Commands that are still waiting come along.
    pub fn drop_commands(mut self) -> Self {
        self.0.drops_commands = true;
        self
    }

    /// Does nothing. A stored room gets the rule as soon as an owner opens it.
    #[deprecated(note = "builds with different protocol versions never share a room; remove this call")]
    pub fn sparing_older_builds(self) -> Self {
        self
    }
}

/// Methods for going on without a majority.
impl Room {
    /// Sets a rule: any group of editors goes on without the others, under the same invitation, and admits newcomers.
    ///
    /// When groups meet again, the one that has done more keeps its world. The other's players get that world and a
    /// [`Rejoined`](crate::replicate::Rejoined) event. Their commands are then added to it, with their time and their dice: once each,
    /// in order, and even if their authors are gone. If one that was accepted no longer fits, its world is
    /// [kept as a copy](CopyKept). Only owners may [remove](Self::remove) members, change their permissions or renew the
    /// invitation.
    ///
    /// For a world that friends play in on different days, call [`lasting`](Self::lasting).
    ///
    /// An owner can change this rule, but a room never loses it.
    ///
    /// ```
    /// use bevy_quorum::{prelude::*, replicate::GoOn};
    /// use std::time::Duration;
    ///
    /// let arena = Room::open("wss://signal.example").go_on(GoOn::after(Duration::from_secs(3)).drop_commands());
    /// let board = Room::open("wss://signal.example").go_on(GoOn::after(Duration::from_secs(2)).even_offline());
    /// ```
    #[must_use]
    pub fn go_on(self, GoOn(mut rule): GoOn) -> Self {
        let shortest = if rule.even_offline { PATIENCE_MIN } else { ONLINE_PATIENCE_MIN };
        rule.patience_ms = rule.patience_ms.max(shortest.as_millis() as u32);
        self.with_entry(|entry| entry.options.node.go_on = Some(rule))
    }

    /// Sets the rule for a world that friends share on any evening: whoever opens it can play within two seconds, alone or
    /// offline, and everybody's work comes together when they meet. Also give the room a [store](Self::store) or a
    /// [profile](Self::profile). [Lasting worlds](crate::guide::lasting_worlds) has an example.
    ///
    /// Evenings with [the director's systems](crate::sync) can't be merged: one world stays, and the other becomes a copy. Such a
    /// game should call [`saved`](Self::saved) instead, and show [`may_be_outdated`](Self::may_be_outdated).
    #[must_use]
    pub fn lasting(self) -> Self {
        self.go_on(GoOn::after(Duration::from_secs(2)).even_offline())
    }

    /// Returns whether the room goes on without a majority, as far as this player knows.
    pub fn goes_on(&self) -> bool {
        self.shared().is_some_and(|shared| shared.view(|view| view.goes_on))
    }

    /// Returns whether a friend may have played on in another world, so that this one may have to give way.
    ///
    /// That is so while an editor hasn't been here since this player entered, unless the room is [saved](Self::saved) and its
    /// host answers. What [the director's systems](crate::sync) do can't be merged, so such a game should warn its player
    /// before a long evening. Ask once the room [has caught up](Self::is_caught_up).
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

    /// Returns an empty list. [`RoomStatus::other_version`](crate::room::RoomStatus::other_version) says whether somebody has
    /// to update.
    #[deprecated(note = "builds with different protocol versions never share a room; read `status().other_version`")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn spared_members(&self) -> Vec<NodeId> {
        Vec::new()
    }

    /// Does nothing.
    #[deprecated(note = "builds with different protocol versions never share a room; remove this call")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn shut_out_older_builds(&self) {}

    /// Returns the [copies](CopyKept) in this player's store, oldest first.
    pub fn copies(&self) -> &[RoomCopy] {
        &self.copies
    }

    /// Returns a new room that starts as one of these copies, with this player as its owner and only member.
    ///
    /// The player keeps its id, and so its hero. Spawn the new room beside this one, which hands over the blobs. It needs a store of its own.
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

    /// Deletes one of these copies. A copy from a meeting also goes once the room has all of its work.
    pub fn delete_copy(&self, copy: &RoomCopy) {
        self.request(Request::DeleteCopy(copy.number));
    }
}

/// Triggered on the room's entity when commands have taken effect that were given apart from this group. Many commands
/// may come in several events. Rejected ones don't count.
#[derive(EntityEvent, Clone, Debug)]
#[non_exhaustive]
pub struct Carried {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// Their author, who may be this player, or may have left.
    pub author: NodeId,
    /// The [name](crate::state::Portable::NAME) of their type.
    pub name: String,
    /// Their number.
    pub commands: usize,
}

/// Triggered on the room's entity if the room's world lacks work that this player has seen accepted. That happens if
/// carried commands are rejected or have to wait, if their authors may no longer edit, and when an owner loads a save.
///
/// A player who was away at the time gets it on returning. [`RoomCopy::missing`] says how much is missing.
#[derive(EntityEvent, Clone, Debug)]
#[non_exhaustive]
pub struct CopyKept {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The world that has this work. It stays in the store.
    pub copy: RoomCopy,
}

/// Triggered on the room's entity if its store is a duplicate of another one, and can't go on under their common id.
///
/// In a room that [goes on](Room::go_on), a second device or a restored backup is simply the same player. This event comes
/// only if both are running. The one that has started later then plays as a guest, with a hero of its own. It is the same
/// guest each time, and the player again after its next start.
///
/// In any other room, every duplicate becomes a new member for good.
///
/// In both cases, the permission stays, and unsettled commands come along. The app can still open its
/// [hidden](Room::hide) values, but whatever the state assigns to the former id stays with that id.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct NewIdentity {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The id that this player had.
    pub former: NodeId,
}
