//! The events of a node that leaves a branch, and later returns without its log and its votes.

use super::{
    machine::{Action, Machine},
    model::Bounds,
    state::State,
};
use bevy_quorum::raft::{LogIndex, Membership, Node, NodeId, Role};

const TRAVELLER: NodeId = NodeId(3);
const FIRST_SESSION: LogIndex = LogIndex(1);

pub fn may_return(machine: &Machine) -> bool {
    machine.node.id() == TRAVELLER && machine.disk.session == Some(FIRST_SESSION)
}

pub fn actions_at(state: &State, bounds: &Bounds, at: usize) -> Vec<Action> {
    let machine = &state.machines[at].value;
    let welcome = |members: &Membership| Some(members.members[&TRAVELLER].session).filter(|it| *it > FIRST_SESSION);
    if machine.is_away {
        let committed = |node: &Node| node.position_at(welcome(node.committed_membership().1)?);
        return state.nodes().filter_map(committed).map(|it| Action::Return(it, bounds.branch_mutant)).collect();
    }
    let is_asked = machine.node.role() == Role::Leader && state.machines.iter().any(|it| it.value.is_away);
    let welcomes = (is_asked && welcome(machine.node.membership()).is_none()).then_some(Action::Welcome(TRAVELLER));
    let departs = (state.used.departures < bounds.departures && may_return(machine)).then_some(Action::Depart);
    welcomes.into_iter().chain(departs).collect()
}
