//! The status of a room as the app sees it.

use super::{Connection, StateError};
use crate::{
    link::{LinkError, LinkStats, NetworkReport, Obstacle, Rendezvous, Route},
    raft::{Blocked, LogIndex, Member, NodeId, Permission, Role, Standing, Term, Trouble},
};
use bevy_reflect::Reflect;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Details of this app's part in a room, which [`Room::status`](crate::replicate::Room::status) returns.
///
/// Most games need only [`node`](Self::node), [`permission`](Self::permission) and [`peers`](Self::peers). To tell the
/// player about the connection, use the component [`Connection`].
///
/// A *node* is one app in the room. The room's *log* is the ordered list of its commands. An entry of the log is
/// *committed* once a majority of the voters have stored it, and *applied* once this app has processed it.
#[derive(Clone, Debug, Default, PartialEq, Reflect)]
pub struct RoomStatus {
    /// The id of this app's node, which identifies this player in the room. It is `None` until the room's store is
    /// open.
    pub node: Option<NodeId>,
    /// Whether this node leads the room, follows a leader, stands for election or waits to be admitted.
    pub role: Role,
    /// What this node may do, or `None` while it isn't a member.
    pub permission: Option<Permission>,
    /// The room's leader, which can be this node. It is `None` while this node knows of no leader.
    pub leader: Option<NodeId>,
    /// The current term, which grows with each election.
    pub term: Term,
    /// The index of the last log entry that this node knows to be committed.
    pub commit: LogIndex,
    /// The index of the last log entry that this app has applied.
    pub applied: LogIndex,
    /// The index of the last entry in this node's log, which may not be committed yet.
    pub last: LogIndex,
    /// The members that count towards the majority in elections and commits.
    pub voters: Vec<NodeId>,
    /// The members that receive the log, but don't count towards the majority.
    pub learners: Vec<NodeId>,
    /// The other nodes that are connected, and have sent something in the last few seconds.
    pub peers: Vec<NodeId>,
    /// The `peers` that are reached through a relay or another member.
    pub relayed: Vec<NodeId>,
    /// The number of this node's proposals that aren't settled yet.
    pub pending: usize,
    /// What is delaying this node's pending proposals, or `None` if they are only waiting for their turn. For a viewer,
    /// this is set while nobody who may edit is connected. Displays as a sentence without a full stop.
    pub blocked: Option<Blocked>,
    /// Whether newcomers can find the room.
    pub rendezvous: RendezvousState,
    /// The number of network messages that this node has refused, from all peers together.
    pub refused_frames: u64,
    /// The protocol version of a node that tried to join in the last few minutes and doesn't speak this program's
    /// [`PROTOCOL_VERSION`](crate::wire::PROTOCOL_VERSION). The older of the two programs must be updated.
    /// This is `None` again once that node has connected with the same version.
    pub other_version: Option<u16>,
    /// The index of the last log entry that the newest snapshot of the shared state includes, or zero if there is no
    /// snapshot.
    pub snapshot: LogIndex,
    /// The size of the log after the snapshot, in bytes.
    pub log_bytes: usize,
    /// What is wrong with this node's state, or why the room can't replace old log entries with a snapshot.
    pub trouble: Option<Trouble>,
    /// Why this app failed to take the last snapshot.
    #[reflect(ignore)]
    pub state_error: Option<StateError>,
}

impl RoomStatus {
    /// Returns whether this node is one of the voters or learners.
    pub(crate) fn is_member(&self) -> bool {
        self.node.is_some_and(|node| self.voters.contains(&node) || self.learners.contains(&node))
    }
}

/// Whether this app is connected to a signaling server, through which newcomers find the room. It is the field
/// `rendezvous` of [`RoomStatus`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Reflect)]
pub enum RendezvousState {
    /// This node is connecting to the signaling servers.
    #[default]
    Connecting,
    /// Newcomers can join.
    Connected,
    /// No signaling server can be reached, for this reason. Players who are connected stay connected, and the app keeps
    /// trying.
    Lost(String),
    /// The signaling server doesn't accept more clients, for this reason. Players who are connected stay connected, and
    /// the app keeps trying.
    Full(String),
    /// The browser blocks connections to peers, for this reason. Only the user can change that.
    Blocked(String),
}

impl RendezvousState {
    /// Returns whether the signaling server has reached its limit on connections for this one room, as opposed to a
    /// limit for the whole server.
    pub fn is_room_full(&self) -> bool {
        matches!(self, Self::Full(reason) if reason.contains(crate::wire::ROOM_FULL))
    }
}

impl From<Rendezvous> for RendezvousState {
    fn from(rendezvous: Rendezvous) -> Self {
        match rendezvous {
            Rendezvous::Connecting => Self::Connecting,
            Rendezvous::Connected => Self::Connected,
            Rendezvous::Lost(error @ (LinkError::WebRtcBlocked | LinkError::Exhausted)) => {
                Self::Blocked(error.to_string())
            }
            Rendezvous::Lost(error @ LinkError::Full { .. }) => Self::Full(error.to_string()),
            Rendezvous::Lost(error) => Self::Lost(error.to_string()),
        }
    }
}

/// The membership and the connection of another node in the room.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PeerStatus {
    /// Whether the node is a voter or a learner. `None` if it isn't a member.
    pub standing: Option<Standing>,
    /// What the node may do. `None` if it isn't a member.
    pub permission: Option<Permission>,
    /// The statistics of the connection to the node. `None` while it is disconnected.
    pub link: Option<LinkStats>,
}

impl PeerStatus {
    /// Returns the status of a member without a link.
    pub(crate) fn member(member: &Member) -> Self {
        Self { standing: Some(member.standing), permission: Some(member.permission), link: None }
    }
}

/// A view of the room that consensus publishes, and that the main world copies once a frame.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RoomView {
    pub status: RoomStatus,
    pub peers: BTreeMap<NodeId, PeerStatus>,
    pub connection: Connection,
    pub only_owners_remove: bool,
    pub goes_on: bool,
    pub may_be_outdated: bool,
    pub is_public: bool,
    pub votes: BTreeMap<NodeId, super::OpenVote>,
    /// Complete only in a public room, or one with a maximum of players.
    pub witnesses: BTreeSet<NodeId>,
    /// The peers that are certain to be on this node's branch: its leader, or its followers. Empty without that rule.
    pub fellows: Vec<NodeId>,
    /// The players to whose builds this node gives way after their move, and those who give way to its build.
    pub seniors: Vec<NodeId>,
    pub juniors: Vec<NodeId>,
    /// The number of players that this node sees, and the room's maximum.
    pub seats: (usize, Option<u16>),
    pub routes: BTreeMap<NodeId, Route>,
    pub network: Option<Arc<NetworkReport>>,
    pub obstacle: Option<Obstacle>,
    #[cfg(feature = "webrtc")]
    pub audience: Option<crate::feed::Audience>,
}
