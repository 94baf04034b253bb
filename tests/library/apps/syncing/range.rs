//! A game in which a key makes the director spawn a mark, and things fly to the right.

pub use super::bank::*;
use bevy_quorum::{raft::Role, sync::FramesTakenBack};
use std::time::Duration;

/// 100 ms.
pub const ROUND_TRIP: Duration = FRAME.saturating_mul(6);

#[derive(Message, Reflect)]
pub struct Key(pub u32);

#[derive(Component, Reflect)]
pub struct Mark(pub u32);

/// Moves by ten units a frame, and hits something at this x.
#[derive(Component, Reflect)]
#[require(Synced, Transform)]
pub struct Bullet(pub f32);

#[derive(EntityEvent, Reflect)]
pub struct Hit(pub Entity);

/// What an app has done and seen, by its own clock.
#[derive(Resource, Default)]
pub struct Notes {
    pub to_press: Vec<u32>,
    pub pressed: Vec<(u32, Duration)>,
    pub seen: Vec<(u32, Duration)>,
    /// Where the bullet was at each hit.
    pub hits: Vec<f32>,
    pub taken_back: usize,
}

pub fn range(app: &mut App) {
    app.init_resource::<Notes>().sync::<Mark>().sync::<Bullet>().sync::<Transform>();
    app.add_player_message::<Key>().sync_event::<Hit>();
    app.add_systems(Update, (press, (answer, fly).run_if(is_director)).chain());
    app.add_observer(|added: On<Add<Mark>>, marks: Query<&Mark>, time: Res<Time<Real>>, mut notes: ResMut<Notes>| {
        notes.seen.push((marks.get(added.entity).unwrap().0, time.elapsed()));
    });
    app.add_observer(|hit: On<Hit>, places: Query<&Transform>, mut notes: ResMut<Notes>| {
        notes.hits.push(places.get(hit.0).map_or(f32::NAN, |place| place.translation.x));
    });
    app.add_observer(|it: On<FramesTakenBack>, mut notes: ResMut<Notes>| notes.taken_back += it.deltas);
}

pub fn streamed_range(app: &mut App) {
    range(app.stream(Stream::position_2d(16_384.0)));
}

fn press(mut notes: ResMut<Notes>, time: Res<Time<Real>>, mut keys: MessageWriter<Key>) {
    for number in std::mem::take(&mut notes.to_press) {
        notes.pressed.push((number, time.elapsed()));
        keys.write(Key(number));
    }
}

fn answer(mut keys: MessageReader<FromPlayer<Key>>, mut commands: Commands) {
    keys.read().for_each(|key| _ = commands.spawn((Mark(key.0), Synced)));
}

fn fly(bullets: Query<(Entity, &Bullet, &mut Transform)>, mut commands: Commands) {
    for (entity, bullet, mut transform) in bullets {
        transform.translation.x += 10.0;
        if transform.translation.x >= bullet.0 {
            commands.trigger(Hit(entity));
            commands.entity(entity).despawn();
        }
    }
}

/// The rules of `open_or_join`.
pub fn for_a_match(room: Room) -> Room {
    room.go_on(GoOn::after(ms(2_000)).drop_commands())
}

/// Seats players whose frames aren't in step. The first one directs.
pub fn seat(seed: u64, players: usize, game: impl Fn(&mut App) + 'static, rules: fn(Room) -> Room) -> Party {
    let mut party = Party::new(seed, game).over(Conditions::round_trip(ROUND_TRIP)).rooms(rules).without_restores();
    party.open();
    for _ in 1..players {
        party.run_for(ms(305));
        party.join();
    }
    let is_seated = |party: &mut Party| party.players().iter().all(|guest| party.room(*guest).is_caught_up());
    assert!(party.run_until(ms(20_000), is_seated));
    party.run_for(ms(3_000));
    party
}

pub trait Shoot: Look {
    fn notes(&mut self, guest: Guest) -> &mut Notes {
        self.world(guest).resource_mut::<Notes>().into_inner()
    }

    /// Presses a few keys. Returns the longest time until one's mark has appeared on the same screen.
    fn key_time(&mut self, guest: Guest) -> Duration {
        let first = self.count::<With<Mark>>(guest) as u32;
        for number in first..first + 4 {
            self.notes(guest).to_press.push(number);
            self.borrow_mut().run_for(ms(137));
        }
        self.borrow_mut().run_for(ms(400));
        let Notes { pressed, seen, .. } = self.notes(guest);
        let time = |(number, at): (u32, Duration)| seen.iter().find(|(mark, _)| *mark == number).unwrap().1 - at;
        pressed.drain(..).map(time).max().unwrap()
    }

    fn marks(&mut self, guest: Guest) -> Vec<u32> {
        let world = self.world(guest);
        let mut all = Vec::from_iter(world.query::<&Mark>().iter(world).map(|mark| mark.0));
        all.sort_unstable();
        all
    }

    fn leads(&mut self, guest: Guest) -> bool {
        self.borrow_mut().node(guest, |node| node.role() == Role::Leader)
    }

    fn await_director(&mut self, limit: u64) -> Guest {
        assert!(self.borrow_mut().run_until(ms(limit), |party| party.director().is_some()), "nobody directs");
        self.director().unwrap()
    }

    fn other_than(&mut self, guest: Guest) -> Guest {
        self.borrow_mut().players().into_iter().rfind(|other| *other != guest).unwrap()
    }
}

impl Shoot for Party {}
