//! Gives the director's systems each player's messages as soon as they arrive, and says in its deltas which they have read.
//!
//! Systems may read a message in its frame, or in the next fixed step. A delta between the two marks the post as
//! [`Delivered`]. A successor then gives it only to its own first fixed step.

use super::{
    post::{Post, Unread},
    posting,
    trial::{Predecessor, SUSPECTS_MAX, SyncedTrial, Trial},
};
use crate::{
    raft::NodeId,
    realtime::{Couch, Player, Streams},
    replicate::{Room, SharedIn, SharedPause},
    state::{Change, Delivered, DeltaBody, EncodedEvent, Portable, SharedId, Stamp, StateRegistry, Store, UNREAD},
    sync::{SyncedValue, arrivals::Arrivals, direction::Direction, heroes, values::codec},
    wire,
};
use bevy_app::App;
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use bevy_time::{Time, Virtual};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    ops::Deref,
};

/// A player's [message](crate::sync::SyncAppExt::add_player_message) or
/// [event](crate::sync::SyncAppExt::add_player_event), as the director receives it, together with its sender.
///
/// Read a message with `MessageReader<FromPlayer<T>>`, and observe an event with `On<FromPlayer<T>>`. `FromPlayer<T>`
/// dereferences to `T`.
#[derive(Message, Event, Clone, Debug)]
#[non_exhaustive]
pub struct FromPlayer<T: SyncedValue> {
    /// The id of the member whose app sent the message or the event.
    pub sender: NodeId,
    /// The sender's [hero](crate::sync::SyncAppExt::sync_hero), or the entity that
    /// [`spawn_players`](crate::realtime::RealtimeAppExt::spawn_players) gave the sender. It is `Entity::PLACEHOLDER`
    /// if the sender has no such entity, for example because the hero is dead.
    ///
    /// A message can arrive while its sender is away or is still entering the room, for example after a merge. The
    /// director then enables the sender's hero until the rules have read the message, so that queries find the hero.
    pub player: Entity,
    /// The message or the event itself.
    pub value: T,
}

impl<T: SyncedValue> Deref for FromPlayer<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// The types of messages, by their keys.
#[derive(Resource, Default)]
pub(super) struct Readers(BTreeMap<u32, Reader>);

#[derive(Clone, Copy)]
struct Reader {
    name: &'static str,
    deliver: fn(&mut World, NodeId, Entity, &[u8], Audience),
    forget: fn(&mut World),
}

#[derive(Clone, Copy, PartialEq)]
enum Audience {
    All,
    FixedStep,
}

/// A post, and the id under which the room keeps it.
struct Letter {
    id: SharedId,
    sender: NodeId,
    post: Post,
}

/// The posts in one tenure. It is empty while the app doesn't direct.
#[derive(Resource, Default)]
pub(in crate::sync) struct Inbox {
    /// The committed posts that haven't been read, in the order of the log.
    committed: VecDeque<Letter>,
    /// Those that a former director has given to its frame, but not to a fixed step. Later posts wait behind them.
    inherited: Vec<Letter>,
    /// How many of the oldest posts may have crashed that director. The inherited ones count as one.
    suspects: usize,
    trial: Trial,
    predecessor: Predecessor,
    /// All that have been read, until the room has removed them.
    read: BTreeSet<SharedId>,
    /// Those that the next fixed step has yet to read, and how many of them the room has been told about.
    awaiting_step: Vec<SharedId>,
    announced: usize,
    /// Those that the next delta removes.
    consumed: Vec<SharedId>,
    /// The players whose messages the rules are reading, in this frame or in the next fixed step.
    senders: BTreeSet<NodeId>,
    is_in_inherited_step: bool,
    /// The log in which the tenure has begun.
    log_number: Option<u32>,
}

pub(super) fn register<T: SyncedValue>(app: &mut App) -> u32 {
    let key = super::register::<T>(app);
    let forget = |world: &mut World| world.resource_mut::<Messages<FromPlayer<T>>>().clear();
    let reader = Reader { name: T::short_type_path(), deliver: deliver_one::<T>, forget };
    app.add_message::<FromPlayer<T>>().world_mut().resource_mut::<Readers>().0.insert(key, reader);
    key
}

fn deliver_one<T: SyncedValue>(world: &mut World, sender: NodeId, player: Entity, bytes: &[u8], audience: Audience) {
    let Some(value) = codec::decode_or_log::<T>(world, bytes) else { return };
    let mut message = FromPlayer { sender, player, value };
    if audience == Audience::All {
        world.trigger_ref(&mut message);
        world.flush();
    }
    world.write_message(message);
}

/// Begins a tenure with the room's unread posts. `former` is the last director with its run, if this app has seen one, and
/// `has_watched` says whether this app was in the room with it.
pub(in crate::sync) fn open(
    world: &mut World,
    room: Entity,
    store: &Store,
    former: Option<(NodeId, u16)>,
    has_watched: bool,
) {
    let Some((component, streams)) = world.get::<Room>(room).zip(world.get::<Streams>(room)) else { return };
    let has_vanished = |(node, run)| {
        let is_this_run = Some(node) == component.status().node && run == component.run();
        let is_heard = world.resource::<Arrivals>().has_just_heard((node, run), component);
        !is_this_run && !is_heard && !streams.is_linked_to(node, run)
    };
    let trial = world.resource::<SyncedTrial>();
    let is_own = |node: NodeId| Some(node) == component.status().node;
    // A world may have been saved in the middle of a trial, after which its director or a successor has read the post safely. So
    // a stored world proves the post's guilt only to a player who was both of the directors that have vanished.
    let has_crashed_twice = match trial.predecessor {
        Predecessor::Unknown => false,
        Predecessor::OwnRun => is_own(trial.director().0),
        Predecessor::Vanished => has_watched,
    };
    let is_convicted = |id: SharedId| has_crashed_twice && trial.names(id) && has_vanished(trial.director());

    let decode = |id: SharedId| Some((id, wire::decode_prefix::<Unread>(store.get_ref(id, UNREAD)?.bytes)?));
    let mut all = Vec::from_iter(store.ids().filter_map(decode));
    all.sort_by_key(|(_, unread)| unread.index);
    let predecessor = match trial.director() {
        (node, _) if is_own(node) => Predecessor::OwnRun,
        last if has_watched && has_vanished(last) => Predecessor::Vanished,
        _ => Predecessor::Unknown,
    };
    let mut inbox = Inbox { log_number: log_number(component), predecessor, ..Inbox::default() };
    for (id, Unread { sender, post, .. }) in all {
        let letter = Letter { id, sender, post };
        if is_convicted(id) {
            log_dropped(world, &letter);
            inbox.consumed.push(id);
        } else if store.has_any(id, Delivered::NAME) {
            inbox.inherited.push(letter);
        } else {
            inbox.committed.push_back(letter);
        }
    }
    if former.is_none_or(has_vanished) {
        inbox.suspects = inbox.committed.len().min(SUSPECTS_MAX) + usize::from(!inbox.inherited.is_empty());
    }
    world.insert_resource(inbox);
}

/// Returns whether the world's last director is in the room with this app.
pub(in crate::sync) fn is_linked_to_last_director(world: &World, room: Entity) -> bool {
    let Some((trial, streams)) = world.get_resource::<SyncedTrial>().zip(world.get::<Streams>(room)) else {
        return false;
    };
    let (node, run) = trial.director();
    streams.is_linked_to(node, run)
}

fn log_dropped(world: &World, letter: &Letter) {
    let readers = &world.resource::<Readers>().0;
    let names = letter.post.messages().iter().filter_map(|message| Some(readers.get(&message.key)?.name));
    tracing::error!(
        "the messages {:?} of player {} are dropped, because two directors in a row have vanished while they read them; look \
         for a panic in those players' logs",
        BTreeSet::from_iter(names),
        letter.sender
    );
}

/// Ends a tenure. The next director gets the messages again that no delta has consumed.
pub(in crate::sync) fn close(world: &mut World) {
    world.insert_resource(Inbox::default());
    forget_delivered(world);
}

fn forget_delivered(world: &mut World) {
    let readers = world.resource::<Readers>().0.clone();
    readers.values().for_each(|reader| (reader.forget)(world));
}

/// Notes the posts that the room has added or removed.
pub(in crate::sync) fn follow(world: &mut World, changes: &[Change]) {
    let unread = world.resource::<StateRegistry>().by_name(UNREAD);
    let mut inbox = world.resource_mut::<Inbox>();
    let mut added = Vec::new();
    for change in changes {
        match change {
            Change::Set { id, kind, value } if Some(*kind) == unread && !inbox.read.contains(id) => {
                added.extend(wire::decode_prefix::<Unread>(&value.bytes).map(|unread| (*id, unread)));
            }
            Change::Despawn(id) => _ = inbox.read.remove(id),
            _ => {}
        }
    }
    // After a meeting, the app gets many posts at once, in the order of their ids.
    added.sort_by_key(|(_, unread)| unread.index);
    inbox.committed.extend(added.into_iter().map(|(id, Unread { sender, post, .. })| Letter { id, sender, post }));
}

/// Begins a frame. The last frame's messages have been read, unless they still wait for a fixed step.
pub(super) fn forget_senders(mut inbox: ResMut<Inbox>) {
    if inbox.awaiting_step.is_empty() {
        inbox.senders.clear();
    }
}

/// Gives the director's systems the messages that have arrived.
pub(in crate::sync) fn deliver(world: &mut World, room: Entity) {
    // Systems in `FixedUpdate` wouldn't read them.
    if is_paused_for_all(world) {
        return;
    }
    if !has_fixed_steps(world) {
        world.resource_mut::<Inbox>().skip_inherited();
    }
    let inbox = world.resource::<Inbox>();
    let letters = if !inbox.inherited.is_empty() {
        Vec::new()
    } else if inbox.suspects > 0 || inbox.trial != Trial::None {
        Vec::from_iter(begin_trial(world).then(|| world.resource_mut::<Inbox>().committed.pop_front()).flatten())
    } else {
        take_all(world, room)
    };
    if !letters.is_empty() {
        hold_proposals(world, room, true);
    }
    for letter in letters {
        let mut inbox = world.resource_mut::<Inbox>();
        inbox.read.insert(letter.id);
        inbox.awaiting_step.push(letter.id);
        hand_out(world, room, &letter, Audience::All);
    }
}

/// Returns whether the next suspects may be read, because the room would know about them after a crash.
fn begin_trial(world: &mut World) -> bool {
    let Trial::Announced(stamp) = world.resource::<Inbox>().trial else { return false };
    let is_undecided = world.resource::<Direction>().ahead.as_ref().is_some_and(|ahead| ahead.is_undecided(stamp));
    if is_undecided && !world.resource::<Arrivals>().is_durable(stamp) {
        return false;
    }
    let mut inbox = world.resource_mut::<Inbox>();
    inbox.trial = Trial::Running;
    inbox.suspects = inbox.suspects.saturating_sub(1);
    true
}

/// Returns the committed posts, then the other players' uncommitted ones, and then this player's.
fn take_all(world: &mut World, room: Entity) -> Vec<Letter> {
    let mut letters = Vec::from(std::mem::take(&mut world.resource_mut::<Inbox>().committed));
    let Some((room, own)) = world.get::<Room>(room).and_then(|room| Some((room, room.status().node?))) else {
        return letters;
    };
    // After a move to another branch, the app shows its former world for a while. The new log's posts aren't meant for that.
    if log_number(room) != world.resource::<Inbox>().log_number {
        return letters;
    }
    let own_posts = posting::readable_early(world, room);
    let arrived = world.resource::<Arrivals>().posts(room.status().applied).filter(|(sender, _)| *sender != own);
    let read = &world.resource::<Inbox>().read;
    for (sender, post) in arrived.chain(own_posts.iter().map(|post| (own, post))) {
        let id = post.label().map(|label| label.id).filter(|id| !read.contains(id));
        letters.extend(id.map(|id| Letter { id, sender, post: post.clone() }));
    }
    // A leader may append a command a second time.
    let mut seen = BTreeSet::new();
    letters.retain(|letter| seen.insert(letter.id));
    letters
}

fn log_number(room: &Room) -> Option<u32> {
    room.shared().map(|shared| shared.tail().log_number())
}

fn hand_out(world: &mut World, room: Entity, Letter { sender, post, .. }: &Letter, audience: Audience) {
    let deadline = post.label().and_then(|label| label.deadline);
    if deadline.zip(world.get::<Room>(room)).is_some_and(|(deadline, room)| room.time() > deadline) {
        return;
    }
    let player = world.run_system_cached_with(find_player, (room, *sender)).unwrap_or(Entity::PLACEHOLDER);
    world.resource_mut::<Inbox>().senders.insert(*sender);
    if world.get::<Disabled>(player).is_some() {
        heroes::review(world);
    }
    for EncodedEvent { key, bytes } in post.messages() {
        match world.resource::<Readers>().0.get(key) {
            Some(reader) => (reader.deliver)(world, *sender, player, bytes, audience),
            None => tracing::warn!("a message of {sender} is dropped, because this build lacks its type"),
        }
    }
}

fn find_player(
    In((room, node)): In<(Entity, NodeId)>,
    players: Query<(Entity, &Player, &SharedIn), (Without<Couch>, Allow<Disabled>)>,
) -> Entity {
    let found = players.iter().find(|(_, player, shared_in)| player.node == node && shared_in.0 == room);
    found.map_or(Entity::PLACEHOLDER, |(entity, ..)| entity)
}

pub(in crate::sync) fn before_fixed_step(world: &mut World) {
    let Some(room) = world.resource::<Direction>().tenure.as_ref().map(|tenure| tenure.room) else { return };
    let inbox = world.resource::<Inbox>();
    if !inbox.inherited.is_empty() && (inbox.suspects == 0 || begin_trial(world)) {
        for letter in std::mem::take(&mut world.resource_mut::<Inbox>().inherited) {
            hand_out(world, room, &letter, Audience::FixedStep);
            world.resource_mut::<Inbox>().awaiting_step.push(letter.id);
        }
        world.resource_mut::<Inbox>().is_in_inherited_step = true;
    }
    if !world.resource::<Inbox>().awaiting_step.is_empty() {
        hold_proposals(world, room, true);
    }
}

pub(in crate::sync) fn after_fixed_step(world: &mut World) {
    let mut inbox = world.resource_mut::<Inbox>();
    inbox.finish_step();
    if std::mem::take(&mut inbox.is_in_inherited_step) {
        forget_delivered(world);
    }
}

/// Call this before the last step of a delta is captured. The rules have survived the suspects so far, so it names the next.
pub(in crate::sync) fn announce_suspects(world: &mut World, stamp: Stamp, director: (NodeId, u16), goes_on: bool) {
    let inbox = world.resource_mut::<Inbox>().into_inner();
    let trial = match inbox.trial {
        Trial::Announced(_) if goes_on && inbox.suspects > 0 => return,
        _ if !goes_on || inbox.suspects == 0 => {
            inbox.trial = Trial::None;
            SyncedTrial::new(std::iter::empty(), director, Predecessor::Unknown)
        }
        _ => {
            inbox.trial = Trial::Announced(stamp);
            let oldest = inbox.committed.front().filter(|_| inbox.inherited.is_empty());
            SyncedTrial::new(inbox.inherited.iter().chain(oldest).map(|letter| letter.id), director, inbox.predecessor)
        }
    };
    world.resource_mut::<SyncedTrial>().set_if_neq(trial);
}

/// Says in a delta which posts have been read since the last one.
pub(in crate::sync) fn report(world: &mut World, body: &mut DeltaBody) {
    let expects_step = has_fixed_steps(world) || is_paused_for_all(world);
    let inbox = world.resource_mut::<Inbox>().into_inner();
    if !expects_step {
        inbox.finish_step();
    }
    body.consumed = std::mem::take(&mut inbox.consumed);
    body.delivered = inbox.awaiting_step[inbox.announced..].to_vec();
    inbox.announced = inbox.awaiting_step.len();
}

impl Inbox {
    /// Returns whether the room has to be told about posts.
    pub fn has_news(&self) -> bool {
        let has_next_suspects = self.suspects > 0 && self.trial == Trial::None;
        !self.consumed.is_empty() || self.announced < self.awaiting_step.len() || has_next_suspects
    }

    /// Returns whether the rules are about to get a message that the last director hasn't survived.
    pub fn has_suspects(&self) -> bool {
        self.suspects > 0
    }

    /// Returns whether the rules are reading messages of this player.
    pub fn is_reading(&self, player: NodeId) -> bool {
        self.senders.contains(&player)
    }

    fn finish_step(&mut self) {
        self.consumed.append(&mut self.awaiting_step);
        self.announced = 0;
    }

    /// No fixed step would read them.
    fn skip_inherited(&mut self) {
        if !self.inherited.is_empty() {
            self.consumed.extend(self.inherited.drain(..).map(|letter| letter.id));
            self.suspects = self.suspects.saturating_sub(1);
            self.trial = Trial::None;
        }
    }
}

fn has_fixed_steps(world: &World) -> bool {
    world.get_resource::<Time<Virtual>>().is_some_and(|time| time.effective_speed() > 0.0)
}

fn is_paused_for_all(world: &World) -> bool {
    world.get_resource::<SharedPause>().is_some_and(SharedPause::is_paused)
}

/// A command that answers a message has to follow the delta that consumes the message. Otherwise, the command could end the
/// tenure first, and the next one would answer the message again.
pub(in crate::sync) fn hold_proposals(world: &World, room: Entity, is_holding: bool) {
    if let Some(handle) = world.get::<Room>(room).and_then(Room::handle) {
        handle.hold_proposals(is_holding);
    }
}
