//! Spreads input over frames, so that actions take effect in the order in which people made them.
//!
//! Systems run in a fixed order, and see the modifier keys as they are at the end of the frame. If a slow frame brought
//! a click and Delete together, the board would erase what was selected before the click. So a frame gets at most one
//! click or shortcut, and the remaining events wait for the next one. Pointer movements and typed text don't take extra
//! frames.

use crate::editor::{Command, Open, Writing, letter_of};
use bevy::{
    ecs::{message::MessageCursor, system::SystemParam},
    input::{
        keyboard::{KeyboardFocusLost, KeyboardInput},
        mouse::{MouseButtonInput, MouseWheel},
        touch::TouchPhase,
    },
    prelude::*,
    window::{RequestRedraw, WindowEvent},
};
use bevy_egui::input::EguiWantsInput;
use std::collections::VecDeque;

/// The window's events that wait for a later frame.
#[derive(Resource, Default)]
pub struct InputQueue {
    events: VecDeque<WindowEvent>,
    /// The commands that the tools haven't seen yet. They come from clicks on panels.
    commands: MessageCursor<Command>,
}

impl InputQueue {
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    /// Returns whether the key that pastes is still waiting. A browser reports what it pastes separately.
    pub fn holds_paste_key(&self) -> bool {
        let pastes = |key: &KeyboardInput| key.state.is_pressed() && letter_of(key) == "v";
        self.events.iter().any(|event| matches!(event, WindowEvent::KeyboardInput(key) if pastes(key)))
    }

    /// Removes and returns the events of the next frame.
    fn next_frame(&mut self, is_typing: bool) -> Vec<WindowEvent> {
        let (mut events, mut needs_modifiers) = (Vec::new(), false);
        while let Some(event) = self.events.pop_front_if(|event| {
            // egui ends the typing at the start of a frame with Escape, and would lose the letters before it.
            !(needs_modifiers && changes_keys(event) || is_typing && !events.is_empty() && is_escape(event))
        }) {
            needs_modifiers |= depends_on_modifiers(&event);
            let is_last = completes_action(&event, is_typing);
            events.push(event);
            if is_last {
                break;
            }
        }
        events
    }
}

fn is_escape(event: &WindowEvent) -> bool {
    matches!(event, WindowEvent::KeyboardInput(key) if key.key_code == KeyCode::Escape && key.state.is_pressed())
}

fn changes_keys(event: &WindowEvent) -> bool {
    matches!(event, WindowEvent::KeyboardInput(KeyboardInput { repeat: false, .. }) | WindowEvent::KeyboardFocusLost(_))
}

fn depends_on_modifiers(event: &WindowEvent) -> bool {
    match event {
        WindowEvent::KeyboardInput(key) => key.repeat,
        WindowEvent::MouseButtonInput(_) | WindowEvent::MouseWheel(_) => true,
        WindowEvent::TouchInput(touch) => touch.phase == TouchPhase::Started,
        _ => false,
    }
}

/// A key that repeats doesn't count, or it would still act after it has been released.
fn completes_action(event: &WindowEvent, is_typing: bool) -> bool {
    match event {
        WindowEvent::KeyboardInput(key) if key.state.is_pressed() && !key.repeat => {
            !is_typing || matches!(key.key_code, KeyCode::Escape | KeyCode::Enter | KeyCode::NumpadEnter)
        }
        WindowEvent::MouseButtonInput(button) => !button.state.is_pressed(),
        WindowEvent::TouchInput(touch) => matches!(touch.phase, TouchPhase::Ended | TouchPhase::Canceled),
        _ => false,
    }
}

/// Reports whether keys are meant for a text field.
#[derive(SystemParam)]
pub struct Typing<'w> {
    wants: Res<'w, EguiWantsInput>,
    writing: Res<'w, Writing>,
    open: Res<'w, Open>,
}

impl Typing<'_> {
    pub fn is_active(&self) -> bool {
        // The field for a new text appears a frame later.
        self.wants.wants_keyboard_input() || self.writing.0.is_some() || self.open.takes_keys()
    }
}

/// Bevy reports each event twice: in order as a [`WindowEvent`], and as one of these messages.
#[derive(SystemParam)]
pub struct InputMessages<'w> {
    keys: ResMut<'w, Messages<KeyboardInput>>,
    focus_losses: ResMut<'w, Messages<KeyboardFocusLost>>,
    buttons: ResMut<'w, Messages<MouseButtonInput>>,
    wheel: ResMut<'w, Messages<MouseWheel>>,
    touches: ResMut<'w, Messages<TouchInput>>,
}

impl InputMessages<'_> {
    fn replace(&mut self, events: &[WindowEvent]) {
        self.keys.clear();
        self.focus_losses.clear();
        self.buttons.clear();
        self.wheel.clear();
        self.touches.clear();
        for event in events.iter().cloned() {
            match event {
                WindowEvent::KeyboardInput(key) => _ = self.keys.write(key),
                WindowEvent::KeyboardFocusLost(loss) => _ = self.focus_losses.write(loss),
                WindowEvent::MouseButtonInput(button) => _ = self.buttons.write(button),
                WindowEvent::MouseWheel(turn) => _ = self.wheel.write(turn),
                WindowEvent::TouchInput(touch) => _ = self.touches.write(touch),
                _ => {}
            }
        }
    }
}

/// Queues the window's new events, and replaces them with those of this frame. Runs before anything else reads them.
pub fn spread_over_frames(
    mut queue: ResMut<InputQueue>,
    (mut window_events, mut cursor): (ResMut<Messages<WindowEvent>>, Local<MessageCursor<WindowEvent>>),
    mut messages: InputMessages,
    (typing, commands): (Typing, Res<Messages<Command>>),
    mut redraw: MessageWriter<RequestRedraw>,
) {
    queue.events.extend(cursor.read(&window_events).cloned());
    let events = if queue.commands.is_empty(&commands) { queue.next_frame(typing.is_active()) } else { Vec::new() };
    messages.replace(&events);
    window_events.clear();
    window_events.write_batch(events);
    cursor.clear(&window_events);
    if !queue.is_empty() {
        redraw.write(RequestRedraw);
    }
}

/// Notes which commands the tools carry out in this frame. A later one gets the next frame to itself.
pub fn note_commands(mut queue: ResMut<InputQueue>, commands: Res<Messages<Command>>) {
    queue.commands.clear(&commands);
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy::input::{
        ButtonState::{self, Pressed, Released},
        keyboard::Key,
    };

    const WINDOW: Entity = Entity::PLACEHOLDER;

    fn key(key_code: KeyCode, state: ButtonState, repeat: bool) -> WindowEvent {
        KeyboardInput { key_code, logical_key: Key::Dead(None), state, text: None, repeat, window: WINDOW }.into()
    }

    fn motion() -> WindowEvent {
        CursorMoved { window: WINDOW, position: Vec2::ZERO, delta: None }.into()
    }

    /// Returns the number of events in each frame.
    fn frames(events: impl IntoIterator<Item = WindowEvent>, is_typing: bool) -> Vec<usize> {
        let mut queue = InputQueue { events: events.into_iter().collect(), ..default() };
        std::iter::from_fn(|| (!queue.is_empty()).then(|| queue.next_frame(is_typing).len())).collect()
    }

    #[test]
    fn a_whole_stroke_takes_one_frame() {
        let button = |state| MouseButtonInput { button: MouseButton::Left, state, window: WINDOW }.into();
        assert_eq!(frames([motion(), button(Pressed), motion(), motion(), button(Released)], false), [5]);
    }

    #[test]
    fn typed_letters_share_a_frame_and_shortcuts_do_not() {
        let codes = [KeyCode::KeyA, KeyCode::KeyB, KeyCode::Escape];
        let keys = || codes.into_iter().flat_map(|code| [key(code, Pressed, false), key(code, Released, false)]);
        assert_eq!(frames(keys(), true), [4, 1, 1]);
        assert_eq!(frames(keys(), false), [1, 2, 2, 1]);
    }

    #[test]
    fn a_repeating_key_builds_up_no_backlog_and_keeps_its_modifiers() {
        let repeats = (0..50).flat_map(|_| [key(KeyCode::KeyD, Pressed, true), motion()]);
        assert_eq!(frames(repeats.chain([key(KeyCode::ControlLeft, Released, false)]), false), [100, 1]);
    }
}
