//! Apps catching up with their room, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Note(String);

impl Portable for Note {
    const NAME: &'static str = "note";
}

/// The notes, whether each was replayed, and when the app had caught up.
#[derive(Resource, Default)]
struct Seen {
    notes: Vec<(String, bool)>,
    caught_up: Vec<usize>,
}

fn note(_: In<Decided<Note>>) -> Result<(), Reject> {
    Ok(())
}

fn game(app: &mut App) {
    app.init_resource::<Seen>()
        .add_command(note)
        .add_observer(|note: On<Committed<Note>>, mut seen: ResMut<Seen>| {
            seen.notes.push((note.value.0.clone(), note.replayed));
        })
        .add_observer(|_: On<CaughtUp>, mut seen: ResMut<Seen>| {
            let notes = seen.notes.len();
            seen.caught_up.push(notes);
        });
}

fn write(party: &mut Party, who: Guest, text: &str) {
    party.room(who).propose(&Note(text.to_owned())).unwrap();
    party.run_for(Duration::from_millis(200));
}

fn notes(party: &mut Party, who: Guest) -> Vec<(String, bool)> {
    party.app(who).world().resource::<Seen>().notes.clone()
}

fn lines<const N: usize>(lines: [(&str, bool); N]) -> Vec<(String, bool)> {
    lines.map(|(text, replayed)| (text.to_owned(), replayed)).to_vec()
}

#[test]
fn a_newcomer_replays_what_was_committed_before_it_joined() {
    let mut party = Party::new(1, game);
    let host = party.open();
    party.run_for(Duration::from_secs(1));
    write(&mut party, host, "before");
    let guest = party.join();
    party.run_for(Duration::from_secs(3));
    write(&mut party, host, "since");
    assert_eq!(notes(&mut party, guest), lines([("before", true), ("since", false)]));
    assert_eq!(notes(&mut party, host), lines([("before", false), ("since", false)]));
}

#[test]
fn a_restarted_peer_replays_what_it_knew_and_what_it_missed() {
    let mut party = Party::new(2, game);
    let guests = [party.open(), party.join(), party.join()];
    let three = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == 3);
    assert!(party.run_until(Duration::from_secs(10), three));
    write(&mut party, guests[0], "known");
    party.kill(guests[2]);
    write(&mut party, guests[0], "missed");
    party.restart(guests[2]);
    party.run_for(Duration::from_secs(3));
    write(&mut party, guests[0], "live");
    assert_eq!(notes(&mut party, guests[2]), lines([("known", true), ("missed", true), ("live", false)]));
}

#[test]
fn a_restarted_leader_replays_its_log() {
    let mut party = Party::new(3, game);
    let host = party.open();
    party.run_for(Duration::from_secs(1));
    party.room(host).propose(&Note("just now".to_owned())).unwrap();
    party.run_for(Duration::from_millis(50));
    party.kill(host);
    party.restart(host);
    party.run_for(Duration::from_secs(1));
    write(&mut party, host, "live");
    assert_eq!(notes(&mut party, host), lines([("just now", true), ("live", false)]));
}

#[test]
fn a_command_that_was_committed_during_a_stall_is_not_replayed() {
    let mut party = Party::new(4, game);
    let (host, guest) = (party.open(), party.join());
    party.run_for(Duration::from_secs(3));
    party.freeze(guest, Duration::from_secs(2));
    write(&mut party, host, "late");
    party.run_for(Duration::from_secs(2));
    assert_eq!(notes(&mut party, guest), lines([("late", false)]));
}

#[test]
fn a_newcomer_learns_once_when_it_has_caught_up() {
    let mut party = Party::new(5, game);
    let host = party.open();
    party.run_for(Duration::from_secs(1));
    for _ in 0..20 {
        write(&mut party, host, "before");
    }
    let guest = party.join();
    assert!(!party.room(guest).is_caught_up());
    party.run_for(Duration::from_secs(3));
    write(&mut party, host, "after");
    assert!(party.room(guest).is_caught_up());
    assert_eq!(party.app(guest).world().resource::<Seen>().caught_up, [20]);
    assert_eq!(party.app(host).world().resource::<Seen>().caught_up, [0], "a new room has no history");
}
