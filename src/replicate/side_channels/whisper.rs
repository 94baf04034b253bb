//! Delivers what other apps send this one outside of the log: whispers, and reliable messages.

use crate::{
    raft::{NodeId, Permission},
    replicate::{
        Received, Room,
        recording::{Event, Recorder},
    },
    room::{ReceivedWhisper, Shared},
    state::{self, Portable, StateRegistry},
    wire::{self, WHISPER_BYTES_MAX},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of kinds that the log reports as unknown or unreadable.
const WARNINGS_MAX: usize = 64;

/// Triggered on the room's entity when another member's [whisper](Room::whisper) arrives. A whisper that arrives after
/// a newer one is dropped.
///
/// If an observer panics, the whisper is dropped and the app keeps running. The changes that the observer made before
/// the panic aren't undone.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Aim { angle: f32 }
/// # impl Portable for Aim { const NAME: &'static str = "aim"; }
///
/// fn turn(aim: On<Whispered<Aim>>) {
///     println!("{} aims at {}", aim.from, aim.value.angle);
/// }
/// ```
#[derive(EntityEvent, Debug)]
pub struct Whispered<T: Portable> {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The member who sent the whisper.
    pub from: NodeId,
    /// The sender's permission. Viewers can whisper too, for example to show their cursors.
    pub permission: Permission,
    /// The whispered value.
    pub value: T,
}

/// Triggers the event of a whisper or a message. Returns `false` if it can't be decoded, or if the game's code panics.
type Deliver = fn(&mut World, Entity, &ReceivedWhisper) -> bool;

/// An app's whispers and messages with their names, by kind.
#[derive(Resource, Default)]
pub(crate) struct Whispers {
    whispers: BTreeMap<u64, (&'static str, Deliver)>,
    messages: BTreeMap<u64, (&'static str, Deliver)>,
    /// The kinds of whispers to everybody.
    pub(in crate::replicate) public: BTreeSet<u64>,
    /// The kinds that the log has warned about.
    warned: BTreeSet<u64>,
}

impl Whispers {
    #[cfg(feature = "playtest")]
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        self.whispers.values().map(|(name, _)| *name).collect::<BTreeSet<_>>().into_iter()
    }
}

/// Whispers to one member have a kind of their own, because they are numbered separately.
pub(in crate::replicate) fn kind<T: Portable>(is_private: bool) -> u64 {
    if is_private { !state::kind::<T>() } else { state::kind::<T>() }
}

pub(in crate::replicate) fn register<T: Portable>(app: &mut App) {
    let deliver: Deliver = |world, room, whisper| {
        let &ReceivedWhisper { from, permission, .. } = whisper;
        if let Some(recorder) =
            world.get::<Recorder>(room).filter(|_| permission.may_edit() && whisper.kind == kind::<T>(false))
        {
            recorder.add(Event::Whisper { from, kind: whisper.kind, body: whisper.body.clone() });
        }
        observe(world, whisper, |world, value: T| world.trigger(Whispered { room, from, permission, value }))
    };
    let mut all = app.world_mut().get_resource_or_init::<Whispers>();
    all.public.insert(kind::<T>(false));
    for is_private in [false, true] {
        let former = all.whispers.insert(kind::<T>(is_private), (T::NAME, deliver));
        assert!(former.is_none(), "two whispers have the name {:?}; give each type its own", T::NAME);
    }
    app.world_mut().get_resource_or_init::<StateRegistry>().add_direct::<T>();
}

pub(in crate::replicate) fn register_message<T: Portable>(app: &mut App) {
    let deliver: Deliver = |world, room, message| {
        let &ReceivedWhisper { from, permission, .. } = message;
        observe(world, message, |world, value: T| world.trigger(Received { room, from, permission, value }))
    };
    let former =
        app.world_mut().get_resource_or_init::<Whispers>().messages.insert(state::kind::<T>(), (T::NAME, deliver));
    assert!(former.is_none(), "two messages have the name {:?}; give each type its own", T::NAME);
    app.world_mut().get_resource_or_init::<StateRegistry>().add_direct::<T>();
}

/// Decodes a value and triggers its event. Anybody chooses these bytes, so a panic in the game's code only drops them.
fn observe<T: Portable>(world: &mut World, whisper: &ReceivedWhisper, trigger: impl FnOnce(&mut World, T)) -> bool {
    // A page reloads once per source. Anybody can join with a published link again and again, so viewers count as one.
    let source = (T::NAME, whisper.permission.may_edit().then_some(whisper.from));
    let deliver = || {
        trigger(world, wire::decode(&whisper.body, WHISPER_BYTES_MAX).ok()?);
        world.flush();
        Some(())
    };
    state::catch_decoding(source, deliver).flatten().is_some()
}

/// Triggers the events of everything that has arrived. What this build doesn't know or can't decode is dropped.
pub(in crate::replicate) fn deliver_all(world: &mut World, room: Entity, shared: &Shared) {
    let messages = shared.take_messages().into_iter().map(|message| (true, message));
    for (is_message, received) in messages.chain(shared.take_whispers().into_iter().map(|whisper| (false, whisper))) {
        let Some(is_witness) = world.get::<Room>(room).map(Room::is_witness) else { return };
        let all = world.resource::<Whispers>();
        let known = if is_message { &all.messages } else { &all.whispers }.get(&received.kind).copied();
        let is_delivered = known.is_some_and(|(_, deliver)| deliver(world, room, &received));
        world.flush();
        // Anybody may be a viewer, so only what editors send is worth a warning.
        if !is_delivered && !is_witness && received.permission.may_edit() {
            warn_once(world, &received, known.map(|(name, _)| name), is_message);
        }
    }
}

fn warn_once(world: &mut World, received: &ReceivedWhisper, name: Option<&str>, is_message: bool) {
    let mut all = world.resource_mut::<Whispers>();
    if all.warned.len() >= WARNINGS_MAX || !all.warned.insert(received.kind) {
        return;
    }
    let (what, method) = if is_message { ("message", "add_private_message") } else { ("whisper", "add_whisper") };
    match name {
        Some(name) => tracing::warn!(
            "the {what} {name:?} from {} can't be decoded, or its observer panicked; check its serde attributes, and that \
             all builds have the same fields",
            received.from
        ),
        None => tracing::warn!(
            "{} has sent a {what} that this app doesn't know; register its type with `{method}`, or install the same build",
            received.from
        ),
    }
}
