//! Top right: asks once for this person's name, when the first other person is here. Everything else stays usable.

use super::{
    icons::Icon,
    name::NameField,
    widgets::{self, MARGIN_PX},
};
use crate::{
    board::{Myself, WasAsked},
    drawing::theme::Theme,
    editor::{Open, Writing},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, Margin, Ui, vec2},
};
use bevy_quorum::prelude::*;

const WIDTH_PX: f32 = 250.0;
/// On a phone, the prompt is a single row.
const SMALL_WIDTH_PX: f32 = 200.0;

#[derive(Default, PartialEq)]
pub enum Asking {
    #[default]
    NotYet,
    Now,
    Over,
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, open, writing): (Res<Theme>, Res<Open>, Res<Writing>),
    rooms: Query<&Room>,
    (mut myself, was_asked): (ResMut<Myself>, Option<Res<WasAsked>>),
    (mut asking, mut name, waker): (Local<Asking>, Local<NameField>, Option<Res<AppWaker>>),
) -> Result {
    let has_company = rooms.iter().any(|room| !room.status().peers.is_empty() && !room.is_watcher());
    if *asking == Asking::NotYet && has_company {
        *asking = if myself.has_name() || was_asked.is_some() { Asking::Over } else { Asking::Now };
    }
    let is_busy = *open != Open::Nothing || writing.0.is_some();
    if *asking != Asking::Now || !has_company || is_busy {
        name.hide();
        return Ok(());
    }
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    // On an upright phone, the status line fills the second row.
    let rows = if widgets::Screen::of(context) == widgets::Screen::Phone { 2.0 } else { 1.0 };
    let top = MARGIN_PX + rows * widgets::row_px(context);
    let area = widgets::area("ask name", Align2::RIGHT_TOP, vec2(-MARGIN_PX, top));
    let is_small = widgets::Screen::of(context) != widgets::Screen::Desktop;
    area.show(context, |ui| {
        widgets::frame(tokens).inner_margin(Margin::same(if is_small { 6 } else { 12 })).show(ui, |ui| {
            let mut field = |ui: &mut Ui, width_px: f32| {
                ui.set_width(width_px);
                name.show(ui, tokens, &mut myself, waker.as_deref());
            };
            let done = if is_small {
                let row = ui.horizontal(|ui| {
                    ui.vertical(|ui| field(ui, SMALL_WIDTH_PX));
                    widgets::primary_button(ui, tokens, Icon::Check, "")
                });
                super::controls::name(&row.inner, "Done");
                row.inner
            } else {
                ui.set_width(WIDTH_PX);
                ui.label("What should the others call you?");
                field(ui, WIDTH_PX);
                widgets::primary_button(ui, tokens, Icon::Check, "Done")
            };
            if done.clicked() || name.is_confirmed() {
                *asking = Asking::Over;
                // Stores the name, so that nobody is asked again.
                myself.set_changed();
            }
        });
    });
    Ok(())
}
