//! Evenings with real processes, sockets and stores.

use bevy_quorum::signaling::SignalingServer;
use bevy_quorum_test_support::{console::Console, program::program};
use std::{net::Ipv4Addr, process::Command};
use tempfile::TempDir;

struct Village {
    _server: SignalingServer,
    folder: TempDir,
    link: String,
    is_updated: bool,
}

impl Village {
    /// Lets this many friends join a new farm and quit.
    fn of(friends: usize) -> Self {
        let server = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let mut village =
            Self { link: server.url(), _server: server, folder: TempDir::new().unwrap(), is_updated: false };
        let owner = village.start(0);
        village.link = owner.after("link=");
        (1..friends).for_each(|friend| quit(village.enter(friend)));
        quit(owner);
        village
    }

    fn start(&self, friend: usize) -> Console {
        let store = self.folder.path().join(friend.to_string());
        Console::start(
            Command::new(program("farmhand")).arg(store).arg(&self.link).args(self.is_updated.then_some("updated")),
        )
    }

    /// Starts a friend's game, and waits until it can play.
    fn enter(&self, friend: usize) -> Console {
        let game = self.start(friend);
        game.after("houses=");
        game
    }
}

fn earn_house(game: &Console, plot: usize) {
    game.type_in(&format!("house {plot}"));
    game.after(&format!("[{plot}]"));
}

fn quit(game: Console) {
    game.type_in("quit");
    game.after("closed");
}

#[test]
fn a_friend_with_an_old_save_gets_the_houses_of_ten_evenings() {
    let village = Village::of(2);
    for plot in 0..10 {
        let ada = village.enter(0);
        earn_house(&ada, plot);
        quit(ada);
    }
    let bob = village.enter(1);
    let _ada = village.start(0);
    bob.after("houses=10 walls=0 copies=0");
}

#[test]
#[ignore = "takes a minute"]
fn four_friends_in_changing_pairs_keep_twelve_houses() {
    let village = Village::of(4);
    for (plot, pair) in [[0, 1], [2, 3], [1, 2], [3, 0], [0, 2], [1, 3]].repeat(2).into_iter().enumerate() {
        let [builder, friend] = pair.map(|friend| village.enter(friend));
        earn_house(&builder, plot);
        friend.after(&format!("[{plot}]"));
        [builder, friend].into_iter().for_each(quit);
    }
    for game in &[0, 1, 2, 3].map(|friend| village.start(friend)) {
        game.after("houses=12 walls=0 copies=0");
    }
}

#[test]
fn ten_walls_stay_after_an_update_that_makes_them_dearer() {
    let mut village = Village::of(2);
    let ada = village.enter(0);
    (0..10).for_each(|_| ada.type_in("wall"));
    ada.after("walls=10");
    quit(ada);
    village.is_updated = true;
    let ada = village.start(0);
    assert!(ada.after("walls=").starts_with("10 copies=0"));
    village.start(1).after("walls=10 copies=0");
}
