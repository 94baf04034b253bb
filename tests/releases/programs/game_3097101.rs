//! The rules. They need no window, so tests can play whole matches.

use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*, replicate::GoOn};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How far the field reaches from its middle.
pub const FIELD: f32 = 300.0;
pub const PLAYER_SIZE: f32 = 44.0;
pub const POINTS_TO_WIN: u32 = 10;
const SPEED: f32 = 320.0;

/// Shared state: every player has a copy, and only handlers change it.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub enum Phase {
    #[default]
    Lobby,
    Playing,
}

#[derive(Component, Default, Serialize, Deserialize, Portable)]
pub struct Points(pub u32);

#[derive(Component, Serialize, Deserialize, Portable)]
pub struct Coin;

/// Commands: what players want to happen.
#[derive(Serialize, Deserialize, Portable)]
pub struct Start;

#[derive(Serialize, Deserialize, Portable)]
struct Catch(SharedId);

/// Where this player wants to go. It isn't shared.
#[derive(Resource, Default)]
pub struct Steering(pub Vec2);

pub fn plugin(app: &mut App) {
    app.replicate_resource::<Phase>()
        .replicate::<Points>()
        .replicate::<Coin>()
        .stream(Stream::transform_2d(2.0 * FIELD))
        .spawn_players(|player| (Points(0), Transform::from_xyz(70.0 * player.number as f32 - 245.0, -250.0, 0.0)))
        .add_command(start)
        .add_command(catch)
        .init_resource::<Steering>()
        .add_systems(Update, (walk, reach_for_coin).chain());
}

/// The remaining players go on, even if the others vanish without a goodbye.
pub fn with_rules(room: Room) -> Room {
    room.max_players(8).go_on(GoOn::after(Duration::from_secs(3)).drop_commands())
}

/// A handler runs for every player, in the same order.
fn start(
    start: In<Decided<Start>>,
    mut phase: ResMut<Phase>,
    mut players: Shared<&mut Points>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    if *phase != Phase::Lobby {
        return Err(Reject::because("the match has begun"));
    }
    *phase = Phase::Playing;
    players.iter_mut().for_each(|(_, mut points)| points.0 = 0);
    room.spawn(new_coin(start.random()));
    Ok(())
}

fn catch(
    catch: In<Decided<Catch>>,
    coins: Shared<&Coin>,
    mut players: Shared<(&Player, &mut Points)>,
    mut phase: ResMut<Phase>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let Catch(coin) = *catch.value;
    coins.get(coin).or_reject("somebody was faster")?;
    let catcher = players.iter_mut().find(|(_, (player, _))| player.node == catch.author);
    let (_, (_, mut points)) = catcher.or_reject("you haven't joined yet")?;
    points.0 += 1;
    room.despawn(coin);
    if points.0 < POINTS_TO_WIN {
        room.spawn(new_coin(catch.random()));
    } else {
        *phase = Phase::Lobby;
    }
    Ok(())
}

fn new_coin(mut random: Random) -> (Coin, Transform) {
    let [x, y] = [(); 2].map(|()| random.below(500) as f32 - 250.0);
    (Coin, Transform::from_xyz(x, y, 0.0))
}

/// Players move their own entities, and the stream shows that to the others.
fn walk(mut me: Single<&mut Transform, With<Mine>>, steering: Res<Steering>, time: Res<Time>) {
    let step = steering.0.clamp_length_max(1.0) * SPEED * time.delta_secs();
    let edge = Vec3::splat(FIELD - PLAYER_SIZE / 2.0);
    me.translation = (me.translation + step.extend(0.0)).clamp(-edge, edge);
}

/// The room decides who was first. A request may be dropped after a lost connection, so it is repeated.
fn reach_for_coin(
    me: Single<&Transform, With<Mine>>,
    coin: Single<(&SharedId, &Transform), With<Coin>>,
    room: Single<&Room>,
    time: Res<Time>,
    mut ask_at: Local<Duration>,
) {
    const PATIENCE: Duration = Duration::from_millis(250);
    let (id, place) = *coin;
    let is_near = me.translation.distance(place.translation) < PLAYER_SIZE;
    if is_near && time.elapsed() >= *ask_at && room.propose(&Catch(*id)).is_ok() {
        *ask_at = time.elapsed() + PATIENCE;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::playtest::Party;

    fn chase(me: Single<&Transform, With<Mine>>, coin: Single<&Transform, With<Coin>>, mut steering: ResMut<Steering>) {
        steering.0 = (coin.translation - me.translation).xy();
    }

    /// Three apps play in one process, in virtual time.
    #[test]
    fn a_match_has_one_winner_even_if_its_host_vanishes() {
        let mut party =
            Party::new(7, |app| _ = app.add_plugins(plugin).add_systems(PostUpdate, chase)).rooms(with_rules);
        let [host, guest, _] = party.gather();
        party.room(guest).propose(&Start).expect("the room is open");
        party.run_for(Duration::from_secs(2));
        party.kill(host);
        let is_over = |party: &mut Party| *party.app(guest).world().resource::<Phase>() == Phase::Lobby;
        assert!(!is_over(&mut party) && party.run_until(Duration::from_secs(60), is_over));
        let winners =
            |world: &mut World| world.query::<&Points>().iter(world).filter(|it| it.0 == POINTS_TO_WIN).count();
        assert_eq!(party.agree(winners), 1);
    }
}
