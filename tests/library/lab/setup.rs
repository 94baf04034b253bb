//! What a node finds on its disk when it starts.

use super::{A, B, C, D, Lab, ME, entry, membership};
use bevy_quorum::raft::{Ballot, Config, Durable, Entry, LogIndex, Moment, Node, NodeId, Payload, Snapshot, Term};

/// Describes a node before it starts: its settings, its clock and its disk.
#[derive(Clone)]
pub struct Setup {
    pub id: NodeId,
    pub config: Config,
    pub disk: Durable,
    pub now: Moment,
}

impl Setup {
    /// Describes a node that starts from this disk.
    pub fn from_disk(disk: Durable) -> Self {
        Self { id: ME, config: Config::default(), disk, now: Moment::ZERO }
    }

    /// Describes a node in term 1 whose log contains only the configuration with these members.
    pub fn with_members(voters: &[NodeId], learners: &[NodeId]) -> Self {
        let first = Entry { payload: Payload::Membership(membership(voters, learners).into()), ..entry(1, 1) };
        let ballot = Ballot { term: Term(1), vote: None };
        Self::from_disk(Durable { ballot, log: vec![first], commit: LogIndex(1), ..Durable::default() })
    }

    pub fn three_voters() -> Self {
        Self::with_members(&[ME, A, B], &[])
    }

    pub fn five_voters() -> Self {
        Self::with_members(&[ME, A, B, C, D], &[])
    }

    /// Adds empty entries of these terms to the log. The node is in the last of them.
    pub fn log(self, terms: &[u64]) -> Self {
        let next = self.disk.log.last().map_or(self.disk.base.index, |last| last.index).next().0;
        self.entries(terms.iter().zip(next..).map(|(term, index)| entry(*term, index)))
    }

    /// Adds these entries to the log. The node is in the term of the last one.
    pub fn entries(mut self, entries: impl IntoIterator<Item = Entry>) -> Self {
        self.disk.log.extend(entries);
        self.disk.ballot.term = self.disk.log.last().map_or(self.disk.ballot.term, |last| last.term);
        self
    }

    /// Replaces the log so far with a snapshot.
    pub fn snapshot(mut self, snapshot: Snapshot) -> Self {
        self.disk.base = snapshot.position;
        self.disk.commit = snapshot.position.index;
        self.disk.ballot.term = snapshot.position.term;
        self.disk.log.clear();
        self.disk.snapshot = Some(snapshot.into());
        self
    }

    /// Puts the node into this term, in which it has not voted.
    pub fn term(mut self, term: u64) -> Self {
        self.disk.ballot.term = Term(term);
        self
    }

    /// Tells the node that the log is committed up to this index. Otherwise, only the first entry or the snapshot is.
    pub fn committed(mut self, index: u64) -> Self {
        self.disk.commit = LogIndex(index);
        self
    }

    pub fn config(mut self, config: Config) -> Self {
        self.config = config;
        self
    }

    /// Lets the node make this mistake.
    #[cfg(feature = "playtest")]
    pub fn mutant(mut self, mutant: Option<bevy_quorum::raft::Mutant>) -> Self {
        self.config.mutant = mutant;
        self
    }

    pub fn start(self) -> Lab {
        let Self { id, config, disk, now } = self;
        Lab::new(Node::new(id, config, 1, disk, now), now)
    }
}
