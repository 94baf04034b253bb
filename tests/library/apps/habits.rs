//! What Bevy developers write by habit works in a room.

use crate::coins::*;
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Party, Rehearsal},
    prelude::*,
    raft::Config,
};
use serde::{Deserialize, Serialize};

const ADA: NodeId = NodeId(1);

#[derive(Component, Serialize, Deserialize, Portable)]
struct Team(u8);

#[test]
fn several_plugins_handle_the_rooms_own_inputs() {
    let mut rehearsal = Rehearsal::new(|app| {
        coins(app);
        for plugin in [10, 20] {
            let note = move |room: &mut RoomCommands, input: u32| _ = room.spawn(Coin(plugin + input));
            app.add_command(move |_: In<Decided<Joined>>, mut room: RoomCommands| {
                note(&mut room, 1);
                Ok(())
            });
            app.add_command(move |_: In<Decided<Left>>, mut room: RoomCommands| {
                note(&mut room, 2);
                Ok(())
            });
            app.add_tick(secs(1), move |_: In<Decided<Tick>>, mut room: RoomCommands| {
                note(&mut room, 3);
                Ok(())
            });
        }
        app.add_observer(|_: On<Committed<Joined>>, mut notes: ResMut<Notes>| notes.0.push("joined".into()));
    });
    rehearsal.join(ADA);
    rehearsal.advance(secs(1));
    rehearsal.leave(ADA);
    assert_eq!(worths(rehearsal.app().world_mut()), [11, 21, 13, 23, 12, 22]);
    assert_eq!(rehearsal.app().world().resource::<Notes>().0, ["joined"]);
}

#[test]
fn observers_see_players_come_and_go_without_a_handler() {
    let mut party = Party::new(7, |app| {
        coins(app);
        app.add_observer(|it: On<Committed<Joined>>, mut notes: ResMut<Notes>| {
            notes.0.push(format!("+{}", it.value.node))
        });
        app.add_observer(|it: On<Committed<Left>>, mut notes: ResMut<Notes>| {
            notes.0.push(format!("-{}", it.value.node))
        });
    });
    let [ada, bob] = party.gather();
    let [first, second] = [ada, bob].map(|guest| node(&party, guest));
    party.leave(bob);
    party.run_for(secs(2));
    assert_eq!(notes(&mut party, ada), [format!("+{first}"), format!("+{second}"), format!("-{second}")]);
}

#[test]
fn a_handlers_event_fires_once_and_only_for_what_has_just_happened() {
    #[derive(Event)]
    struct Died(u32);
    #[derive(Serialize, Deserialize, Portable)]
    struct Hit(u32);
    let mut party = Party::new(7, |app| {
        coins(app);
        app.add_command(|hit: In<Decided<Hit>>, mut total: ResMut<Total>, mut room: RoomCommands| {
            total.0 += hit.value.0;
            room.trigger(Died(hit.value.0));
            (hit.value.0 != 13).then_some(()).or_reject("a miss")
        });
        app.add_observer(|died: On<Died>, total: Res<Total>, mut notes: ResMut<Notes>| {
            notes.0.push(format!("{} of {}", died.0, total.0));
        });
    });
    let [ada, bob] = party.gather();
    _ = [1, 13].map(|damage| party.room(ada).propose(&Hit(damage)).unwrap());
    party.run_for(secs(1));
    let late = party.join();
    party.run_for(secs(2));
    party.room(ada).propose(&Hit(2)).unwrap();
    party.run_for(secs(1));
    assert_eq!([ada, bob].map(|guest| notes(&mut party, guest)), [["1 of 1", "2 of 3"]; 2]);
    assert_eq!(notes(&mut party, late), ["2 of 3"]);
}

#[test]
fn a_shared_resource_drives_a_state() {
    #[derive(States, Resource, Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Portable)]
    enum Round {
        #[default]
        Lobby,
        Fight(u32),
    }
    let mut party = Party::new(7, |app| {
        coins(app);
        app.replicate_state::<Round>().add_command(|_: In<Decided<Go>>, mut round: ResMut<Round>| {
            *round = if *round == Round::Lobby { Round::Fight(1) } else { Round::Fight(2) };
            Ok(())
        });
        for round in [Round::Lobby, Round::Fight(1), Round::Fight(2)] {
            app.add_systems(OnEnter(round.clone()), move |mut notes: ResMut<Notes>| notes.0.push(format!("{round:?}")));
        }
    });
    let [ada] = party.gather();
    for _ in 0..2 {
        party.room(ada).propose(&Go).unwrap();
        party.run_for(secs(1));
    }
    let late = party.join();
    party.run_for(secs(2));
    party.leave(ada);
    assert_eq!(notes(&mut party, ada), ["Lobby", "Fight(1)", "Fight(2)", "Lobby"]);
    assert_eq!(notes(&mut party, late), ["Lobby", "Fight(2)"]);
}

#[test]
fn the_first_observer_sees_all_components_of_a_spawn_with_their_values() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    #[require(Team(0))]
    struct Knight;
    fn look<C: Component>(added: On<Add<C>>, all: Query<(&Coin, &Team, &Knight, &SharedId)>, mut notes: ResMut<Notes>) {
        notes.0.push(format!("{:?}", all.get(added.entity).map(|(coin, team, ..)| (coin.0, team.0)).ok()));
    }
    let mut party = Party::new(7, |app| {
        coins(app);
        app.replicate::<Knight>().replicate::<Team>().add_command(|_: In<Decided<Go>>, mut room: RoomCommands| {
            room.spawn((Coin(1), Knight, Team(2)));
            Ok(())
        });
        app.add_observer(look::<Coin>).add_observer(look::<Team>).add_observer(look::<SharedId>);
    });
    let [ada] = party.gather();
    party.room(ada).propose(&Go).unwrap();
    party.run_for(secs(1));
    let late = party.join();
    party.run_for(secs(2));
    assert_eq!([ada, late].map(|guest| notes(&mut party, guest)), [["Some((1, 2))"; 3]; 2]);
}

#[test]
fn children_have_the_same_order_for_late_joiners() {
    #[derive(Serialize, Deserialize, Portable)]
    struct Draw(u32);
    fn draw(
        draw: In<Decided<Draw>>,
        hand: Shared<&Team>,
        cards: Shared<&Coin>,
        mut room: RoomCommands,
    ) -> Result<(), Reject> {
        let (card, _) = cards.iter().find(|(_, card)| card.0 == draw.value.0).or_reject("no such card")?;
        room.insert(card, SharedChildOf(hand.single()?.0));
        Ok(())
    }
    let game = |app: &mut App| {
        coins(app);
        app.replicate::<Team>().replicate::<SharedChildOf>().add_command(draw);
        app.add_command(|_: In<Decided<Go>>, mut room: RoomCommands| {
            room.spawn(Team(1));
            Ok(())
        });
    };
    let mut party = Party::new(7, game).config(Config { mark_entries: 16, tail_bytes: 0, ..default() });
    let [ada, _] = party.gather();
    (1..=3).for_each(|worth| mint(&party, ada, worth));
    party.room(ada).propose(&Go).unwrap();
    _ = [3, 1, 2].map(|card| party.room(ada).propose(&Draw(card)).unwrap());
    party.play_for(secs(3), |party, player, _| mint(party, player, 0));
    party.join();
    party.run_for(secs(3));
    let hand = party.agree(|world| {
        let children = world.query_filtered::<&Children, With<Team>>().single(world).unwrap().to_vec();
        children.iter().map(|child| world.get::<Coin>(*child).unwrap().0).collect::<Vec<_>>()
    });
    assert_eq!(hand, [1, 2, 3]);
}

#[test]
fn instances_of_a_generic_component_are_different_types() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Stat<const KIND: u8>(u32);
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Bonus<T>(T);
    let mut party = Party::new(7, |app| {
        app.replicate::<Stat<0>>().replicate::<Stat<1>>().replicate::<Bonus<u32>>().replicate::<Bonus<f32>>();
        app.add_command(|_: In<Decided<Go>>, mut room: RoomCommands| {
            room.spawn((Stat::<0>(1), Stat::<1>(2), Bonus(3_u32), Bonus(0.5_f32)));
            Ok(())
        });
    });
    let [ada, _] = party.gather();
    party.room(ada).propose(&Go).unwrap();
    let values = party.agree(|world| {
        let (a, b, c, d) = world.query::<(&Stat<0>, &Stat<1>, &Bonus<u32>, &Bonus<f32>)>().single(world).unwrap();
        (a.0, b.0, c.0, d.0)
    });
    assert_eq!(values, (1, 2, 3, 0.5));
}

#[test]
fn shared_has_the_methods_of_a_query() {
    type Any = Or<(With<Team>, With<Coin>)>;
    fn go(_: In<Decided<Go>>, mut coins: Shared<&mut Coin, Any>, teams: Shared<&Team>) -> Result<(), Reject> {
        assert!(teams.is_empty() && !coins.is_empty());
        for (_, mut coin) in &mut coins {
            coin.0 *= 10;
        }
        let mut pairs = coins.iter_combinations_mut();
        while let Some([(_, mut first), (_, second)]) = pairs.fetch_next() {
            first.0 += second.0;
        }
        coins.single_mut().map(drop).or(Ok(()))
    }
    #[derive(Serialize, Deserialize, Portable)]
    struct Only;
    let mut rehearsal = Rehearsal::new(|app| {
        coins(app);
        app.replicate::<Team>().add_command(go);
        app.add_command(|_: In<Decided<Only>>, coins: Shared<&Coin>| Ok(coins.single().map(drop)?));
    });
    let singles = [1, 2, 3].map(|worth| {
        let is_single = rehearsal.play(ADA, &Only).is_ok();
        rehearsal.play(ADA, &Mint(worth)).unwrap();
        is_single
    });
    rehearsal.play(ADA, &Go).unwrap();
    assert_eq!((singles, worths(rehearsal.app().world_mut())), ([false, true, false], vec![60, 50, 30]));
}
