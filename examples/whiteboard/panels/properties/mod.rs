//! Left, or next to the tools on a phone: the look of what this person draws or has selected.

mod arrange;
mod buttons;
mod choices;
mod colors;
mod samples;
mod sections;

use super::widgets;
use crate::{
    board::{Board, Rgb},
    drawing::theme::Theme,
    editor::{Command, Open, Screen, Selection, Shown, Tool, Toolbox, Writing},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Context, Rect, Ui, Vec2, vec2},
};
use choices::Choices;

const ID: &str = "properties";
/// The share of an upright phone's height that the open panel may cover, besides its row.
const OPEN_SHARE: f32 = 0.4;

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, open, selection): (Res<Theme>, Res<Toolbox>, Res<Open>, Res<Selection>),
    (board, shown, writing): (Res<Board>, Res<Shown>, Res<Writing>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let selected = selection.ids().iter().filter_map(|id| shown.get(&board, *id));
    let choices = match &writing.0 {
        Some(draft) => Some(Choices::of_draft(draft)),
        None if toolbox.tool == Tool::Select => Choices::of_selected(selected),
        None => Choices::of_tool(&toolbox),
    };
    let shows_all = *open == Open::Palette;
    let Some(choices) = choices.or(shows_all.then_some(Choices::NONE)).filter(|_| !toolbox.only_watches) else {
        return Ok(());
    };
    let is_selected = |frame| selection.ids().contains(&frame);
    let clips = choices.has_frame && shown.unsorted(&board).any(|(_, it)| it.drawn.frame.is_some_and(is_selected));
    let background = shown.background(&board);
    let mut panel = Panel { theme: *theme, tool: toolbox.tool, choices, shows_all, clips, background, command: None };
    panel.show(contexts.ctx_mut()?);
    commands.write_batch(panel.command);
    Ok(())
}

/// Returns where the panel is, if it is shown.
pub fn properties_area(context: &Context) -> Option<Rect> {
    let layer = widgets::area(ID, Align2::LEFT_TOP, Vec2::ZERO).layer();
    context.memory(|memory| memory.area_rect(layer.id).filter(|_| memory.areas().is_visible(&layer)))
}

struct Panel {
    theme: Theme,
    tool: Tool,
    choices: Choices,
    /// Whether this person has asked for all colours, or has opened the panel on a phone.
    shows_all: bool,
    /// Whether a selected frame hides what sticks out of it.
    clips: bool,
    background: Option<Rgb>,
    /// What this person has clicked.
    command: Option<Command>,
}

impl Panel {
    fn show(&mut self, context: &Context) {
        let screen = Screen::of(context);
        // The rows of other panels between this one and its edge. There is always one more at the opposite edge.
        let (edge, rows) = match screen {
            Screen::Desktop => (Align2::LEFT_TOP, 1.0),
            Screen::Phone => (Align2::CENTER_BOTTOM, 1.0),
            Screen::Sideways => (Align2::RIGHT_BOTTOM, 0.0),
        };
        let frame = widgets::frame(self.theme.tokens());
        let frame = if screen == Screen::Desktop { frame.inner_margin(9) } else { frame };
        let (window, others) = (context.content_rect(), 2.0 * widgets::MARGIN_PX + (rows + 1.0) * screen.row_px());
        let height = window.height() - others - frame.total_margin().sum().y;
        let inward = -edge.to_sign() * vec2(widgets::MARGIN_PX, widgets::MARGIN_PX + rows * screen.row_px());
        widgets::area(ID, edge, inward).show(context, |ui| {
            frame.show(ui, |ui| match screen {
                Screen::Desktop => widgets::scrolling(ui, height, |ui| self.on_desktop(ui)),
                Screen::Phone => self.on_phone(ui, (height - screen.row_px()).min(OPEN_SHARE * window.height())),
                Screen::Sideways => self.on_phone(ui, height - screen.row_px()),
            });
        });
    }

    fn on_desktop(&mut self, ui: &mut Ui) {
        self.usual_sections(ui);
        self.arranging_sections(ui);
        self.further_sections(ui);
    }

    /// Shows one row, and everything else above it on demand.
    fn on_phone(&mut self, ui: &mut Ui, height: f32) {
        ui.spacing_mut().item_spacing.x = 0.0;
        if self.shows_all {
            widgets::scrolling(ui, height, |ui| {
                self.arranging_sections(ui);
                self.usual_sections(ui);
                self.further_sections(ui);
            });
        }
        if self.choices != Choices::NONE {
            ui.horizontal(|ui| self.phone_row(ui));
        }
    }
}
