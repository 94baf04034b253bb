//! The menus: one in the corner, and one that opens with a right click or a long press.

use super::{
    icons::Icon,
    widgets::{self, ButtonState, Face},
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Axis, Command, Direction, Open, Screen, Selection, Tool},
    formats::Format,
    tools::MenuPosition,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align, Align2, Area, Id, Layout, Order, RichText, Ui, UiBuilder, pos2, vec2},
};

const WIDTH_PX: f32 = 200.0;
/// Each group is separated from the next by a line.
type Groups = &'static [&'static [(Command, &'static str, &'static str)]];

/// The entries for selected elements.
const SELECTED: Groups = &[
    &[
        (Command::Cut, "Cut", "Ctrl X"),
        (Command::Copy, "Copy", "Ctrl C"),
        (Command::Paste, "Paste", "Ctrl V"),
        (Command::Duplicate, "Duplicate", "Ctrl D"),
    ],
    &[
        (Command::Restack(Direction::Top), "Bring to front", "Ctrl Shift ]"),
        (Command::Restack(Direction::Up), "Bring forward", "Ctrl ]"),
        (Command::Restack(Direction::Down), "Send backward", "Ctrl ["),
        (Command::Restack(Direction::Bottom), "Send to back", "Ctrl Shift ["),
    ],
    &[
        (Command::Flip(Axis::Across), "Mirror left to right", "Shift H"),
        (Command::Flip(Axis::Down), "Mirror top to bottom", "Shift V"),
        (Command::Group, "Group", "Ctrl G"),
        (Command::Ungroup, "Ungroup", "Ctrl Shift G"),
        (Command::Lock, "Lock or unlock", "Ctrl Shift L"),
    ],
    &[
        (Command::CopyPicture, "Copy as a picture", "Alt Shift C"),
        (Command::SaveSelected(Format::Png), "Save as a picture", ""),
        (Command::SaveSelected(Format::Svg), "Save as SVG", ""),
    ],
    &[(Command::Delete, "Delete", "Delete")],
];
/// The entries for the board itself.
const BOARD: Groups = &[
    &[
        (Command::ChooseFile, "Add a picture or file", "Ctrl O"),
        (Command::Paste, "Paste", "Ctrl V"),
        (Command::Take(Tool::Frame), "Draw a frame", "F"),
        (Command::Take(Tool::Laser), "Laser pointer", "K"),
        (Command::SelectAll, "Select everything", "Ctrl A"),
    ],
    &[
        (Command::Save(Format::Excalidraw), "Save to a file", "Ctrl S"),
        (Command::Save(Format::Png), "Save as a picture", "Ctrl Shift E"),
        (Command::Save(Format::Svg), "Save as SVG", ""),
    ],
    &[(Command::ZoomToFit, "Show everything", "Shift 1")],
];

/// The entries of the menu in the corner.
const MAIN: Groups = &[
    &[(Command::Toggle(Open::Boards), "Your boards", "")],
    &[
        (Command::ChooseFile, "Add a picture or file", "Ctrl O"),
        (Command::Save(Format::Excalidraw), "Save to a file", "Ctrl S"),
        (Command::Save(Format::Png), "Save as a picture", "Ctrl Shift E"),
        (Command::Save(Format::Svg), "Save as SVG", ""),
    ],
    &[
        (Command::SwitchLasso, "Select with a lasso", "Alt drag"),
        (Command::SwitchSnapping, "Snap to elements", "Alt S"),
        (Command::SwitchReadOnly, "Only look around", "Alt R"),
        (Command::SwitchTheme, "Light or dark", "Alt Shift D"),
        (Command::Toggle(Open::Help), "Keyboard shortcuts", "?"),
    ],
];

/// Shows the button in the corner of a wide window. On phones, it is in the toolbar.
pub fn show_button(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let context = contexts.ctx_mut()?;
    if widgets::is_phone(context) {
        return Ok(());
    }
    widgets::panel(context, theme.tokens(), "menu button", Align2::LEFT_TOP, |ui| {
        button(ui, theme.tokens(), *open, &mut commands);
    });
    Ok(())
}

pub fn button(ui: &mut Ui, tokens: &Tokens, open: Open, commands: &mut MessageWriter<Command>) {
    let state = if open == Open::MainMenu { ButtonState::Selected } else { ButtonState::Enabled };
    if widgets::icon_button(ui, tokens, Face { icon: Icon::Menu, label: "Menu", keys: "" }, state) {
        commands.write(Command::Toggle(Open::MainMenu));
    }
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, position, selection): (Res<Theme>, Res<MenuPosition>, Res<Selection>),
    mut open: ResMut<Open>,
    mut commands: MessageWriter<Command>,
) -> Result {
    let groups = match *open {
        Open::MainMenu => MAIN,
        Open::Menu if selection.is_empty() => BOARD,
        Open::Menu => SELECTED,
        _ => return Ok(()),
    };
    let tokens = theme.tokens();
    let context = contexts.ctx_mut()?;
    let window = context.content_rect();
    let area = Area::new(Id::new("menu")).order(Order::Foreground);
    let beside_button = vec2(widgets::MARGIN_PX, widgets::MARGIN_PX + widgets::row_px(context));
    let edge = match Screen::of(context) {
        Screen::Desktop => Align2::LEFT_TOP,
        Screen::Phone => Align2::RIGHT_BOTTOM,
        Screen::Sideways => Align2::LEFT_BOTTOM,
    };
    let area = match *open {
        Open::MainMenu => area.anchor(edge, -edge.to_sign() * beside_button),
        _ => area.fixed_pos(pos2(position.0.x, position.0.y)),
    };
    let height = window.height() - beside_button.y - widgets::FRAME_PX;
    let chosen = area.constrain(true).show(context, |ui| {
        widgets::frame(tokens).show(ui, |ui| {
            ui.set_width(WIDTH_PX);
            widgets::scrolling(ui, height, |ui| entries(ui, tokens, groups))
        })
    });
    if let Some(command) = chosen.inner.inner {
        *open = Open::Nothing;
        commands.write(command);
    }
    Ok(())
}

fn entries(ui: &mut Ui, tokens: &Tokens, groups: Groups) -> Option<Command> {
    let (mut chosen, has_keyboard) = (None, !widgets::is_phone(ui.ctx()));
    if !has_keyboard {
        ui.spacing_mut().item_spacing.y = 0.0;
    }
    for (index, group) in groups.iter().enumerate() {
        if index > 0 {
            let rect = ui.available_rect_before_wrap();
            ui.painter().hline(rect.x_range(), rect.top(), (1.0, tokens.border));
            ui.add_space(4.0);
        }
        for (command, label, keys) in *group {
            let entry = widgets::menu_item(ui, tokens, label);
            if has_keyboard {
                let keys = RichText::new(*keys).size(11.5).color(tokens.weak_text);
                ui.scope_builder(UiBuilder::new().max_rect(entry.rect.shrink(8.0)), |ui| {
                    ui.with_layout(Layout::right_to_left(Align::Center), |ui| ui.label(keys));
                });
            }
            if entry.clicked() {
                chosen = Some(*command);
            }
        }
    }
    chosen
}
