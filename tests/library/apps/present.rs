//! An app that joins or was away sees the present, and the room doesn't wait for its frames.

use crate::coins::*;
use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_quorum::{
    playtest::{FRAME, Party},
    prelude::*,
    raft::Config,
};
use serde::{Deserialize, Serialize};

/// A game in which a new bullet replaces the last one in each tick.
fn bullets(app: &mut App) {
    coins(app);
    app.add_tick(ms(100), |_: In<Decided<Tick>>, bullets: Shared<&Coin>, mut room: RoomCommands| {
        bullets.iter().for_each(|(id, _)| room.despawn(id));
        room.spawn(Coin(0));
        Ok(())
    });
    app.add_observer(|_: On<Add<Coin>>, mut notes: ResMut<Notes>| notes.0.push("pew".into()));
}

#[test]
fn a_late_joiner_sees_only_the_bullet_that_is_alive() {
    let [early, late] = [10, 600].map(|played| {
        let mut party = Party::new(7, bullets).over(internet(0)).without_restores().frame(ms(200));
        party.gather::<2>();
        party.run_for(secs(played));
        let mut party = party.frame(FRAME);
        let (start, before, late) = (party.now(), party.network().bytes_sent(), party.join());
        assert!(party.run_until(secs(30), |party| party.room(late).is_caught_up()));
        let (time, bytes) = (party.now() - start, party.network().bytes_sent() - before);
        let spawned = notes(&mut party, late).len();
        println!("after {played} s: {time:.2?} of virtual time, {bytes} bytes, {spawned} bullets");
        assert!(spawned <= 5 && bytes < 40_000);
        assert_eq!(party.agree(worths), [0]);
        time
    });
    assert!(late <= 2 * early);
}

#[test]
fn a_player_finds_its_own_entity_on_entering() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Player(NodeId);
    fn greet(room: Single<&Room>, players: Query<&Player>, mut notes: ResMut<Notes>) {
        notes.0.push(players.iter().any(|player| Some(player.0) == room.status().node).to_string());
        room.propose(&Go).unwrap();
    }
    let game = |app: &mut App| {
        coins(app);
        app.add_plugins(StatesPlugin).init_state::<RoomPhase>().add_systems(OnEnter(RoomPhase::Inside), greet);
        app.replicate::<Player>().add_command(|joined: In<Decided<Joined>>, mut room: RoomCommands| {
            room.spawn(Player(joined.node));
            Ok(())
        });
        app.add_command(|go: In<Decided<Go>>, players: Shared<&Player>| {
            players.iter().find(|(_, player)| player.0 == go.author).map(drop).or_reject("no player")
        });
    };
    let mut party = Party::new(7, game).over(internet(0));
    let guests = party.gather::<3>();
    party.kill(guests[2]);
    party.restart(guests[2]);
    party.run_for(secs(4));
    for guest in guests {
        assert_eq!(notes(&mut party, guest), ["true"]);
        assert!(matches!(outcomes(&mut party, guest)[..], [Outcome::Committed(_)]));
    }
}

#[test]
fn a_pair_agrees_on_snapshots_while_one_app_draws_no_frames() {
    for hidden in 0..2 {
        let mut party = Party::new(7, bullets).config(Config { mark_entries: 32, ..default() }).frame(ms(50));
        let pair = party.gather::<2>();
        party.freeze(pair[hidden], secs(120));
        party.run_for(secs(119));
        let status = party.room(pair[1 - hidden]).status().clone();
        assert!(status.snapshot.0 > 1_000 && status.trouble.is_none(), "{status:?}");

        let before = notes(&mut party, pair[hidden]).len();
        party.run_for(ms(1_100));
        assert!(notes(&mut party, pair[hidden]).len() - before <= 4, "the app sees the net result");
        assert_eq!(party.agree(worths), [0]);
    }
}

#[test]
fn an_app_that_stalls_briefly_misses_no_event() {
    let mut party = Party::new(7, |app| {
        coins(app);
        app.add_observer(|mint: On<Committed<Mint>>, total: Res<Total>, mut notes: ResMut<Notes>| {
            notes.0.push(format!("{} {}", total.0, mint.replayed));
        });
    });
    let [ada, bob] = party.gather();
    party.freeze(bob, secs(2));
    for _ in 0..3 {
        mint(&party, ada, 1);
        party.run_for(secs(1));
    }
    assert_eq!(notes(&mut party, bob), ["1 false", "2 false", "3 false"]);
}
