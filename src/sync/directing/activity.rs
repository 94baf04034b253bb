//! Tells a world that was played from one whose timers merely ran.
//!
//! Deltas can't be merged, and don't count as work at a meeting. Players' messages do. If a delta may show that players have acted
//! in another way, the director adds a *sign of play*. So this world is saved, outranks an idle one, and is kept as a copy if
//! it gives way.

use super::tenure::Ending;
use crate::{
    realtime::Player,
    replicate::{
        Room,
        app_state::{moments::Moments, shared_state::PrimaryRoom},
    },
    room::Request,
    state::{Change, DeltaBody, Portable, StateRegistry, Step, Store},
    sync::{
        direction, names,
        rules::{GameSystems, clockwork},
    },
    wire::{SIGN_OF_ANSWERS, SIGN_OF_PLAY},
};
use bevy_ecs::{component::ComponentId, prelude::*};
use bevy_input::{
    mouse::{AccumulatedMouseMotion, AccumulatedMouseScroll},
    prelude::*,
};

/// The time between two signs while an input lasts, in seconds.
const INTERVAL: f64 = 1.0;
/// A stick or a trigger at rest stays below this.
const AXIS_MIN: f32 = 0.2;
/// Bevy's messages about input that no button's state shows. Most are in crates or features that this library does without.
const INPUT_MESSAGES: &str = "CursorMoved DoubleTapGesture FileDragAndDrop Ime KeyboardInput MouseButtonInput MouseMotion \
    MouseWheel PanGesture PinchGesture RotationGesture TouchInput";
/// The crates whose types tell a system about the input.
const INPUT_CRATES: [&str; 4] = ["bevy_input", "bevy_picking", "bevy_ui", "bevy_window"];

#[derive(Resource, Default)]
pub(in crate::sync) struct Activity {
    /// The input that no delta has followed yet. Its effects may come much later.
    pending: Input,
    /// The input that deltas have followed since the last sign.
    unreported: Input,
    next_sign: f64,
    /// The resources with [`INPUT_MESSAGES`]. `None` until they are needed.
    messages: Option<Vec<ComponentId>>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Input {
    #[default]
    None,
    /// Something is held or moved.
    Lasting,
    /// A key or a button has gone down.
    Press,
}

/// The director's systems can read its own player's input without a message.
pub(in crate::sync) fn notice_input(world: &mut World, gamepads: &mut QueryState<&'static Gamepad>) {
    let Some(room) = world.resource::<PrimaryRoom>().0.filter(|room| carries_work(world, *room)) else { return };
    // A sign may be due although no further delta comes, or the tenure has ended.
    report(world, room, Ending::No);

    let touches = world.get_resource::<Touches>().map(|it| Input::of(it.any_just_pressed(), it.iter().count() > 0));
    let buttons = [of_buttons::<KeyCode>(world), of_buttons::<MouseButton>(world), touches];
    let pressed = buttons.into_iter().flatten().chain(gamepads.iter(world).map(of_gamepad)).max().unwrap_or_default();
    let input = pressed.max(Input::of(false, has_mouse_moved(world) || has_input_messages(world)));
    let mut activity = world.resource_mut::<Activity>();
    activity.pending = activity.pending.max(input);
}

/// They also see where all players move their entities.
pub(in crate::sync) fn notice_movement(world: &mut World, before: &Store, changes: &[Change]) {
    let registry = world.resource::<StateRegistry>();
    let moves_player = |change: &Change| {
        let Change::Set { id, kind, value } = change else { return false };
        let of = registry.get(*kind);
        of.stream.is_some()
            && before.has_any(*id, Player::NAME)
            && before.get_ref(*id, of.name).is_some_and(|former| former.bytes != value.bytes)
    };
    if changes.iter().any(moves_player) {
        let mut activity = world.resource_mut::<Activity>();
        activity.pending = activity.pending.max(Input::Lasting);
    }
}

/// Call this for each delta, with the state after it. Input before a tenure's first one was meant for a menu, or for another director.
pub(super) fn notice_delta(world: &mut World, body: &DeltaBody, store: &Store, is_first: bool) {
    let may_be_played = world.resource::<Activity>().pending != Input::None
        && body.steps.iter().any(|step| may_show_play(world, step, store))
        && !follows_from_messages(world, body);
    clockwork::begin_delta(world);

    let mut activity = world.resource_mut::<Activity>();
    if is_first {
        activity.pending = Input::None;
    } else if may_be_played {
        activity.unreported = std::mem::take(&mut activity.pending).max(activity.unreported);
    }
}

/// Returns whether a step changes more than clockwork, and than the place where a player has come to rest.
fn may_show_play(world: &World, step: &Step, store: &Store) -> bool {
    let registry = world.resource::<StateRegistry>();
    !step.happenings.is_empty()
        || step.known_columns(registry).any(|(kind, column)| {
            let of = registry.get(kind);
            let is_walk = of.stream.is_some() && column.values().all(|(id, _)| store.has_any(id, Player::NAME));
            !is_walk && !clockwork::includes(world, of)
        })
}

/// Returns whether a delta has read messages, and no rule can see what players do in another way. Those messages then stand for its
/// changes, and count as work themselves.
fn follows_from_messages(world: &World, body: &DeltaBody) -> bool {
    if body.delivered.is_empty() && body.consumed.is_empty() {
        return false;
    }
    let streamed = world.resource::<StateRegistry>().types().filter(|(_, of)| of.stream.is_some());
    let streamed = Vec::from_iter(streamed.filter_map(|(_, of)| world.components().get_id(of.type_id)));
    let shows_play = |id: ComponentId| {
        let name = names::of_component(world, id);
        streamed.contains(&id) || INPUT_CRATES.contains(&names::crate_of(names::message_of(&name).unwrap_or(&name)))
    };
    !world.resource::<GameSystems>().rules().any(|(_, rule)| rule.reads_any(shows_play))
}

/// Gives a sign of play if one is due. A press gets its own, so that the room never counts as saved without its effects.
pub(super) fn report(world: &mut World, room: Entity, ending: Ending) {
    let now = direction::seconds(world, room);
    let mut activity = world.resource_mut::<Activity>();
    let is_due = match activity.unreported {
        Input::None => false,
        // The clock starts again in the next room.
        Input::Lasting => ending == Ending::Yes || !(activity.next_sign - INTERVAL..activity.next_sign).contains(&now),
        Input::Press => true,
    };
    if is_due {
        activity.unreported = Input::None;
        activity.next_sign = now + INTERVAL;
        give_sign(world, room, SIGN_OF_PLAY);
    }
}

/// Call this before the commands are sent that this app has proposed while its rules were reading messages.
pub(super) fn report_answers(world: &World, room: Entity) {
    if world.get::<Room>(room).and_then(Room::handle).is_some_and(|handle| handle.has_held_proposals()) {
        give_sign(world, room, SIGN_OF_ANSWERS);
    }
}

fn give_sign(world: &World, room: Entity, sign: &'static [u8]) {
    if let Some(room) = world.get::<Room>(room).filter(|_| carries_work(world, room)) {
        room.request(Request::Announce(sign.into()));
    }
}

pub(in crate::sync) fn carries_work(world: &World, room: Entity) -> bool {
    world.get::<Moments>(room).is_some_and(|moments| moments.carries_work)
}

impl Input {
    fn of(is_press: bool, is_lasting: bool) -> Self {
        match (is_press, is_lasting) {
            (true, _) => Self::Press,
            (false, true) => Self::Lasting,
            (false, false) => Self::None,
        }
    }
}

fn of_buttons<T: Clone + Eq + std::hash::Hash + Send + Sync + 'static>(world: &World) -> Option<Input> {
    let buttons = world.get_resource::<ButtonInput<T>>()?;
    let is_press = buttons.get_just_pressed().len() > 0 && world.is_resource_changed::<ButtonInput<T>>();
    Some(Input::of(is_press, buttons.get_pressed().len() + buttons.get_just_released().len() > 0))
}

fn of_gamepad(gamepad: &Gamepad) -> Input {
    let is_tilted = gamepad.get_analog_axes().filter_map(|axis| gamepad.get(*axis)).any(|it| it.abs() > AXIS_MIN);
    Input::of(gamepad.get_just_pressed().next().is_some(), is_tilted || gamepad.get_pressed().next().is_some())
}

fn has_mouse_moved(world: &World) -> bool {
    let motion = world.get_resource::<AccumulatedMouseMotion>().map(|motion| motion.delta);
    let scroll = world.get_resource::<AccumulatedMouseScroll>().map(|scroll| scroll.delta);
    motion.into_iter().chain(scroll).any(|delta| delta.length_squared() > 0.0)
}

fn has_input_messages(world: &mut World) -> bool {
    if world.resource::<Activity>().messages.is_none() {
        let is_input = |message: &str| {
            names::is_engines(message) && INPUT_MESSAGES.split_whitespace().any(|name| name == names::short(message))
        };
        let resources = world.resource_entities().iter().map(|(resource, _)| resource);
        let has_input = |id: &ComponentId| names::message_of(&names::of_component(world, *id)).is_some_and(is_input);
        let messages = resources.filter(has_input).collect();
        world.resource_mut::<Activity>().messages = Some(messages);
    }
    world.resource::<Activity>().messages.iter().flatten().any(|messages| world.is_resource_changed_by_id(*messages))
}
