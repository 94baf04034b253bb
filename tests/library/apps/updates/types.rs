//! What becomes of a synced value whose type has changed.

use super::lab::{Evenings, assert_refused};
use crate::log::Log;
use bevy::{ecs::component::Mutable, platform::collections::HashMap, prelude::*};
use bevy_quorum::{game::*, playtest::Conditions, sync::SyncedValue};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Stores a value, and opens the world with a build that syncs `New` instead.
fn convert<Old, New>(old: Old, declare: fn(&mut App)) -> Result<New, String>
where
    Old: Component<Mutability = Mutable> + SyncedValue,
    New: Component<Mutability = Mutable> + SyncedValue + Clone,
{
    let mut evenings = Evenings::found(|app| _ = app.sync::<Old>());
    evenings.world().spawn((old, Synced));
    evenings.update(move |app| declare(app.sync::<New>()))?;
    Ok(evenings.all::<New>().remove(0))
}

fn no_calls(_: &mut App) {}

/// Defines one form of the component `Bag` in a module of its own.
macro_rules! bag {
    ($module:ident, $($definition:tt)+) => {
        mod $module {
            #[allow(unused_imports)]
            use super::*;
            #[derive(Component, Reflect, Clone, Debug, PartialEq)]
            $($definition)+
        }
    };
}

bag!(
    first,
    pub struct Bag {
        pub wood: u32,
        pub bones: u32,
    }
);
bag!(
    longer,
    pub struct Bag {
        pub bones: u32,
        pub label: String,
        pub wood: u32,
    }
);
bag!(
    renamed,
    pub struct Bag {
        pub timber: u32,
        pub bones: u32,
    }
);

const BAG: first::Bag = first::Bag { wood: 300, bones: 2 };

#[test]
fn a_new_field_takes_the_default_of_its_struct_its_own_or_zero() {
    bag!(
        with_default,
        #[reflect(Default)]
        pub struct Bag {
            pub slots: u8,
            pub wood: u32,
            pub bones: u32,
        }
    );
    impl Default for with_default::Bag {
        fn default() -> Self {
            Self { slots: 12, wood: 1, bones: 1 }
        }
    }
    assert_eq!(convert(BAG, no_calls), Ok(with_default::Bag { slots: 12, wood: 300, bones: 2 }));

    #[derive(Component, Reflect, Clone, Debug, PartialEq)]
    struct Bag {
        wood: u32,
        bones: u32,
        #[reflect(default = "nine")]
        slots: u8,
        size: Transform,
    }
    fn nine() -> u8 {
        9
    }
    assert_eq!(convert(BAG, no_calls), Ok(Bag { wood: 300, bones: 2, slots: 9, size: Transform::IDENTITY }));
    assert_eq!(convert(BAG, no_calls), Ok(longer::Bag { bones: 2, label: String::new(), wood: 300 }));
}

#[test]
fn a_new_enum_without_a_default_is_refused() {
    #[derive(Reflect, Clone, Debug, PartialEq)]
    enum Cloth {
        Wool,
        Silk,
    }
    #[derive(Component, Reflect, Clone)]
    struct Bag {
        wood: u32,
        bones: u32,
        cloth: Cloth,
    }
    assert_refused(convert::<_, Bag>(BAG, no_calls).map(drop), &["`cloth` of `Bag`", "#[reflect(Default)]"]);
}

#[test]
fn a_field_that_may_have_been_renamed_is_refused_until_the_game_says_what_has_happened() {
    let silent = convert::<_, renamed::Bag>(BAG, no_calls).map(drop);
    assert_refused(silent, &[r#"rename_field::<Bag>("wood", "timber")"#, r#"retire_field::<Bag>("wood")"#]);
    let same = convert(BAG, |app| _ = app.rename_field::<renamed::Bag>("wood", "timber"));
    assert_eq!(same, Ok(renamed::Bag { timber: 300, bones: 2 }));
    let other = convert(BAG, |app| _ = app.retire_field::<renamed::Bag>("wood"));
    assert_eq!(other, Ok(renamed::Bag { timber: 0, bones: 2 }));
}

#[test]
fn a_number_is_converted_only_if_the_new_type_can_hold_it() {
    bag!(
        narrow,
        pub struct Bag {
            pub wood: u8,
            pub bones: f32,
        }
    );
    assert_refused(convert::<_, narrow::Bag>(BAG, no_calls).map(drop), &["`wood` of `Bag`", "add_migration"]);
    assert_eq!(convert(first::Bag { wood: 255, bones: 2 }, no_calls), Ok(narrow::Bag { wood: 255, bones: 2.0 }));
    let fraction = narrow::Bag { wood: 1, bones: 2.5 };
    assert_refused(convert::<_, first::Bag>(fraction, no_calls).map(drop), &["`bones` of `Bag`"]);
}

#[test]
fn a_variant_may_go_unless_a_value_is_that_variant() {
    bag!(
        old,
        pub enum Bag {
            Empty,
            Sack { wood: u32 },
            Basket(u8),
        }
    );
    bag!(
        new,
        pub enum Bag {
            Crate,
            Sack { holes: u8, wood: u32 },
            Empty,
        }
    );
    assert_eq!(convert(old::Bag::Sack { wood: 4 }, no_calls), Ok(new::Bag::Sack { holes: 0, wood: 4 }));
    assert_eq!(convert(old::Bag::Empty, no_calls), Ok(new::Bag::Empty));
    assert_refused(convert::<_, new::Bag>(old::Bag::Basket(1), no_calls).map(drop), &["`Basket`", "rename_field"]);
}

#[test]
fn the_keys_and_values_of_a_map_are_converted() {
    #[derive(Reflect, Clone, Debug, PartialEq, Eq, Hash)]
    #[reflect(Hash, PartialEq)]
    enum Item {
        Axe,
        Sword,
    }
    #[derive(Reflect, Clone, Debug, PartialEq, Eq, Hash)]
    #[reflect(Hash, PartialEq)]
    enum Tool {
        Bow,
        Sword,
        Axe,
    }
    #[derive(Component, Reflect)]
    struct Pack(HashMap<Item, first::Bag>);
    #[derive(Component, Reflect, Clone, Debug, PartialEq)]
    struct Kit(HashMap<Tool, longer::Bag>);

    let old = Pack([(Item::Axe, BAG), (Item::Sword, first::Bag { wood: 1, bones: 0 })].into());
    let bag = |wood, bones| longer::Bag { bones, label: String::new(), wood };
    let new = Kit([(Tool::Axe, bag(300, 2)), (Tool::Sword, bag(1, 0))].into());
    assert_eq!(convert(old, |app| _ = app.rename_type::<Kit>("Pack")), Ok(new));
}

#[test]
fn a_tuple_with_another_field_needs_a_migration() {
    bag!(pair, pub struct Bag(pub u32, pub u32););
    bag!(triple, pub struct Bag(pub u32, pub u32, pub u32););
    assert_refused(convert::<_, triple::Bag>(pair::Bag(1, 2), no_calls).map(drop), &["`Bag`", "add_migration"]);
    let migrate = |app: &mut App| _ = app.add_migration(|old: pair::Bag| triple::Bag(0, old.0, old.1));
    assert_eq!(convert(pair::Bag(1, 2), migrate), Ok(triple::Bag(0, 1, 2)));
}

#[test]
fn a_migration_that_panics_leaves_the_world_for_the_next_update() {
    let mut evenings = Evenings::found(|app| _ = app.sync::<first::Bag>());
    evenings.world().spawn((BAG, Synced));
    let migrating = |divisor: u32| {
        move |app: &mut App| {
            let migrate = move |old: first::Bag| renamed::Bag { timber: old.wood / divisor, bones: old.bones };
            app.sync::<renamed::Bag>().add_migration(migrate);
        }
    };
    assert_refused(evenings.update(migrating(0)), &["the migration to `Bag`"]);
    assert_eq!(evenings.world().query::<&Synced>().iter(evenings.world()).count(), 0, "a refused world is shown");
    evenings.update(migrating(3)).unwrap();
    evenings.update(migrating(3)).unwrap();
    assert_eq!(evenings.all::<renamed::Bag>(), [renamed::Bag { timber: 100, bones: 2 }]);
}

#[test]
fn a_renamed_type_is_refused_with_the_call_that_helps() {
    #[derive(Component, Reflect, Clone)]
    struct Backpack {
        wood: u32,
        bones: u32,
    }
    assert_refused(convert::<_, Backpack>(BAG, no_calls).map(drop), &["\"bag\"", "rename_type", "retire"]);
}

#[test]
fn a_build_that_has_played_the_world_before_an_update_does_not_drop_the_new_field() {
    let old = |app: &mut App| _ = app.sync::<first::Bag>();
    let new = |app: &mut App| _ = app.sync::<longer::Bag>();
    let mut evenings = Evenings::found(old);
    evenings.world().spawn((BAG, Synced));
    evenings.update(new).unwrap();
    let world = evenings.world();
    world.query::<&mut longer::Bag>().single_mut(world).unwrap().label = "Ada's".into();
    assert_refused(evenings.update(old), &["`label`", "update the game"]);
    evenings.update(new).unwrap();
    assert_eq!(evenings.all::<longer::Bag>()[0].label, "Ada's");
}

#[test]
fn a_lower_edition_does_not_convert_a_world_that_it_has_never_played() {
    let mut evenings = Evenings::found(|app| _ = app.sync::<longer::Bag>().set_edition(2));
    evenings.world().spawn((longer::Bag { bones: 2, label: "Ada's".into(), wood: 300 }, Synced));
    assert_refused(evenings.update(|app| _ = app.sync::<first::Bag>().set_edition(1)), &["update the game"]);
    evenings.update(|app| _ = app.sync::<first::Bag>().set_edition(3)).unwrap();
    assert_eq!(evenings.all::<first::Bag>(), [BAG]);
}

#[test]
fn a_newcomer_and_the_next_director_have_the_converted_values() {
    let mut evenings = Evenings::found(|app| _ = app.sync::<first::Bag>());
    evenings.world().spawn((BAG, Synced));
    evenings.update(|app| _ = app.sync::<longer::Bag>()).unwrap();
    let newcomer = evenings.party.join();
    evenings.wait(3_000);
    evenings.quit();
    evenings.player = newcomer;
    evenings.enter().unwrap();
    assert_eq!(evenings.all::<longer::Bag>(), [longer::Bag { bones: 2, label: String::new(), wood: 300 }]);
}

#[test]
fn a_retired_state_takes_its_markers_along() {
    #[derive(States, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash)]
    enum TimeOfDay {
        #[default]
        Noon,
    }
    let mut evenings =
        Evenings::found(|app| _ = app.init_state::<TimeOfDay>().sync_state::<TimeOfDay>().sync::<first::Bag>());
    evenings.world().spawn((BAG, DespawnOnExit(TimeOfDay::Noon), Synced));
    evenings.update(|app| _ = app.sync::<first::Bag>().retire("time_of_day")).unwrap();
    assert_eq!(evenings.all::<first::Bag>(), [BAG]);
}

#[test]
fn a_state_with_a_new_variant_stays_synced_even_if_the_game_also_replicates_it() {
    #[derive(States, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash)]
    enum Phase {
        #[default]
        Day,
        Night,
    }
    mod later {
        use super::*;
        #[derive(
            States, Resource, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Portable,
        )]
        pub enum Phase {
            #[default]
            Day,
            Shop,
            Night,
        }
    }
    let mut evenings = Evenings::found(|app| _ = app.init_state::<Phase>().sync_state::<Phase>());
    evenings.world().resource_mut::<NextState<Phase>>().set(Phase::Night);
    let later = |app: &mut App| {
        app.init_state::<later::Phase>().sync_state::<later::Phase>().replicate_resource::<later::Phase>();
    };
    let log = Log::problems(|| evenings.update(later).unwrap());
    assert!(log.len() == 1 && log[0].contains("add_migration"), "{log:?}");
    assert_eq!(*evenings.world().resource::<State<later::Phase>>(), later::Phase::Night);
}

#[test]
fn a_director_that_returns_with_another_build_runs_no_rule_before_it_is_turned_away() {
    let mut evenings = Evenings::found(|app| _ = app.sync::<first::Bag>());
    evenings.party.join();
    evenings.wait(3_000);
    assert!(evenings.directs());
    evenings.party.kill(evenings.player);
    evenings.install(|app| _ = app.sync::<longer::Bag>());
    evenings.party.restart(evenings.player);
    for _ in 0..500 {
        evenings.wait(20);
        assert!(!evenings.directs());
    }
    assert_refused(evenings.failure().map_or(Ok(()), Err), &["another version of the game", "bag"]);
}

#[test]
fn a_director_goes_on_while_a_friend_arrives_who_has_not_announced_the_same_update_yet() {
    let mut evenings = Evenings::found(|app| _ = app.sync::<first::Bag>());
    let [early, late] = [(); 2].map(|()| evenings.party.join());
    evenings.wait(3_000);
    for guest in [evenings.player, early, late] {
        evenings.party.kill(guest);
    }
    evenings.install(|app| _ = app.sync::<longer::Bag>());
    evenings.party.restart(evenings.player);
    evenings.party.restart(early);
    evenings.wait(10_000);
    if !evenings.directs() {
        evenings.player = early;
    }

    evenings.party.restart(late);
    evenings.party.network().condition_all(Conditions::round_trip(Duration::from_millis(300)).into());
    for _ in 0..500 {
        assert!(evenings.directs());
        evenings.wait(20);
    }
    assert!(evenings.party.room(late).is_caught_up());
}
