//! The menus: one in the corner, and one that opens with a right click or a long press.

use super::{
    icons::Icon,
    widgets::{self, ButtonState, Face},
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Axis, Command, Direction, Open, Question, Screen, Selection, Tool},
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
type Groups = &'static [&'static [Command]];

/// The entries for selected elements.
const SELECTED: Groups = &[
    &[Command::Cut, Command::Copy, Command::Paste, Command::Duplicate],
    &[
        Command::Restack(Direction::Top),
        Command::Restack(Direction::Up),
        Command::Restack(Direction::Down),
        Command::Restack(Direction::Bottom),
    ],
    &[Command::Flip(Axis::Across), Command::Flip(Axis::Down), Command::Group, Command::Ungroup, Command::Lock],
    &[Command::CopyPicture, Command::SaveSelected(Format::Png), Command::SaveSelected(Format::Svg)],
    &[Command::Delete],
    &[
        Command::CopyStyle,
        Command::PasteStyle,
        Command::Toggle(Open::Ask(Question::Link)),
        Command::Toggle(Open::Ask(Question::ShapeName)),
    ],
];
/// The entries for the board itself.
const BOARD: Groups = &[
    &[Command::ChooseFile, Command::Paste, Command::Take(Tool::Frame), Command::Take(Tool::Laser), Command::SelectAll],
    &[Command::Save(Format::Excalidraw), Command::Save(Format::Png), Command::Save(Format::Svg)],
    &[Command::ZoomToFit],
];

/// The entries of the menu in the corner.
const MAIN: Groups = &[
    &[Command::Toggle(Open::Boards)],
    &[Command::ChooseFile, Command::Save(Format::Excalidraw), Command::Save(Format::Png), Command::Save(Format::Svg)],
    &[
        Command::SwitchLasso,
        Command::SwitchSnapping,
        Command::SwitchReadOnly,
        Command::SwitchTheme,
        Command::Toggle(Open::Help),
    ],
];

/// Its entries that people need least. They are farthest from the button.
const RARE: Groups = &[
    &[Command::Toggle(Open::Export), Command::TimeLapse, Command::Present, Command::Toggle(Open::Palette)],
    &[
        Command::SaveAs,
        Command::Slideshow,
        Command::Toggle(Open::Library),
        Command::Toggle(Open::Search),
        Command::Toggle(Open::Commands),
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
    if widgets::icon_button(ui, tokens, Face::of(Command::Toggle(Open::MainMenu), Icon::Menu), state) {
        commands.write(Command::Toggle(Open::MainMenu));
    }
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, position, selection): (Res<Theme>, Res<MenuPosition>, Res<Selection>),
    mut open: ResMut<Open>,
    mut commands: MessageWriter<Command>,
) -> Result {
    let mut groups = match *open {
        Open::MainMenu => MAIN,
        Open::Menu if selection.is_empty() => BOARD,
        Open::Menu => SELECTED,
        _ => return Ok(()),
    }
    .to_vec();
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
    let grows_upwards = *open == Open::MainMenu && edge == Align2::RIGHT_BOTTOM;
    for rare in RARE.iter().filter(|_| *open == Open::MainMenu) {
        groups.insert(if grows_upwards { 0 } else { groups.len() }, rare);
    }
    let area = match *open {
        Open::MainMenu => area.anchor(edge, -edge.to_sign() * beside_button),
        _ => area.fixed_pos(pos2(position.0.x, position.0.y)),
    };
    let height = window.height() - beside_button.y - widgets::FRAME_PX;
    let chosen = area.constrain(true).show(context, |ui| {
        widgets::frame(tokens).show(ui, |ui| {
            ui.set_width(WIDTH_PX);
            // A long menu starts with the entries next to its button.
            let list = widgets::scroll_area(height).id_salt(grows_upwards).stick_to_bottom(grows_upwards);
            list.show(ui, |ui| entries(ui, tokens, &groups)).inner
        })
    });
    if let Some(command) = chosen.inner.inner {
        *open = Open::Nothing;
        commands.write(command);
    }
    Ok(())
}

fn entries(ui: &mut Ui, tokens: &Tokens, groups: &[&[Command]]) -> Option<Command> {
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
        for command in *group {
            let entry = widgets::menu_item(ui, tokens, command.label());
            if has_keyboard {
                let keys = RichText::new(command.keys()).size(11.5).color(tokens.weak_text);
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
