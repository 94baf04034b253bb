//! What the app sees of a world that is kept as a copy.

use super::worlds::FormerWorld;
use crate::{
    blobs::BlobKey,
    raft::{Durable, KeptIds, LogIndex, NodeId, Rule, Serial, Stretch},
    room::RoomSave,
    storage::Identity,
    wire::random_bytes,
};
use std::{collections::BTreeSet, fmt, sync::Arc};

/// A former world of this player, which the store keeps because it contains work that the room's present world lacks.
///
/// A room keeps a copy when groups have played apart, and this player's work can't be merged completely. The event
/// [`CopyKept`](crate::replicate::CopyKept) announces a new copy, and [`Room::copies`](crate::replicate::Room::copies)
/// lists all copies. [`Room::open_copy`](crate::replicate::Room::open_copy) opens one as a new room, and
/// [`Room::restore_copy`](crate::replicate::Room::restore_copy) makes one this room's world. See
/// [Lasting worlds](crate::guide::lasting_worlds).
#[derive(Clone)]
pub struct RoomCopy {
    pub(crate) number: u32,
    pub(super) world: Arc<FormerWorld>,
    pub(super) missing: KeptIds,
    pub(crate) rule: Option<Rule>,
}

impl RoomCopy {
    /// The maximum number of copies in a store. If there would be more, the copy with the least work is deleted.
    pub const COUNT_MAX: usize = 16;

    /// Returns a number that no other copy in the store has.
    #[must_use]
    pub fn number(&self) -> u32 {
        self.number
    }

    /// Returns the index of the last log entry that the copy includes.
    #[must_use]
    pub fn index(&self) -> LogIndex {
        self.save().map(|save| save.index).or(self.world.log.as_ref().map(|log| log.last())).unwrap_or_default()
    }

    /// Returns how many commands took effect in this copy, but not in the room's world. Use it to tell the player how
    /// much work the copy contains.
    ///
    /// In a game with a director, the result is only a measure of size, so don't show it as a number of lost actions.
    /// All messages that a player wrote in one frame count as one, and so does each second in which the world was played
    /// in another way. Messages from an earlier session count even if the room's director has read them, because they
    /// may have had a different effect there.
    ///
    /// The result is zero if the commands can't be counted, because the room wasn't set to merge work when they were
    /// proposed.
    #[must_use]
    pub fn missing(&self) -> usize {
        self.missing.count()
    }

    /// Returns how many of the [missing](Self::missing) commands were proposed by `author`.
    #[must_use]
    pub fn missing_of(&self, author: NodeId) -> usize {
        self.missing.ranges().filter(|range| range.author == author).collect::<KeptIds>().count()
    }

    pub(crate) fn blobs(&self) -> &BTreeSet<BlobKey> {
        &self.world.blobs
    }

    /// Returns the state without its blobs. If there is none, the copy has a [log](Self::stretch).
    pub(crate) fn save(&self) -> Option<&RoomSave> {
        self.world.save.as_ref()
    }

    pub(crate) fn stretch(&self) -> Option<Stretch> {
        self.world.log.as_ref().map(|log| log.stretch())
    }

    /// Returns the store of a new room with this copy's log. Its invitations have to outrank those in that log.
    pub(crate) fn open(&self, mut identity: Identity) -> Option<(Identity, Durable)> {
        let log = self.world.log.as_ref()?;
        // The log may end with a renewal that wasn't committed.
        identity.invitation = identity.invitation.renewed(log.invitations.epoch.checked_add(2)?)?;
        let term = log.term.branch_off(u64::from_le_bytes(random_bytes()))?;
        let owner = (identity.node(), identity.public_key());
        let durable = log.founded_by(owner, (term, self.rule?), Serial(0), Some(identity.invitation.keys()));
        Some((identity, durable))
    }
}

impl fmt::Debug for RoomCopy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RoomCopy")
            .field("index", &self.index())
            .field("missing", &self.missing())
            .finish_non_exhaustive()
    }
}
