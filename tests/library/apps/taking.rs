//! What owners can do without commands of the game's own.

use crate::room_kinds::{self, trio};
use crate::things::*;
use bevy::ecs::system::RunSystemOnce;

fn act<T: 'static>(party: &mut Party, guest: Guest, act: fn(&mut Ownership, Entity) -> T) -> T {
    let thing = party.find(guest, 0).unwrap();
    party.world(guest).run_system_once(move |mut ownership: Ownership| act(&mut ownership, thing)).unwrap()
}

#[test]
fn a_thing_is_taken_at_once_and_the_first_in_the_log_keeps_it() {
    let (mut party, guests @ [ada, bob, cleo]) = trio(things);
    party.spawn(cleo, 0, Vec2::ZERO);
    assert!([ada, bob].into_iter().all(|guest| act(&mut party, guest, |it, thing| it.take(thing))));
    assert_eq!(party.owners(0), guests);
    party.run_for(ms(400));
    assert_eq!(party.owners(0), [ada]);
}

#[test]
fn what_is_held_stays_until_it_is_released_given_back_or_orphaned() {
    let ends: [fn(&mut Party, Guest); 3] = [
        |party, bob| act(party, bob, |it, thing| it.release(thing)),
        |party, bob| act(party, bob, |it, thing| it.give_back(thing)),
        Party::kill,
    ];
    for (way, end) in ends.into_iter().enumerate() {
        let (mut party, [ada, bob, cleo]) = trio(things);
        party.spawn(bob, 0, Vec2::ZERO);
        act(&mut party, bob, |it, thing| it.hold(thing));
        party.run_for(FRAME * 2);
        assert!(act(&mut party, cleo, |it, thing| it.take(thing)), "she doesn't know yet");
        party.run_for(ms(400));
        assert!(!act(&mut party, cleo, |it, thing| it.take(thing)) && party.owners(0) == [bob]);
        end(&mut party, bob);
        party.run_for(ms(2_500));
        assert!(way == 2 || party.owners(0) == [[bob, ada][way]]);
        assert!(!party.thing(cleo, 0).contains::<Held>() && act(&mut party, cleo, |it, thing| it.take(thing)));
    }
}

#[test]
fn a_command_can_name_what_the_player_has_just_built() {
    #[derive(Serialize, Deserialize, Portable)]
    struct Renumber(SharedId, SharedMap<u32>);
    for is_built in [true, false] {
        let (mut party, guests @ [ada, bob, _]) = trio(|app| {
            things(app);
            app.predict::<Renumber>().add_command(|it: In<Decided<Renumber>>, mut things: Shared<&mut Thing>| {
                things.get(it.value.0)?;
                it.1.iter().try_for_each(|(id, number)| Ok(things.get_mut(*id).map(|mut thing| thing.0 = *number)?))
            });
        });
        party.spawn(ada, 9, Vec2::ZERO);
        party.propose(ada, if is_built { Do::Take(9) } else { Do::Destroy(9) });
        party.propose(bob, Guess(Do::All(vec![Do::Take(9), Do::Spawn(0..1, Vec2::ZERO)])));
        party.run_for(FRAME);
        let (copy, id) = (party.find(bob, 0), party.thing(bob, 0).get::<ProvisionalId>().unwrap().get());
        party.propose(bob, Renumber(id, [(id, 1)].into_iter().collect()));
        party.propose(bob, Do::Put(1, Vec2::X));
        let film = party.film(1_000, |party| party.find(bob, 1) == copy);
        assert!(film[0] && film.iter().all(|it| *it) == is_built && party.room(bob).status().pending == 0, "{film:?}");
        assert_eq!(guests.map(|guest| party.find(guest, 1).is_some() && party.at(guest, 1).x > 0.9), [is_built; 3]);
    }
}

#[test]
fn player_numbers_stay_below_the_lobbys_size() {
    let game = |app: &mut App| {
        _ = app.stream(Stream::position_2d(10.0)).spawn_players(|it| [Transform::IDENTITY; 2][it.number])
    };
    let mut party = Party::new(7, game).rooms(|room| room.max_players(2));
    let [ada, bob] = party.gather();
    for leaver in [bob, ada] {
        party.leave(leaver);
        party.run_for(ms(1_000));
        if leaver == bob {
            _ = party.join()
        } else {
            party.restart(bob)
        }
        party.run_for(ms(4_000));
        let numbers = |world: &mut World| {
            let mut numbers: Vec<_> =
                world.query_filtered::<&Player, Without<Away>>().iter(world).map(|it| it.number).collect();
            numbers.sort_unstable();
            numbers
        };
        assert_eq!(party.agree(numbers), [0, 1]);
    }
}

/// Only the first field is streamed.
#[derive(Component, Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
struct Charge(u8, u8);

fn charges(app: &mut App) {
    things(app);
    app.stream(Stream::new(|from: &Charge, _, _| *from).packed(|it| [it.0], |[byte], it| it.0 = byte));
}

#[test]
fn an_owner_adds_and_removes_streamed_components_for_everybody() {
    let (mut party, [_, bob, _]) = trio(charges);
    party.spawn(bob, 0, Vec2::ZERO);
    for charges in [&[Some(1)][..], &[None, Some(2)], &[None], &[Some(3), None], &[Some(4), Some(5)]] {
        for charge in charges {
            match charge {
                Some(charge) => _ = party.thing(bob, 0).insert(Charge(*charge, 0)),
                None => _ = party.thing(bob, 0).remove::<Charge>(),
            }
            party.run_for(FRAME * 3);
        }
        party.run_for(ms(1_000));
        assert_eq!(
            party.agree(|world| world.query::<&Charge>().single(world).ok().map(|it| it.0)),
            *charges.last().unwrap()
        );
    }
}

#[test]
fn a_streamed_component_that_each_app_adds_reaches_newcomers_and_keeps_local_fields() {
    let (mut party, [ada, bob, _]) = trio(|app| {
        charges(app);
        app.add_observer(|add: On<Add<Thing>>, mut commands: Commands| {
            _ = commands.entity(add.entity).insert(Charge(0, 0))
        });
    });
    party.spawn(bob, 0, Vec2::ZERO);
    party.thing(bob, 0).insert(Charge(1, 0));
    party.run_for(ms(2_000));
    party.thing(ada, 0).get_mut::<Charge>().unwrap().1 = 7;
    let dora = party.join();
    party.run_for(ms(3_000));
    assert_eq!([ada, dora].map(|guest| *party.thing(guest, 0).get::<Charge>().unwrap()), [Charge(1, 7), Charge(1, 0)]);
}

#[test]
fn only_so_many_commands_wait_behind_a_spawn_and_they_survive_leaving() {
    #[derive(Serialize, Deserialize, Portable)]
    struct Name(SharedId);
    let (mut party, [ada, bob, _]) = trio(|app| _ = app.add_plugins(things).add_command(|_: In<Decided<Name>>| Ok(())));
    party.propose(bob, Guess(Do::Spawn(0..1, Vec2::ZERO)));
    party.run_for(FRAME);
    let id = party.thing(bob, 0).get::<ProvisionalId>().unwrap().get();
    party.propose(bob, Name(id));
    party.propose(bob, Do::Spawn(1..2, Vec2::ZERO));
    assert_eq!((2..2_000).find(|_| party.room(bob).propose(&Name(id)).is_err()), Some(1_024));
    party.leave(bob);
    party.restart(bob);
    assert!(party.run_until(ms(10_000), |party| party.find(ada, 1).is_some()));
}

room_kinds::in_every_kind_of_room!(
    a_thing_is_taken_at_once_and_the_first_in_the_log_keeps_it,
    what_is_held_stays_until_it_is_released_given_back_or_orphaned,
    a_command_can_name_what_the_player_has_just_built,
    an_owner_adds_and_removes_streamed_components_for_everybody,
    a_streamed_component_that_each_app_adds_reaches_newcomers_and_keeps_local_fields,
    only_so_many_commands_wait_behind_a_spawn_and_they_survive_leaving,
);
