//! Whole games with faults: handlers spawn, change, refuse, panic and despawn while players come, crash and go.
//!
//! `GAME_SEEDS` and `GAME_SECONDS` set the seeds of the games and their length for a longer run.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

const SECOND: Duration = Duration::from_secs(1);
const FRAME: Duration = Duration::from_millis(100);
const PLAYERS_MAX: usize = 5;
const MONSTERS_MAX: usize = 40;
/// The message of panics that the game causes on purpose.
const ON_PURPOSE: &str = "this handler panics on purpose";

#[derive(Component, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Portable)]
#[component(immutable)]
struct Player(NodeId);

#[derive(Component, Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
struct Health(u32);

#[derive(Component, Clone, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
#[require(Armor)]
struct Monster {
    name: String,
    hunts: Option<SharedId>,
}

#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
struct Armor(u8);

#[derive(Resource, Clone, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
struct Scores(BTreeMap<NodeId, u32>);

#[derive(Serialize, Deserialize, Clone, Debug, Portable)]
enum Act {
    Summon(u8),
    Strike(SharedId, u32),
    /// Changes something and returns an error.
    Refuse(SharedId),
    /// Changes something and panics.
    Panic(SharedId),
    Disarm(SharedId),
}

fn act(
    act: In<Decided<Act>>,
    mut room: RoomCommands,
    players: Lookup<Player>,
    mut monsters: Shared<(&mut Monster, &mut Health, Option<&Armor>)>,
    mut scores: ResMut<Scores>,
) -> Result<(), Reject> {
    match **act {
        Act::Summon(count) => {
            let hunts = players.get(&Player(act.author));
            let mut random = act.random();
            for number in 0..(MONSTERS_MAX - monsters.iter().count()).min(count.into()) {
                let name = format!("{} of {}", number, act.author);
                room.spawn((Monster { name, hunts }, Health(1 + random.below(9) as u32)));
            }
        }
        Act::Strike(target, damage) => {
            let (_, mut health, armor) = monsters.get_mut(target).or_reject("somebody was faster")?;
            health.0 = health.0.saturating_sub(damage.saturating_sub(armor.map_or(0, |armor| u32::from(armor.0))));
            if health.0 == 0 {
                *scores.0.entry(act.author).or_default() += 1;
                room.despawn(target);
            }
        }
        Act::Refuse(target) | Act::Panic(target) => {
            for (_, (mut monster, mut health, _)) in monsters.iter_mut() {
                monster.name.clear();
                health.0 += 100;
            }
            scores.0.clear();
            room.despawn(target);
            assert!(matches!(**act, Act::Refuse(_)), "{ON_PURPOSE}");
            return Err(Reject::because("never mind"));
        }
        Act::Disarm(target) => room.remove::<Armor>(target),
    }
    Ok(())
}

fn joined(joined: In<Decided<Joined>>, players: Lookup<Player>, mut room: RoomCommands) -> Result<(), Reject> {
    if players.get(&Player(joined.node)).is_none() {
        room.spawn((Player(joined.node), Health(10)));
    }
    Ok(())
}

fn left(left: In<Decided<Left>>, players: Lookup<Player>, mut room: RoomCommands) -> Result<(), Reject> {
    room.despawn(players.get(&Player(left.node)).or_reject("they had no player")?);
    Ok(())
}

fn grow(_: In<Decided<Tick>>, mut monsters: Shared<&mut Health, With<Monster>>) -> Result<(), Reject> {
    monsters.iter_mut().for_each(|(_, mut health)| health.0 = (health.0 + 1).min(50));
    Ok(())
}

/// What happened in all games.
#[derive(Default)]
struct Tally {
    spawns: AtomicU64,
    refusals: AtomicU64,
    panics: AtomicU64,
    gone: AtomicU64,
    restores: AtomicU64,
    late_joins: AtomicU64,
    crashes: AtomicU64,
}

fn game(app: &mut App, tally: &Arc<Tally>) {
    let (spawned, settled, restored) = (tally.clone(), tally.clone(), tally.clone());
    app.replicate::<Player>()
        .replicate::<Health>()
        .replicate::<Monster>()
        .replicate::<Armor>()
        .replicate_resource::<Scores>()
        .add_command(act)
        .add_command(joined)
        .add_command(left)
        .add_tick(SECOND * 5, grow)
        .add_observer(move |_: On<Add<Monster>>| _ = spawned.spawns.fetch_add(1, Relaxed))
        .add_observer(move |_: On<StateRestored>| _ = restored.restores.fetch_add(1, Relaxed))
        .add_observer(move |done: On<Settled>| {
            let Outcome::Rejected { reason, .. } = &done.outcome else { return };
            let count = match reason.to_string().as_str() {
                "never mind" => &settled.refusals,
                "the command's handler panicked" => &settled.panics,
                _ => &settled.gone,
            };
            count.fetch_add(1, Relaxed);
        });
}

fn bot(party: &mut Party, player: Guest, random: &mut dyn FnMut() -> u64) {
    if !random().is_multiple_of(4) {
        return;
    }
    let world = party.app(player).world_mut();
    let monsters: Vec<_> = world.query_filtered::<&SharedId, With<Monster>>().iter(world).copied().collect();
    let target = monsters.get(random() as usize % monsters.len().max(1)).copied();
    let act = match (random() % 12, target) {
        (0..4, _) | (_, None) => Act::Summon((random() % 3) as u8),
        (4..9, Some(target)) => Act::Strike(target, (random() % 12) as u32),
        (9, Some(target)) => Act::Refuse(target),
        (10, Some(target)) => Act::Panic(target),
        (_, Some(target)) => Act::Disarm(target),
    };
    // A room that is only just opening doesn't take commands yet.
    let _ = party.room(player).propose(&act);
}

/// Lets players join, crash and return, and cuts connections.
fn disturb(party: &mut Party, random: &mut u64, gone: &mut Vec<Guest>, tally: &Tally) {
    *random = random.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(0x1405_7b7e_f767_814f);
    let players = party.players();
    let chosen = players[(*random >> 40) as usize % players.len()];
    match (*random >> 33) % 8 {
        0 if players.len() + gone.len() < PLAYERS_MAX => {
            party.join();
            tally.late_joins.fetch_add(1, Relaxed);
        }
        1 if players.len() > 2 => {
            party.kill(chosen);
            gone.push(chosen);
            tally.crashes.fetch_add(1, Relaxed);
        }
        2 if players.len() > 2 => gone.extend(party.kill_leader()),
        3 => party.freeze(chosen, SECOND * 8),
        4 => {
            let address = party.address(chosen);
            party.network().partition(&[address]);
        }
        _ => {
            party.network().heal();
            if let Some(guest) = gone.pop() {
                party.restart(guest);
            }
        }
    }
}

fn number(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |number| number.parse().unwrap())
}

/// Plays one game and compares what the players see at its end.
fn play(seed: u64, seconds: u64, tally: &Arc<Tally>) {
    let counted = tally.clone();
    let config = Config { mark_entries: 60, tail_bytes: 1_024, ..Config::default() };
    let conditions = Conditions { delay: SECOND / 50, jitter: SECOND / 50, loss_permille: 10, ..Default::default() };
    let mut party = Party::new(seed, move |app| game(app, &counted)).config(config).over(conditions).frame(FRAME);
    party.gather::<3>();
    let (mut random, mut gone) = (seed, Vec::new());
    for _ in 0..seconds / 5 {
        party.play_for(SECOND * 5, bot);
        disturb(&mut party, &mut random, &mut gone, tally);
    }
    party.network().heal();
    gone.into_iter().for_each(|guest| party.restart(guest));
    party.run_for(SECOND * 10);
    party.agree(|world| {
        let mut monsters = world.query::<(&SharedId, &Monster, &Health, Option<&Armor>)>();
        let monsters =
            monsters.iter(world).map(|(id, monster, health, armor)| (*id, (monster.clone(), *health, armor.copied())));
        (monsters.collect::<BTreeMap<_, _>>(), world.resource::<Scores>().clone())
    });
}

#[test]
fn all_players_see_the_same_game_whatever_happens() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        if info.payload().downcast_ref::<String>().is_none_or(|message| message != ON_PURPOSE) {
            default_hook(info);
        }
    }));
    let seeds = crate::seeds::seeds("GAME_SEEDS", 4);
    let seconds = number("GAME_SECONDS", 60);
    let tally = Arc::new(Tally::default());
    let next = AtomicU64::new(seeds.start);
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let seed = next.fetch_add(1, Relaxed)
                    && seed < seeds.end
                {
                    play(seed, seconds, &tally);
                }
            });
        }
    });
    let games = seeds.end - seeds.start;
    let played = games * seconds;
    let counts = [
        ("spawns", &tally.spawns, played),
        ("refusals", &tally.refusals, played / 40),
        ("panics", &tally.panics, played / 40),
        ("commands for entities that were gone", &tally.gone, played / 60),
        ("restored states", &tally.restores, played / 120),
        // A game has space for only two more players, however long it lasts.
        ("late joins", &tally.late_joins, games / 4),
        ("crashes", &tally.crashes, played / 200),
    ];
    for (name, count, least) in counts {
        let count = count.load(Relaxed);
        println!("{count:>8} {name}");
        assert!(count >= least, "only {count} {name} in {played} s, but at least {least} are needed");
    }
}
