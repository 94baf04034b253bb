//! The dialogs that come before a document's pages are added: its password, which pages, and what those hide.

mod choose_pages;

use super::{
    controls,
    icons::Icon,
    line_field::{LineField, Purpose},
    widgets,
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::Open,
    formats::pdf::{DocumentFile, Shareable},
    transfer::{
        documents::{DocumentAnswer, DocumentQuestion},
        draw_queue::DrawQueue,
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Context, Key},
};
use bevy_quorum::prelude::AppWaker;
use choose_pages::Chooser;

const PASSWORD: Purpose = Purpose { label: "Password", length_max: 256, holds_focus: true };
const WIDTH_PX: f32 = 460.0;

/// What the open dialog remembers.
#[derive(Default)]
pub struct Dialog {
    field: LineField,
    chooser: Option<Chooser>,
}

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    waker: Option<Res<AppWaker>>,
    mut open: ResMut<Open>,
    mut queue: ResMut<DrawQueue>,
    mut state: Local<Option<Dialog>>,
) -> Result {
    let context = &*contexts.ctx_mut()?;
    let tokens = theme.tokens();
    let answer = match (queue.documents.question(), &mut *state) {
        (None, None) => None,
        // The question waits while the person deals with another dialog, such as the one for their name.
        (Some(_), None) if open.covers_board() => None,
        (Some(_), None) => {
            *state = Some(Dialog::default());
            *open = Open::Document;
            context.request_repaint();
            None
        }
        (Some(question), Some(Dialog { field, chooser })) if *open == Open::Document => match question {
            DocumentQuestion::Password(file) => ask_password(context, tokens, file, field, waker.as_deref()),
            DocumentQuestion::Pages(document) => {
                let chooser = chooser.get_or_insert_with(|| Chooser::new(document));
                chooser.show(context, tokens, document, field, waker.as_deref())
            }
            DocumentQuestion::Hidden(pages) => warn(context, tokens, pages),
        },
        (_, Some(_)) => Some(DocumentAnswer::Cancel),
    };
    if let Some(answer) = answer {
        queue.documents.answer(answer);
        state.take().iter_mut().for_each(|dialog| dialog.field.hide());
        if *open == Open::Document {
            *open = Open::Nothing;
        }
        context.request_repaint();
    }
    Ok(())
}

fn ask_password(
    context: &Context,
    tokens: &Tokens,
    file: &DocumentFile,
    field: &mut LineField,
    waker: Option<&AppWaker>,
) -> Option<DocumentAnswer> {
    let mut answer = None;
    field.is_secret = true;
    let stays = widgets::dialog(context, tokens, "This document has a password", WIDTH_PX, |ui| {
        ui.spacing_mut().item_spacing.y = 8.0;
        ui.label(format!("Type the password of “{}”.", file.name));
        let typed = field.show(ui, tokens, PASSWORD, "", waker);
        if !file.password.is_empty() {
            widgets::warning(ui, tokens, "That password was wrong.");
        }
        ui.small("The password stays on this device. Everybody on the board can read the pages that you add.");
        answer = match (widgets::confirmation(ui, tokens, "Open"), field.key) {
            (Some(false), _) | (_, Some(Key::Escape)) => Some(DocumentAnswer::Cancel),
            (Some(true), _) | (_, Some(Key::Enter)) => Some(DocumentAnswer::Password(typed)),
            _ => None,
        };
    });
    if stays { answer } else { Some(DocumentAnswer::Cancel) }
}

fn warn(context: &Context, tokens: &Tokens, pages: &Shareable) -> Option<DocumentAnswer> {
    let mut answer = None;
    let stays = widgets::dialog(context, tokens, "There is more than you see", WIDTH_PX, |ui| {
        ui.spacing_mut().item_spacing = [8.0; 2].into();
        for warning in pages.warnings() {
            controls::text(context, &warning);
            widgets::warning(ui, tokens, &format!("{warning}."));
        }
        ui.label("A picture of such a page has only what you see, but its text can't be searched. Nothing has been shared yet.");
        ui.horizontal_wrapped(|ui| {
            if widgets::primary_button(ui, tokens, Icon::Picture, "Share pictures").clicked() {
                answer = Some(DocumentAnswer::SharePictures);
            }
            if widgets::secondary_button(ui, tokens, "Share all of it").clicked() {
                answer = Some(DocumentAnswer::ShareHiddenParts);
            }
            if widgets::secondary_button(ui, tokens, "Cancel").clicked() {
                answer = Some(DocumentAnswer::Cancel);
            }
        });
    });
    let is_cancelled = !stays || context.input(|input| input.key_pressed(Key::Escape));
    if is_cancelled { Some(DocumentAnswer::Cancel) } else { answer }
}
