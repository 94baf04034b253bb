//! Passes a feed's commands to the state machine, and its status to the app.

use crate::{
    feed::{Audience, Event, FeedError, FeedWhisper, News, Reader, WatchLink},
    raft::{LogIndex, Moment, NodeId, Permission, Role},
    room::{
        Connection, Horizon, LogUpdate, MISSED_MAX, PeerStatus, Rejoin, RendezvousState, RoomError, RoomStatus,
        RoomView, Shared,
    },
    wire,
};
use futures::channel::mpsc::Sender;
use futures_timer::Delay;
use std::time::Duration;

/// The number of updates after which reading waits for the app. So a hidden tab stops reading, and catches up later.
const BACKLOG_MAX: usize = 4_096;
const BACKLOG_CHECK_INTERVAL: Duration = Duration::from_millis(20);

struct Watcher<'a> {
    app: &'a Shared,
    reader: Reader,
    /// An id for the app's own use. The room doesn't know it.
    node: NodeId,
    horizon: Horizon,
    delivered: LogIndex,
    backlog: usize,
    audience: Audience,
}

/// Follows the feed until the room has to fail.
pub(super) async fn follow(
    link: WatchLink,
    timeout: Option<Duration>,
    app: &Shared,
    mut whispers: Sender<Vec<FeedWhisper>>,
) -> RoomError {
    let (reader, node) = (Reader::new(link.clone()), NodeId(u64::from_le_bytes(wire::random_bytes())));
    let audience = Audience { link, watchers: 0, problem: None };
    let mut watcher =
        Watcher { app, reader, node, horizon: Horizon::default(), delivered: LogIndex(0), backlog: 0, audience };
    loop {
        watcher.publish_view();
        match watcher.reader.next().await {
            Ok(news) => watcher.deliver(news).await,
            Err(FeedError::Renewed) => return RoomError::Uninvited,
            Err(problem) => watcher.set_problem(Some(problem)),
        }
        // Whispers are unreliable.
        let _ = whispers.try_send(std::mem::take(&mut watcher.reader.head.whispers));
        if let Some(after) = timeout.filter(|after| !watcher.horizon.is_known && app.now() >= Moment::ZERO + *after) {
            return RoomError::TimedOut { after, other_version: None };
        }
    }
}

impl Watcher<'_> {
    async fn deliver(&mut self, news: News) {
        // A head alone doesn't show that the parts behind it arrive.
        if news.applied >= news.commit || news.applied > self.delivered {
            self.set_problem(news.is_delayed.then_some(FeedError::Delayed));
        }
        self.audience.watchers = news.watchers;
        let fresh = Horizon { node: None, history: news.commit, is_known: true, catch_up: news.commit };
        let mut updates = Vec::new();
        for event in news.events {
            match event {
                Event::Command(applied) => updates.push(LogUpdate::Command(applied)),
                Event::Mark(position) => updates.push(LogUpdate::Snapshot(position)),
                Event::Restore(snapshot) => updates.push(LogUpdate::Restore(snapshot)),
                Event::Restart => {
                    self.wait_for_app().await;
                    (self.horizon, self.delivered) = (fresh, LogIndex(0));
                    self.app.rejoin(Some(Rejoin::default()), fresh);
                }
            }
        }
        let has_missed_much = news.commit.0.saturating_sub(news.applied.0) > MISSED_MAX as u64;
        if !self.horizon.is_known || has_missed_much {
            self.horizon =
                if self.horizon.is_known { Horizon { catch_up: news.commit, ..self.horizon } } else { fresh };
            self.app.set_horizon(self.horizon);
        }
        if news.applied > self.delivered {
            (self.delivered, self.backlog) = (news.applied, self.backlog + updates.len());
            self.app.follow_log_time((news.applied, self.reader.replica.time), true);
            self.app.deliver(&mut updates, news.applied);
        }
        if self.backlog > BACKLOG_MAX {
            self.wait_for_app().await;
        }
    }

    async fn wait_for_app(&mut self) {
        while !self.app.is_log_drained() {
            Delay::new(BACKLOG_CHECK_INTERVAL).await;
        }
        self.backlog = 0;
    }

    fn set_problem(&mut self, problem: Option<FeedError>) {
        if let Some(problem) = problem.filter(|problem| self.audience.problem != Some(*problem)) {
            tracing::warn!("{problem}");
        }
        self.audience.problem = problem;
    }

    fn publish_view(&self) {
        let (head, replica, is_inside) = (&self.reader.head, &self.reader.replica, self.horizon.is_known);
        let connection = match self.audience.problem {
            None | Some(FeedError::Delayed) if is_inside => Connection::Connected,
            Some(FeedError::Stopped) => Connection::NobodyThere,
            _ if is_inside => Connection::Reconnecting,
            _ => Connection::Connecting,
        };
        let present = if connection == Connection::Connected { &head.present[..] } else { &[] };
        self.app.follow_log_time((replica.index, replica.time), !present.is_empty());
        let status = RoomStatus {
            node: Some(self.node),
            // It never becomes a member.
            role: Role::Waiting,
            permission: Some(Permission::Viewer),
            leader: present.first().copied(),
            term: self.reader.term(),
            commit: head.extent.commit,
            last: replica.index,
            voters: replica.membership.voters().collect(),
            learners: replica.membership.learners().chain(is_inside.then_some(self.node)).collect(),
            peers: present.to_vec(),
            rendezvous: RendezvousState::Connected,
            ..RoomStatus::default()
        };
        let peers =
            replica.membership.members.iter().map(|(node, member)| (*node, PeerStatus::member(member))).collect();
        self.app.publish(RoomView {
            status,
            peers,
            connection,
            audience: Some(self.audience.clone()),
            ..RoomView::default()
        });
        if self.app.wake_delay().is_some() {
            self.app.wake_for_status();
        }
    }
}
