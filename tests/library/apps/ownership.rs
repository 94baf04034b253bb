//! The log decides who owns an entity.

use crate::room_kinds;
use crate::{
    coins::{Go, cut_off, ms, node, secs},
    ships::*,
};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{FRAME, Guest, Party},
    prelude::*,
    realtime::*,
};

fn owners(party: &mut Party, id: SharedId) -> Vec<Guest> {
    party.players().into_iter().filter(|guest| copy(party, *guest, id).contains::<Mine>()).collect()
}

fn predicting(app: &mut App) {
    ships(app);
    app.predict::<Grab>();
}

#[test]
fn a_transfer_has_no_jump_for_anybody() {
    for game in [ships, predicting] {
        let mut party = room_kinds::new_party(7, game).over(line(50));
        let guests: [_; 3] = room_kinds::gather(&mut party);
        let ball = launch(&mut party, guests[0], 1)[0];
        for next in [1, 2, 0, 2, 1, 0] {
            party.room(guests[next]).propose(&Grab(ball)).unwrap();
            for path in paths(&mut party, guests, ball, 120) {
                assert!(steps(&path).1 < 3.0, "{:?} when {next} takes it", steps(&path));
            }
            assert_eq!(owners(&mut party, ball), [guests[next]]);
        }
    }
}

#[test]
fn the_others_follow_only_the_new_owner_even_if_the_old_one_does_not_know_yet() {
    let mut party = room_kinds::new_party(7, ships).over(line(0));
    let [leader, old, new] = room_kinds::gather(&mut party);
    party.run_for(secs(2));
    let ball = launch(&mut party, old, 1)[0];
    // The old owner learns of the transfer late, and streams until then.
    party.set_conditions_between(leader, old, bevy_quorum::playtest::Conditions::round_trip(ms(1_400)));
    set_flying(&mut party, new, false);
    party.room(new).propose(&Grab(ball)).unwrap();
    party.run_for(ms(600));
    assert_eq!(owners(&mut party, ball), [old, new]);
    let taken = place(&mut party, new, ball);
    let [seen] = paths(&mut party, [leader], ball, 180);
    assert!(seen.iter().all(|place| place.distance(taken) < 5.0), "{taken}: {seen:?}");
    let newcomer = party.join();
    party.run_for(secs(3));
    assert!([old, newcomer].iter().all(|guest| place(&mut party, *guest, ball).distance(taken) < 0.03));
}

#[test]
fn a_predicted_transfer_is_mine_at_once_and_glides_back_if_it_is_rejected() {
    let mut party = room_kinds::new_party(7, predicting).over(line(0));
    let [owner, taker] = room_kinds::gather(&mut party);
    let ball = launch(&mut party, owner, 1)[0];
    set_flying(&mut party, taker, false);
    party.room(owner).propose(&Lock(ball)).unwrap();
    party.room(taker).propose(&Grab(ball)).unwrap();
    party.run_for(FRAME);
    assert_eq!(owners(&mut party, ball), [owner, taker]);
    let [own, seen] = paths(&mut party, [owner, taker], ball, 90);
    assert_eq!(owners(&mut party, ball), [owner]);
    assert!(steps(&own).0 > 0.99 && steps(&seen).0 == 0.0 && steps(&seen).1 < 2.5, "{:?}", steps(&seen));
    assert!(behind(&own[60..], &seen[60..]) < 150.0);
}

#[test]
fn one_player_adopts_what_a_silent_owner_had_but_not_its_ship() {
    let silence: [fn(&mut Party, Guest); 3] =
        [Party::kill, |party, guest| party.freeze(guest, secs(6)), |party, guest| cut_off(party, guest)];
    for (way, silence) in silence.into_iter().enumerate() {
        let mut party = room_kinds::new_party(7, ships).over(line(20));
        let [one, two, silent] = room_kinds::gather(&mut party);
        party.run_for(secs(2));
        let (things, own) = (launch(&mut party, silent, 200), ship(&mut party, silent));
        let former = node(&party, silent);
        silence(&mut party, silent);
        party.run_for(ms(2_800));
        for id in [things[0], things[199]] {
            let adopter = [one, two].map(|guest| copy(&mut party, guest, id).contains::<Mine>());
            assert!(adopter[0] != adopter[1] && !copy(&mut party, one, id).contains::<Stale>(), "{way}: {adopter:?}");
        }
        assert!(copy(&mut party, one, own).contains::<Stale>());
        assert_eq!(copy(&mut party, one, own).get::<Owner>().unwrap().node(), former);
        if way > 0 {
            let adopted = copy(&mut party, one, things[0]).get::<Owner>().cloned();
            party.run_for(secs(4));
            party.network().heal();
            party.run_for(secs(10));
            assert_eq!(copy(&mut party, silent, things[0]).get::<Owner>().cloned(), adopted, "it takes nothing back");
            assert_eq!((owners(&mut party, things[0]).len(), owners(&mut party, own)), (1, vec![silent]));
        }
    }
}

#[test]
fn a_player_that_was_cut_off_and_a_newcomer_adopt_nothing_from_a_running_owner() {
    let mut party = room_kinds::new_party(7, ships).over(line(50));
    let [owner, _, away] = room_kinds::gather(&mut party);
    party.run_for(secs(2));
    let ball = launch(&mut party, owner, 1)[0];
    let before = copy(&mut party, owner, ball).get::<Owner>().cloned();
    for seconds in [2, 4, 10] {
        cut_off(&party, away);
        party.run_for(secs(seconds));
        party.network().heal();
        party.join();
        party.run_for(secs(8));
    }
    assert_eq!(copy(&mut party, away, ball).get::<Owner>().cloned(), before);
}

#[test]
fn players_get_the_lowest_free_numbers() {
    let mut party = room_kinds::new_party(7, |app| {
        ships(app);
        app.add_command(|_: In<Decided<Go>>, away: Shared<&Away>, mut room: RoomCommands| {
            away.iter().for_each(|(id, _)| room.despawn(id));
            Ok(())
        });
    });
    let numbers = |world: &mut World| {
        let mut numbers: Vec<_> = world.query::<&Player>().iter(world).map(|player| player.number).collect();
        numbers.sort_unstable();
        numbers
    };
    let guests: [_; 3] = room_kinds::gather(&mut party);
    let has_one = |party: &mut Party, guest: &Guest| {
        let id = ship(party, *guest);
        copy(party, *guest, id).get::<Player>().unwrap().number == 1
    };
    let second = guests.into_iter().find(|guest| has_one(&mut party, guest)).unwrap();
    party.leave(second);
    party.run_for(secs(2));
    party.room(party.players()[0]).propose(&Go).unwrap();
    assert_eq!(party.agree(numbers), [0, 2]);
    party.join();
    party.run_for(secs(2));
    assert_eq!(party.agree(numbers), [0, 1, 2]);
}

#[test]
fn a_resting_entity_returns_to_its_place_when_a_newcomers_prediction_is_rejected() {
    let mut party = room_kinds::new_party(7, predicting).over(line(0));
    let [owner] = room_kinds::gather(&mut party);
    let ball = launch(&mut party, owner, 1)[0];
    set_flying(&mut party, owner, false);
    party.run_for(secs(1));
    let taker = party.join();
    party.run_for(secs(3));
    party.room(owner).propose(&Lock(ball)).unwrap();
    party.room(taker).propose(&Grab(ball)).unwrap();
    let [path] = paths(&mut party, [taker], ball, 90);
    assert!(steps(&path).1 > 0.9 && path[0] == path[90], "{path:?}");
}

#[test]
fn what_an_owner_has_is_adopted_when_it_becomes_a_viewer() {
    let mut party = room_kinds::new_party(7, ships);
    let [host, guest] = room_kinds::gather(&mut party);
    let ball = launch(&mut party, guest, 1)[0];
    party.room(host).set_permission(node(&party, guest), Permission::Viewer).unwrap();
    party.run_for(secs(4));
    assert_eq!(owners(&mut party, ball), [host]);
}

#[test]
fn an_owner_that_has_slept_through_two_transfers_goes_on_from_the_other_owners_value() {
    let mut party = room_kinds::new_party(7, |app| {
        ships(app);
        app.add_command(|keep: In<Decided<Go>>, things: Shared<&Owner, Without<Player>>, mut room: RoomCommands| {
            room.insert(things.single()?.0, Owner::fixed(keep.author));
            Ok(())
        });
    });
    let [other, sleeper] = room_kinds::gather(&mut party);
    let ball = launch(&mut party, sleeper, 1)[0];
    let handle = party.room(sleeper).handle().unwrap();
    set_flying(&mut party, sleeper, false);
    party.freeze(sleeper, secs(6));
    party.run_for(secs(4));
    set_flying(&mut party, other, false);
    party.run_for(ms(1_900));
    let moved = place(&mut party, other, ball);
    assert!(moved.distance(place(&mut party, sleeper, ball)) > 100.0);
    handle.propose(&Go).unwrap();
    party.run_for(secs(2));
    assert_eq!(owners(&mut party, ball), [sleeper]);
    assert!([other, sleeper].iter().all(|guest| place(&mut party, *guest, ball).distance(moved) < 0.03));
}

#[test]
fn two_players_that_cannot_reach_each_other_adopt_less_and_less_often() {
    let mut party = room_kinds::new_party(7, ships);
    let [leader, one, two] = room_kinds::gather(&mut party);
    [leader, one, two].into_iter().for_each(|guest| set_flying(&mut party, guest, false));
    let ball = launch(&mut party, one, 1)[0];
    party.freeze(leader, secs(100));
    for (from, to) in [(one, two), (two, one)] {
        party.set_conditions_between(from, to, line(1_000));
    }
    let transfers = (0..90).map(|_| {
        party.run_for(secs(1));
        copy(&mut party, one, ball).get::<Owner>().unwrap().since()
    });
    let transfers: std::collections::BTreeSet<_> = transfers.collect();
    assert!((3..=18).contains(&transfers.len()), "{}", transfers.len());
}

#[test]
fn an_owner_that_has_ignored_its_successor_because_of_a_prediction_ends_at_the_committed_value() {
    let mut party = room_kinds::new_party(7, predicting);
    let [new, old, _] = room_kinds::gather(&mut party);
    party.run_for(secs(2));
    let ball = launch(&mut party, old, 1)[0];
    set_flying(&mut party, old, false);
    party.set_conditions_between(old, new, line(1_000));
    party.room(old).propose_within(ms(300), &Grab(ball)).unwrap();
    party.room(new).propose(&Grab(ball)).unwrap();
    party.run_for(ms(300));
    set_flying(&mut party, new, false);
    party.run_for(ms(700));
    party.set_conditions_between(old, new, line(0));
    party.run_for(secs(4));
    assert_eq!(owners(&mut party, ball), [new]);
    assert!(place(&mut party, old, ball).distance(place(&mut party, new, ball)) < 0.03);
}

room_kinds::in_every_kind_of_room!(
    a_transfer_has_no_jump_for_anybody,
    the_others_follow_only_the_new_owner_even_if_the_old_one_does_not_know_yet,
    a_predicted_transfer_is_mine_at_once_and_glides_back_if_it_is_rejected,
    players_get_the_lowest_free_numbers,
    a_resting_entity_returns_to_its_place_when_a_newcomers_prediction_is_rejected,
    what_an_owner_has_is_adopted_when_it_becomes_a_viewer,
    an_owner_that_has_slept_through_two_transfers_goes_on_from_the_other_owners_value,
    an_owner_that_has_ignored_its_successor_because_of_a_prediction_ends_at_the_committed_value,
);
