//! Collects a player's messages, and proposes them at the end of the frame.

use super::{
    Kinds, Outgoing,
    bubbling::Bubbling,
    inbox,
    post::{Label, Post},
};
use crate::{
    raft::{LogTime, Moment, NotAccepted},
    replicate::{Proposal, Room, RoomState, app_state::shared_state::PrimaryRoom},
    room::ProposeError,
    state::{EncodedEvent, SharedId},
    sync::{SyncSystems, SyncedValue, heroes},
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use std::{collections::VecDeque, time::Duration};

/// The maximum size of a player's encoded message, in bytes.
#[doc(hidden)]
pub const PLAYER_MESSAGE_BYTES_MAX: usize = 4_000;
/// The most that a message's key and length add to that.
const ENVELOPE_BYTES: usize = 8;
/// The maximum number of posts that wait for their room.
const UNSENT_MAX: usize = 4_096;

#[derive(Resource, Default)]
pub(super) struct Outbox {
    written: Vec<Outgoing>,
    posts: Posts,
}

/// This player's posts for one room.
#[derive(Default)]
struct Posts {
    room: Option<Entity>,
    /// The room can't take these yet, because the player hasn't arrived, or because too many proposals wait.
    unsent: VecDeque<Draft>,
    undecided: VecDeque<(Proposal, Post)>,
    next_id: Option<SharedId>,
    has_overflowed: bool,
}

/// Messages with the same lifetime.
struct Draft {
    messages: Vec<EncodedEvent>,
    bytes: usize,
    lifetime: Option<Duration>,
    written_at: Option<Moment>,
}

pub(in crate::sync) fn register_message<T: Message + SyncedValue>(app: &mut App) {
    let key = inbox::register::<T>(app);
    let collect = move |mut written: MessageReader<T>, mut outbox: ResMut<Outbox>| {
        outbox.written.extend(written.read().filter_map(|message| Outgoing::new(key, message)));
    };
    app.add_message::<T>().add_systems(Last, collect.before(SyncSystems::End));
}

pub(in crate::sync) fn register_event<T: Event + SyncedValue>(app: &mut App) {
    let key = inbox::register::<T>(app);
    app.add_observer(move |event: On<T>, mut bubbling: Bubbling, mut outbox: ResMut<Outbox>| {
        if !bubbling.is_repetition(event.event()) {
            outbox.written.extend(Outgoing::new(key, event.event()));
        }
    });
}

/// Proposes this frame's messages. Those of a viewer, or of an app without a room, are dropped.
pub(in crate::sync) fn post(world: &mut World, is_directing: bool) {
    let Outbox { written, mut posts } = std::mem::take(&mut *world.resource_mut());
    let primary = world.resource::<PrimaryRoom>().0;
    let primary = primary.filter(|room| !matches!(world.get(*room), Some(RoomState::Failed(_))));
    let room = primary.and_then(|room| world.get::<Room>(room));
    let Some(room) = room.filter(|room| room.status().permission.is_none_or(|it| it.may_edit())) else { return };
    if posts.room != primary {
        posts = Posts { room: primary, ..Posts::default() };
    }
    posts.unsent.extend(pack(world, written, room.shared().map(|shared| shared.now())));
    // The rules have to find the sender's entity.
    posts.send(room, is_directing, room.is_caught_up() && !heroes::is_arriving(world));
    world.resource_mut::<Outbox>().posts = posts;
}

/// Returns the posts that this app may read as the director before they are committed, oldest first.
pub(super) fn readable_early(world: &World, room: &Room) -> Vec<Post> {
    let undecided = &world.resource::<Outbox>().posts.undecided;
    let Some(handle) = room.handle().filter(|_| !undecided.is_empty()) else { return Vec::new() };
    let is_post = |proposal: Proposal| undecided.binary_search_by_key(&proposal, |(own, _)| *own).is_ok();
    let sent = handle.sent_in_a_row(is_post);
    let readable = undecided.iter().filter(|(proposal, _)| sent.binary_search(proposal).is_ok());
    readable.map(|(_, post)| post.clone()).collect()
}

/// Puts messages into as few commands as they fit.
fn pack(world: &World, written: Vec<Outgoing>, written_at: Option<Moment>) -> Vec<Draft> {
    let mut drafts = Vec::<Draft>::new();
    for message in written {
        let Some(encoded) = message.encode(world) else { continue };
        let bytes = encoded.bytes.len();
        if bytes > PLAYER_MESSAGE_BYTES_MAX {
            let name = message.value.reflect_type_path();
            tracing::error!("a `{name}` isn't sent: it has {bytes} bytes, and the limit is {PLAYER_MESSAGE_BYTES_MAX}");
            continue;
        }
        let lifetime = world.resource::<Kinds>().lifetimes.get(&encoded.key).copied();
        let fits = |draft: &&mut Draft| draft.lifetime == lifetime && draft.bytes + bytes <= PLAYER_MESSAGE_BYTES_MAX;
        match drafts.last_mut().filter(fits) {
            Some(draft) => {
                draft.messages.push(encoded);
                draft.bytes += bytes + ENVELOPE_BYTES;
            }
            None => drafts.push(Draft { messages: vec![encoded], bytes: bytes + ENVELOPE_BYTES, lifetime, written_at }),
        }
    }
    drafts
}

impl Posts {
    fn send(&mut self, room: &Room, is_directing: bool, has_arrived: bool) {
        if let Some(handle) = room.handle() {
            while self.undecided.pop_front_if(|(proposal, _)| !handle.is_undecided(*proposal)).is_some() {}
        }
        while let Some(draft) = self.unsent.pop_front_if(|_| has_arrived) {
            // Any other error means that the room has ended, which the log says already.
            if let Err(ProposeError::NotReady | ProposeError::NotAccepted(NotAccepted::OutboxFull { .. })) =
                self.propose(room, &draft, is_directing)
            {
                self.unsent.push_front(draft);
                break;
            }
        }
        if self.unsent.len() > UNSENT_MAX && !std::mem::replace(&mut self.has_overflowed, true) {
            tracing::error!(
                "this player's messages are dropped, because those of {UNSENT_MAX} frames wait for the room"
            );
        }
        self.unsent.truncate(UNSENT_MAX);
    }

    fn propose(&mut self, room: &Room, draft: &Draft, is_directing: bool) -> Result<(), ProposeError> {
        let status = room.status();
        let (node, shared) = status.node.zip(room.shared()).ok_or(ProposeError::NotReady)?;
        let waited = draft.written_at.map_or(Duration::ZERO, |written_at| shared.now() - written_at);
        let left = draft.lifetime.map(|lifetime| lifetime.saturating_sub(waited));
        if left == Some(Duration::ZERO) {
            return Ok(());
        }
        let first_id = || SharedId::of_tenure([node.0, status.term.0, status.applied.0, room.run().into(), u64::MAX]);
        let id = self.next_id.unwrap_or_else(first_id);
        self.next_id = Some(SharedId(id.0 + 1));
        let deadline =
            left.map(|left| LogTime(room.time().0.saturating_add(left.as_millis().try_into().unwrap_or(u64::MAX))));
        let post = Post::new(Label { id, deadline }, &draft.messages);
        // The director reads its own post at once. If that expired afterwards, its frames would be taken back.
        let proposal = match left.filter(|_| !is_directing) {
            Some(left) => room.propose_within(left, &post),
            None => room.propose(&post),
        }?;
        self.undecided.push_back((proposal, post));
        Ok(())
    }
}
