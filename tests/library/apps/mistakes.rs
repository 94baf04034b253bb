//! Each mistake of a newcomer gets one clear message.

use crate::{coins::*, log::Log};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{playtest::Party, prelude::*, replicate::Diverged};
use serde::{Deserialize, Serialize};
use std::{cell::Cell, collections::HashMap};

/// Returns a party whose first app has one build, and whose other apps have another one.
fn two_builds(first: fn(&mut App), other: fn(&mut App)) -> Party {
    let next = Cell::new(first);
    let game = move |app: &mut App| {
        coins(app);
        next.replace(other)(app);
        app.add_observer(|it: On<Diverged>, mut notes: ResMut<Notes>| notes.0.push(it.peer.to_string()));
    };
    Party::new(7, game).without_restores()
}

/// Plays for a while, and checks that the log has one problem, which contains all of `words`.
#[track_caller]
fn assert_one_message(game: fn(&mut App), play: impl Fn(&mut App), words: &[&str]) {
    let log = Log::problems(|| {
        let mut party = Party::new(7, game);
        let [ada] = party.gather();
        for worth in 0..3 {
            mint(&party, ada, worth);
            party.run_for(secs(1));
            play(party.app(ada));
            party.run_for(secs(1));
        }
    });
    assert!(log.len() == 1 && words.iter().all(|word| log[0].contains(word)), "{log:#?}");
}

#[test]
fn builds_with_swapped_fields_do_not_play_together() {
    #[derive(Serialize, Deserialize, Portable)]
    #[portable(name = "hit")]
    struct Old {
        damage: u32,
        target: u32,
    }
    #[derive(Serialize, Deserialize, Portable)]
    #[portable(name = "hit")]
    struct New {
        target: u32,
        damage: u32,
    }
    let mut party = two_builds(
        |app| _ = app.add_command(|_: In<Decided<Old>>| Ok(())),
        |app| _ = app.add_command(|_: In<Decided<New>>| Ok(())),
    );
    let [ada] = party.gather();
    let bob = party.join();
    party.run_for(secs(8));
    let message = failure(&mut party, bob).unwrap().to_string();
    assert!(message.contains("hit") && message.contains("fields"), "{message}");
    assert!(failure(&mut party, ada).is_none());
}

#[test]
fn both_players_notice_different_states_within_seconds() {
    fn add<const N: u32>(_: In<Decided<Go>>, mut total: ResMut<Total>) -> Result<(), Reject> {
        total.0 += N;
        Ok(())
    }
    let mut party = two_builds(|app| _ = app.add_command(add::<1>), |app| _ = app.add_command(add::<2>));
    let [ada, bob] = party.gather();
    party.play_for(secs(5), |party, player, _| mint(party, player, 1));
    assert_eq!(notes(&mut party, ada), [""; 0]);
    party.room(ada).propose(&Go).unwrap();
    let log = Log::problems(|| party.run_for(secs(4)));
    assert_eq!(notes(&mut party, ada), [node(&party, bob).to_string()]);
    assert_eq!(notes(&mut party, bob), [node(&party, ada).to_string()]);
    assert!(log.iter().any(|line| line.contains("differs")), "{log:#?}");
}

#[test]
fn the_order_of_registering_is_no_difference() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Gem(u8);
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Ore(u8);
    fn dig(_: In<Decided<Go>>, mut room: RoomCommands) -> Result<(), Reject> {
        room.spawn((Gem(1), Ore(2)));
        Ok(())
    }
    let mut party = two_builds(
        |app| _ = app.replicate::<Gem>().replicate::<Ore>().add_command(dig),
        |app| _ = app.replicate::<Ore>().replicate::<Gem>().add_command(dig),
    );
    party.gather::<2>();
    let log = Log::problems(|| party.play_for(secs(8), |party, player, _| _ = party.room(player).propose(&Go)));
    assert_eq!(log, [""; 0]);
}

#[test]
fn a_hash_map_is_named() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Bag(HashMap<u32, u32>);
    assert_one_message(|app| coins(app.replicate::<Bag>()), |_| {}, &["Bag", "BTreeMap"]);
}

#[test]
fn serde_attributes_that_cannot_be_decoded_are_named() {
    #[derive(Serialize, Deserialize, Portable)]
    #[serde(untagged)]
    enum Order {
        Move(u32),
    }
    assert_one_message(|app| coins(app.add_command(|_: In<Decided<Order>>| Ok(()))), |_| {}, &["Order", "untagged"]);
}

#[test]
fn an_inserted_resource_that_the_room_replaces_is_named() {
    assert_one_message(|app| coins(app.insert_resource(Total(100))), |_| {}, &["Total", "Default"]);
}

#[test]
fn a_despawned_copy_is_named() {
    let despawn = |app: &mut App| {
        let world = app.world_mut();
        let copy = world.query_filtered::<Entity, With<Coin>>().single(world).unwrap();
        world.despawn(copy);
    };
    assert_one_message(coins, despawn, &["despawned its replica", "propose"]);
}

#[test]
fn a_whisper_that_is_not_registered_is_named() {
    let mut party = Party::new(7, coins);
    let [ada, _] = party.gather();
    let log = Log::problems(|| party.play_for(secs(2), |party, _, _| party.room(ada).whisper(&Go).unwrap()));
    assert!(log.len() == 1 && log[0].contains("add_whisper"), "{log:#?}");
}

#[test]
fn a_missing_plugin_is_named() {
    let log = Log::problems(|| _ = App::new().world_mut().spawn(Room::join("")));
    assert!(log.len() == 1 && log[0].contains("QuorumPlugins"), "{log:#?}");
}
