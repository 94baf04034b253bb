//! Handlers and the director's systems in one game.

use super::bank::*;
use crate::things::trio;

#[derive(Component, Reflect, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[require(Synced)]
struct Chest(u32);

#[derive(Serialize, Deserialize, Portable)]
enum Do {
    Build,
    Fill,
    Smash,
}

fn decide(it: In<Decided<Do>>, mut chests: Shared<&mut Chest>, mut room: RoomCommands) -> Result<(), Reject> {
    match *it.value {
        Do::Build => _ = room.spawn(Chest(1)),
        Do::Fill => chests.iter_mut().for_each(|(_, mut chest)| chest.0 += 100),
        Do::Smash => chests.iter().for_each(|(id, _)| room.despawn(id)),
    }
    Ok(())
}

/// Lets the director act and spawn a purse while a command is on its way. Returns the coins in the chest, and whether
/// the purse has stayed.
fn race(command: Do, act: fn(EntityWorldMut), is_predicted: bool) -> (Option<u32>, bool) {
    let (mut party, [ada, ..]) = trio(move |app| {
        app.sync::<Purse>().replicate::<Chest>().sync::<Chest>().sync::<Name>().add_command(decide);
        if is_predicted {
            app.predict::<Do>();
        }
    });
    party.propose(ada, Do::Build);
    party.run_for(ms(400));
    party.propose(ada, command);
    party.run_for(2 * FRAME);
    act(party.the::<With<Chest>>(ada));
    party.world(ada).spawn(Purse(1));
    party.run_for(ms(1_000));
    assert!(party.directs(ada));
    party.agree(|world| {
        let coins = world.query::<&Chest>().single(world).ok().map(|chest| chest.0);
        (coins, world.query::<&Purse>().single(world).is_ok())
    })
}

fn add_coin(mut chest: EntityWorldMut) {
    chest.get_mut::<Chest>().unwrap().0 += 1;
}

#[test]
fn a_handler_wins_and_the_directors_whole_frame_is_taken_back() {
    assert_eq!(race(Do::Fill, add_coin, false), (Some(101), false));
    assert_eq!(race(Do::Fill, |chest| chest.despawn(), false), (Some(101), false));
    assert_eq!(race(Do::Smash, add_coin, false), (None, false));
    assert_eq!(race(Do::Smash, |chest| chest.despawn(), false), (None, false));
}

#[test]
fn values_that_handlers_cannot_see_never_collide() {
    let label = |mut chest: EntityWorldMut| _ = chest.insert(Name::new("old"));
    assert_eq!(race(Do::Fill, label, false), (Some(101), true));
    assert_eq!(race(Do::Smash, label, false), (None, true));
}

#[test]
fn the_director_builds_on_its_own_prediction_which_counts_once() {
    assert_eq!(race(Do::Fill, |_| {}, true), (Some(101), true));
    assert_eq!(race(Do::Fill, add_coin, true), (Some(102), true));
}

#[test]
fn constant_collisions_are_reported_with_their_type() {
    let (mut party, _) = trio(|app| {
        app.replicate::<Chest>().sync::<Chest>().add_command(decide).world_mut().spawn(Chest(0));
        app.add_systems(Update, (|mut chest: Single<&mut Chest>| chest.0 += 1).run_if(is_director));
    });
    let problems =
        crate::log::Log::problems(|| party.play_for(ms(3_000), |party, guest, _| party.propose(guest, Do::Fill)));
    assert!(problems.iter().any(|it| it.contains("again and again") && it.contains("Chest")), "{problems:?}");
}
