//! Players with different versions of a game, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
};
use serde::{Deserialize, Serialize};
use std::{cell::Cell, rc::Rc, time::Duration};

const SECOND: Duration = Duration::from_secs(1);
const UNKNOWN: &str = "somebody plays a version of the game that doesn't know this yet";

#[derive(Component, Serialize, Deserialize, Clone, Debug, PartialEq, Portable)]
struct Coin(u32);

#[derive(Component, Serialize, Deserialize, Clone, Debug, PartialEq, Portable)]
struct Lamp(bool);

#[derive(Serialize, Deserialize, Portable)]
struct DropCoin;

/// Only newer builds know this command.
#[derive(Serialize, Deserialize, Portable)]
struct Light;

mod newest {
    use super::*;

    /// This version counts in another currency.
    #[derive(Component, Serialize, Deserialize, Clone, Debug, PartialEq, Portable)]
    #[portable(version = 1, migrate = exchange)]
    pub struct Coin(pub u64);

    fn exchange(_: u16, bytes: &[u8]) -> Option<Coin> {
        bevy_quorum::wire::decode(bytes, 16).ok().map(|value: u32| Coin(u64::from(value) * 100))
    }
}

mod recoined {
    use super::*;

    /// This version can't read the old one.
    #[derive(Serialize, Deserialize, Portable)]
    #[portable(version = 1)]
    pub struct DropCoin;
}

/// The versions of the game.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Version {
    Old,
    /// Has lamps, too.
    New,
    /// Stores coins in another way.
    Newest,
    /// Has another version of the command.
    Recoined,
}

fn install(app: &mut App, version: Version) {
    if version == Version::Recoined {
        app.replicate::<Coin>().add_command(|_: In<Decided<recoined::DropCoin>>, mut room: RoomCommands| {
            room.spawn(Coin(5));
            Ok(())
        });
    } else if version == Version::Newest {
        app.replicate::<newest::Coin>().add_command(|_: In<Decided<DropCoin>>, mut room: RoomCommands| {
            room.spawn(newest::Coin(500));
            Ok(())
        });
    } else {
        app.replicate::<Coin>().add_command(|_: In<Decided<DropCoin>>, mut room: RoomCommands| {
            room.spawn(Coin(5));
            Ok(())
        });
    }
    if version != Version::Old {
        app.replicate::<Lamp>().add_command(|_: In<Decided<Light>>, mut room: RoomCommands| {
            room.spawn(Lamp(true));
            Ok(())
        });
    }
    app.init_resource::<Reasons>().add_observer(|settled: On<Settled>, mut reasons: ResMut<Reasons>| {
        if let Outcome::Rejected { reason, .. } = &settled.outcome {
            reasons.0.push(reason.to_string());
        }
    });
}

/// Why this app's commands were rejected.
#[derive(Resource, Default)]
struct Reasons(Vec<String>);

/// A party at which everybody installs the version that is current when they start.
struct Players {
    party: Party,
    current: Rc<Cell<Version>>,
}

impl Players {
    fn new(seed: u64) -> Self {
        let current = Rc::new(Cell::new(Version::Old));
        let installed = current.clone();
        let config = Config { mark_entries: 20, tail_bytes: 256, ..Config::default() };
        let party = Party::new(seed, move |app| install(app, installed.get())).config(config);
        Self { party, current }
    }

    fn join(&mut self, version: Version) -> Guest {
        self.current.set(version);
        let guest = self.party.join();
        self.party.run_for(SECOND * 3);
        guest
    }

    fn error(&mut self, guest: Guest) -> Option<String> {
        let world = self.party.app(guest).world_mut();
        match world.query::<&RoomState>().single(world).unwrap() {
            RoomState::Failed(error) => Some(error.to_string()),
            _ => None,
        }
    }

    fn reasons(&mut self, guest: Guest) -> Vec<String> {
        self.party.app(guest).world().resource::<Reasons>().0.clone()
    }

    fn count<T: Component>(&mut self, guest: Guest) -> usize {
        let world = self.party.app(guest).world_mut();
        world.query::<&T>().iter(world).count()
    }

    fn drop_coins(&mut self, guest: Guest, count: usize) {
        for _ in 0..count {
            self.party.room(guest).propose(&DropCoin).unwrap();
            self.party.run_for(SECOND / 10);
        }
        self.party.run_for(SECOND);
    }
}

#[test]
fn newer_builds_play_with_an_older_host_until_everybody_has_been_updated() {
    let mut players = Players::new(1);
    let host = players.party.open();
    players.party.run_for(SECOND);
    let guests = [players.join(Version::New), players.join(Version::New)];
    players.party.room(guests[0]).propose(&Light).unwrap();
    players.drop_coins(guests[1], 30);
    assert_eq!(players.reasons(guests[0]), [UNKNOWN]);
    for guest in [host, guests[0], guests[1]] {
        assert_eq!((players.error(guest), players.count::<Coin>(guest), players.count::<Lamp>(guest)), (None, 30, 0));
        assert_eq!(players.party.room(guest).status().trouble, None);
    }
    // The host is away for a moment.
    let address = players.party.address(host);
    players.party.network().partition(&[address]);
    players.party.run_for(SECOND * 20);
    players.party.room(guests[0]).propose(&Light).unwrap();
    players.party.run_for(SECOND);
    players.party.network().heal();
    players.party.run_for(SECOND * 10);
    assert_eq!((players.reasons(guests[0]).len(), players.error(host)), (2, None));
    // It installs the update.
    players.party.kill(host);
    players.party.run_for(SECOND * 20);
    players.current.set(Version::New);
    players.party.restart(host);
    players.party.run_for(SECOND * 5);
    players.party.room(guests[0]).propose(&Light).unwrap();
    players.party.run_for(SECOND);
    for guest in [host, guests[0], guests[1]] {
        assert_eq!((players.error(guest), players.count::<Lamp>(guest)), (None, 1));
    }
}

#[test]
fn an_outdated_build_is_told_what_it_lacks_instead_of_diverging() {
    let mut players = Players::new(2);
    players.current.set(Version::New);
    let host = players.party.open();
    players.party.run_for(SECOND);
    let friend = players.join(Version::New);
    players.party.room(host).propose(&Light).unwrap();
    players.party.run_for(SECOND);
    let outdated = players.join(Version::Old);
    players.party.run_for(SECOND * 10);
    let error = players.error(outdated).unwrap();
    assert!(error.contains("light") || error.contains("lamp"), "{error}");
    players.party.kill(outdated);
    players.party.run_for(SECOND * 20);
    players.party.room(friend).propose(&Light).unwrap();
    players.party.run_for(SECOND);
    assert_eq!((players.error(host), players.count::<Lamp>(host), players.count::<Lamp>(friend)), (None, 2, 2));
}

#[test]
fn a_build_that_stores_other_values_waits_for_the_others() {
    let mut players = Players::new(3);
    let host = players.party.open();
    players.party.run_for(SECOND);
    players.drop_coins(host, 3);
    let newest = players.join(Version::Newest);
    players.drop_coins(host, 80);
    let error = players.error(newest).unwrap();
    assert!(error.contains("\"coin\" has version 0 there and 1 here"), "{error}");
    assert_eq!((players.error(host), players.count::<Coin>(host)), (None, 83));
    // Everybody installs the update.
    players.party.kill(newest);
    players.party.kill(host);
    players.current.set(Version::Newest);
    players.party.restart(host);
    players.party.restart(newest);
    players.party.run_for(SECOND * 20);
    players.drop_coins(newest, 30);
    for guest in [host, newest] {
        assert_eq!((players.error(guest), players.count::<newest::Coin>(guest)), (None, 113));
    }
}

#[test]
fn a_command_that_somebody_cannot_read_is_rejected_by_everybody() {
    let mut players = Players::new(4);
    let host = players.party.open();
    players.party.run_for(SECOND);
    let other = players.join(Version::Recoined);
    players.drop_coins(host, 2);
    players.party.room(other).propose(&recoined::DropCoin).unwrap();
    players.party.run_for(SECOND);
    assert_eq!(
        (players.reasons(host), players.reasons(other)),
        (vec![UNKNOWN.to_owned(); 2], vec![UNKNOWN.to_owned()])
    );
    assert_eq!((players.count::<Coin>(host), players.count::<Coin>(other)), (0, 0));
}
