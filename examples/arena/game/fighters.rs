//! The fighters. Each app moves its own, and the stream of `Transform` does the rest.

use super::{GameSystems, field};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};

pub const FIGHTERS_MAX: usize = 8;
pub const HEALTH_MAX: u8 = 5;
const SPEED: f32 = 300.0;
/// How quickly a fighter reaches the speed and the direction that it wants, per second.
const AGILITY: f32 = 7.0;
const TURNING: f32 = 18.0;
const NAMES: [&str; FIGHTERS_MAX] = ["Sky", "Rose", "Lime", "Gold", "Violet", "Ember", "Mint", "Snow"];

/// A player's or a bot's fighter. Only handlers change it.
#[derive(Component, Clone, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
#[require(Intent, Body)]
pub struct Fighter {
    /// Chooses its name, its colour and its starting place.
    pub number: usize,
    pub is_bot: bool,
    pub health: u8,
    pub score: u32,
    /// When it returns after it has lost all health, and until when it fires faster.
    pub down_until: LogTime,
    pub rapid_until: LogTime,
}

impl Fighter {
    pub fn new(number: usize) -> Self {
        Self { number, health: HEALTH_MAX, ..default() }
    }

    pub fn is_up(&self) -> bool {
        self.health > 0
    }

    pub fn name(&self) -> String {
        if self.is_bot { format!("Bot {}", self.number + 1) } else { NAMES[self.number % FIGHTERS_MAX].to_owned() }
    }
}

/// Checks in a handler that a command's author steers this fighter.
pub fn check_author(fighter: SharedId, author: NodeId, owners: &Shared<&Owner>) -> Result<(), Reject> {
    (owners.get(fighter)?.node() == author).then_some(()).or_reject("that isn't your fighter")
}

/// What a fighter wants to do in this frame. Only its owner's app uses it.
#[derive(Component, Clone, Copy, Default)]
pub struct Intent {
    pub movement: Vec2,
    /// The direction to fire in. `None` aims at the nearest enemy.
    pub aim: Option<Vec2>,
    pub fires: bool,
}

/// What else only the owner's app knows about a fighter. Times are in seconds.
#[derive(Component, Default)]
pub struct Body {
    pub velocity: Vec2,
    pub aim: Vec2,
    pub reloaded_at: f32,
    /// A fighter touches something in many frames, but should propose only one command.
    pub may_touch_at: f32,
}

impl Body {
    pub fn touch(&mut self, time: &Time) -> bool {
        let may_touch = time.elapsed_secs() >= self.may_touch_at;
        self.may_touch_at = if may_touch { time.elapsed_secs() + 0.3 } else { self.may_touch_at };
        may_touch
    }
}

/// The fighters that are there to be fought.
pub type Present = (Without<Away>, Without<Stale>);

pub fn plugin(app: &mut App) {
    app.replicate::<Fighter>()
        .spawn_players(|player| (Fighter::new(player.number), field::start(player.number)))
        .add_systems(Update, (aim, fly).chain().in_set(GameSystems::Move));
}

/// Returns the way from a fighter to its nearest enemy.
pub fn nearest_enemy(own: Entity, place: Vec2, all: &Query<(Entity, &Fighter, &Transform), Present>) -> Option<Vec2> {
    let enemies = all.iter().filter(|(entity, fighter, _)| *entity != own && fighter.is_up());
    enemies
        .map(|(.., enemy)| enemy.translation.xy() - place)
        .min_by(|one, other| one.length().total_cmp(&other.length()))
}

fn aim(
    mut own: Query<(Entity, &Transform, &Intent, &mut Body), With<Mine>>,
    all: Query<(Entity, &Fighter, &Transform), Present>,
) {
    for (entity, transform, intent, mut body) in &mut own {
        let enemy = || nearest_enemy(entity, transform.translation.xy(), &all).filter(|_| intent.fires);
        let aim = intent.aim.or_else(enemy).unwrap_or(intent.movement);
        body.aim = aim.normalize_or(transform.right().xy());
    }
}

fn fly(mut own: Query<(&Fighter, &mut Transform, &Intent, &mut Body), With<Mine>>, time: Res<Time>) {
    for (fighter, mut transform, intent, mut body) in &mut own {
        if !fighter.is_up() {
            body.velocity = Vec2::ZERO;
            continue;
        }
        body.velocity.smooth_nudge(&(intent.movement.clamp_length_max(1.0) * SPEED), AGILITY, time.delta_secs());
        let mut place = transform.translation.xy() + body.velocity * time.delta_secs();
        field::push_out(&mut place, field::FIGHTER_RADIUS);
        transform.translation = place.extend(0.0);
        transform.rotation.smooth_nudge(&Quat::from_rotation_z(body.aim.to_angle()), TURNING, time.delta_secs());
    }
}
