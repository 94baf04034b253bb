//! Everything that is decided before a room starts.

use super::{
    Beginning, OpenMode, ReferenceReader, RoomError, Runner, StateError, Transport, add_or_replace, in_memory,
    systems::MarkPolicy,
};
use crate::{
    link::Link,
    raft::{Config, NodeId, Rule, Stretch, Term},
    storage::Opened,
    wire::{ClusterId, Invitation, PUBLIC_NOSTR_RELAYS, RENDEZVOUS_MAX, Rules, nostr_relay},
};
use bytes::Bytes;
use std::{collections::BTreeSet, path::PathBuf, time::Duration};

/// The options that a driver starts a room with.
pub(crate) struct RoomOptions {
    pub store: StoreOptions,
    pub node: NodeOptions,
    /// Whether a page fetches the settings of its site first.
    #[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
    pub loads_site: bool,
}

/// Which store to open, and how.
pub(crate) struct StoreOptions {
    pub mode: OpenMode,
    pub location: StoreLocation,
    pub beginning: Beginning,
}

/// Where a room is stored.
pub(crate) enum StoreLocation {
    /// In memory: it is lost when the process ends.
    Memory,
    /// In a folder on disk, or under a name in a browser.
    #[cfg_attr(not(feature = "disk"), allow(dead_code))]
    Folder(PathBuf),
    /// In a player's profile, which keeps many rooms.
    #[cfg_attr(not(feature = "disk"), allow(dead_code))]
    Profile(PathBuf),
    /// Where a test wants it.
    #[cfg_attr(not(feature = "playtest"), allow(dead_code))]
    Custom(Box<dyn FnOnce(OpenMode, Beginning) -> Result<Opened, RoomError> + Send + Sync>),
}

/// How the node behaves, and how it reaches its peers.
pub(crate) struct NodeOptions {
    /// Signaling servers to add to the room's invitation.
    pub added_rendezvous: Vec<String>,
    /// Signaling servers to remove from the invitation.
    pub removed_rendezvous: Vec<String>,
    /// The signaling server that runs with the room. It is added even if the invitation is full.
    pub own_rendezvous: Option<String>,
    pub nostr_relays: NostrRelays,
    pub transport: Transport,
    /// What tools put around the transport's link, innermost first.
    pub wrappers: Vec<Box<dyn FnOnce(Box<dyn Link>) -> Box<dyn Link> + Send + Sync>>,
    /// Where to keep blobs, or `None` to keep them only in memory.
    pub blobs: Option<BlobFolder>,
    /// Finds out which blobs a witness or a former branch needs.
    pub reader: Option<ReferenceReader>,
    /// The same, unless the app says which blobs to keep.
    pub references: Option<ReferenceReader>,
    pub config: Config,
    pub seed: u64,
    pub reports: Reports,
    /// The rules to set if this node owns the room.
    pub rules: Rules,
    pub go_on: Option<Rule>,
    #[cfg(feature = "webrtc")]
    pub saving: Option<super::SavingOptions>,
    #[cfg(feature = "playtest")]
    pub mutant: Option<crate::raft::BranchMutant>,
    /// Reads the rules in a snapshot's state.
    pub rules_in_state: fn(&[u8]) -> Option<Rules>,
    pub join_timeout: Option<Duration>,
    pub early_marks: MarkPolicy,
    pub runner: Option<Box<dyn Runner>>,
    /// Whether the store outlasts the process, here or at a host.
    pub is_stored: bool,
    /// Checks that the game would compute the same state from a store without patches as it did then. The last
    /// argument says whether the store has notes, which those of earlier releases lack.
    pub check_old_store: Option<Box<dyn FnOnce(NodeId, &Stretch, bool) -> Result<(), StateError> + Send + Sync>>,
    /// The kinds of the game's whispers to everybody, which a broadcast carries.
    pub public_whispers: BTreeSet<u64>,
}

/// Returns the folder for a room's blobs.
pub(crate) type BlobFolder = Box<dyn FnOnce(ClusterId) -> PathBuf + Send + Sync>;

/// What a node reports to the room's game.
#[derive(Clone, Default)]
pub(crate) struct Reports {
    /// A command that says which build of the game this node plays with.
    pub build: Option<Bytes>,
    /// Encodes a leader's report about who is connected. `None` if the app has no game.
    pub encode: Option<fn(Term, &BTreeSet<NodeId>) -> Bytes>,
    /// The longest time between two entries of the log, so that log time passes for the game.
    pub interval: Option<Duration>,
}

/// The Nostr relays in a room's invitation.
#[derive(Clone, Default)]
pub(crate) enum NostrRelays {
    #[default]
    Unchanged,
    /// The public ones, unless it has any.
    AtLeastPublic,
    These(Vec<String>),
}

impl RoomOptions {
    /// Creates the default options: a store in memory, the real network, and a random seed.
    pub fn new(mode: OpenMode) -> Self {
        Self {
            #[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
            loads_site: false,
            store: StoreOptions { mode, location: StoreLocation::Memory, beginning: Beginning::default() },
            node: NodeOptions {
                added_rendezvous: Vec::new(),
                removed_rendezvous: Vec::new(),
                own_rendezvous: None,
                nostr_relays: NostrRelays::Unchanged,
                transport: Transport::Network(Default::default()),
                wrappers: Vec::new(),
                blobs: None,
                references: None,
                config: Config::default(),
                seed: getrandom::u64().expect("the operating system provides randomness"),
                reports: Reports::default(),
                rules: Rules::default(),
                reader: None,
                go_on: None,
                #[cfg(feature = "webrtc")]
                saving: None,
                #[cfg(feature = "playtest")]
                mutant: None,
                rules_in_state: |_| None,
                join_timeout: None,
                early_marks: MarkPolicy::default(),
                runner: None,
                is_stored: false,
                check_old_store: None,
                public_whispers: BTreeSet::new(),
            },
        }
    }
}

impl StoreLocation {
    /// Returns where the room's blobs are kept, if they are.
    pub fn blobs(&self) -> Option<BlobFolder> {
        match self {
            Self::Memory | Self::Custom(_) => None,
            #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
            Self::Profile(folder) => {
                let folder = folder.clone();
                Some(Box::new(move |room| crate::storage::Profile(&folder).room(room).join("blobs")))
            }
            #[cfg(not(all(feature = "disk", not(target_arch = "wasm32"))))]
            Self::Profile(name) => Self::Folder(name.clone()).blobs(),
            Self::Folder(folder) => {
                let folder = folder.join("blobs");
                Some(Box::new(|_| folder))
            }
        }
    }
}

impl StoreOptions {
    /// Opens the store synchronously.
    pub fn open(self) -> Result<Opened, RoomError> {
        match self.location {
            StoreLocation::Memory => in_memory(self.mode, self.beginning),
            StoreLocation::Custom(open) => open(self.mode, self.beginning),
            #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
            StoreLocation::Folder(folder) => super::on_disk(&folder, self.mode, self.beginning),
            #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
            StoreLocation::Profile(folder) => super::in_profile(&folder, self.mode, self.beginning),
            #[cfg(all(feature = "disk", target_arch = "wasm32"))]
            StoreLocation::Folder(_) | StoreLocation::Profile(_) => {
                Err(RoomError::Unsupported("a browser can't open a store synchronously"))
            }
            #[cfg(not(feature = "disk"))]
            StoreLocation::Folder(_) | StoreLocation::Profile(_) => {
                Err(RoomError::Unsupported("this build can't store rooms; enable the feature `disk`"))
            }
        }
    }

    /// Opens the store, which is asynchronous in a browser.
    #[cfg(target_arch = "wasm32")]
    pub async fn open_later(self) -> Result<Opened, RoomError> {
        match self.location {
            #[cfg(feature = "disk")]
            StoreLocation::Folder(name) => {
                super::in_browser(&name.display().to_string(), false, self.mode, self.beginning).await
            }
            #[cfg(feature = "disk")]
            StoreLocation::Profile(name) => {
                super::in_browser(&name.display().to_string(), true, self.mode, self.beginning).await
            }
            location => Self { location, ..self }.open(),
        }
    }
}

impl NodeOptions {
    /// Updates an invitation's addresses, at which people can find the room.
    pub fn update_rendezvous(&self, invitation: Invitation) -> Result<Invitation, RoomError> {
        let mut addresses = invitation.rendezvous().to_vec();
        addresses.retain(|it| !self.removed_rendezvous.contains(it) || self.added_rendezvous.contains(it));
        for address in &self.added_rendezvous {
            if !addresses.contains(address) {
                // Relays fill all free places, so they give way.
                let last_relay = addresses.iter().rposition(|it| nostr_relay(it).is_some());
                last_relay.filter(|_| addresses.len() >= RENDEZVOUS_MAX).map(|index| addresses.remove(index));
                addresses.push(address.clone());
            }
        }
        if let Some(own) = &self.own_rendezvous {
            add_or_replace(&mut addresses, own);
        }
        let invitation = invitation.with_rendezvous(addresses)?;
        Ok(match &self.nostr_relays {
            NostrRelays::AtLeastPublic if !invitation.is_online() => {
                invitation.with_nostr_relays(PUBLIC_NOSTR_RELAYS)?
            }
            NostrRelays::These(relays) => invitation.with_nostr_relays(relays)?,
            _ => invitation,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::Permission;

    #[test]
    fn addresses_are_added_and_removed() {
        let updated = |added: &[&str], removed: &[&str]| {
            let invitation = Invitation::new(["ws://a:1", "ws://b:2"], Permission::Editor).unwrap();
            let mut options = RoomOptions::new(OpenMode::Resume { rendezvous: None }).node;
            let owned = |addresses: &[&str]| addresses.iter().map(ToString::to_string).collect();
            (options.added_rendezvous, options.removed_rendezvous) = (owned(added), owned(removed));
            options.update_rendezvous(invitation).map(|invitation| invitation.rendezvous().join(" "))
        };
        assert_eq!(updated(&[], &[]).unwrap(), "ws://a:1 ws://b:2");
        assert_eq!(updated(&["ws://c:3", "ws://a:1"], &["ws://b:2"]).unwrap(), "ws://a:1 ws://c:3");
        assert_eq!(updated(&["ws://b:2"], &["ws://b:2"]).unwrap(), "ws://a:1 ws://b:2", "adding wins");
        assert!(updated(&["http://c"], &[]).is_err());
        assert!(updated(&["ws://c", "ws://d", "ws://e"], &[]).is_err(), "too many");
    }
}
