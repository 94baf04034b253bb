//! Bots. One runs in the app that owns its fighter, and moves on to another app if that one leaves.

use super::{
    Ball, FIGHTERS_MAX, Fighter, GameSystems, HEALTH_MAX, Intent, Phase, Pickup, Start, field,
    fighters::{Present, nearest_enemy},
};
use bevy::{prelude::*, time::common_conditions::on_timer};
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The distance that a bot keeps from its enemy, and how far it goes for the ball or a pickup.
const DISTANCE: f32 = 260.0;
const GREED: f32 = 330.0;
/// By how much it misses at most, in radians.
const SLOPPINESS: f32 = 0.16;

/// Marks a fighter without a player.
#[derive(Component, Serialize, Deserialize, Portable)]
pub struct Bot;

#[derive(Serialize, Deserialize, Portable)]
pub struct AddBot;

#[derive(Serialize, Deserialize, Portable)]
pub struct RemoveBot;

/// Whether a bot also steers this player's own fighter, and starts the fight.
#[derive(Resource, Default)]
pub struct Autopilot(pub bool);

pub fn plugin(app: &mut App) {
    app.replicate::<Bot>()
        .init_resource::<Autopilot>()
        .add_command(add_bot)
        .predict::<AddBot>()
        .add_command(remove_bot)
        .add_systems(Update, think.in_set(GameSystems::Decide))
        .add_systems(Update, start.run_if(in_state(Phase::Lobby)).run_if(on_timer(Duration::from_secs(1))));
}

fn add_bot(
    add: In<Decided<AddBot>>,
    fighters: Shared<&Fighter, Without<Away>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    (fighters.iter().len() < FIGHTERS_MAX).then_some(()).or_reject("the arena is full")?;
    let number = fighters.iter().filter(|(_, fighter)| fighter.is_bot).count();
    let fighter = Fighter { is_bot: true, ..Fighter::new(number) };
    room.spawn((Bot, fighter, field::start(FIGHTERS_MAX - 1 - number), Owner::adoptable(add.author)));
    Ok(())
}

fn remove_bot(_: In<Decided<RemoveBot>>, bots: Shared<&Bot>, mut room: RoomCommands) -> Result<(), Reject> {
    room.despawn(bots.iter().last().or_reject("there is no bot")?.0);
    Ok(())
}

fn start(room: Single<&Room>, autopilot: Res<Autopilot>, fighters: Query<&Fighter, Present>) {
    if autopilot.0 && room.status().pending == 0 && fighters.iter().count() >= 2 {
        _ = room.propose(&Start);
    }
}

fn think(
    mut own: Query<(Entity, Option<&SharedId>, &Fighter, &Transform, &mut Intent), With<Mine>>,
    all: Query<(Entity, &Fighter, &Transform), Present>,
    (balls, pickups): (Query<(&Ball, &Transform)>, Query<(&Pickup, &Transform)>),
    (autopilot, time): (Res<Autopilot>, Res<Time>),
) {
    for (entity, id, fighter, transform, mut intent) in own.iter_mut().filter(|(_, _, it, ..)| it.is_bot || autopilot.0)
    {
        let (place, mood) = (transform.translation.xy(), time.elapsed_secs() + 1.7 * fighter.number as f32);
        let enemy = nearest_enemy(entity, place, &all);
        let ball = balls.iter().filter(|(ball, _)| ball.holder != id.copied()).map(|(_, at)| at);
        let useful = pickups.iter().filter(|(pickup, _)| **pickup == Pickup::Rapid || fighter.health < HEALTH_MAX);
        let prize =
            ball.chain(useful.map(|(_, at)| at)).map(|at| at.translation.xy() - place).find(|way| way.length() < GREED);
        // It circles its enemy, and turns around now and then.
        let circling =
            enemy.map(|way| (way * (1.0 - DISTANCE / way.length().max(1.0))) + way.perp() * (mood * 0.6).sin());
        let direction = prize.or(circling).unwrap_or(-place + 200.0 * Vec2::from_angle(mood)).normalize_or(Vec2::X);
        let is_blocked = prize.is_none_or(|way| way.length() > 80.0) && field::free_distance(place, direction) < 60.0;
        let is_in_sight = |way: &Vec2| field::free_distance(place, way.normalize_or(Vec2::X)) > way.length();
        let aim = enemy.filter(is_in_sight).map(|way| way.rotate(Vec2::from_angle(SLOPPINESS * (mood * 5.0).sin())));
        *intent = Intent { movement: if is_blocked { direction.perp() } else { direction }, aim, fires: aim.is_some() };
    }
}
