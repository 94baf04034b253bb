//! Marks the copies that this app owns and those whose owners are silent, and adopts what it may.

use super::{
    Director, Focus, Mine, Owner, Streams, announce,
    line::Line,
    orphans::{Candidate, Families, Orphan},
};
use crate::{
    raft::NodeId,
    replicate::{
        Committed, Connection, DirectionHooks, LinkStats, Peer, PeerOf, Room, SharedIn, app_state::moments::Moments,
    },
    room::LONG_FRAME_MAX,
    state::{Left, StreamCommand},
    wire::streams::Standing,
};
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// An owner is silent after this many seconds. `Left` would take five after a crash, and never comes for a hidden tab.
const SILENCE: f64 = 1.5;
/// The same in a game that syncs, where everything stands still without the director.
const SILENCE_OF_RULES: f64 = 0.7;
/// The same for a director that this app has replaced as the leader. A majority has missed it for as long.
const SILENCE_OF_LEADER: f64 = 0.4;
/// The same for a director on a visible page, whose silence may be one long frame.
const SILENCE_OF_PAGES: f64 = 3.0;
/// The same for an owner that this app has never heard, because connecting takes a while.
const FIRST_SILENCE: f64 = 5.0;
/// A node that was heard more recently still runs. No crashed director is replaced that soon.
pub(crate) const ANSWER_AGE_MAX: Duration = Duration::from_millis(350);
const REVIEW_INTERVAL: f64 = 0.1;
/// How long this app watches a silence itself before it adopts. It may have been the one that was asleep.
const CONFIRMATION: f64 = 0.25;
/// An app that has heard nobody for this long may be the one that is cut off.
const ISOLATION: Duration = Duration::from_millis(600);
/// The pause between attempts doubles up to this. Two members that can't reach each other would adopt back and forth.
const PAUSE_MAX: f64 = 30.0;
/// How long an app leaves the other editors their shares of the orphans, before it adopts what remains.
const SHARING: f64 = 1.0;
/// How much later than its [`Left`] a member's last packet may arrive.
const LAST_PACKET: f64 = 0.25;

/// Marks a shared entity whose [`Owner`](super::Owner) has left the room or is *silent*, so that its streamed
/// components are out of date.
///
/// An owner is silent when nothing has arrived from it for 1.5 seconds, or for 0.7 seconds in a game that
/// [syncs](crate::sync). That happens if the owner's app has crashed, has lost its connection or runs no frames, or if
/// the owner has become a viewer. A single long frame of the director doesn't count as silence, unless it exceeds a
/// [limit](crate::guide::limits#the-directors-systems) of several seconds.
#[derive(Component, Clone, Copy, Debug, Default)]
#[component(storage = "SparseSet", clone_behavior = Ignore)]
pub struct Stale;

/// What this app knows about the other owners in a room.
#[derive(Default)]
pub(super) struct Owners {
    all: BTreeMap<NodeId, Watched>,
    /// This node, if it could own entities in the last review.
    pub own: Option<NodeId>,
    /// Whether this app lacks the current level, and whether anybody is still awaited there.
    pub is_loading: bool,
    pub awaits_loaders: bool,
    /// Whether the director's systems are the game's rules.
    runs_rules: bool,
    /// The last leader that this app has known, and the one that this node has won an election against.
    leader: Option<NodeId>,
    outvoted: Option<NodeId>,
    led_since: f64,
    review_due: f64,
    /// When this app last heard somebody, and when it may adopt again after it hasn't.
    connected_at: f64,
    settled_at: f64,
}

#[derive(Default)]
struct Watched {
    /// When it counts as silent unless a packet arrives.
    silent_at: f64,
    /// When it was last needed.
    owned_at: f64,
    /// When the log last said that it had left.
    left_at: Option<f64>,
    /// While it is silent: when this app is sure of that, and when it could first adopt.
    confirmed_at: Option<f64>,
    shared_at: Option<f64>,
    /// When the next adoption may be proposed, and the pause after that. Only a packet from the owner resets these.
    not_before: f64,
    pause: f64,
    orphans: Vec<Orphan>,
}

impl Owners {
    fn silence_max(&self) -> f64 {
        if self.runs_rules { SILENCE_OF_RULES } else { SILENCE }
    }

    fn follow_leader(&mut self, leader: Option<NodeId>, own: Option<NodeId>, now: f64) {
        if leader.is_some() && leader != self.leader {
            self.led_since = now;
            self.outvoted = std::mem::replace(&mut self.leader, leader).filter(|_| leader == own);
            self.review_due = 0.0;
        }
    }

    /// Notes that a checkpoint has been committed, which shows that its author runs even if there is no link to it.
    pub fn hear(&mut self, node: NodeId, now: f64) {
        if let Some(watched) = self.all.get_mut(&node) {
            watched.silent_at = watched.silent_at.max(now + SILENCE);
            watched.left_at.take_if(|left_at| now > *left_at + LAST_PACKET);
        }
    }
}

impl Line {
    /// An owner that has become a viewer still reports, but moves nothing.
    fn is_running_editor(&self, silence_max: f64) -> bool {
        let silence_max = match self.standing {
            Standing { expects_long_frame: true, .. } => LONG_FRAME_MAX.as_secs_f64(),
            Standing { is_silent_in_frames: true, .. } => SILENCE_OF_PAGES,
            _ => silence_max,
        };
        self.may_edit && self.silence < silence_max
    }
}

impl Streams {
    pub(super) fn running_editors(&self, room: &Room) -> Vec<Candidate> {
        let peers = room.status().peers.iter().copied();
        let lines = peers.filter_map(|node| Some((node, self.lines.get(&node)?)));
        let running = lines.filter(|(_, line)| line.is_running_editor(self.owners.silence_max()));
        running.map(|(node, line)| self.candidate(node, line.focus, line.standing)).collect()
    }

    fn candidate(&self, node: NodeId, focus: Option<Focus>, standing: Standing) -> Candidate {
        let delay = (Some(node) != self.succession.heir).then_some(standing.delay());
        Candidate { node, focus, delay }
    }

    /// Returns an owner's record if it is silent. `present` has the players who are in the room according to the log.
    fn silent(&mut self, node: NodeId, linked: &[NodeId], present: &BTreeSet<NodeId>) -> Option<&mut Watched> {
        let (now, line) = (self.now, self.lines.get(&node));
        // It has only handed over, or it is back.
        self.owners
            .outvoted
            .take_if(|it| *it == node && line.is_some_and(|line| line.heard_at > self.owners.led_since + LAST_PACKET));
        let is_outvoted = self.owners.runs_rules && self.owners.outvoted == Some(node);
        let silence_max = if is_outvoted { SILENCE_OF_LEADER } else { self.owners.silence_max() };
        let silent_at = if line.is_some() { now } else { now + FIRST_SILENCE };
        let new = || Watched { silent_at, not_before: now, pause: SILENCE, ..Watched::default() };
        let watched = self.owners.all.entry(node).or_insert_with(new);
        watched.owned_at = now;
        watched.left_at.take_if(|left_at| line.is_some_and(|line| line.heard_at > *left_at + LAST_PACKET));
        // This app gets no `Left` for a player who has left before it entered, such as a stored world's last director.
        let left_earlier = line.is_none() && !present.is_empty() && !present.contains(&node);
        // The leader may have lost a member that this app still hears.
        let has_left = (watched.left_at.is_some() || left_earlier) && !linked.contains(&node);
        if !has_left && line.is_some_and(|line| line.is_running_editor(silence_max)) {
            (watched.silent_at, watched.not_before, watched.pause) = (now, now, SILENCE);
        } else if has_left || now >= watched.silent_at {
            watched.confirmed_at.get_or_insert(now + CONFIRMATION);
            if has_left || is_outvoted {
                watched.confirmed_at = Some(now);
            }
            return Some(watched);
        }
        (watched.confirmed_at, watched.shared_at) = (None, None);
        None
    }

    fn adopt(&mut self, room: &Room, is_connected: bool, decides_alone: bool) {
        let now = self.now;
        let outage = if is_connected { now - std::mem::replace(&mut self.owners.connected_at, now) } else { 0.0 };
        // The longer it was, the longer the other links may take to return.
        if outage > 2.0 * (REVIEW_INTERVAL + self.delta) {
            self.owners.settled_at = now + outage.min(FIRST_SILENCE);
        }
        let may_adopt =
            is_connected && room.status().leader.is_some() && (now >= self.owners.settled_at || decides_alone);
        let own = self.owners.own;
        for (node, watched) in &mut self.owners.all {
            let may_be_loading = self.owners.awaits_loaders && room.status().peers.contains(node);
            let mut orphans = std::mem::take(&mut watched.orphans);
            let is_due = watched.confirmed_at.is_some_and(|confirmed| now >= watched.not_before.max(confirmed));
            if orphans.is_empty() || !may_adopt || !is_due || may_be_loading {
                continue;
            }
            let turns = if now < *watched.shared_at.get_or_insert(now) + SHARING { 1 } else { usize::MAX };
            orphans.retain(|orphan| orphan.heirs.iter().take(turns).any(|heir| Some(*heir) == own));
            if orphans.is_empty() {
                continue;
            }
            let orphans: Vec<_> = orphans.iter().map(|orphan| (orphan.id, orphan.since)).collect();
            (watched.not_before, watched.pause) = (now + watched.pause, (2.0 * watched.pause).min(PAUSE_MAX));
            announce::in_parts(room, &orphans, &|orphans| StreamCommand::Adopt(orphans.to_vec()));
        }
        self.owners.all.retain(|_, watched| now < watched.owned_at + 2.0 * PAUSE_MAX);
    }
}

pub(super) fn review(
    mut rooms: Query<(Entity, &Room, &Connection, Option<&Focus>, &Moments, &mut Streams)>,
    changed: Query<(), (Changed<Owner>, Allow<Disabled>)>,
    copies: Query<(Entity, &Owner, &SharedIn, Has<Mine>, Has<Stale>), Allow<Disabled>>,
    directors: Query<(), With<Director>>,
    syncing: Option<Res<DirectionHooks>>,
    families: Families,
    links: Query<(&PeerOf, &LinkStats, &Peer)>,
    mut commands: Commands,
) {
    for (entity, room, connection, focus, moments, mut streams) in &mut rooms {
        let status = room.status();
        // A build that is about to be turned away must not begin to run its own rules on the others' world. One that is playing
        // already goes on, because a friend who connects may just not have announced the same update yet.
        let is_unwelcome = moments.has_build_conflict && streams.owners.own.is_none();
        let is_ready = room.is_caught_up() && !streams.owners.is_loading && !is_unwelcome;
        let may_own = is_ready && status.permission.is_some_and(|it| it.may_edit());
        let own = status.node.filter(|_| may_own && *connection != Connection::Ended);
        let now = streams.now;
        streams.owners.follow_leader(status.leader, status.node, now);
        if streams.is_replay
            || (streams.now < streams.owners.review_due && own == streams.owners.own && changed.is_empty())
        {
            continue;
        }
        (streams.owners.own, streams.owners.review_due) = (own, streams.now + REVIEW_INTERVAL);
        streams.owners.runs_rules = syncing.is_some();
        let mut editors = streams.running_editors(room);
        editors.extend(
            own.map(|node| streams.candidate(node, focus.copied(), streams.succession.own.unwrap_or_default())),
        );
        let mut running = Vec::from_iter(status.node);
        for (copy, owner, _, was_mine, was_stale) in copies.iter().filter(|(_, _, room, ..)| room.0 == entity) {
            // An entity that this app gives away keeps moving until that is decided.
            let is_mine = own.is_some_and(|own| owner.node() == own || (was_mine && owner.is_predicted()));
            let silent = (!running.contains(&owner.node()))
                .then(|| streams.silent(owner.node(), &status.peers, &moments.present));
            running.extend(matches!(silent, Some(None)).then_some(owner.node()));
            let silent = silent.flatten();
            // A game that syncs decides itself when its app is ready to direct.
            if syncing.is_none() || !directors.contains(copy) {
                set_marker::<Mine>(&mut commands, copy, was_mine, is_mine);
            }
            set_marker::<Stale>(&mut commands, copy, was_stale, silent.is_some());
            if let Some(watched) = silent.filter(|_| !owner.is_predicted()) {
                watched.orphans.extend(families.orphan(copy, owner, &editors));
            }
        }
        streams.lines.values_mut().for_each(|line| line.is_linked = false);
        for (_, link, peer) in links.iter().filter(|(of, ..)| of.0 == entity) {
            let is_linked = streams.moment - link.heard_at < ANSWER_AGE_MAX;
            if let Some(line) = streams.lines.get_mut(&peer.node) {
                line.round_trip = link.round_trip.unwrap_or_default().as_secs_f64();
                line.is_linked = is_linked;
            }
        }
        let hears = links.iter().any(|(of, link, _)| of.0 == entity && streams.moment - link.heard_at < ISOLATION);
        let decides_alone = status.voters.len() == 1 && status.leader == own;
        streams.adopt(room, own.is_some() && (hears || decides_alone), decides_alone);
    }
}

pub(super) fn note_left(left: On<Committed<Left>>, mut rooms: Query<&mut Streams>) {
    if let Ok(Streams { owners, now, .. }) = rooms.get_mut(left.room).map(Mut::into_inner)
        && let Some(watched) = owners.all.get_mut(&left.node).filter(|_| !left.replayed)
    {
        (watched.left_at, owners.review_due) = (Some(*now), *now);
    }
}

fn set_marker<C: Component + Default>(commands: &mut Commands, copy: Entity, has_it: bool, needs_it: bool) {
    match (has_it, needs_it) {
        (false, true) => _ = commands.entity(copy).try_insert(C::default()),
        (true, false) => _ = commands.entity(copy).try_remove::<C>(),
        _ => {}
    }
}

pub(super) fn unmark(removed: On<Remove<Owner>>, mut commands: Commands) {
    commands.entity(removed.entity).try_remove::<(Mine, Stale)>();
}
