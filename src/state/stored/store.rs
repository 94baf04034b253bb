//! The shared state in canonical bytes.

use super::{
    record::{Record, StoredType, number_of},
    records::Records,
};
use crate::{
    raft::{LogIndex, LogTime, MEMBERS_MAX, NodeId},
    room::StateError,
    state::{
        Blob, Build, Change, Descriptions, Envelope, Portable, SharedId, Value, ValueRef, ValueType,
        execution::{lasting_ids::LASTING_IDS, work::Work},
        types::registry::StateRegistry,
    },
    wire::{self, BlobKey, Cutoff, Rules},
};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, de::Error};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The maximum size of a room's shared state in bytes, which leaves room for the other parts of a snapshot. A command
/// that would exceed it is rejected.
pub(in crate::state) const STATE_BYTES_MAX: usize = 56 * 1024 * 1024;
/// The maximum size for spawning entities. The rest is reserved for changing them, so that a full room stays usable.
const SPAWN_BYTES_MAX: usize = 48 * 1024 * 1024;
/// How long the build of a member that has left still counts, in milliseconds of log time.
const ABSENCE_MAX_MS: u64 = 10 * 60 * 1_000;
/// What an entity counts towards that size, apart from its values.
pub(in crate::state) const ENTITY_BYTES: usize = 12;
/// The maximum size of a value's number and length.
const VALUE_BYTES: usize = 8;
/// How many records to step over before looking up the next one. A step takes a fraction of the time.
const STEPS_MAX: usize = 4;
const ID_JUMP_MAX: u64 = 1 << 36;

/// All shared entities and resources of a room. Equal states have equal bytes, and a clone shares its values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Store {
    /// The types of all values, in the order in which the room first used them. Records refer to them by position.
    pub(in crate::state) types: Vec<StoredType>,
    /// The last id given to an entity.
    pub(in crate::state) last_id: u64,
    /// The time of the last command.
    pub time: LogTime,
    /// The members that were in the room at that time.
    pub present: BTreeSet<NodeId>,
    /// The builds of the game that members play with.
    pub builds: BTreeMap<NodeId, MemberBuild>,
    pub(in crate::state) records: Records,
    #[serde(skip)]
    pub(in crate::state) bytes: usize,
    /// Follows the other fields in a [sealed](Self::seal_onto) store, unless it is empty. Releases 2 to 4 don't have it.
    #[serde(skip)]
    pub work: Work,
    /// Follows the work, unless it is empty. Releases 2 to 5 don't have it.
    #[serde(skip)]
    pub descriptions: Descriptions,
}

/// The build of the game that a member plays with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MemberBuild {
    pub build: Build,
    /// The entry in which the member said so.
    pub since: LogIndex,
    /// When the member left, if it isn't in the room.
    pub left: Option<LogTime>,
}

impl Store {
    /// Returns the number of entities, including the room itself.
    pub fn count(&self) -> usize {
        self.records.len()
    }

    /// Records the build of the game that a member plays with.
    pub fn set_build(&mut self, member: NodeId, since: LogIndex, build: Build) {
        self.builds.insert(member, MemberBuild { build, since, left: None });
        if self.builds.len() > MEMBERS_MAX {
            let absent = self.builds.iter().filter_map(|(member, build)| Some((build.left?, *member)));
            let longest = absent.min().map_or(member, |(_, member)| member);
            self.builds.remove(&longest);
        }
    }

    /// Records who is in the room. Members that haven't said which build they play with don't play.
    pub fn set_present(&mut self, mut nodes: BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        nodes.retain(|node| self.builds.contains_key(node));
        for (member, build) in &mut self.builds {
            build.left = if nodes.contains(member) { None } else { build.left.or(Some(self.time)) };
        }
        std::mem::replace(&mut self.present, nodes)
    }

    /// Returns the builds of the members that are in the room or have left it only recently. They may come back.
    pub fn current_builds(&self) -> impl Iterator<Item = (NodeId, &MemberBuild)> {
        let is_current =
            |build: &MemberBuild| build.left.is_none_or(|left| self.time.0 < left.0.saturating_add(ABSENCE_MAX_MS));
        self.builds.iter().filter(move |(_, build)| is_current(build)).map(|(member, build)| (*member, build))
    }

    /// Forgets the builds of those of these members that have left.
    pub fn forget_builds(&mut self, members: &BTreeSet<NodeId>) {
        self.builds.retain(|member, build| build.left.is_none() || !members.contains(member));
    }

    /// Stops counting the builds that can no longer enter the room.
    pub fn retire_builds(&mut self) {
        for member in self.builds.values_mut().filter(|member| member.build.is_retired()) {
            member.build = Build::unlisted();
        }
    }

    /// Returns whether everybody in the room, apart from `author`, has a build that can load saves and forget builds.
    pub fn others_know_saves(&self, author: NodeId) -> bool {
        let mut others = self.builds.iter().filter(|(member, it)| it.left.is_none() && **member != author);
        others.all(|(_, member)| member.build.understands(wire::LOAD, 0))
    }

    /// Records the room's rules. They are kept like a resource, but no build registers a type for them.
    pub fn set_rules(&mut self, rules: Rules) {
        let bytes = wire::encode(&rules).expect("rules contain only numbers").into();
        self.set(SharedId::ROOM, Rules::NAME, Some(&Value { version: 0, bytes }));
    }

    pub fn rules(&self) -> Option<Rules> {
        wire::decode(self.find(SharedId::ROOM, Rules::NAME)?.1, usize::MAX).ok()
    }

    /// Records that the past is withheld up to `index`. That is kept like the rules.
    pub fn set_cutoff(&mut self, index: LogIndex) {
        let cutoff = Cutoff { index, time: self.time, work: self.work.tally.decided.clone() };
        let bytes = wire::encode(&cutoff).expect("a cutoff contains only numbers").into();
        self.set(SharedId::ROOM, Cutoff::NAME, Some(&Value { version: 0, bytes }));
    }

    pub fn cutoff(&self) -> Option<Cutoff> {
        wire::decode(self.find(SharedId::ROOM, Cutoff::NAME)?.1, usize::MAX).ok()
    }

    /// Returns the entities that are different in a `later` state, or are gone there.
    pub fn replaced_in(&self, later: &Self) -> Self {
        let is_replaced =
            |(id, record): &(&SharedId, &Record)| **id != SharedId::ROOM && later.records.get(id) != Some(record);
        let records: BTreeMap<_, _> =
            self.records.iter().filter(is_replaced).map(|(id, it)| (*id, it.clone())).collect();
        let bytes = records.values().map(|record| record.0.len() + ENTITY_BYTES).sum();
        Self { types: self.types.clone(), last_id: self.last_id, records: records.into(), bytes, ..Self::default() }
    }

    /// Skips a random number of ids, so that no id names different entities on two branches. A room's first branch shuts
    /// out older builds, so they no longer hold back new commands.
    pub fn begin_branch(&mut self, random: u64, is_first: bool) {
        self.last_id += random % ID_JUMP_MAX;
        if is_first {
            self.builds.values_mut().for_each(|member| member.build = Build::unlisted());
        }
    }

    /// Returns only the resources.
    pub fn without_entities(&self) -> Self {
        let records: BTreeMap<_, _> = self.records.range(..=SharedId::ROOM).map(|(id, it)| (*id, it.clone())).collect();
        let bytes = records.values().map(|record| record.0.len() + ENTITY_BYTES).sum();
        Self { types: self.types.clone(), records: records.into(), bytes, ..Self::default() }
    }

    /// Removes everything except for the resources.
    pub fn remove_entities(&mut self) {
        let rest = self.without_entities();
        self.records = rest.records;
        self.bytes = rest.bytes;
    }

    pub fn last_id(&self) -> u64 {
        self.last_id
    }

    pub fn contains(&self, id: SharedId) -> bool {
        self.records.contains_key(&id)
    }

    fn find(&self, id: SharedId, name: &str) -> Option<(usize, &[u8])> {
        self.records.get(&id)?.values().find(|(number, _)| *self.types[*number].name == *name)
    }

    /// Returns the value of a registered type.
    pub fn get(&self, id: SharedId, name: &str) -> Option<Value> {
        let (number, bytes) = self.find(id, name)?;
        Some(Value { version: self.types[number].version, bytes: Bytes::copy_from_slice(bytes) })
    }

    /// Returns the same without copying it.
    pub fn get_ref(&self, id: SharedId, name: &str) -> Option<ValueRef<'_>> {
        let (number, bytes) = self.find(id, name)?;
        Some(ValueRef { version: self.types[number].version, bytes })
    }

    /// Returns whether the room has ever stored a value of a type.
    pub fn has_ever_had(&self, name: &str) -> bool {
        self.types.iter().any(|stored| *stored.name == *name)
    }

    /// Returns all values that one version of a type has written.
    pub fn values_of(&self, name: &str, version: u16) -> impl Iterator<Item = &[u8]> {
        let wanted = self.types.iter().position(|stored| stored.version == version && *stored.name == *name);
        let values = self.records.values().take_while(move |_| wanted.is_some()).flat_map(Record::values);
        values.filter(move |(number, _)| Some(*number) == wanted).map(|(_, bytes)| bytes)
    }

    /// Returns the changes that spawn an entity with all of its values.
    pub fn spawning(&self, id: SharedId, registry: &StateRegistry) -> Vec<Change> {
        let value = |(kind, of): (usize, &ValueType)| Some(Change::Set { id, kind, value: self.get(id, of.name)? });
        [Change::Spawn(id)].into_iter().chain(registry.types().filter_map(value)).collect()
    }

    /// Returns whether an entity has any value of a type.
    pub fn has_any(&self, id: SharedId, name: &str) -> bool {
        self.find(id, name).is_some()
    }

    /// Returns whether an entity has exactly this value.
    pub fn has(&self, id: SharedId, name: &str, version: u16, bytes: &[u8]) -> bool {
        self.find(id, name).is_some_and(|(number, value)| value == bytes && self.types[number].version == version)
    }

    /// Returns whether there is room for these changes. Changes that don't make the state larger always fit.
    pub fn fits(&self, changes: &[Change], registry: &StateRegistry) -> bool {
        let spawns = changes.iter().any(|change| matches!(change, Change::Spawn(_)));
        let limit = if spawns { SPAWN_BYTES_MAX } else { STATE_BYTES_MAX };
        let added = changes.iter().map(|change| match change {
            Change::Spawn(_) => ENTITY_BYTES,
            Change::Set { value, .. } => value.bytes.len() + VALUE_BYTES,
            Change::Despawn(_) | Change::Remove { .. } => 0,
        });
        let most = self.bytes + added.sum::<usize>();
        most <= limit || {
            // The exact size takes longer to compute, which matters only in an almost full room.
            let mut after = self.clone();
            changes.iter().for_each(|change| after.apply(change, registry));
            after.bytes <= self.bytes.max(limit)
        }
    }

    /// Returns the blobs that entities refer to.
    pub fn blobs(&self) -> impl Iterator<Item = BlobKey> {
        self.blobs_with_kinds().map(|blob| blob.key())
    }

    pub fn blobs_with_kinds(&self) -> impl Iterator<Item = Blob> {
        let has_any = self.types.iter().any(|of| *of.name == *Blob::NAME);
        self.records.values().take_while(move |_| has_any).flat_map(Record::values).filter_map(|(number, body)| {
            let StoredType { name, version } = &self.types[number];
            let envelope = Some(Envelope { name, version: *version, body }).filter(|value| value.name == Blob::NAME)?;
            envelope.open::<Blob>()
        })
    }

    /// Makes a change.
    pub fn apply(&mut self, change: &Change, registry: &StateRegistry) {
        match change {
            Change::Spawn(id) => {
                self.last_id = if id.is_lasting() { self.last_id + 1 } else { self.last_id.max(id.0) };
                self.records.insert(*id, Record::default());
                self.bytes += ENTITY_BYTES;
            }
            Change::Despawn(id) => {
                let former = self.records.remove(id);
                self.bytes -= former.map_or(0, |record| record.0.len() + ENTITY_BYTES);
            }
            Change::Set { id, kind, value } => self.set(*id, registry.get(*kind).name, Some(value)),
            Change::Remove { id, kind } => self.set(*id, registry.get(*kind).name, None),
        }
    }

    /// Replaces values, which are ordered by entity. Returns the changes that make a difference.
    pub fn replace(&mut self, mut changes: Vec<Change>, registry: &StateRegistry) -> Vec<Change> {
        if changes.is_empty() {
            return changes;
        }
        let mut number = (usize::MAX, 0);
        let mut records = self.records.range_mut(changes.first().map_or(SharedId::ROOM, Change::id)..);
        let (mut next, mut kept) = (records.next(), 0);
        for position in 0..changes.len() {
            let Change::Set { id, kind, value } = &changes[position] else { continue };
            let name = registry.get(*kind).name;
            if number.0 != *kind {
                number = (*kind, number_of(&mut self.types, name, value.version));
            }
            let is_before = |next: &Option<(&SharedId, _)>| next.as_ref().is_some_and(|(found, _)| **found < *id);
            for _ in 0..STEPS_MAX {
                if is_before(&next) {
                    next = records.next();
                }
            }
            if is_before(&next) {
                records = self.records.range_mut(*id..);
                next = records.next();
            }
            let is_different = match &mut next {
                Some((found, record)) if **found == *id => {
                    let before = record.0.len();
                    let is_different = record.set(&self.types, name, Some((number.1, &value.bytes)));
                    self.bytes = self.bytes - before + record.0.len();
                    is_different
                }
                // Only the room itself may lack a record, before its first resource changes.
                _ => {
                    self.set(*id, name, Some(value));
                    records = self.records.range_mut(*id..);
                    next = records.next();
                    true
                }
            };
            if is_different && kept < position {
                changes.swap(kept, position);
            }
            kept += usize::from(is_different);
        }
        changes.truncate(kept);
        changes
    }

    /// Sets or removes the values of one type, for the entities that exist. Calls `note` with those that make a difference.
    pub fn set_each<'a>(
        &mut self,
        of: &ValueType,
        values: impl Iterator<Item = (SharedId, Option<&'a [u8]>)>,
        mut note: impl FnMut(SharedId, Option<&'a [u8]>),
    ) {
        if of.is_resource && !self.contains(SharedId::ROOM) {
            self.set(SharedId::ROOM, of.name, None);
        }
        let number = number_of(&mut self.types, of.name, of.version);
        let records = &mut *self.records;
        for (id, value) in values {
            let Some(record) = records.get_mut(&id) else { continue };
            let before = record.0.len();
            let was_set = record.set(&self.types, of.name, value.map(|bytes| (number, bytes)));
            self.bytes = self.bytes - before + record.0.len();
            if was_set && (value.is_some() || record.0.len() < before) {
                note(id, value);
            }
        }
    }

    fn set(&mut self, id: SharedId, name: &str, value: Option<&Value>) {
        let value = value.map(|value| (number_of(&mut self.types, name, value.version), &*value.bytes));
        let record = self.records.entry(id).or_insert_with(|| {
            self.bytes += ENTITY_BYTES;
            Record::default()
        });
        let before = record.0.len();
        record.set(&self.types, name, value);
        self.bytes = self.bytes - before + record.0.len();
    }

    /// Returns the changes that turn `former` into this state.
    ///
    /// # Errors
    /// Returns an error if this build doesn't know one of the state's types.
    pub fn changes_since(&self, former: &Self, registry: &StateRegistry) -> Result<Vec<Change>, StateError> {
        let kind = |number: usize| {
            let name = &self.types[number].name;
            registry.by_name(name).ok_or_else(|| StateError::Unknown { name: name.clone() })
        };
        let mut changes = Vec::new();
        // Spawn first, so that components can refer to entities that come later.
        for id in self.records.keys().filter(|id| **id != SharedId::ROOM && !former.contains(**id)) {
            changes.push(Change::Spawn(*id));
        }
        for (id, record) in self.records.iter() {
            let before = former.records.get(id);
            if before.is_some_and(|before| Arc::ptr_eq(&before.0, &record.0)) {
                continue;
            }
            let same = |stored: &StoredType, bytes: &[u8]| {
                registry.ignores(&stored.name) || former.has(*id, &stored.name, stored.version, bytes)
            };
            for (number, bytes) in record.values().filter(|(number, bytes)| !same(&self.types[*number], bytes)) {
                let value = Value { version: self.types[number].version, bytes: Bytes::copy_from_slice(bytes) };
                changes.push(Change::Set { id: *id, kind: kind(number)?, value });
            }
            let is_gone = |name: &str| !record.values().any(|(number, _)| *self.types[number].name == *name);
            let before = before.into_iter().flat_map(Record::values).map(|(number, _)| &former.types[number].name);
            let gone = before.filter(|name| is_gone(name)).filter_map(|name| registry.by_name(name));
            changes.extend(gone.map(|kind| Change::Remove { id: *id, kind }));
        }
        if !self.contains(SharedId::ROOM) {
            let resources = former.records.get(&SharedId::ROOM).into_iter().flat_map(Record::values);
            let kinds = resources.filter_map(|(number, _)| registry.by_name(&former.types[number].name));
            changes.extend(kinds.map(|kind| Change::Remove { id: SharedId::ROOM, kind }));
        }
        // Despawn last, because the app despawns the children of an entity, too. They may have another parent by now.
        let gone = former.records.keys().filter(|id| **id != SharedId::ROOM && !self.contains(**id));
        changes.extend(gone.map(|id| Change::Despawn(*id)));
        Ok(changes)
    }

    /// Describes up to `count` differences between this state and another: entity, type, and both values.
    pub fn differences(&self, other: &Self, count: usize) -> Vec<String> {
        let ids = self.records.keys().chain(other.records.keys().filter(|id| !self.contains(**id)));
        let differing = ids.filter(|id| self.records.get(id) != other.records.get(id)).flat_map(|id| {
            let names = |store: &Self| -> Vec<Arc<str>> {
                let values = store.records.get(id).into_iter().flat_map(Record::values);
                values.map(|(number, _)| store.types[number].name.clone()).collect()
            };
            let mut names = [names(self), names(other)].concat();
            names.sort_unstable();
            names.dedup();
            let show =
                |store: &Self, name: &str| store.get(*id, name).map_or("nothing".into(), |value| hex(&value.bytes));
            names.into_iter().filter_map(move |name| {
                let (here, there) = (show(self, &name), show(other, &name));
                let owner = if *id == SharedId::ROOM { String::new() } else { format!(" of entity {id}") };
                (here != there).then(|| format!("{name}{owner} is {here} here and {there} on the other peers"))
            })
        });
        differing.take(count).collect()
    }

    /// Checks that every value has only one encoding. Otherwise, peers with the same state would store different bytes.
    ///
    /// # Errors
    /// Returns an error for the first value that has several.
    pub fn check_encodings(&self, registry: &StateRegistry) -> Result<(), StateError> {
        for (number, bytes) in self.records.values().flat_map(Record::values) {
            let StoredType { name, version } = &self.types[number];
            let kind = registry.by_name(name).map(|kind| registry.get(kind)).filter(|kind| kind.version == *version);
            let value = ValueRef { version: *version, bytes };
            if let Some(kind) = kind.filter(|kind| !kind.access.is_canonical(value)) {
                return Err(StateError::NotCanonical { name: kind.name });
            }
        }
        Ok(())
    }

    pub(in crate::state) fn is_valid(&self) -> bool {
        self.has_valid_head() && self.records.values().all(|record| record.is_valid(self.types.len()))
    }

    pub(in crate::state) fn has_valid_head(&self) -> bool {
        let is_unique = |(index, kind): (usize, &StoredType)| !self.types[..index].contains(kind);
        self.types.iter().enumerate().all(is_unique)
            && self.records.last_key_value().is_none_or(|(last, _)| last.0 <= self.last_id || last.is_lasting())
            && self
                .records
                .range(..SharedId(LASTING_IDS.start))
                .next_back()
                .is_none_or(|(last, _)| last.0 <= self.last_id)
    }
}

/// Returns the first bytes of a value in hexadecimal.
fn hex(bytes: &[u8]) -> String {
    const SHOWN: usize = 16;
    let shown: String = bytes.iter().take(SHOWN).map(|byte| format!("{byte:02x}")).collect();
    if bytes.len() > SHOWN { format!("{shown}… ({} bytes)", bytes.len()) } else { format!("0x{shown}") }
}

impl<'de> Deserialize<'de> for Store {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (types, last_id, time, present, builds, records): (_, _, _, _, _, BTreeMap<SharedId, Record>) =
            Deserialize::deserialize(deserializer)?;
        let bytes = records.values().map(|record| record.0.len() + ENTITY_BYTES).sum();
        let store = Self { types, last_id, time, present, builds, records: records.into(), bytes, ..Self::default() };
        if store.is_valid() { Ok(store) } else { Err(D::Error::custom("not a valid state")) }
    }
}

/// The beginning of an encoded [`Store`], up to its first record. That is the room's own, if it has one.
#[derive(Deserialize)]
pub(crate) struct StoreHead(Vec<StoredType>, StoreMiddle, SharedId, Record);

/// Everything between the types and the first record, including the number of records.
type StoreMiddle = (u64, LogTime, BTreeSet<NodeId>, BTreeMap<NodeId, MemberBuild>, u64);

impl StoreHead {
    pub fn rules(self) -> Option<Rules> {
        let Self(types, _middle, id, record) = self;
        let is_rules = |number: usize| types.get(number).is_some_and(|stored| *stored.name == *Rules::NAME);
        let (_, bytes) = record.values().find(|(number, _)| id == SharedId::ROOM && is_rules(*number))?;
        wire::decode(bytes, bytes.len()).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_keeps_its_values() {
        let (id, value) = (SharedId(1), |byte| Value { version: 0, bytes: Bytes::from(vec![byte; 4]) });
        let mut store = Store::default();
        store.set(id, "health", Some(&value(1)));
        store.set(id, "name", Some(&value(9)));
        let clone = store.clone();
        for byte in [2, 3] {
            store.set(id, "health", Some(&value(byte)));
            assert_eq!(store.get(id, "health"), Some(value(byte)));
            assert_eq!(store.get(id, "name"), Some(value(9)));
            assert_eq!(clone.get(id, "health"), Some(value(1)));
        }
    }
}
