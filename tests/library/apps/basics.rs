//! Complete apps sharing a room, in virtual time: commands, whispers, peers, stalls and restarts.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::{Lane, Link, LinkEvent, Plane, in_process::Conditions},
    playtest::{Guest, Party},
    prelude::*,
    wire::PROTOCOL_VERSION,
};
use serde::{Deserialize, Serialize};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Wake, Waker},
    time::Duration,
};

/// Adds to the total. A total over 1,000 is rejected.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Add(u32);

impl Portable for Add {
    const NAME: &'static str = "add";
}

/// The position of a cursor.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq)]
struct Point(u16, u16);

impl Portable for Point {
    const NAME: &'static str = "point";
}

/// The sum of all amounts.
#[derive(Resource, Serialize, Deserialize, Default)]
struct Total(u32);

impl Portable for Total {
    const NAME: &'static str = "total";
}

/// What happened in one app.
#[derive(Resource, Default)]
struct Seen {
    adds: Vec<(u64, NodeId, u32)>,
    effects: usize,
    points: Vec<(NodeId, Point)>,
    settled: Vec<(Proposal, Outcome)>,
    restored: Vec<(Proposal, u32)>,
    leaders: Vec<Option<NodeId>>,
}

fn add(add: In<Decided<Add>>, mut total: ResMut<Total>) -> Result<(), Reject> {
    total.0 += add.value.0;
    if total.0 > 1_000 { Err(Reject::because("the total is full")) } else { Ok(()) }
}

fn game(app: &mut App) {
    app.init_resource::<Seen>()
        .replicate_resource::<Total>()
        .add_command(add)
        .add_whisper::<Point>()
        .add_observer(|add: On<Committed<Add>>, mut seen: ResMut<Seen>| {
            seen.adds.push((add.index.0, add.author, add.value.0));
            seen.effects += 1;
        })
        .add_observer(|point: On<Whispered<Point>>, mut seen: ResMut<Seen>| seen.points.push((point.from, point.value)))
        .add_observer(|settled: On<Settled>, mut seen: ResMut<Seen>| {
            seen.settled.push((settled.proposal, settled.outcome.clone()));
        })
        .add_observer(|restored: On<Restored<Add>>, mut seen: ResMut<Seen>| {
            seen.restored.push((restored.proposal, restored.value.0));
        })
        .add_observer(|change: On<LeaderChanged>, mut seen: ResMut<Seen>| seen.leaders.push(change.leader));
}

/// Creates a party of three voters.
fn three(seed: u64) -> (Party, [Guest; 3]) {
    let mut party = Party::new(seed, game).over(Conditions {
        delay: Duration::from_millis(10),
        jitter: Duration::from_millis(5),
        ..Conditions::default()
    });
    let guests = [party.open(), party.join(), party.join()];
    let all = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == 3);
    assert!(party.run_until(Duration::from_secs(10), all), "three voters within ten seconds");
    (party, guests)
}

fn seen(party: &mut Party, guest: Guest) -> &Seen {
    party.app(guest).world().resource::<Seen>()
}

fn leader(party: &Party, guests: &[Guest]) -> Guest {
    let leads = |guest: &&Guest| party.room(**guest).status().role == Role::Leader;
    *guests.iter().find(leads).expect("one of them leads")
}

#[test]
fn all_peers_apply_all_commands_in_the_same_order() {
    let (mut party, guests) = three(1);
    for round in 0..10 {
        for guest in guests {
            party.room(guest).propose(&Add(round)).unwrap();
        }
    }
    let done = |party: &mut Party| guests.iter().all(|guest| seen(party, *guest).adds.len() == 30);
    assert!(party.run_until(Duration::from_secs(5), done));
    let expected = seen(&mut party, guests[0]).adds.clone();
    for guest in guests {
        assert_eq!(seen(&mut party, guest).adds, expected);
        assert_eq!(seen(&mut party, guest).effects, 30, "one effect per command");
        assert_eq!(seen(&mut party, guest).settled.len(), 10, "only own proposals settle");
        assert_eq!(party.room(guest).status().pending, 0);
    }
}

#[test]
fn a_command_is_rejected_on_every_peer_and_its_author_learns_why() {
    let (mut party, guests) = three(2);
    let proposal = party.room(guests[1]).propose(&Add(5_000)).unwrap();
    let done = |party: &mut Party| !seen(party, guests[1]).settled.is_empty();
    assert!(party.run_until(Duration::from_secs(5), done));
    let (settled, outcome) = seen(&mut party, guests[1]).settled[0].clone();
    assert_eq!(settled, proposal);
    let Outcome::Rejected { reason, .. } = outcome else { panic!("{outcome:?}") };
    assert_eq!(reason.to_string(), "the total is full");
    party.run_for(Duration::from_secs(1));
    for guest in guests {
        assert_eq!((seen(&mut party, guest).adds.len(), seen(&mut party, guest).effects), (0, 0));
    }
}

#[test]
fn a_command_that_is_too_large_is_not_accepted() {
    #[derive(Serialize, Deserialize)]
    struct Book(Vec<u8>);
    impl Portable for Book {
        const NAME: &'static str = "book";
    }
    let (party, guests) = three(3);
    let error = party.room(guests[0]).propose(&Book(vec![7; 5_000])).unwrap_err();
    assert!(error.to_string().contains("4096"), "{error}");
    assert_eq!(party.room(guests[0]).status().pending, 0);
}

#[test]
fn whispers_reach_the_other_peers_and_never_arrive_after_a_newer_one() {
    let (mut party, guests) = three(4);
    for x in 0..50 {
        party.room(guests[0]).whisper(&Point(x, 0)).unwrap();
        party.run_for(Duration::from_millis(1));
    }
    party.run_for(Duration::from_millis(100));
    let me = party.room(guests[0]).status().node.unwrap();
    assert!(seen(&mut party, guests[0]).points.is_empty(), "a peer doesn't receive its own whispers");
    for guest in [guests[1], guests[2]] {
        let points = &seen(&mut party, guest).points;
        assert!(points.iter().all(|(from, _)| *from == me));
        assert!(points.is_sorted_by(|(_, a), (_, b)| a.0 < b.0), "in order: {points:?}");
        assert_eq!(points.last().unwrap().1, Point(49, 0));
    }
}

#[test]
fn peers_are_entities_that_show_who_votes_and_who_leads() {
    let (mut party, guests) = three(5);
    let leading = leader(&party, &guests);
    let leader_node = party.room(leading).status().node.unwrap();
    for guest in guests {
        let mine = party.room(guest).status().node.unwrap();
        let world = party.app(guest).world_mut();
        let mut peers = world.query::<(&Peer, Has<Voter>, Has<Leader>, Option<&LinkStats>)>();
        let peers: Vec<_> = peers.iter(world).collect();
        assert_eq!(peers.len(), 2);
        for (peer, votes, leads, link) in peers {
            assert_ne!(peer.node, mine);
            assert!(votes);
            assert_eq!(leads, peer.node == leader_node);
            assert!(link.unwrap().round_trip.unwrap() >= Duration::from_millis(20));
        }
    }
}

#[test]
fn a_leader_with_stalled_frames_keeps_leading() {
    let (mut party, guests) = three(6);
    let leading = leader(&party, &guests);
    let other = *guests.iter().find(|guest| **guest != leading).unwrap();
    let (term, node) = (party.room(leading).status().term, party.room(leading).status().node);
    party.freeze(leading, Duration::from_secs(3));
    let start = party.now();
    for committed in 1..=20 {
        party.room(other).propose(&Add(1)).unwrap();
        let done = |party: &mut Party| seen(party, other).settled.len() == committed;
        assert!(
            party.run_until(Duration::from_millis(150), done),
            "command {committed} is committed with the usual latency"
        );
    }
    assert!(party.now() - start < Duration::from_secs(3), "before the stall is over");
    assert_eq!(seen(&mut party, leading).adds.len(), 0, "its frames are stalled");
    party.run_for(Duration::from_secs(3));
    assert_eq!(seen(&mut party, leading).adds.len(), 20, "the app catches up afterwards");
    assert_eq!((party.room(other).status().term, party.room(other).status().leader), (term, node));
}

#[test]
fn a_handles_proposal_is_committed_while_its_app_draws_no_frames() {
    let (mut party, [author, other, _]) = three(12);
    let handle = party.room(author).handle().unwrap();
    let before = handle.status().commit;
    party.freeze(author, Duration::from_secs(3));
    let proposal = handle.propose(&Add(7)).unwrap();
    party.run_for(Duration::from_secs(1));
    assert_eq!(seen(&mut party, other).adds.iter().map(|(.., amount)| *amount).collect::<Vec<_>>(), [7]);
    assert_eq!(seen(&mut party, author).adds.len(), 0, "its frames are stalled");
    assert!(handle.status().commit > before, "the handle shows it");
    assert_eq!(handle.status().pending, 1, "the app has not settled it");
    party.run_for(Duration::from_secs(3));
    assert_eq!(seen(&mut party, author).adds.iter().map(|(.., amount)| *amount).collect::<Vec<_>>(), [7]);
    let settled = &seen(&mut party, author).settled;
    assert!(matches!(settled[..], [(known, Outcome::Committed(_))] if known == proposal), "{settled:?}");
    assert_eq!(handle.status().pending, 0);
}

#[test]
fn proposals_of_a_room_and_of_its_handles_are_distinct() {
    let (mut party, [author, ..]) = three(13);
    let handle = party.room(author).handle().unwrap();
    let proposals: Vec<_> = (0..6)
        .map(|number| {
            let add = Add(number);
            if number % 2 == 0 { handle.propose(&add).unwrap() } else { party.room(author).propose(&add).unwrap() }
        })
        .collect();
    party.run_for(Duration::from_secs(1));
    let seen = seen(&mut party, author);
    let amounts: Vec<_> = seen.adds.iter().map(|(.., amount)| *amount).collect();
    assert_eq!(amounts, [0, 1, 2, 3, 4, 5], "in the order of the proposals");
    assert_eq!(seen.settled.iter().map(|(proposal, _)| *proposal).collect::<Vec<_>>(), proposals);
}

#[test]
fn a_handle_reports_that_its_room_is_closed() {
    let (mut party, [author, ..]) = three(14);
    let handle = party.room(author).handle().unwrap();
    let app = party.app(author);
    let room = app.world_mut().query_filtered::<Entity, With<Room>>().single(app.world()).unwrap();
    app.world_mut().despawn(room);
    assert!(matches!(handle.propose(&Add(1)), Err(ProposeError::Closed)));
    assert_eq!(handle.status().pending, 0);
}

#[test]
fn no_command_is_lost_when_the_leader_dies() {
    let (mut party, guests) = three(7);
    let dead = leader(&party, &guests);
    let alive: Vec<_> = guests.into_iter().filter(|guest| *guest != dead).collect();
    party.kill(dead);
    for guest in &alive {
        party.room(*guest).propose(&Add(1)).unwrap();
    }
    let done = |party: &mut Party| alive.iter().all(|guest| seen(party, *guest).adds.len() == 2);
    assert!(party.run_until(Duration::from_secs(3), done));
    party.restart(dead);
    let back = |party: &mut Party| seen(party, dead).adds.len() == 2;
    assert!(party.run_until(Duration::from_secs(5), back), "the restarted peer catches up");
    assert!(seen(&mut party, alive[0]).leaders.iter().flatten().count() >= 2);
}

#[test]
fn unsettled_commands_survive_a_crash() {
    let (mut party, guests) = three(8);
    let author = guests[2];
    let address = party.address(author);
    party.network().partition(&[address]);
    party.room(author).propose(&Add(3)).unwrap();
    party.room(author).propose(&Add(4)).unwrap();
    party.run_for(Duration::from_secs(1));
    assert_eq!(party.room(author).status().pending, 2);
    party.kill(author);
    party.network().heal();
    party.restart(author);
    party.run_for(Duration::from_millis(50));
    let restored: Vec<_> = seen(&mut party, author).restored.iter().map(|(_, amount)| *amount).collect();
    assert_eq!(restored, [3, 4]);
    let done = |party: &mut Party| guests.iter().all(|guest| seen(party, *guest).adds.len() == 2);
    assert!(party.run_until(Duration::from_secs(10), done));
    assert_eq!(seen(&mut party, author).settled.len(), 2);
    assert_eq!(party.room(author).status().pending, 0);
}

#[test]
fn a_leader_continues_without_its_only_follower_and_readmits_it() {
    let mut party = Party::new(9, game);
    let guests = [party.open(), party.join()];
    let both = |party: &mut Party| party.room(guests[1]).status().voters.len() == 2;
    assert!(party.run_until(Duration::from_secs(10), both));
    party.kill(guests[1]);
    party.room(guests[0]).propose(&Add(1)).unwrap();
    let done = |party: &mut Party| seen(party, guests[0]).settled.len() == 1;
    assert!(party.run_until(Duration::from_secs(5), done), "the leader removes the follower");
    assert_eq!(party.room(guests[0]).status().voters.len(), 1);
    party.restart(guests[1]);
    let back = |party: &mut Party| seen(party, guests[1]).adds.len() == 1 && both(party);
    assert!(party.run_until(Duration::from_secs(10), back));
    assert_eq!(party.room(guests[0]).status().voters.len(), 2);
}

#[test]
fn a_failing_store_stops_only_its_own_room() {
    let (mut party, guests) = three(10);
    party.disk(guests[2]).fail();
    party.room(guests[0]).propose(&Add(1)).unwrap();
    party.room(guests[1]).propose(&Add(1)).unwrap();
    let failed = |party: &mut Party| {
        let world = party.app(guests[2]).world_mut();
        world.query::<&RoomState>().iter(world).any(|state| matches!(state, RoomState::Failed(_)))
    };
    assert!(party.run_until(Duration::from_secs(5), failed));
    let done = |party: &mut Party| seen(party, guests[0]).adds.len() == 2;
    assert!(party.run_until(Duration::from_secs(5), done));
}

#[test]
fn a_sleeping_app_is_woken_until_all_commands_are_applied() {
    struct WakeCount(AtomicUsize);
    impl Wake for WakeCount {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }
    let wake_ups = Arc::new(WakeCount(AtomicUsize::new(0)));
    let waker = Waker::from(wake_ups.clone());
    let mut party = Party::new(11, move |app| {
        game(app);
        app.insert_resource(AppWaker::new(waker.clone())).insert_resource(ApplyBudget(Duration::ZERO));
    });
    let host = party.open();
    party.run_for(Duration::from_secs(1));
    party.freeze(host, Duration::from_secs(1));
    for _ in 0..5 {
        party.room(host).propose(&Add(1)).unwrap();
    }
    party.run_for(Duration::from_millis(900));
    for applied in 1..=4 {
        wake_ups.0.store(0, Ordering::Relaxed);
        party.app(host).update();
        assert_eq!(seen(&mut party, host).adds.len(), applied, "one command per frame, because the budget is zero");
        assert!(wake_ups.0.load(Ordering::Relaxed) > 0, "more commands are waiting");
    }
}

#[test]
fn a_version_mismatch_is_shown_until_the_other_node_stops_trying() {
    let mut party = Party::new(12, game);
    let host = party.open();
    party.run_for(Duration::from_secs(1));
    let mut stranger = party.network().endpoint();
    party.run_for(Duration::from_millis(100));
    let opened = |event| match event {
        LinkEvent::Opened { link, plane: Plane::Consensus, .. } => Some(link),
        _ => None,
    };
    let link = std::iter::from_fn(|| stranger.poll()).find_map(opened).unwrap();
    assert_eq!(party.room(host).status().other_version, None);
    let theirs = PROTOCOL_VERSION + 1;
    stranger.send(link, Lane::Reliable, [&theirs.to_le_bytes()[..], b"a newer handshake"].concat().into());
    party.run_for(Duration::from_millis(100));
    assert_eq!(party.room(host).status().other_version, Some(theirs));
    party.freeze(host, Duration::from_secs(11 * 60));
    party.run_for(Duration::from_secs(11 * 60));
    assert_eq!(party.room(host).status().other_version, None);
}
