//! Loads levels from text, and goes on to the next one when the ball reaches the door.

use crate::{Kind, Play, heroes};
use avian2d::prelude::*;
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};

const FILES: [&str; 2] = [include_str!("cellar.txt"), include_str!("attic.txt")];
/// How far a level reaches from its middle.
pub const HALF_SIZE: Vec2 = vec2(12.0, 5.5);

/// A wall of this size.
#[derive(Component)]
pub struct Wall(pub Vec2);

/// Ends the level that has this door.
#[derive(Serialize, Deserialize, Portable)]
struct Open(SharedId);

pub fn plugin(app: &mut App) {
    app.share_levels().add_observer(load).add_command(open).add_systems(FixedUpdate, reach_door.in_set(Play));
}

fn load(load: On<LoadLevel>, mut commands: Commands) {
    let file = FILES[load.number as usize % FILES.len()];
    for side in [Vec2::X, Vec2::Y, Vec2::NEG_X, Vec2::NEG_Y] {
        commands.spawn(wall(side * (HALF_SIZE + 20.0), Vec2::splat(40.0)));
    }
    for (row, line) in file.lines().rev().enumerate() {
        for (column, letter) in line.char_indices() {
            let foot = vec2(column as f32 + 0.5, row as f32) - HALF_SIZE;
            let kind = match letter {
                'c' => Kind::Crate,
                'o' => Kind::Ball,
                '=' => Kind::Lift,
                'm' => Kind::Monster,
                'D' => Kind::Door,
                '#' if !line[..column].ends_with('#') => {
                    let width = line[column..].chars().take_while(|letter| *letter == '#').count() as f32;
                    commands.spawn(wall(foot + vec2(width - 1.0, 1.0) / 2.0, vec2(width, 1.0)));
                    continue;
                }
                _ => continue,
            };
            let place = Transform::from_xyz(foot.x, foot.y + kind.size().y / 2.0, 0.0);
            kind.network(&mut commands.spawn((kind, place, Placed::key(format!("{column},{row}")))));
        }
    }
    commands.queue(load.finish(file));
}

fn wall(at: Vec2, size: Vec2) -> impl Bundle {
    (
        Wall(size),
        Scenery,
        RigidBody::Static,
        Collider::rectangle(size.x, size.y),
        Transform::from_translation(at.extend(0.0)),
    )
}

fn reach_door(
    things: Query<(&Kind, &Transform, &SharedId, Entity, Has<Mine>)>,
    room: Single<&Room>,
    mut opened: Local<Option<Entity>>,
) {
    let find = |kind| things.iter().find(|thing| *thing.0 == kind);
    if let Some(((_, ball, .., true), (_, door, id, copy, _))) = find(Kind::Ball).zip(find(Kind::Door))
        && ball.translation.distance(door.translation) < 1.2
        && opened.replace(copy) != Some(copy)
    {
        _ = room.propose(&Open(*id));
    }
}

fn open(
    open: In<Decided<Open>>,
    things: Shared<&Kind>,
    players: Shared<&Player>,
    mut levels: Levels,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    things.get(open.value.0).or_reject("the level is over already")?;
    levels.begin(levels.current() + 1);
    players.iter().for_each(|(id, player)| room.insert(id, heroes::start(player)));
    Ok(())
}
