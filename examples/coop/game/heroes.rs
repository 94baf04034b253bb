//! Each player's hero runs, jumps, carries and throws.

use crate::{HALF_SIZE, Kind, Play};
use avian2d::prelude::*;
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use bevy_quorum_avian::{CarriedBy, CharacterBody, LooseBody, Motion};

const SPEED: f32 = 6.0;
const JUMP: f32 = 11.0;
const REACH: f32 = 1.6;

/// What this player wants.
#[derive(Resource, Default)]
pub struct Intent {
    /// From -1 for left to 1 for right.
    pub run: f32,
    /// Whether to jump.
    pub jumps: bool,
    /// Whether to pick something up, or to throw it. The game resets this.
    pub grabs: bool,
}

/// While this exists, a bot plays.
#[derive(Resource)]
pub struct Autopilot;

type Own = (With<Player>, With<Mine>);

pub fn plugin(app: &mut App) {
    app.spawn_players(|player| (Kind::Hero, CharacterBody, start(player)))
        .add_command(leave)
        .init_resource::<Intent>()
        .add_systems(FixedUpdate, (steer.run_if(resource_exists::<Autopilot>), run, grab, flee).chain().in_set(Play));
}

pub fn start(player: &Player) -> (Transform, Motion) {
    (Transform::from_xyz(0.6 + player.number as f32 - HALF_SIZE.x, 0.5 - HALF_SIZE.y, 0.0), Motion::default())
}

fn leave(left: In<Decided<Left>>, players: Shared<&Player>, mut room: RoomCommands) -> Result<(), Reject> {
    players.iter().filter(|(_, player)| player.node == left.node).for_each(|(id, _)| room.despawn(id));
    Ok(())
}

fn run(hero: Single<(Entity, &Position, &mut LinearVelocity), Own>, intent: Res<Intent>, space: SpatialQuery) {
    let (hero, at, mut velocity) = hero.into_inner();
    let stands =
        space.cast_ray(at.0, Dir2::NEG_Y, 0.6, true, &SpatialQueryFilter::from_excluded_entities([hero])).is_some();
    velocity.0 = vec2(intent.run * SPEED, if intent.jumps && stands { JUMP } else { velocity.y });
}

fn grab(
    hero: Single<(Entity, &Position), Own>,
    free: Query<(Entity, &Position), (With<LooseBody>, Or<(Without<Held>, With<Mine>)>)>,
    carried: Option<Single<Entity, With<CarriedBy>>>,
    mut intent: ResMut<Intent>,
    mut commands: Commands,
) {
    let (grabs, (hero, at)) = (std::mem::take(&mut intent.grabs), *hero);
    let nearest =
        free.iter().map(|(thing, place)| (thing, place.distance(at.0))).min_by(|one, other| one.1.total_cmp(&other.1));
    match (grabs, carried, nearest) {
        (true, Some(thing), _) => {
            commands.entity(*thing).remove::<CarriedBy>().insert(LinearVelocity(vec2(intent.run * 2.0 * SPEED, JUMP)));
        }
        (true, None, Some((thing, ..REACH))) => {
            commands.entity(thing).insert(CarriedBy { carrier: hero, offset: Vec3::Y });
        }
        _ => {}
    }
}

/// A hero who touches a monster drops everything and starts again.
fn flee(
    hero: Single<(Entity, &Player, &Position), Own>,
    things: Query<(Entity, &Kind, &Position)>,
    mut commands: Commands,
) {
    let (hero, player, at) = *hero;
    let is_at_start = at.x < 4.5 - HALF_SIZE.x && at.y < 0.0;
    if !is_at_start && things.iter().any(|(_, kind, place)| *kind == Kind::Monster && place.distance(at.0) < 1.0) {
        things.iter().for_each(|(thing, ..)| _ = commands.entity(thing).remove::<CarriedBy>());
        commands.entity(hero).insert((start(player), Teleport));
    }
}

/// The bot fetches the ball, waits for the lift, and heads for the door. Now and then, it just runs around.
fn steer(
    hero: Single<(&Player, &Position), Own>,
    things: Query<(&Kind, &Transform, Has<CarriedBy>)>,
    time: Res<Time>,
    mut intent: ResMut<Intent>,
) {
    let find = |kind| things.iter().find(|thing| *thing.0 == kind).map_or(Vec2::ZERO, |thing| thing.1.translation.xy());
    let ((player, at), carried) = (*hero, things.iter().find(|thing| thing.2).map(|thing| *thing.0));
    let (clock, has_ball) = (time.elapsed_secs() + 2.3 * player.number as f32, carried == Some(Kind::Ball));
    let goal = find(if has_ball { Kind::Door } else { Kind::Ball });
    let goal = if (goal.y > 0.8) == (at.y > 0.8) { goal } else { find(Kind::Lift) };
    let run = if clock % 9.0 < 3.0 && !has_ball { clock.sin() * 3.0 } else { goal.x - at.x };
    let grabs = !has_ball && clock % 0.7 < time.delta_secs();
    *intent = Intent { run: run.clamp(-1.0, 1.0), jumps: clock % 1.1 < 0.3, grabs };
}
