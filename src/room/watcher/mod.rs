//! A watcher's driver. It stands in for consensus, and gives the app a feed as if it were a viewer's log.

mod blobs;
mod log;

use super::{ReceivedWhisper, Request, RoomError, RoomSide, Shared, Update, Withheld};
use crate::{
    feed::{FeedWhisper, WatchLink},
    link::net::spawn,
    mutex::lock,
    raft::Permission,
};
use blobs::WatchedBlobs;
use futures::{FutureExt, StreamExt, channel::mpsc, select_biased, task::AtomicWaker};
use futures_timer::Delay;
use std::{
    future::poll_fn,
    sync::{Arc, mpsc::TryRecvError},
    task::{Poll, Wake, Waker},
    time::Duration,
};

/// The number of heads whose whispers wait for their turn. Those of further ones are dropped.
const WHISPER_BATCHES_MAX: usize = 4;

/// Starts a task that follows a feed until the room is left. Returns the waker for the app's requests.
pub(crate) fn drive(link: WatchLink, timeout: Option<Duration>, bridge: RoomSide) -> Result<Waker, RoomError> {
    let bell = Arc::<Bell>::default();
    let waker = Waker::from(bell.clone());
    let run = move || async move {
        let (app, blobs) = (&*bridge.shared, WatchedBlobs::new(bridge.shared.clone()));
        let (whispers, waiting) = mpsc::channel(WHISPER_BATCHES_MAX);
        let end = select_biased! {
            () = serve_requests(&bridge, &bell, &blobs).fuse() => Update::Closed,
            error = log::follow(link.clone(), timeout, app, whispers).fuse() => Update::Failed(error),
            _ = futures::future::join(blobs.download(link), pace_whispers(waiting, app)).fuse() => Update::Closed,
        };
        app.notify(end);
        app.end();
    };
    spawn(run).map(|()| waker).map_err(|error| RoomError::Links(error.kind()))
}

#[derive(Default)]
struct Bell(AtomicWaker);

impl Wake for Bell {
    fn wake(self: Arc<Self>) {
        self.0.wake();
    }
}

/// Returns when the app leaves.
async fn serve_requests(bridge: &RoomSide, bell: &Bell, blobs: &WatchedBlobs) {
    poll_fn(|context| {
        bell.0.register(context.waker());
        loop {
            let request = lock(&bridge.requests).try_recv();
            match request {
                Ok(Request::Leave) | Err(TryRecvError::Disconnected) => return Poll::Ready(()),
                Err(TryRecvError::Empty) => return Poll::Pending,
                Ok(Request::Blob(request)) => blobs.handle(request),
                Ok(Request::KeepWithheld(part)) => keep(*part, &bridge.shared),
                Ok(request) => request.refuse(&bridge.shared),
            }
        }
    })
    .await;
}

/// A watcher has no store, so it keeps what it has seen in memory.
fn keep(part: Withheld, app: &Shared) {
    let mut parts = app.withheld().to_vec();
    if parts.iter().all(|known| !known.has_cutoff_of(&part)) {
        parts.push(Arc::new(part.without_work().0));
        parts.drain(..Withheld::count_excess(&parts));
        app.set_withheld(parts);
    }
}

/// Delivers whispers at about the pace at which they were sent, so that pointers move smoothly.
async fn pace_whispers(mut batches: mpsc::Receiver<Vec<FeedWhisper>>, app: &Shared) {
    while let Some(batch) = batches.next().await {
        let mut due = app.now();
        for FeedWhisper { pause_ms, from, kind, body } in batch {
            // Slightly faster, so that a backlog shrinks.
            due = due + Duration::from_millis(pause_ms.into()) * 7 / 8;
            if due > app.now() {
                Delay::new(due - app.now()).await;
            }
            app.whisper(ReceivedWhisper { from, permission: Permission::Editor, kind, body });
        }
    }
}
