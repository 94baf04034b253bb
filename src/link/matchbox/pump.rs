//! Serves one plane: its signaling, and its connections.

use super::{
    MatchboxConfig, Routing,
    exchange::Exchanges,
    handshake::Handshake,
    notice::Notice,
    shared::Shared,
    signaller::{Signaling, signaling},
    socket::{Connection, MatchboxSignaller},
};
use crate::link::{Plane, ServerKind};
use futures::{
    FutureExt, StreamExt,
    channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
    future::FusedFuture,
    pin_mut, select,
    stream::FuturesUnordered,
};
use futures_timer::Delay;
use matchbox_socket::{PeerEvent, PeerId, PeerSignal};
use std::{collections::BTreeMap, time::Duration};

/// How long connections remain after the link is dropped, so that goodbyes arrive.
const FAREWELL: Duration = Duration::from_millis(250);
/// The maximum number of connections and attempts. Each takes a few file descriptors, and Chromium allows 500 for both
/// planes together.
const CONNECTIONS_MAX: usize = 128;

/// What the task of one plane starts with.
pub(super) struct Start {
    pub(super) config: MatchboxConfig,
    pub(super) routing: Routing,
    pub(super) plane: Plane,
    pub(super) shared: Shared,
    pub(super) notices: UnboundedReceiver<Notice>,
}

/// Serves one plane until `leave` resolves.
pub(super) async fn serve(start: Start, leave: impl FusedFuture) {
    pin_mut!(leave);
    let run = run(start).fuse();
    pin_mut!(run);
    select! {
        () = run => {}
        _ = leave => drop(futures::future::select(run, Delay::new(FAREWELL)).await),
    }
}

async fn run(start: Start) {
    let (shared, plane, exchanges) = (start.shared.clone(), start.plane, Exchanges::default());
    let (client, Signaling { requests, mut events, ice }) = signaling(start, exchanges.clone());
    // Polling the servers' sockets takes longer than handling a frame, so this happens only when they are woken.
    let mut client = FuturesUnordered::from_iter([client]);

    let mut inboxes = BTreeMap::<PeerId, UnboundedSender<PeerEvent>>::new();
    let mut connections = FuturesUnordered::new();
    loop {
        select! {
            () = client.select_next_some() => return,
            (id, event) = events.select_next_some() => {
                if begins_connection(&event) && connections.len() < CONNECTIONS_MAX {
                    let (inbox, events) = unbounded();
                    inboxes.insert(id, inbox);
                    let is_online = shared.lock().report.servers.iter().any(|it| it.kind == ServerKind::Nostr);
                    let handshake = Handshake::new(is_online);
                    let signaller = MatchboxSignaller { requests: requests.clone(), events, handshake };
                    let connection = Connection::new(plane, id, exchanges.clone(), shared.clone());
                    connections.push(connection.run(ice.borrow().clone(), signaller));
                }
                if let Some(inbox) = inboxes.get(&id) {
                    // Sending fails if the connection has just ended.
                    let _ = inbox.unbounded_send(event);
                }
            }
            id = connections.select_next_some() => drop(inboxes.remove(&id)),
        }
    }
}

fn begins_connection(event: &PeerEvent) -> bool {
    matches!(event, PeerEvent::NewPeer(_) | PeerEvent::Signal { data: PeerSignal::Offer(_), .. })
}
