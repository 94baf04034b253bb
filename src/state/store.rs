//! The shared state in canonical bytes.

use super::{Blob, Build, Change, Envelope, Portable, SharedId, Value, ValueRef, registry::StateRegistry};
use crate::{
    raft::{LogIndex, LogTime, MEMBERS_MAX, NodeId},
    room::StateError,
    wire::{self, BlobKey, Rules},
};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, de::Error};
use std::{
    collections::{BTreeMap, BTreeSet},
    iter::from_fn,
    sync::Arc,
};

/// The maximum size of a room's shared state in bytes, which leaves room for the other parts of a snapshot. A command
/// that would exceed it is rejected.
const STATE_BYTES_MAX: usize = 56 * 1024 * 1024;
/// The maximum size for spawning entities. The rest is reserved for changing them, so that a full room stays usable.
const SPAWN_BYTES_MAX: usize = 48 * 1024 * 1024;
/// How long the build of a member that has left still counts, in milliseconds of log time.
const ABSENCE_MAX_MS: u64 = 10 * 60 * 1_000;
/// What an entity counts towards that size, apart from its values.
const ENTITY_BYTES: usize = 12;
/// The maximum size of a value's number and length.
const VALUE_BYTES: usize = 8;
/// How many records to step over before looking up the next one. A step takes a fraction of the time.
const STEPS_MAX: usize = 4;

/// All shared entities and resources of a room. Equal states have equal bytes, and a clone shares its values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Store {
    /// The types of all values, in the order in which the room first used them. Records refer to them by position.
    types: Vec<StoredType>,
    /// The last id given to an entity.
    last_id: u64,
    /// The time of the last command.
    pub time: LogTime,
    /// The members that were in the room at that time.
    pub present: BTreeSet<NodeId>,
    /// The builds of the game that members play with.
    pub builds: BTreeMap<NodeId, MemberBuild>,
    records: BTreeMap<SharedId, Record>,
    #[serde(skip)]
    bytes: usize,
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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StoredType {
    name: Arc<str>,
    version: u16,
}

/// The values of one entity, ordered by the numbers of their types. Each is stored as number, length and bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record(Arc<[u8]>);

impl Store {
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
        let is_current = |build: &MemberBuild| build.left.is_none_or(|left| self.time.0 < left.0 + ABSENCE_MAX_MS);
        self.builds.iter().filter(move |(_, build)| is_current(build)).map(|(member, build)| (*member, build))
    }

    /// Records the room's rules. They are kept like a resource, but no build registers a type for them.
    pub fn set_rules(&mut self, rules: Rules) {
        let bytes = wire::encode(&rules).expect("rules contain only numbers").into();
        self.set(SharedId::ROOM, Rules::NAME, Some(&Value { version: 0, bytes }));
    }

    /// Returns only the resources.
    pub fn without_entities(&self) -> Self {
        let records: BTreeMap<_, _> = self.records.range(..=SharedId::ROOM).map(|(id, it)| (*id, it.clone())).collect();
        let bytes = records.values().map(|record| record.0.len() + ENTITY_BYTES).sum();
        Self { types: self.types.clone(), records, bytes, ..Self::default() }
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
        self.records.values().flat_map(Record::values).filter_map(|(number, body)| {
            let StoredType { name, version } = &self.types[number];
            let envelope = Some(Envelope { name, version: *version, body }).filter(|value| value.name == Blob::NAME)?;
            envelope.open::<Blob>().map(|blob| blob.key())
        })
    }

    /// Makes a change.
    pub fn apply(&mut self, change: &Change, registry: &StateRegistry) {
        match change {
            Change::Spawn(id) => {
                self.last_id = self.last_id.max(id.0);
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

    /// Adds those of these values that the state lacks.
    pub fn complete(mut self, values: &[Change], registry: &StateRegistry) -> Self {
        for change in values {
            if matches!(change, Change::Set { id, kind, .. } if !self.has_any(*id, registry.get(*kind).name)) {
                self.apply(change, registry);
            }
        }
        self
    }

    /// Replaces values, which are ordered by entity. Returns the changes that make a difference.
    pub fn replace(&mut self, mut changes: Vec<Change>, registry: &StateRegistry) -> Vec<Change> {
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
        for (id, record) in &self.records {
            let before = former.records.get(id);
            if before.is_some_and(|before| Arc::ptr_eq(&before.0, &record.0)) {
                continue;
            }
            let same = |stored: &StoredType, bytes: &[u8]| {
                *stored.name == *Rules::NAME || former.has(*id, &stored.name, stored.version, bytes)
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

    fn is_valid(&self) -> bool {
        let is_unique = |(index, kind): (usize, &StoredType)| !self.types[..index].contains(kind);
        self.types.iter().enumerate().all(is_unique)
            && self.records.last_key_value().is_none_or(|(last, _)| last.0 <= self.last_id)
            && self.records.values().all(|record| record.is_valid(self.types.len()))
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
        let store = Self { types, last_id, time, present, builds, records, bytes };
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

impl Default for Record {
    fn default() -> Self {
        Self(Arc::new([]))
    }
}

/// Returns the number of a type. The first value of a type gives it one.
fn number_of(types: &mut Vec<StoredType>, name: &str, version: u16) -> usize {
    let known = types.iter().position(|known| known.version == version && *known.name == *name);
    known.unwrap_or_else(|| {
        types.push(StoredType { name: name.into(), version });
        types.len() - 1
    })
}

impl Record {
    /// Replaces the value of a type, or removes it. Returns `false` if that makes no difference.
    fn set(&mut self, types: &[StoredType], name: &str, value: Option<(usize, &[u8])>) -> bool {
        if let Some((number, bytes)) = value
            && let Some(is_different) = self.overwrite(number, bytes)
        {
            return is_different;
        }
        let others = self.values().filter(|(number, _)| *types[*number].name != *name);
        *self = Self::new(others, value);
        true
    }

    /// Combines the `others`, which are ordered, with one more value.
    fn new<'a>(others: impl Iterator<Item = (usize, &'a [u8])>, added: Option<(usize, &'a [u8])>) -> Self {
        let mut values: Vec<_> = others.chain(added).collect();
        values.sort_unstable_by_key(|(number, _)| *number);
        let mut bytes = Vec::with_capacity(values.iter().map(|(_, value)| value.len() + 4).sum());
        for (number, value) in values {
            put_number(&mut bytes, number);
            put_number(&mut bytes, value.len());
            bytes.extend_from_slice(value);
        }
        Self(bytes.into())
    }

    /// Overwrites a value with one of the same length, which saves copying the others. Returns whether it differs, or
    /// `None` if there is no such value or if a clone shares the bytes.
    fn overwrite(&mut self, number: usize, value: &[u8]) -> Option<bool> {
        let mut rest = &*self.0;
        loop {
            let (found, length) = (take_number(&mut rest)?, take_number(&mut rest)?);
            let start = self.0.len() - rest.len();
            let former = rest.split_off(..length)?;
            if found != number {
                continue;
            }
            if former == value {
                return Some(false);
            }
            let bytes = Arc::get_mut(&mut self.0).filter(|_| length == value.len())?;
            bytes[start..start + length].copy_from_slice(value);
            return Some(true);
        }
    }

    /// Returns the values with the numbers of their types. Stops at a malformed one.
    fn values(&self) -> impl Iterator<Item = (usize, &[u8])> {
        let mut rest = &*self.0;
        from_fn(move || {
            let number = take_number(&mut rest)?;
            let length = take_number(&mut rest)?;
            Some((number, rest.split_off(..length)?))
        })
    }

    /// Returns whether this is what [`Self::new`] would create.
    fn is_valid(&self, types: usize) -> bool {
        let numbers = || self.values().map(|(number, _)| number);
        let sizes = self.values().map(|(number, value)| number_size(number) + number_size(value.len()) + value.len());
        // A longer form of a number, or anything after the last value, would make the record larger.
        let is_shortest = sizes.sum::<usize>() == self.0.len();
        is_shortest && numbers().all(|number| number < types) && numbers().is_sorted_by(|a, b| a < b)
    }
}

/// Appends a number in as few bytes as possible (LEB128).
fn put_number(bytes: &mut Vec<u8>, mut number: usize) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Returns the number of bytes that [`put_number`] appends.
fn number_size(number: usize) -> usize {
    (usize::BITS - number.leading_zeros()).max(1).div_ceil(7) as usize
}

/// Removes a number of at most four bytes from the front.
fn take_number(rest: &mut &[u8]) -> Option<usize> {
    let mut number = 0;
    for shift in [0, 7, 14, 21] {
        let byte = *rest.split_off_first()?;
        number |= usize::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_shortest_form_of_a_record_is_valid() {
        let value = [7; 200];
        let record = Record::new([(0, &value[..1]), (130, &value)].into_iter(), None);
        assert!(record.is_valid(131) && !record.is_valid(130));
        for invalid in [&[0x80, 0, 1, 7][..], &[0, 0x81, 0, 7], &[0, 1, 7, 0], &[0, 2, 7], &[1, 0, 0, 0], &[0, 0, 0, 0]]
        {
            assert!(!Record(invalid.into()).is_valid(2), "{invalid:?}");
        }
    }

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
