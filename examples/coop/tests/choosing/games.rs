//! One tiny game for each way to share state. In each, players take steps, and everybody can count them.

use avian2d::prelude::*;
use bevy::prelude::*;
use bevy_quorum::{
    game::*,
    playtest::{Guest, Party},
    replicate::Diverged,
};
use bevy_quorum_avian::{CharacterBody, LooseBody, dim2::QuorumPhysicsPlugin};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// A crate begins just in front of its player.
const CRATE_START: f32 = 1.05;

/// How a game shares its state.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Game {
    /// A step is a player's message, which the director's systems count.
    Director,
    /// A step is a command, which a handler counts.
    Handlers,
    /// A step moves the player's entity, which is streamed.
    Streams,
    /// A step moves the player's body, which pushes a loose crate.
    Physics,
}

#[derive(Component, Reflect, Clone)]
struct Hero {
    steps: u32,
}

#[derive(Message, Reflect)]
struct StepMessage;

#[derive(Serialize, Deserialize, Portable)]
struct StepCommand;

#[derive(Resource, Clone, Default, Serialize, Deserialize, Portable)]
struct Steps(BTreeMap<NodeId, u32>);

/// Only the first player to propose this gets the coin.
#[derive(Serialize, Deserialize, Portable)]
pub struct TakeCoin;

#[derive(Resource, Clone, Default, Serialize, Deserialize, Portable)]
pub struct CoinOwner(pub Option<NodeId>);

#[derive(Serialize, Deserialize, Portable)]
struct PlaceCrates;

/// Stands in front of the player with this number.
#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Crate(usize);

/// Where this app steers its player's body to.
#[derive(Resource)]
struct Goal(f32);

/// How many `CopyKept` events this app has got.
#[derive(Resource, Default)]
pub struct CopiesAnnounced(pub usize);

type OwnPlayer = (With<RoomPlayer>, With<Mine>);

impl Game {
    pub fn set_up(self, app: &mut App) {
        app.init_resource::<CopiesAnnounced>();
        app.add_observer(|_: On<CopyKept>, mut copies: ResMut<CopiesAnnounced>| copies.0 += 1);
        app.add_observer(|_: On<Diverged>| -> () { panic!("two players have different states") });
        match self {
            Self::Director => director(app),
            Self::Handlers => handlers(app),
            Self::Streams => _ = app.stream(Stream::transform()).spawn_players(|_| Transform::default()),
            Self::Physics => _ = app.add_plugins((physics, crates)),
        }
    }

    /// Builds the level in a new room.
    pub fn begin(self, room: &Room) {
        if self == Self::Physics {
            room.propose(&PlaceCrates).unwrap();
        }
    }

    /// Lets these players take one step each, which takes a second and a half.
    pub fn step(self, party: &mut Party, players: &[Guest]) {
        for &player in players {
            self.begin_step(party, player);
        }
        party.run_for(Duration::from_millis(1_500));
        for &player in players {
            party.app(player).world_mut().remove_resource::<Goal>();
        }
    }

    fn begin_step(self, party: &mut Party, player: Guest) {
        let world = party.app(player).world_mut();
        let mut own_place = world.query_filtered::<&mut Transform, OwnPlayer>();
        match self {
            Self::Director => _ = world.write_message(StepMessage),
            Self::Handlers => _ = party.room(player).propose(&StepCommand).unwrap(),
            Self::Streams => own_place.single_mut(world).unwrap().translation.x += 1.0,
            Self::Physics => {
                let x = own_place.single(world).unwrap().translation.x;
                world.insert_resource(Goal(x.round() + 1.0));
            }
        }
    }

    /// Returns how many steps a player has taken, as this app shows it.
    pub fn steps_of(self, world: &mut World, node: NodeId) -> u32 {
        if self == Self::Handlers {
            return world.resource::<Steps>().0.get(&node).copied().unwrap_or(0);
        }
        let mut players = world.query::<(&RoomPlayer, &Transform, Option<&Hero>)>();
        let (_, place, hero) = players.iter(world).find(|(player, ..)| player.node == node).unwrap();
        if self == Self::Director {
            return hero.unwrap().steps;
        }
        place.translation.x.round() as u32
    }
}

/// Returns how many steps the crate in a player's lane has been pushed, as this app shows it.
pub fn steps_of_crate(world: &mut World, number: usize) -> u32 {
    let mut crates = world.query::<(&Crate, &Transform)>();
    let (_, place) = crates.iter(world).find(|(it, _)| it.0 == number).unwrap();
    (place.translation.x - CRATE_START).round() as u32
}

fn director(app: &mut App) {
    app.sync::<Hero>().one_per_player::<Hero>().add_player_message::<StepMessage>();
    app.add_systems(Startup, |mut commands: Commands| _ = commands.spawn((Hero { steps: 0 }, Transform::default())));
    app.add_systems(Update, count_steps.run_if(is_director));
}

fn count_steps(mut steps: MessageReader<FromPlayer<StepMessage>>, mut heroes: Query<&mut Hero>) {
    for step in steps.read() {
        heroes.get_mut(step.player).unwrap().steps += 1;
    }
}

fn handlers(app: &mut App) {
    app.replicate_resource::<Steps>().replicate_resource::<CoinOwner>();
    app.add_command(|step: In<Decided<StepCommand>>, mut steps: ResMut<Steps>| {
        *steps.0.entry(step.author).or_default() += 1;
        Ok(())
    });
    app.add_command(|take: In<Decided<TakeCoin>>, mut owner: ResMut<CoinOwner>| {
        owner.0.is_none().then_some(()).or_reject("somebody was faster")?;
        owner.0 = Some(take.author);
        Ok(())
    });
}

fn physics(app: &mut App) {
    app.add_plugins((TaskPoolPlugin::default(), TransformPlugin));
    app.add_plugins((PhysicsPlugins::default(), QuorumPhysicsPlugin::default()));
    app.insert_resource(Gravity::ZERO).insert_resource(SubstepCount(2)).insert_resource(Time::<Fixed>::from_hz(20.0));
    app.add_systems(FixedUpdate, steer);
}

fn steer(goal: Option<Res<Goal>>, mut bodies: Query<(&Position, &mut LinearVelocity), OwnPlayer>) {
    for (position, mut velocity) in &mut bodies {
        velocity.x = goal.as_ref().map_or(0.0, |goal| 4.0 * (goal.0 - position.x));
    }
}

/// Gives each player a lane with a crate in it.
fn crates(app: &mut App) {
    fn lane(number: usize, x: f32) -> Transform {
        Transform::from_xyz(x, 10.0 * number as f32, 0.0)
    }

    app.replicate::<Crate>().spawn_players(|player| (CharacterBody, lane(player.number, 0.0)));
    app.add_command(|_: In<Decided<PlaceCrates>>, mut room: RoomCommands| {
        for number in 0..4 {
            room.spawn((Crate(number), LooseBody, lane(number, CRATE_START)));
        }
        Ok(())
    });
    app.add_observer(|add: On<Add<(RoomPlayer, Crate)>>, mut commands: Commands| {
        let shape = Collider::rectangle(1.0, 1.0);
        commands.entity(add.entity).insert((shape, LockedAxes::ROTATION_LOCKED, LinearDamping(10.0)));
    });
}
