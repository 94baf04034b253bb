//! Builder methods for `Room`: the rarer ways to enter a room, and how to reach its members.

use super::start_options::Entry;
use crate::{
    link::IceServer,
    raft::{COMMAND_BYTES_MAX, Config},
    replicate::Room,
    room::OpenMode,
    wire::FRAME_BYTES_MAX,
};
use bevy_ecs::prelude::*;
use std::{ops::RangeInclusive, path::PathBuf};

/// The maximum number of bytes that a message needs in addition to its commands.
const MESSAGE_BYTES: usize = 1_024;
/// The valid message sizes: a message must hold the largest command and fit into a frame.
const APPEND_BYTES: RangeInclusive<usize> = COMMAND_BYTES_MAX + MESSAGE_BYTES..=FRAME_BYTES_MAX - MESSAGE_BYTES;

/// # Recovering from a lost majority
impl Room {
    /// Resumes the room stored in a folder.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let same_address = Room::resume("my-board");
    /// let moved = Room::resume("my-board").rendezvous("wss://other.example");
    /// ```
    #[doc(hidden)]
    pub fn resume(folder: impl Into<PathBuf>) -> Self {
        Self::enter(OpenMode::Resume { rendezvous: None }).store(folder)
    }

    /// Opens a new room that starts with the state of an old one, which can no longer commit anything. This can't be
    /// undone.
    ///
    /// Use this only if a room has lost its majority and the missing members won't return, and let the player decide
    /// that. `old` is the old room's entity, and `rendezvous` is a signaling server, as in [`open`](Self::open). Spawn
    /// the new room while the old one still exists. The old room is despawned as soon as the new room's store is open.
    /// If the new room fails before that, the old one keeps running.
    ///
    /// The new room has a new invitation, and this player is its only member. It starts with the shared state that this
    /// app has now. This player's unsettled commands are proposed again, and each keeps its
    /// [`Proposal`](crate::replicate::Proposal). Other players' uncommitted commands are lost.
    ///
    /// The old room still exists for its other members, and its store is kept. The player keeps their id, and so their
    /// hero, only if you use a [`profile`](Self::profile) or call [`as_player`](Self::as_player).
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

/// # Advanced options
///
/// Most games need none of these. Call them before you spawn the `Room`.
impl Room {
    /// Replaces all of a [resumed](Self::resume) room's addresses with this one.
    #[doc(hidden)]
    #[must_use]
    pub fn rendezvous(self, address: impl Into<String>) -> Self {
        self.with_entry(|entry| {
            if let OpenMode::Resume { rendezvous } = &mut entry.options.store.mode {
                *rendezvous = Some(address.into());
            }
        })
    }

    /// Adds another signaling server to the room. `address` is its `ws://` or `wss://` address.
    ///
    /// The [`invitation`](Self::invitation) contains the addresses of up to four servers. Every member connects to all
    /// of them, so newcomers can join as long as one of the servers is running.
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
    #[doc(hidden)]
    #[must_use]
    pub fn no_longer_at(self, address: impl Into<String>) -> Self {
        self.with_entry(|entry| entry.options.node.removed_rendezvous.push(address.into()))
    }

    /// Sets the STUN and TURN servers that help players on different networks connect. A room also uses the ones that
    /// its signaling servers offer, so most games don't need this.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let invitation = "http://192.168.1.2:3536/#q6.…";
    /// let plain = Room::join(invitation).ice_servers(["stun:stun.example:3478"]);
    /// let relay = IceServer::relay("turn:relay.example:3478", "ada", "secret");
    /// let relayed = Room::join(invitation).ice_servers(["stun:stun.example:3478".into(), relay]);
    /// ```
    ///
    /// The room [fails](crate::replicate::RoomState::Failed) if an address is invalid, or if a TURN server's
    /// credentials are missing or differ from those of another TURN server.
    #[must_use]
    pub fn ice_servers(self, servers: impl IntoIterator<Item = impl Into<IceServer>>) -> Self {
        self.with_network(|network| network.ice_servers = servers.into_iter().map(Into::into).collect())
    }

    /// Connects to other players only through relays, which hides this machine's IP address from them. The signaling
    /// server has to offer a relay, or [`ice_servers`](Self::ice_servers) has to name one.
    ///
    /// This doesn't protect against a malicious member, who can present their own address as a relay's and receive a
    /// packet from this machine.
    #[must_use]
    pub fn relay_only(self) -> Self {
        self.with_network(|network| network.relay_only = true)
    }

    /// Enters the room as a *witness*: a member that doesn't play, but keeps the room available while players are away.
    ///
    /// A witness counts towards the majority. It stores the log, the snapshots that other members take, and the blobs
    /// that the room refers to. It acts as the leader only until a player can take over. It doesn't run handlers, so
    /// its app doesn't need the game's code. Its own proposals are [not
    /// accepted](crate::replicate::Outcome::NotAccepted).
    ///
    /// A room with two players and a witness survives the loss of any one of the three. After both players have left,
    /// anyone with the invitation can still enter the room and continue where they left off. The witness needs an
    /// invitation for editing, because viewers don't vote.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// # let invitation = "";
    /// let room = Room::join(invitation).store("kept-room").witness();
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
        store: crate::room::StoreLocation,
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
