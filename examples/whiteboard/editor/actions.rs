//! The table of actions. Keys, menus, buttons, the command palette and the help all read it.

use super::{Alignment, Axis, Command as C, Direction, Open, Question, Tool};
use crate::{board::ShapeKind, formats::Format};
use bevy::math::{IVec2, Vec2};

/// A command, its name in menus and tooltips, and its keys. Modifiers come first, in the order Ctrl, Alt, Shift.
struct Action(C, &'static str, &'static [&'static str]);

/// A line of the help: its title, its actions, and what does the same without keys. Rows without a title are left out.
struct Row(&'static str, &'static [Action], &'static str);

const ROWS: &[Row] = &[
    Row("Select", &[Action(C::Take(Tool::Select), "Select", &["V", "1"])], ""),
    Row(
        "Rectangle, diamond, ellipse",
        &[
            Action(C::Take(Tool::Shape(ShapeKind::Rectangle)), "Rectangle", &["R", "2"]),
            Action(C::Take(Tool::Shape(ShapeKind::Diamond)), "Diamond", &["D", "3"]),
            Action(C::Take(Tool::Shape(ShapeKind::Ellipse)), "Ellipse", &["O", "4"]),
        ],
        "",
    ),
    Row(
        "Arrow, line",
        &[
            Action(C::Take(Tool::Shape(ShapeKind::Arrow)), "Arrow", &["A", "5"]),
            Action(C::Take(Tool::Shape(ShapeKind::Line)), "Line", &["L", "6"]),
        ],
        "",
    ),
    Row("A line point by point", &[], "click, click, Enter"),
    Row(
        "Pen, highlighter",
        &[Action(C::Take(Tool::Pen), "Pen", &["P", "7"]), Action(C::Take(Tool::Highlighter), "Highlighter", &["M"])],
        "",
    ),
    Row("Text", &[Action(C::Take(Tool::Text), "Text", &["T", "8"])], "double click"),
    Row("Write in the selection", &[Action(C::Write, "Write", &["Enter"])], ""),
    Row("Finish a text", &[], "Esc or Ctrl Enter"),
    Row(
        "Note, frame",
        &[Action(C::Take(Tool::Note), "Note", &["N"]), Action(C::Take(Tool::Frame), "Draw a frame", &["F"])],
        "",
    ),
    Row("Eraser", &[Action(C::Take(Tool::Eraser), "Eraser", &["E", "0"])], ""),
    Row(
        "Laser pointer, hand",
        &[Action(C::Take(Tool::Laser), "Laser pointer", &["K"]), Action(C::Take(Tool::Hand), "Move the board", &["H"])],
        "",
    ),
    Row("Squares, circles, straight lines", &[], "hold Shift"),
    Row("Draw several shapes in a row", &[Action(C::KeepTool, "Keep the tool", &["Q"])], ""),
    Row("Take a colour from the board", &[Action(C::Take(Tool::Dropper), "Take a colour", &["I"])], ""),
    Row("All colours and fills", &[Action(C::Toggle(Open::Palette), "Colours and background", &["S", "G"])], ""),
    Row("Select freely", &[Action(C::SwitchLasso, "Select with a lasso", &[])], "Alt drag"),
    Row("Select everything", &[Action(C::SelectAll, "Select everything", &["Ctrl A"])], ""),
    Row("Add to the selection", &[], "Shift click"),
    Row("Select inside a group", &[], "double click, Ctrl click"),
    Row("Search", &[Action(C::Toggle(Open::Search), "Search the board", &["Ctrl F"])], ""),
    Row(
        "Copy, cut, paste",
        &[
            Action(C::Copy, "Copy", &["Ctrl C"]),
            Action(C::Cut, "Cut", &["Ctrl X"]),
            Action(C::Paste, "Paste", &["Ctrl V"]),
        ],
        "",
    ),
    Row(
        "Copy, paste the style",
        &[
            Action(C::CopyStyle, "Copy the style", &["Ctrl Alt C"]),
            Action(C::PasteStyle, "Paste the style", &["Ctrl Alt V"]),
        ],
        "",
    ),
    Row("Link", &[Action(C::Toggle(Open::Ask(Question::Link)), "Link…", &["Ctrl K"])], ""),
    Row("Crop a picture", &[Action(C::Crop, "Crop the picture", &[])], "double click"),
    Row(
        "Next box",
        &[
            Action(C::Grow(IVec2::NEG_X), "Next box to the left", &["Ctrl Left"]),
            Action(C::Grow(IVec2::X), "Next box to the right", &["Ctrl Right"]),
            Action(C::Grow(IVec2::NEG_Y), "Next box above", &["Ctrl Up"]),
            Action(C::Grow(IVec2::Y), "Next box below", &["Ctrl Down"]),
        ],
        "",
    ),
    Row("Library of shapes", &[Action(C::Toggle(Open::Library), "Library", &["Alt L"])], ""),
    Row("Duplicate", &[Action(C::Duplicate, "Duplicate", &["Ctrl D"])], "Alt drag"),
    Row("Delete", &[Action(C::Delete, "Delete", &["Delete", "Backspace"])], ""),
    Row("Move in a straight line", &[], "Shift drag"),
    Row(
        "Move a little; Shift: more",
        &[
            Action(C::Nudge(Vec2::NEG_X), "Move a little", &["Left"]),
            Action(C::Nudge(Vec2::X), "Move a little", &["Right"]),
            Action(C::Nudge(Vec2::NEG_Y), "Move a little", &["Up"]),
            Action(C::Nudge(Vec2::Y), "Move a little", &["Down"]),
        ],
        "",
    ),
    Row(
        "Forward, backward",
        &[
            Action(C::Restack(Direction::Up), "Bring forward", &["Ctrl ]"]),
            Action(C::Restack(Direction::Down), "Send backward", &["Ctrl ["]),
        ],
        "",
    ),
    Row(
        "To the front, to the back",
        &[
            Action(C::Restack(Direction::Top), "Bring to front", &["Ctrl Shift ]"]),
            Action(C::Restack(Direction::Bottom), "Send to back", &["Ctrl Shift ["]),
        ],
        "",
    ),
    Row(
        "Align",
        &[
            Action(C::Align(Alignment::Left), "Align left", &["Ctrl Shift Left"]),
            Action(C::Align(Alignment::Right), "Align right", &["Ctrl Shift Right"]),
            Action(C::Align(Alignment::Top), "Align top", &["Ctrl Shift Up"]),
            Action(C::Align(Alignment::Bottom), "Align bottom", &["Ctrl Shift Down"]),
        ],
        "",
    ),
    Row(
        "Mirror",
        &[
            Action(C::Flip(Axis::Across), "Mirror left to right", &["Shift H"]),
            Action(C::Flip(Axis::Down), "Mirror top to bottom", &["Shift V"]),
        ],
        "",
    ),
    Row("Turn", &[], "drag the handle above; Shift: 15° steps"),
    Row("Snap to other elements", &[Action(C::SwitchSnapping, "Snap to elements", &["Alt S"])], "hold Ctrl"),
    Row(
        "Group, ungroup",
        &[Action(C::Group, "Group", &["Ctrl G"]), Action(C::Ungroup, "Ungroup", &["Ctrl Shift G"])],
        "",
    ),
    Row("Lock or unlock", &[Action(C::Lock, "Lock or unlock", &["Ctrl Shift L"])], ""),
    Row(
        "Undo, redo",
        &[Action(C::Undo, "Undo", &["Ctrl Z"]), Action(C::Redo, "Redo", &["Ctrl Shift Z", "Ctrl Y"])],
        "",
    ),
    Row("Cancel", &[Action(C::Close, "Close", &["Esc"])], ""),
    Row("Move the board", &[], "Space drag, middle drag, wheel"),
    Row("Move it sideways", &[], "Shift wheel"),
    Row(
        "Zoom in or out",
        &[Action(C::ZoomIn, "Zoom in", &["Ctrl +"]), Action(C::ZoomOut, "Zoom out", &["Ctrl −"])],
        "Ctrl wheel, pinch",
    ),
    Row("Zoom to 100 %", &[Action(C::ZoomReset, "Zoom to 100 %", &["Ctrl 0"])], ""),
    Row(
        "Show everything, the selection",
        &[
            Action(C::ZoomToFit, "Show everything", &["Shift 1"]),
            Action(C::ZoomToSelection, "Show the selection", &["Shift 2"]),
        ],
        "",
    ),
    Row("Add a PDF, picture or drawing", &[Action(C::ChooseFile, "Add a PDF or picture", &["Ctrl O", "9"])], ""),
    Row(
        "Save to a file, as a picture",
        &[
            Action(C::Save(Format::Excalidraw), "Save to a file", &["Ctrl S"]),
            Action(C::Save(Format::Png), "Save as a picture", &["Ctrl Shift E"]),
        ],
        "",
    ),
    Row("Save to another file", &[Action(C::SaveAs, "Save as…", &["Ctrl Shift S"])], ""),
    Row("Copy as a picture", &[Action(C::CopyPicture, "Copy as a picture", &["Alt Shift C"])], ""),
    Row("Invite other people", &[Action(C::Toggle(Open::Share), "Share", &["Ctrl I"])], ""),
    Row("Ask everybody to follow you", &[Action(C::Present, "Ask others to follow", &["Alt P"])], ""),
    Row("Present the frames", &[Action(C::Slideshow, "Present the frames", &["Alt Shift P"])], ""),
    Row(
        "Next, previous slide",
        &[
            Action(C::TurnSlide(1), "Next slide", &["PageDown"]),
            Action(C::TurnSlide(-1), "Previous slide", &["PageUp"]),
        ],
        "",
    ),
    Row("Time-lapse", &[Action(C::TimeLapse, "Time-lapse", &["Alt T"])], ""),
    Row("Light or dark", &[Action(C::SwitchTheme, "Light or dark", &["Alt Shift D"])], ""),
    Row("Dots behind the drawing", &[Action(C::SwitchGrid, "Dots behind the drawing", &["Ctrl '"])], ""),
    Row("Hide the panels", &[Action(C::SwitchPanels, "Hide the panels", &["Alt Z"])], ""),
    Row("Only look around", &[Action(C::SwitchReadOnly, "Only look around", &["Alt R"])], ""),
    Row("Sizes and positions", &[Action(C::SwitchNumbers, "Sizes and positions", &["Alt /"])], ""),
    Row("Menu", &[Action(C::Toggle(Open::MainMenu), "Menu", &[])], "right click, or a long press"),
    Row("Find a command", &[Action(C::Toggle(Open::Commands), "Find a command", &["Ctrl /", "Ctrl P"])], ""),
    Row("This list", &[Action(C::Toggle(Open::Help), "Keyboard shortcuts", &["?"])], ""),
    Row(
        "",
        &[
            Action(C::Align(Alignment::Center), "Center horizontally", &[]),
            Action(C::Align(Alignment::Middle), "Center vertically", &[]),
            Action(C::Align(Alignment::SpreadAcross), "Distribute horizontally", &[]),
            Action(C::Align(Alignment::SpreadDown), "Distribute vertically", &[]),
            Action(C::Save(Format::Svg), "Save as SVG", &[]),
            Action(C::SaveSelected(Format::Png), "Save as a picture", &[]),
            Action(C::SaveSelected(Format::Svg), "Save as SVG", &[]),
            Action(C::Save(Format::Pdf), "Save as PDF", &[]),
            Action(C::Toggle(Open::Ask(Question::BoardName)), "Rename this board…", &[]),
            Action(C::Toggle(Open::Ask(Question::Color)), "Type a colour…", &[]),
            Action(C::Toggle(Open::Ask(Question::Fill)), "Type a fill…", &[]),
            Action(C::Toggle(Open::Ask(Question::ShapeName)), "Add to the library…", &[]),
            Action(C::Toggle(Open::Boards), "Your boards", &[]),
            Action(C::Toggle(Open::Join), "Join a board…", &[]),
            Action(C::Toggle(Open::Slides), "Pages and slides", &[]),
            Action(C::Toggle(Open::Export), "Export with a preview…", &[]),
        ],
        "",
    ),
];

fn actions() -> impl Iterator<Item = &'static Action> {
    ROWS.iter().flat_map(|row| row.1)
}

impl C {
    /// Returns the command of a key with its modifiers, such as `Ctrl Shift Z`.
    pub fn of_keys(keys: &str) -> Option<Self> {
        actions().find(|action| action.2.contains(&keys)).map(|action| action.0)
    }

    /// Returns the name in menus and tooltips.
    pub fn label(self) -> &'static str {
        actions().find(|action| action.0 == self).map_or("", |action| action.1)
    }

    /// Returns the first shortcut, or an empty string.
    pub fn keys(self) -> &'static str {
        actions().find(|action| action.0 == self).and_then(|action| action.2.first()).unwrap_or(&"")
    }
}

/// Returns the commands whose names contain all typed words. Names that begin with them come first.
pub fn matching(typed: &str) -> Vec<C> {
    let is_offered =
        |command: &C| !matches!(command, C::Nudge(_) | C::Close | C::SaveSelected(_) | C::Toggle(Open::Commands));
    let offered = actions().map(|action| action.0).filter(is_offered);
    let mut found: Vec<_> = offered.filter(|command| super::search::has_words(command.label(), typed)).collect();
    found.sort_by_key(|command| !command.label().to_lowercase().starts_with(&typed.to_lowercase()));
    found
}

/// Returns the lines of the help: what people can do, and how.
pub fn help() -> Vec<(&'static str, String)> {
    let line = |Row(title, actions, gesture): &Row| {
        let lists = [0, 1].map(|nth| listed(actions.iter().filter_map(|action| action.2.get(nth).copied()).collect()));
        let ways = lists.iter().map(String::as_str).chain([*gesture]).filter(|way| !way.is_empty());
        (*title, ways.collect::<Vec<_>>().join(" or "))
    };
    ROWS.iter().filter(|row| !row.0.is_empty()).map(line).collect()
}

/// Lists shortcuts. If all have the same modifiers, only the first names them.
fn listed(mut keys: Vec<&str>) -> String {
    let modifiers = |keys: &str| keys.rfind(' ').map_or(0, |space| space + 1);
    if keys.windows(2).all(|pair| pair[0][..modifiers(pair[0])] == pair[1][..modifiers(pair[1])]) {
        keys.iter_mut().skip(1).for_each(|keys| *keys = &keys[modifiers(keys)..]);
    }
    keys.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_actions_share_a_command_or_keys() {
        for Action(command, label, keys) in actions() {
            assert_eq!(command.label(), *label);
            assert!(keys.iter().all(|keys| C::of_keys(keys) == Some(*command)), "{label}");
        }
    }

    #[test]
    fn the_help_names_shared_modifiers_once() {
        let help = help();
        assert!(help.contains(&("Copy, cut, paste", "Ctrl C, X, V".to_owned())));
        assert!(help.contains(&("Undo, redo", "Ctrl Z, Ctrl Shift Z or Ctrl Y".to_owned())));
    }
}
