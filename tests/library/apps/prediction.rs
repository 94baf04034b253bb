//! An app's own commands show in the next frame, and are confirmed or taken back without flicker.

use crate::coins::*;
use crate::room_kinds;
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{FRAME, Guest, Party},
    prelude::*,
    realtime::{PREDICTIONS_MAX, Predicted, RealtimeAppExt},
};
use serde::{Deserialize, Serialize};

/// Melts a coin, unless its worth has changed.
#[derive(Serialize, Deserialize, Portable)]
struct Melt(SharedId, u32);

#[derive(Serialize, Deserialize, Portable)]
struct Polish(SharedId);

/// Spawns a coin with another one inside, or only a mark if the total is odd.
#[derive(Serialize, Deserialize, Portable)]
struct Nest;

#[derive(Component, Serialize, Deserialize, Portable)]
struct Mark;

#[derive(Serialize, Deserialize, Portable)]
struct Gamble;

/// Puts the first coin into the second.
#[derive(Serialize, Deserialize, Portable)]
struct Stow(SharedId, SharedId);

#[derive(Event)]
struct Clink;

fn game(app: &mut App) {
    coins(app);
    app.replicate::<SharedChildOf>().replicate::<Mark>();
    app.add_command(|melt: In<Decided<Melt>>, coins: Shared<&Coin>, mut room: RoomCommands| {
        (coins.get(melt.value.0)?.0 == melt.1).then_some(()).or_reject("it has changed")?;
        room.despawn(melt.value.0);
        Ok(())
    });
    app.add_command(|polish: In<Decided<Polish>>, mut coins: Shared<&mut Coin>, mut room: RoomCommands| {
        coins.get_mut(polish.value.0)?.0 += 1;
        room.trigger(Clink);
        Ok(())
    });
    app.add_command(|_: In<Decided<Nest>>, total: Res<Total>, mut room: RoomCommands| {
        let outer = if total.0.is_multiple_of(2) { room.spawn(Coin(100)) } else { room.spawn(Mark) };
        room.spawn((Coin(200), SharedChildOf(outer)));
        Ok(())
    });
    app.add_command(|gamble: In<Decided<Gamble>>, mut total: ResMut<Total>| {
        total.0 += 1 + gamble.random().below(100) as u32;
        Ok(())
    });
    app.predict::<Stow>().add_command(|stow: In<Decided<Stow>>, mut room: RoomCommands| {
        room.insert(stow.value.0, SharedChildOf(stow.1));
        Ok(())
    });
    app.add_tick(ms(50), |_: In<Decided<Tick>>| Ok(()));
    app.add_observer(|_: On<Clink>, mut notes: ResMut<Notes>| notes.0.push("clink".into()));
    app.predict::<Mint>().predict::<Melt>().predict::<Polish>().predict::<Nest>().predict::<Gamble>();
}

fn party(seed: u64, loss_permille: u64) -> (Party, [Guest; 3]) {
    let mut party = room_kinds::new_party(seed, game).over(internet(loss_permille));
    let guests = room_kinds::gather(&mut party);
    party.run_for(secs(2));
    (party, guests)
}

/// Returns the coins that an app shows, by worth: the copy, whether it has an id, and whether it is predicted.
fn shown(party: &mut Party, guest: Guest) -> Vec<(u32, Entity, bool, bool)> {
    let world = party.app(guest).world_mut();
    let mut query = world.query::<(&Coin, Entity, Has<SharedId>, Has<Predicted>)>();
    let mut coins: Vec<_> = query.iter(world).map(|(coin, copy, a, b)| (coin.0, copy, a, b)).collect();
    coins.sort();
    coins
}

/// Returns the different things that `look` sees in the next second, in order.
fn sequence<T: PartialEq>(party: &mut Party, mut look: impl FnMut(&mut Party) -> T) -> Vec<T> {
    let frame = |_| {
        party.run_for(FRAME);
        look(party)
    };
    let mut seen: Vec<_> = (0..60).map(frame).collect();
    seen.dedup();
    seen
}

fn total(party: &mut Party, guest: Guest) -> u32 {
    party.app(guest).world().resource::<Total>().0
}

fn only_coin(party: &mut Party, guest: Guest) -> SharedId {
    mint(party, guest, 10);
    party.agree(|world| *world.query_filtered::<&SharedId, With<Coin>>().single(world).unwrap())
}

#[test]
fn a_spawn_shows_in_the_next_frame_and_keeps_its_entity() {
    let (mut party, [_, guest, _]) = party(7, 0);
    mint(&party, guest, 5);
    let seen = sequence(&mut party, |party| (shown(party, guest), total(party, guest)));
    let copy = seen[0].0[0].1;
    assert_eq!(seen, [(vec![(5, copy, false, true)], 5), (vec![(5, copy, true, false)], 5)]);
    let world = party.app(guest).world_mut();
    let id = *world.get::<SharedId>(copy).unwrap();
    let copies = world.query::<&SharedEntities>().single(world).unwrap();
    assert_eq!((copies.get(id), copies.len()), (Some(copy), 1));
}

#[test]
fn predictions_stay_on_top_of_what_others_commit_and_events_wait_for_the_commit() {
    let (mut party, [host, guest, _]) = party(7, 0);
    let coin = only_coin(&mut party, host);
    for author in [host, guest, guest] {
        party.room(author).propose(&Polish(coin)).unwrap();
    }
    let mut seen = sequence(&mut party, |party| (shown(party, guest)[0].0, notes(party, guest).len()));
    assert_eq!((seen[0], seen.last()), ((12, 0), Some(&(13, 3))));
    seen.dedup_by_key(|(worth, _)| *worth);
    assert_eq!(seen.len(), 2, "{seen:?}");
}

#[test]
fn a_despawn_that_the_room_rejects_is_taken_back_with_the_newest_values() {
    let (mut party, [host, guest, _]) = party(7, 0);
    let coin = only_coin(&mut party, host);
    party.room(host).propose(&Polish(coin)).unwrap();
    party.room(guest).propose(&Melt(coin, 10)).unwrap();
    let worths =
        |party: &mut Party| shown(party, guest).iter().map(|coin| (coin.0, coin.2, coin.3)).collect::<Vec<_>>();
    assert_eq!(sequence(&mut party, worths), [vec![], vec![(11, true, false)]]);
    party.room(guest).propose(&Melt(coin, 11)).unwrap();
    assert_eq!(sequence(&mut party, worths), [[]]);
}

#[test]
fn a_spawn_that_turns_out_differently_gets_another_entity_but_its_child_stays() {
    let (mut party, [host, guest, _]) = party(7, 0);
    mint(&party, host, 1);
    party.room(guest).propose(&Nest).unwrap();
    let seen = sequence(&mut party, |party| {
        let world = party.app(guest).world_mut();
        let (child, parent) = world.query::<(Entity, &ChildOf)>().single(world).unwrap();
        (child, world.get::<Mark>(parent.0).is_some(), world.get::<Coin>(parent.0).is_some())
    });
    assert_eq!(seen, [(seen[0].0, false, true), (seen[0].0, true, false)]);
}

#[test]
fn random_numbers_are_not_predicted() {
    let (mut party, [_, guest, _]) = party(7, 0);
    party.room(guest).propose(&Gamble).unwrap();
    let seen = sequence(&mut party, |party| total(party, guest));
    assert_eq!(seen, [0, party.agree(|world| world.resource::<Total>().0)]);
}

#[test]
fn an_expired_command_is_taken_back_and_only_so_many_are_predicted() {
    let (mut party, [_, guest, _]) = party(7, 0);
    cut_off(&party, guest);
    party.room(guest).propose_within(ms(300), &Mint(1_000)).unwrap();
    (0..100).for_each(|_| mint(&party, guest, 1));
    party.run_for(secs(2));
    assert_eq!(total(&mut party, guest), 1_000 + PREDICTIONS_MAX as u32 - 1);
    party.network().heal();
    assert_eq!(party.agree(|world| (world.resource::<Total>().0, worths(world).len())), (100, 100));
    assert_eq!(shown(&mut party, guest).len(), 100);
}

#[test]
fn a_command_never_counts_twice_while_its_app_catches_up() {
    let (mut party, [host, guest, _]) = party(7, 0);
    party.app(guest).insert_resource(ApplyBudget(std::time::Duration::ZERO));
    mint(&party, guest, 5);
    party.run_for(FRAME);
    party.freeze(guest, secs(20));
    party.run_for(secs(20));
    mint(&party, host, 0);
    for _ in 0..20 {
        assert_eq!(sequence(&mut party, |party| total(party, guest)), [5]);
    }
    assert_eq!(
        shown(&mut party, guest).iter().map(|coin| (coin.0, coin.3)).collect::<Vec<_>>(),
        [(0, false), (5, false)]
    );
}

#[test]
fn after_any_mix_of_predictions_every_app_shows_the_committed_state() {
    for seed in 0..8 {
        let (mut party, guests) = party(seed, 50);
        party.play_for(secs(12), |party, guest, dice| {
            let world = party.app(guest).world_mut();
            let coins: Vec<_> = world.query::<(&SharedId, &Coin)>().iter(world).map(|(id, it)| (*id, it.0)).collect();
            let (room, coin) = (party.room(guest), coins.get(dice() as usize % coins.len().clamp(1, 3)));
            match (dice() % 100, coin) {
                (0, _) => party.freeze(guest, ms(dice() % 5_000)),
                (1, _) => cut_off(party, guest),
                (2..=7, _) => party.network().heal(),
                (8..=20, _) => _ = room.propose(&Nest),
                (21..=50, Some(&(id, worth))) => _ = room.propose(&Melt(id, worth)),
                (51..=65, Some(&(id, _))) => _ = room.propose(&Polish(id)),
                (66..=85, Some(&(id, _))) => _ = room.propose(&Stow(coins[dice() as usize % coins.len()].0, id)),
                _ => _ = room.propose_within(ms(300), &Mint(dice() as u32 % 9)),
            }
        });
        party.network().heal();
        // A newcomer has never predicted anything.
        party.join();
        party.run_for(secs(8));
        party.agree(|world| {
            assert_eq!(world.query::<&Predicted>().iter(world).count(), 0, "seed {seed}");
            let mut query =
                world.query_filtered::<(Option<&SharedId>, Option<&Coin>, Option<&ChildOf>), With<SharedIn>>();
            let parent = |parent: Option<&ChildOf>| parent.map(|parent| world.get::<SharedId>(parent.0).copied());
            let mut all: Vec<_> =
                query.iter(world).map(|(id, coin, of)| (id.copied(), coin.map(|it| it.0), parent(of))).collect();
            all.sort();
            let mut families = world.query::<(&SharedId, &Children)>();
            let ids =
                |children: &Children| children.iter().map(|child| world.get::<SharedId>(child).copied()).collect();
            let families: std::collections::BTreeMap<_, Vec<_>> =
                families.iter(world).map(|(id, it)| (*id, ids(it))).collect();
            (all, families, world.resource::<Total>().0)
        });
        assert!(outcomes(&mut party, guests[0]).iter().any(|outcome| matches!(outcome, Outcome::Rejected { .. })));
    }
}

#[test]
fn predictions_end_with_their_room() {
    let (mut party, [host, guest, third]) = party(7, 0);
    [host, third].into_iter().for_each(|other| party.kill(other));
    party.room(guest).propose_within(ms(300), &Mint(1_000)).unwrap();
    party.run_for(secs(2));
    assert_eq!(total(&mut party, guest), 1_000);
    party.continue_as_new(guest, bevy_quorum::storage::MemoryDisk::new()).unwrap();
    party.run_for(secs(3));
    assert_eq!((total(&mut party, guest), shown(&mut party, guest)), (0, vec![]));

    let (mut party, [host, guest, _]) = self::party(8, 0);
    party.set_conditions_between(guest, host, internet(1_000));
    mint(&party, guest, 5);
    party.room(host).remove(node(&party, guest)).unwrap();
    let totals = [1, 2].map(|_| sequence(&mut party, |party| total(party, guest))).concat();
    assert!(failure(&mut party, guest).is_some() && totals.starts_with(&[5]) && totals.ends_with(&[0]), "{totals:?}");
}

room_kinds::in_every_kind_of_room!(
    a_spawn_shows_in_the_next_frame_and_keeps_its_entity,
    predictions_stay_on_top_of_what_others_commit_and_events_wait_for_the_commit,
    a_despawn_that_the_room_rejects_is_taken_back_with_the_newest_values,
    a_spawn_that_turns_out_differently_gets_another_entity_but_its_child_stays,
    random_numbers_are_not_predicted,
    an_expired_command_is_taken_back_and_only_so_many_are_predicted,
    a_command_never_counts_twice_while_its_app_catches_up,
    predictions_end_with_their_room,
);
