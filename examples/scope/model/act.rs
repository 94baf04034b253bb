//! What a person can do to a cluster.

use super::sentence::message_name;
use bevy_quorum::{
    playtest::Cluster,
    raft::{NodeId, Permission},
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub const NODES_MAX: usize = 7;
const IMPOSSIBLE: &str = "That isn't possible at this step.";
const DELAY: Duration = Duration::from_millis(200);

/// An intervention. The numbers are those of nodes, or the ids of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Act {
    Crash(u64),
    Restart(u64),
    TimeOut(u64),
    Remove(u64),
    Propose(u64),
    Add,
    Cut(u64, u64),
    Mend(u64, u64),
    Drop(u64),
    Delay(u64),
    /// Gives a cluster that has just started the rule for going on without a majority.
    AllowBranches,
    Found(u64),
    /// The first node welcomes the second.
    Welcome(u64, u64),
    MoveBack(u64),
}

impl Act {
    /// Carries this out after a number of earlier `proposals`. Returns what has happened, or why nothing has.
    pub fn carry_out(self, cluster: &mut Cluster, proposals: usize) -> Result<String, String> {
        if !self.is_possible(cluster) {
            return Err(IMPOSSIBLE.into());
        }
        let command = char::from(b'A' + (proposals % 26) as u8);
        let sentence = self.describe(cluster, command);
        match self {
            Self::Crash(node) => cluster.kill(node),
            Self::Restart(node) => cluster.restart(node),
            Self::TimeOut(node) => cluster.time_out(node),
            Self::Remove(node) => {
                let leader = cluster.leader().ok_or("Only a leader can remove a member. Wait until there is one.")?;
                if !cluster.node(leader).membership().members.contains_key(&NodeId(node)) {
                    return Err(format!("S{node} isn't a member."));
                }
                cluster.remove(leader, node).map_err(|reason| format!("S{leader} refuses: {reason}."))?;
            }
            Self::Propose(node) => {
                cluster
                    .propose_at(node, command.to_string().into())
                    .map_err(|reason| format!("S{node} refuses: {reason}."))?;
            }
            Self::Add => _ = cluster.join(Permission::Editor),
            Self::Cut(a, b) => cluster.disconnect(a, b),
            Self::Mend(a, b) => cluster.reconnect(a, b),
            Self::AllowBranches => cluster.allow_branches(),
            Self::Found(node) => cluster.found_branch(node).ok_or(IMPOSSIBLE)?,
            Self::Welcome(leader, guest) => cluster.welcome(leader, guest).ok_or(IMPOSSIBLE)?,
            Self::MoveBack(node) => cluster.move_back(node).ok_or(IMPOSSIBLE)?,
            Self::Drop(id) => _ = cluster.drop_message(id),
            Self::Delay(id) => _ = cluster.delay_message(id, DELAY),
        }
        Ok(sentence)
    }

    fn is_possible(self, cluster: &Cluster) -> bool {
        let exists = |node: u64| cluster.numbers().any(|other| other == node);
        match self {
            Self::Crash(node) | Self::Propose(node) => exists(node) && cluster.is_running(node),
            Self::Restart(node) => exists(node) && !cluster.is_running(node) && !cluster.is_ruined(node),
            Self::TimeOut(node) => exists(node) && cluster.election_timer(node).is_some(),
            Self::Remove(node) | Self::Found(node) | Self::Welcome(node, _) | Self::MoveBack(node) => exists(node),
            Self::AllowBranches => {
                cluster.elapsed().is_zero() && cluster.numbers().all(|it| cluster.disk(it).log.len() == 1)
            }
            Self::Add => cluster.numbers().count() < NODES_MAX,
            Self::Cut(a, b) | Self::Mend(a, b) => exists(a) && exists(b) && a != b,
            Self::Drop(id) | Self::Delay(id) => cluster.in_flight().any(|message| message.id == id),
        }
    }

    fn describe(self, cluster: &Cluster, command: char) -> String {
        let message = |id: u64| {
            let flight = cluster.in_flight().find(|it| it.id == id);
            flight.map(|it| format!("{} from S{} to S{}", message_name(it.message), it.from, it.to)).unwrap_or_default()
        };
        match self {
            Self::Crash(node) => format!("S{node} crashes, and keeps only what is on its disk."),
            Self::Restart(node) => {
                format!("S{node} restarts as a follower, with the term, the vote and the log on its disk.")
            }
            Self::TimeOut(node) => format!("The timer of S{node} runs out early."),
            Self::Remove(node) => format!("The leader is asked to remove S{node}."),
            Self::Propose(node) => format!("A player at S{node} proposes {command}."),
            Self::Add => format!("S{} arrives with an invitation and an empty log.", cluster.numbers().count() + 1),
            Self::Cut(a, b) => format!("The link between S{a} and S{b} is cut."),
            Self::Mend(a, b) => format!("The link between S{a} and S{b} works again."),
            Self::AllowBranches => "The room gets the rule to go on without a majority.".to_owned(),
            Self::Found(node) => format!("S{node} stops waiting, and founds a branch."),
            Self::Welcome(leader, guest) => format!("S{guest} asks S{leader} to take it."),
            Self::MoveBack(node) => format!("S{node} sets its log aside, and moves to the better branch."),
            Self::Drop(id) => format!("The network loses {}.", message(id)),
            Self::Delay(id) => format!("The network delays {} by {DELAY:?}.", message(id)),
        }
    }
}
