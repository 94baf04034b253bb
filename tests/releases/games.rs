//! Games open what they have stored with earlier releases.

use crate::{
    console::Console,
    program::program,
    programs::{game_13dc858 as second, game_49ecc69 as first},
    stores::{FIRST, SECOND, SIXTH, Stored, THIRD},
    support::{Lab, TIMEOUT},
};
use bevy_app::{App, AppExit};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    prelude::*,
    replicate::{Upgrade, Upgraded},
};
use std::{
    process::Command,
    thread,
    time::{Duration, Instant},
};

/// An app in a room, with a real store and real links.
struct Player {
    app: App,
    room: Entity,
}

#[derive(Resource, Default)]
struct Upgrades(usize);

impl Player {
    fn enter(game: fn(&mut App), room: Room) -> Self {
        let mut app = App::new();
        game(app.add_plugins(QuorumPlugins).init_resource::<Upgrades>());
        app.add_observer(|_: On<Upgraded>, mut upgrades: ResMut<Upgrades>| upgrades.0 += 1);
        let room = app.world_mut().spawn(room).id();
        Self { app, room }
    }

    fn resume(game: fn(&mut App), lab: &Lab, name: &str) -> Self {
        Self::enter(game, Room::resume(lab.path(name)).rendezvous(lab.url()))
    }

    fn room(&self) -> &Room {
        self.get()
    }

    fn get<C: Component>(&self) -> &C {
        self.app.world().get(self.room).unwrap()
    }

    fn resource<R: Resource>(&self) -> &R {
        self.app.world().resource()
    }

    fn until(&mut self, what: &str, mut condition: impl FnMut(&mut Self) -> bool) {
        let start = Instant::now();
        while !condition(self) {
            assert!(
                start.elapsed() < TIMEOUT,
                "waited for {what}: {:?}, {:?}",
                self.get::<RoomState>(),
                self.room().status()
            );
            self.app.update();
            thread::sleep(Duration::from_millis(2));
        }
    }

    fn catch_up(&mut self) {
        self.until("the stored state", |player| player.room().is_caught_up());
    }

    fn failure(&mut self) -> String {
        self.until("an error", |player| matches!(player.get(), RoomState::Failed(_)));
        let RoomState::Failed(error) = self.get() else { unreachable!() };
        error.to_string()
    }
}

impl Drop for Player {
    /// Waits until the store is closed.
    fn drop(&mut self) {
        self.app.world_mut().write_message(AppExit::Success);
        self.app.update();
    }
}

fn node(stored: &Stored) -> NodeId {
    NodeId(stored.get::<String>("node").parse().unwrap())
}

#[test]
fn a_game_of_the_first_release_has_its_resources_and_goes_on() {
    // The second store has a snapshot, and three pending commands, one of which asks for too much.
    for (name, bank, own) in [("game", 880, 120), ("game-killed", 385, 600)] {
        let lab = Lab::new();
        let stored = Stored::unpack(FIRST, name, &lab.path("ada"));
        let mut ada = Player::resume(first::game, &lab, "ada");
        ada.catch_up();
        assert_eq!((ada.room().status().node, ada.resource::<Upgrades>().0), (Some(node(&stored)), 1));
        assert_eq!((ada.resource::<first::Bank>().0, ada.resource::<first::Purses>().0[&node(&stored)]), (bank, own));
        let old = stored.link().parse::<bevy_quorum::wire::OutdatedLink>().unwrap().cluster();
        assert_eq!(ada.room().parent().unwrap().cluster, old);

        let mut bob = Player::enter(first::game, Room::join(ada.room().invitation().unwrap().to_string()));
        ada.room().propose(&first::Withdraw { coins: 5 }).unwrap();
        bob.until("the new command", |bob| {
            ada.app.update();
            bob.resource::<first::Bank>().0 == bank - 5 && bob.resource::<first::Purses>() == ada.resource()
        });
        assert_eq!(bob.resource::<Upgrades>().0, 0);
        drop((bob, ada));

        let mut ada = Player::enter(first::game, Room::join(stored.link()).store(lab.path("ada")));
        ada.until("the same state", |ada| ada.resource::<first::Bank>().0 == bank - 5);
        assert_eq!(ada.resource::<Upgrades>().0, 0);
    }
}

#[test]
fn a_game_that_still_inserts_its_starting_value_is_refused_unless_a_snapshot_has_the_value() {
    #[derive(Resource, Default, serde::Serialize, serde::Deserialize, Portable)]
    struct Bank(u32);
    fn half_converted(app: &mut App) {
        app.insert_resource(Bank(1_000)).replicate_resource::<Bank>().replicate_resource::<first::Purses>();
        app.add_command(|withdraw: In<Decided<first::Withdraw>>, mut bank: ResMut<Bank>| {
            bank.0 = bank.0.checked_sub(withdraw.coins).or_reject("the bank has less")?;
            Ok(())
        });
    }
    for (release, name) in [(FIRST, "game"), (SIXTH, "bank")] {
        let lab = Lab::new();
        Stored::unpack(release, name, &lab.path("ada"));
        for _ in 0..2 {
            let error = Player::resume(half_converted, &lab, "ada").failure();
            assert!(error.contains("Bank") && error.contains("`Default`"), "{error}");
        }
        let mut ada = Player::resume(first::game, &lab, "ada");
        ada.catch_up();
        assert_eq!(ada.resource::<first::Bank>().0, 880);
    }

    let lab = Lab::new();
    Stored::unpack(FIRST, "game-killed", &lab.path("ada"));
    let mut ada = Player::resume(half_converted, &lab, "ada");
    ada.catch_up();
    assert_eq!(ada.resource::<Bank>().0, 385);
}

#[test]
fn a_new_world_that_crashes_at_once_opens_although_its_game_inserts_a_value() {
    #[derive(Resource, Default, serde::Serialize, serde::Deserialize, Portable)]
    struct Bank(u32);
    fn mistaken(app: &mut App) {
        app.insert_resource(Bank(1_000)).replicate_resource::<Bank>();
        app.add_command(|deposit: In<Decided<first::Withdraw>>, mut bank: ResMut<Bank>| {
            bank.0 += deposit.coins;
            Ok(())
        });
    }
    let lab = Lab::new();
    let mut ada = Player::enter(mistaken, Room::open(lab.url()).store(lab.path("ada")));
    ada.catch_up();
    ada.room().propose(&first::Withdraw { coins: 7 }).unwrap();
    ada.until("the deposit", |ada| ada.resource::<Bank>().0 == 7);
    // A crash leaves the file as it is now, before the first patch.
    std::fs::create_dir(lab.path("crashed")).unwrap();
    std::fs::copy(lab.path("ada/room.redb"), lab.path("crashed/room.redb")).unwrap();
    drop(ada);
    Player::resume(mistaken, &lab, "crashed").until("the deposit", |ada| ada.resource::<Bank>().0 == 7);
}

#[test]
fn a_game_without_replicated_state_gets_every_old_command() {
    #[derive(Resource, Default)]
    struct Seen(Vec<(u32, bool)>);
    fn stateless(app: &mut App) {
        app.init_resource::<Seen>().add_command(|_: In<Decided<first::Withdraw>>| Ok(()));
        app.add_observer(|withdraw: On<Committed<first::Withdraw>>, mut seen: ResMut<Seen>| {
            seen.0.push((withdraw.value.coins, withdraw.replayed));
        });
    }
    let lab = Lab::new();
    Stored::unpack(FIRST, "game", &lab.path("ada"));
    let mut ada = Player::resume(stateless, &lab, "ada");
    ada.catch_up();
    ada.room().propose(&first::Withdraw { coins: 1 }).unwrap();
    ada.until("the new command", |ada| ada.resource::<Seen>().0.len() == 4);
    assert_eq!(ada.resource::<Seen>().0, [(100, true), (5_000, true), (20, true), (1, false)]);
}

#[test]
fn a_game_that_cannot_take_over_an_old_room_says_why_and_loses_nothing() {
    fn refusing(app: &mut App) {
        app.replicate_resource::<first::Bank>().add_command(|_: In<Decided<Upgrade>>| Err(Reject::because("no banks")));
    }
    let lab = Lab::new();
    Stored::unpack(FIRST, "game-killed", &lab.path("ada"));
    for (game, reason) in [(second::game as fn(&mut App), "\"purses\""), (refusing, "no banks")] {
        let error = Player::resume(game, &lab, "ada").failure();
        assert!(error.contains(reason), "{error}");
    }
    let mut ada = Player::resume(first::game, &lab, "ada");
    ada.catch_up();
    assert_eq!(ada.resource::<first::Bank>().0, 385);
}

#[test]
fn a_game_of_the_second_release_has_its_entities_and_its_blob() {
    #[derive(Resource)]
    struct Loaded(Vec<u8>);
    let lab = Lab::new();
    let stored = Stored::unpack(SECOND, "game", &lab.path("ada"));
    let mut ada = Player::enter(second::game, Room::join(stored.link()).store(lab.path("ada")));
    ada.catch_up();
    assert_eq!((ada.resource::<second::Bank>().0, ada.resource::<Upgrades>().0), (880, 0));
    let world = ada.app.world_mut();
    let purse = world.query::<&second::Purse>().single(world).unwrap();
    assert_eq!((purse.owner, purse.coins), (node(&stored), 120));

    let blob = world.query::<&Blob>().single(world).unwrap().id();
    world.add_observer(|blob: On<BlobLoaded>, mut commands: Commands| {
        commands.insert_resource(Loaded(blob.bytes.to_vec()))
    });
    ada.room().load_blob(blob).unwrap();
    ada.until("the blob", |ada| ada.app.world().contains_resource::<Loaded>());
    assert_eq!(ada.resource::<Loaded>().0, "picture".repeat(100).as_bytes());
}

#[test]
fn pending_commands_of_the_second_release_are_committed_once_the_leader_is_back() {
    let lab = Lab::new();
    Stored::unpack(SECOND, "game-killed", &lab.path("bob"));
    let mut bob = Player::resume(second::game, &lab, "bob");
    bob.until("the committed state", |bob| bob.resource::<second::Bank>().0 == 885 && bob.room().status().pending == 3);

    Stored::unpack(SECOND, "game-leader", &lab.path("ada"));
    let mut ada = Player::resume(second::game, &lab, "ada");
    ada.until("the pending commands", |ada| {
        bob.app.update();
        [ada, &bob].iter().all(|player| player.resource::<second::Bank>().0 == 385)
    });
}

#[test]
fn a_store_that_a_changed_game_cannot_replay_says_so_and_stays_as_it_was() {
    #[derive(serde::Serialize, serde::Deserialize, Portable)]
    #[portable(version = 2)]
    struct Take {
        coins: u32,
    }
    fn changed(app: &mut App) {
        app.replicate::<second::Purse>().add_command(|_: In<Decided<Take>>| Ok(()));
    }
    let lab = Lab::new();
    Stored::unpack(THIRD, "game", &lab.path("ada"));
    // A store that had been upgraded wouldn't be checked again.
    for _ in 0..2 {
        let error = Player::resume(changed, &lab, "ada").failure();
        assert!(error.contains("\"take\""), "{error}");
    }
    let mut unchanged = Command::new(program("game_d793ea7"));
    Console::start(unchanged.arg("store").arg(lab.path("ada")).arg(lab.url())).after("ships=[300] coins=12");
}
