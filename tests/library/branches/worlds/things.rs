//! Heroes, levels and things that move keep their ids and their places.

use super::valley::*;
use bevy::ecs::system::RunSystemOnce;
use bevy_quorum::realtime::*;

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Wood(u32);

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Chest;

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Cart;

/// A component that only the level's file has.
#[derive(Component, Clone)]
struct Lid;

#[derive(Serialize, Deserialize, Portable)]
enum Quest {
    Give(SharedId),
    Level(u32),
    Monster,
    Cart,
}

fn quest(
    it: In<Decided<Quest>>,
    mut heroes: Shared<&mut Wood>,
    mut levels: Levels,
    directing: Directing,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    match *it.value {
        Quest::Give(hero) => heroes.get_mut(hero)?.0 += 1,
        Quest::Level(number) => levels.begin(number),
        Quest::Monster => _ = room.spawn((Directed, directing.require(it.author)?)),
        Quest::Cart => _ = room.spawn((Cart, Transform::default(), Owner::adoptable(it.author))),
    }
    Ok(())
}

fn game(app: &mut App) {
    valley(app);
    app.replicate::<Wood>().replicate::<Chest>().replicate::<Cart>().stream(Stream::transform_2d(2_048.0));
    app.spawn_players(|_| (Transform::default(), Wood(0))).share_levels().add_command(quest);
    app.add_observer(|load: On<LoadLevel>, mut commands: Commands| {
        (0..3).for_each(|number| _ = commands.spawn((Chest, Lid, Placed::key(number.to_string()))));
        commands.queue(load.finish(load.number.to_string()));
    });
}

pub fn hero_of(party: &mut Party, guest: Guest) -> SharedId {
    let node = party.id(guest);
    party.all::<Player>(guest).into_iter().find(|(_, player)| player.node == node).unwrap().0
}

pub fn move_to(party: &mut Party, guest: Guest, id: SharedId, x: f32) {
    party.entity(guest, id).get_mut::<Transform>().unwrap().translation.x = x;
}

pub fn place_of(party: &mut Party, guest: Guest, id: SharedId) -> f32 {
    party.entity(guest, id).get::<Transform>().unwrap().translation.x.round()
}

#[test]
fn an_absent_newcomer_keeps_her_hero_and_what_she_was_given() {
    let (mut party, [ada, bob, _]) = apart(game);
    let fay = party.invite(bob);
    party.split(&[ada]);
    let hero = hero_of(&mut party, fay);
    party.act(bob, Quest::Give(hero));
    party.act(fay, Quest::Give(hero));
    party.quit(fay);
    party.meet();
    assert!(party.entity(ada, hero).contains::<Away>());
    party.start(&[fay]);
    assert_eq!(hero_of(&mut party, fay), hero);
    assert_eq!(party.entity(fay, hero).get::<Wood>().unwrap().0, 2);
    assert!(!party.entity(ada, hero).contains::<Away>());
}

#[test]
fn heroes_and_carts_stay_where_they_were_left_whoever_wins() {
    for does_mover_win in [false, true] {
        let mut party = lasting(game);
        let friends @ [mover, other] = party.friends();
        party.act(mover, Quest::Cart);
        let (cart, _) = party.all::<Cart>(mover)[0];
        let heroes = friends.map(|friend| hero_of(&mut party, friend));
        party.split(&[mover]);
        assert!(party.entity(other, cart).contains::<Mine>());
        move_to(&mut party, mover, cart, 100.0);
        move_to(&mut party, mover, heroes[0], 200.0);
        move_to(&mut party, other, heroes[1], 300.0);
        party.toil(if does_mover_win { mover } else { other }, 1);
        party.meet();
        for friend in friends {
            assert_eq!([cart, heroes[0], heroes[1]].map(|id| place_of(&mut party, friend, id)), [100.0, 200.0, 300.0]);
        }
    }
}

#[test]
fn a_chest_of_a_level_that_was_begun_apart_stays_looted() {
    let (mut party, friends @ [ada, bob, _]) = apart(game);
    party.act(bob, Quest::Level(1));
    party.wait(3);
    let (chest, _) = party.all::<Chest>(bob)[0];
    party.act(bob, Do::Sell(chest));
    party.meet();
    assert_eq!((party.valley(ada).gold, friends.map(|friend| party.all::<Lid>(friend).len())), (10, [2; 3]));
}

#[test]
fn the_reward_for_another_directors_monster_stays() {
    let (mut party, [ada, bob, cleo]) = apart(game);
    let director = [bob, cleo].into_iter().find(|it| party.world(*it).run_system_once(is_director).unwrap()).unwrap();
    party.act(director, Quest::Monster);
    let (monster, _) = party.all::<Directed>(bob)[0];
    party.act(bob, Do::Sell(monster));
    party.meet();
    assert_eq!(party.valley(ada).gold, 10);
}

#[test]
fn a_loaded_save_has_its_level_and_its_places_and_everybody_can_move_in_it() {
    let mut party = lasting(game);
    let [ada] = party.friends();
    let hero = hero_of(&mut party, ada);
    move_to(&mut party, ada, hero, 100.0);
    party.wait(2);
    let save = super::saves::save(&mut party, ada);
    let bob = party.invite(ada);
    let (chest, _) = party.all::<Chest>(ada)[0];
    party.act(ada, Do::Sell(chest));
    move_to(&mut party, ada, hero, 200.0);
    party.wait(3);

    party.room(ada).load(&save).unwrap();
    party.wait(3);
    for friend in [ada, bob] {
        assert_eq!((place_of(&mut party, friend, hero), party.all::<Lid>(friend).len()), (100.0, 3));
    }
    for (mover, watcher) in [(ada, bob), (bob, ada)] {
        let hero = hero_of(&mut party, mover);
        move_to(&mut party, mover, hero, 300.0);
        party.wait(2);
        assert_eq!(place_of(&mut party, watcher, hero), 300.0);
    }
}
