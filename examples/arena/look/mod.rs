//! What the arena looks like. Observers add sprites to the copies of shared entities, so nothing here knows about the
//! network.

mod effects;
mod floor;
mod pictures;

use crate::game::{Ball, Bullet, Fighter, GameSystems, Pickup, field};
use bevy::{camera::ScalingMode, core_pipeline::tonemapping::Tonemapping, ecs::system::SystemParam, prelude::*};
use bevy_quorum::{prelude::*, realtime::*};
use pictures::Pictures;

/// The fighters' colours, in the order of their names.
const COLORS: [Color; 8] = [
    Color::srgb_u8(77, 208, 255),
    Color::srgb_u8(255, 110, 160),
    Color::srgb_u8(140, 235, 110),
    Color::srgb_u8(255, 200, 70),
    Color::srgb_u8(185, 140, 255),
    Color::srgb_u8(255, 140, 80),
    Color::srgb_u8(90, 240, 205),
    Color::srgb_u8(235, 235, 245),
];
const BOT_COLOR: Color = Color::srgb_u8(150, 165, 200);
/// The space around the field. The scores are in the upper part.
const MARGIN: Vec2 = Vec2::new(40.0, 170.0);

/// A sprite that takes the colour of the ball's holder.
#[derive(Component)]
struct BallTint;

/// A sprite that grows and shrinks.
#[derive(Component)]
struct Pulse;

pub fn plugin(app: &mut App) {
    app.insert_resource(ClearColor(Color::srgb_u8(6, 7, 16)))
        .init_resource::<Pictures>()
        .add_plugins(effects::plugin)
        .add_observer(dress_fighter)
        .add_observer(dress_bullet)
        .add_observer(dress_pickup)
        .add_observer(dress_ball)
        .add_systems(Startup, (add_camera, floor::add))
        .add_systems(Update, (hide_absent, tint_ball, pulse).after(GameSystems::Interact));
}

pub fn color_of(fighter: &Fighter) -> Color {
    if fighter.is_bot { BOT_COLOR } else { COLORS[fighter.number % COLORS.len()] }
}

/// Finds fighters by their shared ids.
#[derive(SystemParam)]
pub struct Fighters<'w, 's> {
    rooms: Query<'w, 's, &'static SharedEntities>,
    all: Query<'w, 's, (&'static Fighter, &'static Transform)>,
}

impl Fighters<'_, '_> {
    pub fn get(&self, id: SharedId) -> Option<(&Fighter, &Transform)> {
        self.all.get(self.rooms.single().ok()?.get(id)?).ok()
    }

    fn color(&self, id: Option<SharedId>) -> Color {
        id.and_then(|id| self.get(id)).map_or(Color::WHITE, |(fighter, _)| color_of(fighter))
    }
}

fn add_camera(mut commands: Commands) {
    let size = 2.0 * field::HALF_SIZE + MARGIN;
    let scaling_mode = ScalingMode::AutoMin { min_width: size.x, min_height: size.y };
    let projection = OrthographicProjection {
        scaling_mode,
        viewport_origin: Vec2::new(0.5, 0.465),
        ..OrthographicProjection::default_2d()
    };
    // The pictures have smooth edges anyway.
    commands.spawn((Camera2d, Projection::Orthographic(projection), Msaa::Off, Tonemapping::None));
}

/// Returns a square sprite on a layer.
fn sprite(image: &Handle<Image>, color: Color, size: f32, layer: f32) -> (Sprite, Transform) {
    (
        Sprite { image: image.clone(), color, custom_size: Some(Vec2::splat(size)), ..default() },
        Transform::from_xyz(0.0, 0.0, layer),
    )
}

fn dress_fighter(added: On<Add<Fighter>>, fighters: Query<&Fighter>, pictures: Res<Pictures>, mut commands: Commands) {
    let Ok(color) = fighters.get(added.entity).map(color_of) else { return };
    commands.entity(added.entity).insert((
        Visibility::default(),
        children![
            sprite(&pictures.glow, color.with_alpha(0.3), 6.0 * field::FIGHTER_RADIUS, 1.0),
            sprite(&pictures.ship, color, 2.9 * field::FIGHTER_RADIUS, 5.0),
        ],
    ));
}

fn dress_bullet(
    added: On<Add<Bullet>>,
    bullets: Query<&Bullet>,
    fighters: Fighters,
    pictures: Res<Pictures>,
    mut commands: Commands,
) {
    let color = fighters.color(bullets.get(added.entity).ok().map(|bullet| bullet.by));
    let stretched = |(sprite, at): (Sprite, Transform)| (sprite, at.with_scale(Vec3::new(2.6, 1.0, 1.0)));
    let parts = children![
        stretched(sprite(&pictures.glow, color, 30.0, 1.0)),
        stretched(sprite(&pictures.disc, color.lighter(0.3), 8.0, 4.0))
    ];
    commands.entity(added.entity).insert((Visibility::default(), parts));
}

fn dress_pickup(added: On<Add<Pickup>>, pickups: Query<&Pickup>, pictures: Res<Pictures>, mut commands: Commands) {
    let (picture, color) = match pickups.get(added.entity) {
        Ok(Pickup::Health) => (&pictures.cross, Color::srgb_u8(110, 255, 170)),
        _ => (&pictures.bolt, Color::srgb_u8(255, 235, 110)),
    };
    commands.entity(added.entity).insert((
        Visibility::default(),
        children![
            sprite(&pictures.glow, color.with_alpha(0.25), 100.0, 1.0),
            (sprite(&pictures.ring, color, 46.0, 2.0), Pulse),
            sprite(picture, color, 30.0, 3.0),
        ],
    ));
}

fn dress_ball(added: On<Add<Ball>>, pictures: Res<Pictures>, mut commands: Commands) {
    commands.entity(added.entity).insert((
        Visibility::default(),
        children![
            (sprite(&pictures.glow, Color::WHITE.with_alpha(0.55), 8.0 * field::BALL_RADIUS, 1.0), BallTint, Pulse),
            (sprite(&pictures.disc, Color::WHITE, 2.1 * field::BALL_RADIUS, 4.0), BallTint),
            sprite(&pictures.glow, Color::WHITE, 2.4 * field::BALL_RADIUS, 4.5),
        ],
    ));
}

/// Hides a fighter that is down or has left, and dims one whose player is silent.
fn hide_absent(
    mut fighters: Query<(&Fighter, &mut Visibility, &Children, Has<Away>, Has<Stale>)>,
    mut sprites: Query<&mut Sprite>,
) {
    for (fighter, mut visibility, parts, is_away, is_stale) in &mut fighters {
        visibility.set_if_neq(if fighter.is_up() && !is_away { Visibility::Inherited } else { Visibility::Hidden });
        for (part, alpha) in parts.iter().zip(if is_stale { [0.0, 0.15] } else { [0.3, 1.0] }) {
            sprites.get_mut(part).into_iter().for_each(|mut sprite| sprite.color.set_alpha(alpha));
        }
    }
}

fn tint_ball(ball: Single<&Ball>, fighters: Fighters, mut sprites: Query<&mut Sprite, With<BallTint>>) {
    for mut sprite in &mut sprites {
        sprite.color = fighters.color(ball.holder).with_alpha(sprite.color.alpha());
    }
}

fn pulse(mut sprites: Query<&mut Transform, With<Pulse>>, time: Res<Time>) {
    sprites.iter_mut().for_each(|mut at| at.scale = Vec3::splat(1.0 + 0.1 * (5.0 * time.elapsed_secs()).sin()));
}
