//! The ball earns points for the fighter that has touched it last. That fighter's app owns it, and so runs its physics.
//! If that app falls silent, another one adopts the ball.

use super::{
    Fighter, GameSystems, Match, PATIENCE, Phase, field,
    fighters::{Body, check_author},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const POINT_INTERVAL: Duration = Duration::from_secs(2);
const REACH: f32 = field::FIGHTER_RADIUS + field::BALL_RADIUS;
const KICK: f32 = 520.0;
/// The part of its speed that the ball loses per second.
const DRAG: f32 = 0.6;

#[derive(Component, Clone, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub struct Ball {
    pub holder: Option<SharedId>,
}

/// This is streamed too, so that the next owner goes on at the same speed.
#[derive(Component, Clone, Default, Serialize, Deserialize, Portable)]
struct Velocity(Vec2);

#[derive(Serialize, Deserialize, Portable)]
struct Touch {
    by: SharedId,
}

pub fn plugin(app: &mut App) {
    let velocity = Stream::new(|from: &Velocity, to, part| Velocity(from.0.lerp(to.0, part))).rate(15).packed(
        |velocity| velocity.0.to_array().map(|part| (part / 8.0) as i8 as u8),
        |bytes, velocity| velocity.0 = bytes.map(|byte| f32::from(byte as i8) * 8.0).into(),
    );
    app.replicate::<Ball>()
        .stream(velocity)
        .add_command(touch)
        .predict::<Touch>()
        .add_tick(POINT_INTERVAL, earn)
        .add_systems(Update, (roll.in_set(GameSystems::Move), kick.in_set(GameSystems::Interact)));
}

pub fn new(owner: NodeId) -> impl Bundle {
    (Ball::default(), Transform::default(), Velocity::default(), Owner::adoptable(owner))
}

fn touch(
    touch: In<Decided<Touch>>,
    owners: Shared<&Owner>,
    mut balls: Shared<&mut Ball>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    check_author(touch.by, touch.author, &owners)?;
    let (id, mut ball) = balls.single_mut()?;
    ball.holder = Some(touch.by);
    room.insert(id, Owner::adoptable(touch.author));
    Ok(())
}

fn earn(
    _: In<Decided<Tick>>,
    game: Res<Match>,
    balls: Shared<&Ball>,
    mut fighters: Shared<&mut Fighter, Without<Away>>,
) -> Result<(), Reject> {
    let holder = balls.iter().find_map(|(_, ball)| ball.holder).filter(|_| game.phase == Phase::Fight);
    if let Some(mut fighter) = holder.and_then(|holder| fighters.get_mut(holder).ok()) {
        fighter.score += 1;
    }
    Ok(())
}

fn roll(ball: Single<(&mut Transform, &mut Velocity), With<Mine>>, time: Res<Time>) {
    let (mut transform, mut velocity) = ball.into_inner();
    let mut place = transform.translation.xy() + velocity.0 * time.delta_secs();
    if let Some(normal) = field::push_out(&mut place, field::BALL_RADIUS).filter(|normal| normal.dot(velocity.0) < 0.0)
    {
        velocity.0 = velocity.0.reflect(normal);
    }
    velocity.0.smooth_nudge(&Vec2::ZERO, DRAG, time.delta_secs());
    transform.translation = place.extend(0.0);
}

/// A fighter takes the ball first. The prediction makes it `Mine` in the next frame, and then it is kicked.
fn kick(
    room: Single<&Room>,
    ball: Single<(&Ball, &Transform, &mut Velocity, Has<Mine>)>,
    mut own: Query<(&SharedId, &Fighter, &Transform, &mut Body), With<Mine>>,
    time: Res<Time>,
) {
    let (ball, ball_place, mut velocity, is_mine) = ball.into_inner();
    for (&by, fighter, place, mut body) in &mut own {
        let away = (ball_place.translation - place.translation).xy();
        if away.length() > REACH || !fighter.is_up() {
            continue;
        }
        if is_mine {
            velocity.0 = away.normalize_or(Vec2::X) * KICK + body.velocity / 2.0;
        }
        if (!is_mine || ball.holder != Some(by)) && body.touch(&time) {
            _ = room.propose_within(PATIENCE, &Touch { by });
        }
    }
}
