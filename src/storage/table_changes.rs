//! Translates writes into changes to a store's tables.

use super::{
    Identity,
    job::Job,
    record::{
        BALLOT, BASE, CHUNK_BYTES, COMMIT, GROUPS, INVITATION, KEY, LAST_SERIAL, ROOM, SESSION, SHELF_START,
        SHELF_VERSION, STATE_BYTES, STORE_VERSION, Table, VERSION, seal,
    },
    write_checks::Extent,
};
use crate::{
    raft::{Durable, LogIndex, LogPosition, Serial, Snapshot, Write},
    wire::{DECODE_BYTES_MAX, Invitation, encode},
};
use serde::Serialize;
use std::ops::RangeInclusive;

/// Write access to a store's tables, within one transaction.
pub(super) trait Tables {
    /// The database's error type.
    type Error;

    /// Sets a value in the meta table.
    fn set(&mut self, name: &'static str, sealed: &[u8]) -> Result<(), Self::Error>;

    /// Sets a record in a numbered table.
    fn insert(&mut self, table: Table, number: u64, sealed: &[u8]) -> Result<(), Self::Error>;

    /// Removes records from a numbered table.
    fn remove(&mut self, table: Table, numbers: RangeInclusive<u64>) -> Result<(), Self::Error>;
}

/// Applies writes within one transaction.
pub(super) struct Writer<T>(pub T);

impl<T: Tables> Writer<T> {
    /// Fills the tables of a new store.
    ///
    /// # Panics
    /// Panics if the founding state is inconsistent.
    pub fn create(&mut self, identity: &Identity, founding: &Durable) -> Result<(), T::Error> {
        self.initialize(identity)?;
        self.apply(&Extent::founding_write(identity, founding))?;
        self.last_serial(founding.last_serial)?;
        self.groups(1)
    }

    /// Writes a delayed commit index and a group of jobs. `groups` is the number of groups so far, including this one.
    pub fn write_group(&mut self, group: &[Job], hint: Option<LogIndex>, groups: u64) -> Result<(), T::Error> {
        if let Some(commit) = hint {
            self.commit(commit)?;
        }
        for job in group {
            match job {
                Job::Write(_, write) => self.apply(write)?,
                Job::Invitation(invitation) => self.invitation(invitation)?,
                Job::Replace(_, write, last_serial, key) => {
                    key.iter().try_for_each(|key| self.put(KEY, key.as_bytes()))?;
                    self.replace(write, *last_serial)?;
                }
                Job::Shelve(number, item) => self.shelve(SHELF_START + u64::from(*number), item.as_deref())?,
            }
        }
        self.groups(groups)
    }

    /// Writes the values that the founding write doesn't set.
    fn initialize(&mut self, identity: &Identity) -> Result<(), T::Error> {
        self.put(VERSION, &STORE_VERSION)?;
        self.put(KEY, identity.key.as_bytes())?;
        self.start_log()?;
        self.invitation(&identity.invitation)
    }

    fn start_log(&mut self) -> Result<(), T::Error> {
        self.put(BASE, &LogPosition::default())?;
        self.put(ROOM, &None::<&[u8]>)?;
        self.put(STATE_BYTES, &0_u64)?;
        self.put(SESSION, &None::<LogIndex>)
    }

    fn replace(&mut self, write: &Write, last_serial: Serial) -> Result<(), T::Error> {
        self.0.remove(Table::State, 0..=SHELF_START - 1)?;
        for table in [Table::Log, Table::Outbox] {
            self.0.remove(table, 0..=u64::MAX)?;
        }
        self.start_log()?;
        self.apply(write)?;
        self.last_serial(last_serial)
    }

    fn shelve(&mut self, number: u64, item: Option<&[u8]>) -> Result<(), T::Error> {
        self.put(VERSION, &SHELF_VERSION)?;
        match item {
            Some(item) => self.insert(Table::State, number, item),
            None => self.0.remove(Table::State, number..=number),
        }
    }

    fn invitation(&mut self, invitation: &Invitation) -> Result<(), T::Error> {
        self.put(INVITATION, invitation)
    }

    fn commit(&mut self, commit: LogIndex) -> Result<(), T::Error> {
        self.put(COMMIT, &commit)
    }

    fn last_serial(&mut self, serial: Serial) -> Result<(), T::Error> {
        self.put(LAST_SERIAL, &serial)
    }

    fn groups(&mut self, groups: u64) -> Result<(), T::Error> {
        self.put(GROUPS, &groups)
    }

    fn apply(&mut self, write: &Write) -> Result<(), T::Error> {
        if let Some(ballot) = &write.ballot {
            self.put(BALLOT, ballot)?;
        }
        if let Some(LogIndex(from)) = write.truncate_from {
            self.0.remove(Table::Log, from..=u64::MAX)?;
        }
        if let Some(snapshot) = &write.snapshot {
            self.snapshot(snapshot)?;
        }
        if let Some(base) = &write.compact {
            self.0.remove(Table::Log, 0..=base.index.0)?;
            self.put(BASE, base)?;
        }
        for entry in write.entries.iter() {
            self.insert(Table::Log, entry.index.0, &encoded(entry))?;
        }
        if let Some(commit) = write.commit {
            self.commit(commit)?;
        }
        if write.session.is_some() {
            self.put(SESSION, &write.session)?;
        }
        if let Some(Serial(settled)) = write.outbox_settled {
            self.0.remove(Table::Outbox, 0..=settled)?;
        }
        for (serial, body) in &write.outbox_put {
            self.insert(Table::Outbox, serial.0, body)?;
        }
        write.outbox_put.last().map_or(Ok(()), |(serial, _)| self.last_serial(*serial))
    }

    fn snapshot(&mut self, snapshot: &Snapshot) -> Result<(), T::Error> {
        self.put(ROOM, &Some(&snapshot.room()[..]))?;
        self.put(STATE_BYTES, &(snapshot.state.len() as u64))?;
        self.0.remove(Table::State, 0..=SHELF_START - 1)?;
        for (number, chunk) in (0_u64..).zip(snapshot.state.chunks(CHUNK_BYTES)) {
            self.insert(Table::State, number, chunk)?;
        }
        Ok(())
    }

    fn put<V: Serialize>(&mut self, name: &'static str, value: &V) -> Result<(), T::Error> {
        self.0.set(name, &seal(Table::Meta, name.as_bytes(), &encoded(value)))
    }

    fn insert(&mut self, table: Table, number: u64, value: &[u8]) -> Result<(), T::Error> {
        self.0.insert(table, number, &seal(table, &number.to_le_bytes(), value))
    }
}

/// Encodes a value and checks that it can be decoded again.
fn encoded<T: Serialize>(value: &T) -> Vec<u8> {
    let bytes = encode(value).expect("the core's types always have an encoding");
    assert!(bytes.len() <= DECODE_BYTES_MAX, "a value of {} bytes could not be read back", bytes.len());
    bytes
}
