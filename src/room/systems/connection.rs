//! Decides how the player stands with its room, and gives up joining if the game has set a timeout.

use super::components::*;
use crate::{
    raft::{Moment, Node, NodeId},
    room::{Connection, RoomError, branches::Branches},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// How long the room may lack a leader without the player being told. Most elections are over by then.
const ELECTION_PATIENCE: Duration = Duration::from_secs(1);
/// How long the player sees only that it is reconnecting, before it learns whom it waits for.
const MEMBER_PATIENCE: Duration = Duration::from_secs(5);
/// How long a newcomer looks for the room before it concludes that nobody is there.
const NEWCOMER_PATIENCE: Duration = Duration::from_secs(10);
/// The same for a member that has lost several others at once.
const OUTAGE_PATIENCE: Duration = Duration::from_secs(60);
/// The time between two checks of a lost connection.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The node's connection to its room.
#[derive(Component)]
pub struct Contact {
    pub connection: Connection,
    /// Whether the node has had no leader for a while, and hears nobody.
    pub is_cut_off: bool,
    /// Since when the node hasn't been a member with a leader.
    lost_since: Option<Moment>,
    has_connected: bool,
    join_timeout: Option<Duration>,
}

impl Contact {
    pub fn new(now: Moment, join_timeout: Option<Duration>) -> Self {
        let connection = Connection::Connecting;
        Self { connection, is_cut_off: false, lost_since: Some(now), has_connected: false, join_timeout }
    }

    /// Returns how a node stands that has had no leader for `lost`. `heard` are the other editors that it hears.
    fn without_leader(&self, node: &Node, lost: Duration, heard: &[NodeId]) -> Connection {
        let trying = if self.has_connected { Connection::Reconnecting } else { Connection::Connecting };
        let others = node.membership().voters().filter(|voter| *voter != node.id());
        let missing: Vec<_> = others.filter(|voter| !heard.contains(voter)).collect();
        let is_newcomer = !is_member(node);
        let has_outage = self.has_connected && heard.is_empty() && missing.len() > 1;
        match () {
            () if self.has_connected && lost < ELECTION_PATIENCE => Connection::Connected,
            () if lost < if is_newcomer { NEWCOMER_PATIENCE } else { MEMBER_PATIENCE } => trying,
            () if has_outage && lost < OUTAGE_PATIENCE => trying,
            () if has_outage || (is_newcomer && heard.is_empty()) => Connection::NobodyThere,
            () if node.leader().is_some() || (missing.is_empty() && !is_newcomer) => trying,
            () => Connection::WaitingFor(missing),
        }
    }
}

fn is_member(node: &Node) -> bool {
    node.membership().members.contains_key(&node.id())
}

pub fn follow(
    mut clock: ResMut<Clock>,
    mut nodes: Query<(&ConsensusNode, &Sessions, &Branches, &ViewState, &mut Contact, &mut Shutdown)>,
) {
    for (ConsensusNode(node), sessions, branches, view, mut contact, mut shutdown) in &mut nodes {
        if branches.is_reading || (node.leader().is_some() && is_member(node)) {
            contact.connection = Connection::Connected;
            (contact.lost_since, contact.has_connected, contact.is_cut_off) = (None, true, false);
            continue;
        }
        let lost = clock.now - *contact.lost_since.get_or_insert(clock.now);
        let sessions = sessions.lock();
        // A newcomer doesn't know who may edit.
        let may_help = |peer: &NodeId| node.membership().may_edit(*peer) || !is_member(node);
        let heard = sessions.linked().filter(|peer| may_help(peer) && is_present(&sessions, *peer, clock.now));
        let connection = contact.without_leader(node, lost, &heard.collect::<Vec<_>>());
        let other_version = view.other_version(clock.now);
        contact.connection = match (connection, other_version) {
            // Those who seem to be missing are probably the ones that were refused.
            (Connection::NobodyThere | Connection::WaitingFor(_), Some(version)) => Connection::OtherVersion(version),
            (connection, _) => connection,
        };
        let hears_nobody = sessions.linked().next().is_none() && other_version.is_none();
        contact.is_cut_off = lost >= NEWCOMER_PATIENCE && hears_nobody;
        // Later changes come with a frame or a ping.
        let timeout = contact.join_timeout.filter(|_| !contact.has_connected);
        let is_settled = lost > OUTAGE_PATIENCE.max(timeout.unwrap_or_default());
        let due = if is_settled { Moment::NEVER } else { clock.now + CHECK_INTERVAL };
        clock.wake_at(due);
        if let Some(after) = timeout.filter(|timeout| lost >= *timeout) {
            shutdown.failure.get_or_insert(RoomError::TimedOut { after, other_version });
        }
    }
}
