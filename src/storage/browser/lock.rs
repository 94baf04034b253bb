//! The lock on a store. Only one page at a time may use a store, or two pages would act as the same node.
//!
//! Browsers provide Web Locks, which a page holds until it is closed. Pages served over plain HTTP don't have them.
//! Instead, they take a lease in the database and keep renewing it. Every transaction first checks that the page still
//! has the lease.

use super::{super::StorageError, database::Database, path, write_ahead::Group};
use futures_timer::Delay;
use indexed_db_futures::{
    BuildPrimitive,
    error::Error,
    object_store::ObjectStore,
    prelude::QuerySource,
    typed_array::{Float64Array, Float64ArraySlice},
};
use js_sys::{Date, Function, Object, Promise, Reflect};
use std::{
    rc::{Rc, Weak},
    time::Duration,
};
use wasm_bindgen::{JsCast, JsValue, prelude::Closure};
use wasm_bindgen_futures::{JsFuture, spawn_local};

/// How long a lease lasts after its last renewal. It must be short, because a reloaded page waits for its old lease to
/// expire.
const LEASE: Duration = Duration::from_millis(1_800);
/// The interval at which a lease is renewed. Browsers throttle background pages to once a second.
const RENEWAL_INTERVAL: Duration = Duration::from_millis(500);
/// The interval at which a waiting page tries again.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// The name of the lease in the meta table.
const LEASE_NAME: &str = "lease";

/// The exclusive right to use a store. It lasts until it is dropped or the page is closed.
pub(super) enum StoreLock {
    Web(#[expect(dead_code, reason = "it is held until it is dropped")] WebLock),
    Lease(Lease),
}

impl StoreLock {
    /// Waits for the lock for up to `timeout`. Tries at least once.
    pub async fn acquire(name: &str, database: &Database, timeout: Duration) -> Result<Self, StorageError> {
        let (locks, end) = (locks(), Date::now() + millis(timeout));
        loop {
            let lock = match &locks {
                Some(locks) => WebLock::acquire(locks, name).await.map(Self::Web),
                None => Lease::acquire(database).await?.map(Self::Lease),
            };
            match lock {
                Some(lock) => return Ok(lock),
                None if Date::now() >= end => return Err(StorageError::InUse { path: path(name) }),
                None => Delay::new(RETRY_INTERVAL).await,
            }
        }
    }

    /// Makes a group durable, unless the lease has been lost. If the database's connection was cut, this opens it again
    /// and repeats the group, whose changes are idempotent.
    pub async fn write(&self, database: &Database, group: Group) -> Result<(), StorageError> {
        let write = || {
            database.write_group(&group, async |meta| match self {
                Self::Web(_) => Ok(true),
                Self::Lease(lease) => renew(lease.holder, meta).await,
            })
        };
        match write().await {
            Err(StorageError::Io { .. }) if database.reopen().await => write().await,
            written => written,
        }
    }

    pub async fn release(self, database: &Database) {
        if let Self::Lease(lease) = self {
            // If this fails, the lease expires.
            let _ = lease.release(database).await;
        }
    }
}

/// A Web Lock. The browser releases it when the page is closed.
pub(super) struct WebLock(Function);

impl WebLock {
    /// Returns `None` if another page has the lock.
    async fn acquire(locks: &JsValue, name: &str) -> Option<Self> {
        let (held, release) = promise();
        let (answer, resolve_answer) = promise();
        // The browser keeps the lock until the promise returned by this callback is resolved.
        let hold = Closure::once_into_js(move |lock: JsValue| {
            let granted = !lock.is_null();
            let _ = resolve_answer.call1(&JsValue::NULL, &granted.into());
            if granted { held.into() } else { JsValue::UNDEFINED }
        });
        let options = Object::new();
        Reflect::set(&options, &"ifAvailable".into(), &JsValue::TRUE).ok()?;
        let request: Function = Reflect::get(locks, &"request".into()).ok()?.dyn_into().ok()?;
        request.call3(locks, &format!("bevy_quorum/{name}").into(), &options, &hold).ok()?;
        JsFuture::from(answer).await.ok()?.is_truthy().then_some(Self(release))
    }
}

/// Returns a promise and the function that resolves it.
fn promise() -> (Promise, Function) {
    let mut resolver = None;
    let promise = Promise::new(&mut |resolve, _| resolver = Some(resolve));
    (promise, resolver.expect("a promise calls its executor immediately"))
}

impl Drop for WebLock {
    fn drop(&mut self) {
        let _ = self.0.call0(&JsValue::NULL);
    }
}

fn locks() -> Option<JsValue> {
    let navigator = Reflect::get(&js_sys::global(), &"navigator".into()).ok()?;
    Reflect::get(&navigator, &"locks".into()).ok().filter(|locks| !locks.is_undefined())
}

/// A lease in the database, stored with its holder and expiry time.
pub(super) struct Lease {
    /// The random number that identifies the page.
    holder: f64,
    /// The lease is renewed until this is dropped.
    _alive: Rc<()>,
}

impl Lease {
    /// Returns `None` if another page has an unexpired lease.
    async fn acquire(database: &Database) -> Result<Option<Self>, StorageError> {
        let holder = js_sys::Math::random();
        let acquired = database.change_meta(async |meta| {
            let free = stored(meta).await?.is_none_or(|(_, until)| until <= Date::now());
            if free {
                store(meta, holder, Date::now() + millis(LEASE))?;
            }
            Ok(free)
        });
        match acquired.await {
            Ok(true) => {}
            Ok(false) => return Ok(None),
            Err(error) => return Err(database.storage_error(error).await),
        }
        let alive = Rc::new(());
        spawn_local(keep_renewing(holder, database.clone(), Rc::downgrade(&alive)));
        Ok(Some(Self { holder, _alive: alive }))
    }

    async fn release(self, database: &Database) -> Result<bool, Error> {
        database
            .change_meta(async |meta| {
                let ours = stored(meta).await?.is_some_and(|(holder, _)| holder == self.holder);
                if ours {
                    store(meta, self.holder, 0.0)?;
                }
                Ok(ours)
            })
            .await
    }
}

/// Renews a lease until it is dropped or lost. Once a page has lost its lease, its next write fails.
async fn keep_renewing(holder: f64, database: Database, alive: Weak<()>) {
    loop {
        Delay::new(RENEWAL_INTERVAL).await;
        if alive.upgrade().is_none() {
            return;
        }
        match database.change_meta(async |meta| renew(holder, meta).await).await {
            Ok(true) => {}
            Err(_) if database.reopen().await => {}
            Ok(false) | Err(_) => return,
        }
    }
}

/// Extends a lease. Returns `false` if another page has taken it.
async fn renew(holder: f64, meta: &ObjectStore<'_>) -> Result<bool, Error> {
    let ours = stored(meta).await?.is_some_and(|(stored, _)| stored == holder);
    if ours {
        store(meta, holder, Date::now() + millis(LEASE))?;
    }
    Ok(ours)
}

async fn stored(meta: &ObjectStore<'_>) -> Result<Option<(f64, f64)>, Error> {
    let lease: Option<Float64Array> = meta.get(LEASE_NAME).primitive()?.await?;
    Ok(lease.and_then(|lease| Some((*lease.first()?, *lease.get(1)?))))
}

fn store(meta: &ObjectStore<'_>, holder: f64, until: f64) -> Result<(), Error> {
    meta.put(Float64ArraySlice::new(&[holder, until])).with_key(LEASE_NAME).without_key_type().primitive().map(drop)
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}
