//! Bots play the game in virtual time, with loss, kills, stalls and newcomers.
#![allow(clippy::unwrap_used)]

mod choosing;
#[cfg(unix)]
mod released;

use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, FRAME, Guest, Party},
    prelude::*,
    raft::Moment,
    realtime::*,
};
use bevy_quorum_coop::*;
use bevy_quorum_test_support::seeds;
use std::{collections::BTreeMap, panic::catch_unwind, time::Duration};

/// A hand-over needs a commit, which may have to wait for an election.
const HAND_OVER_MAX: Duration = Duration::from_secs(2);

type Bodies = BTreeMap<SharedId, (Kind, Transform, bool)>;

fn bodies(party: &mut Party, guest: Guest) -> Bodies {
    let world = party.app(guest).world_mut();
    let mut bodies = world.query::<(&SharedId, &Kind, &Transform, Has<Mine>)>();
    bodies.iter(world).map(|(id, kind, at, is_mine)| (*id, (*kind, *at, is_mine))).collect()
}

struct Match {
    party: Party,
    stalled: Option<(Guest, Moment)>,
    /// Since when the same two players have simulated a body.
    shared: BTreeMap<(SharedId, usize, usize), Moment>,
    longest: Duration,
    hand_overs: usize,
}

impl Match {
    fn play(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds * 30 / 1_000 {
            self.party.run_for(FRAME * 2);
            let (now, mut owners, former) = (self.party.now(), BTreeMap::new(), std::mem::take(&mut self.shared));
            for guest in self
                .party
                .players()
                .into_iter()
                .filter(|it| self.stalled.is_none_or(|(guest, end)| guest != *it || now > end))
            {
                for (id, (kind, at, is_mine)) in bodies(&mut self.party, guest) {
                    assert!(
                        at.translation.xy().abs().cmplt(HALF_SIZE + kind.size() / 2.0).all(),
                        "{now:?}: {guest:?} has {kind:?} at {}, its own: {is_mine}",
                        at.translation
                    );
                    let Some(other) = is_mine.then(|| owners.insert(id, guest.0)).flatten() else { continue };
                    let since = former.get(&(id, other, guest.0)).copied().unwrap_or(now);
                    self.shared.insert((id, other, guest.0), since);
                    (self.longest, self.hand_overs) =
                        (self.longest.max(now - since), self.hand_overs + usize::from(since == now));
                    assert!(self.longest < HAND_OVER_MAX, "{now:?}: {other} and {guest:?} simulate {kind:?}");
                }
            }
        }
    }

    /// Returns the number of bodies that rest for somebody.
    fn compare(&mut self) -> usize {
        let look = |_| {
            self.play(100);
            self.party.players().into_iter().map(|guest| bodies(&mut self.party, guest)).collect()
        };
        let film: Vec<Vec<Bodies>> = (0..20).map(look).collect();
        let is_at = |view: &Bodies, id, at: &Transform, error| {
            view.get(id).is_some_and(|it| it.1.to_matrix().abs_diff_eq(at.to_matrix(), error))
        };
        let all = film[0].iter().enumerate().flat_map(|(player, view)| view.iter().map(move |body| (player, body)));
        let resting = all.filter(|(player, (id, body))| {
            body.0 != Kind::Door && film.iter().all(|frame| is_at(&frame[*player], id, &body.1, 0.002))
        });
        let mut count = 0;
        for (_, (id, (_, at, _))) in resting {
            assert!(
                film[10].iter().all(|view| is_at(view, id, at, 0.01)),
                "{:?}",
                film[10].iter().map(|view| view.get(id)).collect::<Vec<_>>()
            );
            count += 1;
        }
        count
    }
}

/// Returns the number of hand-overs.
fn play(seed: u64) -> usize {
    let game = |app: &mut App| {
        _ = app.add_plugins((TaskPoolPlugin::default(), TransformPlugin, plugin)).insert_resource(Autopilot)
    };
    let mut dice = fastrand::Rng::with_seed(seed);
    let round_trip = Conditions::round_trip(Duration::from_millis(20 + dice.u64(..130)));
    let line = Conditions { loss_permille: 10 + dice.u64(..41), jitter: Duration::from_millis(15), ..round_trip };
    let mut party = Party::new(seed, game).without_restores().rooms(with_rules).over(line).frame(FRAME * 2);
    party.gather::<3>();
    let mut game = Match { party, stalled: None, shared: BTreeMap::new(), longest: Duration::ZERO, hand_overs: 0 };
    for turn in seed..seed + 3 {
        game.play(3_000 + dice.u64(..2_000));
        let players = game.party.players();
        let (victim, stall) = (players[dice.usize(..players.len())], Duration::from_millis(300 + dice.u64(..3_000)));
        match turn % 3 {
            0 => game.party.kill(victim),
            1 => _ = game.party.join(),
            _ => {
                game.party.freeze(victim, stall);
                game.stalled = Some((victim, game.party.now() + stall));
            }
        }
    }
    game.play(3_000);
    for guest in game.party.players() {
        game.party.app(guest).insert_resource(Intent::default()).world_mut().remove_resource::<Autopilot>();
    }
    game.play(4_000);
    let (resting, level) = (game.compare(), game.party.agree(|world| world.resource::<SharedLevel>().number()));
    println!(
        "seed {seed}: level {level}, {resting} resting, {} hand-overs of at most {:?}",
        game.hand_overs, game.longest
    );
    assert!(resting > 0);
    game.hand_overs
}

/// In this match, a hero jumps off a friend's crate as that topples.
#[test]
fn a_tumbling_crate_swings_no_hero_into_the_floor() {
    play(7);
}

#[test]
fn bodies_stay_in_the_level_with_one_owner_and_rest_in_the_same_places() {
    let mut hand_overs = Vec::new();
    let mut failed = Vec::new();
    for seed in seeds::seeds("COOP_SEEDS", 3) {
        match catch_unwind(|| play(seed)) {
            Ok(count) => hand_overs.push(count),
            Err(_) => failed.push(seed),
        }
    }
    assert_eq!(failed, [0; 0], "these seeds have failed");
    let quiet = hand_overs.iter().filter(|count| **count == 0).count();
    assert!(quiet <= hand_overs.len().div_ceil(100), "too many matches test no hand-over: {hand_overs:?}");
}
