//! Builder methods for `Room`: the rules of a lobby, and how long to try joining.

use crate::{replicate::Room, wire::Rules};
use std::time::Duration;

/// The shortest time after which a survivor goes on alone. Ordinary elections need about this long.
const ALONE_AFTER_MIN: Duration = Duration::from_secs(2);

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

    /// Sets a rule for two players: if the leader is silent for this long, the other player goes on alone. It keeps its
    /// entities, its identity and the invitation. The shortest time is two seconds.
    ///
    /// Without this, the other player waits, because the leader may only be cut off and go on as well. With it, both may
    /// go on, and the one that has taken over wins when they meet again. The former leader then gets that player's state
    /// and a [`Rejoined`](crate::replicate::Rejoined) event, and what it has committed alone is proposed again. So a command that was
    /// accepted while its author was alone can be rejected later.
    ///
    /// A room with three or more voters still needs its majority. A player can go on alone about 4,000 times in one
    /// room, and after that waits for the other player.
    #[deprecated(note = "use `go_on(GoOn::after(silence))`; the guide on compatibility lists the differences")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    #[must_use]
    pub fn go_on_alone_after(self, silence: Duration) -> Self {
        let milliseconds = u32::try_from(silence.max(ALONE_AFTER_MIN).as_millis()).unwrap_or(u32::MAX);
        self.with_rules(|rules| rules.alone_after_ms = Some(milliseconds))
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
