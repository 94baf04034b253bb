//! The log of a branch that this node has left. The node goes on from it if its new branch vanishes.

use super::journal::kept_in;
use crate::{
    blobs::BlobKey,
    migrate::pairs,
    raft::{
        Ballot, Config, Durable, Entry, InvitationKeys, Kept, KeptIds, Ledger, LogIndex, LogPosition, MEMBERS_MAX,
        Member, Membership, Moment, Node, NodeId, Payload, Permission, Rule, Serial, Snapshot, Standing, Stretch, Term,
    },
    room::ReferenceReader,
    wire::Expiring,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};

/// The maximum number of blobs in a former branch's snapshot that are kept.
const BLOBS_MAX: usize = 4_096;

/// A node's log and snapshot at the moment when it left their branch.
#[derive(Serialize, Deserialize)]
pub struct Former {
    pub term: Term,
    /// The room's part and the game's state.
    snapshot: Option<(Bytes, Bytes)>,
    base: LogPosition,
    log: Vec<Entry>,
    commit: LogIndex,
    pub ledger: Option<Ledger>,
    pub invitations: InvitationKeys,
    pub permission: Permission,
    /// Whether the node has to keep what the winner lacks.
    is_kept: bool,
    pub blobs: BTreeSet<BlobKey>,
}

impl Former {
    pub fn of(node: &Node, is_kept: bool, reader: Option<ReferenceReader>) -> Self {
        let mut former = Self {
            term: node.term(),
            snapshot: node.snapshot().map(|snapshot| (snapshot.room(), snapshot.state.clone())),
            base: node.base(),
            log: node.entries().cloned().collect(),
            commit: node.commit(),
            ledger: node.ledger().cloned(),
            invitations: node.committed_membership().1.invitations,
            permission: node.membership().members.get(&node.id()).map_or(Permission::Viewer, |it| it.permission),
            is_kept,
            blobs: BTreeSet::new(),
        };
        if let Some(ReferenceReader { in_state, in_command, .. }) = reader {
            former.blobs = former.commands().iter().filter_map(|kept| in_command(&kept.body)).collect();
            former.blobs.extend(node.snapshot().and_then(|it| in_state(&it.state, BLOBS_MAX)).into_iter().flatten());
        }
        former
    }

    /// Takes another node's committed log, which leads to `end`.
    #[cfg(feature = "webrtc")]
    pub fn of_stretch(stretch: &Stretch, end: &crate::raft::Replica, permission: Permission) -> Self {
        Self {
            term: stretch.entries.last().map_or(stretch.base().term, |entry| entry.term),
            snapshot: stretch.snapshot.as_ref().map(|snapshot| (snapshot.room(), snapshot.state.clone())),
            base: stretch.base(),
            log: stretch.entries.clone(),
            commit: end.index,
            ledger: end.ledger().cloned(),
            invitations: end.membership.invitations,
            permission,
            is_kept: true,
            blobs: BTreeSet::new(),
        }
    }

    pub fn commands(&self) -> Vec<Kept> {
        kept_in(&self.log, self.commit, self.invitations.fingerprint())
    }

    /// Returns how many of a node's commands with a time limit only this branch has committed.
    pub fn count_expired(&self, node: &Node) -> usize {
        let is_lost = |entry: &&Entry| entry.index > node.base().index && !node.continues(entry.position());
        let is_own = |entry: &&Entry| {
            matches!(&entry.payload, Payload::Command(command) if command.author == node.id()
                && Expiring::open(&command.body).is_some_and(|it| !it.command.is_empty()))
        };
        self.log.iter().take_while(|entry| entry.index <= self.commit).filter(is_lost).filter(is_own).count()
    }

    /// Returns the commands that the node has to look after.
    pub fn decided(&self) -> KeptIds {
        match &self.ledger {
            _ if !self.is_kept => KeptIds::default(),
            Some(ledger) => ledger.ids(),
            None => self.commands().iter().map(Kept::id).collect(),
        }
    }

    pub fn work(&self) -> u64 {
        self.ledger.as_ref().map_or(0, Ledger::work)
    }

    /// Returns whether a branch with this ledger lacks commands from before the rule. Their serials have gaps, so they
    /// can't be counted.
    pub fn has_more_of_run_zero(&self, ledger: &Ledger) -> bool {
        let has_logged = || self.commands().iter().all(|kept| kept.serial.run() > 0 || ledger.covers(kept));
        let last_term_before_rule = self.ledger.as_ref().map_or(self.term, |own| own.start.term);
        let has_parted = pairs::have_parted(last_term_before_rule, ledger.start.term);
        self.is_kept
            && (has_parted || !ledger.includes_run_zero(self.ledger.as_ref(), self.base.index) || !has_logged())
    }

    pub fn last(&self) -> LogIndex {
        self.log.last().map_or(self.base.index, |entry| entry.index)
    }

    pub fn stretch(&self) -> Stretch {
        let snapshot = self.snapshot.clone().and_then(|(room, state)| Snapshot::from_parts(&room, state)).map(Arc::new);
        Stretch { snapshot, entries: self.log.clone() }
    }

    /// Returns a store with this log.
    pub fn contents(&self) -> Durable {
        let Stretch { snapshot, entries: log } = self.stretch();
        let ballot = Ballot { term: self.term, vote: None };
        Durable { ballot, snapshot, base: self.base, log, commit: self.commit, ..Durable::default() }
    }

    /// Returns the store of a node that founds a branch from this one. It never resumes this one, because it has
    /// forgotten its votes. With `invitations`, the node becomes the only member and owner of another room.
    pub fn founded_by(
        &self,
        (id, key): (NodeId, [u8; 32]),
        (term, rule): (Term, Rule),
        last_serial: Serial,
        invitations: Option<InvitationKeys>,
    ) -> Durable {
        // A session beyond the log makes the founder begin a new one.
        let session = Some(LogIndex(u64::MAX));
        let durable = Durable { session, last_serial, ..self.contents() };
        let mut node = Node::new(id, Config::default(), 0, durable, Moment::ZERO);
        let (mut membership, permission) = match invitations {
            Some(invitations) => (Membership { invitations, ..Membership::default() }, Permission::Owner),
            None => (node.membership().clone(), self.permission),
        };
        membership.members.insert(id, Member { standing: Standing::Voter, permission, key, session: LogIndex(0) });
        if let Some(displaced) = node.most_idle_member().filter(|_| membership.members.len() > MEMBERS_MAX) {
            membership.members.remove(&displaced);
        }
        node.found(Moment::ZERO, term, membership, rule, true);
        Durable { commit: node.last(), ..node.contents() }
    }
}
