//! Random matches with loss, freezes and killed directors. `SYNC_SEEDS` sets how many.

use super::{bank::*, diary};
use crate::{dice::Dice, log::Log};
use bevy_quorum::{raft::Moment, sync::ShowFrames};
use std::{
    cell::RefCell,
    sync::{Arc, Mutex},
    time::Duration,
};

fn seeds() -> impl Iterator<Item = u64> {
    crate::seeds::seeds("SYNC_SEEDS", 6).inspect(|seed| println!("SYNC_SEEDS={seed}..{}", seed + 1))
}

/// Frames are shorter or longer than fixed steps.
fn frame(seed: u64) -> Duration {
    ms([12, 25, 40][(seed / 3) as usize % 3])
}

fn lossy_party(seed: u64, game: impl Fn(&mut App) + 'static) -> Party {
    let conditions = Conditions { loss_permille: 50, ..Conditions::round_trip(ms(20 + seed % 4 * 40)) };
    Party::new(seed, game).over(conditions).frame(frame(seed)).without_restores()
}

/// Disturbs one player after another, usually the director. `play` lets the game go on for some milliseconds, and `before_fault`
/// learns who is about to be disturbed, and whether by a crash.
fn disturb(
    party: &mut Party,
    mut play: impl FnMut(&mut Party, u64),
    mut before_fault: impl FnMut(&mut Party, Guest, bool),
) {
    let mut dice = Dice::new(party.seed());
    for _ in 0..4 {
        play(party, 300 + dice.roll() % 300);
        let anybody = party.players()[dice.roll() as usize % party.players().len()];
        let victim = party.director().filter(|_| !dice.roll().is_multiple_of(5)).unwrap_or(anybody);
        let length = 300 + dice.roll() % 2_500;
        let fault = dice.roll() % 5;
        before_fault(party, victim, fault > 2);
        match fault {
            0 => party.freeze(victim, ms(length)),
            1 => party.cut_off(victim),
            2 => party.world(victim).commands().hand_over_direction(),
            _ => party.kill(victim),
        }
        play(party, length);
        party.network().heal();
        if !party.players().contains(&victim) {
            party.restart(victim);
        }
        play(party, 1_000);
    }
}

#[test]
fn disturbed_directors_show_everybody_their_own_frames() {
    let mut compared = 0;
    let mut excused = 0;
    for seed in seeds() {
        let history = Arc::<Mutex<diary::History>>::default();
        let mut party = lossy_party(seed, diary::game(history.clone(), seed)).rooms(move |room| match seed % 3 {
            0 => room,
            1 => room.go_on(GoOn::after(ms(2_000)).drop_commands()),
            _ => room.lasting(),
        });
        if seed % 5 < 3 {
            party.gather::<3>();
        } else {
            party.gather::<4>();
        }
        let play = |party: &mut Party, milliseconds| {
            party.play_for(ms(milliseconds), |party, guest, random| {
                if random().is_multiple_of(8) {
                    party.world(guest).write_message(diary::Wish);
                }
            });
        };
        disturb(&mut party, play, |_, _, _| {});
        party.join();
        play(&mut party, 2_000);
        let history = history.lock().unwrap();
        compared += history.compared;
        excused += history.excused;
    }
    println!("{compared} observations compared, {excused} excused");
    // In a single match, long outages may excuse more.
    assert!(compared > 100 && (compared > 4 * excused || seeds().count() == 1));
}

/// An order that a player has written.
struct Written {
    node: u64,
    at: Moment,
    /// Whether its app has crashed before it could have stored the order.
    may_be_lost: bool,
}

/// For how long an app has been directing.
#[derive(Resource, Default)]
struct InOffice(Duration);

/// For how long an app has been caught up with its room.
#[derive(Resource, Default)]
struct Inside(Duration);

fn time_inside(room: Single<&Room>, time: Res<Time<Real>>, mut inside: ResMut<Inside>) {
    if room.is_caught_up() {
        inside.0 += time.delta();
    }
}

#[test]
fn disturbed_directors_conserve_the_sum_and_take_each_message_once() {
    Log::start();
    let dropped: usize = seeds().map(run_bank).sum();
    println!("{dropped} orders were taken for the cause of two crashes in a row");
}

/// Returns the number of orders that were dropped with an error.
fn run_bank(seed: u64) -> usize {
    let game =
        move |app: &mut App| {
            bank(app.insert_resource(
                [ShowFrames::OnArrival, ShowFrames::OnceCommitted][usize::from(seed.is_multiple_of(5))],
            ));
            app.init_resource::<InOffice>().add_systems(Update, |world: &mut World| {
                let is_directing = world.run_system_cached(is_director).unwrap();
                let longer = world.resource::<InOffice>().0 + world.resource::<Time<Real>>().delta();
                world.resource_mut::<InOffice>().0 = if is_directing { longer } else { Duration::ZERO };
            });
            app.init_resource::<Inside>().add_systems(Update, time_inside);
            if seed % 2 == 1 {
                app.predict::<Deposit>();
            }
        };
    let mut party = lossy_party(seed, game);
    if seed % 7 < 4 {
        party.gather::<3>();
    } else {
        party.gather::<4>();
    }
    let written = RefCell::new(Vec::new());
    let mut faults_in_a_row = 0;
    let note_fault = |party: &mut Party, victim, is_crash| {
        // Nobody can tell this from a director that has crashed at the same message as the last one.
        let in_office = party.world(victim).resource::<InOffice>().0;
        faults_in_a_row += usize::from(party.directs(victim) && in_office < ms(1_000));
        let node = party.room(victim).status().node.unwrap().0;
        let now = party.now();
        let inside_for = party.world(victim).resource::<Inside>().0;
        let running_for = party.world(victim).resource::<Time<Real>>().elapsed();
        for order in written.borrow_mut().iter_mut().filter(|order: &&mut Written| is_crash && order.node == node) {
            // The director's own may be held back for one frame after the next.
            order.may_be_lost |= now - order.at <= 2 * frame(seed);
            // Behind the loading screen, messages only wait in memory.
            order.may_be_lost |= inside_for <= frame(seed) && now - order.at <= running_for + frame(seed);
        }
    };
    let problems = Log::problems(|| {
        disturb(&mut party, |party, length| order(party, length, &mut written.borrow_mut()), note_fault);
        party.join();
        let is_complete =
            |party: &mut Party| party.players().into_iter().all(|it| missing(party, it, &written.borrow()).is_empty());
        party.run_until(ms(30_000), is_complete);
        party.run_for(ms(1_000));
    });
    let dropped = problems.iter().filter(|problem| problem.contains("two directors in a row")).count();
    assert!(dropped == 0 || faults_in_a_row > 0, "{problems:?}");
    let written = written.into_inner();
    for guest in party.players() {
        let missing = missing(&mut party, guest, &written);
        assert!(missing.len() <= dropped, "{guest:?} lacks {missing:?}");
        for (node, numbers) in &party.world(guest).resource::<Ledger>().0 {
            assert!(numbers.is_sorted_by(|one, next| one < next), "once and in order: {numbers:?}");
            assert!(numbers.iter().all(|number| written[*number as usize].node == *node));
        }
    }
    dropped
}

/// Lets players send orders and deposits for a while.
fn order(party: &mut Party, milliseconds: u64, written: &mut Vec<Written>) {
    party.play_for(ms(milliseconds), |party, guest, random| {
        let chance = random();
        if chance % 3 == 0 {
            party.world(guest).write_message(Order(written.len() as u32));
            let node = party.room(guest).status().node.unwrap().0;
            written.push(Written { node, at: party.now(), may_be_lost: false });
        } else if chance % 23 == 1 {
            party.propose(guest, Deposit);
        }
    });
}

fn missing(party: &mut Party, guest: Guest, written: &[Written]) -> Vec<u32> {
    let taken = party.orders(guest);
    let needed = written.iter().zip(0..).filter(|(order, _)| !order.may_be_lost);
    needed.map(|(_, number)| number).filter(|number| taken.binary_search(number).is_err()).collect()
}
