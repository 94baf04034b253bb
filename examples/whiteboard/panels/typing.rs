//! Passes keys, input methods and the clipboard to egui's text fields. Pages use the browser's fields instead.
//!
//! bevy_egui reads keys, modifiers and input methods separately, which loses their order within a frame. A letter from
//! a dead key would come after the next ones, and a quick Ctrl A would type a letter.

use crate::editor::Notice;
use bevy::{
    input::keyboard::{self, KeyboardInput},
    prelude::*,
    window::WindowEvent,
};
use bevy_egui::{
    EguiGlobalSettings, EguiInput, EguiOutput, EguiPostUpdateSet, EguiPreUpdateSet,
    egui::{Event, ImeEvent, Key, Modifiers, OutputCommand},
    helpers::{bevy_to_egui_key, bevy_to_egui_physical_key},
    input::EguiWantsInput,
};
use std::collections::BTreeMap;

const IS_MAC: bool = cfg!(target_os = "macos");

pub struct TypingPlugin;

impl Plugin for TypingPlugin {
    fn build(&self, app: &mut App) {
        let systems = &mut app.world_mut().resource_mut::<EguiGlobalSettings>().input_system_settings;
        systems.run_write_keyboard_input_messages_system = false;
        systems.run_write_ime_messages_system = false;
        app.add_systems(PreUpdate, forward.after(EguiPreUpdateSet::ProcessInput).before(EguiPreUpdateSet::BeginPass))
            .add_systems(PostUpdate, copy.after(EguiPostUpdateSet::ProcessOutput));
    }
}

fn forward(
    mut events: MessageReader<WindowEvent>,
    mut input: Single<&mut EguiInput>,
    wants: Res<EguiWantsInput>,
    mut keys: Local<HeldKeys>,
) {
    for event in events.read() {
        match event {
            WindowEvent::KeyboardInput(press) => {
                keys.update(press);
                let held = keys.modifiers();
                let key = key_event(press, held);
                let clipboard = key.as_ref().filter(|_| wants.wants_keyboard_input()).and_then(clipboard_event);
                // A shortcut such as Alt L would type into the field that it opens.
                let text = text_event(press, held).filter(|_| !held.alt || held.ctrl || wants.wants_keyboard_input());
                input.events.extend(text.into_iter().chain(clipboard.or(key)));
            }
            WindowEvent::Ime(ime) => input.events.extend(ime_event(ime).map(Event::Ime)),
            WindowEvent::KeyboardFocusLost(_) => keys.0.clear(),
            _ => {}
        }
    }
}

/// What each held key meant when it was pressed. With Shift, Alt may be released under another name.
#[derive(Default)]
struct HeldKeys(BTreeMap<KeyCode, keyboard::Key>);

impl HeldKeys {
    fn update(&mut self, press: &KeyboardInput) {
        if press.state.is_pressed() {
            self.0.insert(press.key_code, press.logical_key.clone());
        } else {
            self.0.remove(&press.key_code);
        }
    }

    fn modifiers(&self) -> Modifiers {
        use keyboard::Key::{Alt, Control, Shift, Super};
        let [alt, ctrl, shift, logo] = [Alt, Control, Shift, Super].map(|key| self.0.values().any(|held| *held == key));
        Modifiers { alt, ctrl, shift, mac_cmd: IS_MAC && logo, command: if IS_MAC { logo } else { ctrl } }
    }
}

fn key_event(press: &KeyboardInput, modifiers: Modifiers) -> Option<Event> {
    let physical_key = bevy_to_egui_physical_key(&press.key_code);
    // On layouts without Latin letters, shortcuts use the key's position.
    let key = bevy_to_egui_key(&press.logical_key).or(physical_key)?;
    Some(Event::Key { key, physical_key, pressed: press.state.is_pressed(), repeat: false, modifiers })
}

fn text_event(press: &KeyboardInput, held: Modifiers) -> Option<Event> {
    // On Windows, Ctrl and Alt together stand for AltGr.
    let is_shortcut = held.mac_cmd || held.ctrl && (IS_MAC || !held.alt);
    let text = press.text.as_ref().filter(|text| !text.contains(char::is_control))?;
    (press.state.is_pressed() && !is_shortcut).then(|| Event::Text(text.to_string()))
}

fn clipboard_event(key: &Event) -> Option<Event> {
    let Event::Key { key, pressed: true, modifiers: Modifiers { command: true, alt: false, .. }, .. } = key else {
        return None;
    };
    match key {
        Key::C => Some(Event::Copy),
        Key::X => Some(Event::Cut),
        Key::V => Some(Event::Paste(arboard::Clipboard::new().ok()?.get_text().ok()?.replace("\r\n", "\n"))),
        _ => None,
    }
}

fn ime_event(ime: &Ime) -> Option<ImeEvent> {
    match ime {
        Ime::Preedit { value, cursor, .. } => {
            let letters = |bytes| value.char_indices().take_while(|(at, _)| *at < bytes).count();
            let active_range_chars = cursor.map(|(start, end)| letters(start)..letters(end));
            Some(ImeEvent::Preedit { text: value.clone(), active_range_chars })
        }
        Ime::Commit { value, .. } => Some(ImeEvent::Commit(value.clone())),
        Ime::Enabled { .. } | Ime::Disabled { .. } => None,
    }
}

fn copy(output: Single<&EguiOutput>, mut notice: ResMut<Notice>) {
    for command in &output.platform_output.commands {
        if let OutputCommand::CopyText(text) = command {
            notice.copy(text, "Copied");
        }
    }
}
