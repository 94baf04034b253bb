//! Pickups. One disappears at once for the player who takes it, because `Take` is predicted. If another was faster, the
//! room takes the prediction back by itself.

use super::{
    Fighter, GameSystems, HEALTH_MAX, Match, PATIENCE, Phase, field,
    fighters::{Body, check_author},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(3);
const PICKUPS_MAX: usize = 3;
const RAPID_MS: u64 = 6_000;
const REACH: f32 = field::FIGHTER_RADIUS + 20.0;

/// It has no owner, so only handlers move its `Transform`.
#[derive(Component, Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub enum Pickup {
    Health,
    Rapid,
}

#[derive(Serialize, Deserialize, Portable)]
struct Take {
    pickup: SharedId,
    by: SharedId,
}

pub fn plugin(app: &mut App) {
    app.replicate::<Pickup>()
        .add_tick(INTERVAL, drop_pickup)
        .add_command(take)
        .predict::<Take>()
        .add_systems(Update, collect.in_set(GameSystems::Interact));
}

fn drop_pickup(
    tick: In<Decided<Tick>>,
    game: Res<Match>,
    all: Shared<&Transform, With<Pickup>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let mut random = tick.random();
    let place = field::PICKUP_PLACES[random.below(field::PICKUP_PLACES.len() as u64) as usize].extend(0.0);
    if game.phase == Phase::Fight && all.iter().len() < PICKUPS_MAX && all.iter().all(|(_, it)| it.translation != place)
    {
        room.spawn((
            if random.below(2) == 0 { Pickup::Health } else { Pickup::Rapid },
            Transform::from_translation(place),
        ));
    }
    Ok(())
}

fn take(
    take: In<Decided<Take>>,
    (pickups, owners): (Shared<&Pickup>, Shared<&Owner>),
    mut fighters: Shared<&mut Fighter>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    check_author(take.by, take.author, &owners)?;
    let mut fighter = fighters.get_mut(take.by)?;
    fighter.is_up().then_some(()).or_reject("the fighter is down")?;
    match pickups.get(take.pickup).or_reject("another fighter was faster")? {
        Pickup::Health => fighter.health = HEALTH_MAX,
        Pickup::Rapid => fighter.rapid_until = LogTime(take.time.0 + RAPID_MS),
    }
    room.despawn(take.pickup);
    Ok(())
}

fn collect(
    room: Single<&Room>,
    mut own: Query<(&SharedId, &Fighter, &Transform, &mut Body), With<Mine>>,
    pickups: Query<(&SharedId, &Transform), With<Pickup>>,
    time: Res<Time>,
) {
    for (&by, _, transform, mut body) in own.iter_mut().filter(|(_, fighter, ..)| fighter.is_up()) {
        let near = pickups.iter().find(|(_, it)| it.translation.distance(transform.translation) < REACH);
        if let Some((&pickup, _)) = near.filter(|_| body.touch(&time)) {
            _ = room.propose_within(PATIENCE, &Take { pickup, by });
        }
    }
}
