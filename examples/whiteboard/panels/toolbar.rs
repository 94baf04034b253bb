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

/// The width of the toolbar in a wide window.
pub const WIDTH_PX: f32 = TOOLS.len() as f32 * (widgets::BUTTON_PX + GAP_PX) - GAP_PX + widgets::FRAME_WIDTH_PX;
const GAP_PX: f32 = 4.0;

const TOOLS: [(Tool, Face); 12] = [
    (Tool::Hand, Face { icon: Icon::Hand, label: "Move the board", keys: "H, or hold Space" }),
    (Tool::Select, Face { icon: Icon::Select, label: "Select", keys: "V or 1" }),
    (Tool::Shape(ShapeKind::Rectangle), Face { icon: Icon::Rectangle, label: "Rectangle", keys: "R or 2" }),
    (Tool::Shape(ShapeKind::Diamond), Face { icon: Icon::Diamond, label: "Diamond", keys: "D or 3" }),
    (Tool::Shape(ShapeKind::Ellipse), Face { icon: Icon::Ellipse, label: "Ellipse", keys: "O or 4" }),
    (Tool::Shape(ShapeKind::Arrow), Face { icon: Icon::Arrow, label: "Arrow", keys: "A or 5" }),
    (Tool::Shape(ShapeKind::Line), Face { icon: Icon::Line, label: "Line", keys: "L or 6" }),
    (Tool::Pen, Face { icon: Icon::Pen, label: "Pen", keys: "P or 7" }),
    (Tool::Text, Face { icon: Icon::Text, label: "Text", keys: "T or 8" }),
    (Tool::Note, Face { icon: Icon::Note, label: "Note", keys: "N" }),
    (Tool::Eraser, Face { icon: Icon::Eraser, label: "Eraser", keys: "E or 0" }),
    (Tool::Laser, Face { icon: Icon::Laser, label: "Laser pointer", keys: "K" }),
];

/// Returns the shapes and their buttons.
pub fn shapes() -> impl Iterator<Item = (ShapeKind, Face<'static>)> {
    TOOLS.into_iter().filter_map(|(tool, face)| match tool {
        Tool::Shape(kind) => Some((kind, face)),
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
fn space_for_people(context: &Context) -> f32 {
    let Some(people) = context.memory(|memory| memory.area_rect(Id::new(avatars::PANEL))) else { return 0.0 };
    (context.content_rect().center().x + WIDTH_PX / 2.0 + widgets::PANEL_GAP_PX - people.left()).max(0.0)
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, open): (Res<Theme>, Res<Toolbox>, Res<Open>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let tokens = theme.tokens();
    let context = contexts.ctx_mut()?;
    let is_phone = widgets::is_phone(context);
    let (edge, left) = match Screen::of(context) {
        Screen::Desktop => (Align2::CENTER_TOP, space_for_people(context)),
        Screen::Phone => (Align2::CENTER_BOTTOM, 0.0),
        Screen::Sideways => (Align2::LEFT_BOTTOM, 0.0),
    };
    widgets::panel_at(context, tokens, "toolbar", edge, vec2(-left, 0.0), |ui| {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = if is_phone { 0.0 } else { GAP_PX };
            for (tool, face) in TOOLS.into_iter().filter(|(tool, _)| !is_phone || is_on_phones(*tool, &toolbox)) {
                let state = match tool {
                    _ if toolbox.active() == tool => ButtonState::Selected,
                    _ => ButtonState::enabled_if(!toolbox.only_watches),
                };
                if widgets::icon_button(ui, tokens, face, state) {
                    commands.write(Command::Take(tool));
                }
            }
            if is_phone {
                menu::button(ui, tokens, *open, &mut commands);
            }
        });
    });
    Ok(())
}
