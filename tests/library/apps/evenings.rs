//! Players with real sockets and profiles come back for another match.

use crate::coins::*;
use bevy_app::{App, AppExit};
use bevy_ecs::prelude::*;
use bevy_quorum::{prelude::*, signaling::SignalingServer};
use std::{fs, path::Path, time::Instant};

struct Player {
    app: App,
    room: Entity,
}

impl Player {
    fn start(room: Room) -> Self {
        let mut app = App::new();
        coins(app.add_plugins(QuorumPlugins));
        let room = app.world_mut().spawn(room).id();
        Self { app, room }
    }

    /// Starts a player and waits until it is inside. The others need no frames for that.
    fn enter(room: Room) -> Self {
        let mut player = Self::start(room);
        player.until(|player| player.room().is_caught_up() || player.failure().is_some());
        assert_eq!(player.failure(), None);
        player
    }

    fn until(&mut self, condition: impl Fn(&mut Self) -> bool) {
        let start = Instant::now();
        while !condition(self) {
            assert!(start.elapsed() < secs(60), "{:?}", self.room().status());
            self.app.update();
            std::thread::sleep(ms(5));
        }
    }

    fn room(&self) -> &Room {
        self.app.world().get(self.room).unwrap()
    }

    fn link(&self) -> String {
        self.room().invitation().unwrap().to_string()
    }

    fn failure(&self) -> Option<String> {
        let Some(RoomState::Failed(error)) = self.app.world().get(self.room) else { return None };
        Some(error.to_string())
    }

    fn mint(&mut self, worth: u32) -> Vec<u32> {
        self.room().propose(&Mint(worth)).unwrap();
        self.until(|player| worths(player.app.world_mut()).contains(&worth));
        worths(self.app.world_mut())
    }

    /// Leaves the room and closes its store. Returns the player's id.
    fn exit(mut self) -> NodeId {
        self.app.world_mut().write_message(AppExit::Success);
        self.app.update();
        self.room().status().node.unwrap()
    }
}

fn server() -> SignalingServer {
    SignalingServer::start(([127, 0, 0, 1], 0)).unwrap()
}

fn failure(room: Room) -> String {
    let mut player = Player::start(room);
    player.until(|player| player.failure().is_some());
    player.failure().unwrap()
}

#[test]
fn a_profile_gives_a_player_the_same_identity_in_every_match() {
    let (server, profile) = (server(), tempfile::tempdir().unwrap());
    let hosts = [(); 2].map(|()| Player::enter(Room::open(server.url())));
    let ids = [(0, 1, vec![1]), (1, 2, vec![2]), (0, 3, vec![1, 3])].map(|(host, worth, expected)| {
        let mut guest = Player::enter(Room::join(hosts[host].link()).profile(profile.path()));
        assert_eq!(guest.mint(worth), expected);
        guest.exit()
    });
    assert_eq!(ids, [ids[0]; 3]);

    let mut last = Player::enter(Room::resume("").profile(profile.path()));
    assert_eq!(last.mint(4), [1, 3, 4]);
    last.exit();
    assert_eq!(Player::enter(Room::open(server.url()).profile(profile.path())).exit(), ids[0]);
}

#[test]
fn a_player_who_deleted_a_rooms_store_returns_as_somebody_new() {
    let (server, profile) = (server(), tempfile::tempdir().unwrap());
    let host = Player::enter(Room::open(server.url()));
    let enter = || Player::enter(Room::join(host.link()).profile(profile.path())).exit();
    let first = enter();
    fs::remove_dir_all(profile.path().join("rooms")).unwrap();
    assert_ne!(enter(), first, "it would vote twice in the same term");
}

#[test]
fn a_damaged_profile_is_named_and_left_as_it_is() {
    let (server, folder) = (server(), tempfile::tempdir().unwrap());
    let profile: &Path = folder.path();
    Player::enter(Room::open(server.url()).profile(profile)).exit();
    for file in ["player.key", "last-room"] {
        let whole = fs::read(profile.join(file)).unwrap();
        let flipped = [&[whole[0] ^ 0x80], &whole[1..]].concat();
        for damaged in [vec![], whole[..20].to_vec(), flipped, whole.repeat(1_000)] {
            fs::write(profile.join(file), &damaged).unwrap();
            let room = if file == "player.key" { Room::open(server.url()) } else { Room::resume("") };
            let message = failure(room.profile(profile));
            assert!(message.contains(file) && message.contains("damaged"), "{message}");
            assert_eq!(fs::read(profile.join(file)).unwrap(), damaged);
        }
        fs::write(profile.join(file), whole).unwrap();
    }
}

#[test]
fn joining_a_game_that_has_ended_times_out() {
    let server = server();
    let invitation = Invitation::new([server.url()], Permission::Editor).unwrap();
    let message = failure(Room::join(invitation.to_string()).timeout(secs(1)));
    assert!(message.contains("within 1s"), "{message}");
}

#[test]
fn a_guest_that_serves_signaling_lets_people_in_after_the_first_player_has_left() {
    let first = Player::enter(Room::open_here());
    let mut second = Player::enter(Room::join(first.link()).serve_signaling());
    second.mint(1);
    first.exit();
    assert_eq!(Player::enter(Room::join(second.link())).mint(2), [1, 2]);
}
