//! Builder methods for `Room`: which room to enter, where to store it, and how to reach its members.

use super::start_options::Entry;
use crate::{
    link::IceServer,
    raft::{COMMAND_BYTES_MAX, Config},
    replicate::Room,
    room::{OpenMode, RoomError, StoreLocation},
    wire::FRAME_BYTES_MAX,
};
use bevy_ecs::prelude::*;
use std::{ops::RangeInclusive, path::PathBuf};

/// The maximum number of bytes that a message needs in addition to its commands.
const MESSAGE_BYTES: usize = 1_024;
/// The valid message sizes: a message must hold the largest command and fit into a frame.
const APPEND_BYTES: RangeInclusive<usize> = COMMAND_BYTES_MAX + MESSAGE_BYTES..=FRAME_BYTES_MAX - MESSAGE_BYTES;

/// Ways to enter a room.
impl Room {
    /// Opens a new room. Others find it through the signaling server at `rendezvous`, a `ws://` or `wss://` address.
    ///
    /// If you set a [store](Self::store), it must not contain a room yet. To return to the room next time, use
    /// [`or_resume`](Self::or_resume).
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::open("wss://signal.example");
    /// ```
    pub fn open(rendezvous: impl Into<String>) -> Self {
        Self::enter(OpenMode::Open { rendezvous: rendezvous.into() })
    }

    /// Resumes the room stored in a folder, or opens a new one there if the folder doesn't contain one.
    #[deprecated(note = "use `Room::open(rendezvous).or_resume(folder)`")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn open_or_resume(rendezvous: impl Into<String>, folder: impl Into<PathBuf>) -> Self {
        Self::open(rendezvous).or_resume(folder)
    }

    /// Joins a room by its invitation, or watches it by the link of its broadcast.
    ///
    /// If the [store](Self::store) already contains this room, the node returns to it. It uses the addresses in the
    /// invitation and keeps its permissions if the invitation grants fewer. An
    /// [`OutdatedLink`](crate::wire::OutdatedLink) works only then.
    ///
    /// If the invitation is invalid, the room [fails](crate::replicate::RoomState::Failed) and logs the reason. To check it
    /// beforehand, parse it as an [`Invitation`](crate::wire::Invitation).
    pub fn join(invitation: impl AsRef<str>) -> Self {
        let text = invitation.as_ref();
        #[cfg(feature = "webrtc")]
        if crate::feed::WatchLink::is_in(text) {
            return text.parse().map_or_else(|error| Self::new(Err(RoomError::Invitation(error))), Self::watch);
        }
        let mode = text.parse().map(OpenMode::Return).or_else(|_| text.parse().map(OpenMode::Join));
        Self::new(mode.map(Entry::new).map_err(RoomError::from))
    }

    /// Resumes the room stored in a folder.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let same_address = Room::resume("my-board");
    /// let moved = Room::resume("my-board").rendezvous("wss://other.example");
    /// ```
    pub fn resume(folder: impl Into<PathBuf>) -> Self {
        Self::enter(OpenMode::Resume { rendezvous: None }).store(folder)
    }

    /// Continues a room as a new one. This can't be undone.
    ///
    /// Let a person decide: use this only if a room has lost its majority and the missing members won't return. Spawn
    /// the new room alongside the old one. The old room is despawned as soon as the new room's store is open. If that
    /// fails, the old room continues.
    ///
    /// The new room has a new invitation, and this peer is its only member. It starts with the [replicated
    /// state](crate::replicate::QuorumAppExt::replicate_resource) that this app has now. This peer's unsettled commands are
    /// proposed again, and each keeps its [`Proposal`](crate::replicate::Proposal). Uncommitted commands from other peers
    /// are lost.
    ///
    /// The old room still exists for its other members, and its store is kept. The new room's [`Room::parent`] shows
    /// where it branched off. Without a [profile](Self::profile), the player keeps its hero only with
    /// [`as_player`](Self::as_player).
    ///
    /// ```
    /// use bevy_ecs::prelude::*;
    /// use bevy_quorum::prelude::*;
    ///
    /// fn go_on_alone(mut commands: Commands, old: Single<(Entity, &Room)>) {
    ///     let (entity, room) = *old;
    ///     if room.can_be_continued() {
    ///         commands.spawn(Room::continue_as_new(entity, "wss://signal.example").store("another-folder"));
    ///     }
    /// }
    /// ```
    pub fn continue_as_new(old: Entity, rendezvous: impl Into<String>) -> Self {
        Self::open(rendezvous).with_entry(|entry| entry.continues = Some(old))
    }

    pub(crate) fn enter(mode: OpenMode) -> Self {
        Self::new(Ok(Entry::new(mode)))
    }
}

/// Options for entering a room.
impl Room {
    /// Stores the room in a folder, and returns to the stored room at the next start instead of opening a new one. This suits a
    /// game with one lasting world, and works after [`solo`](Self::solo), `open_here`, [`open_online`](Self::open_online),
    /// [`open`](Self::open) and [`join`](Self::join).
    ///
    /// ```
    /// # use bevy_quorum::game::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open("wss://signal.example"),
    /// };
    /// let room = room.or_resume("my-world").lasting();
    /// ```
    ///
    /// A resumed room keeps its state, its members and its addresses, also if this player had joined it. The server that
    /// `open` names becomes another address, and replaces one if the room has four already. After `join`, the folder has to
    /// be empty or contain the room of that invitation.
    ///
    /// Two programs can't use the same folder at once, so give each window its own. In a browser, `folder` is a name, and the
    /// page resumes the room that it has used last under that name.
    #[must_use]
    pub fn or_resume(self, folder: impl Into<PathBuf>) -> Self {
        self.store(folder).with_entry(|entry| {
            // A room that continues another one is always new.
            if let (OpenMode::Open { rendezvous }, None) = (&mut entry.options.store.mode, entry.continues) {
                entry.options.store.mode = OpenMode::OpenOrResume { rendezvous: std::mem::take(rendezvous) };
            }
        })
    }

    /// Stores the room in a folder, so that it outlives this process. Without a store, the room is kept in memory, and
    /// this node joins as a new member each time. A folder holds one room: for one match after another, use a
    /// [`profile`](Self::profile).
    ///
    /// In a browser, `folder` is a name under which the page can store many rooms. [`join`](Self::join) finds a stored
    /// room by its invitation, and [`resume`](Self::resume) returns to the most recently used one. If several tabs
    /// enter the same room, each tab is a separate peer.
    #[must_use]
    pub fn store(self, folder: impl Into<PathBuf>) -> Self {
        self.with_entry(|entry| entry.options.store.location = StoreLocation::Folder(folder.into()))
    }

    /// Stores the room in a player's profile: a folder that keeps all of its rooms, and gives it the same
    /// [`NodeId`](crate::raft::NodeId) in each.
    ///
    /// [`open`](Self::open) adds a room, and [`join`](Self::join) returns to one that the profile has. After
    /// [`resume`](Self::resume) and [`or_resume`](Self::or_resume), this replaces their folder, and the player
    /// returns to the room that it entered last.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open("wss://signal.example"),
    /// };
    /// let room = room.profile("my-game");
    /// ```
    ///
    /// Two players in the same room need a profile each, so don't copy one. The folders in its `rooms` can be deleted once
    /// their matches are over. In a browser, `folder` is a name, and further tabs in the same room are other players.
    #[must_use]
    pub fn profile(self, folder: impl Into<PathBuf>) -> Self {
        self.with_entry(|entry| entry.options.store.location = StoreLocation::Profile(folder.into()))
    }

    /// Uses a [profile](Self::profile) for short matches, such as those with strangers. Programs that run at the same time
    /// get different ones inside `folder`. **When a program first calls this, all but its 16 latest rooms are deleted.**
    /// If the folder can't be written, this only logs a warning.
    ///
    /// In a browser, this is the same as `profile`.
    #[must_use]
    pub fn match_profile(self, folder: impl AsRef<std::path::Path>) -> Self {
        let folder = folder.as_ref();
        #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
        let Some(folder) = crate::storage::match_profile(folder) else {
            tracing::warn!("no profile in {} is free and writable, so this match isn't stored", folder.display());
            return self;
        };
        self.profile(folder)
    }

    /// Replaces all of a [resumed](Self::resume) room's addresses with this one.
    #[must_use]
    pub fn rendezvous(self, address: impl Into<String>) -> Self {
        self.with_entry(|entry| {
            if let OpenMode::Resume { rendezvous } = &mut entry.options.store.mode {
                *rendezvous = Some(address.into());
            }
        })
    }

    /// Adds a signaling server, for example one running on this machine.
    ///
    /// The [invitation](Self::invitation) contains all addresses, up to four. Every member connects to all of them,
    /// so newcomers can join as long as one of the servers is running.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::open("wss://signal.example").also_at("ws://192.168.1.2:3536");
    /// ```
    #[must_use]
    pub fn also_at(self, address: impl Into<String>) -> Self {
        self.with_entry(|entry| entry.options.node.added_rendezvous.push(address.into()))
    }

    /// Removes a signaling server, for example one at a previous address of this machine.
    #[must_use]
    pub fn no_longer_at(self, address: impl Into<String>) -> Self {
        self.with_entry(|entry| entry.options.node.removed_rendezvous.push(address.into()))
    }

    /// Sets STUN and TURN servers, which connect peers on different networks. A room also uses those that its signaling
    /// servers name, so most games need none.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let invitation = "http://192.168.1.2:3536/#q6.…";
    /// let plain = Room::join(invitation).ice_servers(["stun:stun.example:3478"]);
    /// let relay = IceServer::relay("turn:relay.example:3478", "ada", "secret");
    /// let relayed = Room::join(invitation).ice_servers(["stun:stun.example:3478".into(), relay]);
    /// ```
    ///
    /// The room [fails](crate::replicate::RoomState::Failed) if the servers can't be combined; see [`IceServer::merged`].
    #[must_use]
    pub fn ice_servers(self, servers: impl IntoIterator<Item = impl Into<IceServer>>) -> Self {
        self.with_network(|network| network.ice_servers = servers.into_iter().map(Into::into).collect())
    }

    /// Connects to peers only through relays, which hides this machine's address from them. The signaling server has to
    /// offer one, or [`ice_servers`](Self::ice_servers) has to contain one.
    ///
    /// This doesn't protect against a malicious member, who can present their own address as a relay's and receive a
    /// packet from this machine.
    #[must_use]
    pub fn relay_only(self) -> Self {
        self.with_network(|network| network.relay_only = true)
    }

    /// Enters as a witness, which keeps a room available while its players are away.
    ///
    /// A witness votes and stores the log, the snapshots that other members take, and the blobs that the room refers to.
    /// It leads only until a player can take over. It doesn't apply commands, so the app doesn't need the game's code.
    /// Its own proposals are [not accepted](crate::replicate::Outcome::NotAccepted).
    ///
    /// With two players and a witness, the room survives the loss of any one of them. After both players leave, anyone
    /// with the invitation can still enter the room and continue where they left off. The witness needs an invitation
    /// for editing, because viewers don't vote.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// # let invitation = "";
    /// let room = Room::join(invitation).store("kept-room").witness();
    /// assert!(room.is_witness());
    /// ```
    #[must_use]
    pub fn witness(self) -> Self {
        self.into_witness()
    }

    /// Replaces the default timeouts and limits.
    ///
    /// ```
    /// # use bevy_quorum::{prelude::*, raft::Config};
    /// # use std::time::Duration;
    /// let patient = Config { silence: Duration::from_secs(20), ..Config::default() };
    /// let room = Room::open("wss://signal.example").config(patient);
    /// ```
    ///
    /// If `append_bytes_max` is too small for a command or too large for a frame, the nearest valid size is used
    /// instead. `makes_snapshots` is ignored, because it depends on whether the app
    /// [replicates](crate::replicate::QuorumAppExt::replicate_resource) any state.
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        let append_bytes_max = config.append_bytes_max.clamp(*APPEND_BYTES.start(), *APPEND_BYTES.end());
        self.with_entry(|entry| entry.options.node.config = Config { append_bytes_max, ..config })
    }

    /// Makes the node err on purpose, to prove that a test notices.
    #[cfg(feature = "playtest")]
    #[doc(hidden)]
    #[must_use]
    pub fn branch_mutant(self, mutant: Option<crate::raft::BranchMutant>) -> Self {
        self.with_entry(|entry| entry.options.node.mutant = mutant)
    }

    /// Lets a test provide the store, the network, the randomness and the clock. The room does nothing until the test
    /// steps it.
    #[cfg(feature = "playtest")]
    pub(crate) fn driven_by_hand(
        self,
        store: StoreLocation,
        transport: crate::room::Transport,
        seed: u64,
        now: crate::raft::Moment,
    ) -> Self {
        self.with_entry(|entry| {
            entry.options.store.location = store;
            entry.options.node.transport = transport;
            entry.options.node.seed = seed;
            entry.manual_start = Some(now);
        })
    }
}
