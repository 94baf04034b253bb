//! A store's IndexedDB database, and transactions on it.

use super::{
    super::{
        STORE_VERSION, StorageError,
        load::{Contents, Each, Meta, Records, Refusal, read},
        record::{self, Table},
    },
    path, quota,
    write_ahead::{Change, Group, TABLES, UNFINISHED},
};
use crate::migrate::store_2::{self, FORMER_VERSION};
use indexed_db_futures::{
    Build, BuildPrimitive,
    database::Database as Connection,
    error::{DomException, Error, OpenDbError},
    object_store::ObjectStore,
    prelude::QuerySource,
    transaction::{Transaction, TransactionDurability, TransactionFinishKind, TransactionMode, TransactionOptions},
    typed_array::Uint8Array,
};
use std::{cell::RefCell, collections::BTreeMap, convert::Infallible, io, rc::Rc, sync::Arc};
use wasm_bindgen::{JsCast, JsValue};

/// The version of the database's layout. The format of its contents is [`STORE_VERSION`].
const LAYOUT_VERSION: u8 = 1;

const NUMBERED: [Table; 3] = [Table::Log, Table::State, Table::Outbox];

#[derive(Clone)]
pub(super) struct Database {
    name: String,
    /// Shared by clones, so that all of them get a new connection.
    inner: Rc<RefCell<Connection>>,
}

impl Database {
    /// Opens the database, creating it if it doesn't exist.
    pub async fn open(name: &str) -> Result<Self, StorageError> {
        let request = Connection::open(name).with_version(LAYOUT_VERSION);
        let request = request.with_on_upgrade_needed(|_, database| {
            for table in TABLES {
                database.create_object_store(table.name()).build()?;
            }
            Ok(())
        });
        match request.await {
            Ok(inner) => Ok(Self { name: name.to_owned(), inner: Rc::new(RefCell::new(inner)) }),
            Err(OpenDbError::Base(error)) if lacks_space(&error) => Err(full(name, &error).await),
            Err(error) => Err(denied(&error)),
        }
    }

    /// Replaces a connection that the browser has cut, as Safari does to pages in the background. Returns whether the
    /// store is still there. If it was deleted, the node has lost its promises and must not go on.
    pub async fn reopen(&self) -> bool {
        let Ok(fresh) = Self::open(&self.name).await else { return false };
        let connection = fresh.connection();
        let has_version = async {
            let transaction = connection.transaction(Table::Meta.name()).build()?;
            let meta = transaction.object_store(Table::Meta.name())?;
            meta.get::<JsValue, _, _>(record::VERSION).primitive()?.await
        };
        let is_intact = matches!(has_version.await, Ok(Some(_)));
        if is_intact {
            self.inner.swap(&fresh.inner);
        }
        is_intact
    }

    fn connection(&self) -> Connection {
        self.inner.borrow().clone()
    }

    /// Reads the whole database and applies any unfinished group to the result. Makes all requests together, because
    /// each answer may have to wait for the page's next frame.
    pub async fn load(&self) -> Result<Loaded, StorageError> {
        match self.try_load().await {
            Ok(loaded) => Ok(loaded),
            Err(error) => Err(self.storage_error(error).await),
        }
    }

    async fn try_load(&self) -> Result<Loaded, Error> {
        let connection = self.connection();
        let transaction = connection.transaction(TABLES.map(Table::name)).build()?;
        let meta = transaction.object_store(Table::Meta.name())?;
        let (names, values) = (meta.get_all_keys::<String>().primitive()?, meta.get_all::<JsValue>().primitive()?);
        let mut requests = Vec::new();
        for table in NUMBERED {
            let store = transaction.object_store(table.name())?;
            requests.push((store.get_all_keys::<f64>().primitive()?, store.get_all::<Uint8Array>().primitive()?));
        }
        let mut loaded = Loaded::default();
        for (name, value) in names.await?.zip(values.await?) {
            let (name, value) = (name?, value?);
            match value.dyn_ref::<js_sys::Uint8Array>() {
                Some(sealed) => drop(loaded.meta.insert(name, sealed.to_vec())),
                None if name == UNFINISHED => loaded.unfinished = Some(value),
                // The lease isn't a record.
                None => {}
            }
        }
        for (records, (numbers, sealed)) in loaded.numbered.iter_mut().zip(requests) {
            for (number, sealed) in numbers.await?.zip(sealed.await?) {
                records.insert(record_number(number?), sealed?.into());
            }
        }
        if let Ok(Some(group)) = loaded.unfinished() {
            group.changes().for_each(|change| loaded.apply(change));
        }
        Ok(loaded)
    }

    /// Makes a group durable in one transaction, if `is_locked` confirms that this page still has the lock.
    pub async fn write_group(
        &self,
        group: &Group,
        is_locked: impl AsyncFnOnce(&ObjectStore<'_>) -> Result<bool, Error>,
    ) -> Result<(), StorageError> {
        let written = async {
            let connection = self.connection();
            let transaction = begin(&connection)?;
            if !is_locked(&transaction.object_store(Table::Meta.name())?).await? {
                return Ok(false);
            }
            group.write(&transaction)?;
            finish(transaction).await?;
            Ok(true)
        };
        match written.await {
            Ok(true) => Ok(()),
            Ok(false) => Err(StorageError::InUse { path: path(&self.name) }),
            Err(error) => Err(self.storage_error(error).await),
        }
    }

    /// Changes the meta table in one transaction.
    pub async fn change_meta(
        &self,
        change: impl AsyncFnOnce(&ObjectStore<'_>) -> Result<bool, Error>,
    ) -> Result<bool, Error> {
        let connection = self.connection();
        let transaction = begin(&connection)?;
        let changed = change(&transaction.object_store(Table::Meta.name())?).await?;
        finish(transaction).await?;
        Ok(changed)
    }

    /// Translates a browser error.
    pub async fn storage_error(&self, error: Error) -> StorageError {
        write_error(&self.name, error).await
    }
}

/// An open connection would keep everybody from deleting the database. Running transactions still complete.
impl Drop for Database {
    fn drop(&mut self) {
        if Rc::strong_count(&self.inner) == 1 {
            self.connection().close();
        }
    }
}

/// Begins a write transaction with strict durability: it completes only once it is on disk.
fn begin(connection: &Connection) -> Result<Transaction<'_>, Error> {
    let strict = TransactionOptions::new().with_durability(TransactionDurability::Strict);
    connection.transaction(TABLES.map(Table::name)).with_mode(TransactionMode::Readwrite).with_options(strict).build()
}

/// Waits for a transaction to complete. It commits automatically once it has no more requests. An explicit commit would
/// hide the reason for a failure, such as a lack of space.
async fn finish(transaction: Transaction<'_>) -> Result<(), Error> {
    let mut end = transaction.on_done()?.await;
    if end == TransactionFinishKind::Err {
        // A failed request aborts the transaction. The reason is available once the abort is complete.
        end = transaction.on_done()?.await;
    }
    if end.is_ok() {
        return Ok(());
    }
    let unexplained = || js_sys::Error::new("the browser aborted the transaction").into();
    Err(transaction.error().unwrap_or_else(unexplained))
}

fn lacks_space(error: &Error) -> bool {
    matches!(error, Error::DomException(DomException::Other(exception)) if exception.name() == "QuotaExceededError")
}

/// Says why a write to the database with this name has failed.
pub(crate) async fn write_error(name: &str, error: Error) -> StorageError {
    if lacks_space(&error) {
        return full(name, &error).await;
    }
    StorageError::Io { path: path(name), source: Arc::new(io::Error::other(error.to_string())) }
}

/// Returns the error for a lack of space, with the site's quota if the browser reports it.
async fn full(name: &str, error: &Error) -> StorageError {
    let reason = quota::describe().await.unwrap_or_else(|| error.to_string());
    StorageError::Full { path: path(name), source: Arc::new(io::Error::other(reason)) }
}

fn denied(error: &OpenDbError) -> StorageError {
    StorageError::Denied { reason: error.to_string().into() }
}

/// Converts a record's key. Keys are written as integers that a floating-point number can represent exactly. With any
/// other key, the record's checksum fails.
fn record_number(number: f64) -> u64 {
    number as u64
}

/// The unchecked contents of a database.
#[derive(Default)]
pub(super) struct Loaded {
    meta: BTreeMap<String, Vec<u8>>,
    numbered: [BTreeMap<u64, Vec<u8>>; 3],
    unfinished: Option<JsValue>,
}

impl Loaded {
    /// Returns whether the database contains a store, intact or damaged.
    pub fn holds_a_room(&self) -> bool {
        self.meta.contains_key(record::VERSION)
    }

    /// Checks and decodes the contents. Also returns any unfinished group, which still has to be written. `name` is the
    /// database's name.
    pub fn read(&self, name: &str) -> Result<(Contents, Option<Group>), StorageError> {
        let both = read(self).and_then(|contents| Ok((contents, self.unfinished()?)));
        both.map_err(|refusal| refused(name, refusal))
    }

    /// Returns the contents of the store that continues this one, or `None` if this one doesn't have version 2.
    pub fn upgraded(&self, name: &str) -> Result<Option<Contents>, StorageError> {
        if !matches!(Meta(self).value(record::VERSION), Ok(FORMER_VERSION)) {
            return Ok(None);
        }
        self.unfinished().and_then(|_| store_2::read(self)).map(Some).map_err(|refusal| refused(name, refusal))
    }

    fn unfinished(&self) -> Result<Option<Group>, Refusal<Infallible>> {
        self.unfinished.as_ref().map(Group::from_record).transpose()
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::Put { table: Table::Meta, key, sealed } => {
                self.meta.insert(key.as_string().unwrap_or_default(), sealed.to_vec());
            }
            Change::Put { table, key, sealed } => {
                let number = record_number(key.as_f64().unwrap_or_default());
                self.numbered[table_index(table)].insert(number, sealed.to_vec());
            }
            Change::Remove { table, first, last } => {
                let is_removed = |number: u64| (first..=last).contains(&(number as f64));
                self.numbered[table_index(table)].retain(|number, _| !is_removed(*number));
            }
        }
    }
}

fn refused(name: &str, refusal: Refusal<Infallible>) -> StorageError {
    match refusal {
        Refusal::Version(found) => StorageError::OtherVersion { path: path(name), found, expected: STORE_VERSION },
        Refusal::TooLarge(bytes) => StorageError::too_large_to_upgrade(&path(name), bytes),
        Refusal::Damage(damage) => StorageError::Damaged { path: path(name), damage },
        Refusal::Database(never) => match never {},
    }
}

/// Returns a table's index in [`NUMBERED`].
fn table_index(table: Table) -> usize {
    NUMBERED.iter().position(|numbered| *numbered == table).expect("the meta table isn't numbered")
}

impl Records for Loaded {
    type Error = Infallible;

    fn get(&self, name: &'static str) -> Result<Option<Vec<u8>>, Self::Error> {
        Ok(self.meta.get(name).cloned())
    }

    fn each(&self, table: Table, each: Each<Self::Error>) -> Result<(), Refusal<Self::Error>> {
        self.numbered[table_index(table)].iter().try_for_each(|(number, sealed)| each(*number, sealed))
    }
}
