//! Keyboard shortcuts, and the commands they share with the panels.

use crate::board::Board;
use crate::editor::{Command, Modifiers, letter_of};
use crate::{
    board::{Drafts, steps},
    drawing::theme::Theme,
    editor::{Alignment, Axis, Direction, Notice, Open, PenTip, Pointer, Selection, Tool, Toolbox, Typing},
    formats::Format,
};
use bevy::{input::keyboard::KeyboardInput, prelude::*};
use bevy_quorum::prelude::*;

/// How far an arrow key moves the selection, without and with Shift, in board pixels.
const NEAR_PX: f32 = 1.0;
const FAR_PX: f32 = 5.0;

/// The shortcuts in the help dialog.
pub const SHORTCUTS: [(&str, &str); 51] = [
    ("Select", "V or 1"),
    ("Rectangle, diamond, ellipse", "R, D, O or 2, 3, 4"),
    ("Arrow, line", "A, L or 5, 6"),
    ("Pen", "P or 7"),
    ("Text", "T or 8, double click, or Enter"),
    ("Finish a text", "Esc or Ctrl Enter"),
    ("Note", "N"),
    ("Frame", "F"),
    ("Eraser", "E or 0"),
    ("Laser pointer", "K"),
    ("Hand", "H"),
    ("Squares, circles, straight lines", "hold Shift"),
    ("Draw several shapes in a row", "Q"),
    ("Take a colour from the board", "I"),
    ("All colours and fills", "S or G"),
    ("Select freely", "Alt drag"),
    ("Select everything", "Ctrl A"),
    ("Add to the selection", "Shift click"),
    ("Copy, cut, paste", "Ctrl C, X, V"),
    ("Duplicate", "Ctrl D, or Alt drag"),
    ("Delete", "Delete or Backspace"),
    ("Move in a straight line", "Shift drag"),
    ("Move a little", "arrow keys, with Shift further"),
    ("Forward, backward", "Ctrl ] and ["),
    ("To the front, to the back", "Ctrl Shift ] and ["),
    ("Align", "Ctrl Shift arrow keys"),
    ("Mirror", "Shift H, Shift V"),
    ("Turn", "drag the handle above; Shift: 15° steps"),
    ("Snap to other elements", "Alt S, or hold Ctrl"),
    ("Group, ungroup", "Ctrl G, Ctrl Shift G"),
    ("Lock or unlock", "Ctrl Shift L"),
    ("Undo, redo", "Ctrl Z, Ctrl Shift Z or Ctrl Y"),
    ("Cancel", "Esc"),
    ("Move the board", "Space drag, middle drag, wheel"),
    ("Move it sideways", "Shift wheel"),
    ("Zoom in or out", "Ctrl wheel, pinch, Ctrl + and −"),
    ("Zoom to 100 %", "Ctrl 0"),
    ("Show everything", "Shift 1"),
    ("Show the selection", "Shift 2"),
    ("Add a picture or file", "Ctrl O or 9"),
    ("Save to a file", "Ctrl S"),
    ("Save as a picture", "Ctrl Shift E"),
    ("Copy as a picture", "Alt Shift C"),
    ("Invite other people", "Ctrl I"),
    ("Light or dark", "Alt Shift D"),
    ("Dots behind the drawing", "Ctrl '"),
    ("Hide the panels", "Alt Z"),
    ("Only look around", "Alt R"),
    ("Sizes and positions", "Alt /"),
    ("Menu", "right click, or a long press"),
    ("This list", "?"),
];

/// Turns key presses into commands, unless the person is typing text. Behind a dialog, it ignores those for drawing.
pub fn read_keys(
    mut presses: MessageReader<KeyboardInput>,
    keys: Res<ButtonInput<KeyCode>>,
    (typing, open): (Typing, Res<Open>),
    (mut toolbox, mut stray, time): (ResMut<Toolbox>, ResMut<super::text::StrayKeys>, Res<Time<Real>>),
    mut commands: MessageWriter<Command>,
) {
    let space_held = keys.pressed(KeyCode::Space) && !typing.is_active();
    if toolbox.space_held != space_held {
        toolbox.space_held = space_held;
    }
    for press in presses.read() {
        if press.state.is_pressed()
            && (!typing.is_active() || press.key_code == KeyCode::Escape)
            && (Modifiers::of(&keys).control || !stray.swallows(press.key_code == KeyCode::Escape, time.elapsed()))
            && let Some(command) = command_of(press, Modifiers::of(&keys))
            && !((toolbox.only_watches || open.covers_board()) && command.is_for_drawing())
        {
            commands.write(command);
        }
    }
}

/// Returns whether the board uses a letter or sign together with Ctrl or Alt.
#[cfg(target_arch = "wasm32")]
pub fn is_shortcut(letter: &str, Modifiers { control, shift, alt }: Modifiers) -> bool {
    let anywhere = KeyCode::Unidentified(bevy::input::keyboard::NativeKeyCode::Unidentified);
    if alt { with_alt(letter, shift).is_some() } else { control && with_control(letter, anywhere, shift).is_some() }
}

fn command_of(press: &KeyboardInput, modifiers: Modifiers) -> Option<Command> {
    let letter = letter_of(press);
    let Modifiers { control, shift, alt } = modifiers;
    match () {
        () if press.repeat && alt => None,
        () if alt => with_alt(&letter, shift),
        () if control => with_control(&letter, press.key_code, shift),
        () => match without_control(&letter, press.key_code, shift)? {
            Command::Nudge(by) if press.repeat => Some(Command::KeepNudging(by)),
            command => Some(command),
        },
    }
}

fn with_alt(letter: &str, shift: bool) -> Option<Command> {
    Some(match (letter, shift) {
        // Macs turn the slash into another sign.
        ("/" | "÷", _) => Command::SwitchNumbers,
        ("c", true) => Command::CopyPicture,
        ("d", true) => Command::SwitchTheme,
        ("r", false) => Command::SwitchReadOnly,
        ("s", false) => Command::SwitchSnapping,
        ("z", false) => Command::SwitchPanels,
        _ => return None,
    })
}

fn with_control(letter: &str, key: KeyCode, shift: bool) -> Option<Command> {
    use KeyCode as K;
    Some(match (letter, key) {
        // These open a browser's developer tools, and its lists of tabs and bookmarks.
        ("a" | "c" | "i" | "o", _) if shift => return None,
        ("z", _) if shift => Command::Redo,
        ("z", _) => Command::Undo,
        ("y", _) => Command::Redo,
        ("a", _) => Command::SelectAll,
        ("c", _) => Command::Copy,
        ("x", _) => Command::Cut,
        // A browser reports what these keys paste, without asking for permission.
        ("v", _) if cfg!(target_arch = "wasm32") => return None,
        ("v", _) => Command::Paste,
        ("d", _) => Command::Duplicate,
        ("o", _) => Command::ChooseFile,
        ("s", _) => Command::Save(Format::Excalidraw),
        ("e", _) if shift => Command::Save(Format::Png),
        ("g", _) => {
            if shift {
                Command::Ungroup
            } else {
                Command::Group
            }
        }
        ("l", _) if shift => Command::Lock,
        ("i", _) => Command::Toggle(Open::Share),
        (_, K::ArrowLeft) if shift => Command::Align(Alignment::Left),
        (_, K::ArrowRight) if shift => Command::Align(Alignment::Right),
        (_, K::ArrowUp) if shift => Command::Align(Alignment::Top),
        (_, K::ArrowDown) if shift => Command::Align(Alignment::Bottom),
        // Some layouts have these signs where others have brackets.
        ("+" | "=", _) | (_, K::NumpadAdd) => Command::ZoomIn,
        ("-", _) | (_, K::NumpadSubtract) => Command::ZoomOut,
        ("0", _) => Command::ZoomReset,
        ("]", _) | (_, K::BracketRight) => Command::Restack(if shift { Direction::Top } else { Direction::Up }),
        ("[", _) | (_, K::BracketLeft) => Command::Restack(if shift { Direction::Bottom } else { Direction::Down }),
        (_, K::Quote) => Command::SwitchGrid,
        _ => return None,
    })
}

fn without_control(letter: &str, key: KeyCode, shift: bool) -> Option<Command> {
    use KeyCode as K;
    let step = if shift { FAR_PX } else { NEAR_PX };
    Some(match (letter, key) {
        (_, K::Escape) => Command::Close,
        (_, K::Enter | K::NumpadEnter) => Command::Write,
        (_, K::Delete | K::Backspace) => Command::Delete,
        (_, K::ArrowLeft) => Command::Nudge(Vec2::new(-step, 0.0)),
        (_, K::ArrowRight) => Command::Nudge(Vec2::new(step, 0.0)),
        (_, K::ArrowUp) => Command::Nudge(Vec2::new(0.0, -step)),
        (_, K::ArrowDown) => Command::Nudge(Vec2::new(0.0, step)),
        ("?", _) => Command::Toggle(Open::Help),
        ("h", _) if shift => Command::Flip(Axis::Across),
        ("v", _) if shift => Command::Flip(Axis::Down),
        (_, K::Digit1) if shift => Command::ZoomToFit,
        (_, K::Digit2) if shift => Command::ZoomToSelection,
        _ if shift => return None,
        ("q", _) => Command::KeepTool,
        ("s" | "g", _) => Command::Toggle(Open::Palette),
        ("9", _) => Command::ChooseFile,
        _ => Command::Take(Tool::of_key(letter)?),
    })
}

pub fn run_commands(
    mut requests: MessageReader<Command>,
    (mut toolbox, mut theme, mut open): (ResMut<Toolbox>, ResMut<Theme>, ResMut<Open>),
    (mut drafts, mut selection): (ResMut<Drafts>, ResMut<Selection>),
    (board, tip, pointer): (Res<Board>, Res<PenTip>, Res<Pointer>),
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
            Command::Look(change) => toolbox.look = change.apply(toolbox.look),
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
    let (flipped, skips) = if is_undo { drafts.try_undo(board, me) } else { (drafts.try_redo(board, me), false) };
    match (flipped.has_changed && skips, flipped.has_spared) {
        (true, true) => {
            notice.show("Somebody else has worked on what you added. It stays, and an earlier step was undone")
        }
        (true, false) => notice.show("Somebody else has changed your last step, so an earlier one was undone"),
        (false, true) => notice.show("What somebody else has worked on stays on the board. Delete it if it should go"),
        (false, false) => {}
    }
    let step = if is_undo { Drafts::undo } else { Drafts::redo };
    if flipped.has_changed
        && let Err(error) = step(drafts, room)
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
