//! What happens to the entities of an owner that leaves, crashes or stalls.

use crate::{
    coins::{Go, ms, secs},
    ships::*,
};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{FRAME, Guest, Party},
    prelude::*,
    realtime::*,
};

/// The first guest leads.
fn trio(game: fn(&mut App)) -> (Party, [Guest; 3]) {
    let mut party = Party::new(7, game).without_restores().over(line(0));
    let guests = party.gather();
    party.run_for(secs(2));
    (party, guests)
}

fn owned(party: &mut Party, guest: Guest) -> usize {
    let world = party.app(guest).world_mut();
    world.query_filtered::<&Mine, Without<Player>>().iter(world).count()
}

#[test]
fn things_go_on_soon_after_their_owner_says_goodbye() {
    for leaver in [1, 0] {
        let (mut party, guests) = trio(ships);
        let things = launch(&mut party, guests[leaver], 8);
        let world = party.app(guests[leaver]).world_mut();
        let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
        world.despawn(room);
        let mut still = [0; 8];
        for _ in 0..180 {
            let before: Vec<_> = things.iter().map(|id| place(&mut party, guests[2], *id)).collect();
            party.run_for(FRAME);
            (0..8).for_each(|it| still[it] += u32::from(place(&mut party, guests[2], things[it]) == before[it]));
        }
        assert!(still.iter().all(|frames| *frames < 30), "guest {leaver} leaves: {still:?}");
    }
}

#[test]
fn owners_keep_their_things_while_everybody_loads_a_level() {
    for times in [[3_000, 3_400, 3_800], [1_200, 2_000, 1_900], [70_000, 70_800, 70_400]] {
        let (mut party, guests) = trio(ships);
        guests.into_iter().for_each(|guest| _ = launch(&mut party, guest, 1));
        guests.into_iter().zip(times).for_each(|(guest, time)| party.freeze(guest, ms(time)));
        party.run_for(ms(times[0]) + secs(4));
        assert_eq!(guests.map(|guest| owned(&mut party, guest)), [1; 3], "{times:?}");
    }
}

#[test]
fn orphans_are_shared_out_even_after_an_election() {
    for victim in [2, 0] {
        let (mut party, guests) = trio(ships);
        launch(&mut party, guests[victim], 300);
        party.kill(guests[victim]);
        party.run_for(secs(5));
        let counts = [guests[1], guests[2 - victim]].map(|guest| owned(&mut party, guest));
        assert!(counts[0] + counts[1] == 300 && (100..=200).contains(&counts[0]), "{counts:?}");
    }
}

#[test]
fn the_share_of_a_player_that_stalls_is_adopted_by_another() {
    let (mut party, [heir, stalled, victim]) = trio(ships);
    launch(&mut party, victim, 20);
    party.kill(victim);
    party.run_for(ms(1_300));
    party.freeze(stalled, secs(10));
    party.run_for(secs(1));
    assert!((1..20).contains(&owned(&mut party, heir)));
    party.run_for(secs(2));
    assert_eq!(owned(&mut party, heir), 20);
}

#[test]
fn one_player_adopts_a_whole_family() {
    let (mut party, [one, two, victim]) = trio(|app| {
        ships(app);
        app.replicate::<SharedChildOf>().add_command(|go: In<Decided<Go>>, mut room: RoomCommands| {
            let link = || (start(), Owner::adoptable(go.author));
            (1..20).fold(room.spawn(link()), |parent, _| room.spawn((link(), SharedChildOf(parent))));
            Ok(())
        });
    });
    party.room(victim).propose(&Go).unwrap();
    party.run_for(secs(1));
    party.kill(victim);
    party.run_for(secs(4));
    assert!(matches!([one, two].map(|guest| owned(&mut party, guest)), [0, 20] | [20, 0]));
}
