//! F2 opens a field for a note. A game without egui asks in its terminal.

use super::{
    Tester,
    uploads::{Mark, TEXT_CHARS_MAX},
};
use crate::panels;
use bevy::{input::InputSystems, prelude::*};
use bevy_egui::{EguiContexts, EguiPlugin, EguiPrimaryContextPass, egui};
use std::{io, sync::Arc, thread};

/// What a tester types in the terminal to withdraw consent.
const STOP: &str = "stop reporting";

pub struct NotePlugin;

/// The note that is being written, and when its key was pressed.
#[derive(Resource, Default)]
struct Draft(Option<(Mark, String)>);

impl Plugin for NotePlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<Draft>().add_systems(PreUpdate, read_keys.after(InputSystems));
    }

    fn finish(&self, app: &mut App) {
        if app.is_plugin_added::<EguiPlugin>() {
            app.add_systems(EguiPrimaryContextPass, show_field);
        } else {
            app.add_systems(Update, ask_in_terminal);
        }
    }
}

fn read_keys(mut keys: If<ResMut<ButtonInput<KeyCode>>>, mut draft: ResMut<Draft>, tester: Res<Tester>) {
    if draft.0.is_some() {
        // Typing mustn't steer the game.
        keys.reset_all();
    } else if keys.just_pressed(KeyCode::F2) && !tester.0.is_stopped() {
        draft.0 = Some((tester.0.mark(), String::new()));
    }
}

fn show_field(mut contexts: EguiContexts, mut draft: ResMut<Draft>, tester: Res<Tester>) {
    let Some((mark, text)) = &mut draft.0 else { return };
    let Some(context) = contexts.ctx_mut().ok().filter(|context| panels::has_font(context)) else { return };
    let [sends, cancels] = [egui::Key::Enter, egui::Key::Escape].map(|key| context.input(|it| it.key_pressed(key)));
    egui::Modal::new("note".into()).show(context, |ui| {
        ui.label("What happened just now? Enter sends the note, and Esc drops it.");
        let field = ui.add(egui::TextEdit::singleline(text).char_limit(TEXT_CHARS_MAX).desired_width(f32::INFINITY));
        if !field.has_focus() {
            field.request_focus();
        }
        if ui.button("Stop reporting").clicked() {
            tester.0.stop();
        }
    });
    if sends {
        tester.0.report_at(*mark, "note", text);
    }
    draft.0.take_if(|_| sends || cancels || tester.0.is_stopped());
}

fn ask_in_terminal(mut draft: ResMut<Draft>, tester: Res<Tester>) {
    let Some((mark, _)) = draft.0.take() else { return };
    println!("What happened just now? Type the note here, or \"{STOP}\", and press Enter:");
    let uploads = Arc::downgrade(&tester.0);
    thread::spawn(move || {
        let text = io::stdin().lines().next().and_then(Result::ok).unwrap_or_default();
        match uploads.upgrade() {
            Some(uploads) if text.trim().eq_ignore_ascii_case(STOP) => uploads.stop(),
            Some(uploads) => uploads.report_at(mark, "note", &text),
            None => {}
        }
    });
}
