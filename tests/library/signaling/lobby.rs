//! Codes, lists and quick matches, with whole apps and a real server.

use super::{LOCAL, client::TIMEOUT, game::Game};
use bevy_ecs::prelude::{Entity, With};
use bevy_quorum::{
    lobby::{Code, Listing, LobbyError, Place},
    prelude::*,
    replicate::{ListedRoom, RoomList},
    signaling::{RelayLimits, Signaling, SignalingServer},
};
use futures::executor::block_on;
use std::{
    collections::BTreeMap,
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    sync::{Arc, Mutex},
    thread,
    time::{Duration, Instant},
};

fn server() -> (SignalingServer, Place) {
    let server = Signaling::default().relay(RelayLimits::default()).serve(LOCAL).unwrap();
    let place = Place::server(server.url());
    (server, place)
}

#[track_caller]
pub fn until(games: &mut [Game], mut condition: impl FnMut(&mut [Game]) -> bool) {
    let start = Instant::now();
    loop {
        games.iter_mut().for_each(|game| game.app.update());
        if condition(games) {
            return;
        }
        assert!(
            start.elapsed() < TIMEOUT,
            "{:#?}",
            Vec::from_iter(games.iter().map(|it| (it.state(), it.room().status())))
        );
        thread::sleep(Duration::from_millis(10));
    }
}

/// Adds a player, and returns once it is inside. Otherwise, returns the error that it sees.
#[track_caller]
fn enter(games: &mut Vec<Game>, room: Room) -> Result<(), String> {
    games.push(Game::start(room.without_webrtc()));
    let is_done = |game: &Game| match game.state() {
        RoomState::Open => game.room().is_caught_up(),
        state => matches!(state, RoomState::Failed(_)),
    };
    until(games, |games| games.iter().all(is_done));
    let RoomState::Failed(error) = games.last().unwrap().state().clone() else { return Ok(()) };
    games.pop();
    Err(error.to_string())
}

/// Returns a wrong code that reaches the same room.
fn guess(code: Code) -> String {
    let all = ('0'..='9').flat_map(|one| ('0'..='Z').map(move |two| format!("{}{one}{two}", &code.to_string()[..9])));
    all.into_iter().find(|text| text.parse().is_ok_and(|other: Code| other != code)).unwrap()
}

#[test]
fn a_code_grants_its_permission_and_outlives_its_opener_but_no_renewal() {
    let ((server, place), games) = (server(), &mut Vec::new());
    enter(games, Room::open(server.url())).unwrap();
    let [edit, view] = [Permission::Editor, Permission::Viewer].map(|it| games[0].room().open_code(it).unwrap());
    enter(games, Room::join_by_code(edit.to_string().to_lowercase().replace('-', " "), place.clone())).unwrap();
    until(games, |games| {
        games[1].room().code(Permission::Viewer) == Some(view) && games[1].room().status().voters.len() == 2
    });
    games.remove(0).exit();

    enter(games, Room::join_by_code(view.to_string(), place.clone())).unwrap();
    enter(games, Room::join_by_code(edit.to_string(), place.clone())).unwrap();
    until(games, |games| games[2].room().code(Permission::Editor) == Some(edit));
    let viewer = games[1].room();
    assert_eq!((viewer.status().permission, viewer.code(Permission::Editor)), (Some(Permission::Viewer), None));
    assert_eq!(viewer.open_code(Permission::Viewer), Err(LobbyError::NotAnEditor));

    games[0].room().renew_invitation().unwrap();
    until(games, |games| games.iter().all(|game| game.room().code(Permission::Editor).is_none()));
    assert_eq!(enter(games, Room::join_by_code(edit.to_string(), place)), Err(LobbyError::UnknownCode.to_string()));
}

#[test]
fn guessing_ends_the_code_across_keepers_and_the_room_goes_on() {
    let ((server, place), games) = (server(), &mut Vec::new());
    let join = |games: &mut _, text: String| enter(games, Room::join_by_code(text, place.clone()));
    enter(games, Room::open(server.url())).unwrap();
    let code = games[0].room().open_code(Permission::Editor).unwrap();
    join(games, code.to_string()).unwrap();
    until(games, |games| games[1].room().status().voters.len() == 2);
    for count in 0..5 {
        assert_eq!(join(games, guess(code)), Err(LobbyError::WrongCode.to_string()));
        if count == 2 {
            games.remove(0).exit();
        }
    }
    assert_eq!(join(games, code.to_string()), Err(LobbyError::TooManyGuesses.to_string()));
    assert_eq!(games[0].room().code(Permission::Editor), None);
    let (link, next) =
        (games[0].room().invitation().unwrap().to_string(), games[0].room().open_code(Permission::Editor));
    assert_eq!([link, next.unwrap().to_string()].map(|text| join(games, text)), [Ok(()), Ok(())]);
}

/// Stands before a server, and keeps all that it passes on to its clients.
fn record(server: &SignalingServer) -> (String, Arc<Mutex<Vec<u8>>>) {
    let (listener, address, heard) =
        (TcpListener::bind(LOCAL).unwrap(), server.address(), Arc::<Mutex<Vec<u8>>>::default());
    let result = (format!("ws://{}", listener.local_addr().unwrap()), heard.clone());
    thread::spawn(move || {
        for (client, server) in listener.incoming().map_while(|it| it.ok().zip(TcpStream::connect(address).ok())) {
            for (mut from, mut to) in [(client.try_clone().unwrap(), server.try_clone().unwrap()), (server, client)] {
                let (heard, mut bytes) = (heard.clone(), [0; 4_096]);
                thread::spawn(move || {
                    while let Ok(count @ 1..) = from.read(&mut bytes) {
                        heard.lock().unwrap().extend(&bytes[..count]);
                        _ = to.write_all(&bytes[..count]);
                    }
                });
            }
        }
    });
    result
}

#[test]
fn the_traffic_of_a_server_has_neither_the_code_nor_the_link() {
    use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};

    let ((server, _), games) = (server(), &mut Vec::new());
    let (url, heard) = record(&server);
    enter(games, Room::open(&url)).unwrap();
    let code = games[0].room().open_code(Permission::Editor).unwrap().to_string();
    enter(games, Room::join_by_code(&code, Place::server(url))).unwrap();
    let mut heard = heard.lock().unwrap().clone();
    let text = String::from_utf8_lossy(&heard).into_owned();
    heard
        .extend(STANDARD_NO_PAD.decode(text.split("Welcome\":\"").nth(1).unwrap().split('"').next().unwrap()).unwrap());
    let invitation = games[0].room().invitation().unwrap();
    let secrets = bevy_quorum::wire::encode(&(&invitation.secret, &invitation.meeting)).unwrap();
    for secret in [secrets, invitation.link_at("").into(), code.replace('-', "").into(), code.into()] {
        assert!(!secret.windows(8).any(|part| heard.windows(8).any(|bytes| bytes == part)));
    }
}

#[test]
fn a_missing_server_and_bad_texts_are_named() {
    let (nowhere, games) = (Place::server("ws://127.0.0.1:9"), &mut Vec::new());
    let listing = Listing::new("chess", "");
    for (room, reason) in [
        (Room::quick_match(listing.clone(), Place::here()).relay_only(), "local network"),
        (Room::join_by_code("100-000", nowhere.clone()), "nine letters"),
        (Room::join_by_code("100-000-002", nowhere.clone()), "mistyped"),
        (Room::quick_match(listing.clone(), nowhere.clone()), "can't reach"),
        (Room::quick_match(listing.clone(), Place::online_at(["ws://127.0.0.1:9"])), "needs a host"),
        (Room::quick_match(listing.clone().with_data([0; 257]), nowhere.clone()), "256 bytes"),
    ] {
        assert!(enter(games, room).unwrap_err().contains(reason), "{reason}");
    }
    enter(games, Room::open("ws://127.0.0.1:9")).unwrap();
    assert_eq!(games[0].room().list(Some(listing)), Err(LobbyError::Unprotected));
    assert!(matches!(
        block_on("100-000-001".parse::<Code>().unwrap().redeem(nowhere)),
        Err(LobbyError::Unreachable(_))
    ));
}

/// Waits until the first game's list has these names and numbers of players.
#[track_caller]
fn shows(games: &mut [Game], expected: &[(&str, usize)]) -> Vec<ListedRoom> {
    let mut rooms = Vec::<ListedRoom>::new();
    until(games, |games| {
        let world = games[0].app.world_mut();
        rooms = world.query::<&ListedRoom>().iter(world).cloned().collect();
        rooms.sort_by_key(|room| room.position);
        rooms.iter().map(|room| (&*room.listing.name, room.players)).eq(expected.iter().copied())
    });
    rooms
}

#[test]
fn a_list_follows_its_rooms_and_a_listing_outlives_its_opener() {
    let ((server, place), games) = (server(), &mut Vec::new());
    enter(games, Room::open(server.url())).unwrap();
    games[0].app.world_mut().spawn(RoomList::new("chess", place));
    let listing = Listing::new("chess", "<Ada's>").with_data([1, 2]);
    enter(games, Room::open(server.url()).also_at("ws://127.0.0.1:9").max_players(3).listed(listing.clone())).unwrap();
    let found = shows(games, &[("<Ada's>", 1)]).remove(0);
    assert_eq!((&found.listing, found.seats), (&listing, 3));
    enter(games, found.join()).unwrap();
    assert_eq!(games[2].room().invitation().unwrap().rendezvous(), [server.url()]);
    shows(games, &[("<Ada's>", 2)]);
    until(games, |games| games[2].room().listing().is_some() && games[2].room().status().voters.len() == 2);
    games.remove(1).exit();
    shows(games, &[("<Ada's>", 1)]);
    games[1].room().list(Some(Listing::new("chess", "Bob's"))).unwrap();
    shows(games, &[("Bob's", 1)]);
    games[1].room().list(None).unwrap();
    shows(games, &[]);
}

#[test]
fn twenty_players_who_ask_within_a_second_fill_five_rooms_of_four() {
    let (_server, place) = server();
    for gap_ms in [0, 45] {
        let (mut games, start) = (Vec::new(), Instant::now());
        for number in 0..20 {
            until(&mut games, |_| start.elapsed().as_millis() >= number * gap_ms);
            let room = Room::quick_match(Listing::new(gap_ms.to_string(), ""), place.clone());
            games.push(Game::start(room.max_players(4).without_webrtc()));
        }
        until(&mut games, |games| games.iter().all(|game| game.room().is_caught_up()));
        let mut rooms = BTreeMap::new();
        games.iter().for_each(|game| *rooms.entry(game.room().invitation().unwrap().room_name()).or_insert(0) += 1);
        assert_eq!(Vec::from_iter(rooms.into_values()), [4; 5]);
    }
}

#[test]
fn several_places_share_one_list_and_a_quick_match_takes_the_free_seat() {
    let ([(_empty, first), (server, second)], games) = ([server(), server()], &mut Vec::new());
    let all = Place::server("ws://127.0.0.1:9").and(first).and(second);
    enter(games, Room::open(server.url()).max_players(3).listed(Listing::new("chess", "Ada's"))).unwrap();
    games[0].app.world_mut().spawn(RoomList::new("chess", all.clone()));
    shows(games, &[("Ada's", 1)]);
    enter(games, Room::quick_match(Listing::new("chess", "Bob's"), all.clone())).unwrap();
    let code = games[0].room().open_code(Permission::Editor).unwrap();
    enter(games, Room::join_by_code(code.to_string(), all.clone())).unwrap();
    shows(games, &[("Ada's", 3)]);
    enter(games, Room::quick_match(Listing::new("chess", "Dan's"), all)).unwrap();
    shows(games, &[("Dan's", 1), ("Ada's", 3)]);
}

#[test]
fn extending_a_code_keeps_it_and_its_wrong_guesses() {
    let ((server, place), games) = (server(), &mut Vec::new());
    let join = |games: &mut _, text: String| enter(games, Room::join_by_code(text, place.clone()));
    enter(games, Room::open(server.url())).unwrap();
    let code = games[0].room().open_code(Permission::Editor).unwrap();
    for _ in 0..5 {
        // Each refusal takes most of a second, so the expiry moves.
        assert_eq!(games[0].room().open_code(Permission::Editor), Ok(code));
        assert_eq!(join(games, guess(code)), Err(LobbyError::WrongCode.to_string()));
    }
    assert_eq!(join(games, code.to_string()), Err(LobbyError::TooManyGuesses.to_string()));
}

#[test]
fn a_quick_match_goes_on_if_its_room_never_opens() {
    let ((_server, place), games) = (server(), &mut Vec::new());
    let quick = || {
        Room::quick_match(Listing::new("chess", "new"), place.clone()).max_players(2).timeout(Duration::from_secs(3))
    };
    // This player asks, and then draws no frames.
    let _asleep = Game::start(quick());
    enter(games, Room::open("ws://127.0.0.1:9")).unwrap();
    games[0].app.world_mut().spawn(RoomList::new("chess", place.clone()));
    shows(games, &[("new", 1)]);
    enter(games, quick()).unwrap();
    assert_eq!(games[1].room().status().permission, Some(Permission::Owner));
}

#[test]
fn a_player_who_avoids_a_room_is_matched_elsewhere() {
    let (_server, place) = server();
    let quick = || Room::quick_match(Listing::new("chess", "new"), place.clone()).max_players(4).without_webrtc();
    let games = &mut Vec::new();
    enter(games, quick()).unwrap();
    enter(games, quick()).unwrap();
    let cluster = |game: &Game| game.room().invitation().map(|invitation| invitation.cluster);
    assert_eq!(cluster(&games[0]), cluster(&games[1]));

    games[1].room().avoid();
    let world = games[1].app.world_mut();
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    world.entity_mut(room).insert(quick());
    until(games, |games| cluster(&games[1]).is_some());
    assert_ne!(cluster(&games[0]), cluster(&games[1]));
}

#[test]
fn a_player_who_was_voted_out_is_matched_elsewhere_after_a_restart() {
    let (_server, place) = server();
    let profiles = tempfile::tempdir().unwrap();
    let quick = |name: &str| {
        Room::quick_match(Listing::new("chess", name), place.clone()).max_players(4).profile(profiles.path().join(name))
    };
    let games = &mut Vec::new();
    let names = ["ada", "bob", "cleo", "dan"];
    for name in ["opener"].iter().chain(&names[..3]) {
        enter(games, quick(name)).unwrap();
    }
    until(games, |games| games.iter().all(|game| game.room().status().voters.len() == 4));
    games.remove(0).exit();
    let room = games[0].room().invitation().unwrap().clone();
    enter(games, Room::join(room.to_string()).profile(profiles.path().join(names[3]))).unwrap();
    let arrival = Instant::now();
    for seconds in 1..=30 {
        until(games, |_| arrival.elapsed().as_secs() >= seconds);
    }

    let leader = games.iter().position(|game| game.room().status().leader == game.room().status().node).unwrap();
    let target = games[leader].room().status().node.unwrap();
    assert_eq!(games.iter().filter(|game| game.room().vote_out(target).is_ok()).count(), 3);
    until(games, |games| matches!(games[leader].state(), RoomState::Failed(RoomError::Uninvited)));
    games.remove(leader).exit();
    games[0].app.world_mut().spawn(RoomList::new("chess", place.clone()));
    let listed = shows(games, &[("opener", 3)]).remove(0);

    games.push(Game::start(quick(names[leader]).without_webrtc()));
    until(games, |games| games[3].room().invitation().is_some_and(|other| other.cluster != room.cluster));
    enter(games, listed.join()).unwrap();
    until(games, |games| games[4].room().status().voters.len() == 4);
}
