//! Owners move their entities in every frame, and the others see that smoothly.

use crate::{
    coins::{failure, ms, node, of_room, secs},
    log::Log,
    ships::*,
};
use bevy::prelude::*;
use bevy_quorum::{
    link::in_process,
    playtest::{Conditions, FRAME, Guest, Party},
    prelude::*,
    realtime::*,
};
use serde::{Deserialize, Serialize};

#[test]
fn others_are_close_behind_and_smooth_on_a_lossy_line() {
    for (seed, jitter) in [(1, 0), (2, 0), (3, 10)] {
        let mut party = Party::new(seed, ships).over(Conditions { jitter: ms(jitter), ..line(50) });
        let [leader, owner, other] = party.gather();
        party.run_for(secs(3));
        let id = ship(&mut party, owner);
        let [own, seen @ ..] = paths(&mut party, [owner, leader, other], id, 1_800);
        for path in seen {
            let (behind, (_, longest)) = (behind(&own, &path), steps(&path));
            println!("seed {seed}, jitter {jitter} ms: {behind:.0} ms behind, steps of up to {longest:.2}");
            assert!(behind <= 150.0 && longest <= 1.25);
        }
    }
}

#[test]
fn starting_and_stopping_is_smooth_and_everybody_ends_at_the_same_place() {
    let problems = Log::problems(|| {
        let mut party = Party::new(7, ships).over(line(20));
        let [owner, other] = party.gather();
        let id = ship(&mut party, owner);
        party.run_for(secs(1));
        for (is_flying, frames) in [(false, 200), (true, 30), (false, 10), (true, 50), (false, 90)] {
            set_flying(&mut party, owner, is_flying);
            let [path] = paths(&mut party, [other], id, frames);
            assert!(steps(&path).1 <= 1.25, "{:?}", steps(&path));
        }
        let newcomer = party.join();
        party.run_for(secs(3));
        let [own, seen, late] = [owner, other, newcomer].map(|guest| place(&mut party, guest, id));
        assert!(own.distance(seen) < 0.03 && seen == late && own.distance(start().translation.xy()) > 100.0);
    });
    assert_eq!(problems, [""; 0]);
}

#[test]
fn what_rests_is_neither_sent_nor_written() {
    let mut party = Party::new(7, ships).over(line(0));
    let [owner, other] = party.gather();
    let things = launch(&mut party, owner, 100);
    [owner, other].into_iter().for_each(|guest| set_flying(&mut party, guest, false));
    party.run_for(secs(3));
    let changed = |party: &mut Party| copy(party, other, things[0]).get_ref::<Transform>().unwrap().last_changed();
    let before = (party.network().bytes_sent(), party.room(owner).status().last, changed(&mut party));
    party.run_for(secs(10));
    assert_eq!((party.room(owner).status().last, changed(&mut party)), (before.1, before.2));
    assert!(party.network().bytes_sent() - before.0 < 20_000, "{}", party.network().bytes_sent() - before.0);
}

#[test]
fn streams_go_on_during_an_election() {
    let mut party = Party::new(7, ships).over(line(0));
    let [leader, owner, other] = party.gather();
    party.run_for(secs(3));
    let (id, term) = (ship(&mut party, owner), party.room(owner).status().term);
    assert_eq!(party.kill_leader(), Some(leader));
    let [path] = paths(&mut party, [other], id, 300);
    assert!(party.room(owner).status().term > term);
    assert!(steps(&path).0 > 0.9 && steps(&path).1 < 1.1, "{:?}", steps(&path));
}

#[test]
fn a_teleport_and_a_handler_move_an_entity_without_anything_in_between() {
    let mut party = Party::new(7, ships).over(line(50));
    let [leader, owner, other] = party.gather();
    party.run_for(secs(2));
    let id = ship(&mut party, owner);
    let radii = |party: &mut Party| {
        paths(party, [leader, owner, other], id, 150).map(|path| {
            let mut radii: Vec<_> = path.iter().map(|place| place.length().round() as u32).collect();
            radii.dedup();
            radii
        })
    };
    copy(&mut party, owner, id).insert((Transform::from_xyz(100.0, 0.0, 0.0), Teleport));
    assert_eq!(radii(&mut party), [vec![300, 100], vec![100], vec![300, 100]]);
    assert!(!copy(&mut party, owner, id).contains::<Teleport>());
    party.room(other).propose(&Place(id, [0.0, 600.0])).unwrap();
    assert_eq!(radii(&mut party), [[100, 600]; 3], "no older sample or checkpoint pulls it back");
}

#[test]
fn a_handler_overrules_the_owner_even_with_the_committed_value() {
    let mut party = Party::new(7, ships).over(line(0));
    let [owner, other] = party.gather();
    let id = ship(&mut party, owner);
    set_flying(&mut party, owner, false);
    party.room(other).propose(&Place(id, [0.0, 0.0])).unwrap();
    party.run_for(secs(2));
    party.room(other).propose(&Place(id, [0.0, 0.0])).unwrap();
    copy(&mut party, owner, id).insert(Transform::from_xyz(50.0, 0.0, 0.0));
    party.run_for(secs(2));
    assert_eq!([owner, other].map(|guest| place(&mut party, guest, id)), [Vec2::ZERO; 2]);
}

#[test]
fn a_restarted_owner_goes_on_from_its_checkpoint_and_a_leaving_one_from_its_last_place() {
    let mut party = Party::new(7, ships).over(line(0));
    let [other, _, owner] = party.gather();
    party.run_for(secs(3));
    let id = ship(&mut party, owner);
    for (is_polite, distance_max) in [(false, 1.3 * SPEED), (true, 3.0 * STEP)] {
        let last = place(&mut party, owner, id);
        if is_polite {
            party.leave(owner)
        } else {
            party.kill(owner)
        }
        party.run_for(secs(8));
        assert!(copy(&mut party, other, id).contains::<Away>() && copy(&mut party, other, id).contains::<Stale>());
        party.restart(owner);
        set_flying(&mut party, owner, false);
        party.run_for(secs(3));
        assert_eq!(ship(&mut party, owner), id);
        let [own, seen] = [owner, other].map(|guest| place(&mut party, guest, id));
        assert!(own.distance(last) < distance_max && own.distance(seen) < 0.03, "{own} after {last}, shown at {seen}");
        assert!(!copy(&mut party, other, id).contains::<Away>() && !copy(&mut party, other, id).contains::<Stale>());
        set_flying(&mut party, owner, true);
        party.run_for(ms(1_700));
    }
}

#[test]
fn a_viewer_sees_movement_but_moves_nothing() {
    let mut party = Party::new(7, ships).over(line(0));
    let [host, guest] = party.gather();
    let ids = [host, guest].map(|player| ship(&mut party, player));
    party.room(host).set_permission(node(&party, guest), Permission::Viewer).unwrap();
    party.run_for(secs(3));
    assert!(!copy(&mut party, guest, ids[1]).contains::<Mine>());
    let [moving] = paths(&mut party, [guest], ids[0], 120);
    assert!(steps(&moving).0 > 0.8 && steps(&moving).1 < 1.25, "{:?}", steps(&moving));
    // A changed build might stream all the same.
    party.app(guest).add_systems(RunFixedMainLoop, |all: Query<Entity, With<Owner>>, mut commands: Commands| {
        all.iter().for_each(|copy| _ = commands.entity(copy).insert(Mine));
    });
    let [own, seen] = paths(&mut party, [guest, host], ids[1], 180);
    assert!(steps(&own).1 > 0.9 && steps(&seen).1 == 0.0);
}

#[derive(Component, Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
struct Heat(f32);

#[derive(Serialize, Deserialize, Portable)]
struct Ignite;

fn heated(app: &mut App, stream: Stream<Heat>) {
    ships(app);
    app.stream(stream).add_command(|_: In<Decided<Ignite>>, all: Shared<&Player>, mut room: RoomCommands| {
        all.iter().for_each(|(id, _)| room.insert(id, Heat(1.0)));
        Ok(())
    });
}

fn heat() -> Stream<Heat> {
    Stream::new(|from: &Heat, to, part| Heat(from.0 + (to.0 - from.0) * part))
}

#[test]
fn a_handler_that_writes_one_stream_leaves_the_others_alone() {
    let mut party = Party::new(7, |app| heated(app, heat())).over(line(0));
    let [owner, other] = party.gather();
    party.run_for(secs(2));
    let id = ship(&mut party, owner);
    party.room(other).propose(&Ignite).unwrap();
    for path in paths(&mut party, [owner, other], id, 60) {
        assert!(steps(&path).0 > 0.9 && steps(&path).1 < 1.1, "{:?}", steps(&path));
    }
}

#[test]
fn values_that_are_no_numbers_are_neither_sent_nor_shown_nor_committed() {
    // The second owner takes its value for good, but it unpacks as something else.
    let unpack = |[byte]: [u8; 1], heat: &mut Heat| heat.0 = if byte == 9 { f32::NAN } else { byte.into() };
    let panics = |[byte]: [u8; 1], heat: &mut Heat| heat.0 = f32::from([0_u8, 1, 2][usize::from(byte)]);
    let packed = [unpack, panics].map(|unpack| (heat().packed(|heat| [heat.0 as u8], unpack), 9.0, 0));
    for (stream, bad, warnings) in [(heat(), f32::NAN, 1)].into_iter().chain(packed) {
        let problems = Log::problems(|| {
            let mut party = Party::new(7, move |app| heated(app, stream.clone()));
            let [owner, other] = party.gather();
            let id = ship(&mut party, owner);
            party.room(other).propose(&Ignite).unwrap();
            for (value, expected) in [(2.0, 2.0), (bad, 2.0), (0.0, 0.0)] {
                party.run_for(secs(1));
                copy(&mut party, owner, id).insert(Heat(value));
                let newcomer = party.join();
                party.run_for(secs(3));
                for guest in [other, newcomer] {
                    assert_eq!(copy(&mut party, guest, id).get(), Some(&Heat(expected)));
                }
            }
        });
        assert_eq!(problems.iter().filter(|line| line.contains("the others don't get \"heat\"")).count(), warnings);
    }
}

#[test]
fn builds_that_pack_differently_do_not_play_together() {
    let extent = std::cell::Cell::new(500.0);
    let mut party = Party::new(7, move |app| ships_with(app, Stream::transform_2d(extent.replace(900.0))));
    let [host, guest] = party.gather();
    party.run_for(secs(8));
    assert!(failure(&mut party, guest).unwrap().to_string().contains("room:streams"));
    assert!(failure(&mut party, host).is_none());
}

#[test]
fn a_transform_in_three_dimensions_keeps_what_the_app_has_added() {
    let mut party = Party::new(7, |app| ships_with(app, Stream::transform_3d(1_000.0)));
    let [owner, other] = party.gather();
    let id = ship(&mut party, owner);
    set_flying(&mut party, owner, false);
    let pose = Transform::from_xyz(1.0, -2.0, 3.0).looking_at(Vec3::new(5.0, 1.0, 0.0), Vec3::Y);
    copy(&mut party, owner, id).insert(pose);
    copy(&mut party, other, id).get_mut::<Transform>().unwrap().scale = Vec3::splat(2.0);
    party.run_for(secs(3));
    let shown = *copy(&mut party, other, id).get::<Transform>().unwrap();
    assert!(shown.to_matrix().abs_diff_eq(pose.with_scale(Vec3::splat(2.0)).to_matrix(), 1e-3), "{shown:?}");
}

#[test]
fn movement_in_fixed_steps_is_even_for_the_others() {
    let longest = |stream: Stream<Transform>| {
        let mut party = Party::new(7, move |app| {
            rules(app, stream.clone());
            app.insert_resource(Time::<Fixed>::from_hz(50.0)).add_systems(FixedUpdate, fly);
        });
        let [owner, other] = party.gather();
        party.run_for(secs(3));
        let id = ship(&mut party, owner);
        let [path] = paths(&mut party, [other], id, 300);
        steps(&path).1
    };
    let stream = Stream::transform_2d(1_024.0);
    assert!(longest(stream.clone().in_fixed_steps()) < 1.12 && longest(stream) > 1.15);
}

/// Returns the bytes per second in the whole network.
fn traffic(party: &mut Party) -> u64 {
    let before = party.network().bytes_sent();
    party.run_for(secs(4));
    (party.network().bytes_sent() - before) / 4
}

fn focus(party: &mut Party, guest: Guest, height: f32) {
    let world = party.app(guest).world_mut();
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    world.entity_mut(room).insert(Focus([0.0, 0.0, height]));
}

#[test]
fn distant_entities_are_sent_less_often_and_still_move() {
    let mut party = Party::new(7, |app| ships_with(app, Stream::position_2d(1_024.0).interest(400.0, 2_000.0)));
    let [owner, other] = party.gather();
    set_flying(&mut party, other, false);
    let things = launch(&mut party, owner, 100);
    let bytes = [0.0, 1_600.0, 5_000.0].map(|height| {
        focus(&mut party, other, height);
        party.run_for(secs(15));
        let [path] = paths(&mut party, [other], things[0], 180);
        assert!(steps(&path).0 > 0.5 && steps(&path).1 < 1.25, "at {height}: {:?}", steps(&path));
        traffic(&mut party)
    });
    assert!(bytes[0] - bytes[2] < 6 * 100 * 30 && bytes[1] < bytes[0] / 3 && bytes[2] < bytes[1] / 2, "{bytes:?}");
}

#[test]
fn a_peer_without_frames_gets_no_samples() {
    let mut party = Party::new(7, ships);
    let [owner, other] = party.gather();
    let world = party.app(owner).world_mut();
    world.insert_resource(StreamBudget(20_000));
    launch(&mut party, owner, 300);
    let busy = traffic(&mut party);
    party.freeze(other, secs(10));
    party.run_for(secs(2));
    assert!((18_000..27_000).contains(&busy) && traffic(&mut party) < 6_000, "{busy}");
}

#[test]
fn the_budget_follows_a_narrow_line_and_recovers() {
    let mut party = Party::new(7, ships).over(line(0));
    let [owner, other] = party.gather();
    let things = launch(&mut party, owner, 120);
    let narrow = in_process::Conditions { bytes_per_second: 10_000.try_into().ok(), ..line(0).into() };
    party.network().condition(party.address(owner), party.address(other), narrow);
    party.run_for(secs(10));
    let (term, peer) = (party.room(owner).status().term, node(&party, other));
    let budget = |party: &mut Party| {
        let world = party.app(owner).world_mut();
        world.query::<&Streams>().single(world).unwrap().stats(peer).unwrap().budget
    };
    for id in [things[0], things[119]] {
        let [own, seen] = paths(&mut party, [owner, other], id, 900);
        assert!(behind(&own, &seen) < 900.0, "{} ms", behind(&own, &seen));
    }
    assert!(budget(&mut party) < 12_000 && party.room(owner).status().term == term);
    party.set_conditions_between(owner, other, line(0));
    party.run_for(secs(20));
    assert_eq!(budget(&mut party), StreamBudget::default().0);
    assert!(matches!(of_room(&mut party, other), RoomState::Open));
}

#[test]
fn an_outage_queues_one_checkpoint() {
    let mut party = Party::new(7, ships);
    let [owner, one, two] = party.gather();
    party.run_for(secs(2));
    [one, two].into_iter().for_each(|guest| party.kill(guest));
    party.run_for(secs(30) + FRAME);
    assert!((1..=3).contains(&party.node(owner, |node| node.waiting())), "reports of presence may wait too");
}

#[test]
fn a_stored_room_keeps_its_places_after_an_update_that_adds_a_stream() {
    let is_updated = std::cell::Cell::new(false);
    let mut party = Party::new(7, move |app| if is_updated.replace(true) { heated(app, heat()) } else { ships(app) });
    let [owner] = party.gather();
    let id = ship(&mut party, owner);
    set_flying(&mut party, owner, false);
    party.run_for(secs(1));
    let last = place(&mut party, owner, id);
    party.kill(owner);
    party.restart(owner);
    set_flying(&mut party, owner, false);
    party.run_for(secs(2));
    assert!(place(&mut party, owner, id).distance(last) < 0.03 && last.y > 100.0);
}
