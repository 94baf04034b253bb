//! Says in plain words what a node has done, and why. The decisions and their reasons come from the node's own trace.

use super::frame::label;
use bevy_quorum::{
    playtest::{InFlight, Observation},
    raft::{Action, Input, LogPosition, Message, MessageBody as Body, NodeId, Reason},
};
use std::collections::{BTreeMap, BTreeSet};

/// The number of decisions that a sentence names, and of entries that a message's text lists.
const LISTED_MAX: usize = 8;
/// Ids up to this one are written as names.
const NAMED_MAX: u64 = 99;

/// Returns the sentence for a step, and whether it is only about heartbeats. Returns `None` if nothing has happened.
pub fn explain(seen: &Observation, sent: &[InFlight]) -> Option<(String, bool)> {
    // The message that was received says as much.
    let is_told = |action: &Action| !matches!(action, Action::Durable(_));
    let actions: Vec<Action> = seen.steps.iter().map(|step| step.action).filter(is_told).collect();
    let received = if let Some(Input::Receive { message, .. }) = &seen.input { Some(message) } else { None };
    let is_undecided = actions.is_empty() && seen.faults.is_empty();
    if is_undecided && sent.is_empty() && received.is_none() {
        return None;
    }
    let is_routine = is_undecided && received.into_iter().chain(sent.iter().map(|it| it.message)).all(is_heartbeat);
    let deeds: Vec<String> = actions.iter().take(LISTED_MAX).map(decision).chain(sendings(sent)).collect();
    let what = match (cause(seen, &actions), &deeds[..]) {
        (Some(cause), []) => format!("{cause}, and only takes note of it"),
        (Some(cause), _) => format!("{cause}, so it {}", list(&deeds)),
        (None, []) => "goes on".to_owned(),
        (None, _) => list(&deeds),
    };
    let faults: String = seen.faults.iter().rev().take(LISTED_MAX).rev().map(|fault| format!("({fault}) ")).collect();
    let difference = actions.iter().find_map(difference).map(|text| format!(" Unlike in the paper, {text}."));
    Some((format!("{faults}S{} {what}.{}", seen.node, difference.unwrap_or_default()), is_routine))
}

/// Returns the reason for an action that readers of the Raft paper wouldn't expect.
fn difference(action: &Action) -> Option<&'static str> {
    Some(match action {
        Action::CountCopies { .. } => "it needn't wait for the leader: two of three are a majority",
        Action::PreVote => "it asks whether it could win before it raises its term",
        Action::CatchUp(_) => "a candidate may catch up, because the voter with the newer log may be unable to lead",
        Action::Follow { reason: Reason::NoMajority, .. } => "a leader that is cut off steps down by itself",
        Action::Store(_) => "the nodes first agree on a snapshot's digest",
        _ => return None,
    })
}

fn cause(seen: &Observation, actions: &[Action]) -> Option<String> {
    let campaigns = actions.iter().any(|action| matches!(action, Action::PreVote | Action::Campaign { .. }));
    Some(match seen.input.as_ref()? {
        Input::Receive { from, message, .. } => format!("receives {} from S{}", message_name(message), from.0),
        Input::Wake if campaigns => "has heard from no leader in time".into(),
        Input::Wake => "is woken by its timer".into(),
        Input::Persisted(_) => "has finished a write to its disk".into(),
        Input::Linked(joiner) => format!("is linked to S{}", joiner.node.0),
        Input::Unlinked(node) => format!("has lost its link to S{}", node.0),
        Input::Snapshotted { .. } => "gets the state from its game".into(),
        Input::SnapshotArriving(_) | Input::SnapshotFetched { .. } => "gets a snapshot from the members".into(),
        Input::Priority(_) => "gets another priority".into(),
        Input::Transfer { .. } => "is asked to hand over".into(),
        Input::Leave => "is about to close".into(),
    })
}

fn decision(action: &Action) -> String {
    match action {
        Action::Lead(_) => "becomes the leader with a majority of the votes".into(),
        Action::CountVote { .. } => "counts the answer".into(),
        Action::Receive(index) => format!("stores the entries up to {index}"),
        other => with_names(&other.to_string().replace(": ", " because ")),
    }
}

fn sendings(sent: &[InFlight]) -> impl Iterator<Item = String> {
    let mut receivers: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    sent.iter().for_each(|it| _ = receivers.entry(message_name(it.message)).or_default().insert(format!("S{}", it.to)));
    receivers.into_iter().map(|(name, nodes)| format!("sends {name} to {}", list(&Vec::from_iter(nodes))))
}

fn list(items: &[String]) -> String {
    match items {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => items.concat(),
    }
}

/// Replaces the ids of nodes with their names.
pub fn with_names(text: &str) -> String {
    let ids = text.split(|letter: char| !letter.is_ascii_hexdigit()).filter(|word| word.len() == 16);
    let numbers = ids.filter_map(|id| u64::from_str_radix(id, 16).ok()).filter(|number| *number <= NAMED_MAX);
    numbers.fold(text.to_owned(), |text, number| text.replace(&NodeId(number).to_string(), &format!("S{number}")))
}

pub fn is_heartbeat(message: &Message) -> bool {
    matches!(message.body, Body::Heartbeat { .. } | Body::HeartbeatReply { .. })
}

pub fn message_name(message: &Message) -> &'static str {
    match message.body {
        Body::PreVote { .. } => "a pre-vote request",
        Body::PreVoteReply { granted: true, .. } => "a pre-vote",
        Body::PreVoteReply { .. } => "the refusal of a pre-vote",
        Body::Vote { .. } => "a vote request",
        Body::VoteReply { granted: true } => "a vote",
        Body::VoteReply { .. } => "the refusal of a vote",
        Body::Append { .. } => "an append",
        Body::Appended { .. } => "an acknowledgement",
        Body::Mismatch { .. } => "the refusal of an append",
        Body::CommitUpdate { commit, durable } if durable > commit.index => "word of a finished write",
        Body::CommitUpdate { .. } => "the commit index",
        Body::Heartbeat { .. } => "a heartbeat",
        Body::HeartbeatReply { .. } => "a heartbeat's answer",
        Body::CatchUp { .. } => "a request for missing entries",
        Body::CatchUpReply { .. } => "missing entries",
        Body::Outdated => "word of a later term",
        Body::Forward { .. } => "proposed commands",
        Body::Forwarded { .. } => "a receipt for commands",
        Body::UnknownSession { .. } => "word that a session is over",
        Body::ReadIndex { .. } => "a request for the read index",
        Body::ReadIndexReply { .. } => "the read index",
        Body::TimeoutNow { .. } => "a request to take over",
        Body::Retire => "a request to retire",
        Body::ChangeMembership(_) => "a request to change the members",
        Body::ViewOnly { .. } => "word of a lost permission",
        Body::LostEntries { .. } => "word of lost entries",
        Body::Snapshot { .. } => "a piece of a snapshot",
        Body::SnapshotReceived { .. } => "a receipt for a snapshot",
    }
}

/// Returns what a message says, in its sender's words.
pub fn message_text(message: &Message) -> String {
    let entry = |it: &LogPosition| format!("entry {} of term {}", it.index, it.term);
    match &message.body {
        Body::PreVote { last } => format!("Would you vote for me? My log ends with {}.", entry(last)),
        Body::PreVoteReply { granted, .. } => {
            format!("I {} vote for you.", if *granted { "would" } else { "wouldn't" })
        }
        Body::Vote { last, .. } => format!("Vote for me. My log ends with {}.", entry(last)),
        Body::VoteReply { granted } => format!("You {} my vote.", if *granted { "have" } else { "don't get" }),
        Body::Append { previous, entries, commit, .. } | Body::CatchUpReply { previous, entries, commit, .. } => {
            let labels: Vec<&str> = entries.iter().take(LISTED_MAX).map(label).collect();
            let more = if entries.iter().count() > LISTED_MAX { " …" } else { "" };
            format!(
                "If you have {}, append [{}{more}]. My commit index is {commit}.",
                entry(previous),
                labels.join(" ")
            )
        }
        Body::Appended { matched } => format!("My disk has your log up to entry {matched}."),
        Body::Mismatch { hint, .. } => format!("Our logs agree at most up to {}.", entry(hint)),
        Body::CommitUpdate { commit, durable } if *durable > commit.index => {
            format!("My disk has my log up to entry {durable}. I have committed {}.", entry(commit))
        }
        Body::Heartbeat { commit, .. } | Body::CommitUpdate { commit, .. } => {
            format!("I lead, and have committed {}.", entry(commit))
        }
        Body::HeartbeatReply { .. } => "I still follow you.".into(),
        Body::Forward { commands, .. } => format!("Append {} of my commands.", commands.len()),
        Body::Snapshot { mark, total, bytes, .. } => {
            format!("Here are {} of the {total} bytes of the state at {}.", bytes.len(), entry(mark))
        }
        other => format!("{other:?}"),
    }
}
