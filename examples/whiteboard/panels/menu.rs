//! The menus: one in the corner, and one that opens with a right click or a long press.

use super::{
    controls,
    icons::{self, Icon},
    toolbar,
    widgets::{self, ButtonState, Face},
};
use crate::{
    board::Title,
    drawing::theme::{Theme, Tokens},
    editor::{Axis, Command, Direction, Open, Question, Screen, Selection, Tool, Toolbox},
    formats::Format,
    tools::MenuPosition,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{
        Align, Align2, Area, FontId, Id, Label, Layout, Order, RichText, Sense, Ui, UiBuilder, pos2, text::LayoutJob,
        vec2,
    },
};

const WIDTH_PX: f32 = 220.0;
/// With less space beside the button, only the menu shows the board's name.
const TITLE_MIN_PX: f32 = 60.0;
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
    &[Command::ChooseFile, Command::Paste, Command::SelectAll],
    &[Command::Take(Tool::Highlighter), Command::Take(Tool::Frame), Command::Take(Tool::Laser)],
    &[Command::Save(Format::Excalidraw), Command::Save(Format::Png), Command::Save(Format::Svg)],
    &[Command::ZoomToFit],
];

/// The entries of the menu in the corner.
const MAIN: Groups = &[
    &[Command::Toggle(Open::Boards), Command::Toggle(Open::Join)],
    &[Command::ChooseFile, Command::Toggle(Open::Slides), Command::Toggle(Open::Export)],
];

/// A part of that menu, which opens in its place.
pub struct Section {
    name: &'static str,
    groups: Groups,
}

static SECTIONS: [Section; 4] = [
    Section {
        name: "Save",
        groups: &[
            &[Command::Save(Format::Excalidraw), Command::SaveAs],
            &[Command::Save(Format::Pdf), Command::Save(Format::Png), Command::Save(Format::Svg)],
        ],
    },
    Section { name: "Present", groups: &[&[Command::Slideshow, Command::Present, Command::TimeLapse]] },
    Section {
        name: "Find",
        groups: &[&[
            Command::Toggle(Open::Search),
            Command::Toggle(Open::Library),
            Command::Toggle(Open::Commands),
            Command::Toggle(Open::Help),
        ]],
    },
    Section {
        name: "Settings",
        groups: &[
            &[Command::SwitchTheme, Command::Toggle(Open::Palette)],
            &[Command::SwitchLasso, Command::SwitchSnapping, Command::SwitchReadOnly],
        ],
    },
];

/// Shows the button and the board's name in the corner of a wide window. On phones, it is in the toolbar.
pub fn show_button(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    titles: Query<&Title>,
    mut commands: MessageWriter<Command>,
) -> Result {
    let context = contexts.ctx_mut()?;
    if widgets::is_phone(context) {
        return Ok(());
    }
    widgets::panel(context, theme.tokens(), "menu button", Align2::LEFT_TOP, |ui| {
        ui.horizontal(|ui| {
            button(ui, theme.tokens(), *open, &mut commands);
            let toolbar = ui.memory(|memory| memory.area_rect(Id::new(toolbar::PANEL)));
            let width = toolbar.map_or(0.0, |toolbar| toolbar.left() - ui.cursor().left() - 2.0 * widgets::MARGIN_PX);
            if let Some(title) = titles.iter().next().filter(|_| width >= TITLE_MIN_PX) {
                commands.write_batch(show_title(ui, theme.tokens(), title, width));
                ui.add_space(6.0);
            }
        });
    });
    Ok(())
}

/// A click on the name renames the board.
fn show_title(ui: &mut Ui, tokens: &Tokens, title: &Title, width: f32) -> Option<Command> {
    let text = LayoutJob::simple_singleline(title.0.clone(), FontId::proportional(14.0), tokens.text);
    let label = ui.add(Label::new(widgets::shortened(ui, text, width)).sense(Sense::click()));
    controls::name(&label, &title.0);
    label.clicked().then_some(Command::Toggle(Open::Ask(Question::BoardName)))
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
    toolbox: Res<Toolbox>,
    titles: Query<&Title>,
    mut section: Local<Option<&'static Section>>,
    mut commands: MessageWriter<Command>,
) -> Result {
    section.take_if(|_| *open != Open::MainMenu);
    let groups = match *open {
        Open::MainMenu => section.map_or(MAIN, |section| section.groups),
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
            widgets::scrolling(ui, height, |ui| {
                if widgets::is_phone(ui.ctx()) {
                    ui.spacing_mut().item_spacing.y = 0.0;
                }
                let is_top = *open == Open::MainMenu && section.is_none();
                let title = titles.iter().next().filter(|_| is_top && window.width() < toolbar::FURTHER_FROM_PX);
                let renames =
                    title.and_then(|title| ui.vertical_centered(|ui| show_title(ui, tokens, title, WIDTH_PX)).inner);
                if section.is_some() {
                    section.take_if(|_| leads_on(ui, tokens, "Back", Icon::Previous));
                    divider(ui, tokens);
                }
                let chosen = entries(ui, tokens, groups, toolbox.only_watches);
                if is_top {
                    divider(ui, tokens);
                    ui.spacing_mut().item_spacing.y = 0.0;
                    for next in &SECTIONS {
                        if leads_on(ui, tokens, next.name, Icon::Next) {
                            *section = Some(next);
                        }
                    }
                }
                chosen.or(renames)
            })
        })
    });
    if let Some(command) = chosen.inner.inner {
        *open = Open::Nothing;
        commands.write(command);
    }
    Ok(())
}

/// Shows an entry that opens another part of the menu. Returns whether it was clicked.
fn leads_on(ui: &mut Ui, tokens: &Tokens, label: &str, icon: Icon) -> bool {
    let entry = widgets::menu_item(ui, tokens, label);
    icons::paint(ui.painter(), entry.rect.right_center() - vec2(16.0, 0.0), icon, tokens.weak_text);
    entry.clicked()
}

fn divider(ui: &mut Ui, tokens: &Tokens) {
    let rect = ui.available_rect_before_wrap();
    ui.painter().hline(rect.x_range(), rect.top(), (1.0, tokens.border));
    ui.add_space(4.0);
}

fn entries(ui: &mut Ui, tokens: &Tokens, groups: Groups, only_watches: bool) -> Option<Command> {
    let (mut chosen, has_keyboard) = (None, !widgets::is_phone(ui.ctx()));

    for (index, group) in groups.iter().enumerate() {
        if index > 0 {
            divider(ui, tokens);
        }
        for command in *group {
            let is_enabled = !only_watches || !command.is_for_drawing();
            let entry = ui.add_enabled_ui(is_enabled, |ui| widgets::menu_item(ui, tokens, command.label())).inner;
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
