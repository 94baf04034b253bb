//! Games that run their room's signaling server themselves.

use super::client::TIMEOUT;
use bevy_app::{App, AppExit};
use bevy_ecs::prelude::*;
use bevy_quorum::prelude::*;
use bevy_quorum_examples::tcp::transport::Tcp;
use std::{
    io::{BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    thread,
    time::{Duration, Instant},
};

pub struct Game {
    pub app: App,
    room: Entity,
}

impl Game {
    pub fn start(room: Room) -> Self {
        let mut app = App::new();
        app.add_plugins(QuorumPlugins);
        let room = app.world_mut().spawn(room).id();
        Self { app, room }
    }

    pub fn room(&self) -> &Room {
        self.app.world().get(self.room).unwrap()
    }

    pub fn state(&self) -> &RoomState {
        self.app.world().get(self.room).unwrap()
    }

    /// Updates the game until a condition is true of its world and its room's entity.
    pub fn until(&mut self, what: &str, condition: impl Fn(&World, Entity) -> bool) {
        let start = Instant::now();
        while !condition(self.app.world(), self.room) {
            assert!(start.elapsed() < TIMEOUT, "waited for {what}");
            self.app.update();
            thread::park_timeout(Duration::from_millis(5));
        }
    }

    /// Leaves the room and closes its store.
    pub fn exit(mut self) {
        self.app.world_mut().write_message(AppExit::Success);
        self.app.update();
    }
}

/// Updates the games until all are members of a room with one voter per game.
pub fn until_open(games: &mut [&mut Game]) {
    let start = Instant::now();
    let count = games.len();
    while !games.iter().all(|game| game.room().status().voters.len() == count) {
        assert!(start.elapsed() < TIMEOUT, "{:?}", games[0].room().status());
        games.iter_mut().for_each(|game| game.app.update());
        thread::park_timeout(Duration::from_millis(5));
    }
}

#[test]
fn others_find_a_room_on_the_machine_that_opened_or_resumed_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut host = Game::start(Room::open_here().store(folder.path()));
    until_open(&mut [&mut host]);
    host.exit();
    let mut host = Game::start(Room::resume(folder.path()).serve_signaling());
    until_open(&mut [&mut host]);
    let mut guest = Game::start(Room::join(host.room().invitation().unwrap().to_string()));
    until_open(&mut [&mut host, &mut guest]);
}

#[test]
fn a_game_returns_to_its_room_on_the_local_network_in_one_call() {
    let folder = tempfile::tempdir().unwrap();
    let rooms = [(); 2].map(|()| {
        let mut host = Game::start(Room::open_here().or_resume(folder.path()));
        until_open(&mut [&mut host]);
        let mut guest = Game::start(Room::join(host.room().invitation().unwrap().to_string()));
        until_open(&mut [&mut host, &mut guest]);
        let cluster = host.room().invitation().unwrap().cluster;
        guest.exit();
        until_open(&mut [&mut host]);
        host.exit();
        cluster
    });
    assert_eq!(rooms[0], rooms[1]);
}

/// Returns the invitation and the player's id in a room that a game enters alone.
fn visit(room: Room) -> (Invitation, Option<NodeId>) {
    let mut game = Game::start(room);
    until_open(&mut [&mut game]);
    let seen = (game.room().invitation().unwrap().clone(), game.room().status().node);
    game.exit();
    seen
}

#[test]
fn a_player_who_joins_with_or_resume_is_the_same_member_each_time() {
    let folder = tempfile::tempdir().unwrap();
    let mut host = Game::start(Room::open_here());
    until_open(&mut [&mut host]);
    let link = host.room().invitation().unwrap().to_string();
    let nodes = [(); 2].map(|()| {
        let mut guest = Game::start(Room::join(&link).or_resume(folder.path()));
        until_open(&mut [&mut host, &mut guest]);
        let node = guest.room().status().node.unwrap();
        guest.exit();
        until_open(&mut [&mut host]);
        node
    });
    assert_eq!(nodes[0], nodes[1]);
}

#[test]
fn an_online_room_with_or_resume_is_the_same_room_each_time() {
    let folder = tempfile::tempdir().unwrap();
    let room = || Room::open_online().online_at(["ws://127.0.0.1:9"]).or_resume(folder.path());
    let (invitation, node) = visit(room());
    assert!(matches!(invitation.rendezvous(), [relay] if relay.starts_with("ws://127.0.0.1:9")), "{invitation:?}");
    assert_eq!(visit(room()), (invitation, node));
}

#[test]
fn a_room_that_continues_another_never_resumes_a_stored_one() {
    let folder = tempfile::tempdir().unwrap();
    visit(Room::solo().or_resume(folder.path()));
    let mut game = Game::start(Room::solo());
    game.until("the first room", |world, room| world.get::<Room>(room).unwrap().is_caught_up());
    let continued = Room::continue_as_new(game.room, "ws://127.0.0.1:9").or_resume(folder.path());
    let continued = game.app.world_mut().spawn(continued).id();
    game.until("the refusal", |world, _| matches!(world.get(continued), Some(RoomState::Failed(_))));
    assert!(matches!(game.state(), RoomState::Open));
}

#[test]
fn a_room_is_open_when_the_app_catches_up_even_if_its_frame_stalls() {
    let mut app = App::new();
    let room = app.add_plugins(QuorumPlugins).world_mut().spawn_empty().id();
    // Consensus runs between the moment at which the frame reads the room's status and that at which it applies the log.
    let enter_and_stall = move |world: &mut World| {
        if world.get::<Room>(room).is_none() {
            world.entity_mut(room).insert(Room::solo());
            thread::sleep(Duration::from_millis(300));
        }
    };
    app.add_systems(bevy::app::PreUpdate, enter_and_stall.after(QuorumSystems::Reflect).before(QuorumSystems::Apply));
    app.add_observer(|_: On<CaughtUp>, room: Single<(&Room, &RoomState)>| {
        assert!(matches!(room.1, RoomState::Open), "{:?}", room.1);
        assert!(room.0.status().node.is_some());
    });
    let mut game = Game { app, room };
    game.until("catching up", |world, room| world.get::<Room>(room).is_some_and(Room::is_caught_up));
}

#[test]
fn a_solo_room_lets_a_guest_join_through_the_transport() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let mut host = Game::start(Room::solo().over(Tcp::new(vec![], Some(listener))));
    until_open(&mut [&mut host]);
    let link = host.room().invitation().unwrap().to_string();
    let mut guest = Game::start(Room::join(link).over(Tcp::new(vec![stream], None)));
    until_open(&mut [&mut host, &mut guest]);
}

#[cfg(feature = "transform")]
#[test]
fn streams_work_in_a_room_that_a_menu_spawns_during_a_frame() {
    use bevy::prelude::{Transform, Update};
    use bevy_quorum::realtime::*;

    let start = |room: Room, is_from_menu: bool| {
        let (mut app, mut room) = (App::new(), Some(room));
        app.add_plugins(QuorumPlugins).stream(Stream::transform_2d(100.0)).spawn_players(|_| Transform::default());
        app.add_systems(Update, |mut own: Single<&mut Transform, With<Mine>>| own.translation.x = 7.0);
        let entity = app.world_mut().spawn_empty().id();
        let mut enter = move |world: &mut World| {
            if let Some(room) = room.take() {
                world.entity_mut(entity).insert(room);
                // The rest of the frame takes a while.
                thread::sleep(Duration::from_millis(5));
            }
        };
        if !is_from_menu {
            enter(app.world_mut());
        }
        app.add_systems(Update, enter).update();
        Game { app, room: entity }
    };
    let server = bevy_quorum::signaling::SignalingServer::start(super::LOCAL).unwrap();
    let mut host = start(Room::open(server.url()), false);
    until_open(&mut [&mut host]);
    let guest = start(Room::join(host.room().invitation().unwrap().to_string()), true);
    super::lobby::until(&mut [host, guest], |games| {
        let mut worlds = games.iter_mut().map(|game| game.app.world_mut());
        worlds.all(|world| world.query::<&Transform>().iter(world).filter(|it| it.translation.x > 6.0).count() == 2)
    });
}

#[test]
fn the_signaling_server_stops_with_its_room() {
    let mut game = Game::start(Room::open_here());
    until_open(&mut [&mut game]);
    let invitation = game.room().invitation().unwrap().clone();
    let address = invitation.rendezvous()[0].strip_prefix("ws://").unwrap().to_owned();
    // Other tests' servers prefer the same port, so only a connection tells whether this one has stopped.
    let mut connection = TcpStream::connect(&address).unwrap();
    connection.set_read_timeout(Some(TIMEOUT)).unwrap();
    let mut is_answered = || {
        let request = connection.write_all(b"HEAD / HTTP/1.1\r\nHost: test\r\n\r\n");
        let lines = BufReader::new(&connection).lines();
        request.is_ok() && lines.map_while(Result::ok).any(|line| line.is_empty())
    };
    assert!(is_answered());
    assert!(is_answered(), "the connection stays open");
    game.app.world_mut().despawn(game.room);
    assert!(!is_answered());
}
