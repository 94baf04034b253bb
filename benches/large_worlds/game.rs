//! A world of things and pen strokes. It keeps its history and predicts, as a board or a sandbox does.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{prelude::*, raft::Config, realtime::RealtimeAppExt, state::Archived};
use serde::{Deserialize, Serialize};
use std::hash::{DefaultHasher, Hasher};

const MARK_ENTRIES: u64 = 100;
const SPAWNED_AT_ONCE: usize = 10_000;

/// Takes about 80 bytes, and a quarter of that when it is compressed.
#[derive(Component, Serialize, Deserialize, Portable)]
pub struct Thing {
    position: [f32; 3],
    label: String,
}

/// The pen's steps. They compress to three fifths.
#[derive(Component, Clone, Serialize, Deserialize, Portable)]
pub struct Stroke(Vec<u8>);

#[derive(Serialize, Deserialize, Portable)]
struct Draw(Stroke);

#[derive(Serialize, Deserialize, Portable)]
struct Fill(u32);

/// Changes one thing's label.
#[derive(Serialize, Deserialize, Portable)]
pub struct Rename(pub SharedId);

pub fn plugin(app: &mut App) {
    app.replicate::<Thing>().replicate::<Stroke>().replicate::<Blob>();
    app.add_command(draw).add_command(fill).add_command(rename).add_command(keep_history).predict::<Rename>();
}

fn draw(draw: In<Decided<Draw>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn(draw.value.0.clone());
    Ok(())
}

fn fill(fill: In<Decided<Fill>>, mut room: RoomCommands) -> Result<(), Reject> {
    let mut random = fill.random();
    for _ in 0..fill.value.0 {
        let position = [0; 3].map(|_| random.below(100_000) as f32 / 7.0);
        let label = format!("a thing of the kind {} that somebody has put here", random.below(500));
        room.spawn(Thing { position, label });
    }
    Ok(())
}

fn rename(rename: In<Decided<Rename>>, mut things: Shared<&mut Thing>) -> Result<(), Reject> {
    things.get_mut(rename.value.0).or_reject("it is gone")?.label.push('!');
    Ok(())
}

fn keep_history(archived: In<Decided<Archived>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn(archived.commands.clone());
    Ok(())
}

pub fn draw_strokes(room: &Room, count: usize) {
    let mut dice = DefaultHasher::new();
    let mut step = || {
        dice.write_u8(0);
        (dice.finish() % 20) as u8
    };
    for _ in 0..count {
        let stroke = Stroke((0..130).map(|_| step()).collect());
        room.propose(&Draw(stroke)).expect("the room is open");
    }
}

/// Lets [`add_things`] cause a snapshot. Without one, others would get only the few commands that generate the things.
pub fn short_log() -> Config {
    Config { mark_entries: MARK_ENTRIES, tail_bytes: 0, ..Config::default() }
}

pub fn add_things(room: &Room, count: usize) {
    let sizes = (0..count / SPAWNED_AT_ONCE).map(|_| SPAWNED_AT_ONCE as u32);
    for size in sizes.chain([0; MARK_ENTRIES as usize]) {
        room.propose(&Fill(size)).expect("the room is open");
    }
}

pub fn count(world: &mut World) -> usize {
    world.query_filtered::<(), Or<(With<Thing>, With<Stroke>)>>().iter(world).len()
}

pub fn any_thing(world: &mut World) -> SharedId {
    let mut things = world.query_filtered::<&SharedId, Or<(With<Thing>, With<Stroke>)>>();
    let middle = things.iter(world).len() / 2;
    *things.iter(world).nth(middle).expect("the world has things")
}
