//! The survivor of a pair goes on alone, and its partner returns.

use crate::coins::*;
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::RoomError,
    replicate::{Connection, Diverged, Rejoined},
};

fn game(app: &mut App) {
    coins(app);
    app.add_observer(|_: On<Diverged>, mut notes: ResMut<Notes>| notes.0.push("diverged".into()));
    app.add_observer(|it: On<Rejoined>, mut notes: ResMut<Notes>| {
        notes.0.push(format!("repeated {}, expired {}, gap {}", it.repeated, it.expired, it.has_gap));
    });
}

/// Returns a duel with one coin, its leader, and the other player.
#[expect(deprecated, reason = "released programs rely on it")]
fn duel(seed: u64) -> (Party, Guest, Guest) {
    let mut party =
        Party::new(seed, game).over(internet(0)).rooms(|room| room.max_players(2).go_on_alone_after(secs(3)));
    let [host, guest] = party.gather();
    mint(&party, host, 1);
    assert_eq!(party.agree(worths), [1]);
    (party, host, guest)
}

fn copies(party: &mut Party, guest: Guest) -> Vec<Entity> {
    let world = party.app(guest).world_mut();
    world.query_filtered::<Entity, With<Coin>>().iter(world).collect()
}

#[test]
fn the_survivor_keeps_its_entities_its_identity_and_the_invitation() {
    let (mut party, host, guest) = duel(1);
    let before = (node(&party, guest), copies(&mut party, guest), party.room(guest).invitation().cloned());
    party.kill(host);
    mint(&party, guest, 2);
    party.run_for(ms(2_500));
    assert_eq!(outcomes(&mut party, guest), []);
    party.run_for(secs(2));
    assert_eq!(party.agree(worths), [1, 2]);
    assert_eq!(connection(&mut party, guest), Connection::Connected);
    let after = (node(&party, guest), copies(&mut party, guest)[..1].to_vec(), party.room(guest).invitation().cloned());
    assert_eq!(before, after);
}

#[test]
fn a_host_that_restarts_joins_the_survivor_as_the_same_player() {
    let (mut party, host, guest) = duel(2);
    let id = node(&party, host);
    party.kill(host);
    mint(&party, guest, 2);
    party.run_for(secs(10));
    party.restart(host);
    party.run_for(secs(5));
    mint(&party, host, 3);
    assert_eq!(party.agree(worths), [1, 2, 3]);
    assert_eq!((node(&party, host), notes(&mut party, host)), (id, vec!["repeated 0, expired 0, gap false".into()]));
    assert_eq!(notes(&mut party, guest), [""; 0]);
}

#[test]
fn what_the_host_committed_alone_is_decided_again() {
    let (mut party, host, guest) = duel(3);
    cut_off(&party, host);
    for (player, worth) in [(host, 10), (guest, 2), (host, 11)] {
        mint(&party, player, worth);
    }
    party.room(host).propose_within(secs(1), &Mint(99)).unwrap();
    party.run_for(secs(10));
    assert_eq!(worths(party.app(host).world_mut()), [1, 10, 11, 99]);
    assert_eq!(worths(party.app(guest).world_mut()), [1, 2]);

    party.network().heal();
    party.run_for(secs(5));
    assert_eq!(party.agree(worths), [1, 2, 10, 11]);
    assert_eq!(party.agree(|world| world.resource::<Total>().0), 24);
    assert_eq!(notes(&mut party, host), ["repeated 2, expired 1, gap false"]);
    assert_eq!(outcomes(&mut party, host).len(), 1 + 3 + 2, "the repeated commands are settled again");
}

#[test]
fn a_crash_at_any_moment_of_returning_loses_and_repeats_nothing() {
    for delay in (0..1_500).step_by(75) {
        let (mut party, host, guest) = duel(delay);
        cut_off(&party, host);
        mint(&party, host, 10);
        mint(&party, guest, 2);
        party.run_for(secs(6));
        party.network().heal();
        party.run_for(ms(delay));
        party.kill(host);
        party.restart(host);
        party.run_for(secs(12));
        assert_eq!(party.agree(worths), [1, 2, 10], "killed after {delay} ms");
    }
}

#[test]
fn the_players_can_take_turns_in_crashing() {
    let (mut party, mut leader, mut other) = duel(4);
    for worth in 2..=5 {
        party.kill(leader);
        mint(&party, other, worth);
        party.run_for(secs(6));
        party.restart(leader);
        party.run_for(secs(6));
        assert_eq!(party.agree(worths), Vec::from_iter(1..=worth));
        std::mem::swap(&mut leader, &mut other);
    }
}

#[test]
fn a_short_outage_changes_nothing() {
    let (mut party, host, guest) = duel(5);
    cut_off(&party, host);
    mint(&party, host, 2);
    party.run_for(secs(2));
    party.network().heal();
    party.run_for(secs(10));
    assert_eq!(party.agree(worths), [1, 2]);
    assert_eq!([host, guest].map(|player| notes(&mut party, player).len()), [0, 0]);
}

#[test]
#[expect(deprecated, reason = "released programs rely on it")]
fn one_of_three_never_goes_on_alone() {
    let mut party = Party::new(6, game).rooms(|room| room.go_on_alone_after(secs(3)));
    let [_, _, cleo] = party.gather();
    party.run_for(secs(3));
    cut_off(&party, cleo);
    mint(&party, cleo, 1);
    party.run_for(secs(30));
    assert_eq!(outcomes(&mut party, cleo), []);
}

#[test]
#[expect(deprecated, reason = "released programs rely on it")]
fn a_founder_that_has_only_the_start_of_the_survivors_log_does_not_elect_itself() {
    let mut party = Party::new(8, game).over(internet(0)).rooms(|room| room.go_on_alone_after(secs(3)));
    let [host] = party.gather();
    (0..1_500).for_each(|_| mint(&party, host, 1));
    let guest = party.join();
    party.run_for(secs(5));
    party.kill(host);
    party.run_for(secs(6));
    party.network().limit_uplink(party.address(guest), 20_000);
    party.restart(host);
    let has_start = |party: &mut Party| party.node(host, |node| (1..1_000).contains(&node.last().0));
    assert!(party.run_until(secs(10), has_start));
    cut_off(&party, host);
    party.run_for(secs(2));
    assert!(has_start(&mut party) && party.room(host).status().leader.is_none());
    party.network().heal();
    mint(&party, guest, 2);
    party.run_for(secs(10));
    assert_eq!(party.agree(|world| world.resource::<Total>().0), 1_502);
}

#[test]
fn a_former_leader_whose_seat_is_taken_is_told() {
    let (mut party, host, guest) = duel(9);
    cut_off(&party, host);
    party.run_for(secs(8));
    let invitation = party.room(guest).invitation().unwrap().clone();
    let next = party.join_with(&invitation);
    cut_off(&party, host);
    party.run_for(secs(5));
    assert!(party.room(next).is_caught_up());
    party.network().heal();
    party.run_for(secs(8));
    assert!(matches!(failure(&mut party, host), Some(RoomError::Full { .. })));
}
