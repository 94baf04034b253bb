//! What every game has: playing alone, a couch, a pause and a second match.

use crate::{syncing::bank::*, things::trio};

#[cfg(all(feature = "webrtc", feature = "signaling"))]
#[test]
fn a_solo_room_has_no_network_until_it_invites_a_friend() {
    let server = bevy_quorum::signaling::SignalingServer::start(([127, 0, 0, 1], 0)).unwrap();
    play_alone_and_invite(|room| room.invite_at(&server.url()));
    play_alone_and_invite(Room::invite_here);
}

#[cfg(all(feature = "webrtc", feature = "signaling"))]
fn play_alone_and_invite(invite: impl FnOnce(&mut Room) -> Result<(), RoomError>) {
    fn start(room: Room) -> (App, Entity) {
        let mut app = App::new();
        bank(app.add_plugins((bevy::time::TimePlugin, QuorumPlugins)));
        let room = app.world_mut().spawn(room.without_local_discovery()).id();
        (app, room)
    }
    fn run_until(apps: &mut [&mut App], is_done: impl Fn(&World) -> bool) {
        let start = std::time::Instant::now();
        while !is_done(apps[0].world()) {
            assert!(start.elapsed() < ms(60_000));
            apps.iter_mut().for_each(|app| app.update());
            std::thread::sleep(FRAME);
        }
    }
    let has_order = |world: &World| !world.resource::<Ledger>().0.is_empty();
    let (mut ada, room) = start(Room::solo());
    ada.world_mut().write_message(Order(1));
    run_until(&mut [&mut ada], has_order);
    assert!(ada.world().get::<bevy_quorum::link::NetworkReport>(room).is_none());
    assert_eq!(ada.world().get(room), Some(&Connection::Connected));

    invite(&mut ada.world_mut().get_mut::<Room>(room).unwrap()).unwrap();
    run_until(&mut [&mut ada], |world| !world.get::<Room>(room).unwrap().is_solo());
    let (mut bob, _) = start(Room::join(ada.world().get::<Room>(room).unwrap().invitation().unwrap().to_string()));
    run_until(&mut [&mut bob, &mut ada], has_order);
}

#[test]
fn a_second_player_on_the_couch_has_an_entity_and_a_seat_and_leaves_with_its_app() {
    let game =
        |app: &mut App| _ = app.stream(Stream::position_2d(9.0)).spawn_players(|_| Transform::default()).allow_couch();
    let mut party = Party::new(7, game).rooms(|room| room.max_players(3));
    let [ada, bob] = party.gather();
    for guest in [bob, ada] {
        party.room(guest).set_couch_players(2).unwrap();
        party.run_for(ms(500));
    }
    assert_eq!([ada, bob].map(|guest| party.count::<(With<RoomPlayer>, With<Transform>, With<Mine>)>(guest)), [1, 2]);
    assert_eq!(party.the::<With<Couch>>(ada).get::<RoomPlayer>().unwrap().number, 2);
    let cleo = party.join();
    party.run_for(ms(5_000));
    assert!(matches!(party.the::<With<Room>>(cleo).get(), Some(RoomState::Failed(RoomError::Full { .. }))));

    party.leave(bob);
    party.run_for(ms(1_000));
    assert_eq!(party.count::<With<Away>>(ada), 2);
    party.restart(bob);
    party.run_for(ms(3_000));
    assert!(party.the::<With<Away>>(ada).contains::<Couch>());
    party.room(bob).set_couch_players(2).unwrap();
    party.run_for(ms(500));
    assert_eq!([party.count::<With<RoomPlayer>>(ada), party.count::<With<Away>>(ada)], [3, 0]);
}

#[test]
fn a_couch_has_one_to_eight_players() {
    let mut party = Party::new(7, |app| _ = app.spawn_players(|_| ()).allow_couch());
    let [ada] = party.gather();
    for (wanted, present) in [(9, 1), (8, 8), (0, 8), (1, 1)] {
        party.room(ada).set_couch_players(wanted).unwrap();
        party.run_for(ms(300));
        assert_eq!(party.count::<(With<RoomPlayer>, Without<Away>)>(ada), present);
    }
}

#[test]
fn a_pause_stops_timers_ticks_and_messages_for_everybody_and_outlasts_the_director() {
    #[derive(Resource, Default, Serialize, Deserialize, Portable)]
    struct Ticks(u32);
    let (mut party, [ada, bob, cleo]) = trio(|app| {
        bank(app.share_pause().replicate_resource::<Ticks>());
        app.add_tick(ms(100), |_: In<Decided<Tick>>, mut ticks: ResMut<Ticks>| {
            ticks.0 += 1;
            Ok(())
        });
    });
    let progress = |party: &mut Party| (party.clock(bob), party.world(bob).resource::<Ticks>().0, party.orders(bob));
    party.room(bob).set_paused(true).unwrap();
    party.run_for(ms(800));
    let before = progress(&mut party);
    party.world(bob).write_message(Order(1));
    party.kill(ada);
    let dan = party.join();
    party.run_for(ms(4_000));
    assert!(progress(&mut party) == before && party.world(dan).resource::<Time<Virtual>>().is_paused());
    party.room(cleo).set_paused(false).unwrap();
    party.run_for(ms(1_000));
    let (clock, ticks, orders) = progress(&mut party);
    assert!(clock > before.0 + 0.4 && (5..=10).contains(&(ticks - before.1)) && orders == [1]);
}

#[test]
fn the_same_apps_play_a_second_match_from_the_start() {
    let (mut party, [ada, bob, _]) = trio(|app| bank(app.share_pause()));
    party.world(bob).write_message(Order(1));
    party.run_for(ms(5_000));
    party.room(bob).set_paused(true).unwrap();
    party.run_for(ms(500));
    party.enter_next(bob, Room::open("ws://in.process"));
    party.enter_next(ada, Room::join(party.room(bob).invitation().unwrap().to_string()));
    party.world(ada).write_message(Order(2));
    party.run_for(ms(2_000));
    for guest in [ada, bob] {
        assert!(party.orders(guest) == [2] && (1.0..4.0).contains(&party.clock(guest)));
    }
}
