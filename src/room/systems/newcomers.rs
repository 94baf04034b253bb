//! Holds newcomers, and uploads to a host, until the game has [withheld](crate::state::Withhold) its past from them.

use super::{background::Background, components::*};
use crate::raft::{LogIndex, NodeId, Role, Serial, Term};
use bevy_ecs::prelude::*;
use std::{collections::BTreeSet, time::Duration};

/// How often a leader looks whether its state machine has caught up, because that wakes nobody.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// What this leader does for those who wait.
#[derive(Component, Default)]
pub struct Newcomers {
    /// The term that all of this belongs to.
    term: Term,
    batch: Option<Batch>,
    /// The entries up to here are to be uploaded to a host, where anybody with a link can get them.
    held_uploads: LogIndex,
    cleared_uploads: LogIndex,
}

/// Those who have come before one `Withhold`. Later ones need another.
struct Batch {
    nodes: BTreeSet<NodeId>,
    /// The last entry when it began.
    last: LogIndex,
    stage: Stage,
}

#[derive(Clone, Copy)]
enum Stage {
    /// The state machine has yet to carry out the last entry.
    Applying,
    Proposed(Serial),
    /// The game isn't ready, and won't be before another entry.
    Refused(LogIndex),
    /// The log may still have withheld entries.
    Compacting,
}

impl Newcomers {
    pub fn hear(&mut self, serial: Serial, index: LogIndex, lets_in: bool) {
        if let Some(batch) = self.batch.as_mut().filter(|it| matches!(it.stage, Stage::Proposed(own) if own == serial))
        {
            batch.stage = if lets_in { Stage::Compacting } else { Stage::Refused(index) };
        }
    }

    /// Returns whether this leader may upload its entries up to `index`. If not, it works on that.
    #[cfg(feature = "webrtc")]
    pub fn clears_upload(&mut self, node: &crate::raft::Node, index: LogIndex) -> bool {
        // The index may be from the branch that this node has just left.
        let index = index.min(node.last());
        self.held_uploads = self.held_uploads.max(index);
        !node.config().holds_newcomers || (self.term == node.term() && self.cleared_uploads >= index)
    }
}

pub fn clear(mut clock: ResMut<Clock>, mut nodes: Query<(&mut ConsensusNode, &mut Newcomers, &Background)>) {
    for (node, newcomers, background) in nodes.iter_mut().filter(|(node, ..)| node.0.config().holds_newcomers) {
        let (node, newcomers) = (&mut node.into_inner().0, newcomers.into_inner());
        if newcomers.term != node.term() || node.role() != Role::Leader {
            *newcomers = Newcomers { term: node.term(), ..Newcomers::default() };
            if node.role() != Role::Leader {
                continue;
            }
        }
        if newcomers.batch.is_none() {
            let nodes = BTreeSet::from_iter(node.held_newcomers());
            let is_needed = !nodes.is_empty() || newcomers.held_uploads > newcomers.cleared_uploads;
            newcomers.batch = is_needed.then_some(Batch { nodes, last: node.last(), stage: Stage::Applying });
        }
        let Some(batch) = &mut newcomers.batch else { continue };
        let now = clock.now;
        if !matches!(batch.stage, Stage::Refused(index) if index == node.last()) {
            clock.wake_at(now + CHECK_INTERVAL);
        }
        match batch.stage {
            Stage::Applying => {
                let withholding = background.runner().and_then(|runner| runner.withholding());
                if let Some(withholding) = withholding.filter(|it| it.applied >= batch.last)
                    && let Ok(serial) = node.propose(now, withholding.command)
                {
                    batch.stage = Stage::Proposed(serial);
                }
            }
            Stage::Refused(index) if node.last() > index => newcomers.batch = None,
            Stage::Compacting if !node.has_withheld_entries() => {
                batch.nodes.iter().for_each(|newcomer| node.clear_newcomer(*newcomer));
                newcomers.cleared_uploads = batch.last;
                newcomers.batch = None;
            }
            Stage::Proposed(_) | Stage::Refused(_) | Stage::Compacting => {}
        }
    }
}
