//! Saves a room's world, and loads it into this room or a new one.

use super::game_state::GameState;
use crate::{
    blobs::Content,
    raft::{LogIndex, LogTime, Permission},
    replicate::{
        Archive, Proposal, Room, RoomHandle, app_state::shared_state::SharedState, entering::player_key::RecentKeys,
        machine::Machine,
    },
    room::{
        Beginning, BlobRequest, OpenMode, Request, RoomCopy, RoomError, RoomSave, SaveError, StartingPoint,
        StoreOptions,
    },
    state::{self, Archived, Blob, Load, StateRegistry, StateWorld, Store},
    wire::BlobKey,
};
use bevy_ecs::prelude::*;
use bytes::Bytes;

/// Triggered on the room's entity with the result of [`Room::save`] or [`Room::save_copy`], in the order of those calls.
#[derive(EntityEvent, Clone, Debug)]
#[non_exhaustive]
pub struct Saved {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The saved world. Write it to a file, or turn it into bytes.
    pub save: RoomSave,
    /// The number of blobs that the world refers to but the save lacks, because this device doesn't have them.
    pub missing_blobs: usize,
}

/// Triggered on the room's entity, in every app in the room, when an owner [loads](Room::load) a save. The app already
/// shows the loaded world by then.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct SaveLoaded {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// Whether the save was loaded before this app entered the room.
    pub replayed: bool,
}

/// # Saving and loading
///
/// A *save* is a world that the game can write to a file. A room with a [store](Self::store) keeps its state without
/// any saves.
impl Room {
    /// Makes a save of the world as it is now. The save contains the shared state and its blobs, and arrives a moment
    /// later in the [`Saved`] event.
    ///
    /// ```no_run
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn save_on_f5(room: Single<&Room>, keys: Res<ButtonInput<KeyCode>>) -> Result {
    ///     if keys.just_pressed(KeyCode::F5) {
    ///         room.save()?;
    ///     }
    ///     Ok(())
    /// }
    ///
    /// fn write_file(saved: On<Saved>) -> Result {
    ///     Ok(saved.save.write("farm.save")?)
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).add_systems(Update, save_on_f5).add_observer(write_file);
    /// ```
    ///
    /// # Errors
    /// Returns an error if the room has no world to save at the moment, for example because it is still loading or has
    /// ended.
    pub fn save(&self) -> Result<(), SaveError> {
        let state = self.machine()?;
        let machine = state.lock();
        if !self.can_be_continued() || self.status.applied == LogIndex(0) || machine.is_restoring() {
            return Err(SaveError::NotReady);
        }
        self.complete(machine.save()?)
    }

    /// Makes a save of one of the [`copies`](Self::copies). The save arrives a moment later in the [`Saved`] event.
    ///
    /// # Errors
    /// Returns an error if the room has ended, or if the copy is damaged.
    pub fn save_copy(&self, copy: &RoomCopy) -> Result<(), SaveError> {
        self.complete(self.save_of(copy)?)
    }

    /// Replaces the room's world with a saved one, for every player. Only an owner can do this.
    ///
    /// The room keeps its invitation, its members and its rules, and its time doesn't go back. Each player keeps the
    /// replaced world as a [copy](Self::copies). Players who are in the room but weren't in the saved world get a
    /// [`Joined`](crate::state::Joined), and players in the save who are absent now get a [`Left`](crate::state::Left).
    ///
    /// [`Settled`](crate::replicate::Settled) reports the outcome to this app, and every app gets the [`SaveLoaded`]
    /// event.
    ///
    /// ```no_run
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn load_on_f9(room: Single<&Room>, keys: Res<ButtonInput<KeyCode>>) -> Result {
    ///     if keys.just_pressed(KeyCode::F9) {
    ///         room.load(&RoomSave::read("farm.save")?)?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the app hasn't [caught up](Self::is_caught_up), if this player isn't an owner, if this build
    /// of the game can't read the save, or if the save is too large for the room.
    pub fn load(&self, save: &RoomSave) -> Result<Proposal, SaveError> {
        let state = self.machine()?;
        let handle = self.handle.as_ref().filter(|_| self.is_caught_up()).ok_or(SaveError::NotReady)?;
        if self.status.permission != Some(Permission::Owner) {
            return Err(SaveError::NotOwner);
        }
        let registry = state.lock().state().registry().clone();
        let (store, blobs) = open(save, registry)?;
        let sealed = Bytes::from(store.seal());
        let limit = state.lock().state().store().load_bytes_max();
        if sealed.len() > limit {
            return Err(SaveError::NoSpace { bytes: sealed.len(), limit });
        }
        add_blobs(handle, blobs);
        // A witness learns of blobs only from announcements and snapshots.
        for blob in store.blobs().filter_map(|BlobKey { id, length }| Blob::new(id, length as usize, "bin")) {
            handle.request(Request::Announce(state::announce(&blob)));
        }
        for part in Load::parts(&sealed) {
            handle.request(Request::Announce(state::seal(&part).expect("numbers and bytes always encode")));
        }
        handle.propose(&Load::finish(&sealed)).map_err(|_| SaveError::NotReady)
    }

    /// Makes one of the [copies](Self::copies) the room's world again, as [`load`](Self::load) does with a save.
    ///
    /// # Errors
    /// Returns the same errors as [`load`](Self::load).
    pub fn restore_copy(&self, copy: &RoomCopy) -> Result<Proposal, SaveError> {
        self.load(&self.save_of(copy)?)
    }

    /// Makes a new room start with a saved world. If this build of the game can't read the save, the room fails before
    /// it creates its store.
    ///
    /// With [`or_resume`](Self::or_resume), the save is used only if no room is stored yet. A game can use that to ship
    /// a starting world.
    ///
    /// A hero belongs to its player's key, and a save contains no keys. The player who opens the room gets their hero
    /// back if this app has played as that player since it started, or if the old room and the new one are in the same
    /// [`profile`](Self::profile). Otherwise, call [`as_player`](Self::as_player).
    ///
    /// ```no_run
    /// # use bevy_quorum::{prelude::*, replicate::{PlayerKey, RoomSave}};
    /// let room = Room::open("wss://signal.example").lasting().store("new-farm").starting_from(RoomSave::read("farm.save")?);
    /// let room = room.as_player(PlayerKey::of_store("old-farm")?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn starting_from(self, save: RoomSave) -> Self {
        self.with_entry(|entry| entry.save = Some(save))
    }

    fn machine(&self) -> Result<SharedState, SaveError> {
        self.handle.as_ref().filter(|handle| !handle.is_closed()).ok_or(SaveError::NotReady)?;
        self.machine.upgrade().filter(|_| !self.is_watcher).map(SharedState).ok_or(SaveError::Unsupported)
    }

    fn save_of(&self, copy: &RoomCopy) -> Result<RoomSave, SaveError> {
        let registry = self.machine()?.lock().state().registry().clone();
        match copy.save() {
            Some(save) => Ok(save.clone()),
            None => Ok(Machine::save_of(registry, &copy.stretch().ok_or(SaveError::Damaged)?)?),
        }
    }

    fn complete(&self, save: RoomSave) -> Result<(), SaveError> {
        self.request(Request::Save(save)).then_some(()).ok_or(SaveError::NotReady)
    }
}

/// The blobs of the save that a room begins with, until its store is open.
pub(in crate::replicate) struct StartingBlobs {
    /// The commit index of a store that has nothing but the save.
    index: LogIndex,
    blobs: Vec<Content>,
}

impl StartingBlobs {
    /// Adds the blobs, unless the room has resumed a store that is beyond the save.
    pub fn add_to(self, room: &RoomHandle, stored: LogIndex) {
        if stored == self.index {
            add_blobs(room, self.blobs);
        }
    }
}

/// Makes a room begin with a save if its store is new.
pub(in crate::replicate) fn begin_with(
    save: &RoomSave,
    store: &mut StoreOptions,
    registry: StateRegistry,
    recent_keys: Option<&RecentKeys>,
) -> Result<Option<StartingBlobs>, RoomError> {
    let may_resume = match store.mode {
        OpenMode::Open { .. } => false,
        OpenMode::OpenOrResume { .. } => true,
        _ => return Err(RoomError::Unsupported("only a new room can start from a save; call `load` in any other")),
    };
    match prepare(save, &mut store.beginning, registry, recent_keys) {
        // A stored room doesn't need the save.
        Err(error) if may_resume => {
            store.beginning.world = Some(Err(error));
            Ok(None)
        }
        prepared => prepared.map(Some),
    }
}

fn prepare(
    save: &RoomSave,
    beginning: &mut Beginning,
    registry: StateRegistry,
    recent_keys: Option<&RecentKeys>,
) -> Result<StartingBlobs, RoomError> {
    let (mut shared, blobs) = open(save, registry).map_err(RoomError::Save)?;
    if beginning.key.is_none() {
        beginning.key = recent_keys.and_then(|keys| keys.find(|player| shared.knows_player(player)));
    }
    // The former members would hold back new commands.
    shared.builds.clear();
    let time = LogTime(shared.time.0 - shared.work.ahead_ms);
    let state = GameState { shared, ..GameState::default() }.seal()?;
    let index = save.index.max(LogIndex(1));
    beginning.world = Some(Ok(StartingPoint { index, time, state }));
    Ok(StartingBlobs { index, blobs })
}

fn add_blobs(room: &RoomHandle, blobs: Vec<Content>) {
    blobs.into_iter().for_each(|content| _ = room.request(Request::Blob(BlobRequest::Add(content))));
}

/// Returns a save's state and blobs, if this build can read all of its values.
fn open(save: &RoomSave, registry: StateRegistry) -> Result<(Store, Vec<Content>), SaveError> {
    let store = GameState::open(&save.state).ok().map(|state| state.shared).filter(Store::can_go_on);
    let mut state = StateWorld::restored(registry, store.ok_or(SaveError::Damaged)?)?;
    state.check_types()?;
    let mut blobs: Vec<_> = save.blobs.iter().cloned().filter_map(Content::new).collect();
    if let Some((commands, content)) = Archive::read(&save.archive).and_then(|archive| archive.finished(save.index)) {
        state.report_archived(&Archived { commands }, save.index);
        blobs.push(content);
    }
    Ok((state.store().clone(), blobs))
}
