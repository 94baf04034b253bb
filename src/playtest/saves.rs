//! Tests that a game's new build opens the worlds of its former ones.

use super::{Guest, Party};
use crate::{
    realtime::{SharedLevel, everybody_has_loaded, is_director},
    replicate::{Room, RoomState, Saved},
    room::{RoomError, RoomSave},
    state::StateRegistry,
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// How long saving or opening may take.
const PATIENCE: Duration = Duration::from_secs(60);
/// How long an opened world is played, so that its director has given it what is new.
const SETTLING: Duration = Duration::from_secs(1);

/// The result of [`Party::save`], on the room's entity.
#[derive(Component)]
struct Finished(RoomSave);

impl Party {
    /// Calls [`Room::save`] for a guest, runs the party until the save is complete, and returns the save.
    ///
    /// For each release of your game, [write](RoomSave::write) one such save into the game's repository. Later releases
    /// can then test with [`open_save`](Self::open_save) that they still open it.
    ///
    /// # Panics
    /// Panics if the guest was killed or has left, or if its room can't save, for example because it has no state yet.
    pub fn save(&mut self, guest: Guest) -> RoomSave {
        let world = self.app(guest).world_mut();
        let observer = world.add_observer(|saved: On<Saved>, mut commands: Commands| {
            commands.entity(saved.room).insert(Finished(saved.save.clone()));
        });
        let observer = observer.id();
        self.room(guest).save().unwrap_or_else(|error| panic!("the world can't be saved: {error}"));
        let mut save = None;
        self.run_until(PATIENCE, |party| {
            let world = party.app(guest).world_mut();
            let room = world.query_filtered::<Entity, With<Finished>>().iter(world).next();
            save = room.and_then(|room| world.entity_mut(room).take::<Finished>());
            save.is_some()
        });
        self.app(guest).world_mut().despawn(observer);
        save.expect("the room has stopped before it has saved the world").0
    }

    /// Starts an app that opens a new room from a save, to test that this build of the game can read an older world.
    ///
    /// Runs the party until the app has caught up, has loaded its level and has become the director, as far as the game
    /// uses levels and a director. It then runs for one more second, so that the director's systems have run.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::{game::*, playtest::Party};
    ///
    /// #[derive(Resource, Reflect, Default)]
    /// struct Harvest { apples: u32, pears: u32 }
    ///
    /// fn game(app: &mut App) {
    ///     app.init_resource::<Harvest>().sync_resource::<Harvest>();
    /// }
    /// # mod former {
    /// #     use bevy::prelude::*;
    /// #     #[derive(Resource, Reflect)]
    /// #     pub struct Harvest { pub apples: u32 }
    /// # }
    /// # let mut party = Party::new(7, |app| _ = app.insert_resource(former::Harvest { apples: 3 }).sync_resource::<former::Harvest>());
    /// # let [player] = party.gather();
    /// # let save_of_last_release = party.save(player);
    ///
    /// let mut party = Party::new(7, game);
    /// let player = party.open_save(save_of_last_release)?;
    /// assert_eq!(party.app(player).world().resource::<Harvest>().apples, 3);
    /// # Ok::<(), bevy_quorum::room::RoomError>(())
    /// ```
    ///
    /// # Errors
    /// Returns the error that a player would see. It names the type that can't be converted, and the call that solves
    /// the problem.
    ///
    /// # Panics
    /// Panics if the room has neither opened nor failed after a minute of virtual time.
    pub fn open_save(&mut self, save: RoomSave) -> Result<Guest, RoomError> {
        let guest = self.enter(Room::open("ws://in.process").starting_from(save));
        let has_ended = self.run_until(PATIENCE, |party| party.failure_of(guest).is_some() || party.has_loaded(guest));
        assert!(has_ended, "the save hasn't opened within a minute");
        self.run_for(SETTLING);
        self.failure_of(guest).map_or(Ok(guest), Err)
    }

    fn failure_of(&mut self, guest: Guest) -> Option<RoomError> {
        let world = self.app(guest).world_mut();
        world.query::<&RoomState>().iter(world).find_map(|state| match state {
            RoomState::Failed(error) => Some(error.clone()),
            _ => None,
        })
    }

    fn has_loaded(&mut self, guest: Guest) -> bool {
        let is_caught_up = self.room(guest).is_caught_up();
        let world = self.app(guest).world_mut();
        let has_levels = world.contains_resource::<SharedLevel>();
        let has_director = world.resource::<StateRegistry>().has_deltas();
        is_caught_up
            && (!has_levels || world.run_system_cached(everybody_has_loaded).unwrap_or(false))
            && (!has_director || world.run_system_cached(is_director).unwrap_or(false))
    }
}
