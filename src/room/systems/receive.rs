//! Passes the app's requests, completed writes and received frames to the node.

use super::{
    blobs::Blobs,
    bypass::{self, Bypass},
    components::*,
    expiry::Expiry,
    history::History,
    members::Members,
    messages::Messages,
    newcomers::Newcomers,
    patches::Patches,
    report::Reporter,
    role::Role,
    rules::{self, RoomRules},
    seats::Seats,
    strangers::Strangers,
    whispers::Whispers,
};
use crate::{
    link::SessionEvent,
    mutex::lock,
    raft::{Input, Joiner, Message, MessageBody, Moment, NodeId, NotAccepted, Permission, ReadId, Serial},
    room::{ReceivedPacket, ReceivedWhisper, Request, RoomError, Ticket, Update, branches::Branches},
    wire::{Notice, Payload, Whisper, streams},
};
use bevy_ecs::{prelude::*, query::QueryData};
use bytes::Bytes;
use std::{collections::BTreeMap, sync::mpsc::TryRecvError, time::Duration};

/// The maximum number of app requests handled in one step. The rest wait for the next step, which follows immediately.
const REQUESTS_PER_STEP_MAX: usize = 4_096;
/// The maximum number of link events handled in one step.
const EVENTS_PER_STEP_MAX: usize = 4_096;

/// Everything that the app's requests concern.
#[derive(QueryData)]
#[query_data(mutable)]
pub struct Requested {
    node: &'static mut ConsensusNode,
    bridge: &'static Bridge,
    sessions: &'static Sessions,
    store: &'static Store,
    blobs: &'static Blobs,
    history: &'static History,
    members: &'static mut Members,
    branches: &'static mut Branches,
    seats: &'static mut Seats,
    strangers: &'static mut Strangers,
    patches: &'static mut Patches,
    reporter: &'static mut Reporter,
    whispers: &'static mut Whispers,
    messages: &'static mut Messages,
    expiry: &'static mut Expiry,
    role: &'static mut Role,
    newcomers: &'static mut Newcomers,
    #[cfg(feature = "webrtc")]
    saver: Option<&'static mut crate::room::saving::Saver>,
    shutdown: &'static mut Shutdown,
    #[cfg(feature = "webrtc")]
    broadcast: &'static mut super::Broadcast,
}

pub fn take_requests(clock: Res<Clock>, mut nodes: Query<(Requested, &mut Bypass)>) {
    for (mut room, mut bypass) in &mut nodes {
        let released = room.blobs.lock().release_requests();
        for request in released {
            room.handle(clock.now, request);
        }
        let requests = lock(&room.bridge.0.requests);
        for count in 1..=REQUESTS_PER_STEP_MAX {
            match bypass.request.take().map_or_else(|| requests.try_recv(), Ok) {
                Err(TryRecvError::Disconnected) => {
                    room.handle_or_hold(clock.now, Request::Leave);
                    break;
                }
                Ok(request) => room.handle_or_hold(clock.now, request),
                Err(TryRecvError::Empty) => break,
            }
            if count == REQUESTS_PER_STEP_MAX {
                clock.waker.wake_by_ref();
            }
        }
        let is_time = || clock.now >= room.shutdown.leaves_at(room.blobs.lock().transfers.needed_until());
        if room.shutdown.leaving_since.is_none() && is_time() {
            room.shutdown.leaving_since = Some(clock.now);
            room.node.0.handle(clock.now, Input::Leave);
        }
    }
}

impl RequestedItem<'_, '_> {
    fn handle_or_hold(&mut self, now: Moment, request: Request) {
        let passed = self.blobs.lock().pass_or_hold(request);
        if let Some(request) = passed {
            self.handle(now, request);
        }
    }

    fn handle(&mut self, now: Moment, request: Request) {
        let (node, app) = (&mut self.node.0, &self.bridge.0.shared);
        match request {
            Request::Propose { ticket, mut body, lifetime } => {
                rules::void_unless_allowed(node.membership(), node.id(), &mut body);
                let proposed = match lifetime {
                    Some(lifetime) => self.propose_within(now, &body, lifetime),
                    None => self.branches.propose(now, node, body),
                };
                self.bridge.0.shared.notify(answer(ticket, proposed));
            }
            Request::Packets(packets) => bypass::send_packets(&mut self.sessions.lock(), packets),
            Request::Whisper { to, kind, body } if to == Some(node.id()) => app.whisper(self.own(kind, body)),
            Request::Whisper { to, kind, body } => {
                #[cfg(feature = "webrtc")]
                self.broadcast.whisper(now, node.id(), kind, &body);
                self.whispers.send(&mut self.sessions.lock(), to, kind, &body);
            }
            #[cfg(feature = "webrtc")]
            Request::Broadcast(server) => self.broadcast.set(server),
            #[cfg(feature = "webrtc")]
            Request::Saving(request) => {
                if let Some(saver) = &mut self.saver {
                    saver.handle(request);
                }
            }
            Request::Message(message) if message.to == node.id() => {
                if !app.pass_message(self.own(message.kind, message.body)) {
                    app.notify(Update::Undelivered { to: message.to, name: message.name });
                }
            }
            Request::Message(message) => self.messages.send(now, message, app),
            Request::Read { ticket } => {
                if let Err(reason) = node.read(now, ReadId(ticket)) {
                    app.notify(Update::ReadNotAccepted { ticket, reason });
                }
            }
            Request::Blob(request) => self.blobs.lock().handle(now, request),
            // A node that can't propose now, such as a viewer, has nothing to announce.
            Request::Announce(body) => _ = self.branches.propose(now, node, body),
            Request::AnnounceWithin(lifetime, body) => _ = self.propose_within(now, &body, lifetime),
            Request::ChangeMember(change) => {
                if !self.strangers.ban_instead(node, change) {
                    self.branches.remember(node, change);
                    self.members.request(change);
                }
            }
            Request::Vote { target, is_cast } => self.strangers.votes.set(now, target, is_cast),
            Request::Listed(is_listed) => self.strangers.set_listed(is_listed),
            Request::Role(role) => self.role.app = role,
            Request::Mark => node.request_mark(),
            Request::CouchSeats(count) => self.seats.on_couches = count,
            Request::DeleteCopy(number) => self.branches.delete_copy(number),
            Request::CopyReported(number) => self.branches.shelf.note(|notes| _ = notes.unreported.remove(&number)),
            Request::KeepCopy(save, missing) => self.branches.keep_copy(save, missing),
            Request::KeepWithheld(part) => {
                node.withhold_entries(part.cutoff.index);
                let branches = &mut *self.branches;
                branches.own_past.add(*part, &mut branches.shelf);
            }
            Request::Withheld { serial, index, outcome } => self.newcomers.hear(now, serial, index, outcome),
            Request::Echo(ticket) => self.patches.held.answer(ticket),
            Request::Save(save) => app.notify(self.branches.add_blobs(save, &mut self.blobs.lock().transfers)),
            Request::Patched { ticket, index, bytes } => {
                self.patches.receive(ticket, node.position_at(index), bytes, &mut self.branches.shelf);
            }
            Request::Resumed { outdated_until } => {
                self.patches.finish_resuming();
                outdated_until.into_iter().for_each(|index| node.outdate_entries(index));
            }
            Request::SetRendezvous(addresses) => self.set_rendezvous(addresses),
            Request::CaughtUp => self.reporter.has_caught_up = true,
            Request::KnowsReferences => self.blobs.lock().transfers.set_knows_references(),
            Request::Snapshotted { index, state } => {
                self.patches.held.own_snapshot = index;
                node.handle(now, Input::Snapshotted { index, state });
            }
            Request::Leave => {
                self.shutdown.asked_at.get_or_insert(now);
                app.set_left();
            }
        }
    }

    fn set_rendezvous(&self, addresses: Vec<String>) {
        let mut sessions = self.sessions.lock();
        // The app has checked the addresses.
        let Ok(invitation) = sessions.invitation().clone().with_rendezvous(addresses) else { return };
        sessions.set_rendezvous(&invitation);
        self.store.lock().set_invitation(&invitation);
        self.bridge.0.shared.notify(Update::Invited(invitation));
    }

    fn propose_within(&mut self, now: Moment, body: &[u8], lifetime: Duration) -> Result<Serial, NotAccepted> {
        let node = &mut self.node.0;
        let log_time = self.bridge.0.shared.reliable_log_time().filter(|_| node.last() >= self.history.leader_commit);
        self.expiry.propose((now, log_time), node, &mut self.branches, body, lifetime)
    }

    /// Returns what this node receives from itself.
    fn own(&self, kind: u64, body: Bytes) -> ReceivedWhisper {
        let (from, members) = (self.node.0.id(), &self.node.0.membership().members);
        let permission = members.get(&from).map_or(Permission::Viewer, |member| member.permission);
        ReceivedWhisper { from, permission, kind, body }
    }
}

fn answer(ticket: Ticket, proposed: Result<Serial, NotAccepted>) -> Update {
    match proposed {
        Ok(serial) => Update::Accepted { ticket, serial },
        Err(reason) => Update::NotAccepted { ticket, reason },
    }
}

pub fn take_completions(clock: Res<Clock>, mut nodes: Query<(&mut ConsensusNode, &Store, &mut Shutdown)>) {
    for (mut core, store, mut shutdown) in &mut nodes {
        match store.lock().poll() {
            Ok(Some(write)) => core.0.handle(clock.now, Input::Persisted(write)),
            Ok(None) => {}
            // A node that can't persist must not promise anything: from here on it neither votes nor acknowledges.
            Err(error) => {
                shutdown.failure.get_or_insert(RoomError::from(error));
            }
        }
    }
}

/// Everything that the events of links concern.
#[derive(QueryData)]
#[query_data(mutable)]
pub struct Receiving {
    node: &'static mut ConsensusNode,
    sessions: &'static Sessions,
    store: &'static Store,
    bridge: &'static Bridge,
    blobs: &'static Blobs,
    rules: &'static RoomRules,
    strangers: &'static Strangers,
    view: &'static mut ViewState,
    history: &'static mut History,
    seats: &'static mut Seats,
    branches: &'static mut Branches,
    whispers: &'static mut Whispers,
    notices: &'static mut Notices,
    shutdown: &'static mut Shutdown,
    #[cfg(feature = "webrtc")]
    broadcast: &'static mut super::Broadcast,
}

pub fn take_events(
    clock: Res<Clock>,
    mut commands: Commands,
    mut nodes: Query<(Receiving, &mut Bypass)>,
    remotes: Query<(Entity, &RemoteNode)>,
) {
    for (mut room, mut bypass) in &mut nodes {
        room.notices.0.clear();
        let (mut sessions, mut links) = (room.sessions.lock(), BTreeMap::new());
        for count in 1..=EVENTS_PER_STEP_MAX {
            let Some(event) = bypass.event.take().or_else(|| sessions.poll(clock.now)) else { break };
            if let SessionEvent::Linked { node, .. } | SessionEvent::Unlinked { node, .. } = event {
                links.insert(node, matches!(event, SessionEvent::Linked { .. }));
            }
            room.handle(clock.now, event);
            if count == EVENTS_PER_STEP_MAX {
                clock.waker.wake_by_ref();
            }
        }
        update_remotes(&mut commands, &remotes, links);
    }
}

impl ReceivingItem<'_, '_> {
    fn handle(&mut self, now: Moment, event: SessionEvent) {
        match event {
            SessionEvent::Linked { node, key, permission, epoch } => {
                self.view.note_same_version(node);
                self.whispers.link(node);
                self.seats.link(now, Joiner { node, key, permission, epoch }, &mut self.node.0, self.rules);
            }
            SessionEvent::Unlinked { node, .. } => {
                self.whispers.unlink(node);
                self.seats.unlink(node);
                self.node.0.handle(now, Input::Unlinked(node));
            }
            SessionEvent::Frame { from, permission, payload } => match payload {
                Payload::Consensus(message) => self.receive_message(now, from, permission, message),
                Payload::Whisper(whisper) => self.receive_whisper(now, from, permission, whisper),
                Payload::Blob(message) => self.blobs.lock().transfers.receive(now, from, message),
            },
            SessionEvent::Invited(invitation) => {
                self.store.lock().set_invitation(&invitation);
                self.bridge.0.shared.notify(Update::Invited(invitation));
            }
            SessionEvent::Uninvited => {
                self.shutdown.failure.get_or_insert(RoomError::Uninvited);
            }
            SessionEvent::Rendezvous(rendezvous) => self.view.rendezvous = rendezvous.into(),
            SessionEvent::Refused { link, node, reason } => match reason.other_version() {
                Some(version) => self.view.note_other_version(now, version, node),
                None => tracing::warn!(?link, ?node, "refused a frame or a connection: {reason}"),
            },
        }
    }

    fn receive_message(&mut self, now: Moment, from: NodeId, permission: Permission, mut message: Message) {
        let node = &mut self.node.0;
        let breaks_rules = matches!(&message.body, MessageBody::ChangeMembership(request)
            if !self.rules.allow(node, from, request.change));
        if breaks_rules || self.seats.keeps_out(from) || !self.branches.admit(now, node, (from, permission), &message) {
            return;
        }
        if permission.may_edit() {
            self.history.hear(now, &message.body, node);
        }
        if let MessageBody::Forward { commands, .. } = &mut message.body {
            for (_, command) in commands {
                rules::void_unless_allowed(node.membership(), from, command);
                self.strangers.void_if_forged(node, from, command);
            }
        }
        node.handle(now, Input::Receive { from, permission, message });
    }

    fn receive_whisper(&mut self, now: Moment, from: NodeId, permission: Permission, whisper: Whisper) {
        if Notice::is_in(&whisper) {
            match Notice::read(&whisper) {
                Some(Notice::Vote { term, session }) if self.node.0.accepts_vote_in(from, session) => {
                    let body = MessageBody::VoteReply { granted: true };
                    self.receive_message(now, from, permission, Message { term, body });
                }
                notice => self.notices.0.extend(notice.map(|notice| (from, permission, notice))),
            }
        } else if streams::is_in(&whisper) {
            self.bridge.0.shared.pass_packet(ReceivedPacket { from, permission, arrived: now, bytes: whisper.body });
        } else {
            let (Whisper { kind, sequence, body }, app) = (whisper, &self.bridge.0.shared);
            #[cfg(feature = "webrtc")]
            if permission.may_edit() {
                self.broadcast.whisper(now, from, kind, &body);
            }
            self.whispers
                .receive(now, sequence, ReceivedWhisper { from, permission, kind, body }, |it| app.whisper(it));
        }
    }
}

/// Spawns and despawns the entities of linked nodes, after the last event of each link in this step.
fn update_remotes(commands: &mut Commands, remotes: &Query<(Entity, &RemoteNode)>, links: BTreeMap<NodeId, bool>) {
    for (node, linked) in links {
        match (remotes.iter().find(|(_, remote)| remote.node == node), linked) {
            (Some((entity, _)), false) => commands.entity(entity).despawn(),
            (None, true) => drop(commands.spawn(RemoteNode { node, stats: None })),
            (Some(_), true) | (None, false) => {}
        }
    }
}
