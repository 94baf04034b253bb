//! Shared entities: spawned, changed and despawned by commands, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Component, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Portable)]
struct Coin(u32);

#[derive(Component, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Portable)]
struct Owner(NodeId);

/// The number of coins that were ever dropped.
#[derive(Resource, Serialize, Deserialize, Default, Clone, Copy, Debug, PartialEq, Portable)]
struct Dropped(u32);

/// A component that isn't replicated.
#[derive(Component, Serialize, Deserialize)]
struct Shine;

#[derive(Serialize, Deserialize, Clone, Debug, Portable)]
enum Act {
    Drop(u32),
    Take(SharedId),
    Double(SharedId),
    /// Changes everything and returns an error.
    Refuse(SharedId),
    /// Changes everything and panics.
    Panic(SharedId),
    Melt(SharedId),
    /// Uses an entity after despawning it.
    MeltTwice(SharedId),
    Polish(SharedId),
}

fn act(
    act: In<Decided<Act>>,
    mut room: RoomCommands,
    mut coins: Shared<(&mut Coin, Option<&Owner>)>,
    mut dropped: ResMut<Dropped>,
) -> Result<(), Reject> {
    match &**act {
        Act::Drop(value) => {
            dropped.0 += 1;
            room.spawn(Coin(*value));
        }
        Act::Take(coin) => {
            let (_, owner) = coins.get(*coin).or_reject("there is no such coin")?;
            if owner.is_some() {
                return Err(Reject::because("somebody was faster"));
            }
            room.insert(*coin, Owner(act.author));
        }
        Act::Double(coin) => coins.get_mut(*coin).or_reject("there is no such coin")?.0.0 *= 2,
        Act::Refuse(coin) | Act::Panic(coin) => {
            coins.iter_mut().for_each(|(_, (mut coin, _))| coin.0 += 1_000);
            dropped.0 += 1_000;
            room.spawn((Coin(666), Owner(act.author)));
            room.despawn(*coin);
            assert!(matches!(**act, Act::Refuse(_)), "this handler panics");
            return Err(Reject::because("never mind"));
        }
        Act::Melt(coin) => room.despawn(*coin),
        Act::MeltTwice(coin) => {
            room.despawn(*coin);
            room.insert(*coin, Coin(1));
        }
        Act::Polish(coin) => room.insert(*coin, Shine),
    }
    Ok(())
}

/// The outcomes of this app's commands, in order.
#[derive(Resource, Default)]
struct Outcomes(Vec<String>);

fn game(app: &mut App) {
    app.replicate::<Coin>()
        .replicate::<Owner>()
        .replicate_resource::<Dropped>()
        .add_command(act)
        .init_resource::<Outcomes>()
        .add_observer(|settled: On<Settled>, mut outcomes: ResMut<Outcomes>| {
            outcomes.0.push(match &settled.outcome {
                Outcome::Rejected { reason, .. } => reason.to_string(),
                outcome => format!("{outcome:?}").chars().take_while(|letter| letter.is_alphabetic()).collect(),
            });
        });
}

fn party_of(seed: u64, count: usize) -> (Party, Vec<Guest>) {
    let config = Config { mark_entries: 20, tail_bytes: 256, ..Config::default() };
    let mut party = Party::new(seed, game).config(config);
    let guests: Vec<_> = (0..count).map(|index| if index == 0 { party.open() } else { party.join() }).collect();
    let all_vote = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == count);
    assert!(party.run_until(SECOND * 10, all_vote));
    (party, guests)
}

/// Proposes commands one after another and returns their outcomes.
fn play(party: &mut Party, who: Guest, acts: impl IntoIterator<Item = Act>) -> Vec<String> {
    party.app(who).world_mut().resource_mut::<Outcomes>().0.clear();
    for act in acts {
        party.room(who).propose(&act).unwrap();
        party.run_for(SECOND / 10);
    }
    party.run_for(SECOND);
    party.app(who).world().resource::<Outcomes>().0.clone()
}

type Coins = BTreeMap<SharedId, (u32, Option<NodeId>)>;

/// Returns the coins that an app shows, and the number of dropped ones.
fn shown(party: &mut Party, who: Guest) -> (Coins, u32) {
    let world = party.app(who).world_mut();
    let mut coins = world.query::<(&SharedId, &Coin, Option<&Owner>)>();
    let coins = coins.iter(world).map(|(id, coin, owner)| (*id, (coin.0, owner.map(|owner| owner.0)))).collect();
    (coins, world.resource::<Dropped>().0)
}

fn ids(party: &mut Party, who: Guest) -> Vec<SharedId> {
    shown(party, who).0.into_keys().collect()
}

#[test]
fn every_app_shows_the_same_entities() {
    let (mut party, guests) = party_of(1, 3);
    assert_eq!(play(&mut party, guests[0], [Act::Drop(5), Act::Drop(7), Act::Drop(9)]), ["Committed"; 3]);
    let coins = ids(&mut party, guests[1]);
    assert_eq!(play(&mut party, guests[1], [Act::Take(coins[0]), Act::Double(coins[1])]), ["Committed"; 2]);
    assert_eq!(
        play(&mut party, guests[2], [Act::Take(coins[0]), Act::Melt(coins[2])]),
        ["somebody was faster", "Committed"]
    );
    let taker = party.room(guests[1]).status().node;
    let expected = ([(coins[0], (5, taker)), (coins[1], (14, None))].into(), 3);
    for guest in guests {
        assert_eq!(shown(&mut party, guest), expected);
    }
}

#[test]
fn a_rejected_command_leaves_no_trace_even_if_its_handler_panics() {
    let (mut party, guests) = party_of(2, 3);
    play(&mut party, guests[0], [Act::Drop(5), Act::Drop(7)]);
    let (before, coins) = (shown(&mut party, guests[0]), ids(&mut party, guests[0]));
    let outcomes = play(&mut party, guests[1], [Act::Refuse(coins[0]), Act::Panic(coins[1])]);
    assert_eq!(outcomes, ["never mind", "the command's handler panicked"]);
    for guest in &guests {
        assert_eq!(shown(&mut party, *guest), before);
    }
    // The commands are replayed after a restart.
    party.kill(guests[2]);
    party.restart(guests[2]);
    party.run_for(SECOND * 2);
    assert_eq!(shown(&mut party, guests[2]), before);
    // Later commands aren't affected either.
    assert_eq!(play(&mut party, guests[2], [Act::Double(coins[0]), Act::Drop(1)]), ["Committed"; 2]);
    let after = shown(&mut party, guests[0]);
    assert_eq!((after.0[&coins[0]].0, after.0.len(), after.1), (10, 3, 3));
    assert_eq!(shown(&mut party, guests[2]), after);
}

#[test]
fn late_joiners_and_restarted_apps_get_the_entities_from_a_snapshot() {
    let (mut party, guests) = party_of(3, 2);
    play(&mut party, guests[0], (0..60).map(Act::Drop));
    let coins = ids(&mut party, guests[0]);
    play(&mut party, guests[1], coins[..30].iter().map(|coin| Act::Melt(*coin)));
    party.run_for(SECOND);
    assert!(party.room(guests[0]).status().snapshot > LogIndex(40));
    let expected = shown(&mut party, guests[0]);
    assert_eq!((expected.0.len(), expected.1), (30, 60));
    let late = party.join();
    party.kill(guests[1]);
    party.restart(guests[1]);
    party.run_for(SECOND * 3);
    assert_eq!(shown(&mut party, late), expected);
    assert_eq!(shown(&mut party, guests[1]), expected);
    // New entities get the same ids everywhere, and none is used twice.
    play(&mut party, late, [Act::Drop(99)]);
    let after = shown(&mut party, late);
    assert_eq!(after.0.keys().last(), Some(after.0.keys().max().unwrap()));
    assert!(!coins.contains(after.0.keys().last().unwrap()));
    assert_eq!(shown(&mut party, guests[0]), after);
}

#[test]
fn a_command_that_uses_a_missing_entity_is_rejected() {
    let (mut party, guests) = party_of(4, 2);
    play(&mut party, guests[0], [Act::Drop(5)]);
    let before = shown(&mut party, guests[0]);
    let coin = ids(&mut party, guests[0])[0];
    play(&mut party, guests[0], [Act::Drop(1), Act::Melt(coin)]);
    let gone = "the command changes an entity that no longer exists";
    let coins = ids(&mut party, guests[1]);
    let acts = [Act::Melt(coin), Act::Take(coin), Act::MeltTwice(coins[0]), Act::Polish(coins[0])];
    let outcomes = play(&mut party, guests[1], acts);
    let unknown = "the command's handler uses a component that isn't replicated";
    assert_eq!(outcomes, [gone, "there is no such coin", gone, unknown]);
    assert_ne!(shown(&mut party, guests[0]), before);
    assert_eq!(shown(&mut party, guests[0]), shown(&mut party, guests[1]));
}

#[test]
fn a_handler_that_uses_an_unregistered_type_is_reported() {
    fn shine(_: In<Decided<Act>>, _: Shared<&Shine>) -> Result<(), Reject> {
        Ok(())
    }
    let mut party = Party::new(5, |app| _ = app.add_command(shine));
    let guest = party.open();
    let world = party.app(guest).world_mut();
    let RoomState::Failed(error) = world.query::<&RoomState>().single(world).unwrap() else { panic!("it is open") };
    assert!(error.to_string().contains("\"act\" uses") && error.to_string().contains("Shine"), "{error}");
}

#[test]
fn another_room_does_not_disturb_the_first_one() {
    let (mut party, guests) = party_of(6, 2);
    play(&mut party, guests[0], [Act::Drop(5)]);
    let before = shown(&mut party, guests[0]);
    party.app(guests[0]).world_mut().spawn(Room::join("no invitation"));
    party.run_for(SECOND);
    assert_eq!(shown(&mut party, guests[0]), before);
    play(&mut party, guests[1], [Act::Drop(6)]);
    assert_eq!(shown(&mut party, guests[0]).1, 2);
}

#[test]
fn the_apps_copies_disappear_with_their_room() {
    let (mut party, guests) = party_of(7, 1);
    play(&mut party, guests[0], [Act::Drop(5), Act::Drop(6)]);
    let world = party.app(guests[0]).world_mut();
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    assert_eq!(world.get::<SharedEntities>(room).unwrap().len(), 2);
    assert!(world.query::<&SharedIn>().iter(world).all(|shared| shared.0 == room));
    world.despawn(room);
    assert_eq!(world.query::<&SharedId>().iter(world).count(), 0);
}

mod traps {
    //! Handlers that try to give live peers another state than those that receive a snapshot. A rehearsal compares both
    //! after every command.

    use super::*;
    use bevy_quorum::playtest::Rehearsal;

    #[derive(Component, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Portable)]
    struct Health(u32);

    #[derive(Component, Serialize, Deserialize, Clone, Debug, Default, Portable)]
    #[require(Health)]
    struct Knight {
        #[serde(skip)]
        strikes: u32,
    }

    /// Bevy can't spawn it outside a game.
    #[derive(Component, Serialize, Deserialize, Clone, Debug, Default, Portable)]
    #[require(Health = fall())]
    struct Castle;

    fn fall() -> Health {
        panic!("there is no ground here");
    }

    #[derive(Serialize, Deserialize, Clone, Debug, Portable)]
    enum Trap {
        Spawn,
        /// Changes the health and returns an error.
        Refuse,
        Strip,
        Equip,
        /// Counts in a field that serde skips.
        Count,
        /// Returns an error if the health looks changed.
        Look,
        Build,
        /// Inserts the same component twice, which makes Bevy panic.
        Twice,
        /// Inserts a resource into an entity.
        Crown,
    }

    fn spring(
        trap: In<Decided<Trap>>,
        mut room: RoomCommands,
        mut knights: Shared<&mut Knight>,
        mut healths: Shared<&mut Health>,
    ) -> Result<(), Reject> {
        let knight = knights.iter().next().map(|(id, _)| id);
        let knight = move || knight.or_reject("there is no knight");
        match **trap {
            Trap::Spawn => _ = room.spawn(Knight::default()),
            Trap::Refuse => {
                healths.get_mut(knight()?).or_reject("no health")?.0 += 1;
                return Err(Reject::because("never mind"));
            }
            Trap::Strip => room.remove::<Health>(knight()?),
            Trap::Equip => room.insert(knight()?, Knight::default()),
            Trap::Count => {
                let mut knight = knights.get_mut(knight()?).or_reject("no knight")?;
                knight.strikes += 1;
                if knight.strikes > 1 {
                    return Err(Reject::because("it remembers"));
                }
            }
            Trap::Look if healths.iter_mut().any(|(_, health)| health.is_changed()) => {
                return Err(Reject::because("it has changed"));
            }
            Trap::Look => {}
            Trap::Build => _ = room.spawn(Castle),
            Trap::Twice => _ = room.spawn((Health(1), Health(2))),
            Trap::Crown => _ = room.spawn(Dropped(5)),
        }
        Ok(())
    }

    fn rehearsal() -> Rehearsal {
        Rehearsal::new(|app| {
            app.replicate::<Health>().replicate::<Knight>().replicate::<Castle>();
            app.replicate_resource::<Dropped>().add_command(spring);
        })
    }

    #[test]
    fn live_and_restored_peers_have_the_same_state() {
        use Trap::*;
        let mut rehearsal = rehearsal();
        let mut play = |trap| rehearsal.play(NodeId(1), &trap).map_err(|reason: Reject| reason.to_string());
        let refused = |reason: &str| Err(reason.to_owned());
        assert_eq!(play(Spawn), Ok(()));
        assert_eq!(play(Refuse), refused("never mind"), "the required component exists");
        assert_eq!((play(Count), play(Count)), (Ok(()), Ok(())), "a skipped field isn't part of the state");
        assert_eq!((play(Look), play(Strip), play(Refuse)), (Ok(()), Ok(()), refused("no health")));
        assert_eq!((play(Count), play(Refuse)), (Ok(()), refused("no health")), "it doesn't come back on its own");
        assert_eq!((play(Equip), play(Refuse)), (Ok(()), refused("never mind")), "a new component requires it again");
        let panicked = || refused("the command's handler panicked");
        assert_eq!((play(Build), play(Twice)), (panicked(), panicked()));
        assert_eq!(play(Crown), refused("the command's handler uses a component that isn't replicated"));
        assert_eq!((play(Look), play(Refuse)), (Ok(()), refused("never mind")), "the state survives panics");
        assert_eq!(rehearsal.app().world().resource::<Dropped>().0, 0);
    }

    #[test]
    fn the_order_in_which_types_are_registered_does_not_matter() {
        #[derive(Resource, Serialize, Deserialize, Default, Clone, Copy, Debug, PartialEq, Portable)]
        struct Taken(u32);
        fn count(_: In<Decided<Act>>, mut dropped: ResMut<Dropped>, mut taken: ResMut<Taken>) -> Result<(), Reject> {
            (dropped.0, taken.0) = (dropped.0 + 1, taken.0 + 1);
            Ok(())
        }
        let order = std::cell::Cell::new(false);
        let config = Config { mark_entries: 20, tail_bytes: 256, ..Config::default() };
        let mut party = Party::new(8, move |app| {
            if order.replace(!order.get()) {
                app.replicate_resource::<Dropped>().replicate_resource::<Taken>().add_command(count);
            } else {
                app.replicate_resource::<Taken>().replicate_resource::<Dropped>().add_command(count);
            }
        })
        .config(config);
        let guests = [party.open(), party.join()];
        party.run_for(SECOND * 3);
        for _ in 0..60 {
            party.room(guests[0]).propose(&Act::Drop(1)).unwrap();
            party.run_for(SECOND / 20);
        }
        party.run_for(SECOND);
        let status = party.room(guests[1]).status();
        assert!(status.snapshot > LogIndex(20) && status.trouble.is_none(), "{status:?}");
    }
}
