//! Pick berries to grow. Move with the arrow keys or a finger. Space or a second finger plants a berry.

use bevy::{camera::ScalingMode, log::LogPlugin, prelude::*};
use bevy_quorum::game::*;
use std::hash::{BuildHasher, RandomState};

const REACH: f32 = 280.0;

#[derive(Component, Reflect)]
struct Berry;

#[derive(Component, Clone, Reflect)]
struct Hero {
    berries: u32,
}

#[derive(Resource, Reflect)]
struct Ripening(Timer);

#[derive(Message, Reflect)]
struct Plant;

pub fn main() -> AppExit {
    let log = LogPlugin { filter: format!("wgpu=error,{LOG_FILTER}"), ..default() };
    App::new()
        .add_plugins(bevy_quorum_devtools::PlaytestPlugin)
        .add_plugins((DefaultPlugins.set(log), QuorumPlugins))
        .insert_resource(Ripening(Timer::from_seconds(2.0, TimerMode::Repeating)))
        .sync::<Berry>()
        .sync::<Transform>()
        .sync_resource::<Ripening>()
        .add_observer(dress_berry)
        .sync_hero::<Hero>()
        .stream(Stream::transform())
        .add_player_message::<Plant>()
        .add_systems(Startup, (setup, open_or_join))
        .add_systems(Update, (steer, wish, grow))
        .add_systems(Update, (ripen, pick, plant).run_if(is_director))
        .run()
}

fn setup(mut commands: Commands) {
    let scaling_mode = ScalingMode::AutoMin { min_width: 640.0, min_height: 640.0 };
    let projection = OrthographicProjection { scaling_mode, ..OrthographicProjection::default_2d() };
    commands.spawn((Camera2d, Projection::from(projection)));
    commands.spawn((Hero { berries: 0 }, Sprite::default()));
}

fn berry(at: Vec3) -> impl Bundle {
    (Berry, Transform::from_translation(at), Synced)
}

fn dress_berry(added: On<Add<Berry>>, mut commands: Commands) {
    commands.entity(added.entity).insert(berry_sprite());
}

fn berry_sprite() -> Sprite {
    Sprite::from_color(Color::srgb(0.9, 0.2, 0.4), Vec2::splat(16.0))
}

fn steer(
    mut hero: Single<&mut Transform, (With<Hero>, With<Mine>)>,
    keys: Res<ButtonInput<KeyCode>>,
    touches: Res<Touches>,
    time: Res<Time>,
) {
    let axis = |less, more| f32::from(keys.pressed(more)) - f32::from(keys.pressed(less));
    let arrows = vec2(axis(KeyCode::ArrowLeft, KeyCode::ArrowRight), axis(KeyCode::ArrowDown, KeyCode::ArrowUp));
    let drag = touches.iter().map(|touch| touch.distance() * vec2(1.0, -1.0)).sum::<Vec2>();
    let step = (arrows + drag).normalize_or_zero() * 240.0 * time.delta_secs();
    hero.translation = (hero.translation + step.extend(0.0)).map(|part| part.clamp(-REACH, REACH));
}

fn wish(keys: Res<ButtonInput<KeyCode>>, touches: Res<Touches>, mut wishes: MessageWriter<Plant>) {
    if keys.just_pressed(KeyCode::Space) || (touches.any_just_pressed() && touches.iter().count() == 2) {
        wishes.write(Plant);
    }
}

fn grow(heroes: Query<(&Hero, &RoomPlayer, &mut Sprite)>) {
    for (hero, player, mut sprite) in heroes {
        sprite.color = Color::hsl(50.0 + 70.0 * player.number as f32, 0.8, 0.6);
        sprite.custom_size = Some(Vec2::splat(30.0 + 4.0 * hero.berries.min(30) as f32));
    }
}

fn ripen(mut ripening: ResMut<Ripening>, time: Res<Time>, berries: Query<&Berry>, mut commands: Commands) {
    let random = || (RandomState::new().hash_one(0) % 500) as f32 - 250.0;
    if ripening.0.tick(time.delta()).just_finished() && berries.count() < 20 {
        commands.spawn(berry(vec3(random(), random(), 0.0)));
    }
}

fn pick(
    mut heroes: Query<(&mut Hero, &Transform)>,
    berries: Query<(Entity, &Transform), With<Berry>>,
    mut commands: Commands,
) {
    for (berry, place) in berries {
        if let Some((mut hero, _)) = heroes.iter_mut().find(|(_, at)| at.translation.distance(place.translation) < 30.0)
        {
            hero.berries += 1;
            commands.entity(berry).despawn();
        }
    }
}

fn plant(mut wishes: MessageReader<FromPlayer<Plant>>, heroes: Query<&Transform, With<Hero>>, mut commands: Commands) {
    for wish in wishes.read() {
        let Ok(hero) = heroes.get(wish.player) else { continue };
        commands.spawn(berry(hero.translation + Vec3::Y * 50.0));
    }
}
