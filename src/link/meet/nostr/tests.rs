//! Nodes at one relay in virtual time. The test is the relay, and connects two nodes once their descriptions have
//! arrived.

#![allow(clippy::unwrap_used)]

use super::{
    relay::{PAUSE_MIN, Relay},
    relays::AGE_MAX_SECONDS,
    *,
};
use crate::link::meet::{
    candidate::Candidate,
    description::{Description, DtlsRole},
    samples,
    signal::{SignalBody, Step},
};
use crate::link::{
    Plane,
    paths::{Action, Surroundings},
};
use serde_json::{Value, json};

const START: u64 = 1_800_000_000;
const STEP: Duration = Duration::from_millis(50);

struct Node {
    nostr: Nostr,
    paths: Paths,
    /// Everything but the messages to the relay.
    outputs: Vec<Output>,
}

#[derive(Default)]
struct Lab {
    nodes: Vec<Node>,
    now: Moment,
    events: Vec<Value>,
    /// Why the relay refuses events, if it does.
    refusal: Option<&'static str>,
    /// The STUN servers that the nodes name.
    stun: Vec<String>,
}

impl Lab {
    fn join(&mut self, node: u64) {
        let paths = Paths::new(NodeId(node), Plane::Consensus, self.now.0);
        let mut nostr = Nostr::new(&Secret::from_bytes([7; 32]), &Secret::random(), paths.signal(SignalBody::Here));
        nostr.relays.add(self.now, 0);
        self.nodes.push(Node { nostr, paths, outputs: Vec::new() });
    }

    /// Returns the number of events that were sent meanwhile.
    fn run(&mut self, seconds: u64) -> usize {
        let (before, end) = (self.events.len(), self.now + Duration::from_secs(seconds));
        while self.now < end {
            self.now = self.now + STEP;
            (0..self.nodes.len()).for_each(|node| self.step(node));
        }
        self.events.len() - before
    }

    fn unix_time(&self) -> u64 {
        START + (self.now - Moment::ZERO).as_secs()
    }

    fn tell(&mut self, node: usize, message: &Value) {
        let (unix_time, Node { nostr, paths, .. }) = (self.unix_time(), &mut self.nodes[node]);
        nostr.receive(self.now, unix_time, 0, &message.to_string(), paths);
    }

    fn step(&mut self, index: usize) {
        let (now, unix_time, Node { nostr, paths, .. }) = (self.now, self.unix_time(), &mut self.nodes[index]);
        paths.review(
            &mut Clock::new(now),
            &Surroundings { present: 1, is_arriving: false, has_webrtc: true, has_tunnels: false, relays: &|_| false },
        );
        while let Some(action) = paths.poll() {
            match action {
                Action::Send(Address::Nostr(peer), signal) => nostr.send(now, peer, signal),
                Action::Call(node, link, offer) => {
                    let answer = offer.map(|_| Step::Answer(samples::description(), DtlsRole::Active));
                    paths.send_step(node, link, answer.unwrap_or(Step::Offer(samples::description())));
                    paths.send_step(node, link, Step::Candidate(samples::candidate()));
                }
                Action::Step(link, _) => {
                    paths.set_call(now, *paths.peers().keys().next().unwrap(), link, State::Open, "")
                }
                _ => unreachable!(),
            }
        }
        nostr.set_alone(now, !paths.peers().values().any(Peer::is_connected));
        if nostr.deadline() <= now {
            nostr.tick(now, unix_time, paths, &self.stun);
        }
        while let Some(output) = self.nodes[index].nostr.poll() {
            self.carry_out(index, output);
        }
    }

    fn carry_out(&mut self, index: usize, output: Output) {
        let node = &mut self.nodes[index];
        match &output {
            Output::Relay(_, RelayOutput::Send { text, .. }) => {
                return self.relay(index, &serde_json::from_str(text).unwrap());
            }
            Output::Signal(peer, signal) => {
                node.paths.receive(self.now, Address::Nostr(*peer), signal.clone());
            }
            Output::Left(peer) => node.paths.lose(self.now, |it| it == Address::Nostr(*peer), ""),
            _ => {}
        }
        node.outputs.push(output);
    }

    fn relay(&mut self, from: usize, message: &Value) {
        if message[0] != "EVENT" {
            return self.tell(from, &json!([if message[0] == "REQ" { "EOSE" } else { "CLOSED" }, message[1], ""]));
        }
        assert!(message.to_string().len() < 4_096);
        self.events.push(message[1].clone());
        self.tell(from, &json!(["OK", message[1]["id"], self.refusal.is_none(), self.refusal.unwrap_or_default()]));
        if self.refusal.is_none() {
            (0..self.nodes.len()).for_each(|node| self.tell(node, &json!(["EVENT", "room", message[1]])));
        }
    }

    fn is_connected(&self, node: usize) -> bool {
        self.nodes[node].paths.peers().values().any(Peer::is_connected)
    }
}

fn pair() -> Lab {
    let mut lab = Lab::default();
    lab.join(5);
    assert_eq!(lab.run(60), 3, "a node that is alone announces itself a few times");
    lab.join(1);
    assert_eq!(lab.run(60), 4, "an announcement, an offer, an answer, and a second look");
    assert!(lab.is_connected(0) && lab.is_connected(1));
    lab
}

#[test]
fn a_join_takes_four_events_and_an_idle_room_twelve_an_hour() {
    let idle = pair().run(3_600);
    assert!((9..=13).contains(&idle), "{idle}");
}

#[test]
fn signals_wait_only_for_addresses_that_may_still_come() {
    let native = Description::parse(samples::NATIVE_OFFER).unwrap();
    let answer = Step::Answer(native.clone(), DtlsRole::Active);
    let own = Step::Candidate(samples::candidate());
    let public = Step::Candidate(Candidate::parse("candidate:1 1 udp 1 192.0.2.2 5000 typ srflx").unwrap());
    for (steps, milliseconds) in [
        (vec![Step::Offer(native)], 0),
        (vec![Step::Offer(samples::description())], 10),
        (vec![answer.clone(), own.clone()], 1_000),
        (vec![answer, own.clone(), public.clone()], 100),
        (vec![own, public], 10),
    ] {
        let (mut outbox, due) = (Outbox::new(), Moment::ZERO + Duration::from_millis(milliseconds));
        for step in steps.clone() {
            let signal = Signal { node: NodeId(5), incarnation: 0, body: SignalBody::Attempt { number: 1, step } };
            outbox.push(Moment::ZERO, None, signal);
        }
        assert_eq!(outbox.deadline(), Some(due), "{steps:?}");
        assert_eq!(outbox.pop(due).unwrap().1.len(), steps.len());
    }
}

#[test]
fn repeated_and_old_events_change_nothing() {
    let mut lab = pair();
    for wait in [0, AGE_MAX_SECONDS] {
        lab.run(wait);
        let old = lab.events[..6].to_vec();
        lab.nodes.iter_mut().for_each(|node| node.outputs.clear());
        for (node, event) in (0..2).flat_map(|node| old.iter().map(move |event| (node, event))) {
            lab.tell(node, &json!(["EVENT", "room", event]));
            let mut redated = event.clone();
            redated["created_at"] = json!(lab.unix_time());
            lab.tell(node, &json!(["EVENT", "room", redated]));
        }
        let before = lab.events.len();
        lab.run(15);
        let is_announcement =
            |event| lab.nodes[0].nostr.relays.events.open::<Envelope>(event).unwrap().envelope.to.is_none();
        assert!(lab.events[before..].iter().all(is_announcement), "nobody answers");
        assert!(lab.nodes.iter().all(|node| node.outputs.is_empty()) && lab.is_connected(0) && lab.is_connected(1));
    }
}

#[test]
fn a_restarted_node_takes_no_signal_that_was_meant_for_its_earlier_run() {
    let mut lab = pair();
    let old = std::mem::take(&mut lab.events);
    lab.nodes.clear();
    lab.join(5);
    lab.run(1);
    old.iter().for_each(|event| lab.tell(0, &json!(["EVENT", "room", event])));
    lab.run(60);
    assert_eq!(lab.nodes[0].outputs, [Output::Relay(0, RelayOutput::Usable)]);
    assert!(lab.nodes[0].paths.peers().is_empty());
}

#[test]
fn a_fresh_announcement_of_a_known_nodes_other_run_ends_no_connection() {
    let mut lab = pair();
    let mut elsewhere = Lab { now: lab.now, ..Lab::default() };
    elsewhere.join(1);
    assert_eq!(elsewhere.run(1), 1);
    lab.nodes[0].outputs.clear();
    lab.tell(0, &json!(["EVENT", "room", elsewhere.events[0]]));
    assert_eq!(lab.run(15), 1, "a greeting");
    assert!(lab.nodes[0].outputs.is_empty() && lab.is_connected(0));
}

#[test]
fn a_node_learns_the_stun_servers_of_an_announcement_before_it_calls() {
    let mut lab = Lab { stun: vec!["stun:192.0.2.1:3478".to_owned()], ..Lab::default() };
    lab.join(5);
    lab.run(60);
    lab.nodes[0].outputs.clear();
    lab.join(1);
    lab.run(5);
    assert_eq!(lab.nodes[0].outputs[0], Output::Stun(lab.stun.clone()));
    assert!(lab.is_connected(0));
}

#[test]
fn a_relay_sees_neither_nodes_nor_addresses_and_cannot_change_an_event() {
    let mut lab = pair();
    let nostr = &lab.nodes[0].nostr;
    for event in &lab.events {
        let mut fields: Vec<&String> = event.as_object().unwrap().keys().collect();
        fields.sort();
        assert_eq!(fields, ["content", "created_at", "id", "kind", "pubkey", "sig", "tags"]);
        assert!(
            nostr.relays.events.open::<Envelope>(event).is_some()
                && Events::new(&Secret::random(), &Secret::random()).open::<Envelope>(event).is_none()
        );
        for (field, value) in [("pubkey", json!("1".repeat(64))), ("content", lab.events[0]["id"].clone())] {
            let mut changed = event.clone();
            changed[field] = value;
            assert!(nostr.relays.events.open::<Envelope>(&changed).is_none(), "{field}");
        }
    }
    for nonsense in [json!(7), json!([]), json!(["EVENT"]), json!(["EVENT", "room", 7]), json!(["OK", 1, 2, 3])] {
        lab.tell(0, &nonsense);
    }
    assert_eq!(lab.nodes[0].nostr.poll(), None);
}

#[test]
fn a_relay_that_asks_for_a_pause_gets_longer_and_longer_ones() {
    let mut lab = Lab { refusal: Some("rate-limited: slow down"), ..Lab::default() };
    lab.join(5);
    assert_eq!(lab.run(PAUSE_MIN.as_secs() - 1), 1);
    assert_eq!(lab.run(3_600), 7, "after 1, 3, 7, 15, 30, 45 and 60 minutes");
    lab.refusal = None;
    lab.run(901);
    assert_eq!(lab.nodes[0].outputs.last(), Some(&Output::Relay(0, RelayOutput::Usable)));
}

#[test]
fn a_relay_that_wants_something_in_return_is_left_for_good() {
    for reason in ["blocked: no", "restricted: pay", "pow: 28", "auth-required: who"] {
        let mut lab = Lab { refusal: Some(reason), ..Lab::default() };
        lab.join(5);
        assert_eq!(lab.run(1_000), 1);
        assert_eq!(
            lab.nodes[0].outputs[1..],
            [Output::Relay(0, RelayOutput::Refused { reason: reason.into(), is_final: true })]
        );
    }
}

#[test]
fn a_node_sends_at_most_eight_events_a_minute_after_a_burst() {
    let mut lab = pair();
    let mut sent = 0;
    for second in 0..120 {
        let body = SignalBody::Attempt { number: second, step: Step::Offer(samples::description()) };
        let to = PeerId(uuid::Uuid::from_u128(second.into()));
        lab.nodes[0].nostr.send(lab.now, to, Signal { node: NodeId(5), incarnation: 0, body });
        sent += lab.run(1);
    }
    assert!((20..=24).contains(&sent), "{sent}");
}

#[test]
fn a_relay_that_swallows_events_gets_a_pause() {
    let mut relay = Relay::default();
    let mut swallow = || {
        relay.confirm_by = Some(Moment::ZERO);
        relay.lose(Moment::ZERO);
        relay.paused_until
    };
    assert_eq!([swallow(), swallow()], [None, Some(Moment::ZERO + PAUSE_MIN)]);
}

#[test]
fn a_node_whose_event_is_too_old_tries_a_later_time_once() {
    let mut lab = Lab { refusal: Some("invalid: ephemeral event expired"), ..Lab::default() };
    lab.join(5);
    assert_eq!(lab.run(50), 3, "then it pauses");
    assert_eq!([&lab.events[0]["created_at"], &lab.events[1]["created_at"]], [START, START + 240]);
}

#[test]
fn a_check_replaces_the_subscription() {
    let mut lab = pair();
    lab.nodes[0].nostr.relays.check(lab.now, SERVER_TIMEOUT);
    let sent = format!("{:?}", lab.nodes[0].nostr.relays.outputs).replace(['"', '\\'], "");
    assert!(["[REQ,2,", "limit:1", "[CLOSE,1]"].iter().all(|it| sent.contains(it)), "{sent}");
    lab.run(1);
    assert_eq!(lab.nodes[0].nostr.relays.usable(), [0]);
}
