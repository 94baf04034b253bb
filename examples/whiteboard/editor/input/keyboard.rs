//! Modifier keys, and the letters that keys stand for.

use bevy::{
    input::keyboard::{Key, KeyboardInput},
    prelude::*,
};

/// The modifier keys that are held. The command key counts as Ctrl.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Modifiers {
    pub control: bool,
    pub shift: bool,
    pub alt: bool,
}

impl Modifiers {
    pub fn of(keys: &ButtonInput<KeyCode>) -> Self {
        use KeyCode as K;
        Self {
            control: keys.any_pressed([K::ControlLeft, K::ControlRight, K::SuperLeft, K::SuperRight]),
            shift: keys.any_pressed([K::ShiftLeft, K::ShiftRight]),
            alt: keys.any_pressed([K::AltLeft, K::AltRight]),
        }
    }
}

/// Returns the letter that a key stands for in shortcuts. On layouts without Latin letters, that is the letter in the
/// key's code, such as `KeyZ`.
pub fn shortcut_letter(typed: &str, code: &str) -> String {
    code.strip_prefix("Key").filter(|_| !typed.is_ascii()).unwrap_or(typed).to_lowercase()
}

pub fn letter_of(press: &KeyboardInput) -> String {
    match &press.logical_key {
        Key::Character(typed) => shortcut_letter(typed, &format!("{:?}", press.key_code)),
        _ => String::new(),
    }
}
