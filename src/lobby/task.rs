//! Work beside the app's frames.

use super::LobbyError;
use crate::{link::net::spawn, mutex::lock};
use futures::{
    FutureExt,
    channel::oneshot,
    future::{Shared, select},
};
use std::{
    pin::pin,
    sync::{Arc, Mutex},
    task::Waker,
};

type Latest<T> = Arc<Mutex<Option<Result<T, LobbyError>>>>;

/// The app's end of a task. Dropping it ends the work.
pub struct Task<T> {
    latest: Latest<T>,
    _guard: oneshot::Sender<()>,
}

/// The other end.
pub struct Reporter<T> {
    latest: Latest<T>,
    app: Waker,
    dropped: Shared<oneshot::Receiver<()>>,
}

impl<T: Send + 'static> Task<T> {
    pub fn start(app: &Waker, work: impl AsyncFnOnce(&Reporter<T>) -> Result<(), LobbyError> + Send + 'static) -> Self {
        Self::with_farewell(app, async |to| to.unless_dropped(work(to)).await.unwrap_or(Ok(())))
    }

    /// Starts work that has to end by itself once the task is [dropped](Reporter::unless_dropped).
    pub fn with_farewell(
        app: &Waker,
        work: impl AsyncFnOnce(&Reporter<T>) -> Result<(), LobbyError> + Send + 'static,
    ) -> Self {
        let ((guard, dropped), latest) = (oneshot::channel(), Latest::default());
        let to = Reporter { latest: latest.clone(), app: app.clone(), dropped: dropped.shared() };
        if let Err(error) = spawn(move || async move { work(&to).await.unwrap_or_else(|error| to.report(Err(error))) })
        {
            *lock(&latest) = Some(Err(LobbyError::Unavailable(error.to_string())));
        }
        Self { latest, _guard: guard }
    }

    /// Returns the latest report, unless it has been taken.
    pub fn take(&self) -> Option<Result<T, LobbyError>> {
        lock(&self.latest).take()
    }
}

impl<T> Reporter<T> {
    pub fn report(&self, news: Result<T, LobbyError>) {
        *lock(&self.latest) = Some(news);
        self.app.wake_by_ref();
    }

    pub async fn unless_dropped<R>(&self, work: impl Future<Output = R>) -> Option<R> {
        unless(self.dropped.clone(), work).await
    }
}

/// Returns the result of `work`, or `None` if `end` comes first.
pub async fn unless<R>(end: impl Future, work: impl Future<Output = R>) -> Option<R> {
    select(pin!(work.map(Some)), pin!(end.map(|_| None))).await.factor_first().0
}
