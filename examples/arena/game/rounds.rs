//! The lobby, the rounds, and fighters that return. A tick keeps the time, so it is the same for everybody.

use super::{Ball, Bot, FIGHTERS_MAX, Fighter, HEALTH_MAX, Pickup, ball, field};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub const TICK: Duration = Duration::from_millis(250);
const ROUND_MS: u64 = 90_000;
const RESULTS_MS: u64 = 6_000;

#[derive(States, Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Phase {
    #[default]
    Lobby,
    Fight,
    Results,
}

#[derive(Resource, Clone, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
pub struct Match {
    pub phase: Phase,
    pub round: u32,
    pub phase_ends: LogTime,
    /// The hits in all rounds together, and how many of them have taken a fighter down.
    pub hits: u64,
    pub downs: u64,
}

/// Leaves the lobby.
#[derive(Serialize, Deserialize, Portable)]
pub struct Start;

pub fn plugin(app: &mut App) {
    app.replicate_resource::<Match>()
        .drive_state(|game: &Match| game.phase)
        .add_command(start)
        .add_tick(TICK, keep_time)
        .add_tick(TICK, revive)
        .add_tick(TICK, make_room)
        .add_tick(TICK, tell_apart);
}

fn start(
    start: In<Decided<Start>>,
    mut game: ResMut<Match>,
    fighters: Shared<&Fighter, Without<Away>>,
) -> Result<(), Reject> {
    (game.phase == Phase::Lobby).then_some(()).or_reject("the fight has begun")?;
    (fighters.iter().len() >= 2).then_some(()).or_reject("a fight needs two fighters")?;
    // The next tick begins the round, as it does after each one.
    (game.phase, game.phase_ends) = (Phase::Results, start.time);
    Ok(())
}

fn keep_time(
    tick: In<Decided<Tick>>,
    mut game: ResMut<Match>,
    mut fighters: Shared<(&mut Fighter, Option<&Player>, Has<Away>)>,
    leftovers: Shared<(), Or<(With<Ball>, With<Pickup>, With<Away>)>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    if game.phase == Phase::Lobby || tick.time < game.phase_ends {
        return Ok(());
    }
    if game.phase == Phase::Fight {
        (game.phase, game.phase_ends) = (Phase::Results, LogTime(tick.time.0 + RESULTS_MS));
        return Ok(());
    }
    leftovers.iter().for_each(|(id, ())| room.despawn(id));
    let (mut count, mut somebody) = (0, None);
    for (id, (mut fighter, player, _)) in fighters.iter_mut().filter(|(_, (.., is_away))| !is_away) {
        *fighter = Fighter { is_bot: fighter.is_bot, ..Fighter::new(fighter.number) };
        // This overrules the fighter's owner, whose app goes on from there.
        room.insert(id, field::start(if fighter.is_bot { FIGHTERS_MAX - 1 - fighter.number } else { fighter.number }));
        (count, somebody) = (count + 1, somebody.or(player.map(|player| player.node)));
    }
    match somebody.filter(|_| count >= 2) {
        Some(owner) => {
            room.spawn(ball::new(owner));
            (game.phase, game.round, game.phase_ends) = (Phase::Fight, game.round + 1, LogTime(tick.time.0 + ROUND_MS));
        }
        None => game.phase = Phase::Lobby,
    }
    Ok(())
}

fn revive(tick: In<Decided<Tick>>, mut fighters: Shared<&mut Fighter>, mut room: RoomCommands) -> Result<(), Reject> {
    for (id, mut fighter) in fighters.iter_mut().filter(|(_, it)| !it.is_up() && tick.time >= it.down_until) {
        fighter.health = HEALTH_MAX;
        room.insert(id, field::start(tick.random().below(FIGHTERS_MAX as u64) as usize));
    }
    Ok(())
}

/// If there are too many fighters, one whose player has left goes first, and then a bot.
fn make_room(
    _: In<Decided<Tick>>,
    all: Shared<(Has<Away>, Has<Bot>), With<Fighter>>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let spare = all.iter().max_by_key(|(_, rank)| *rank).filter(|(_, (is_away, is_bot))| *is_away || *is_bot);
    if let Some((id, _)) = spare.filter(|_| all.iter().len() > FIGHTERS_MAX) {
        room.despawn(id);
    }
    Ok(())
}

/// Gives a player whose colour is taken one that has become free.
fn tell_apart(_: In<Decided<Tick>>, mut fighters: Shared<&mut Fighter, With<Player>>) -> Result<(), Reject> {
    let mut numbers: Vec<_> = fighters.iter().map(|(_, fighter)| fighter.number).collect();
    for (position, (_, mut fighter)) in fighters.iter_mut().enumerate() {
        let clashes = fighter.number >= FIGHTERS_MAX || numbers[..position].contains(&fighter.number);
        if let Some(free) = (0..FIGHTERS_MAX).find(|number| clashes && !numbers.contains(number)) {
            (fighter.number, numbers[position]) = (free, free);
        }
    }
    Ok(())
}
