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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The world.
    pub save: RoomSave,
    /// The number of its blobs that the save lacks, because this device doesn't have them.
    pub missing_blobs: usize,
}

/// Triggered on the room's entity in every app that is there when an owner [loads](Room::load) a save. By then, the app
/// shows the loaded world.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct SaveLoaded {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// Whether that happened before this app entered the room.
    pub replayed: bool,
}

/// Methods for saves. A room with a [store](Self::store) needs none of them to last.
impl Room {
    /// Saves the world as it is now. [`Saved`] follows in a moment, with the blobs.
    ///
    /// ```
    /// use bevy_ecs::prelude::*;
    /// use bevy_quorum::{prelude::*, replicate::{RoomSave, Saved}};
    ///
    /// fn save(room: Single<&Room>) -> Result {
    ///     Ok(room.save()?)
    /// }
    ///
    /// fn write(saved: On<Saved>) -> Result {
    ///     Ok(saved.save.write("farm.save")?)
    /// }
    ///
    /// fn load(room: Single<&Room>) -> Result {
    ///     room.load(&RoomSave::read("farm.save")?)?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the room has no world to save at the moment.
    pub fn save(&self) -> Result<(), SaveError> {
        let state = self.machine()?;
        let machine = state.lock();
        if !self.can_be_continued() || self.status.applied == LogIndex(0) || machine.is_restoring() {
            return Err(SaveError::NotReady);
        }
        self.complete(machine.save()?)
    }

    /// Saves one of the [copies](Self::copies) in the same way.
    ///
    /// # Errors
    /// Returns an error if the room has ended.
    pub fn save_copy(&self, copy: &RoomCopy) -> Result<(), SaveError> {
        self.complete(self.save_of(copy)?)
    }

    /// Replaces the world of this room for everybody. Its link, members and rules stay, and its time doesn't go back.
    ///
    /// Each player keeps the replaced world as a [copy](crate::replicate::CopyKept). Players who weren't in the saved world join it,
    /// and those who are absent leave it. [`Settled`](crate::replicate::Settled) reports the outcome, and [`SaveLoaded`] tells all apps.
    ///
    /// # Errors
    /// Returns an error if this player isn't an owner, or if the save doesn't fit this game or this room.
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

    /// Lets a new room begin with a saved world. If the save doesn't fit the game, the room fails before it creates its store.
    ///
    /// With [`or_resume`](Self::or_resume), the save is used only if no room is stored yet. So a game can ship a
    /// starting world.
    ///
    /// A hero belongs to its player's key, and a save has no keys. The opener is the same player as in the save if this app
    /// has played as that player since it started, or if both rooms are in one [profile](Self::profile). Otherwise, call
    /// [`as_player`](Self::as_player).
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
