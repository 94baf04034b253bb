//! Sparks, trails, explosions, and a camera that shakes.

use super::{Fighters, Pictures, color_of, sprite};
use crate::game::{Ball, Downed, Fighter, GameSystems, Hit, Impact};
use bevy::{ecs::system::SystemParam, prelude::*, time::common_conditions::on_timer};
use bevy_quorum::prelude::*;
use std::time::Duration;

/// The angle between one spark and the next, which never repeats.
const GOLDEN_ANGLE: f32 = 2.399_963;
const TRAIL_INTERVAL: Duration = Duration::from_millis(30);

/// A sprite that flies, changes its size and fades.
#[derive(Component)]
struct Particle {
    velocity: Vec2,
    /// By how much its scale changes per second.
    growth: f32,
    life: Timer,
    alpha: f32,
}

/// How far the camera shakes.
#[derive(Resource, Default)]
struct Shake(f32);

pub fn plugin(app: &mut App) {
    app.init_resource::<Shake>()
        .add_observer(|impact: On<Impact>, fighters: Fighters, mut effects: Effects| {
            effects.sparks(impact.place, fighters.color(Some(impact.by)), 5, 220.0);
        })
        .add_observer(flash)
        .add_observer(explode)
        .add_systems(Update, (trail.run_if(on_timer(TRAIL_INTERVAL)), age, shake).after(GameSystems::Interact));
}

#[derive(SystemParam)]
struct Effects<'w, 's> {
    commands: Commands<'w, 's>,
    pictures: Res<'w, Pictures>,
}

impl Effects<'_, '_> {
    fn add(&mut self, (sprite, at): (Sprite, Transform), place: Vec2, velocity: Vec2, growth: f32, seconds: f32) {
        let particle = Particle {
            velocity,
            growth,
            life: Timer::from_seconds(seconds, TimerMode::Once),
            alpha: sprite.color.alpha(),
        };
        self.commands.spawn((sprite, at.with_translation(place.extend(at.translation.z)), particle));
    }

    fn sparks(&mut self, place: Vec2, color: Color, count: u8, speed: f32) {
        for spark in (1..=count).map(f32::from) {
            let velocity = Vec2::from_angle(place.x + spark * GOLDEN_ANGLE) * speed * (spark / f32::from(count)).sqrt();
            self.add(
                sprite(&self.pictures.disc, color.lighter(0.15), 8.0, 8.0),
                place,
                velocity,
                -1.4,
                0.25 + speed / 1_500.0,
            );
        }
    }

    fn wave(&mut self, place: Vec2, color: Color, growth: f32, seconds: f32) {
        self.add(sprite(&self.pictures.thin_ring, color, 60.0, 8.0), place, Vec2::ZERO, growth, seconds);
        self.add(sprite(&self.pictures.glow, color, 110.0, 8.0), place, Vec2::ZERO, growth / 2.0, seconds / 1.5);
    }
}

fn flash(hit: On<Committed<Hit>>, fighters: Fighters, mut effects: Effects) {
    if let Some((_, target)) = fighters.get(hit.target).filter(|_| !hit.replayed) {
        effects.wave(target.translation.xy(), Color::WHITE.with_alpha(0.6), 3.0, 0.2);
    }
}

fn explode(downed: On<Downed>, fighters: Fighters, mut effects: Effects, mut shake: ResMut<Shake>) {
    if let Some((fighter, at)) = fighters.get(downed.target) {
        effects.sparks(at.translation.xy(), color_of(fighter), 36, 620.0);
        effects.wave(at.translation.xy(), color_of(fighter), 7.0, 0.55);
        shake.0 = 9.0;
    }
}

/// Where something was at its last puff.
#[derive(Component)]
struct Trail(Vec2);

fn trail(
    mut moving: Query<
        (Entity, &Transform, Option<&Fighter>, Option<&Ball>, Option<&mut Trail>),
        Or<(With<Fighter>, With<Ball>)>,
    >,
    fighters: Fighters,
    mut effects: Effects,
) {
    for (entity, transform, fighter, ball, trail) in &mut moving {
        let place = transform.translation.xy();
        let Some(before) = trail.map(|mut trail| std::mem::replace(&mut trail.0, place)) else {
            effects.commands.entity(entity).try_insert(Trail(place));
            continue;
        };
        let color = fighter.map_or_else(|| fighters.color(ball.and_then(|ball| ball.holder)), color_of);
        // One puff for every few points of the way, unless it has jumped.
        let puffs = Some((place.distance(before) / 7.0) as u8).filter(|puffs| *puffs < 20).unwrap_or(0);
        for puff in 0..puffs {
            let place = before.lerp(place, f32::from(puff) / f32::from(puffs));
            effects.add(
                sprite(&effects.pictures.glow, color.with_alpha(0.3), 44.0, 0.5),
                place,
                Vec2::ZERO,
                -1.3,
                0.55,
            );
        }
    }
}

fn age(
    mut particles: Query<(Entity, &mut Particle, &mut Transform, &mut Sprite)>,
    time: Res<Time>,
    mut commands: Commands,
) {
    for (entity, mut particle, mut transform, mut sprite) in &mut particles {
        transform.translation += (particle.velocity * time.delta_secs()).extend(0.0);
        transform.scale = (transform.scale + particle.growth * time.delta_secs()).max(Vec3::ZERO);
        particle.velocity.smooth_nudge(&Vec2::ZERO, 4.0, time.delta_secs());
        sprite.color.set_alpha(particle.alpha * particle.life.fraction_remaining());
        if particle.life.tick(time.delta()).is_finished() {
            commands.entity(entity).despawn();
        }
    }
}

fn shake(mut camera: Single<&mut Transform, With<Camera>>, mut shake: ResMut<Shake>, time: Res<Time>) {
    shake.0.smooth_nudge(&0.0, 9.0, time.delta_secs());
    camera.translation = (Vec2::from_angle(90.0 * time.elapsed_secs()) * shake.0).extend(0.0);
}
