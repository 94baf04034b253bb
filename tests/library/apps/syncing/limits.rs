//! What happens at the limits of deltas, events and waiting messages.

use super::bank::*;
use crate::{log::Log, things::trio};

#[test]
fn an_oversized_frame_is_taken_back_and_the_game_goes_on() {
    let (mut party, [ada, bob, _]) = trio(|app| bank(app.sync::<Name>()));
    party.world(ada).spawn_batch((0..600).map(|_| (Synced, Name::new("x".repeat(30_000)))));
    party.world(bob).write_message(Order(1));
    let problems = Log::problems(|| party.run_for(ms(4_000)));
    assert!(problems.len() == 1 && problems[0].contains("the limit is 16777216"), "{problems:?}");
    assert_eq!([ada, bob].map(|guest| party.count::<(With<Name>, With<Synced>)>(guest)), [0, 0]);
    assert_eq!(party.orders(bob), [1]);
}

#[test]
fn the_others_get_at_most_4096_events_of_one_frame() {
    #[derive(Event, Reflect)]
    struct Spark;
    #[derive(Resource, Default)]
    struct Sparks(usize);
    let (mut party, [ada, bob, _]) = trio(|app| {
        bank(app.sync_event::<Spark>().init_resource::<Sparks>());
        app.add_observer(|_: On<Spark>, mut sparks: ResMut<Sparks>| sparks.0 += 1);
    });
    (0..5_000).for_each(|_| party.world(ada).trigger(Spark));
    party.run_for(ms(1_000));
    assert_eq!([ada, bob].map(|guest| party.world(guest).resource::<Sparks>().0), [5_000, 4_096]);
}

#[test]
fn a_message_waits_while_the_room_takes_no_more_proposals() {
    #[derive(Serialize, Deserialize, Portable)]
    struct Nothing;
    /// Proposals that answer a message are held back, up to a limit.
    fn flood(order: On<FromPlayer<Order>>, room: Single<&Room>, mut orders: MessageWriter<Order>) {
        if order.value.0 == 1 {
            assert!((0..2_000).any(|_| room.propose(&Nothing).is_err()));
            orders.write(Order(2));
        }
    }
    let (mut party, [_, bob, _]) =
        trio(|app| bank(app.add_command(|_: In<Decided<Nothing>>| Ok(())).add_observer(flood)));
    party.world(bob).write_message(Order(1));
    party.run_for(ms(3_000));
    assert_eq!(party.orders(bob), [1, 2]);
}
