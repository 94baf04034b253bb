//! Builder methods for `Room`: the rules of a lobby, and how long to try joining.

use crate::{replicate::Room, wire::Rules};
use std::time::Duration;

/// # Setting limits
///
/// Call these options before you spawn the `Room`. They are all off by default.
///
/// `max_players` and `only_owners_remove` are *rules*, which are stored in the room and apply to everybody. A rule
/// takes effect only in the app of one of the room's owners, so a game can make the same calls for opening and for
/// joining. If an owner enters again with any rule, that owner's rules replace all the stored ones.
impl Room {
    /// Limits how many players may be in the room at once, including this one. Viewers and witnesses don't count.
    ///
    /// If another player tries to join a full room, that player's room [fails](crate::replicate::RoomState::Failed)
    /// with [`RoomError::Full`](crate::room::RoomError::Full). That player gets neither the room's state nor a vote.
    ///
    /// A seat is free again once its player has left, or hasn't been heard from for five seconds. To keep the seats for
    /// the players who began a match, call [`renew_invitation`](Self::renew_invitation) when it begins.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::open("wss://signal.example").max_players(4).only_owners_remove();
    /// ```
    #[must_use]
    pub fn max_players(self, players: usize) -> Self {
        self.with_rules(|rules| rules.players_max = Some(u16::try_from(players.max(1)).unwrap_or(u16::MAX)))
    }

    /// Allows only owners to [`remove`](Self::remove) other members, or to [change their
    /// permissions](Self::set_permission).
    ///
    /// Any editor can still list the room with `Room::list`. A majority of the players can then vote anybody out,
    /// including an owner.
    #[must_use]
    pub fn only_owners_remove(self) -> Self {
        self.with_rules(|rules| rules.only_owners_remove = true)
    }

    /// Makes the room fail with [`RoomError::TimedOut`](crate::room::RoomError::TimedOut) if the app can't enter it
    /// within this time.
    ///
    /// The timeout no longer applies once this player is [connected](crate::replicate::Connection). Connecting over the
    /// internet can take several seconds, so don't make it too short.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// # use std::time::Duration;
    /// # let invitation = "";
    /// let room = Room::join(invitation).timeout(Duration::from_secs(15));
    /// ```
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> Self {
        self.with_entry(|entry| entry.options.node.join_timeout = Some(timeout))
    }

    fn with_rules(self, change: impl FnOnce(&mut Rules)) -> Self {
        self.with_entry(|entry| change(&mut entry.options.node.rules))
    }
}
