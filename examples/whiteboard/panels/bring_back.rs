//! Offers to bring back what somebody else deleted while this person was dragging it.

use super::{icons::Icon, widgets};
use crate::{drawing::theme::Theme, editor::Command, tools::Lost};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align, Align2, Layout, Margin, Order, vec2},
};

const WIDTH_PX: f32 = 290.0;

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    lost: Res<Lost>,
    mut commands: MessageWriter<Command>,
) -> Result {
    if lost.is_empty() {
        return Ok(());
    }
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    let top = widgets::MARGIN_PX + 2.0 * widgets::row_px(context);
    widgets::area("bring back", Align2::CENTER_TOP, vec2(0.0, top)).order(Order::Foreground).show(context, |ui| {
        widgets::frame(tokens).inner_margin(Margin::same(12)).show(ui, |ui| {
            ui.set_width(WIDTH_PX);
            ui.with_layout(Layout::top_down(Align::Center), |ui| {
                ui.label("Somebody deleted what you were dragging.");
                ui.add_space(4.0);
                if widgets::primary_button(ui, tokens, Icon::Undo, "Bring it back").clicked() {
                    commands.write(Command::BringBack);
                }
            });
        });
    });
    Ok(())
}
