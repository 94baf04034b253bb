//! Turns keys into commands, and carries out those that change the toolbox or undo something.

use crate::board::Board;
use crate::editor::{Command, Modifiers, letter_of};
use crate::{
    board::{Drafts, steps},
    drawing::theme::Theme,
    editor::{Notice, Open, PenTip, Pointer, Selection, Tool, Toolbox, Typing, Writing, slides::Slideshow},
};
use bevy::{input::keyboard::KeyboardInput, prelude::*};
use bevy_quorum::prelude::*;

/// How far an arrow key moves the selection with Shift, in board pixels.
const FAR_PX: f32 = 5.0;

/// Turns key presses into commands, unless the person is typing text. Behind a dialog, it ignores those for drawing.
pub fn read_keys(
    mut presses: MessageReader<KeyboardInput>,
    keys: Res<ButtonInput<KeyCode>>,
    (typing, open, selection, show): (Typing, Res<Open>, Res<Selection>, Res<Slideshow>),
    (mut toolbox, mut stray, time): (ResMut<Toolbox>, ResMut<super::text::StrayKeys>, Res<Time<Real>>),
    mut commands: MessageWriter<Command>,
) {
    let space_held = keys.pressed(KeyCode::Space) && !typing.is_active();
    if toolbox.space_held != space_held {
        toolbox.space_held = space_held;
    }
    let in_slideshow = |command| match command {
        Command::Nudge(by) if show.0.is_some() && selection.is_empty() => {
            Command::TurnSlide(by.element_sum().signum() as isize)
        }
        other => other,
    };
    for press in presses.read() {
        if press.state.is_pressed()
            && (!typing.is_active() || press.key_code == KeyCode::Escape)
            && (Modifiers::of(&keys).control || !stray.swallows(press.key_code == KeyCode::Escape, time.elapsed()))
            && let Some(command) = command_of(press, Modifiers::of(&keys)).map(in_slideshow)
            // A pasted link offers a viewer to join its board.
            && !((toolbox.only_watches && command != Command::Paste || open.covers_board()) && command.is_for_drawing())
        {
            commands.write(command);
        }
    }
}

/// Returns whether the board uses a letter or sign together with Ctrl or Alt.
#[cfg(target_arch = "wasm32")]
pub fn is_shortcut(letter: &str, modifiers: Modifiers) -> bool {
    let anywhere = KeyCode::Unidentified(bevy::input::keyboard::NativeKeyCode::Unidentified);
    (modifiers.control || modifiers.alt) && look_up(letter, anywhere, modifiers).is_some()
}

fn command_of(press: &KeyboardInput, modifiers: Modifiers) -> Option<Command> {
    let step = if modifiers.shift { FAR_PX } else { 1.0 };
    match look_up(&letter_of(press), press.key_code, modifiers)? {
        _ if press.repeat && modifiers.alt => None,
        Command::Grow(_) if press.repeat => None,
        Command::Nudge(by) if press.repeat => Some(Command::KeepNudging(by * step)),
        Command::Nudge(by) => Some(Command::Nudge(by * step)),
        command => Some(command),
    }
}

/// Finds a key in the table of actions: by what it types, and otherwise by its position.
fn look_up(letter: &str, key: KeyCode, Modifiers { control, shift, alt }: Modifiers) -> Option<Command> {
    let typed = match letter {
        "=" => "+".to_owned(),
        "-" => "−".to_owned(),
        // Macs turn the slash into another sign.
        "÷" => "/".to_owned(),
        letter => letter.to_uppercase(),
    };
    let first = match (control, alt) {
        (true, true) => "Ctrl Alt ",
        (true, false) => "Ctrl ",
        (false, true) => "Alt ",
        (false, false) => "",
    };
    let find = |name: &str| {
        let shifted = shift.then(|| Command::of_keys(&format!("{first}Shift {name}"))).flatten();
        // Many layouts need Shift for signs. With a letter or a digit, it makes another shortcut.
        let is_plain = !shift || name.len() > 1 || !name.starts_with(|letter: char| letter.is_ascii_alphanumeric());
        shifted.or_else(|| Command::of_keys(&format!("{first}{name}")).filter(|_| is_plain))
    };
    // A browser reports what Ctrl V pastes, without asking for permission.
    find(&typed)
        .or_else(|| find(position_name(key, shift)?))
        .filter(|it| !cfg!(target_arch = "wasm32") || *it != Command::Paste)
}

fn position_name(key: KeyCode, shift: bool) -> Option<&'static str> {
    use KeyCode as K;
    Some(match key {
        K::Escape => "Esc",
        K::Enter | K::NumpadEnter => "Enter",
        K::Delete => "Delete",
        K::Backspace => "Backspace",
        K::ArrowLeft => "Left",
        K::ArrowRight => "Right",
        K::ArrowUp => "Up",
        K::ArrowDown => "Down",
        K::PageUp => "PageUp",
        K::PageDown => "PageDown",
        K::NumpadAdd => "+",
        K::NumpadSubtract => "−",
        K::BracketLeft => "[",
        K::BracketRight => "]",
        K::Quote => "'",
        K::Digit1 if shift => "1",
        K::Digit2 if shift => "2",
        _ => return None,
    })
}

pub fn run_commands(
    mut requests: MessageReader<Command>,
    (mut toolbox, mut theme, mut open): (ResMut<Toolbox>, ResMut<Theme>, ResMut<Open>),
    (mut drafts, mut selection): (ResMut<Drafts>, ResMut<Selection>),
    (board, tip, pointer): (Res<Board>, Res<PenTip>, Res<Pointer>),
    writing: Res<Writing>,
    mut notice: ResMut<Notice>,
    rooms: Query<&Room>,
) {
    let only_watches = toolbox.only_watches;
    for command in requests.read().filter(|command| !only_watches || !command.is_for_drawing()) {
        if let Some(text) = switch(*command, toolbox.reborrow()) {
            notice.show(text);
        }
        match *command {
            Command::Take(Tool::Dropper) => {
                let before = std::mem::replace(&mut toolbox.tool, Tool::Dropper);
                toolbox.previous = if before == Tool::Dropper { toolbox.previous } else { before };
            }
            Command::Take(tool) => {
                toolbox.tool = tool;
                if let Tool::Shape(kind) = tool {
                    toolbox.shape = kind;
                }
                if tool != Tool::Select {
                    selection.replace([]);
                }
            }
            Command::Look(change) => toolbox.change_look(change),
            Command::TextSize(size) => toolbox.look.text_size = steps(size),
            Command::SwitchTheme => *theme = theme.other(),
            Command::SwitchReadOnly => {
                toolbox.is_read_only = !toolbox.is_read_only;
                selection.replace([]);
            }
            Command::Toggle(dialog) => *open = if *open == dialog { Open::Nothing } else { dialog },
            Command::SelectAll | Command::SwitchLasso => toolbox.tool = Tool::Select,
            // Escape only cancels the gesture. See `pointer::track`.
            Command::Close if pointer.pressed.is_some() => {}
            // The list stays open beside the work, so Escape only ends the text.
            Command::Close if *open == Open::Slides && writing.0.is_some() => {}
            Command::Close => {
                if *open == Open::Nothing {
                    selection.replace([]);
                }
                *open = Open::Nothing;
            }
            // Undo and redo don't work while a stroke is being drawn.
            Command::Undo | Command::Redo if tip.0.is_some() => {}
            Command::Undo | Command::Redo => {
                let Some(room) = rooms.iter().next() else { continue };
                undo_or_redo(*command == Command::Undo, &board, room, &mut drafts, &mut notice);
            }
            // See `edit`, `zoom_to_fit` and `transfer::download`.
            _ => {}
        }
    }
}

/// Switches a setting that no button shows. Returns what to tell the person, or `None` for other commands.
fn switch(command: Command, mut toolbox: Mut<Toolbox>) -> Option<&'static str> {
    let (setting, [off, on]) = match command {
        Command::KeepTool => (&mut toolbox.keeps_tool, ["A new shape is selected", "The tool stays the same"]),
        Command::SwitchSnapping => {
            (&mut toolbox.snaps, ["Elements don't snap any more", "Elements snap to each other"])
        }
        Command::SwitchLasso => {
            (&mut toolbox.has_lasso, ["Drag a box to select", "Draw around what you want to select"])
        }
        _ => return None,
    };
    *setting = !*setting;
    Some(if *setting { on } else { off })
}

/// Says so if the step has another effect than this person may expect, because of what others have done.
fn undo_or_redo(is_undo: bool, board: &Board, room: &Room, drafts: &mut Drafts, notice: &mut Notice) {
    let me = room.status().node.unwrap_or(NodeId(0));
    let (flipped, skips) = drafts.try_flip(is_undo, board, me);
    match (flipped.has_changed && skips, flipped.has_spared) {
        (true, true) => {
            notice.show("Somebody else has worked on what you added. It stays, and an earlier step was undone")
        }
        (true, false) => notice.show("Somebody else has changed your last step, so an earlier one was undone"),
        (false, true) => notice.show("What somebody else has worked on stays on the board. Delete it if it should go"),
        (false, false) => {}
    }
    if flipped.has_changed
        && let Err(error) = drafts.take_back(room, is_undo, flipped)
    {
        notice.show(format!("Can't undo or redo: {error}."));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy::input::ButtonState;
    use bevy::input::keyboard::Key;

    fn type_letter(letter: &str, key_code: KeyCode, modifiers: Modifiers) -> Option<Command> {
        let press = KeyboardInput {
            key_code,
            logical_key: Key::Character(letter.into()),
            state: ButtonState::Pressed,
            text: None,
            repeat: false,
            window: Entity::PLACEHOLDER,
        };
        command_of(&press, modifiers)
    }

    #[test]
    fn shortcuts_work_on_german_and_russian_keyboards() {
        let control = Modifiers { control: true, ..Modifiers::default() };
        assert_eq!(type_letter("+", KeyCode::BracketRight, control), Some(Command::ZoomIn));
        assert_eq!(type_letter("z", KeyCode::KeyY, control), Some(Command::Undo));
        assert_eq!(type_letter("я", KeyCode::KeyZ, control), Some(Command::Undo));
        assert_eq!(type_letter("з", KeyCode::KeyP, Modifiers::default()), Some(Command::Take(Tool::Pen)));
        let alt = Modifiers { alt: true, ..Modifiers::default() };
        assert_eq!(type_letter("z", KeyCode::KeyY, alt), Some(Command::SwitchPanels));
        assert_eq!(type_letter("Ω", KeyCode::KeyZ, alt), Some(Command::SwitchPanels), "on a Mac");
    }

    #[test]
    fn modifiers_apply_only_while_they_are_held() {
        let mut keys = ButtonInput::default();
        keys.press(KeyCode::ControlLeft);
        keys.press(KeyCode::ShiftLeft);
        assert_eq!(type_letter("Z", KeyCode::KeyZ, Modifiers::of(&keys)), Some(Command::Redo));
        keys.release(KeyCode::ShiftLeft);
        assert_eq!(type_letter("z", KeyCode::KeyZ, Modifiers::of(&keys)), Some(Command::Undo));
        keys.release(KeyCode::ControlLeft);
        assert_eq!(type_letter("z", KeyCode::KeyZ, Modifiers::of(&keys)), None);
    }

    #[test]
    fn people_who_may_only_watch_can_still_look_around() {
        let is_for_drawing = |letter, key| type_letter(letter, key, Modifiers::default()).map(Command::is_for_drawing);
        assert_eq!([is_for_drawing("p", KeyCode::KeyP), is_for_drawing("1", KeyCode::Digit1)], [Some(true); 2]);
        assert_eq!([is_for_drawing("h", KeyCode::KeyH), is_for_drawing("?", KeyCode::Slash)], [Some(false); 2]);
    }

    #[test]
    fn digits_select_tools_and_with_shift_a_view() {
        let shift = Modifiers { shift: true, ..Modifiers::default() };
        let rectangle = Command::Take(Tool::Shape(crate::board::ShapeKind::Rectangle));
        assert_eq!(type_letter("2", KeyCode::Digit2, Modifiers::default()), Some(rectangle));
        assert_eq!(type_letter("@", KeyCode::Digit2, shift), Some(Command::ZoomToSelection));
        assert_eq!(type_letter("7", KeyCode::Digit7, Modifiers::default()), Some(Command::Take(Tool::Pen)));
        assert_eq!(type_letter("R", KeyCode::KeyR, shift), None);
    }
}
