//! How soon a player's message takes effect, in virtual time, and what may wait for a commit.

use super::range::*;
use bevy_quorum::sync::ShowFrames;
use std::time::Duration;

/// Two intervals of a stream.
const PLAYBACK_DELAY: Duration = Duration::from_millis(67);

fn assert_quick(party: &mut Party, playback_delay: Duration) {
    let director = party.director().unwrap();
    let guest = party.other_than(director);
    let times = [director, guest].map(|player| party.key_time(player));
    println!("{} players, {playback_delay:?} of playback: {times:?}", party.players().len());
    assert!(times[0] <= 2 * FRAME && times[1] <= ROUND_TRIP + 3 * FRAME + playback_delay, "{times:?}");
}

#[test]
fn keys_take_as_long_as_with_a_listen_server_also_after_a_change_of_director() {
    for players in 2..=6 {
        let mut party = seat(7, players, streamed_range, for_a_match);
        assert_quick(&mut party, Duration::ZERO);
        party.kill(Guest(0));
        party.await_director(5_000);
        party.join();
        party.run_for(ms(3_000));
        assert_quick(&mut party, Duration::ZERO);
        let director = party.director().unwrap();
        party.world(director).spawn(Bullet(f32::MAX));
        assert_quick(&mut party, PLAYBACK_DELAY);
    }
}

#[test]
fn a_room_with_a_majority_shows_guests_only_what_is_committed_unless_the_game_asks() {
    let mut party = seat(7, 4, range, |room| room);
    let [ada, bob] = [Guest(0), Guest(1)];
    assert!(party.key_time(ada) <= 2 * FRAME);
    assert!(party.key_time(bob) >= 2 * ROUND_TRIP);
    party.world(bob).insert_resource(ShowFrames::OnArrival);
    assert!(party.key_time(bob) <= ROUND_TRIP + 3 * FRAME);
}

/// Lets a director and one guest lose the other three, right before a frame. Returns that guest.
fn show_in_minority(setting: ShowFrames) -> (Party, Guest) {
    #[derive(Event)]
    struct Earned;
    let game = move |app: &mut App| {
        range(app.insert_resource(setting).keep_local::<Earned>());
        app.add_observer(|_: On<Add<Mark>>, mut commands: Commands| commands.trigger_once_committed(Earned));
        app.add_observer(|_: On<Earned>, mut notes: ResMut<Notes>| notes.hits.push(0.0));
    };
    let mut party = seat(7, 5, game, |room| room);
    let [ada, bob] = [Guest(0), Guest(1)];
    party.world(ada).spawn((Mark(0), Synced));
    party.run_for(ms(400));
    party.network().partition(&[party.address(ada), party.address(bob)]);
    party.world(ada).spawn((Mark(1), Synced));
    party.run_for(ms(300));
    (party, bob)
}

#[test]
fn a_frame_that_no_majority_gets_is_taken_back_and_earns_nothing() {
    let (mut party, bob) = show_in_minority(ShowFrames::OnceCommitted);
    assert_eq!(party.marks(bob), [0]);

    let (mut party, bob) = show_in_minority(ShowFrames::OnArrival);
    assert_eq!(party.marks(bob), [0, 1]);
    party.run_for(ms(3_000));
    party.network().heal();
    party.run_for(ms(3_000));
    for guest in [Guest(0), bob] {
        assert_eq!(party.marks(guest), [0]);
        assert_eq!((party.notes(guest).taken_back, party.notes(guest).hits.len()), (1, 1));
    }
}

#[test]
fn a_slow_fixed_step_delays_no_answer_and_reads_each_message_once_after_a_crash() {
    let game = |app: &mut App| {
        range(
            app.insert_resource(Time::<Fixed>::from_seconds(2.0)).init_resource::<Ledger>().sync_resource::<Ledger>(),
        );
        app.add_systems(FixedUpdate, |mut keys: MessageReader<FromPlayer<Key>>, mut ledger: ResMut<Ledger>| {
            keys.read().for_each(|key| ledger.0.entry(0).or_default().push(key.0));
        });
    };
    let mut party = seat(7, 3, game, for_a_match);
    let [ada, bob] = [Guest(0), Guest(1)];
    party.run_until(ms(2_000), |party| party.world(ada).resource::<Time<Fixed>>().overstep() < ms(100));
    assert!(party.key_time(bob) <= ROUND_TRIP + 3 * FRAME);
    assert_eq!(party.orders(ada), [0; 0], "no fixed step has run yet");
    party.kill(ada);
    party.notes(bob).to_press.push(4);
    party.run_for(ms(7_000));
    assert_eq!(party.marks(bob), [0, 1, 2, 3, 4]);
    assert_eq!(party.world(bob).resource::<Ledger>().0[&0], [0, 1, 2, 3, 4]);
}

#[test]
fn a_message_does_not_overtake_its_senders_command() {
    let game = |app: &mut App| {
        app.replicate_resource::<Vault>().add_command(|_: In<Decided<Deposit>>, mut vault: ResMut<Vault>| {
            vault.0 += 1;
            Ok(())
        });
        range(app.add_observer(|key: On<FromPlayer<Key>>, vault: Res<Vault>| assert_eq!(vault.0, key.value.0)));
    };
    let mut party = seat(7, 4, game, for_a_match);
    for (guest, deposits) in [(Guest(0), 1), (Guest(1), 2)] {
        party.propose(guest, Deposit);
        party.notes(guest).to_press.push(deposits);
        party.run_for(ms(500));
    }
    assert_eq!(party.marks(Guest(2)), [1, 2]);
}

#[test]
fn a_message_with_a_lifetime_outlasts_neither_a_dropout_nor_a_missing_director() {
    let mut party = seat(7, 3, |app| range(app.set_lifetime::<Key>(ms(500))), |room| room);
    let [ada, bob] = [Guest(0), Guest(1)];
    party.notes(bob).to_press.push(0);
    party.run_for(ms(300));
    party.cut_off(bob);
    party.notes(bob).to_press.push(1);
    party.run_for(ms(1_500));
    party.network().heal();
    party.run_for(ms(2_000));
    party.stall(ada, ms(1_500));
    party.notes(bob).to_press.push(2);
    party.run_for(ms(1_300));
    party.notes(bob).to_press.push(3);
    party.run_for(ms(1_000));
    assert_eq!(party.marks(bob), [0, 3]);
}

/// Prints the figures for `docs/benchmarks.md`.
#[test]
#[ignore = "part of `.ci/games`"]
fn a_crash_rarely_undoes_a_frame_that_a_guest_has_seen() {
    // Among four players, a successor needs all votes, so it has every frame that anybody has seen.
    for (players, loss_permille) in [(4, 0), (6, 50)] {
        let mut undone = Vec::new();
        let mut halts = Vec::new();
        for seed in 0..200 {
            let mut party = seat(seed, players, range, for_a_match);
            party.set_conditions(Conditions { loss_permille, ..Conditions::round_trip(ROUND_TRIP) });
            party.world(Guest(0)).spawn(Bullet(f32::MAX));
            party.run_for(ms(700 + seed * 7 % 200));
            party.kill(Guest(0));
            let crashed = party.now();
            party.await_director(10_000);
            halts.push(party.now() - crashed);
            party.run_for(ms(500));
            undone.extend(
                party.players().into_iter().map(|guest| party.notes(guest).taken_back).max().filter(|it| *it > 0),
            );
        }
        halts.sort();
        println!(
            "{players} players, {loss_permille} ‰ lost: undone after {} of 200 crashes: {undone:?} deltas",
            undone.len()
        );
        println!("the rules ran again after {:?} in the median, and {:?} at most", halts[100], halts[199]);
        assert!(loss_permille > 0 || undone.iter().all(|deltas| *deltas <= 1));
    }
}
