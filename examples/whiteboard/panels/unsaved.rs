//! The dialog that asks before a board is left whose server lacks this person's work.

use super::{
    controls,
    icons::Icon,
    widgets::{self, fact},
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{
        Notice, Open,
        leaving::{Leaving, Stage, Unsaved, Way, Work},
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Rect, Sense, Ui, vec2},
};

const SAVING_FIRST: &str = "Saving your work first…";
const BAR_PX: f32 = 6.0;

/// The words that depend on how this person leaves.
struct Words {
    outlook: &'static str,
    consequence: &'static str,
    button: &'static str,
}

const CLOSING: Words = Words {
    outlook: "This window closes by itself once everything is saved.",
    consequence: "If you close it now, your work stays on this device. It is uploaded when you open this board again.",
    button: "Close anyway",
};

const SWITCHING: Words = Words {
    outlook: "The other board opens by itself once everything is saved.",
    consequence: "If you leave now, your work stays on this device. It is uploaded when you open this board again.",
    button: "Leave anyway",
};

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    work: Work,
    mut leaving: ResMut<Leaving>,
    mut open: ResMut<Open>,
    mut notice: ResMut<Notice>,
) -> Result {
    // Escape closes the dialog, and so does any other one that opens.
    leaving.0.take_if(|wish| wish.stage == Stage::Asked && *open != Open::Unsaved);
    let (Some(wish), Some(unsaved)) = (&mut leaving.0, work.unsaved()) else {
        if *open == Open::Unsaved {
            *open = Open::Nothing;
        }
        return Ok(());
    };
    let context = contexts.ctx_mut()?;
    if matches!(wish.stage, Stage::New | Stage::Announced) {
        if let Some(rest) = unsaved.grace().checked_sub(wish.since.elapsed()) {
            if std::mem::replace(&mut wish.stage, Stage::Announced) == Stage::New {
                notice.show(SAVING_FIRST);
            }
            context.request_repaint_after(rest);
            return Ok(());
        }
        notice.text = None;
        wish.stage = Stage::Asked;
        *open = Open::Unsaved;
    }
    let tokens = theme.tokens();
    let words = if wish.way == Way::CloseWindow { &CLOSING } else { &SWITCHING };
    let mut leaves = None;
    let is_open = widgets::dialog(context, tokens, "Not saved online yet", 430.0, |ui| {
        describe(ui, tokens, unsaved);
        ui.add_space(8.0);
        fact(ui, tokens, Icon::Check, words.outlook);
        fact(ui, tokens, Icon::Alert, words.consequence);
        ui.add_space(10.0);
        leaves = buttons(ui, tokens, words.button);
    });
    match leaves {
        Some(true) => wish.stage = Stage::Confirmed,
        None if is_open => return Ok(()),
        _ => leaving.0 = None,
    }
    context.request_repaint();
    Ok(())
}

/// Says what the server lacks, and why.
fn describe(ui: &mut Ui, tokens: &Tokens, unsaved: Unsaved) {
    let text = match (unsaved.problem, unsaved.upload_percent) {
        (Some(error), _) => format!("Your latest work isn't saved online: {error}."),
        (None, Some(percent)) => format!("Pictures or documents are still being uploaded: {percent} %"),
        (None, None) => "Your latest changes are still on their way to the server.".to_owned(),
    };
    controls::text(ui.ctx(), &text);
    ui.label(text);
    if let Some(percent) = unsaved.upload_percent {
        ui.add_space(6.0);
        let (bar, _) = ui.allocate_exact_size(vec2(ui.available_width(), BAR_PX), Sense::hover());
        let done = Rect::from_min_size(bar.min, vec2(bar.width() * f32::from(percent) / 100.0, BAR_PX));
        ui.painter().rect_filled(bar, BAR_PX / 2.0, tokens.border);
        ui.painter().rect_filled(done, BAR_PX / 2.0, tokens.accent);
    }
}

/// Returns whether this person leaves, once they have chosen.
fn buttons(ui: &mut Ui, tokens: &Tokens, leave: &str) -> Option<bool> {
    let row = ui.horizontal(|ui| {
        ui.spacing_mut().item_spacing.x = 8.0;
        let stays = widgets::primary_button(ui, tokens, Icon::Check, "Stay on this board").clicked();
        let leaves = widgets::secondary_button(ui, tokens, leave).clicked();
        (stays || leaves).then_some(leaves)
    });
    row.inner
}
