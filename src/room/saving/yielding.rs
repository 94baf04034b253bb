//! Lets a short period of play give way to a long session at the host, even if the short period has more work.
//!
//! The messages of a short period can be carried, but those of a long session only end up in a copy. So the last seconds before
//! a crash shouldn't replace the quiet evening that friends have played since. Ranks can't tell this, because they don't say
//! where two worlds have parted. A leader finds it out when it has downloaded the other world.

use super::{Saving, heads::Loaded, world::SavedJournal};
use crate::{
    raft::{Kept, KeptIds, Ledger},
    room::branches::{carrier::is_short, journal::commands_in},
    wire::{is_load, is_post},
};

impl Saving<'_, '_, '_> {
    /// Returns whether this leader should continue from a world with a lower rank, instead of merging it.
    pub(super) fn yields_to(&self, Loaded { head, world, .. }: &Loaded, journal: &SavedJournal) -> bool {
        let node = self.node();
        let is_under_present_name = self.saver.names.present.listing.heads.iter().any(|listed| listed.id == head.id);
        let has_director = self.room.branches.meeting.has_director();
        if !has_director || !is_under_present_name || self.needs_other_heads() {
            return false;
        }
        let own_ids = node.ledger().map(Ledger::ids).unwrap_or_default();
        let saved_ids = world.end().ledger().map(Ledger::ids).unwrap_or_default();

        let only_saved = saved_ids.without(&own_ids);
        let saved_log = commands_in(&world.stretch, world.last().index);
        let (saved_play, _) = pick(&only_saved, journal.commands(&only_saved).into_iter().chain(saved_log));
        // Other commands than the players' posts are carried from a session of any length.
        if is_short(&saved_play) || !saved_play.iter().any(|kept| is_post(&kept.body)) {
            return false;
        }

        let own_log = commands_in(&node.stretch(node.commit()), node.commit());
        let own_journal = self.room.branches.carrier.journal.commands().cloned();
        let (own_play, missing) = pick(&own_ids.without(&saved_ids), own_journal.chain(own_log));
        // A carried load would replace the long session, and leave no copy of it.
        let has_load = own_play.iter().any(|kept| is_load(&kept.body));
        missing.lasting().is_empty() && is_short(&own_play) && !has_load && self.former_world(world).is_some()
    }
}

/// Returns each of the wanted commands once, and the ids of those that aren't among the candidates.
fn pick(wanted: &KeptIds, candidates: impl Iterator<Item = Kept>) -> (Vec<Kept>, KeptIds) {
    let mut found = KeptIds::default();
    let mut commands = Vec::new();
    for kept in candidates {
        if wanted.contains(kept.id()) && !found.contains(kept.id()) {
            found.insert(kept.id());
            commands.push(kept);
        }
    }
    (commands, wanted.without(&found))
}
