//! Lets a public room look after itself: its players vote somebody out, and nobody's commands crowd out the others'.
//!
//! `docs/design/membership.md` explains why votes and bans stay outside of the log.

mod bans;
mod pace;
mod votes;

pub use pace::pace;
pub use votes::OpenVote;

use super::{components::*, seats::Seats};
use crate::{
    link::{PeerSessions, timing::Backoff},
    raft::{Input, Kept, MemberChange, Moment, Node, NodeId},
    room::{RoomError, branches::Branches},
    wire::{Ban, Expiring, Moderation, Notice},
};
use bans::Bans;
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{collections::BTreeSet, time::Duration};
use votes::Votes;

/// The pauses between the repetitions of an unchanged notice.
const REPEAT: Backoff = Backoff(Duration::from_millis(250), Duration::from_secs(10));
/// How long a banned player has to hand over and leave, before its links are closed.
const GRACE: Duration = Duration::from_secs(2);

#[derive(Component, Default)]
pub struct Strangers {
    /// Whether the room is listed, or has been. Otherwise, a player could escape a vote by withdrawing the listing.
    pub is_public: bool,
    is_listed: bool,
    pub votes: Votes,
    bans: Bans,
    /// The banned players whose grace is over, and when that of the others is.
    shut_out: BTreeSet<NodeId>,
    grace_ends: Option<Moment>,
    /// The linked peers that have called the room public, which no witness does.
    introduced: BTreeSet<NodeId>,
    told: Told,
    pace: pace::Pace,
}

/// What this node has last sent, and to whom.
#[derive(Default)]
struct Told {
    notice: Moderation,
    peers: Vec<NodeId>,
    repetitions: u32,
    due: Moment,
}

impl Strangers {
    pub fn new(stored: &[Ban]) -> Self {
        let mut bans = Bans::default();
        bans.merge(stored);
        Self { shut_out: bans.nodes().collect(), bans, ..Self::default() }
    }

    pub fn set_listed(&mut self, is_listed: bool) {
        self.is_listed = is_listed;
        self.is_public |= is_listed;
    }

    /// Turns a removal from a listed room into a ban, because new links would end the listing. Returns whether it has.
    pub fn ban_instead(&mut self, node: &Node, change: MemberChange) -> bool {
        let MemberChange::Remove(member) = change else { return false };
        let is_banned = self.is_listed && member != node.id();
        if is_banned {
            self.bans.add(member);
        }
        is_banned
    }

    /// Empties a command in another player's name, in a room where nobody carries commands for others.
    pub fn void_if_forged(&self, node: &Node, sender: NodeId, command: &mut Bytes) {
        if self.is_public && node.ledger().is_some_and(|ledger| ledger.rule.drops_commands) {
            void_unless_from(sender, command);
        }
    }

    fn hear(&mut self, node: &Node, from: NodeId, notice: &Moderation, sessions: &mut PeerSessions) {
        self.bans.merge(&notice.bans);
        self.votes.hear(from, &notice.votes);
        if notice.is_public {
            self.is_public = true;
            self.introduced.insert(from);
        }
        if node.config().witness {
            let _ = sessions.send(from, Notice::Witness.payload());
        }
    }

    fn count_votes(&mut self, now: Moment, node: &Node, seats: &Seats) {
        let is_playing = |player: &NodeId| node.membership().may_edit(*player) && !self.bans.contains(*player);
        self.votes.forget(|player| self.bans.contains(player) || seats.witnesses().contains(&player));
        self.votes.review(now, node.id(), seats.other_players().chain([node.id()]).filter(is_playing));
        self.votes.introduce(|player| self.introduced.contains(&player));
        if let Some(target) = self.votes.passed(now) {
            tracing::info!("member {target} has been voted out");
            self.bans.add(target);
        }
    }

    /// Sends this node's votes and bans: at once if they or its peers have changed, and then less and less often.
    fn tell(&mut self, clock: &mut Clock, sessions: &mut PeerSessions) {
        let votes = self.votes.own();
        let last = &self.told.notice;
        let is_new = last.is_public != self.is_public || last.votes != votes || last.bans != self.bans.list();
        if is_new || !sessions.linked().eq(self.told.peers.iter().copied()) {
            let notice = Moderation { is_public: self.is_public, votes, bans: self.bans.list().to_vec() };
            self.told = Told { notice, peers: sessions.linked().collect(), ..Told::default() };
            self.introduced.retain(|peer| self.told.peers.contains(peer));
        }
        if clock.now >= self.told.due {
            let payload = Notice::Moderation(self.told.notice.clone()).payload();
            for peer in &self.told.peers {
                let _ = sessions.send(*peer, payload.clone());
            }
            self.told.due = clock.now + REPEAT.after(self.told.repetitions);
            self.told.repetitions += 1;
        }
        clock.wake_at(self.told.due);
    }

    fn enforce(&mut self, clock: &mut Clock, node: &mut Node, sessions: &mut PeerSessions) {
        if self.grace_ends.take_if(|end| *end <= clock.now).is_some() {
            self.shut_out = self.bans.nodes().collect();
            clock.waker.wake_by_ref();
        }
        clock.wake_at(self.grace_ends.unwrap_or(Moment::NEVER));
        sessions.set_banned(&self.shut_out);
        for member in &self.shut_out {
            node.dismiss(*member);
        }
    }
}

/// A twin sends its waiting commands under its former id. They keep their headers, or it would repeat them for ever.
fn void_unless_from(sender: NodeId, command: &mut Bytes) {
    if let Some(kept) = Kept::open(command).filter(|kept| kept.author != sender) {
        *command = Kept { body: Expiring::expired(), ..kept }.seal();
    }
}

/// Exchanges votes and bans, and acts on them. Pings wake the driver often enough for the times of votes.
pub fn review(
    mut clock: ResMut<Clock>,
    mut nodes: Query<(&mut ConsensusNode, &mut Strangers, &mut Branches, &mut Shutdown, &Seats, &Notices, &Sessions)>,
) {
    for (node, mut strangers, mut branches, mut shutdown, seats, notices, sessions) in &mut nodes {
        let node = &mut node.into_inner().0;
        let mut sessions = sessions.lock();
        for (from, permission, notice) in &notices.0 {
            if let Notice::Moderation(notice) = notice
                && permission.may_edit()
                && !strangers.bans.contains(*from)
            {
                strangers.hear(node, *from, notice, &mut sessions);
            }
        }
        // A witness doesn't count as a player. It outlasts them, so it mustn't keep the room public either.
        strangers.is_public &= !node.config().witness;
        if strangers.is_public {
            strangers.count_votes(clock.now, node, seats);
        } else if strangers.bans.list().is_empty() {
            continue;
        }
        strangers.tell(&mut clock, &mut sessions);

        // A banned player doesn't store that, so its own copy of the room still opens.
        if strangers.bans.contains(node.id()) {
            if shutdown.leaving_since.is_none() {
                shutdown.leaving_since = Some(clock.now);
                shutdown.reason_to_leave = Some(RoomError::Uninvited);
                node.handle(clock.now, Input::Leave);
            }
            continue;
        }
        if branches.shelf.bans() != strangers.bans.list() {
            branches.shelf.set_bans(strangers.bans.list());
            strangers.grace_ends.get_or_insert(clock.now + GRACE);
        }
        strangers.enforce(&mut clock, node, &mut sessions);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Serial;

    #[test]
    fn only_its_author_can_send_a_command() {
        let body = Bytes::from_static(b"\x04fire\0\0");
        let kept = Kept {
            author: NodeId(1),
            serial: Serial(5),
            after: None,
            invitations: 0,
            origin: None,
            past: None,
            is_carried: false,
            body: body.clone(),
        };
        for (sender, expected) in [(1, body), (2, Expiring::expired())] {
            let mut command = kept.seal();
            void_unless_from(NodeId(sender), &mut command);
            assert_eq!(Kept::open(&command).map(|it| (it.id(), it.body)), Some((kept.id(), expected)));
        }
    }
}
