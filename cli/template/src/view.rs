//! Draws the field, and turns keys, the mouse and fingers into steering. None of this is shared.

use crate::game::{Coin, FIELD, PLAYER_SIZE, Points, Steering};
use bevy::{camera::ScalingMode, prelude::*};
use bevy_egui::input::EguiWantsInput;
use bevy_quorum::game::*;

pub fn plugin(app: &mut App) {
    app.insert_resource(ClearColor(Color::srgb(0.05, 0.05, 0.1)))
        .add_observer(show_hero)
        .add_observer(show_coin)
        .add_systems(Startup, show_field)
        .add_systems(Update, (steer, paint_heroes));
}

pub fn color_of(player: &RoomPlayer) -> Color {
    Color::hsl((190.0 + 135.0 * player.number as f32) % 360.0, 0.9, 0.65)
}

fn show_field(mut commands: Commands) {
    let scaling_mode = ScalingMode::AutoMin { min_width: 2.1 * FIELD, min_height: 2.1 * FIELD };
    commands.spawn((
        Camera2d,
        Projection::from(OrthographicProjection { scaling_mode, ..OrthographicProjection::default_2d() }),
    ));
    let floor = Sprite::from_color(Color::srgb(0.12, 0.13, 0.24), Vec2::splat(2.0 * FIELD));
    commands.spawn((floor, Transform::from_xyz(0.0, 0.0, -2.0)));
}

/// Only synced components reach the other apps, so each app adds its own sprites.
fn show_hero(hero: On<Add<Points>>, mut commands: Commands) {
    commands.entity(hero.entity).insert(Sprite::sized(Vec2::splat(PLAYER_SIZE)));
}

fn paint_heroes(heroes: Query<(&RoomPlayer, &mut Sprite)>) {
    for (player, mut sprite) in heroes {
        sprite.color = color_of(player);
    }
}

fn show_coin(coin: On<Add<Coin>>, mut commands: Commands) {
    commands.entity(coin.entity).insert(Sprite::from_color(Color::srgb(1.0, 0.8, 0.2), Vec2::splat(22.0)));
}

fn steer(
    (keys, mouse, touches): (Res<ButtonInput<KeyCode>>, Res<ButtonInput<MouseButton>>, Res<Touches>),
    (window, camera): (Single<&Window>, Single<(&Camera, &GlobalTransform)>),
    me: Single<&Transform, (With<Points>, With<Mine>)>,
    panels: Res<EguiWantsInput>,
    mut steering: ResMut<Steering>,
) {
    use KeyCode::{ArrowDown, ArrowLeft, ArrowRight, ArrowUp};

    let axis = |more, less| f32::from(keys.pressed(more)) - f32::from(keys.pressed(less));
    let cursor = window.cursor_position().filter(|_| mouse.pressed(MouseButton::Left));
    let pointer = touches.first_pressed_position().or(cursor).filter(|_| !panels.is_using_pointer());
    steering.0 = match pointer.and_then(|point| camera.0.viewport_to_world_2d(camera.1, point).ok()) {
        Some(goal) => (goal - me.translation.xy()) / PLAYER_SIZE,
        None => Vec2::new(axis(ArrowRight, ArrowLeft), axis(ArrowUp, ArrowDown)),
    };
}
