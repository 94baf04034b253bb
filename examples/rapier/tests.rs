#[allow(dead_code, reason = "the library's tests use the rest")]
#[path = "../../tests/library/apps/things.rs"]
mod things;

use crate::{Body, plugin};
use bevy_rapier2d::prelude::*;
use things::*;

#[test]
fn another_players_ball_is_kicked_and_rolls_on_after_a_crash() {
    let (mut party, [ada, bob, cleo]) = trio(|app| {
        app.add_plugins((TaskPoolPlugin::default(), TransformPlugin, plugin)).replicate::<Thing>();
        app.add_observer(|add: On<Add<Body>>, mut commands: Commands| {
            commands.entity(add.entity).insert((Collider::ball(0.5), GravityScale(0.0)));
        });
        app.add_command(|it: In<Decided<Thing>>, mut room: RoomCommands| {
            let id = room.spawn((*it.value, Body::default(), Transform::IDENTITY, Owner::fixed(it.author)));
            if it.value.0 == 1 {
                room.insert(id, (Transform::from_xyz(3.0, 0.0, 0.0), Takeable));
            }
            Ok(())
        });
    });
    party.propose(bob, Thing(0));
    party.propose(cleo, Thing(1));
    party.run_for(ms(1_000));
    party.thing(bob, 0).insert(Velocity::linear(Vec2::X * 12.0));
    party.run_for(ms(1_000));
    assert_steps(&party.follow(500, [ada], 1)[0], 0.08..0.13);
    let last = party.at(bob, 0);
    party.kill(bob);
    party.run_for(ms(3_000));
    let [ball] = party.follow(1_000, [ada], 1);
    assert!(party.at(ada, 0).distance(last) < 1.0 && ball[59] - ball[0] > 5.0, "{ball:?}");
}
