//! Parties with kills, cuts, joins and leaves end equal everywhere, and the same seed gives the same run.
//!
//! `PARTY_SEEDS=1000` runs more of them, and `PARTY_SEEDS=41..42` a single one.

use crate::coins::*;
use crate::dice::Dice;
use crate::seeds::seeds;
use bevy::{prelude::*, time::common_conditions::on_timer};
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
    replicate::{Diverged, Rejoined},
};
use std::panic::catch_unwind;

const GUESTS_MAX: usize = 6;

/// Coins lose their worth at random, so that ticks and dice are part of the state.
fn decay(tick: In<Decided<Tick>>, mut coins: Shared<&mut Coin>, mut room: RoomCommands) -> Result<(), Reject> {
    let mut random = tick.random();
    for (id, mut coin) in &mut coins {
        coin.0 = coin.0.saturating_sub(random.below(30) as u32);
        if coin.0 == 0 {
            room.despawn(id);
        }
    }
    Ok(())
}

fn game(app: &mut App) {
    coins(app);
    app.add_tick(ms(250), decay);
    app.add_observer(|it: On<Committed<Joined>>, mut notes: ResMut<Notes>| notes.0.push(format!("+{}", it.value.node)));
    app.add_observer(|it: On<Committed<Left>>, mut notes: ResMut<Notes>| notes.0.push(format!("-{}", it.value.node)));
    app.add_observer(|it: On<Rejoined>, mut notes: ResMut<Notes>| notes.0.push(format!("again {}", it.repeated)));
    app.add_observer(|_: On<Diverged>, mut notes: ResMut<Notes>| notes.0.push("diverged".into()));
}

/// One run, and everything that its apps have seen.
struct Run {
    party: Party,
    dice: Dice,
    guests: Vec<Guest>,
    trace: Vec<String>,
}

impl Run {
    fn play(seed: u64) -> Vec<String> {
        let config = Config { mark_entries: 48, tail_bytes: 512, ..default() };
        // Every other room lets a survivor go on.
        let rules = move |room: Room| {
            if seed.is_multiple_of(2) { room.go_on(bevy_quorum::game::GoOn::after(secs(3))) } else { room }
        };
        let mut party = Party::new(seed, game).over(internet(20)).config(config).rooms(rules).frame(ms(50));
        let guests = party.gather::<2>().into();
        let mut run = Self { party, dice: Dice::new(seed), guests, trace: Vec::new() };
        for _ in 0..8 {
            run.disturb();
            run.party.play_for(ms(300 + run.dice.roll() % 4_000), |party, player, random| match random() % 12 {
                0 => mint(party, player, (random() % 100) as u32),
                1 => _ = party.room(player).propose_within(ms(400), &Mint(50)),
                _ => {}
            });
            run.record();
        }
        run.finish();
        std::mem::take(&mut run.trace)
    }

    fn disturb(&mut self) {
        let players = self.party.players();
        let player = players[self.dice.roll() as usize % players.len()];
        let absent = self.guests.iter().copied().find(|guest| !players.contains(guest));
        let invitation = players.iter().find_map(|player| self.party.room(*player).invitation().cloned());
        let action = self.dice.roll() % 8;
        self.trace.push(format!("action {action} for {player:?}"));
        match (action, absent, invitation) {
            (0, ..) if players.len() > 1 => self.party.kill(player),
            (1, ..) if players.len() > 1 => self.party.leave(player),
            (2, ..) => cut_off(&self.party, player),
            (3, ..) => self.party.freeze(player, secs(3)),
            (4 | 5, _, Some(it)) if self.guests.len() < GUESTS_MAX => self.guests.push(self.party.join_with(&it)),
            (6, Some(absent), _) => self.party.restart(absent),
            _ => self.party.network().heal(),
        }
    }

    fn record(&mut self) {
        for player in self.party.players() {
            let party = &mut self.party;
            let (status, coins) = (party.room(player).status().clone(), worths(party.app(player).world_mut()));
            let seen = (connection(party, player), notes(party, player), outcomes(party, player));
            assert!(!seen.1.contains(&"diverged".into()), "seed {}: {player:?} has diverged", party.seed());
            let (now, bytes) = (party.now(), party.network().bytes_sent());
            self.trace.push(format!("{now:?} {bytes} {player:?} {status:?} {coins:?} {seen:?}"));
        }
    }

    /// Brings everybody back, and checks that each of them can play.
    fn finish(&mut self) {
        let (party, players) = (&mut self.party, self.guests.clone());
        party.network().heal();
        let running = party.players();
        players.iter().filter(|guest| !running.contains(guest)).for_each(|guest| party.restart(*guest));
        party.run_for(secs(8));
        let total = |world: &mut World| (world.resource::<Total>().0, worths(world));
        let (before, _) = party.agree(total);
        players.iter().for_each(|player| mint(party, *player, 1));
        assert_eq!(party.agree(total).0, before + players.len() as u32, "seed {}", party.seed());
        self.record();
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.trace.iter().for_each(|line| println!("{line}"));
            for player in self.party.players() {
                let state: RoomState = of_room(&mut self.party, player);
                println!("{player:?} ends {state:?} {:?}", self.party.room(player).status());
            }
        }
    }
}

#[test]
fn disturbed_parties_end_equal_and_repeat_themselves() {
    let play_twice = |seed| {
        let (trace, again) = (Run::play(seed), Run::play(seed));
        assert_eq!(trace.iter().zip(&again).find(|(one, other)| one != other), None, "seed {seed}");
        assert_eq!(trace.len(), again.len(), "seed {seed}");
        trace
    };
    let traces: Vec<_> = seeds("PARTY_SEEDS", 4).map(|seed| (seed, catch_unwind(|| play_twice(seed)).ok())).collect();
    let failed: Vec<_> = traces.iter().filter(|(_, trace)| trace.is_none()).map(|(seed, _)| *seed).collect();
    assert_eq!(failed, [0; 0], "these seeds have failed");
    assert!(traces.windows(2).all(|pair| pair[0].1 != pair[1].1), "each seed gives another run");
}

#[test]
fn bevys_time_follows_the_virtual_time() {
    let mut party = Party::new(7, |app| {
        let ring = |mut notes: ResMut<Notes>| notes.0.push("ring".into());
        app.init_resource::<Notes>().add_systems(Update, ring.run_if(on_timer(secs(1))));
    });
    let ada = party.open();
    party.run_for(ms(10_500));
    assert_eq!(notes(&mut party, ada).len(), 10);
    assert!(party.app(ada).world().resource::<Time>().elapsed().abs_diff(ms(10_500)) < ms(20));
}
