//! A world of numbered things that glide, and ways to watch them frame by frame.

pub use bevy::prelude::*;
pub use bevy_quorum::{
    playtest::{Conditions, FRAME, Guest, Party},
    prelude::*,
    realtime::*,
};
pub use serde::{Deserialize, Serialize};
use std::{ops::Range, time::Duration};

#[derive(Component, Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Thing(pub u32);

/// Moves a thing to the right while it is `Mine`.
#[derive(Component, Clone, Copy)]
pub struct Glide(pub f32);

/// Everything that can happen to things.
#[derive(Clone, Serialize, Deserialize, Portable)]
pub enum Do {
    Spawn(Range<u32>, Vec2),
    Take(u32),
    /// Gives a thing a parent or none, and maybe a place there.
    Attach(u32, Option<u32>, Option<Vec2>),
    Put(u32, Vec2),
    Park(u32),
    Destroy(u32),
    SpawnDebris,
    All(Vec<Do>),
}

/// The same, predicted.
#[derive(Serialize, Deserialize, Portable)]
pub struct Guess(pub Do);

#[derive(Event)]
pub struct Exploded;

fn act(action: &Do, author: NodeId, things: &Shared<&Thing>, room: &mut RoomCommands) -> Result<(), Reject> {
    let id = |number| things.iter().find(|(_, it)| it.0 == number).map(|(id, _)| id).or_reject("no such thing");
    let place = |at: Vec2| Transform::from_translation(at.extend(0.0));
    match action.clone() {
        Do::Spawn(numbers, at) => {
            numbers.for_each(|it| _ = room.spawn((Thing(it), place(at), Owner::adoptable(author), Takeable)))
        }
        Do::Take(thing) => room.insert(id(thing)?, Owner::adoptable(author)),
        Do::Attach(thing, parent, at) => {
            let thing = id(thing)?;
            match parent {
                Some(parent) => room.insert(thing, SharedChildOf(id(parent)?)),
                None => room.remove::<SharedChildOf>(thing),
            }
            at.into_iter().for_each(|at| room.insert(thing, place(at)));
        }
        Do::Put(thing, at) => room.insert(id(thing)?, place(at)),
        Do::Park(thing) => room.remove::<Owner>(id(thing)?),
        Do::Destroy(thing) => {
            room.despawn(id(thing)?);
            room.trigger_at(id(thing)?, Exploded);
        }
        Do::SpawnDebris => _ = room.spawn((Transform::default(), Owner::adoptable(author))),
        Do::All(all) => all.iter().try_for_each(|action| act(action, author, things, room))?,
    }
    Ok(())
}

pub fn things(app: &mut App) {
    things_with(app, Stream::transform_2d(2_048.0));
}

pub fn things_with(app: &mut App, stream: Stream<Transform>) {
    app.add_plugins((TaskPoolPlugin::default(), TransformPlugin))
        .stream(stream)
        .allow_taking()
        .replicate::<Thing>()
        .replicate::<SharedChildOf>()
        .add_command(|it: In<Decided<Do>>, all: Shared<&Thing>, mut room: RoomCommands| {
            act(&it, it.author, &all, &mut room)
        })
        .add_command(|it: In<Decided<Guess>>, all: Shared<&Thing>, mut room: RoomCommands| {
            act(&it.value.0, it.author, &all, &mut room)
        })
        .predict::<Guess>()
        .add_systems(Update, |mut own: Query<(&mut Transform, &Glide), With<Mine>>, time: Res<Time>| {
            own.iter_mut().for_each(|(mut at, glide)| at.translation.x += glide.0 * time.delta_secs());
        });
}

pub fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// Returns three players at a round trip of 100 ms. The first one leads.
pub fn trio(game: impl Fn(&mut App) + 'static) -> (Party, [Guest; 3]) {
    let mut party = Party::new(7, game).without_restores().over(Conditions::round_trip(ms(100)));
    let guests = party.gather();
    party.run_for(ms(1_000));
    (party, guests)
}

pub trait Watch: std::borrow::BorrowMut<Party> {
    fn world(&mut self, guest: Guest) -> &mut World {
        self.borrow_mut().app(guest).world_mut()
    }

    fn propose(&mut self, guest: Guest, command: impl Portable) {
        self.borrow_mut().room(guest).propose(&command).unwrap();
    }

    /// Spawns a thing, and waits until everybody has it.
    fn spawn(&mut self, guest: Guest, number: u32, at: Vec2) {
        self.propose(guest, Do::Spawn(number..number + 1, at));
        self.borrow_mut().run_for(ms(400));
    }

    /// Runs for a while, and looks after each frame.
    fn film<T>(&mut self, milliseconds: u64, mut look: impl FnMut(&mut Self) -> T) -> Vec<T> {
        let frame = |_| {
            self.borrow_mut().run_for(FRAME);
            look(self)
        };
        (0..milliseconds * 60 / 1_000).map(frame).collect()
    }

    /// Returns for each guest where it shows a thing along x, in each frame in which it has the thing.
    fn follow<const N: usize>(&mut self, milliseconds: u64, guests: [Guest; N], number: u32) -> [Vec<f32>; N] {
        let film =
            self.film(milliseconds, |it| guests.map(|guest| it.find(guest, number).map(|_| it.at(guest, number).x)));
        std::array::from_fn(|guest| film.iter().filter_map(|frame| frame[guest]).collect())
    }

    fn find(&mut self, guest: Guest, number: u32) -> Option<Entity> {
        let world = self.world(guest);
        world.query::<(Entity, &Thing)>().iter(world).find(|(_, thing)| thing.0 == number).map(|(entity, _)| entity)
    }

    fn thing(&mut self, guest: Guest, number: u32) -> EntityWorldMut<'_> {
        let entity = self.find(guest, number).expect("the thing exists");
        self.world(guest).entity_mut(entity)
    }

    /// Returns where a player sees a thing in the world.
    fn at(&mut self, guest: Guest, number: u32) -> Vec3 {
        self.thing(guest, number).get::<GlobalTransform>().unwrap().translation()
    }

    fn owners(&mut self, number: u32) -> Vec<Guest> {
        self.borrow_mut().players().into_iter().filter(|guest| self.thing(*guest, number).contains::<Mine>()).collect()
    }
}

impl Watch for Party {}

/// Returns the smallest and the largest number.
pub fn range(numbers: impl IntoIterator<Item = f32>) -> (f32, f32) {
    numbers.into_iter().fold((f32::MAX, f32::MIN), |(low, high), it| (low.min(it), high.max(it)))
}

/// Asserts how far a thing moves from each frame to the next.
#[track_caller]
pub fn assert_steps(film: &[f32], allowed: Range<f32>) {
    let steps: Vec<_> = film.windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert!(!steps.is_empty() && steps.iter().all(|step| allowed.contains(step)), "{steps:.2?}");
}
