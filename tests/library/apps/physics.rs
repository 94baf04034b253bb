//! Streams beside systems that treat transforms as a physics engine does.

use crate::{coins::secs, ships::*};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{FRAME, Guest, Party},
    prelude::*,
    realtime::*,
};

fn pair(game: fn(&mut App)) -> (Party, [Guest; 2], SharedId) {
    let mut party = Party::new(7, game).over(line(0));
    let guests = party.gather();
    party.run_for(secs(3));
    let id = ship(&mut party, guests[0]);
    (party, guests, id)
}

/// Moves the bodies of other owners too, as if they were kinematic and had a velocity.
fn stepping(app: &mut App) {
    rules(app, Stream::transform_2d(1_024.0).in_fixed_steps());
    let drift = |mut others: Query<&mut Transform, Without<Mine>>| {
        others.iter_mut().for_each(|mut body| body.translation.x += STEP);
    };
    app.insert_resource(Time::<Fixed>::from_hz(50.0)).add_systems(FixedUpdate, (fly, drift));
}

/// Also shows the own ship between its last two steps.
fn easing(app: &mut App) {
    #[derive(Resource)]
    struct Ends([Transform; 2]);
    fn begin(mut ship: Single<&mut Transform, With<Mine>>, mut ends: ResMut<Ends>) {
        (**ship, ends.0[0]) = (ends.0[1], ends.0[1]);
    }
    fn ease(mut ship: Single<&mut Transform, With<Mine>>, ends: Res<Ends>, time: Res<Time<Fixed>>) {
        ship.translation = ends.0[0].translation.lerp(ends.0[1].translation, time.overstep_fraction());
    }
    stepping(app);
    app.insert_resource(Ends([start(); 2]))
        .add_systems(FixedFirst, begin)
        .add_systems(FixedLast, |ship: Single<&Transform, With<Mine>>, mut ends: ResMut<Ends>| ends.0[1] = **ship)
        .add_systems(RunFixedMainLoop, ease.in_set(RunFixedMainLoopSystems::AfterFixedMainLoop));
}

fn clock(party: &mut Party, guest: Guest) -> Mut<'_, Time<Virtual>> {
    party.app(guest).world_mut().resource_mut()
}

#[test]
fn a_body_stays_where_it_is_when_its_owner_crashes_stalls_or_pauses() {
    let stops: [fn(&mut Party, Guest); 3] =
        [Party::kill, |party, guest| party.freeze(guest, secs(9)), |party, guest| clock(party, guest).pause()];
    for stop in stops {
        let (mut party, [owner, other], id) = pair(stepping);
        let last = place(&mut party, owner, id);
        stop(&mut party, owner);
        party.run_for(secs(1));
        let [path] = paths(&mut party, [other], id, 180);
        assert!(steps(&path).1 == 0.0 && path[0].distance(last) < 6.0 * STEP, "{last}: {path:?}");
    }
}

#[test]
fn a_resting_copy_that_the_app_has_pushed_is_back_in_the_next_frame() {
    let (mut party, [owner, other], id) = pair(ships);
    set_flying(&mut party, owner, false);
    party.run_for(secs(1));
    let newcomer = party.join();
    party.run_for(secs(3));
    for guest in [other, newcomer] {
        copy(&mut party, guest, id).insert(Transform::IDENTITY);
        party.run_for(FRAME);
        assert!(place(&mut party, guest, id).distance(place(&mut party, owner, id)) < 0.03);
    }
}

#[test]
fn a_remote_body_moves_evenly_with_easing_and_at_any_speed_of_the_game() {
    for game in [stepping, easing] {
        let (mut party, [owner, other], id) = pair(game);
        for speed in [1.0, 0.25, 0.1, 2.0] {
            clock(&mut party, owner).set_relative_speed(speed);
            party.run_for(secs(4));
            let [path] = paths(&mut party, [other], id, 120);
            let (least, most) = steps(&path);
            assert!(least > 0.85 * speed && most < 1.2 * speed, "{least} to {most} at {speed}");
        }
    }
}

#[test]
fn a_paused_owner_and_a_handler_still_move_a_body() {
    let (mut party, guests @ [owner, other], id) = pair(stepping);
    clock(&mut party, owner).pause();
    copy(&mut party, owner, id).insert((Transform::IDENTITY, Teleport));
    party.run_for(secs(1));
    assert_eq!(place(&mut party, other, id), Vec2::ZERO);
    clock(&mut party, owner).unpause();
    party.run_for(secs(1));
    clock(&mut party, owner).pause();
    party.room(other).propose(&Place(id, [1_024.0, 0.0])).unwrap();
    party.run_for(secs(2));
    assert_eq!(guests.map(|guest| place(&mut party, guest, id).x), [1_024.0; 2]);
}

#[test]
fn a_sprite_that_its_owner_mirrors_flips_at_once_and_for_newcomers() {
    let (mut party, [owner, other], id) = pair(|app| ships_with(app, Stream::transform_2d(1_024.0).with_scale()));
    let width = |party: &mut Party, guest| copy(party, guest, id).get::<Transform>().unwrap().scale.x;
    set_flying(&mut party, owner, false);
    copy(&mut party, owner, id).get_mut::<Transform>().unwrap().scale.x = -1.0;
    assert!(!party.run_until(secs(1), |party| width(party, other).abs() < 0.99));
    let newcomer = party.join();
    party.run_for(secs(3));
    assert_eq!([other, newcomer].map(|guest| width(&mut party, guest)), [-1.0; 2]);
}

#[test]
fn a_party_finishes_plugins_once_and_still_takes_new_ones() {
    #[derive(Resource, Default)]
    struct Finished(u32);
    struct Engine;
    impl Plugin for Engine {
        fn build(&self, _: &mut App) {}

        fn finish(&self, app: &mut App) {
            app.world_mut().get_resource_or_init::<Finished>().0 += 1;
        }
    }
    let games: [fn(&mut App); 2] = [|app| _ = app.add_plugins(Engine), |app| app.add_plugins(Engine).finish()];
    for game in games {
        let mut party = Party::new(7, game);
        let [guest] = party.gather();
        assert_eq!(party.app(guest).add_plugins(TransformPlugin).world().resource::<Finished>().0, 1);
    }
}
