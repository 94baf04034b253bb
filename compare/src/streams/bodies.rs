//! What networking adds to a frame with avian: a player's whole time, including consensus, less that of an app without a room
//! whose bodies have the same kinds and movements.

use crate::{cpu, report::Spread};
use avian2d::prelude::*;
use bevy::{prelude::*, time::TimeUpdateStrategy};
use bevy_quorum::{
    playtest::{FRAME, Party},
    prelude::*,
    realtime::*,
};
use bevy_quorum_avian::{LooseBody, dim2::QuorumPhysicsPlugin};
use serde::{Deserialize, Serialize};

const PLAYERS: usize = 4;
const FRAMES_PER_SECOND: u32 = 60;
/// By then, resting bodies sleep and are committed.
const WARM_UP_SECONDS: usize = 6;
const SECONDS: usize = 11;

#[derive(Component, Clone, Copy, Serialize, Deserialize, Portable)]
struct Body(usize);

impl Body {
    fn moves(self) -> bool {
        self.0 % 20 < 3
    }

    fn player(self) -> usize {
        self.0 / 20 % PLAYERS
    }

    fn place(self) -> Transform {
        Transform::from_xyz((self.0 % 50) as f32 * 8.0, (self.0 / 50) as f32 * 8.0, 0.0)
    }
}

#[derive(Serialize, Deserialize, Portable)]
struct Fill(Vec<Body>);

fn fill(fill: In<Decided<Fill>>, mut room: RoomCommands) -> Result<(), Reject> {
    fill.value
        .0
        .iter()
        .for_each(|body| _ = room.spawn((*body, body.place(), LooseBody, Owner::adoptable(fill.author))));
    Ok(())
}

fn physics(app: &mut App) {
    app.add_plugins((MinimalPlugins, TransformPlugin, PhysicsPlugins::default()))
        .insert_resource(Gravity::ZERO)
        .add_observer(|it: On<Add<Body>>, mut commands: Commands| {
            _ = commands.entity(it.entity).insert(Collider::circle(0.5))
        })
        .add_systems(FixedUpdate, circle);
}

fn circle(mut own: Query<(&Body, &mut LinearVelocity), With<Mine>>, time: Res<Time>) {
    let velocity = Vec2::from_angle(2.0 * time.elapsed_secs()) * 2.0;
    own.iter_mut().filter(|(body, _)| body.moves()).for_each(|(_, mut it)| it.0 = velocity);
}

fn together(bodies: usize) -> Party {
    let game = |app: &mut App| {
        app.add_plugins((physics, QuorumPhysicsPlugin::new(512.0))).insert_resource(StreamBudget(u32::MAX));
        app.replicate::<Body>().add_command(fill);
    };
    let mut party = Party::new(7, game).without_restores();
    for guest in party.gather::<PLAYERS>() {
        let own = (0..bodies).map(Body).filter(|body| body.player() == guest.0);
        party.room(guest).propose(&Fill(own.collect())).expect("the room is open");
    }
    party
}

fn alone(bodies: usize, player: usize) -> App {
    let mut app = App::new();
    app.add_plugins(physics).insert_resource(TimeUpdateStrategy::ManualDuration(FRAME)).finish();
    for body in (0..bodies).map(Body) {
        let kind = if body.player() == player { RigidBody::Dynamic } else { RigidBody::Kinematic };
        app.world_mut().spawn((body, body.place(), kind, Mine));
    }
    app
}

pub fn measure(only: &str) {
    for bodies in [200, 500, 1_000, 2_000].into_iter().filter(|bodies| format!("bodies={bodies} ").contains(only)) {
        let (mut party, mut apps) =
            (together(bodies), Vec::from_iter((0..PLAYERS).map(|player| alone(bodies, player))));
        let second = |_| {
            let networked = cpu::time(|| party.run_for(FRAME * FRAMES_PER_SECOND));
            let plain = cpu::time(|| (0..FRAMES_PER_SECOND).for_each(|_| apps.iter_mut().for_each(App::update)));
            let [networked, plain] =
                [networked, plain].map(|time| (time / FRAMES_PER_SECOND).as_secs_f64() * 1e3 / PLAYERS as f64);
            (networked - plain, plain)
        };
        let (added, plain): (Vec<_>, Vec<_>) = (0..WARM_UP_SECONDS + SECONDS).map(second).unzip();
        let moving =
            party.agree(|world| world.query::<&LinearVelocity>().iter(world).filter(|it| it.length() > 1.0).count());
        assert_eq!(moving, bodies * 3 / 20, "everybody sees them move");
        let [added, plain] = [added, plain].map(|times| Spread::of(&times[WARM_UP_SECONDS..]).decimals());
        println!("bodies={bodies} moving={moving} players={PLAYERS}: {added} ms on top of avian's {plain}");
    }
}
