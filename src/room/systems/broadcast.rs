//! Spreads among the editors whether the room broadcasts, and has the leader publish the feed.
//!
//! The setting isn't in the log, which programs without broadcasts have to agree on too. So it lasts as long as any editor
//! stays in the room.

use super::{blobs::Blobs, components::*, newcomers::Newcomers, report::Reporter};
use crate::{
    feed::{Audience, Ending, Farewell, FeedError, Publisher, WatchLink},
    link::PeerSessions,
    raft::{LogIndex, Moment, Node, NodeId, Role},
    wire::{self, Invitation, Notice, WHISPER_BYTES_MAX},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, time::Duration};

/// How often the leader tells the editors about the broadcast, and they tell a leader that doesn't.
const NOTICE_INTERVAL: Duration = Duration::from_secs(1);
/// How long an editor waits for that before it reports that nobody publishes.
const LEADER_PATIENCE: Duration = Duration::from_secs(5);
/// How long a leader tries to tell the watchers that a feed has ended.
const FAREWELL_PATIENCE: Duration = Duration::from_secs(60);
/// How many changes of the setting fit between two entries of the log.
const VERSIONS_PER_ENTRY: u64 = 1 << 16;

#[derive(Clone, Default, Serialize, Deserialize)]
struct State {
    /// A version, and the server while the room broadcasts. The greater setting wins.
    setting: (u64, Option<String>),
    /// The number of watchers and the publisher's problem, as the leader sees them.
    status: (u32, Option<FeedError>),
}

#[derive(Component, Default)]
pub struct Broadcast {
    state: State,
    /// The server that the app has asked for, and the commit index when this node was first ready to act on that.
    request: Option<(Option<String>, Option<LogIndex>)>,
    /// When the leader last had the same setting.
    confirmed_at: Moment,
    notice_due: Moment,
    /// The link for the setting, and the epoch that it belongs to.
    link: Option<(u32, WatchLink)>,
    publisher: Option<Publisher>,
    /// The end of the log when this leader wanted to start publishing, while it waits for that.
    begins_at: Option<LogIndex>,
    /// The end of the previous feed, and when it is given up.
    farewell: Option<(Farewell, Moment)>,
    /// The kinds of the game's whispers to everybody. Any other may be meant for this node alone.
    public_whispers: BTreeSet<u64>,
}

impl Broadcast {
    pub fn new(public_whispers: BTreeSet<u64>) -> Self {
        Self { public_whispers, ..Self::default() }
    }

    /// Starts the broadcast at a server, or stops it.
    pub fn set(&mut self, server: Option<String>) {
        self.request = Some((server, None));
    }

    /// Passes an editor's whisper on to the watchers.
    pub fn whisper(&mut self, now: Moment, from: NodeId, kind: u64, body: &Bytes) {
        if let Some(publisher) = self.publisher.as_mut().filter(|_| self.public_whispers.contains(&kind)) {
            publisher.whisper(now, from, kind, body.clone());
        }
    }

    /// Turns the app's request into a setting that outranks all earlier ones.
    ///
    /// A newcomer may not have heard of those. So versions also grow with the commit index, and a newcomer waits until
    /// the command that announces its arrival has raised that index.
    fn take_request(&mut self, now: Moment, node: &Node, has_caught_up: bool) {
        let (version, commit) = (self.state.setting.0, node.commit());
        let is_ready = |(_, since): &mut (Option<String>, Option<LogIndex>)| {
            version > 0 || (has_caught_up && (node.waiting() == 0 || *since.get_or_insert(commit) < commit))
        };
        if let Some((server, _)) = self.request.take_if(is_ready) {
            self.adopt(now, (version.saturating_add(1).max(commit.0.saturating_mul(VERSIONS_PER_ENTRY)), server));
        }
    }

    fn adopt(&mut self, now: Moment, setting: (u64, Option<String>)) {
        self.state = State { setting, ..State::default() };
        (self.link, self.confirmed_at, self.notice_due) = (None, now, now);
    }

    fn hear(&mut self, now: Moment, state: State, is_from_leader: bool) {
        if state.setting > self.state.setting {
            self.adopt(now, state.setting.clone());
        }
        if is_from_leader && state.setting == self.state.setting {
            (self.state, self.confirmed_at, self.notice_due) = (state, now, now + NOTICE_INTERVAL);
        }
    }

    /// Derives the link. There is none from the commit of a renewal until this node has the new invitation.
    fn follow_invitation(&mut self, now: Moment, node: &Node, invitation: &Invitation) {
        let epoch = node.committed_membership().1.invitations.epoch;
        let was_renewed = self.link.take_if(|(of, _)| *of != epoch).is_some();
        if let Some(server) = self.state.setting.1.as_ref().filter(|_| self.link.is_none() && invitation.epoch == epoch)
        {
            self.link = WatchLink::new(invitation, server).ok().map(|link| (epoch, link));
        }
        let link = self.link.as_ref().map(|(_, link)| link);
        if let Some(publisher) = self.publisher.take_if(|publisher| Some(&publisher.link) != link) {
            let ending = if was_renewed { Ending::Renewed } else { Ending::Stopped };
            self.farewell = Some((publisher.end(now, ending), now + FAREWELL_PATIENCE));
        }
    }

    fn publish(
        &mut self,
        clock: &Clock,
        node: &Node,
        sessions: &PeerSessions,
        blobs: &Blobs,
        newcomers: &mut Newcomers,
    ) {
        let (now, leads, invitation) = (clock.now, node.role() == Role::Leader, sessions.invitation());
        // Work from another branch can have things that were erased long ago, so it has to be cleared like the beginning.
        let has_merged_since =
            |index: LogIndex| node.config().holds_newcomers && node.has_carried(index.next(), node.commit());
        self.publisher.take_if(|it| !leads || it.term != node.term() || has_merged_since(it.seen));
        newcomers.is_broadcasting = self.publisher.is_some();
        // A witness runs on somebody's server, which players must not send to addresses of their choice.
        let is_known = self.state.setting.1.as_ref().is_some_and(|server| invitation.rendezvous().contains(server));
        let Some((_, link)) = self.link.as_ref().filter(|_| leads && (is_known || !node.config().witness)) else {
            self.begins_at = None;
            return;
        };
        if self.publisher.is_none() {
            let start = self.begins_at.filter(|start| !has_merged_since(*start)).unwrap_or(node.last());
            self.begins_at = Some(start);
            if !newcomers.clears_upload(node, start) {
                self.confirmed_at = now;
                return;
            }
        }
        self.begins_at = None;
        let publisher =
            self.publisher.get_or_insert_with(|| Publisher::new(invitation, link.clone(), node.term(), &clock.waker));
        let present = || [node.id()].into_iter().chain(editors(node, sessions)).collect();
        publisher.step(now, node, &mut blobs.lock().transfers, present);
        (self.state.status, self.confirmed_at) = (publisher.status(), now);
    }

    fn tell(&mut self, now: Moment, node: &Node, sessions: &mut PeerSessions) {
        self.notice_due = now + NOTICE_INTERVAL;
        let notice = Notice::Broadcast(wire::encode(&self.state).expect("numbers and text have an encoding").into());
        let receivers =
            editors(node, sessions).filter(|peer| node.role() == Role::Leader || node.leader() == Some(*peer));
        receivers.collect::<Vec<_>>().into_iter().for_each(|peer| _ = sessions.send(peer, notice.payload()));
    }
}

fn editors(node: &Node, sessions: &PeerSessions) -> impl Iterator<Item = NodeId> {
    sessions.linked().filter(|peer| node.membership().may_edit(*peer))
}

pub fn follow(
    mut clock: ResMut<Clock>,
    mut nodes: Query<(
        &ConsensusNode,
        &Sessions,
        &Blobs,
        &Notices,
        &Reporter,
        &mut Broadcast,
        &mut Newcomers,
        &mut ViewState,
    )>,
) {
    for (ConsensusNode(node), sessions, blobs, notices, reporter, broadcast, mut newcomers, mut view) in &mut nodes {
        let (now, broadcast) = (clock.now, broadcast.into_inner());
        for (from, _, notice) in notices.0.iter().filter(|(_, permission, _)| permission.may_edit()) {
            if let Notice::Broadcast(bytes) = notice
                && let Ok(state) = wire::decode(bytes, WHISPER_BYTES_MAX)
            {
                broadcast.hear(now, state, node.leader() == Some(*from));
            }
        }
        broadcast.take_request(now, node, reporter.has_caught_up);
        if broadcast.state.setting.0 == 0 {
            continue;
        }
        let mut sessions = sessions.lock();
        broadcast.follow_invitation(now, node, sessions.invitation());
        broadcast.publish(&clock, node, &sessions, blobs, &mut newcomers);
        if now >= broadcast.confirmed_at + LEADER_PATIENCE {
            broadcast.state.status.1 = Some(FeedError::NoPublisher);
        }
        if now >= broadcast.notice_due {
            broadcast.tell(now, node, &mut sessions);
        }
        let farewell = broadcast.farewell.as_mut().filter(|(_, until)| now < *until).and_then(|(it, _)| it.step(now));
        broadcast.farewell.take_if(|_| farewell.is_none());
        let publishing = broadcast.publisher.as_ref().map(Publisher::deadline);
        clock.wake_at(farewell.into_iter().chain(publishing).fold(broadcast.notice_due, Moment::min));
        let (watchers, problem) = broadcast.state.status;
        view.audience = broadcast.link.as_ref().map(|(_, link)| Audience { link: link.clone(), watchers, problem });
    }
}
