//! Shots. The shooter's app decides what its bullets hit, because only it knows what its player has seen. The log decides
//! whether that still counts.

use super::{
    Fighter, GameSystems, Intent, Match, PATIENCE, Phase, field,
    fighters::{Body, Present, check_author},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};

const BULLET_SPEED: f32 = 820.0;
/// The seconds between two shots, usually and with a pickup.
const RELOAD: f32 = 0.32;
const RELOAD_RAPID: f32 = 0.13;
const DOWN_MS: u64 = 1_500;
const POINTS_PER_DOWN: u32 = 3;

#[derive(Serialize, Deserialize, Portable)]
pub struct Hit {
    pub by: SharedId,
    pub target: SharedId,
    /// Which of its lives the target was in: a fighter that returns gets another `Owner::since`.
    life: LogIndex,
}

/// Tells the others to draw a bullet. If it is lost, they only miss the sight.
#[derive(Serialize, Deserialize, Portable)]
struct Fired {
    by: SharedId,
    direction: Vec2,
}

/// A fighter has lost all health. Every app gets this event.
#[derive(Event)]
pub struct Downed {
    pub by: SharedId,
    pub target: SharedId,
}

/// A bullet in this app.
#[derive(Component)]
pub struct Bullet {
    pub by: SharedId,
    /// Whether this app has fired it.
    is_own: bool,
}

/// A bullet has ended here.
#[derive(Event)]
pub struct Impact {
    pub by: SharedId,
    pub place: Vec2,
}

pub fn plugin(app: &mut App) {
    app.add_command(hit)
        .add_whisper::<Fired>()
        .add_observer(show_fired)
        .add_observer(log_hit)
        .add_systems(Update, (fire, fly).chain().in_set(GameSystems::Interact));
}

fn hit(
    hit: In<Decided<Hit>>,
    mut game: ResMut<Match>,
    owners: Shared<&Owner>,
    mut fighters: Shared<&mut Fighter>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    check_author(hit.by, hit.author, &owners)?;
    (game.phase == Phase::Fight).then_some(()).or_reject("the round is over")?;
    (owners.get(hit.target)?.since() == hit.life).then_some(()).or_reject("the target has returned since")?;
    let mut target = fighters.get_mut(hit.target)?;
    target.health = target.health.checked_sub(1).or_reject("the target is down")?;
    game.hits += 1;
    if !target.is_up() {
        target.down_until = LogTime(hit.time.0 + DOWN_MS);
        fighters.get_mut(hit.by)?.score += POINTS_PER_DOWN;
        game.downs += 1;
        room.trigger(Downed { by: hit.by, target: hit.target });
    }
    Ok(())
}

fn bullet(by: SharedId, is_own: bool, shooter: &Transform, direction: Vec2) -> impl Bundle {
    let muzzle = shooter.translation.xy() + direction * field::FIGHTER_RADIUS;
    let rotation = Quat::from_rotation_z(direction.to_angle());
    (Bullet { by, is_own }, Transform::from_translation(muzzle.extend(0.0)).with_rotation(rotation))
}

fn fire(
    room: Single<&Room>,
    mut own: Query<(&SharedId, &Fighter, &Transform, &Intent, &mut Body), With<Mine>>,
    time: Res<Time>,
    mut commands: Commands,
) {
    for (&by, fighter, transform, intent, mut body) in &mut own {
        if intent.fires && fighter.is_up() && time.elapsed_secs() >= body.reloaded_at {
            body.reloaded_at =
                time.elapsed_secs() + if room.time() < fighter.rapid_until { RELOAD_RAPID } else { RELOAD };
            commands.spawn(bullet(by, true, transform, body.aim));
            // This fails only if the room has closed, which the screen shows anyway.
            _ = room.whisper(&Fired { by, direction: body.aim });
        }
    }
}

fn show_fired(
    fired: On<Whispered<Fired>>,
    copies: Single<&SharedEntities>,
    shooters: Query<(&Owner, &Transform)>,
    mut commands: Commands,
) {
    let Fired { by, direction } = fired.value;
    if let Some((owner, shooter)) = copies.get(by).and_then(|copy| shooters.get(copy).ok())
        && owner.node() == fired.from
    {
        trace!(target: "arena", "{by} fires towards {direction:.2} from {:.0}", shooter.translation.xy());
        commands.spawn(bullet(by, false, shooter, direction.normalize_or(Vec2::X)));
    }
}

fn fly(
    room: Single<&Room>,
    mut bullets: Query<(Entity, &Bullet, &mut Transform), Without<Fighter>>,
    fighters: Query<(&SharedId, &Fighter, &Transform, &Owner), Present>,
    (game, time): (Res<Match>, Res<Time>),
    mut commands: Commands,
) {
    for (entity, &Bullet { by, is_own }, mut transform) in &mut bullets {
        let (from, direction) = (transform.translation.xy(), transform.right().xy());
        let targets = fighters.iter().filter(|(id, fighter, ..)| **id != by && fighter.is_up());
        let met = targets.filter_map(|(&target, _, at, owner)| {
            let distance = field::distance_to(from, direction, at.translation.xy(), field::FIGHTER_RADIUS)?;
            Some((distance, Some(Hit { by, target, life: owner.since() })))
        });
        let wall = (field::free_distance(from, direction), None);
        let (distance, hit) = met.fold(wall, |nearest, next| if next.0 < nearest.0 { next } else { nearest });
        let step = BULLET_SPEED * time.delta_secs();
        transform.translation += (direction * step.min(distance)).extend(0.0);
        if distance <= step {
            commands.entity(entity).despawn();
            commands.trigger(Impact { by, place: transform.translation.xy() });
            if let Some(hit) = hit.filter(|_| is_own && game.phase == Phase::Fight) {
                _ = room.propose_within(PATIENCE, &hit);
            }
        }
    }
}

fn log_hit(hit: On<Committed<Hit>>, copies: Single<&SharedEntities>, fighters: Query<(&Fighter, &Transform)>) {
    let [by, target] = [hit.by, hit.target].map(|id| fighters.get(copies.get(id)?).ok());
    if let Some(((by, place), (target, _))) = by.zip(target).filter(|_| !hit.replayed) {
        debug!(target: "arena", "{} hits {} from {:.0}", by.name(), target.name(), place.translation.xy());
    }
}
