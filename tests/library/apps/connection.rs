//! A game always knows how it stands with its room.

use crate::{coins::*, log::Log};
use bevy_app::{App, Update};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::{Lane, Link, LinkEvent},
    playtest::Party,
    prelude::*,
    replicate::Connection,
    wire::{Frame, FrameBody, Hello, PROTOCOL_VERSION, SessionTag},
};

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

/// The versions next to this build's, each with the sentence that this build's player sees.
const OTHER_VERSIONS: [(u16, &str); 2] = [
    (PROTOCOL_VERSION + 1, "somebody has a newer version of this program; update yours to join them"),
    (PROTOCOL_VERSION - 1, "somebody has an older version of this program; ask them to update"),
];

/// Lets a node with this protocol version call everybody once a second.
fn call_with_version(party: &mut Party, node: NodeId, version: u16, seconds: u64) {
    for _ in 0..seconds {
        let mut caller = party.network().endpoint();
        party.run_for(ms(500));
        while let Some(event) = caller.poll() {
            if let LinkEvent::Opened { link, plane, .. } = event {
                let hello = Hello { cluster: [0; 16], node, key: [0; 32], nonce: [0; 16], plane };
                let mut frame =
                    Frame { tag: SessionTag::NONE, body: FrameBody::Hello(hello) }.encode().unwrap().to_vec();
                frame[..2].copy_from_slice(&version.to_le_bytes());
                caller.send(link, Lane::reliable(plane), frame.into());
            }
        }
        party.run_for(ms(500));
    }
}

#[test]
fn a_newcomer_who_finds_only_another_version_learns_who_has_to_update() {
    for (version, advice) in OTHER_VERSIONS {
        let mut party = Party::new(7, game).rooms(|room| room.timeout(secs(14)));
        let [ada] = party.gather();
        let invitation = party.room(ada).invitation().unwrap().clone();
        party.leave(ada);
        let late = party.join_with(&invitation);
        let log = Log::problems(|| call_with_version(&mut party, NodeId(1), version, 12));
        assert_eq!(connection(&mut party, late), Connection::OtherVersion(version));
        assert_eq!(connection(&mut party, late).to_string(), advice);
        assert_eq!(log, [format!("WARN {advice} (protocol version {PROTOCOL_VERSION} here, {version} there)")]);

        party.run_for(secs(3));
        let error = failure(&mut party, late).unwrap();
        assert_eq!(error.to_string(), format!("nobody let you into the room within 14s; {advice}"));
    }
}

#[test]
fn a_member_whose_partner_has_another_version_learns_that_and_keeps_its_commands() {
    for (version, _) in OTHER_VERSIONS {
        let mut party = Party::new(7, game);
        let [ada, bob] = party.gather();
        let partner = node(&party, ada);
        party.kill(ada);
        mint(&party, bob, 1);
        call_with_version(&mut party, partner, version, 10);
        assert_eq!(connection(&mut party, bob), Connection::OtherVersion(version));
        party.restart(ada);
        assert_eq!(party.agree(worths), [1]);
        assert_eq!(connection(&mut party, bob), Connection::Connected);
        assert_eq!(party.room(bob).status().other_version, None, "the partner has updated");
    }
}

#[test]
fn another_players_arrival_does_not_hide_that_somebody_has_to_update() {
    let mut party = Party::new(7, game);
    let [ada, bob] = party.gather();
    party.kill(bob);
    call_with_version(&mut party, NodeId(1), PROTOCOL_VERSION - 1, 1);
    party.restart(bob);
    mint(&party, bob, 1);
    assert_eq!(party.agree(worths), [1]);
    assert_eq!(party.room(ada).status().other_version, Some(PROTOCOL_VERSION - 1));
}
