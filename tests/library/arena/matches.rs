//! Bots fight on a lossy line while players are killed, restarted and added. All must agree, and each hit counts once.
//!
//! `ARENA_SEEDS=1000` plays more matches, and `ARENA_SEEDS=41..42` a single one.

use super::game::{self, AddBot, Autopilot, Ball, Fighter, Hit, Match, Pickup};
use crate::seeds::seeds;
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, Party},
    prelude::*,
    realtime::{Away, Mine, Owner, Predicted},
    replicate::Diverged,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hasher},
    panic::catch_unwind,
    sync::{Arc, Mutex},
    time::Duration,
};

/// A match with less than this proves nothing.
const HITS_MIN: u64 = 25;
const DOWNS_MIN: u64 = 3;
const TURN: Duration = Duration::from_secs(3);

/// What all apps of a match have seen, including those that were killed.
#[derive(Default)]
struct Seen {
    hits: BTreeMap<LogIndex, (NodeId, Serial)>,
    /// The indexes of the hits that their shooters have seen committed.
    confirmed: Vec<LogIndex>,
}

struct Dice(DefaultHasher, u64);

impl Dice {
    fn roll(&mut self) -> u64 {
        self.0.write_u64(self.1);
        self.0.finish()
    }
}

fn watched(seen: Arc<Mutex<Seen>>) -> impl Fn(&mut App) {
    move |app| {
        let (seen, mut here) = (seen.clone(), BTreeSet::new());
        app.add_plugins(game::plugin).insert_resource(Autopilot(true));
        app.add_observer(|_: On<Diverged>| panic!("the states differ"));
        app.add_observer(move |hit: On<Committed<Hit>>| {
            let mut seen = seen.lock().unwrap();
            assert!(here.insert(hit.index) || hit.replayed, "an app sees the hit at {} twice", hit.index);
            assert_eq!(*seen.hits.entry(hit.index).or_insert((hit.author, hit.serial)), (hit.author, hit.serial));
            seen.confirmed.extend(hit.own.map(|_| hit.index));
        });
    }
}

/// Kills one player at a time, so that the room keeps a majority. Returns the number of killed leaders and others.
fn disturb(party: &mut Party, dice: &mut Dice) -> u32 {
    let mut turns = [0, 0, 1, 1, 2, 3];
    (1..turns.len()).for_each(|last| turns.swap(last, dice.roll() as usize % (last + 1)));
    let mut kills = 0;
    for turn in turns {
        let players = party.players();
        let somebody = players[dice.roll() as usize % players.len()];
        let killed = match turn {
            0 => party.kill_leader(),
            1 => Some(somebody).inspect(|guest| party.kill(*guest)),
            2 => {
                party.join();
                None
            }
            _ => {
                party.freeze(somebody, Duration::from_millis(dice.roll() % 3_000));
                None
            }
        };
        let away = Duration::from_millis(dice.roll() % 2_500);
        party.run_for(away);
        killed.into_iter().for_each(|guest| party.restart(guest));
        party.run_for(TURN - away);
        kills += u32::from(killed.is_some());
    }
    kills
}

/// Returns the number of hits.
fn play(seed: u64) -> u64 {
    let (seen, mut dice) = (Arc::<Mutex<Seen>>::default(), Dice(DefaultHasher::new(), seed));
    let round_trip = Conditions::round_trip(Duration::from_millis(40 + dice.roll() % 120));
    let line = Conditions {
        jitter: Duration::from_millis(15),
        loss_permille: 10 + dice.roll() % 41,
        doubled_permille: 5,
        ..round_trip
    };
    // A group that goes on alone takes commits back, so these rooms don't have the arena's rule for that.
    let mut party = Party::new(seed, watched(seen.clone())).over(line).frame(Duration::from_millis(33));
    let [host, ..] = party.gather::<4>();
    party.room(host).propose(&AddBot).unwrap();
    party.run_for(TURN);
    let kills = disturb(&mut party, &mut dice);
    assert!(party.run_until(10 * TURN, |party| party.players().iter().all(|it| party.room(*it).is_caught_up())));
    party.run_for(TURN);
    // Everything stops, so that all apps must show the same.
    for player in party.players() {
        party.app(player).world_mut().resource_mut::<Time<Virtual>>().pause();
    }
    party.run_for(TURN);
    let (game, ..) = party.agree(shown);
    // An app that has only just caught up is still fading.
    party.run_for(TURN);
    check_owners(&mut party);
    let Seen { hits, confirmed } = &*seen.lock().unwrap();
    assert!(
        game.hits >= HITS_MIN && game.downs >= DOWNS_MIN && kills >= 2,
        "too little has happened: {game:?}, {kills} kills"
    );
    assert_eq!(game.hits, hits.len() as u64, "each committed hit counts once");
    assert_eq!(hits.values().collect::<BTreeSet<_>>().len(), hits.len(), "no hit is committed twice");
    assert_eq!(confirmed.iter().collect::<BTreeSet<_>>().len(), confirmed.len(), "no shooter sees its hit twice");
    game.hits
}

/// Returns all that an app shows, except for the places of things that are streamed.
fn shown(world: &mut World) -> (Match, BTreeMap<SharedId, String>) {
    assert_eq!(world.query::<&Predicted>().iter(world).count(), 0);
    let mut copies =
        world.query::<(&SharedId, (Option<&Fighter>, Option<&Ball>, Option<&Pickup>, Option<&Owner>, Has<Away>))>();
    (world.resource::<Match>().clone(), copies.iter(world).map(|(id, parts)| (*id, format!("{parts:?}"))).collect())
}

/// Checks that each fighter and the ball have one writer, and that everybody shows them where that has them.
fn check_owners(party: &mut Party) {
    let mut places = BTreeMap::<SharedId, Vec<(bool, Vec3)>>::new();
    for player in party.players() {
        let world = party.app(player).world_mut();
        for (id, transform, is_mine) in
            world.query_filtered::<(&SharedId, &Transform, Has<Mine>), With<Owner>>().iter(world)
        {
            places.entry(*id).or_default().push((is_mine, transform.translation));
        }
    }
    assert_eq!(places.len(), 7, "five players, a bot and the ball");
    for (id, shown) in places {
        assert_eq!(shown.iter().filter(|(is_mine, _)| *is_mine).count(), 1, "{id}: {shown:?}");
        assert!(shown.iter().all(|(_, place)| place.distance(shown[0].1) < 0.05), "{id}: {shown:?}");
    }
}

#[test]
fn disturbed_matches_agree_and_count_each_hit_once() {
    let results: Vec<_> = seeds("ARENA_SEEDS", 2).map(|seed| (seed, catch_unwind(|| play(seed)).ok())).collect();
    let failed: Vec<_> = results.iter().filter(|(_, hits)| hits.is_none()).map(|(seed, _)| *seed).collect();
    let hits = || results.iter().filter_map(|(_, hits)| *hits);
    println!("{} matches have had {} hits, and each at least {:?}", results.len(), hits().sum::<u64>(), hits().min());
    assert_eq!(failed, [0; 0], "these seeds have failed");
}
