//! A game in the tutorial's style: heroes chop wood and build houses, while a sheep wanders about.

pub use super::super::evenings::Evenings;
pub use crate::lab::ms;
pub use bevy::prelude::*;
use bevy_quorum::replicate::{Carried, Diverged};
pub use bevy_quorum::{
    game::*,
    playtest::{Conditions, Guest, Party},
};
pub use serde::{Deserialize, Serialize};

/// More seconds than a short split has.
pub const LONG_EVENING: u32 = 100;

#[derive(Component, Reflect, Clone)]
pub struct Hero;

#[derive(Component, Reflect, Clone)]
pub struct Wood(pub u32);

#[derive(Component, Reflect)]
pub struct House {
    pub plot: u32,
}

#[derive(Component, Reflect)]
struct Sheep {
    seconds: f32,
}

#[derive(Message, Reflect, Clone, Copy)]
pub enum Wish {
    /// Gives two logs.
    Chop,
    /// Takes one.
    Build(u32),
}

/// What an app has been told since it started.
#[derive(Resource, Clone, Default)]
pub struct Told {
    pub copies: usize,
    pub carried: usize,
    pub save: Option<RoomSave>,
}

/// The game without its sheep. Nothing changes there unless somebody wishes it.
pub fn still_hamlet(app: &mut App) {
    app.sync::<Hero>().one_per_player::<Hero>();
    rules(app);
}

/// The same game with heroes that are disabled while their players are away.
pub fn hamlet_that_hides_heroes(app: &mut App) {
    app.sync_hero::<Hero>();
    rules(app);
}

fn rules(app: &mut App) {
    app.sync::<Wood>().sync::<House>().stream(Stream::position_2d(512.0));
    app.add_player_message::<Wish>().add_systems(Update, grant.run_if(is_director));
    app.add_systems(Startup, |mut commands: Commands| _ = commands.spawn((Hero, Wood(0), Transform::default())));
    app.init_resource::<ButtonInput<KeyCode>>()
        .init_resource::<Told>()
        .add_observer(|_: On<CopyKept>, mut told: ResMut<Told>| told.copies += 1)
        .add_observer(|it: On<Carried>, mut told: ResMut<Told>| told.carried += it.commands)
        .add_observer(|it: On<Saved>, mut told: ResMut<Told>| told.save = Some(it.save.clone()))
        .add_observer(|_: On<Diverged>| -> () { panic!("two players have different states") });
}

pub fn hamlet(app: &mut App) {
    still_hamlet(app);
    app.sync::<Sheep>().add_systems(Update, wander.run_if(is_director));
    app.add_systems(Startup, |mut commands: Commands| _ = commands.spawn((Sheep { seconds: 0.0 }, Synced)));
}

fn grant(mut wishes: MessageReader<FromPlayer<Wish>>, mut heroes: Query<&mut Wood>, mut commands: Commands) {
    for wish in wishes.read() {
        let Ok(mut wood) = heroes.get_mut(wish.player) else { continue };
        match wish.value {
            Wish::Chop => wood.0 += 2,
            Wish::Build(_) if wood.0 == 0 => {}
            Wish::Build(plot) => {
                wood.0 -= 1;
                commands.spawn((House { plot }, Synced));
            }
        }
    }
}

fn wander(mut sheep: Query<&mut Sheep>, time: Res<Time>) {
    sheep.iter_mut().for_each(|mut sheep| sheep.seconds += time.delta_secs());
}

pub fn party(game: impl Fn(&mut App) + 'static, rule: fn(Room) -> Room) -> Party {
    Party::new(1, game).over(Conditions::round_trip(ms(60))).frame(ms(100)).without_restores().rooms(rule)
}

pub trait Building: Evenings {
    fn directs(&mut self, guest: Guest) -> bool {
        self.world(guest).run_system_cached(is_director).unwrap()
    }

    /// Starts an app, and waits until its game runs.
    #[track_caller]
    fn come(&mut self, guest: Guest) {
        let party = self.party();
        party.restart(guest);
        assert!(party.run_until(ms(20_000), |party| party.room(guest).is_caught_up()), "the world doesn't open");
        party.run_until(ms(10_000), |party| party.players().into_iter().any(|player| party.directs(player)));
        party.run_for(ms(500));
    }

    fn wish_house(&mut self, guest: Guest, plot: u32) {
        self.world(guest).write_message_batch([Wish::Chop, Wish::Build(plot)]);
    }

    /// Builds a house every second. Each leaves one log.
    fn build(&mut self, guest: Guest, plots: impl IntoIterator<Item = u32>) {
        for plot in plots {
            self.wish_house(guest, plot);
            self.wait(1);
        }
    }

    /// Takes a step, as the arrow keys would.
    fn step(&mut self, guest: Guest) {
        let world = self.world(guest);
        for mut place in world.query_filtered::<&mut Transform, (With<Hero>, With<Mine>)>().iter_mut(world) {
            place.translation.x = (place.translation.x + 1.0) % 500.0;
        }
    }

    /// Walks with a key held down.
    fn stroll(&mut self, guest: Guest, seconds: u32) {
        self.world(guest).resource_mut::<ButtonInput<KeyCode>>().press(KeyCode::ArrowRight);
        for _ in 0..5 * seconds {
            self.step(guest);
            self.party().run_for(ms(200));
            self.world(guest).resource_mut::<ButtonInput<KeyCode>>().clear();
        }
        self.world(guest).resource_mut::<ButtonInput<KeyCode>>().reset_all();
    }

    /// Lets a player build alone, and a day pass.
    #[track_caller]
    fn evening(&mut self, guest: Guest, plots: impl IntoIterator<Item = u32>) {
        self.come(guest);
        self.build(guest, plots);
        self.night();
    }

    /// Starts these friends, and lets their worlds come together.
    #[track_caller]
    fn reunite(&mut self, friends: &[Guest]) {
        self.party().host().is_down = false;
        friends.iter().for_each(|friend| self.party().restart(*friend));
        self.meet();
    }

    fn go_offline(&mut self, guest: Guest) {
        let party = self.party();
        party.network().take_offline(&[party.address(guest)]);
    }

    /// Returns where there are houses. A plot appears twice if it has two.
    fn plots(&mut self, guest: Guest) -> Vec<u32> {
        let world = self.world(guest);
        crate::lab::sorted(world.query::<&House>().iter(world).map(|house| house.plot).collect())
    }

    /// Returns the wood of this player's hero.
    fn wood(&mut self, guest: Guest) -> Option<u32> {
        let world = self.world(guest);
        world.query_filtered::<&Wood, With<Mine>>().iter(world).next().map(|wood| wood.0)
    }

    fn plots_in_copies(&mut self, guest: Guest) -> Vec<Vec<u32>> {
        let mut all = Vec::new();
        for position in 0..self.party().room(guest).copies().len() {
            let reader = self.open_copy(guest, position);
            // Its director reads the messages that were waiting.
            self.wait(6);
            all.push(self.plots(reader));
            self.party().kill(reader);
        }
        all
    }

    fn saving(&mut self, guest: Guest) -> Option<SaveStatus> {
        let world = self.world(guest);
        world.query::<&SaveStatus>().single(world).ok().copied()
    }

    fn told(&mut self, guest: Guest) -> Told {
        self.get(guest)
    }
}

impl Building for Party {}
