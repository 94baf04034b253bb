//! A small real-time game: each player has a ship, and things can be spawned, taken and moved.

use crate::coins::ms;
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, FRAME, Guest, Party},
    prelude::*,
    realtime::*,
};
use serde::{Deserialize, Serialize};

pub const SPEED: f32 = 200.0;
pub const STEP: f32 = SPEED / 60.0;
const RADIUS: f32 = 300.0;

/// Whether an app moves what it owns, in circles around the origin.
#[derive(Resource)]
pub struct Flying(pub bool);

/// Spawns this many adoptable things.
#[derive(Serialize, Deserialize, Portable)]
pub struct Launch(pub u32);

/// Takes a thing, unless it is locked.
#[derive(Serialize, Deserialize, Portable)]
pub struct Grab(pub SharedId);

#[derive(Serialize, Deserialize, Portable)]
pub struct Lock(pub SharedId);

#[derive(Component, Serialize, Deserialize, Portable)]
pub struct Locked;

/// Puts an entity somewhere.
#[derive(Serialize, Deserialize, Portable)]
pub struct Place(pub SharedId, pub [f32; 2]);

pub fn ships(app: &mut App) {
    ships_with(app, Stream::transform_2d(1_024.0));
}

pub fn ships_with(app: &mut App, stream: Stream<Transform>) {
    rules(app, stream);
    app.add_systems(Update, fly);
}

pub fn rules(app: &mut App, stream: Stream<Transform>) {
    app.stream(stream).spawn_players(|_| start()).replicate::<Locked>().insert_resource(Flying(true));
    app.add_command(|launch: In<Decided<Launch>>, mut room: RoomCommands| {
        (0..launch.value.0).for_each(|_| _ = room.spawn((start(), Owner::adoptable(launch.author))));
        Ok(())
    });
    app.add_command(|grab: In<Decided<Grab>>, free: Shared<&Owner, Without<Locked>>, mut room: RoomCommands| {
        free.get(grab.value.0)?;
        room.insert(grab.value.0, Owner::adoptable(grab.author));
        Ok(())
    });
    app.add_command(|lock: In<Decided<Lock>>, mut room: RoomCommands| {
        room.insert(lock.value.0, Locked);
        Ok(())
    });
    app.add_command(|place: In<Decided<Place>>, mut all: Shared<&mut Transform>| {
        all.get_mut(place.value.0)?.translation = Vec2::from(place.1).extend(0.0);
        Ok(())
    });
}

pub fn start() -> Transform {
    Transform::from_xyz(RADIUS, 0.0, 0.0)
}

pub fn fly(mut own: Query<&mut Transform, With<Mine>>, flying: Res<Flying>, time: Res<Time>) {
    for mut transform in own.iter_mut().filter(|_| flying.0) {
        transform.rotate_around(Vec3::ZERO, Quat::from_rotation_z(SPEED / RADIUS * time.delta_secs()));
    }
}

/// Returns a line with a round trip of 100 ms.
pub fn line(loss_permille: u64) -> Conditions {
    Conditions { loss_permille, ..Conditions::round_trip(ms(100)) }
}

pub fn set_flying(party: &mut Party, guest: Guest, is_flying: bool) {
    party.app(guest).insert_resource(Flying(is_flying));
}

pub fn ship(party: &mut Party, guest: Guest) -> SharedId {
    let world = party.app(guest).world_mut();
    *world.query_filtered::<&SharedId, (With<Player>, With<Mine>)>().single(world).unwrap()
}

/// Spawns things for a guest, and returns them.
pub fn launch(party: &mut Party, guest: Guest, count: u32) -> Vec<SharedId> {
    party.room(guest).propose(&Launch(count)).unwrap();
    party.run_for(ms(1_500));
    let world = party.app(guest).world_mut();
    let mut ids: Vec<_> = world.query_filtered::<&SharedId, Without<Player>>().iter(world).copied().collect();
    ids.sort();
    ids
}

pub fn copy(party: &mut Party, guest: Guest, id: SharedId) -> EntityWorldMut<'_> {
    let world = party.app(guest).world_mut();
    let copy = world.query::<&SharedEntities>().single(world).unwrap().get(id).unwrap();
    world.entity_mut(copy)
}

pub fn place(party: &mut Party, guest: Guest, id: SharedId) -> Vec2 {
    copy(party, guest, id).get::<Transform>().unwrap().translation.xy()
}

/// Returns where each of the guests shows an entity, frame by frame.
pub fn paths<const N: usize>(party: &mut Party, guests: [Guest; N], id: SharedId, frames: usize) -> [Vec<Vec2>; N] {
    let mut paths = guests.map(|guest| vec![place(party, guest, id)]);
    for _ in 0..frames {
        party.run_for(FRAME);
        paths.iter_mut().zip(guests).for_each(|(path, guest)| path.push(place(party, guest, id)));
    }
    paths
}

/// Returns the shortest and the longest step of a path, as multiples of an owner's.
pub fn steps(path: &[Vec2]) -> (f32, f32) {
    let steps = path.windows(2).map(|pair| pair[0].distance(pair[1]) / STEP);
    steps.fold((f32::MAX, 0.0), |(least, most), step| (least.min(step), most.max(step)))
}

/// Returns how many milliseconds a path on the circle is behind the owner's in 95 % of the frames.
pub fn behind(owner: &[Vec2], other: &[Vec2]) -> f32 {
    let mut times: Vec<_> = owner.iter().zip(other).map(|(own, shown)| shown.angle_to(*own) * RADIUS / SPEED).collect();
    times.sort_by(f32::total_cmp);
    assert!(times[0] > 0.0, "nothing is extrapolated");
    times[times.len() * 95 / 100] * 1_000.0
}
