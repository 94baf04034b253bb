//! A write-ahead record for each group of changes.
//!
//! IndexedDB transactions are atomic and commit automatically once they have no more requests. But when Firefox closes
//! a page, it may stop the script at any point and commit the requests made so far. Every transaction therefore first
//! stores the whole group as one record, then makes its changes, and finally deletes the record. If a record is found
//! when the store is opened, its changes are made again, which is harmless because they are idempotent.

use super::super::{
    Damage, STORE_VERSION,
    load::Refusal,
    record::Table,
    table_changes::{Tables, Writer},
};
use crate::migrate::store_2::FORMER_VERSION;
use indexed_db_futures::{BuildPrimitive, KeyRange, error::Error, transaction::Transaction};
use js_sys::{Array, Uint8Array};
use std::{convert::Infallible, ops::RangeInclusive};
use wasm_bindgen::{JsCast, JsValue};

pub(super) const TABLES: [Table; 4] = [Table::Meta, Table::Log, Table::State, Table::Outbox];
/// The name of an unfinished group in the meta table.
pub(super) const UNFINISHED: &str = "unfinished group";
/// The highest record number. Keys are floating-point numbers, which are exact up to this value.
const NUMBER_MAX: u64 = 1 << 53;

/// The changes of one transaction, in order.
pub(super) struct Group {
    /// The [`STORE_VERSION`], then an array for each change. An array that puts a value contains the table's name, the
    /// key and the sealed value. One that removes records contains the table's name and the first and last record
    /// numbers.
    record: Array,
    /// Whether the record is already in the database.
    is_stored: bool,
}

pub(super) enum Change {
    Put { table: Table, key: JsValue, sealed: Uint8Array },
    Remove { table: Table, first: f64, last: f64 },
}

impl Group {
    /// Collects everything that `write` writes.
    pub fn of(write: impl FnOnce(&mut Writer<Self>) -> Result<(), Infallible>) -> Self {
        let mut writer = Writer(Self { record: Array::of1(&STORE_VERSION.into()), is_stored: false });
        let Ok(()) = write(&mut writer);
        writer.0
    }

    /// Reads an unfinished group from its record in the database.
    pub fn from_record(value: &JsValue) -> Result<Self, Refusal<Infallible>> {
        let damage = || Refusal::Damage(Damage::Value { what: UNFINISHED });
        let record: &Array = value.dyn_ref().ok_or_else(damage)?;
        match record.get(0).as_f64().ok_or_else(damage)? as u16 {
            STORE_VERSION | FORMER_VERSION => {}
            found => return Err(Refusal::Version(found)),
        }
        let is_valid = record.iter().skip(1).all(|change| Change::read(&change).is_some());
        is_valid.then(|| Self { record: record.clone(), is_stored: true }).ok_or_else(damage)
    }

    pub fn changes(&self) -> impl Iterator<Item = Change> {
        self.record.iter().skip(1).map(|change| Change::read(&change).expect("every record is checked when it is read"))
    }

    /// Makes the requests for all changes. The browser executes them in order. A failed request aborts the transaction,
    /// which reports the error.
    pub fn write(&self, transaction: &Transaction<'_>) -> Result<(), Error> {
        let meta = transaction.object_store(Table::Meta.name())?;
        if !self.is_stored {
            drop(meta.put(&self.record).with_key(UNFINISHED).without_key_type().primitive()?);
        }
        for change in self.changes() {
            match change {
                Change::Put { table, key, sealed } => {
                    let store = transaction.object_store(table.name())?;
                    drop(store.put(JsValue::from(sealed)).with_key(key).without_key_type().primitive()?);
                }
                Change::Remove { table, first, last } => {
                    let range = KeyRange::Bound(first, false, last, false);
                    drop(transaction.object_store(table.name())?.delete::<f64, _>(range).primitive()?);
                }
            }
        }
        meta.delete::<&str, _>(UNFINISHED).primitive().map(drop)
    }

    fn put(&self, table: Table, key: JsValue, sealed: &[u8]) {
        self.record.push(&Array::of3(&table.name().into(), &key, &Uint8Array::from(sealed)));
    }
}

impl Tables for Group {
    type Error = Infallible;

    fn set(&mut self, name: &'static str, sealed: &[u8]) -> Result<(), Infallible> {
        self.put(Table::Meta, name.into(), sealed);
        Ok(())
    }

    fn insert(&mut self, table: Table, number: u64, sealed: &[u8]) -> Result<(), Infallible> {
        assert!(number <= NUMBER_MAX, "{number} is too large for a key in a browser");
        self.put(table, (number as f64).into(), sealed);
        Ok(())
    }

    fn remove(&mut self, table: Table, numbers: RangeInclusive<u64>) -> Result<(), Infallible> {
        let (first, last) = numbers.into_inner();
        self.record.push(&Array::of3(&table.name().into(), &(first as f64).into(), &(last as f64).into()));
        Ok(())
    }
}

impl Change {
    /// Reads a change from a group's record. Returns `None` if it is invalid.
    fn read(value: &JsValue) -> Option<Self> {
        let parts: &Array = value.dyn_ref().filter(|parts: &&Array| parts.length() == 3)?;
        let [name, key, what] = [0, 1, 2].map(|part| parts.get(part));
        let table = TABLES.into_iter().find(|table| name.as_string().as_deref() == Some(table.name()))?;
        let named = table == Table::Meta;
        if let Some(sealed) = what.dyn_ref::<Uint8Array>() {
            let has_key = if named { key.is_string() } else { key.as_f64().is_some() };
            return has_key.then(|| Self::Put { table, key, sealed: sealed.clone() });
        }
        (!named).then_some(Self::Remove { table, first: key.as_f64()?, last: what.as_f64()? })
    }
}
