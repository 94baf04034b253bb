//! How an app's rooms end, and how it enters them again, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
};
use bevy_reflect::TypeRegistry;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A note. The app despawns the room when it gets "leave".
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Note(String);

impl Portable for Note {
    const NAME: &'static str = "note";
}

/// Its handler panics.
#[derive(Serialize, Deserialize, Clone, Debug)]
struct Broken;

impl Portable for Broken {
    const NAME: &'static str = "broken";
}

/// No handler is registered for it.
#[derive(Serialize, Deserialize, Clone, Debug)]
struct Unhandled;

impl Portable for Unhandled {
    const NAME: &'static str = "unhandled";
}

#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq)]
struct Point(u32);

impl Portable for Point {
    const NAME: &'static str = "point";
}

#[derive(Resource, Default)]
struct Seen {
    notes: Vec<(Entity, String)>,
    settled: Vec<(Entity, Proposal, Outcome)>,
    restored: usize,
    points: Vec<u32>,
    changes: usize,
}

fn record_note(note: On<Committed<Note>>, mut seen: ResMut<Seen>, mut commands: Commands) {
    seen.notes.push((note.room, note.value.0.clone()));
    if note.value.0 == "leave" {
        commands.entity(note.room).despawn();
    }
}

fn broken(_: In<Decided<Broken>>) -> Result<(), Reject> {
    panic!("this handler is broken");
}

fn game(app: &mut App) {
    app.init_resource::<Seen>()
        .add_command(|_: In<Decided<Note>>| Ok(()))
        .add_command(broken)
        .add_observer(record_note)
        .add_whisper::<Point>()
        .add_observer(|settled: On<Settled>, mut seen: ResMut<Seen>| {
            seen.settled.push((settled.room, settled.proposal, settled.outcome.clone()));
        })
        .add_observer(|_: On<Restored<Note>>, mut seen: ResMut<Seen>| seen.restored += 1)
        .add_observer(|point: On<Whispered<Point>>, mut seen: ResMut<Seen>| seen.points.push(point.value.0))
        .add_systems(bevy_app::Update, |rooms: Query<(), Changed<Room>>, mut seen: ResMut<Seen>| {
            seen.changes += rooms.iter().count();
        });
}

fn line(text: &str) -> Note {
    Note(text.to_owned())
}

fn pair(seed: u64) -> (Party, [Guest; 2]) {
    let mut party = Party::new(seed, game);
    let guests = [party.open(), party.join()];
    let both = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == 2);
    assert!(party.run_until(Duration::from_secs(10), both));
    (party, guests)
}

fn seen(party: &mut Party, guest: Guest) -> &mut Seen {
    party.app(guest).world_mut().resource_mut::<Seen>().into_inner()
}

fn outcomes(party: &mut Party, guest: Guest) -> Vec<(Proposal, Outcome)> {
    seen(party, guest).settled.iter().map(|(_, proposal, outcome)| (*proposal, outcome.clone())).collect()
}

#[test]
fn a_failed_room_settles_its_pending_proposals_as_undecided() {
    let (mut party, [host, guest]) = pair(1);
    let address = party.address(guest);
    party.network().partition(&[address]);
    let first = party.room(guest).propose(&line("waits")).unwrap();
    party.run_for(Duration::from_millis(100));
    party.disk(guest).fail();
    let second = party.room(guest).propose(&line("too late")).unwrap();
    party.run_for(Duration::from_secs(1));
    assert_eq!(outcomes(&mut party, guest), [(first, Outcome::Undecided), (second, Outcome::Undecided)]);
    assert_eq!(party.room(guest).status().pending, 2, "they are still undecided");
    assert_eq!(party.room(guest).propose(&line("refused")), Err(bevy_quorum::room::ProposeError::Closed));
    assert_eq!(party.room(host).status().pending, 0);
}

#[test]
fn a_command_committed_before_the_room_failed_settles_as_committed() {
    let (mut party, [host, _]) = pair(2);
    party.freeze(host, Duration::from_secs(1));
    let proposal = party.room(host).propose(&line("in time")).unwrap();
    party.run_for(Duration::from_millis(500));
    party.disk(host).fail();
    party.run_for(Duration::from_secs(1));
    let settled = outcomes(&mut party, host);
    assert!(matches!(settled[..], [(it, Outcome::Committed(_))] if it == proposal), "{settled:?}");
}

#[test]
fn a_handler_may_despawn_its_room() {
    let (mut party, [host, guest]) = pair(3);
    for text in ["one", "leave", "never"] {
        party.room(host).propose(&line(text)).unwrap();
    }
    party.run_for(Duration::from_secs(2));
    let world = party.app(guest).world_mut();
    assert_eq!(world.query::<&Room>().iter(world).count(), 0);
    assert_eq!(world.query::<&Peer>().iter(world).count(), 0, "its peers are despawned with it");
    let notes: Vec<_> = seen(&mut party, guest).notes.iter().map(|(_, text)| text.clone()).collect();
    assert_eq!(notes, ["one", "leave"], "nothing is applied after leaving");
}

#[test]
fn commands_without_a_working_handler_are_rejected() {
    let (mut party, [host, guest]) = pair(4);
    party.room(guest).propose(&Unhandled).unwrap();
    party.room(guest).propose(&Broken).unwrap();
    party.room(guest).propose(&line("goes on")).unwrap();
    party.run_for(Duration::from_secs(1));
    let settled: Vec<_> = outcomes(&mut party, guest).into_iter().map(|(_, outcome)| outcome).collect();
    let [Outcome::Rejected { reason: a, .. }, Outcome::Rejected { reason: b, .. }, Outcome::Committed(_)] =
        &settled[..]
    else {
        panic!("{settled:?}")
    };
    assert!(a.to_string().contains("no handler") && b.to_string().contains("panicked"), "{a}; {b}");
    assert_eq!(seen(&mut party, host).notes.len(), 1);
}

#[test]
fn a_restored_command_without_a_handler_is_settled() {
    let (mut party, [_, guest]) = pair(5);
    let address = party.address(guest);
    party.network().partition(&[address]);
    party.room(guest).propose(&Unhandled).unwrap();
    party.room(guest).propose(&line("known")).unwrap();
    party.run_for(Duration::from_millis(200));
    party.kill(guest);
    party.network().heal();
    party.restart(guest);
    party.run_for(Duration::from_millis(50));
    assert_eq!(seen(&mut party, guest).restored, 1);
    party.run_for(Duration::from_secs(5));
    assert_eq!((outcomes(&mut party, guest).len(), party.room(guest).status().pending), (2, 0));
}

#[test]
fn a_stalled_app_keeps_only_the_newest_whispers() {
    let (mut party, [host, guest]) = pair(6);
    party.freeze(guest, Duration::from_secs(4));
    for x in 0..3_000 {
        party.room(host).whisper(&Point(x)).unwrap();
        party.run_for(Duration::from_millis(1));
    }
    party.run_for(Duration::from_secs(2));
    let points = &seen(&mut party, guest).points;
    assert_eq!((points.len(), points.last()), (1_024, Some(&2_999)));
}

#[test]
fn the_room_entity_shows_this_peers_role_and_does_not_change_while_idle() {
    let (mut party, [host, guest]) = pair(7);
    party.run_for(Duration::from_secs(2));
    for (who, leads) in [(host, true), (guest, false)] {
        let world = party.app(who).world_mut();
        let mut rooms = world.query_filtered::<(Has<Voter>, Has<Learner>, Has<Leader>), With<Room>>();
        assert_eq!(rooms.single(world).unwrap(), (true, false, leads));
        world.resource_mut::<Seen>().changes = 0;
    }
    party.run_for(Duration::from_secs(5));
    assert_eq!(seen(&mut party, guest).changes, 0, "there were only heartbeats");
}

#[test]
fn a_killed_peer_loses_its_vote_and_its_link_statistics() {
    let (mut party, [host, guest]) = pair(8);
    party.kill(guest);
    party.run_for(Duration::from_secs(8));
    let world = party.app(host).world_mut();
    let mut peers = world.query::<(&Peer, Has<Voter>, Has<Learner>, Has<LinkStats>)>();
    let (_, votes, learns, linked) = peers.single(world).unwrap();
    assert_eq!((votes, learns, linked), (false, true, false));
    assert!(party.room(host).status().peers.is_empty());
}

#[test]
fn a_newcomer_can_join_after_a_restart() {
    let (mut party, [host, guest]) = pair(9);
    party.kill(guest);
    party.restart(guest);
    party.run_for(Duration::from_secs(5));
    let third = party.join();
    let three = |party: &mut Party| party.room(third).status().voters.len() == 3;
    assert!(party.run_until(Duration::from_secs(10), three), "{:?}", party.room(host).status());
    assert_eq!(party.room(host).status().refused_frames, 0);
}

#[test]
fn components_and_resources_are_registered_for_inspectors() {
    let mut app = App::new();
    app.add_plugins(QuorumPlugins);
    let registry = app.world().resource::<AppTypeRegistry>().read();
    let registry: &TypeRegistry = &registry;
    for name in [
        "Room",
        "RoomState",
        "RoomStatus",
        "Role",
        "RendezvousState",
        "Peer",
        "PeerOf",
        "Peers",
        "Voter",
        "Learner",
        "Leader",
        "LinkStats",
        "Permitted",
        "ApplyBudget",
        "NodeId",
        "Term",
        "LogIndex",
        "Permission",
    ] {
        assert!(registry.get_with_short_type_path(name).is_some(), "{name}");
    }
}
