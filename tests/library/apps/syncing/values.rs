//! What the others get of the director's entities and resources.

use super::bank::*;
use crate::{
    log::Log,
    room_kinds::{in_every_kind_of_room, trio},
};
use bevy::ecs::entity_disabling::Disabled;

#[derive(Component)]
struct Costume;

#[derive(Component, Reflect)]
#[relationship(relationship_target = Fans)]
struct Likes(Entity);

#[derive(Component)]
#[relationship_target(relationship = Likes)]
struct Fans(Vec<Entity>);

#[derive(Resource, Reflect, Default)]
struct Favourites {
    all: Vec<Option<Entity>>,
    #[reflect(ignore)]
    local: u32,
}

#[derive(EntityEvent, Reflect)]
struct Praised(Entity);

#[derive(Event, Reflect)]
struct Praise(Entity);

fn game(app: &mut App) {
    app.sync::<Purse>().sync::<Likes>().sync::<Name>().sync::<Transform>().sync::<Disabled>();
    app.sync_resource::<Favourites>().sync_event::<Praised>().add_player_event::<Praise>();
    app.add_observer(|praise: On<FromPlayer<Praise>>, mut commands: Commands| {
        commands.trigger(Praised(praise.value.0))
    });
    app.add_observer(|praised: On<Praised>, mut commands: Commands| _ = commands.spawn((Costume, ChildOf(praised.0))));
}

in_every_kind_of_room!(
    spawns_changes_removals_and_despawns_reach_everybody,
    entities_in_fields_and_relationships_are_mapped
);

#[test]
fn spawns_changes_removals_and_despawns_reach_everybody() {
    let (mut party, [ada, bob, _]) = trio(game);
    let problems = Log::problems(|| {
        let own =
            party.world(ada).spawn((Purse(1), Costume, Name::new("red"), Transform::from_xyz(1.0, 2.0, 3.0))).id();
        party.run_for(ms(400));
        let other = party.the::<(With<Purse>, Without<Costume>)>(bob);
        assert_eq!((other.get(), other.get()), (Some(&Name::new("red")), Some(&Transform::from_xyz(1.0, 2.0, 3.0))));

        party.the::<With<Costume>>(ada).remove::<Name>().insert((Purse(2), Disabled));
        party.run_for(ms(400));
        assert_eq!(party.the::<(With<Disabled>, Without<Name>)>(bob).get(), Some(&Purse(2)));

        party.world(ada).entity_mut(own).despawn();
        party.run_for(ms(400));
        assert_eq!(party.count::<(With<Purse>, Allow<Disabled>)>(bob), 0);
    });
    assert_eq!(problems, [""; 0]);
}

#[test]
fn entities_in_fields_and_relationships_are_mapped() {
    let (mut party, [ada, bob, _]) = trio(game);
    let world = party.world(ada);
    let fan = world.spawn(Synced).id();
    let star = world.spawn(Purse(1)).add_child(fan).id();
    let local = world.spawn_empty().id();
    world.entity_mut(fan).insert(Likes(star));
    world.insert_resource(Favourites { all: vec![Some(star), None, Some(local)], local: 1 });
    party.run_for(ms(400));
    let dan = party.join();
    party.run_for(ms(2_000));
    for guest in [bob, dan] {
        let star = party.the::<(With<Purse>, With<Fans>)>(guest).id();
        assert_eq!(party.the::<With<Likes>>(guest).get(), Some(&ChildOf(star)));
        assert_eq!(party.world(guest).resource::<Favourites>().all, [Some(star), None, Some(Entity::PLACEHOLDER)]);
    }
    party.world(ada).entity_mut(fan).remove::<ChildOf>();
    party.world(ada).despawn(star);
    party.run_for(ms(400));
    assert_eq!(party.count::<(With<Synced>, Without<Likes>, Without<ChildOf>)>(bob), 1);
}

#[test]
fn a_resource_keeps_its_ignored_fields_and_can_be_removed() {
    let (mut party, [ada, bob, _]) = trio(|app| game(app.insert_resource(Favourites { all: vec![None; 2], local: 7 })));
    party.world(ada).insert_resource(Favourites::default());
    party.run_for(ms(400));
    let favourites = party.world(bob).resource::<Favourites>();
    assert_eq!((favourites.all.len(), favourites.local), (0, 7));
    party.world(ada).remove_resource::<Favourites>();
    party.run_for(ms(400));
    assert!(!party.world(bob).contains_resource::<Favourites>());
}

#[test]
fn events_go_to_the_director_and_back_once_with_their_entities() {
    let (mut party, guests @ [ada, bob, _]) = trio(game);
    party.world(ada).spawn(Purse(1));
    party.run_for(ms(400));
    let star = party.the::<With<Purse>>(bob).id();
    party.world(bob).trigger(Praise(star));
    party.run_for(ms(600));
    assert_eq!(guests.map(|guest| party.the::<With<Purse>>(guest).get::<Children>().unwrap().len()), [1; 3]);
}

#[test]
fn a_large_frame_appears_at_once_however_short_the_budget_is() {
    let (mut party, [ada, bob, cleo]) = trio(game);
    party.freeze(cleo, ms(3_000));
    [bob, cleo].into_iter().for_each(|it| party.world(it).insert_resource(bevy_quorum::prelude::ApplyBudget(ms(0))));
    party.world(ada).spawn_batch((0..5_000).map(Purse));
    let mut counts = party.film(5_000, |party| [bob, cleo].map(|guest| party.count::<With<Purse>>(guest)));
    counts.dedup();
    assert_eq!(counts, [[0, 0], [5_000, 0], [5_000, 5_000]]);
    assert_eq!(party.count::<With<SharedId>>(ada), 5_001, "only the director's own entity remains beside them");
}

#[test]
fn a_value_that_changes_in_every_frame_is_coalesced_and_one_at_rest_costs_nothing() {
    let (mut party, [ada, bob, _]) = trio(game);
    party.world(ada).spawn(Purse(0));
    for (step, entries) in [(1, 20..=31), (0, 0..=0)] {
        let before = party.room(ada).status().commit.0;
        party.film(3_000, |party| party.the::<With<Purse>>(ada).get_mut::<Purse>().unwrap().0 += step);
        party.run_for(ms(500));
        assert!(entries.contains(&(party.room(ada).status().commit.0 - before)));
        assert_eq!(party.the::<With<Purse>>(bob).get(), Some(&Purse(180)));
    }
}

#[test]
fn what_another_app_does_is_taken_back() {
    let (mut party, guests @ [ada, bob, _]) = trio(game);
    let star = party.world(ada).spawn((Synced, Name::new("star"))).id();
    party.world(ada).spawn((Purse(1), Likes(star)));
    party.run_for(ms(400));
    let meddle = |star: Single<Entity, With<Name>>, mut purse: Single<&mut Purse>, mut commands: Commands| {
        purse.0 = 99;
        commands.entity(*star).despawn();
        commands.spawn(Purse(2));
    };
    party.app(bob).add_systems(Update, meddle.run_if(run_once));
    party.run_for(ms(400));
    for guest in guests {
        assert_eq!(party.the::<With<Purse>>(guest).get(), Some(&Purse(1)));
        assert_eq!(party.count::<(With<Name>, With<Fans>)>(guest), 1);
    }
}

#[cfg(feature = "assets")]
#[test]
fn a_handle_travels_as_its_path_and_one_without_a_path_is_reported() {
    #[derive(Component, Reflect)]
    struct Portrait(Handle<Image>);
    let (mut party, [ada, bob, _]) = trio(|app| {
        app.add_plugins((TaskPoolPlugin::default(), AssetPlugin::default()));
        app.init_asset::<Image>().register_asset_reflect::<Image>().sync::<Portrait>();
    });
    let world = party.world(ada);
    let handles = [world.load_asset("ada.png"), world.add_asset(Image::default())];
    world.spawn_batch(handles.map(|handle| (Synced, Portrait(handle))));
    let problems = Log::problems(|| party.run_for(ms(400)));
    assert!(problems.len() == 1 && problems[0].contains("Portrait` stays local"), "{problems:?}");
    assert_eq!(party.the::<With<Portrait>>(bob).get::<Portrait>().unwrap().0.path(), Some(&"ada.png".into()));
}

#[test]
fn an_oversized_message_is_reported_and_many_small_ones_arrive_in_order() {
    #[derive(Message, Reflect)]
    struct Essay(String);
    let (mut party, [ada, bob, _]) = trio(|app| bank(app.add_player_message::<Essay>()));
    party.world(bob).write_message(Essay("x".repeat(4_001)));
    party.world(bob).write_message_batch((0..2_000).map(Order));
    let problems = Log::problems(|| party.run_for(ms(1_000)));
    assert!(problems.len() == 1 && problems[0].contains("Essay` isn't sent"), "{problems:?}");
    assert!(party.world(ada).resource::<Ledger>().0.values().flatten().copied().eq(0..2_000));
}

#[test]
fn what_an_observer_does_counts_only_in_the_director() {
    let (mut party, [ada, ..]) = trio(|app| {
        game(app.init_resource::<Till>().sync_resource::<Till>());
        app.add_observer(|_: On<Add<Purse>>, mut till: ResMut<Till>| till.0 += 1);
    });
    party.world(ada).spawn(Purse(1));
    party.run_for(ms(400));
    assert_eq!(party.agree(|world| world.resource::<Till>().0), 1);
}

#[test]
fn an_entity_that_is_shared_later_gets_its_references_and_children() {
    let (mut party, [ada, bob, _]) = trio(game);
    let star = party.world(ada).spawn_empty().id();
    party.world(ada).spawn((Synced, Likes(star), ChildOf(star)));
    party.run_for(ms(400));
    party.world(ada).entity_mut(star).insert(Synced);
    party.run_for(ms(400));
    assert_eq!(party.count::<(With<Fans>, With<Children>)>(bob), 1);
}
