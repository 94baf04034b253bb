//! Writes the fuzzer's seed corpus: valid encodings of every kind.

use super::states::Step;
use bevy_quorum::{
    raft::{
        Ballot, Blocked, Command, Digest, Entry, InvitationKeys, LogIndex, LogPosition, LogTime, Marked, MemberChange,
        MembershipRequest, Message, MessageBody, Moment, NodeId, Payload, Permission, Serial, Term,
    },
    replicate::fuzzing::seal,
    wire::{self, Frame, FrameBody, Invitation, SessionTag, encode},
};
use bevy_quorum_test_support::in_repository;
use bytes::Bytes;
use std::fs;

const OFFER: &str = r#"{"Offer":{"username":"abcd","password":"abcdefghijklmnopqrstuv","fingerprint":[9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9,9],"candidates":[{"foundation":"1","priority":7,"address":{"Host":"192.0.2.2"},"port":5000}]}}"#;
const CANDIDATE: &str =
    r#"{"Candidate":{"foundation":"2","priority":6,"address":{"Relay":"2001:db8::7"},"port":5001}}"#;
const HERE: &str = r#"{"node":1,"incarnation":4,"body":"Here"}"#;
const REMOTE: &str = "00000000-0000-0000-0000-00000000000a";

/// Writes each seed to its own file.
pub fn write() {
    put("frames", frames());
    put("values", values());
    put("invitations", invitations());
    put("signals", signals());
    put("states", states());
    put(
        "rooms",
        [unhex(&golden("snapshot.txt")[0].1)[4..]
            .strip_suffix(b"board")
            .expect("the golden snapshot ends with its state")
            .to_vec()],
    );
}

fn put(name: &str, inputs: impl IntoIterator<Item = Vec<u8>>) {
    let folder = in_repository("fuzz/corpus").join(name);
    fs::create_dir_all(&folder).expect("the folder can be created");
    for (number, input) in inputs.into_iter().enumerate() {
        fs::write(folder.join(format!("{number:02}")), input).expect("the file can be written");
    }
}

/// Returns the name and value on each line of a golden file.
fn golden(file: &str) -> Vec<(String, String)> {
    let path = in_repository("src/golden").join(file);
    let text = fs::read_to_string(path).expect("the golden file exists");
    let words = |line: &str| line.split_once(' ').map(|(name, rest)| (name.to_owned(), rest.trim().to_owned()));
    text.lines().map(|line| words(line).unwrap_or((String::new(), line.to_owned()))).collect()
}

fn unhex(hex: &str) -> Vec<u8> {
    let digit = |offset: usize| u8::from_str_radix(&hex[offset..offset + 2], 16).expect("golden files are hexadecimal");
    (0..hex.len()).step_by(2).map(digit).collect()
}

fn encoded(value: &(impl serde::Serialize + ?Sized)) -> Vec<u8> {
    encode(value).expect("the value can be encoded")
}

pub fn frames() -> Vec<Vec<u8>> {
    let frame = |body| {
        let body = FrameBody::Payload(wire::Payload::Consensus(Message { term: Term(7), body }));
        Frame { tag: SessionTag([8; 8]), body }.encode().expect("the message fits a frame").to_vec()
    };
    let golden = golden("frames.txt").into_iter().map(|(_, hex)| unhex(&hex));
    golden.chain(messages().into_iter().map(frame)).collect()
}

fn at(term: u64, index: u64) -> LogPosition {
    LogPosition { term: Term(term), index: LogIndex(index) }
}

/// Returns one message of each kind.
fn messages() -> Vec<MessageBody> {
    let (last, sent, digest) = (at(6, 300), Moment(1 << 40), Digest([9; 32]));
    let entry = |index, payload| Entry { term: Term(6), index: LogIndex(index), time: LogTime(70_000), payload };
    let command = Command { author: NodeId(5), serial: Serial(251), body: Bytes::from_static(b"draw") };
    let entries = vec![entry(301, Payload::Empty), entry(302, Payload::Command(command)), entry(303, Payload::Mark)];
    let (index, bytes) = (LogIndex(301), Bytes::from_static(b"part"));
    let (commands, blocked) = (vec![(Serial(8), bytes.clone()), (Serial(9), Bytes::new())], Some(Blocked::Full));
    let marked = Marked { makes: true, made: Some((index, digest)), wants: Some(index), fetches: Some(index) };
    let entries = || entries.clone().into();
    vec![
        MessageBody::PreVote { last },
        MessageBody::PreVoteReply { asked: Term(8), granted: false, ahead: Some(last) },
        MessageBody::Vote { last, transfer: true },
        MessageBody::VoteReply { granted: true },
        MessageBody::Append { previous: last, entries: entries(), commit: index, durable: index, sent },
        MessageBody::Appended { matched: index },
        MessageBody::Mismatch { hint: last, sent },
        MessageBody::CommitUpdate { commit: last, durable: index },
        MessageBody::Heartbeat { commit: last, round: 3, election_timeout_ms: 400, sent },
        MessageBody::HeartbeatReply { priority: 100, round: 3, sent, marked },
        MessageBody::CatchUp { last },
        MessageBody::CatchUpReply { previous: last, entries: entries(), last: at(6, 303), commit: index },
        MessageBody::Outdated,
        MessageBody::Forward { session: LogIndex(2), after: Serial(7), commands, sent },
        MessageBody::Forwarded { appended: Serial(9), gap: true, blocked, sent },
        MessageBody::UnknownSession { session: LogIndex(2) },
        MessageBody::ReadIndex { question: 5 },
        MessageBody::ReadIndexReply { question: 5, index },
        MessageBody::TimeoutNow { last },
        MessageBody::Retire,
        MessageBody::ChangeMembership(MembershipRequest {
            change: MemberChange::Permit(NodeId(5), Permission::Viewer),
            invitations: InvitationKeys { epoch: 1, editor: [1; 32], viewer: [2; 32] },
        }),
        MessageBody::ViewOnly { since: index },
        MessageBody::LostEntries { until: index },
        MessageBody::Snapshot { mark: last, digest, total: 900, offset: 300, bytes, sent },
        MessageBody::SnapshotReceived { mark: index, received: 300, missing: vec![300..400, 500..900], sent },
    ]
}

fn links() -> Vec<String> {
    golden("invitation.txt").into_iter().filter(|(_, link)| link.contains('#')).map(|(_, link)| link).collect()
}

fn invitations() -> Vec<Vec<u8>> {
    let invitation = |link: &String| encoded(&link.parse::<Invitation>().expect("golden links are valid"));
    links().iter().map(invitation).chain(links().into_iter().map(String::into_bytes)).collect()
}

/// Returns encoded values, each preceded by the number of its type.
fn values() -> Vec<Vec<u8>> {
    let entries = golden("entries.txt").into_iter().map(|(_, hex)| [vec![0], unhex(&hex)].concat());
    let others = [
        [vec![1], invitations().swap_remove(0)].concat(),
        [vec![2], encoded(&Ballot { term: Term(300), vote: Some(NodeId(1 << 60)) })].concat(),
        [vec![3], encoded(&at(3, 70_000))].concat(),
        [vec![4], encoded(&Some(LogIndex(251)))].concat(),
        [vec![5], encoded(&Some(Bytes::from_static(b"room")))].concat(),
        [vec![6], encoded(&(Serial(9), 2_u16, [7_u8; 32]))].concat(),
    ];
    entries.chain(others).collect()
}

fn signals() -> Vec<Vec<u8>> {
    let attempt = |number: u64, step: &str| {
        format!(r#"{{"node":9,"incarnation":4,"body":{{"Attempt":{{"number":{number},"step":{step}}}}}}}"#)
    };
    let event = |signal: &str| format!(r#"{{"Signal":{{"sender":"{REMOTE}","data":{signal}}}}}"#);
    let comes = format!(r#"{{"NewPeer":"{REMOTE}"}}"#);
    let goes = format!(r#"{{"PeerLeft":"{REMOTE}"}}"#);
    let (offer, again, candidate) = (attempt(1, OFFER), attempt(2, OFFER), attempt(2, CANDIDATE));
    let called = ["wait", &event(&offer), "wait", &event(&again), &event(&candidate), "broken"].join("\n");
    let (here, restarted) = (event(HERE), event(&HERE.replace(":4", ":5")));
    let calls = [&comes, &here, "wake", "connected", "broken", "wake", &restarted, "wake", &goes].join("\n");
    [called, calls, offer, candidate].map(String::into_bytes).into()
}

fn states() -> Vec<Vec<u8>> {
    let next = Some(Box::new(Step { places: vec![(-1, 2)], name: "b".into(), next: None }));
    let step = Step { places: vec![(1, 2), (-70_000, 255)], name: "a".into(), next };
    let command = seal(&step).expect("the command can be encoded").to_vec();
    vec![unhex(&golden("game_state.txt")[0].1), command, unhex(&golden("describe.txt")[0].1)]
}
