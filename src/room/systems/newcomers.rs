//! Holds newcomers, and uploads to a host, until the game has [withheld](crate::state::Withhold) its past from them.
//!
//! Watchers of a broadcast, and those whom a witness admits, come without asking the game. So while a room has either, its
//! leader also withholds the past shortly after each change.

use super::{background::Background, components::*};
use crate::{
    raft::{Entry, LogIndex, LogPosition, Moment, Node, NodeId, Payload, Role, Serial, Term},
    room::branches::Branches,
    wire::{Notice, Worth, bare},
};
use bevy_ecs::{prelude::*, query::QueryData};
use std::{collections::BTreeSet, time::Duration};

/// How often a leader looks whether its state machine has caught up, because that wakes nobody.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// Work is cleared after a pause of this length, or once it has waited for the longer time.
const PAUSE: Duration = Duration::from_secs(1);
const WAIT_MAX: Duration = Duration::from_secs(10);
const NOTICE_INTERVAL: Duration = Duration::from_secs(1);

/// What the game has made of a `Withhold`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Withholding {
    Done,
    Needless,
    Refused,
}

/// What this leader does for those who wait.
#[derive(Component, Default)]
pub struct Newcomers {
    /// The term that all of this belongs to.
    term: Term,
    batch: Option<Batch>,
    /// The entries up to here are to be uploaded to a host, where anybody with a link can get them.
    held_uploads: LogIndex,
    /// Anybody may get the room as it is after this entry.
    cleared: LogIndex,
    work: Option<OpenWork>,
    /// The log has been searched for work up to here.
    read: LogIndex,
    pub is_broadcasting: bool,
    /// What witnesses have last been told, and when that is repeated.
    told: (LogPosition, Moment),
}

/// The players' commands that have yet to be cleared.
#[derive(Clone, Copy)]
struct OpenWork {
    last: LogIndex,
    began_at: Moment,
    grew_at: Moment,
}

/// Those who have come before one `Withhold`. Later ones need another.
struct Batch {
    nodes: BTreeSet<NodeId>,
    /// The last entry when it began.
    last: LogIndex,
    is_secluded: bool,
    stage: Stage,
}

#[derive(Clone, Copy)]
enum Stage {
    /// The state machine has yet to carry out the last entry.
    Applying,
    Proposed(Serial),
    /// The game wasn't ready at this entry.
    Refused {
        index: LogIndex,
        retry_at: Moment,
    },
    /// The snapshot may still be from before the cutoff.
    Finishing {
        was_needless: bool,
    },
}

impl Newcomers {
    pub fn hear(&mut self, now: Moment, serial: Serial, index: LogIndex, outcome: Withholding) {
        if let Some(batch) = self.batch.as_mut().filter(|it| matches!(it.stage, Stage::Proposed(own) if own == serial))
        {
            batch.stage = match outcome {
                Withholding::Refused => Stage::Refused { index, retry_at: now + WAIT_MAX },
                _ => Stage::Finishing { was_needless: outcome == Withholding::Needless },
            };
        }
    }

    /// Returns whether this leader may upload its entries up to `index`. If not, it works on that.
    #[cfg(feature = "webrtc")]
    pub fn clears_upload(&mut self, node: &Node, index: LogIndex) -> bool {
        // The index may be from the branch that this node has just left.
        let index = index.min(node.last());
        self.held_uploads = self.held_uploads.max(index);
        !node.config().holds_newcomers || (self.term == node.term() && self.cleared >= index)
    }

    /// Returns whether a witness couldn't admit anybody if this leader left now.
    pub fn is_needed_by_witness(&self, node: &Node) -> bool {
        let lacks_snapshot = node.cutoff() > LogIndex(0) && node.witness_lacks_snapshot(node.cutoff());
        lacks_snapshot || (self.work.is_some() && node.heard_witnesses().next().is_some())
    }

    fn find_work(&mut self, now: Moment, node: &Node) {
        let read = std::mem::replace(&mut self.read, node.last());
        let mut new = (read.0 + 1..=node.last().0).rev().map(LogIndex);
        // Nothing is known about the entries that a snapshot has replaced.
        if let Some(last) = new.find(|index| node.entry(*index).is_none_or(is_work)) {
            self.work = Some(OpenWork { last, began_at: self.work.map_or(now, |work| work.began_at), grew_at: now });
        }
    }
}

#[derive(QueryData)]
#[query_data(mutable)]
pub struct Gate {
    node: &'static mut ConsensusNode,
    newcomers: &'static mut Newcomers,
    branches: &'static mut Branches,
    background: &'static Background,
    shutdown: &'static Shutdown,
    notices: &'static Notices,
    sessions: &'static Sessions,
}

pub fn clear(mut clock: ResMut<Clock>, mut gates: Query<Gate>) {
    for mut gate in &mut gates {
        let is_witness = gate.node.0.config().witness;
        if is_witness {
            gate.hear_leader();
        }
        let node = &gate.node.0;
        if !node.config().holds_newcomers {
            continue;
        }
        let leads = node.role() == Role::Leader;
        if gate.newcomers.term != node.term() || !leads {
            *gate.newcomers = Newcomers { term: node.term(), ..Newcomers::default() };
        }
        if leads && is_witness {
            gate.clear_as_witness();
        } else if leads {
            gate.newcomers.find_work(clock.now, node);
            gate.begin_batch(&mut clock);
            gate.advance_batch(&mut clock);
            gate.tell_witnesses(&mut clock);
        }
        let is_secluded = gate.branches.shelf.privacy().is_secluded();
        gate.node.0.seclude(is_secluded);
    }
}

impl GateItem<'_, '_> {
    fn begin_batch(&mut self, clock: &mut Clock) {
        let (node, newcomers) = (&self.node.0, &mut *self.newcomers);
        if newcomers.batch.is_some() {
            return;
        }
        let is_open = newcomers.is_broadcasting || node.heard_witnesses().next().is_some();
        let due = match newcomers.work.filter(|_| is_open) {
            Some(_) if self.shutdown.asked_at.is_some() => clock.now,
            Some(work) => (work.grew_at + PAUSE).min(work.began_at + WAIT_MAX),
            None => Moment::NEVER,
        };
        let nodes = BTreeSet::from_iter(node.held_newcomers());
        let is_secluded = self.branches.shelf.privacy().is_secluded();
        if nodes.is_empty() && !is_secluded && newcomers.held_uploads <= newcomers.cleared && clock.now < due {
            clock.wake_at(due);
        } else if self.branches.is_amid_merge(clock.now, node) {
            clock.wake_at(clock.now + CHECK_INTERVAL);
        } else {
            newcomers.batch = Some(Batch { nodes, last: node.last(), is_secluded, stage: Stage::Applying });
        }
    }

    fn advance_batch(&mut self, clock: &mut Clock) {
        let (now, node, newcomers) = (clock.now, &mut self.node.0, &mut *self.newcomers);
        let Some(batch) = &mut newcomers.batch else { return };
        match batch.stage {
            Stage::Applying => {
                let request = self.background.runner().and_then(|runner| runner.withhold_request());
                if let Some(request) = request.filter(|it| it.applied >= batch.last)
                    && let Ok(serial) = node.propose(now, request.command)
                {
                    batch.stage = Stage::Proposed(serial);
                }
            }
            Stage::Refused { index, retry_at } if node.last() == index && now < retry_at => {
                return clock.wake_at(retry_at);
            }
            Stage::Refused { .. } => newcomers.batch = None,
            Stage::Finishing { was_needless } if node.snapshot_index() >= node.cutoff() => {
                batch.nodes.iter().for_each(|newcomer| node.clear_newcomer(*newcomer));
                if batch.is_secluded {
                    self.branches.end_seclusion(node, was_needless);
                }
                newcomers.cleared = batch.last;
                newcomers.work =
                    newcomers.work.filter(|it| it.last > batch.last).map(|it| OpenWork { began_at: now, ..it });
                newcomers.batch = None;
            }
            Stage::Proposed(_) | Stage::Finishing { .. } => {}
        }
        clock.wake_at(now + CHECK_INTERVAL);
    }

    fn tell_witnesses(&mut self, clock: &mut Clock) {
        let (node, newcomers) = (&self.node.0, &mut *self.newcomers);
        let (told, repeat_at) = newcomers.told;
        let cleared = node.position_at(node.commit()).filter(|_| newcomers.work.is_none()).unwrap_or(told);
        if cleared == told && clock.now < repeat_at {
            return;
        }
        for (witness, _) in node.heard_witnesses() {
            let _ = self.sessions.lock().send(witness, Notice::Cleared(cleared).payload());
            newcomers.told = (cleared, clock.now + NOTICE_INTERVAL);
        }
    }

    fn hear_leader(&mut self) {
        let (node, shelf) = (&mut self.node.0, &mut self.branches.shelf);
        for (from, _, notice) in &self.notices.0 {
            if let Notice::Cleared(position) = *notice
                && node.leader() == Some(*from)
                // A new leader that has cleared nothing yet doesn't take back what the last one has said.
                && shelf.privacy().cleared.is_none_or(|known| known != position && position.index > LogIndex(0))
            {
                shelf.change_privacy(|privacy| privacy.cleared = Some(position));
            }
        }
        if shelf.privacy().cleared.is_some() {
            node.hold_newcomers();
        }
    }

    /// If the last player has vanished right after a change, newcomers wait for another one.
    fn clear_as_witness(&mut self) {
        let (node, newcomers) = (&mut self.node.0, &mut *self.newcomers);
        let held = Vec::from_iter(node.held_newcomers());
        let is_clear = |cleared: LogPosition| {
            node.position_at(cleared.index) == Some(cleared)
                && node.snapshot_index() >= node.cutoff()
                && !node.entries().any(|entry| entry.index > cleared.index && is_work(entry))
        };
        let is_asked = !held.is_empty() || newcomers.held_uploads > newcomers.cleared;
        if is_asked && self.branches.shelf.privacy().cleared.is_some_and(is_clear) {
            newcomers.cleared = node.last();
            held.into_iter().for_each(|newcomer| node.clear_newcomer(newcomer));
        }
    }
}

fn is_work(entry: &Entry) -> bool {
    let Payload::Command(command) = &entry.payload else { return false };
    Worth::of(bare(&command.as_given(entry.term).body)) == Worth::Work
}
