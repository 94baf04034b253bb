//! Handles files dropped on the page or pasted. Without this, the browser would leave the board and show a dropped
//! file.

use crate::{
    editor::{Command, can_draw},
    panels::browser::text_field,
    platform::browser::{address::window, clipboard, document, events},
    transfer::dropped_files::{DROPPED_FILES_MAX, FileDrag, Inbox, NamedFile, check_size},
};
use bevy::prelude::*;
use js_sys::Uint8Array;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, ClipboardEvent, DataTransfer, DragEvent, Event, FileList, HtmlInputElement};

/// Sends the browser's drag events as [`FileDrag`] messages.
pub struct FileDropPlugin;

impl Plugin for FileDropPlugin {
    fn build(&self, app: &mut App) {
        app.add_systems(PostStartup, listen).add_systems(Update, (choose, paste).run_if(can_draw));
    }
}

fn listen(inbox: Res<Inbox>) {
    let inbox = inbox.clone();
    let Ok(window) = window() else { return };
    for event in ["dragover", "dragleave", "drop"] {
        let inbox = inbox.clone();
        events::listen(&window, event, move |event: DragEvent| handle(&inbox, &event));
    }
    events::listen(&window, "paste", move |event: ClipboardEvent| {
        let Some(pasted) = event.clipboard_data() else { return };
        // Spreadsheets also offer a picture of their cells.
        if contains_files(&pasted) && !pasted.get_data("text/plain").is_ok_and(|text| text.contains('\t')) {
            inbox.push(FileDrag::PastingFile);
            read(&inbox, pasted.files());
        } else if !text_field::has_focus()
            && let Ok(text) = pasted.get_data("text/plain")
        {
            inbox.push(FileDrag::Pasted(text));
        }
    });
}

fn handle(inbox: &Inbox, event: &DragEvent) {
    let Some(dragged) = event.data_transfer().filter(contains_files) else { return };
    match event.type_().as_str() {
        "dragover" => {
            event.prevent_default();
            dragged.set_drop_effect("copy");
            inbox.push(FileDrag::Over);
        }
        // With a related target, the file has merely moved to a different element on the page.
        "dragleave" if event.related_target().is_none() => inbox.push(FileDrag::Left),
        "drop" => {
            event.prevent_default();
            inbox.push(FileDrag::Left);
            read(inbox, dragged.files());
        }
        _ => {}
    }
}

/// Lets the person choose files. They are handled like dropped ones.
fn choose(inbox: Res<Inbox>, mut commands: MessageReader<Command>) {
    if !commands.read().any(|command| *command == Command::ChooseFile) {
        return;
    }
    let field = document::document().and_then(|document| document.create_element("input").ok());
    let Some(field) = field.map(JsCast::unchecked_into::<HtmlInputElement>) else { return };
    field.set_type("file");
    field.set_multiple(true);
    let (inbox, chosen) = (inbox.clone(), field.clone());
    events::listen(&field, "change", move |_: Event| read(&inbox, chosen.files()));
    field.click();
}

/// Pastes from the menu, for which the browser sends no event.
fn paste(inbox: Res<Inbox>, mut commands: MessageReader<Command>) {
    if commands.read().filter(|command| **command == Command::Paste).count() == 0 {
        return;
    }
    let inbox = inbox.clone();
    spawn_local(async move {
        inbox.push(match clipboard::read().await {
            Ok(Some(file)) => match contents(&file).await {
                Ok(text) if file.type_().starts_with("text/") => {
                    FileDrag::Pasted(String::from_utf8_lossy(&text).into())
                }
                picture => {
                    inbox.push(FileDrag::PastingFile);
                    FileDrag::Dropped(picture.map(NamedFile::from))
                }
            },
            Ok(None) => FileDrag::Dropped(Err("There is nothing to paste".to_owned())),
            Err(_) => FileDrag::PasteDenied,
        });
    });
}

fn read(inbox: &Inbox, files: Option<FileList>) {
    let (Some(list), inbox) = (files, inbox.clone()) else { return };
    // The browser empties the list once its event is over.
    let (count, files) = (list.length(), (0..DROPPED_FILES_MAX).map_while(|at| list.get(at)).collect::<Vec<_>>());
    spawn_local(async move {
        for file in files {
            inbox.push(FileDrag::Dropped(
                contents(&file).await.map(|contents| NamedFile { name: file.name(), contents }),
            ));
        }
        inbox.report_surplus(count as usize);
    });
}

/// Text and links are left to the browser.
fn contains_files(dragged: &DataTransfer) -> bool {
    dragged.types().includes(&"Files".into(), 0)
}

async fn contents(file: &Blob) -> Result<Vec<u8>, String> {
    check_size(file.size() as u64)?;
    let unreadable = |_| "The browser can't read this file.".to_owned();
    let bytes = JsFuture::from(file.array_buffer()).await.map_err(unreadable)?;
    Ok(Uint8Array::new(&bytes).to_vec())
}
