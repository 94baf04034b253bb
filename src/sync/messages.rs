//! Players' messages to the director, and the director's events for everybody.
//!
//! A handler stores a player's messages as a synced entity. The director despawns that entity in the same delta as it commits
//! their effects. So they take effect exactly once, whichever director reads them.

use super::{Direction, SyncSystems, Synced, SyncedValue, codec};
use crate::{
    raft::{LogIndex, NodeId, NotAccepted},
    realtime::{Couch, Player},
    replicate::{Room, RoomState, SharedIn, SharedPause, app_state::shared_state::PrimaryRoom},
    room::ProposeError,
    state::{Decided, DeltaOutcome, EncodedEvent, POST, Portable, Reject, RoomCommands, StateRegistry},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use bevy_reflect::Reflect;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, VecDeque},
    ops::Deref,
};

/// The maximum size of a player's encoded message, in bytes.
pub const PLAYER_MESSAGE_BYTES_MAX: usize = 4_000;
/// The most that a message's key and length add to that.
const ENVELOPE_BYTES: usize = 8;
/// The maximum number of events that wait for a delta or for a frame. Further ones are dropped.
const EVENTS_MAX: usize = 4_096;
/// The maximum number of posts that wait for their room.
const UNSENT_MAX: usize = 4_096;

/// A player's [message](super::SyncAppExt::add_player_message) or [event](super::SyncAppExt::add_player_event), as the
/// director gets it. Read it with a `MessageReader`, or observe it. It dereferences to its value.
#[derive(Message, Event, Clone, Debug)]
#[non_exhaustive]
pub struct FromPlayer<T: SyncedValue> {
    /// The member whose app has sent it.
    pub sender: NodeId,
    /// That member's [entity](crate::realtime::RealtimeAppExt::spawn_players), or `Entity::PLACEHOLDER` if it has none.
    pub player: Entity,
    /// What the player has sent.
    pub value: T,
}

impl<T: SyncedValue> Deref for FromPlayer<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// The command with the messages of one of a player's frames.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Post(Vec<EncodedEvent>);

impl Portable for Post {
    const NAME: &'static str = POST;
}

/// Messages whose effects no director has committed yet.
#[derive(Component, Clone, Serialize, Deserialize)]
pub(super) struct Unread {
    index: LogIndex,
    sender: NodeId,
    messages: Vec<EncodedEvent>,
}

impl Portable for Unread {
    const NAME: &'static str = "room:unread";
}

#[derive(Resource, Default)]
pub(super) struct Mail {
    messages: BTreeMap<u32, MessageType>,
    events: BTreeMap<u32, fn(&mut World, &[u8])>,
    /// This player's messages and this director's events. They are encoded once the entities that they name have ids.
    to_director: Vec<Outgoing>,
    to_players: Vec<Outgoing>,
    from_director: Vec<EncodedEvent>,
    unsent: Unsent,
}

/// The posts that a room can't take yet, because it is still being looked for, or because too many proposals wait.
#[derive(Default)]
struct Unsent {
    room: Option<Entity>,
    posts: VecDeque<Post>,
    has_overflowed: bool,
}

impl Unsent {
    fn send(&mut self, room: &Room) {
        while let Some(post) = self.posts.front() {
            match room.propose(post) {
                Err(ProposeError::NotReady | ProposeError::NotAccepted(NotAccepted::OutboxFull { .. })) => break,
                // Any other error means that the room has ended, which the log says already.
                _ => self.posts.pop_front(),
            };
        }
        if self.posts.len() > UNSENT_MAX && !std::mem::replace(&mut self.has_overflowed, true) {
            tracing::error!(
                "this player's messages are dropped, because those of {UNSENT_MAX} frames wait for the room"
            );
        }
        self.posts.truncate(UNSENT_MAX);
    }
}

#[derive(Clone, Copy)]
struct MessageType {
    deliver: fn(&mut World, NodeId, Entity, &[u8]),
    forget: fn(&mut World),
}

struct Outgoing {
    key: u32,
    value: Box<dyn Reflect>,
}

impl Outgoing {
    fn new<T: SyncedValue>(key: u32, value: &T) -> Option<Self> {
        Some(Self { key, value: Box::new(T::from_reflect(value)?) })
    }

    fn encode(&self, world: &World) -> Option<EncodedEvent> {
        let mut bytes = Vec::new();
        let encoded = codec::encode(world, self.value.as_partial_reflect(), &mut bytes);
        encoded.inspect_err(|_| super::log_unencodable(self.value.reflect_type_path())).ok()?;
        Some(EncodedEvent { key: self.key, bytes: bytes.into() })
    }
}

pub(super) fn register_message<T: Message + SyncedValue>(app: &mut App) {
    let key = register_for_director::<T>(app);
    let collect = move |mut written: MessageReader<T>, mut mail: ResMut<Mail>| {
        mail.to_director.extend(written.read().filter_map(|message| Outgoing::new(key, message)));
    };
    app.add_message::<T>().add_systems(Last, collect.before(SyncSystems::End));
}

pub(super) fn register_player_event<T: Event + SyncedValue>(app: &mut App) {
    let key = register_for_director::<T>(app);
    app.add_observer(move |event: On<T>, mut mail: ResMut<Mail>| {
        mail.to_director.extend(Outgoing::new(key, event.event()));
    });
}

pub(super) fn register_synced_event<T: for<'a> Event<Trigger<'a>: Default> + SyncedValue>(app: &mut App) {
    let key = register::<T>(app);
    app.world_mut().resource_mut::<Mail>().events.insert(key, |world, bytes| {
        if let Some(event) = super::decode_or_log::<T>(world, bytes) {
            world.trigger(event);
        }
    });
    app.add_observer(move |event: On<T>, direction: Res<Direction>, mut mail: ResMut<Mail>| {
        if direction.is_directing() && mail.to_players.len() < EVENTS_MAX {
            mail.to_players.extend(Outgoing::new(key, event.event()));
        }
    });
}

fn register_for_director<T: SyncedValue>(app: &mut App) -> u32 {
    let key = register::<T>(app);
    let forget = |world: &mut World| world.resource_mut::<Messages<FromPlayer<T>>>().clear();
    app.add_message::<FromPlayer<T>>();
    app.world_mut().resource_mut::<Mail>().messages.insert(key, MessageType { deliver: deliver_one::<T>, forget });
    key
}

fn register<T: SyncedValue>(app: &mut App) -> u32 {
    let shape = super::shape_of::<T>(app);
    let mail = app.world().resource::<Mail>();
    let is_new = !mail.messages.contains_key(&shape.key()) && !mail.events.contains_key(&shape.key());
    assert!(is_new, "two events or messages have the name {:?}; register each type once", shape.name);
    app.world_mut().resource_mut::<StateRegistry>().add_synced_event(shape.key());
    shape.key()
}

/// Proposes this frame's messages. Those of a viewer, or of an app without a room, are dropped.
pub(super) fn post(world: &mut World) {
    let outgoing = std::mem::take(&mut world.resource_mut::<Mail>().to_director);
    let mut unsent = std::mem::take(&mut world.resource_mut::<Mail>().unsent);
    let primary = world.resource::<PrimaryRoom>().0;
    let primary = primary.filter(|room| !matches!(world.get(*room), Some(RoomState::Failed(_))));
    let room = primary.and_then(|room| world.get::<Room>(room));
    let Some(room) = room.filter(|room| room.status().permission.is_none_or(|it| it.may_edit())) else { return };
    if unsent.room != primary {
        unsent = Unsent { room: primary, ..Unsent::default() };
    }
    unsent.posts.extend(pack(world, outgoing));
    unsent.send(room);
    world.resource_mut::<Mail>().unsent = unsent;
}

/// Puts messages into as few commands as they fit.
fn pack(world: &World, outgoing: Vec<Outgoing>) -> Vec<Post> {
    let mut posts = Vec::<Post>::new();
    let mut space = 0;
    for message in outgoing {
        let Some(encoded) = message.encode(world) else { continue };
        let bytes = encoded.bytes.len();
        if bytes > PLAYER_MESSAGE_BYTES_MAX {
            let name = message.value.reflect_type_path();
            tracing::error!("a `{name}` isn't sent: it has {bytes} bytes, and the limit is {PLAYER_MESSAGE_BYTES_MAX}");
            continue;
        }
        match posts.last_mut().filter(|_| bytes + ENVELOPE_BYTES <= space) {
            Some(post) => post.0.push(encoded),
            None => {
                posts.push(Post(vec![encoded]));
                space = PLAYER_MESSAGE_BYTES_MAX + ENVELOPE_BYTES;
            }
        }
        space -= bytes + ENVELOPE_BYTES;
    }
    posts
}

pub(super) fn store(post: In<Decided<Post>>, mut room: RoomCommands) -> Result<(), Reject> {
    if post.is_carried() {
        return Err(Reject::because("what the director's systems have done can't be merged"));
    }
    if !post.value.0.is_empty() {
        room.spawn((Synced, Unread { index: post.index, sender: post.author, messages: post.value.0.clone() }));
    }
    Ok(())
}

/// Gives the director's systems the unread messages. Returns whether there were any.
pub(super) fn deliver(world: &mut World, room: Entity) -> bool {
    // Systems in `FixedUpdate` wouldn't read them.
    if world.get_resource::<SharedPause>().is_some_and(SharedPause::is_paused) {
        hold_proposals(world, room, false);
        return false;
    }
    let all = world.run_system_cached_with(take_unread, room).unwrap_or_default();
    if !all.is_empty() {
        hold_proposals(world, room, true);
    }
    for (unread, player) in &all {
        for EncodedEvent { key, bytes } in &unread.messages {
            match world.resource::<Mail>().messages.get(key) {
                Some(of) => (of.deliver)(world, unread.sender, *player, bytes),
                None => tracing::warn!("a message of {} is dropped, because this build lacks its type", unread.sender),
            }
        }
    }
    !all.is_empty()
}

/// A command that answers a message has to follow the delta that consumes the message. Otherwise, the command could end the
/// tenure first, and the next one would answer the message again.
pub(super) fn hold_proposals(world: &World, room: Entity, is_holding: bool) {
    if let Some(handle) = world.get::<Room>(room).and_then(Room::handle) {
        handle.hold_proposals(is_holding);
    }
}

/// Returns them in the order of the log, each with its sender's entity.
fn take_unread(
    In(room): In<Entity>,
    unread: Query<(Entity, &Unread, &SharedIn), Allow<Disabled>>,
    players: Query<(Entity, &Player, &SharedIn), (Without<Couch>, Allow<Disabled>)>,
    mut commands: Commands,
) -> Vec<(Unread, Entity)> {
    let mut all = Vec::new();
    for (entity, unread, _) in unread.iter().filter(|(.., shared_in)| shared_in.0 == room) {
        let player = players.iter().find(|(_, player, shared_in)| player.node == unread.sender && shared_in.0 == room);
        all.push((unread.clone(), player.map_or(Entity::PLACEHOLDER, |(entity, ..)| entity)));
        commands.entity(entity).despawn();
    }
    all.sort_by_key(|(unread, _)| unread.index);
    all
}

fn deliver_one<T: SyncedValue>(world: &mut World, sender: NodeId, player: Entity, bytes: &[u8]) {
    let Some(value) = super::decode_or_log::<T>(world, bytes) else { return };
    let mut message = FromPlayer { sender, player, value };
    world.trigger_ref(&mut message);
    world.flush();
    world.write_message(message);
}

/// Drops what belongs to frames that are taken back. The next director gets those messages again.
pub(super) fn forget_delivered(world: &mut World) {
    let mut mail = world.resource_mut::<Mail>();
    mail.to_players.clear();
    mail.messages.clone().values().for_each(|of| (of.forget)(world));
}

pub(super) fn has_events(world: &World) -> bool {
    !world.resource::<Mail>().to_players.is_empty()
}

pub(super) fn take_events(world: &mut World) -> Vec<EncodedEvent> {
    let events = std::mem::take(&mut world.resource_mut::<Mail>().to_players);
    events.iter().filter_map(|event| event.encode(world)).collect()
}

pub(super) fn receive_events(world: &mut World, room: Entity, outcome: &DeltaOutcome) {
    if world.get::<Room>(room).is_some_and(|room| room.is_caught_up() && room.status().node != Some(outcome.author)) {
        let waiting = &mut world.resource_mut::<Mail>().into_inner().from_director;
        waiting.extend(outcome.events.iter().take(EVENTS_MAX - waiting.len()).cloned());
    }
}

/// An app that is still loading skips them, because their observers may need its level.
pub(super) fn trigger_events(world: &mut World, has_loaded: bool) {
    for EncodedEvent { key, bytes } in std::mem::take(&mut world.resource_mut::<Mail>().from_director) {
        if let Some(trigger) = world.resource::<Mail>().events.get(&key).copied().filter(|_| has_loaded) {
            trigger(world, &bytes);
            world.flush();
        }
    }
}
