//! Next to the tools: says that this person may only watch, or wants to, and how to change that.

use super::widgets;
use crate::{
    board::may_draw,
    drawing::theme::Theme,
    editor::{Command, Toolbox},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Frame, Label, Margin, Sense},
};
use bevy_quorum::prelude::*;
use std::time::Duration;
use web_time::Instant;

const MAY_ONLY_WATCH: &str = "You can watch this board. To draw too, ask somebody who draws here.";
const IS_READ_ONLY: &str = "You are only looking around.";
const PADDING_PX: i8 = 7;
/// How long a viewer sees the hint.
const HINT_TIME: Duration = Duration::from_secs(8);

pub fn show(
    mut contexts: EguiContexts,
    rooms: Query<(&Room, &RoomState)>,
    (theme, toolbox): (Res<Theme>, Res<Toolbox>),
    mut commands: MessageWriter<Command>,
    mut since: Local<Option<Instant>>,
) -> Result {
    let has_failed = rooms.iter().any(|(_, state)| matches!(state, RoomState::Failed(_)));
    if !toolbox.only_watches || has_failed {
        *since = None;
        return Ok(());
    }
    let has_no_choice = !toolbox.is_read_only || !rooms.iter().all(|(room, _)| may_draw(room));
    if has_no_choice && since.get_or_insert_with(Instant::now).elapsed() > HINT_TIME {
        return Ok(());
    }
    let context = contexts.ctx_mut()?;
    let edge = if widgets::is_phone(context) { Align2::CENTER_BOTTOM } else { Align2::CENTER_TOP };
    let width = context.content_rect().width() - 2.0 * (widgets::MARGIN_PX + widgets::FRAME_PX);
    widgets::panel_in_row(context, theme.tokens(), "watching", edge, 1, |ui| {
        Frame::new().inner_margin(Margin::symmetric(PADDING_PX, 2)).show(ui, |ui| {
            ui.set_max_width(width);
            if has_no_choice {
                let hint = ui.add(Label::new(MAY_ONLY_WATCH).wrap().sense(Sense::click()));
                super::controls::name(&hint, "You can watch");
                return;
            }
            ui.horizontal(|ui| {
                ui.set_min_height(widgets::button_px(ui.ctx()));
                ui.spacing_mut().item_spacing.x = 12.0;
                ui.label(IS_READ_ONLY);
                let draw = widgets::secondary_button(ui, theme.tokens(), "Draw again");
                widgets::tooltip(theme.tokens(), &draw, "Draw again", Command::SwitchReadOnly.keys());
                if draw.clicked() {
                    commands.write(Command::SwitchReadOnly);
                }
            });
        });
    });
    Ok(())
}
