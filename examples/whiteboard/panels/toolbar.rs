//! Top centre, or at the bottom on a phone: the tools.

use super::{
    avatars,
    icons::Icon,
    menu,
    widgets::{self, ButtonState, Face},
};
use crate::{
    board::ShapeKind,
    drawing::theme::Theme,
    editor::{Command, Open, Screen, Tool, Toolbox},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Context, Id, vec2},
};

pub const PANEL: &str = "toolbar";
/// The width of the toolbar in a wide window.
pub const WIDTH_PX: f32 = TOOLS.len() as f32 * (widgets::BUTTON_PX + GAP_PX) - GAP_PX + widgets::FRAME_WIDTH_PX;
const GAP_PX: f32 = 4.0;
/// Narrower windows offer these only in the menu.
const FURTHER: [(Command, Icon); 4] = [
    (Command::Take(Tool::Highlighter), Icon::Highlighter),
    (Command::ChooseFile, Icon::Picture),
    (Command::Take(Tool::Frame), Icon::Frame),
    (Command::Toggle(Open::Library), Icon::Library),
];
pub const FURTHER_FROM_PX: f32 = 1000.0;

const TOOLS: [(Tool, Icon); 12] = [
    (Tool::Hand, Icon::Hand),
    (Tool::Select, Icon::Select),
    (Tool::Shape(ShapeKind::Rectangle), Icon::Rectangle),
    (Tool::Shape(ShapeKind::Diamond), Icon::Diamond),
    (Tool::Shape(ShapeKind::Ellipse), Icon::Ellipse),
    (Tool::Shape(ShapeKind::Arrow), Icon::Arrow),
    (Tool::Shape(ShapeKind::Line), Icon::Line),
    (Tool::Pen, Icon::Pen),
    (Tool::Text, Icon::Text),
    (Tool::Note, Icon::Note),
    (Tool::Eraser, Icon::Eraser),
    (Tool::Laser, Icon::Laser),
];

/// Returns the shapes and their buttons.
pub fn shapes() -> impl Iterator<Item = (ShapeKind, Face<'static>)> {
    TOOLS.into_iter().filter_map(|(tool, icon)| match tool {
        Tool::Shape(kind) => Some((kind, Face::of(Command::Take(tool), icon))),
        _ => None,
    })
}

/// Returns whether a phone has a button for this tool. Two fingers move the board, and only the latest shape has a
/// button; the others are next to the colours.
fn is_on_phones(tool: Tool, toolbox: &Toolbox) -> bool {
    match tool {
        Tool::Hand => toolbox.only_watches,
        Tool::Shape(kind) => kind == toolbox.shape,
        Tool::Select => !toolbox.only_watches,
        Tool::Laser => false,
        _ => true,
    }
}

/// Returns how far the toolbar has to move to the left, so that it doesn't cover the people at the right.
fn space_for_people(context: &Context, beside: f32) -> f32 {
    let Some(people) = context.memory(|memory| memory.area_rect(Id::new(avatars::PANEL))) else { return 0.0 };
    (context.content_rect().center().x + beside + WIDTH_PX / 2.0 + widgets::PANEL_GAP_PX - people.left()).max(0.0)
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, open): (Res<Theme>, Res<Toolbox>, Res<Open>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let tokens = theme.tokens();
    let context = contexts.ctx_mut()?;
    let is_phone = widgets::is_phone(context);
    let further = if context.content_rect().width() >= FURTHER_FROM_PX { &FURTHER[..] } else { &[] };
    // The usual tools are centred, and the further buttons are beside them.
    let beside = further.len() as f32 * (widgets::BUTTON_PX + GAP_PX);
    let (edge, left) = match Screen::of(context) {
        Screen::Desktop => (Align2::CENTER_TOP, space_for_people(context, beside) - beside / 2.0),
        Screen::Phone => (Align2::CENTER_BOTTOM, 0.0),
        Screen::Sideways => (Align2::LEFT_BOTTOM, 0.0),
    };
    widgets::panel_at(context, tokens, PANEL, edge, vec2(-left, 0.0), |ui| {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = if is_phone { 0.0 } else { GAP_PX };
            let tools = TOOLS.into_iter().filter(|(tool, _)| !is_phone || is_on_phones(*tool, &toolbox));
            for (command, icon) in tools.map(|(tool, icon)| (Command::Take(tool), icon)).chain(further.iter().copied())
            {
                let is_selected = [Command::Take(toolbox.active()), Command::Toggle(*open)].contains(&command);
                let state =
                    if is_selected { ButtonState::Selected } else { ButtonState::enabled_if(!toolbox.only_watches) };
                if widgets::icon_button(ui, tokens, Face::of(command, icon), state) {
                    commands.write(command);
                }
            }
            if is_phone {
                menu::button(ui, tokens, *open, &mut commands);
            }
        });
    });
    Ok(())
}
