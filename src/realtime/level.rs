//! What a room knows about its level: which one it is, what was placed in it, and who has loaded it.

use super::{Directing, Owner};
use crate::{
    raft::NodeId,
    replicate::app_state::placing::PlacedKey,
    state::{Decided, HandlerParam, Portable, Reject, RoomCommands, Shared, SharedChildOf, TypeUse, Value},
};
use bevy_ecs::{prelude::*, system::SystemParam};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A shared resource that says which level the room is playing. It exists after
/// [`share_levels`](super::RealtimeAppExt::share_levels). To change the level, use [`Levels`] in a handler.
#[derive(Resource, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedLevel {
    number: u32,
    /// Counts how often a level has begun.
    pub(crate) round: u32,
    /// A hash of the file from which the entities come, how many of them have come, and whether those are all. So a key
    /// that the room lacks afterwards was destroyed.
    pub(super) file: u64,
    pub(super) placed: u32,
    pub(super) is_placed: bool,
    /// The members that have loaded it, until it has started.
    pub(super) loaded: BTreeSet<NodeId>,
    pub(super) has_started: bool,
}

impl Portable for SharedLevel {
    const NAME: &'static str = "room:level";
}

impl SharedLevel {
    /// Returns the number of the current level. A new room starts with level 0.
    pub fn number(&self) -> u32 {
        self.number
    }

    pub(crate) fn file(&self) -> u64 {
        self.file
    }

    /// Returns the number of entities that the level has placed, or `None` if it hasn't started.
    pub(crate) fn started_with(&self) -> Option<u32> {
        self.has_started.then_some(self.placed)
    }
}

/// A system parameter with which a handler changes the room's level. The game has to call
/// [`share_levels`](super::RealtimeAppExt::share_levels).
#[derive(SystemParam)]
pub struct Levels<'w, 's> {
    level: ResMut<'w, SharedLevel>,
    placed: Shared<'w, 's, &'static PlacedKey>,
    room: RoomCommands<'w>,
}

impl HandlerParam for Levels<'_, '_> {
    fn uses(uses: &mut Vec<TypeUse>) {
        Res::<SharedLevel>::uses(uses);
    }
}

impl Levels<'_, '_> {
    /// Returns the current level's number.
    pub fn current(&self) -> u32 {
        self.level.number
    }

    /// Ends the current level and begins the level `number`. This despawns the current level's
    /// [`Placed`](super::Placed) entities, and every app gets the event [`LoadLevel`](super::LoadLevel). To restart the
    /// current level, pass its own number.
    pub fn begin(&mut self, number: u32) {
        self.clear();
        *self.level = SharedLevel { number, round: self.level.round.wrapping_add(1), ..SharedLevel::default() };
    }

    fn place(&mut self, pieces: &[Piece], owner: NodeId) {
        let Self { level, room, placed } = self;
        let has_children = pieces.iter().any(|piece| piece.parent.is_some());
        let earlier = (has_children && level.placed > 0).then(|| placed.iter()).into_iter().flatten();
        let mut ids: BTreeMap<_, _> = earlier.map(|(id, key)| (*key, id)).collect();
        for Piece { key, parent, is_owned, components } in pieces.iter().cloned() {
            let id = room.place([level.number.into(), level.round.into(), level.file], level.placed, key);
            if let Some(parent) = parent.and_then(|parent| ids.get(&parent)) {
                room.insert(id, SharedChildOf(*parent));
            }
            ids.insert(key, id);
            for (key, version, bytes) in components {
                room.insert_encoded(id, key, Value { version, bytes });
            }
            if is_owned {
                room.insert(id, Owner::adoptable(owner));
            }
            level.placed += 1;
        }
    }

    fn clear(&mut self) {
        self.placed.iter().for_each(|(id, _)| self.room.despawn(id));
    }
}

/// A loaded entity.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Piece {
    pub key: PlacedKey,
    pub parent: Option<PlacedKey>,
    pub is_owned: bool,
    /// Each with its type's key and version.
    pub components: Vec<(u32, u16, Bytes)>,
}

/// A step in loading the level of one round.
#[derive(Serialize, Deserialize)]
pub(super) struct LevelCommand(pub u32, pub Step);

#[derive(Serialize, Deserialize)]
pub(super) enum Step {
    /// Some of a file's entities, parents first and then in the order of their keys.
    Place {
        file: u64,
        first: u32,
        pieces: Vec<Piece>,
        is_last: bool,
    },
    Loaded,
    Start,
    /// Entities that an update has added. They count only if the level has placed `first` entities so far, because one that
    /// another app has added may have been destroyed since.
    Extend {
        first: u32,
        pieces: Vec<Piece>,
    },
}

impl Portable for LevelCommand {
    const NAME: &'static str = "quorum:level";
}

/// Several players propose the same, so a step that comes too late is no mistake.
pub(super) fn handle(
    command: In<Decided<LevelCommand>>,
    mut levels: Levels,
    directing: Directing,
) -> Result<(), Reject> {
    let LevelCommand(round, step) = &*command.value;
    let owner = directing.node().unwrap_or(command.author);
    match step {
        _ if *round != levels.level.round => {}
        Step::Extend { first, pieces } if levels.level.is_placed && levels.level.placed == *first => {
            levels.place(pieces, owner);
        }
        _ if levels.level.has_started => {}
        Step::Place { file, first, pieces, is_last } if !levels.level.is_placed => {
            // The only player with the other file may have left.
            if *first == 0 && *file != levels.level.file {
                levels.clear();
                (levels.level.file, levels.level.placed) = (*file, 0);
            }
            let level = &levels.level;
            let Some(known) = level.placed.checked_sub(*first).filter(|_| *file == level.file) else { return Ok(()) };
            levels.place(pieces.get(known as usize..).unwrap_or_default(), owner);
            levels.level.is_placed = *is_last;
        }
        Step::Loaded => _ = levels.level.loaded.insert(command.author),
        Step::Start if levels.level.is_placed => {
            (levels.level.has_started, levels.level.loaded) = (true, BTreeSet::new())
        }
        Step::Place { .. } | Step::Start | Step::Extend { .. } => {}
    }
    Ok(())
}
