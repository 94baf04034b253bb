//! Stores parts of blobs in IndexedDB.

use super::{Job, PartName, Queue};
use crate::storage::{StorageError, write_error};
use indexed_db_futures::{
    Build, BuildPrimitive, database::Database, error::Error, prelude::QuerySource, transaction::TransactionMode,
    typed_array::Uint8Array,
};
use std::{future::poll_fn, sync::Arc};
use wasm_bindgen::JsValue;

const PARTS: &str = "parts";

/// Reads and writes the parts in a database until the queue is closed.
pub(super) async fn serve(name: String, queue: Arc<Queue>) {
    let mut database = open(&name).await.ok();
    if let Some(database) = &database
        && let Err(error) = load(database, &queue).await
    {
        tracing::warn!("can't load blobs: {error}; they are downloaded again");
    }
    while let Some(job) = poll_fn(|context| queue.poll(context)).await {
        let result = match &database {
            Some(database) if carry_out(database, &job).await.is_ok() => Ok(()),
            // Safari cuts the connections of pages in the background.
            _ => carry_out_with_new_connection(&name, &mut database, &job).await,
        };
        queue.finish(&job, result);
    }
    if let Some(database) = database {
        database.close();
    }
}

async fn carry_out_with_new_connection(
    name: &str,
    database: &mut Option<Database>,
    job: &Job,
) -> Result<(), StorageError> {
    if let Some(former) = database.take() {
        former.close();
    }
    match carry_out(database.insert(open(name).await?), job).await {
        Ok(()) => Ok(()),
        Err(error) => Err(write_error(name, error).await),
    }
}

async fn open(name: &str) -> Result<Database, StorageError> {
    let request = Database::open(name).with_version(1_u8).with_on_upgrade_needed(|_, database| {
        database.create_object_store(PARTS).build()?;
        Ok(())
    });
    request.await.map_err(|error| StorageError::Denied { reason: error.to_string().into() })
}

async fn names(database: &Database) -> Result<Vec<PartName>, Error> {
    let transaction = database.transaction(PARTS).build()?;
    let names = transaction.object_store(PARTS)?.get_all_keys::<String>().primitive()?.await?;
    Ok(names.filter_map(|name| name.ok()?.parse().ok()).collect())
}

/// Loads every part. The hashes of a blob's parts have to come before the parts.
async fn load(database: &Database, queue: &Queue) -> Result<(), Error> {
    let mut names = names(database).await?;
    names.sort_unstable_by_key(|name| name.group);
    for name in names {
        let transaction = database.transaction(PARTS).build()?;
        let bytes = transaction.object_store(PARTS)?.get::<Uint8Array, _, _>(name.to_string()).primitive()?.await?;
        if let Some(bytes) = bytes {
            queue.loaded(name, Vec::from(bytes).into());
        }
    }
    Ok(())
}

async fn carry_out(database: &Database, job: &Job) -> Result<(), Error> {
    let names = if let Job::Remove(_) = job { names(database).await? } else { Vec::new() };
    let transaction = database.transaction(PARTS).with_mode(TransactionMode::Readwrite).build()?;
    let parts = transaction.object_store(PARTS)?;
    match job {
        Job::Save(name, bytes) => {
            let bytes = JsValue::from(js_sys::Uint8Array::from(&bytes[..]));
            parts.put(bytes).with_key(name.to_string()).without_key_type().primitive()?.await?;
        }
        // Each part has had its own transaction.
        Job::Sync(_) => {}
        Job::Remove(blob) => {
            for name in names.into_iter().filter(|name| name.blob == *blob) {
                parts.delete::<String, _>(name.to_string()).primitive()?.await?;
            }
        }
    }
    transaction.commit().await
}
