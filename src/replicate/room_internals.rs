//! How the builder and the plugin change a [`Room`].

use super::{
    Parent, Room, RoomHandle, commands::pending::Pending, entering::start_options::Entry,
    side_channels::private::Hiding,
};
use crate::{
    raft::{LogIndex, NodeId},
    room::{LEAVE_TIMEOUT, NetworkOptions, OpenMode, Request, RoomError, RoomStatus, Shared, StateError, Transport},
    wire::{Invitation, Secret},
};
use std::sync::{Arc, MutexGuard};

impl Room {
    pub(super) fn new(entry: Result<Entry, RoomError>) -> Self {
        Self {
            entry: Some(entry),
            handle: None,
            status: RoomStatus::default(),
            invitation: None,
            parent: None,
            stored: LogIndex::default(),
            caught_up: false,
            witness: false,
            is_watcher: false,
            hiding: Hiding::default(),
            player_key: None,
            has_set_pause: false.into(),
            copies: Vec::new(),
            machine: std::sync::Weak::new(),
            recorder: None,
            #[cfg(feature = "webrtc")]
            doors: Default::default(),
            #[cfg(feature = "webrtc")]
            searching: None,
            #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
            server: None,
        }
    }

    /// Changes how the room is entered. Does nothing if that has already failed or if the room has started.
    pub(super) fn with_entry(mut self, change: impl FnOnce(&mut Entry)) -> Self {
        if let Some(Ok(entry)) = &mut self.entry {
            change(entry);
        }
        self
    }

    /// Changes how the room uses the real network.
    pub(super) fn with_network(self, change: impl FnOnce(&mut NetworkOptions)) -> Self {
        self.with_entry(|entry| {
            if let Transport::Network(network) = &mut entry.options.node.transport {
                change(network);
            }
        })
    }

    /// Uses the STUN and TURN servers of a page's `site`. A new room also uses the site's server addresses instead of
    /// its own.
    ///
    /// Only available in browsers. Needs the feature `webrtc`.
    #[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
    #[must_use]
    pub fn on_site(self, site: &crate::room::Site) -> Self {
        self.with_entry(|entry| site.apply(&mut entry.options))
    }

    /// Does the same once the settings have been fetched.
    #[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
    pub(crate) fn loading_site(self) -> Self {
        self.with_entry(|entry| entry.options.loads_site = true)
    }

    /// Replaces which room is entered, and drops the signaling server. The other options stay.
    pub(super) fn start_over(mut self, mode: OpenMode) -> Self {
        let mut entry = self.entry.take().and_then(Result::ok).unwrap_or_else(|| Entry::new(mode.clone()));
        (entry.options.store.mode, entry.continues, entry.replay) = (mode, None, None);
        #[cfg(feature = "webrtc")]
        let _ = (entry.watches.take(), entry.search.take());
        let mut room = Self::new(Ok(entry));
        room.witness = self.witness;
        room
    }

    pub(super) fn into_witness(mut self) -> Self {
        self.witness = true;
        self
    }

    /// Runs a signaling server until the room is dropped, and adds its address to the invitation. If the server can't
    /// start, the room fails.
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    pub(crate) fn served_by<S: std::any::Any + Send + Sync>(mut self, server: Result<(S, String), RoomError>) -> Self {
        match server {
            Ok((server, address)) => {
                self.server = Some(Box::new(server));
                self.with_entry(|entry| entry.options.node.own_rendezvous = Some(address))
            }
            Err(error) => {
                self.entry = Some(Err(error));
                self
            }
        }
    }
}

/// Methods for the plugin.
impl Room {
    pub(super) fn take_entry(&mut self) -> Option<Result<Entry, RoomError>> {
        self.entry.take()
    }

    /// Connects the room to its running driver.
    pub(super) fn connect(&mut self, handle: RoomHandle, parent: Option<Parent>, seed: u64) {
        (self.handle, self.parent, self.hiding.seed) = (Some(handle), parent, seed);
    }

    /// Returns a number that differs each time that this node enters a room.
    pub(crate) fn run(&self) -> u16 {
        let hash = blake3::derive_key("bevy_quorum 2026-12 run of a room's streams", &self.hiding.seed.to_le_bytes());
        u16::from_le_bytes([hash[0], hash[1]])
    }

    pub(super) fn hiding(&self) -> &Hiding {
        &self.hiding
    }

    pub(crate) fn shared(&self) -> Option<&Arc<Shared>> {
        self.handle.as_ref().map(RoomHandle::shared)
    }

    /// Returns the unsettled proposals and reads, or `None` before the room has started.
    pub(super) fn pending(&self) -> Option<MutexGuard<'_, Pending>> {
        self.handle.as_ref().map(RoomHandle::pending)
    }

    /// Sends a request to the driver. Returns whether the room is still open.
    pub(crate) fn request(&self, request: Request) -> bool {
        self.handle.as_ref().is_some_and(|handle| handle.request(request))
    }

    /// Called when the store is open.
    pub(super) fn opened(&mut self, node: NodeId, invitation: Invitation, stored: LogIndex, hiding: Secret) {
        self.hiding.secret = Some(hiding);
        self.status.node = Some(node);
        self.invitation = Some(invitation);
        self.stored = stored;
    }

    /// Called when the node has got another key.
    pub(super) fn renamed(&mut self, former: NodeId, node: NodeId, hiding: Secret) {
        self.hiding.former.extend(self.hiding.secret.replace(hiding).map(|secret| (former, secret)));
        self.status.node = Some(node);
    }

    /// Returns the store's commit index when it was opened.
    pub(super) fn stored(&self) -> LogIndex {
        self.stored
    }

    /// Records that the store's log has been replaced with another branch.
    pub(super) fn forget_store(&mut self) {
        self.stored = LogIndex(0);
    }

    pub(super) fn invited(&mut self, invitation: Invitation) {
        self.invitation = Some(invitation);
    }

    /// Records that the app has applied the log up to `index`. Updates arrive before views, so the last view may show a
    /// lower commit index.
    pub(super) fn applied(&mut self, index: LogIndex) {
        self.status.applied = index;
        self.status.commit = self.status.commit.max(index);
    }

    /// Records that a snapshot has replaced the state.
    pub(super) fn restored(&mut self, index: LogIndex, parent: Option<Parent>) {
        self.applied(index);
        self.parent = parent;
    }

    pub(super) fn set_caught_up(&mut self) {
        self.caught_up = true;
    }

    pub(super) fn set_state_error(&mut self, error: Option<StateError>) {
        self.status.state_error = error;
    }

    /// Copies the status that consensus published, except for what only the main world knows. Returns whether anything
    /// changed.
    pub(super) fn update_status(&mut self, status: &RoomStatus) -> bool {
        let RoomStatus { applied, pending, .. } = self.status;
        let (commit, state_error) = (status.commit.max(applied), self.status.state_error.clone());
        let status = RoomStatus { applied, pending, commit, state_error, ..status.clone() };
        let changed = self.status != status;
        self.status = status;
        changed
    }

    /// Updates the number of unsettled proposals. Returns whether it changed.
    pub(super) fn count_pending(&mut self) -> bool {
        let pending = self.pending().map_or(0, |pending| pending.proposal_count());
        std::mem::replace(&mut self.status.pending, pending) != pending
    }

    /// Asks the driver to hand over, flush the store and end.
    pub(crate) fn leave(&self) {
        self.handle().iter().for_each(RoomHandle::release_all);
        self.request(Request::Leave);
    }

    /// Stops accepting requests.
    pub(super) fn close(&self) {
        if let Some(mut pending) = self.pending() {
            pending.close();
        }
    }

    /// Waits until the driver has ended. The timeout allows for others to download blobs, and the same again for handing
    /// over and for flushing. A page can't block, so this does nothing there.
    pub(super) fn wait_for_end(&self) {
        if let Some(shared) = self.shared()
            && !shared.is_driven_by_hand()
            && cfg!(not(target_arch = "wasm32"))
        {
            shared.wait_for_end(LEAVE_TIMEOUT * 3);
        }
    }
}

impl Drop for Room {
    fn drop(&mut self) {
        self.leave();
        self.close();
    }
}
