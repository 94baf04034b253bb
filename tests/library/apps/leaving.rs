//! Leaving a room leaves nothing of it in the app.

use crate::coins::*;
use bevy_ecs::prelude::*;
use bevy_quorum::{playtest::Party, prelude::*, replicate::Connection};

fn count<C: Component>(world: &mut World) -> usize {
    world.query::<&C>().iter(world).count()
}

fn assert_clean(world: &mut World) {
    assert_eq!([count::<SharedId>(world), count::<Peer>(world), count::<SharedEntities>(world)], [0; 3]);
    assert_eq!([count::<RoomState>(world), count::<Connection>(world), count::<Voter>(world)], [0; 3]);
    assert_eq!(*world.resource::<Total>(), Total(0));
}

#[test]
fn despawning_a_room_removes_its_entities_peers_and_resources() {
    let mut party = Party::new(7, coins);
    let [ada, bob, cleo] = party.gather();
    mint(&party, ada, 5);
    assert_eq!(party.agree(worths), [5]);
    mint(&party, cleo, 6);
    party.leave(cleo);
    assert_clean(party.app(cleo).world_mut());
    assert_eq!(outcomes(&mut party, cleo), [Outcome::Undecided]);
    assert_eq!(party.players(), [ada, bob]);
}

#[test]
fn removing_the_component_does_the_same() {
    let mut party = Party::new(7, coins);
    let [ada, bob] = party.gather();
    mint(&party, ada, 5);
    assert_eq!(party.agree(worths), [5]);
    let world = party.app(bob).world_mut();
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    world.entity_mut(room).remove::<Room>();
    party.run_for(secs(1));
    assert_clean(party.app(bob).world_mut());
}

#[test]
fn a_leader_that_leaves_politely_hands_over_and_can_return() {
    let mut party = Party::new(7, coins);
    let [ada, bob] = party.gather();
    party.leave(ada);
    mint(&party, bob, 1);
    party.run_for(ms(500));
    assert_eq!(worths(party.app(bob).world_mut()), [1]);
    party.restart(ada);
    party.run_for(secs(5));
    mint(&party, ada, 2);
    assert_eq!(party.agree(worths), [1, 2]);
}

#[test]
fn a_late_goodbye_does_not_end_the_links_of_a_player_who_is_back() {
    for delay in [0, 300, 600] {
        let mut party = Party::new(7, coins);
        let [ada, _, cleo] = party.gather();
        cut_off(&party, cleo);
        party.leave(cleo);
        party.run_for(ms(delay));
        party.network().heal();
        party.restart(cleo);
        party.run_for(secs(5));
        assert_eq!(party.room(ada).status().peers.len(), 2, "after {delay} ms");
    }
}

#[test]
fn a_room_that_an_observer_replaces_passes_nothing_on() {
    #[derive(Event)]
    struct MatchOver;
    let mut party = Party::new(7, |app| {
        coins(app);
        app.add_command(|_: In<Decided<Left>>, mut room: RoomCommands| {
            room.trigger(MatchOver);
            Ok(())
        });
        app.add_command(|_: In<Decided<Left>>, mut total: ResMut<Total>| {
            total.0 = 99;
            Ok(())
        });
        app.add_observer(|_: On<MatchOver>, room: Single<Entity, With<Room>>, mut commands: Commands| {
            commands.entity(*room).insert(Room::join("no invitation"));
        });
    });
    let [ada, bob] = party.gather();
    party.leave(bob);
    party.run_for(secs(2));
    assert!(failure(&mut party, ada).is_some());
    assert_eq!(party.room(ada).status().applied, LogIndex(0));
    assert_eq!(*party.app(ada).world().resource::<Total>(), Total(0));
}
