//! Tells a story by acting on a real cluster, and waiting for what the text says.

use crate::model::{Act, Flight, Frame, NodeView, run::Run};
use bevy_quorum::raft::{MessageBody, Role};

/// The number of steps after which a story gives up waiting. That happens only with a bug.
const PATIENCE: usize = 2_000;

/// A part of a story. It begins after the last step of the one before.
#[derive(Clone, Copy, Debug)]
pub struct Chapter {
    pub text: &'static str,
    pub last_step: usize,
}

/// All methods return `None` once the run has taken another turn than the story.
pub struct Director {
    pub run: Run,
    pub chapters: Vec<Chapter>,
}

impl Director {
    /// Ends a chapter, with the text that describes it.
    pub fn say(&mut self, text: &'static str) -> Option<()> {
        self.run.verdict.is_none().then(|| self.chapters.push(Chapter { text, last_step: self.run.frames.len() - 1 }))
    }

    pub fn act(&mut self, acts: impl IntoIterator<Item = Act>) -> Option<()> {
        acts.into_iter().try_for_each(|act| self.run.act(act).ok())
    }

    pub fn until(&mut self, is_done: impl Fn(&Frame) -> bool) -> Option<()> {
        self.losing(|_, _| false, is_done)
    }

    /// Runs until something is true, and drops the messages that are to be lost in the meantime.
    pub fn losing(
        &mut self,
        is_lost: impl Fn(&Frame, &Flight) -> bool,
        is_done: impl Fn(&Frame) -> bool,
    ) -> Option<()> {
        for _ in 0..PATIENCE {
            let frame = self.run.last();
            let arrives = |flight: &&Flight| frame.node(flight.to).is_some_and(|node| node.role.is_some());
            match frame.flights.iter().filter(arrives).find(|flight| is_lost(frame, flight)) {
                Some(flight) => self.act([Act::Drop(flight.id)])?,
                None if is_done(frame) => return Some(()),
                None => self.run.reach(self.run.frames.len()).then_some(())?,
            }
        }
        None
    }

    /// Makes a node the leader, by losing the requests of all other candidates.
    pub fn elect(&mut self, node: u64) -> Option<()> {
        let is_lost = |_: &Frame, flight: &Flight| match flight.message.body {
            MessageBody::PreVote { .. } | MessageBody::Vote { .. } => flight.from != node,
            // Unlike in the paper, a candidate can fetch the entries that it lacks.
            MessageBody::CatchUp { .. } => true,
            _ => false,
        };
        self.losing(is_lost, all([node], leads))
    }

    /// Lets S1 win the first election.
    pub fn begin(&mut self) -> Option<()> {
        self.act([Act::TimeOut(1)])?;
        self.until(|frame| frame.nodes.iter().all(|node| node.commit == 2))
    }
}

/// Returns whether something is true of all these nodes.
pub fn all<const N: usize>(nodes: [u64; N], holds: impl Fn(&NodeView) -> bool) -> impl Fn(&Frame) -> bool {
    move |frame| nodes.iter().all(|number| frame.node(*number).is_some_and(&holds))
}

pub fn leads(node: &NodeView) -> bool {
    node.role == Some(Role::Leader)
}

pub fn has(command: &str) -> impl Fn(&NodeView) -> bool {
    move |node| node.log.iter().any(|cell| cell.label == command)
}

pub fn has_committed(command: &str) -> impl Fn(&NodeView) -> bool {
    move |node| node.log.iter().any(|cell| cell.label == command && cell.index <= node.commit)
}

pub fn has_voters(voters: &[u64]) -> impl Fn(&NodeView) -> bool {
    move |node| node.voters == voters && node.commit == node.last()
}
