//! What happens before the first state of a scope, so that the checker can start from an interesting one.

use super::{
    machine::Action,
    model::{Bounds, Cache, Event, Scope, outdated},
    state::State,
};
use bevy_quorum::raft::{Message, MessageBody, NodeId, Role};

/// The maximum number of rounds in an exchange.
const ROUNDS_MAX: usize = 20;

/// A step of a history. Machines are identified by their index.
#[derive(Clone, Debug)]
pub enum Step {
    /// A node learns the latest term, campaigns in the next one, and wins the votes of these machines. No other message
    /// arrives.
    Elect(usize, &'static [usize]),
    /// A machine performs an action, if possible.
    Perform(usize, Action),
    /// All messages among these machines arrive, until they have nothing more to send.
    Exchange(&'static [usize]),
}

impl Scope {
    /// Returns the state after the history. Every write was durable immediately, and all messages left in flight are
    /// lost.
    pub fn replay_history(&self, mut state: State) -> State {
        let bounds = Bounds { slow_disks: false, ..self.bounds };
        let scope = Self { bounds, cache: Cache::default(), ..self.clone() };
        for step in &self.history {
            match step {
                Step::Elect(at, voters) => scope.elect(&mut state, *at, voters),
                Step::Perform(at, action) => scope.try_action(&mut state, *at, action),
                Step::Exchange(machines) => scope.exchange(&mut state, machines, |_| true),
            }
        }
        state.end_history();
        state
    }

    fn try_action(&self, state: &mut State, at: usize, action: &Action) {
        let _impossible = self.apply(state, &Event::At(at, action.clone()));
    }

    fn elect(&self, state: &mut State, at: usize, voters: &[usize]) {
        state.network.lose_everything();
        let id = state.id(at);
        for other in state.machines.clone() {
            if other.value.disk.ballot.term > state.node(at).term() {
                self.try_action(state, at, &outdated(&other.value, id));
            }
        }
        self.try_action(state, at, &Action::Wake);
        self.try_action(state, at, &Action::WinPreVote);
        let all: Vec<usize> = voters.iter().copied().chain([at]).collect();
        self.exchange(state, &all, |message| {
            matches!(message.body, MessageBody::Vote { .. } | MessageBody::VoteReply { .. })
        });
        assert_eq!(state.node(at).role(), Role::Leader, "the history elects this leader");
    }

    /// Delivers the messages between these machines that `selects` accepts, until nothing changes.
    fn exchange(&self, state: &mut State, machines: &[usize], selects: impl Fn(&Message) -> bool) {
        let takes_part = |state: &State, node: NodeId| machines.iter().any(|at| state.id(*at) == node);
        for _ in 0..ROUNDS_MAX {
            let before = state.clone();
            let envelopes = before.network.envelopes().filter(|envelope| {
                let envelope = &envelope.value;
                selects(&envelope.message) && takes_part(&before, envelope.from) && takes_part(&before, envelope.to)
            });
            for event in envelopes.filter_map(|envelope| self.arrival(envelope)) {
                let _impossible = self.apply(state, &event);
            }
            if (&state.machines, &state.network) == (&before.machines, &before.network) {
                return;
            }
        }
        panic!("the exchange does not end: {:#?}", state.machines);
    }
}
