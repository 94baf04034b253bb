//! Reads and checks a store's entire contents.

use super::{
    Damage, Identity, Shelf,
    record::{
        BALLOT, BASE, COMMIT, GROUPS, INVITATION, KEY, LAST_SERIAL, ROOM, SESSION, SHELF_START, SHELF_VERSION,
        STATE_BYTES, STORE_VERSION, Table, VERSION, unseal,
    },
};
use crate::{
    raft::{Durable, Entry, LogIndex, LogPosition, SNAPSHOT_BYTES_MAX, Serial, Snapshot},
    wire::{DECODE_BYTES_MAX, decode_canonical},
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use serde::{Serialize, de::DeserializeOwned};
use std::{collections::BTreeMap, sync::Arc};

/// The contents of a store.
#[derive(Debug)]
pub(crate) struct Contents {
    pub identity: Identity,
    pub durable: Durable,
    pub shelf: Shelf,
    /// The number of transactions completed so far.
    pub groups: u64,
}

/// Why a store can't be used.
#[derive(Debug)]
pub(crate) enum Refusal<E> {
    Version(u16),
    Damage(Damage),
    /// An old store has this many bytes, which don't fit into the snapshot of a new one.
    TooLarge(usize),
    Database(E),
}

impl<E> From<Damage> for Refusal<E> {
    fn from(damage: Damage) -> Self {
        Self::Damage(damage)
    }
}

/// A function that is called with each record in a numbered table.
pub(crate) type Each<'a, E> = &'a mut dyn FnMut(u64, &[u8]) -> Result<(), Refusal<E>>;

/// Read access to a store's tables.
pub(crate) trait Records {
    /// The database's error type.
    type Error;

    /// Reads a value from the meta table.
    fn get(&self, name: &'static str) -> Result<Option<Vec<u8>>, Self::Error>;

    /// Visits the records in a numbered table, in order.
    fn each(&self, table: Table, each: Each<Self::Error>) -> Result<(), Refusal<Self::Error>>;
}

/// Reads the whole store. Returns the first damage it finds.
pub(super) fn read<R: Records>(records: &R) -> Result<Contents, Refusal<R::Error>> {
    let meta = Meta(records);
    let shelf = match meta.value(VERSION)? {
        STORE_VERSION => Shelf::new(),
        // Earlier versions only have fewer kinds of items, and the states of version 7 have no schemas.
        6..=SHELF_VERSION => read_shelf(records)?,
        found => return Err(Refusal::Version(found)),
    };
    let identity = Identity { key: SigningKey::from_bytes(&meta.value(KEY)?), invitation: meta.value(INVITATION)? };
    let base: LogPosition = meta.value(BASE)?;
    let durable = Durable {
        ballot: meta.value(BALLOT)?,
        snapshot: read_snapshot(&meta)?.map(Arc::new),
        base,
        log: read_log(records, base.index, |entry: &Entry| entry.index)?,
        commit: meta.value(COMMIT)?,
        session: meta.value(SESSION)?,
        outbox: read_outbox(records)?,
        last_serial: meta.value(LAST_SERIAL)?,
    };
    check(&durable)?;
    Ok(Contents { identity, durable, shelf, groups: meta.value(GROUPS)? })
}

/// The table of named values.
pub(crate) struct Meta<'a, R>(pub &'a R);

impl<R: Records> Meta<'_, R> {
    pub fn value<T: Serialize + DeserializeOwned>(&self, what: &'static str) -> Result<T, Refusal<R::Error>> {
        let sealed = self.0.get(what).map_err(Refusal::Database)?.ok_or(Damage::Value { what })?;
        let bytes = unseal(Table::Meta, what.as_bytes(), &sealed).ok_or(Damage::Value { what })?;
        decode_canonical(bytes, DECODE_BYTES_MAX).map_err(|_| Damage::Value { what }.into())
    }
}

fn read_snapshot<R: Records>(meta: &Meta<R>) -> Result<Option<Snapshot>, Refusal<R::Error>> {
    let Some((room, state)) = read_state(meta)? else { return Ok(None) };
    Ok(Some(Snapshot::from_parts(&room, state).ok_or(Damage::Value { what: "snapshot" })?))
}

/// Reads both parts of the snapshot without decoding them: the room's own, and the game's state.
pub(crate) fn read_state<R: Records>(meta: &Meta<R>) -> Result<Option<(Bytes, Bytes)>, Refusal<R::Error>> {
    let damage = || Refusal::from(Damage::Value { what: "snapshot" });
    let room: Option<Bytes> = meta.value(ROOM)?;
    let size = usize::try_from(meta.value::<u64>(STATE_BYTES)?).ok().filter(|size| *size <= SNAPSHOT_BYTES_MAX);
    let size = size.ok_or_else(damage)?;
    let (mut state, mut next) = (Vec::with_capacity(size), 0_u64);
    meta.0.each(Table::State, &mut |number, sealed| {
        if number >= SHELF_START {
            return Ok(());
        }
        let chunk = unseal(Table::State, &next.to_le_bytes(), sealed).filter(|_| number == next);
        let chunk = chunk.filter(|chunk| state.len() + chunk.len() <= size).ok_or_else(damage)?;
        state.extend_from_slice(chunk);
        next += 1;
        Ok(())
    })?;
    match room {
        _ if state.len() != size => Err(damage()),
        None if size == 0 => Ok(None),
        None => Err(damage()),
        Some(room) => Ok(Some((room, state.into()))),
    }
}

pub(crate) fn read_log<R: Records, E: Serialize + DeserializeOwned>(
    records: &R,
    base: LogIndex,
    index_of: fn(&E) -> LogIndex,
) -> Result<Vec<E>, Refusal<R::Error>> {
    let mut log: Vec<E> = Vec::new();
    records.each(Table::Log, &mut |number, sealed| {
        let index = LogIndex(base.0.saturating_add(log.len() as u64 + 1));
        let bytes = unseal(Table::Log, &number.to_le_bytes(), sealed);
        let entry = bytes.and_then(|bytes| decode_canonical::<E>(bytes, DECODE_BYTES_MAX).ok());
        let entry = entry.filter(|entry| index_of(entry) == index && number == index.0);
        log.push(entry.ok_or(Damage::Entry { index })?);
        Ok(())
    })?;
    Ok(log)
}

fn read_shelf<R: Records>(records: &R) -> Result<Shelf, Refusal<R::Error>> {
    let mut shelf = Shelf::new();
    records.each(Table::State, &mut |key, sealed| {
        if let Some(number) = key.checked_sub(SHELF_START) {
            let item = u32::try_from(number).ok().zip(unseal(Table::State, &key.to_le_bytes(), sealed));
            let (number, item) = item.ok_or(Damage::Value { what: "shelf" })?;
            shelf.insert(number, Bytes::copy_from_slice(item));
        }
        Ok(())
    })?;
    Ok(shelf)
}

pub(crate) fn read_outbox<R: Records>(records: &R) -> Result<BTreeMap<Serial, Bytes>, Refusal<R::Error>> {
    let mut outbox = BTreeMap::new();
    records.each(Table::Outbox, &mut |number, sealed| {
        let body = unseal(Table::Outbox, &number.to_le_bytes(), sealed).ok_or(Damage::Value { what: "outbox" })?;
        outbox.insert(Serial(number), Bytes::copy_from_slice(body));
        Ok(())
    })?;
    Ok(outbox)
}

/// Checks that the values are consistent with each other.
fn check(durable: &Durable) -> Result<(), Damage> {
    let last = durable.log.last().map_or(durable.base.index, |entry| entry.index);
    let snapshot = durable.snapshot.as_ref().map_or(LogIndex(0), |snapshot| snapshot.position.index);
    if durable.commit > last {
        return Err(Damage::Entry { index: last.next() });
    }
    if durable.base.index > snapshot || snapshot > durable.commit {
        return Err(Damage::Value { what: "snapshot" });
    }
    check_outbox(&durable.outbox, durable.last_serial)
}

pub(crate) fn check_outbox(outbox: &BTreeMap<Serial, Bytes>, last_serial: Serial) -> Result<(), Damage> {
    match (outbox.first_key_value(), outbox.last_key_value()) {
        (_, Some((last, _))) if *last > last_serial => Err(Damage::Value { what: LAST_SERIAL }),
        // Commands are numbered without gaps and settled in order.
        (Some((first, _)), Some(_)) if last_serial.0 - first.0 + 1 != outbox.len() as u64 => {
            Err(Damage::Value { what: "outbox" })
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_outbox(serials: &[u64], last: u64) -> Durable {
        let outbox = serials.iter().map(|serial| (Serial(*serial), Bytes::new())).collect();
        Durable { outbox, last_serial: Serial(last), ..Durable::default() }
    }

    #[test]
    fn an_outbox_with_a_missing_command_is_damaged() {
        for (serials, last) in [(&[][..], 7), (&[1, 2, 3], 3), (&[3], 3)] {
            assert_eq!(check(&with_outbox(serials, last)), Ok(()));
        }
        for (serials, last) in [(&[1, 3][..], 3), (&[1, 2], 3), (&[2, 3], 2)] {
            assert!(matches!(check(&with_outbox(serials, last)), Err(Damage::Value { .. })), "{serials:?} of {last}");
        }
    }
}
