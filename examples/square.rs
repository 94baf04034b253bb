//! A square that everybody can steer. Run `cargo run --example square`, then run the command that it prints in a second
//! terminal, and use the arrow keys in either window.

use bevy::{
    log::{DEFAULT_FILTER, LogPlugin},
    prelude::*,
};
use bevy_quorum::{LOG_FILTER, prelude::*};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const STEP: i32 = 12;

/// A shared entity's position and direction. Integers are the same on every machine.
#[derive(Component, Default, Serialize, Deserialize, Portable)]
struct Square {
    position: (i32, i32),
    direction: (i32, i32),
}

/// A command: somebody has pressed or released a key.
#[derive(Serialize, Deserialize, Portable)]
struct Steer {
    right: i32,
    up: i32,
}

fn steer(steer: In<Decided<Steer>>, mut squares: Shared<&mut Square>) -> Result<(), Reject> {
    let direction = (steer.right.signum(), steer.up.signum());
    squares.iter_mut().for_each(|(_, mut square)| square.direction = direction);
    Ok(())
}

/// Moves the square at the same pace for everybody, however often each window draws.
fn drive(_: In<Decided<Tick>>, mut squares: Shared<&mut Square>) -> Result<(), Reject> {
    for (_, mut square) in squares.iter_mut() {
        let Square { position: (x, y), direction: (right, up) } = *square;
        square.position = ((x + right * STEP).clamp(-400, 400), (y + up * STEP).clamp(-250, 250));
    }
    Ok(())
}

/// Spawns the square when the first player joins.
fn joined(_: In<Decided<Joined>>, squares: Shared<&Square>, mut room: RoomCommands) -> Result<(), Reject> {
    if squares.iter().len() == 0 {
        room.spawn(Square::default());
    }
    Ok(())
}

fn main() {
    let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
    App::new()
        .add_plugins((DefaultPlugins.set(log), QuorumPlugins))
        .replicate::<Square>()
        .add_command(steer)
        .add_command(joined)
        .add_tick(Duration::from_millis(100), drive)
        .add_observer(add_sprite)
        .add_systems(Startup, enter)
        .add_systems(Update, (show_invitation, read_keys, follow))
        .run();
}

fn enter(mut commands: Commands) {
    commands.spawn(Camera2d);
    commands.spawn(match std::env::args().nth(1) {
        Some(invitation) => Room::join(invitation),
        None => Room::open_here(),
    });
}

fn show_invitation(room: Single<(&Room, &RoomState), Changed<RoomState>>) {
    if let (RoomState::Open, Some(invitation)) = (room.1, room.0.invitation()) {
        println!("To join: cargo run --example square '{invitation}'");
    }
}

/// The app's copy of the shared entity can have any other components, too.
fn add_sprite(square: On<Add<Square>>, mut commands: Commands) {
    commands.entity(square.entity).insert(Sprite::from_color(Color::srgb(0.9, 0.4, 0.1), Vec2::splat(80.0)));
}

fn read_keys(keys: Res<ButtonInput<KeyCode>>, room: Single<&Room>, mut sent: Local<(i32, i32)>) {
    let axis = |more, less| i32::from(keys.pressed(more)) - i32::from(keys.pressed(less));
    let (right, up) = (axis(KeyCode::ArrowRight, KeyCode::ArrowLeft), axis(KeyCode::ArrowUp, KeyCode::ArrowDown));
    // If the room has failed, nothing can be proposed.
    if (right, up) != *sent && room.propose(&Steer { right, up }).is_ok() {
        *sent = (right, up);
    }
}

/// Glides to the shared position, which changes only ten times a second.
fn follow(mut squares: Query<(&Square, &mut Transform)>, time: Res<Time>) {
    for (square, mut transform) in &mut squares {
        let goal = Vec3::new(square.position.0 as f32, square.position.1 as f32, 0.0);
        transform.translation = transform.translation.lerp(goal, (time.delta_secs() * 12.0).min(1.0));
    }
}
