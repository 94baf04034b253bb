//! The dialogs that come before a document's pages are added: its password, and which pages.

mod choose_pages;

use super::{
    line_field::{LineField, Purpose},
    widgets,
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::Open,
    formats::pdf::DocumentFile,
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
const PASSWORD_TITLE: &str = "This document has a password";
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
        },
        // Without a dialog, a password that is typed or pasted again would land on the board.
        (None, Some(_)) if *open == Open::Document && queue.documents.is_trying_password() => {
            widgets::dialog(context, tokens, PASSWORD_TITLE, WIDTH_PX, |ui| _ = ui.label("Trying the password…"));
            None
        }
        (_, Some(_)) => Some(DocumentAnswer::Cancel),
    };
    if let Some(answer) = answer {
        queue.documents.answer(answer);
        state.take().iter_mut().for_each(|dialog| dialog.field.hide());
        if *open == Open::Document && queue.documents.is_trying_password() {
            *state = Some(Dialog::default());
        } else if *open == Open::Document {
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
    let stays = widgets::dialog(context, tokens, PASSWORD_TITLE, WIDTH_PX, |ui| {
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
