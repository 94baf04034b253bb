//! A game always knows how it stands with its room.

use crate::{coins::*, log::Log};
use bevy_app::{App, Update};
use bevy_ecs::prelude::*;
use bevy_quorum::{playtest::Party, prelude::*, replicate::Connection};

fn game(app: &mut App) {
    coins(app);
    app.add_systems(Update, |connection: Single<&Connection, Changed<Connection>>, mut notes: ResMut<Notes>| {
        notes.0.push(format!("{:?}", *connection));
    });
}

#[test]
fn a_player_who_is_cut_off_is_told_and_comes_back() {
    let mut party = Party::new(7, game);
    let [ada, _, cleo] = party.gather();
    cut_off(&party, cleo);
    party.run_for(secs(3));
    assert_eq!(connection(&mut party, cleo), Connection::Reconnecting);
    party.run_for(secs(65));
    party.network().heal();
    party.run_for(secs(5));
    assert_eq!(notes(&mut party, cleo), ["Connecting", "Connected", "Reconnecting", "NobodyThere", "Connected"]);
    assert_eq!(notes(&mut party, ada).last().unwrap(), "Connected");
}

#[test]
fn an_election_is_too_short_to_show() {
    let mut party = Party::new(7, game);
    let [ada, bob, _] = party.gather();
    party.run_for(secs(2));
    assert_eq!(party.kill_leader(), Some(ada));
    party.run_for(secs(10));
    assert_eq!(notes(&mut party, bob), ["Connecting", "Connected"]);
}

#[test]
fn a_player_learns_whom_the_room_waits_for() {
    let mut party = Party::new(7, game);
    let [ada, bob] = party.gather();
    let missing = node(&party, ada);
    party.kill(ada);
    mint(&party, bob, 1);
    party.run_for(secs(10));
    assert_eq!(connection(&mut party, bob), Connection::WaitingFor(vec![missing]));
    party.restart(ada);
    assert_eq!(party.agree(worths), [1]);
    assert_eq!(connection(&mut party, bob), Connection::Connected);
}

#[test]
fn joining_a_game_that_has_ended_says_that_nobody_is_there() {
    let mut party = Party::new(7, game);
    let [ada] = party.gather();
    let invitation = party.room(ada).invitation().unwrap().clone();
    party.leave(ada);
    let late = party.join_with(&invitation);
    let log = Log::problems(|| party.run_for(secs(120)));
    assert_eq!(notes(&mut party, late), ["Connecting", "NobodyThere"]);
    assert_eq!(log, ["WARN nobody is in the room; the game may have ended"]);
}

#[test]
fn a_timeout_ends_joining_but_not_playing() {
    let mut party = Party::new(7, game).rooms(|room| room.timeout(secs(4)));
    let [ada, bob] = party.gather();
    let invitation = party.room(ada).invitation().unwrap().clone();
    party.kill(ada);
    party.run_for(secs(30));
    assert!(failure(&mut party, bob).is_none());

    party.kill(bob);
    let late = party.join_with(&invitation);
    party.run_for(ms(3_900));
    assert!(failure(&mut party, late).is_none());
    party.run_for(ms(500));
    assert!(matches!(failure(&mut party, late), Some(RoomError::TimedOut { .. })));
    assert_eq!(connection(&mut party, late), Connection::Ended);
}
