//! This person's library. A click or a drag puts one of its shapes onto the board.

mod thumbnails;

use super::{
    controls,
    line_field::{LineField, Purpose},
    widgets,
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{
        Command, Notice, Open, Question,
        search::{QUERY_BYTES_MAX, has_words},
    },
    formats::library::{ENDING, Entry, Library, MEDIA_TYPE},
    platform::download::Download,
    transfer::{
        dropped_files::{FileDrag, Inbox},
        library::{LibraryChange, OwnLibrary},
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, CursorIcon, Event, Key, Pos2, ScrollArea, Sense, Ui},
};
use bevy_quorum::prelude::AppWaker;
use std::{collections::BTreeSet, sync::Arc};
use thumbnails::Thumbnails;

const COLUMNS: usize = 4;
const CELL_PX: f32 = 72.0;
/// The height of the window that the shapes leave to everything else.
const AROUND_PX: f32 = 290.0;

#[derive(Default)]
pub struct Panel {
    query: String,
    found: Library,
    thumbnails: Thumbnails,
    /// The shape on which the pointer was pressed. egui misses a drag that leaves it within one frame.
    held: Option<Arc<Entry>>,
    /// The marked shapes, while this person chooses what to remove.
    removing: Option<BTreeSet<u128>>,
}

enum Choice {
    Place(Arc<Entry>, Pos2),
    Remove(Vec<u128>),
    Save,
    Run(Command),
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, inbox, waker): (Res<Theme>, Res<Inbox>, Option<Res<AppWaker>>),
    (mut open, mut library, mut notice): (ResMut<Open>, ResMut<OwnLibrary>, ResMut<Notice>),
    (mut field, mut panel): (Local<LineField>, Local<Option<Panel>>),
    mut commands: MessageWriter<Command>,
) -> Result {
    if *open != Open::Library {
        field.hide();
        *panel = None;
        return Ok(());
    }
    if panel.is_none() {
        library.change(LibraryChange::Reload);
    }
    let (context, tokens, panel, mut choice) =
        (&*contexts.ctx_mut()?, theme.tokens(), panel.get_or_insert_default(), None);
    // A phone's keyboard would cover the shapes.
    let purpose =
        Purpose { label: "Search the library", length_max: QUERY_BYTES_MAX, holds_focus: !widgets::is_phone(context) };
    let stays = widgets::side_panel(context, tokens, "Library", |ui| {
        let query = field.show(ui, tokens, purpose, "", waker.as_deref());
        if query != panel.query || library.is_changed() {
            let found = library.stored.iter().flat_map(|all| &all.0).filter(|entry| has_words(&entry.words, &query));
            (panel.found, panel.query) = (Library(found.cloned().collect()), query);
        }
        choice = panel.grid(ui, tokens).or(panel.dropped(ui)).or(ui.horizontal(|ui| panel.buttons(ui, tokens)).inner);
    });
    panel.thumbnails.update(context, *theme, waker.as_deref());
    if !stays || field.key == Some(Key::Escape) || matches!(choice, Some(Choice::Place(..))) {
        *open = Open::Nothing;
    }
    match choice {
        Some(Choice::Place(entry, at)) => inbox.push(FileDrag::Placed(entry.drawing(), Vec2::new(at.x, at.y))),
        Some(Choice::Remove(ids)) => library.change(LibraryChange::Remove(ids)),
        Some(Choice::Save) => {
            let file = library.stored.as_ref().map(Library::write).ok_or_else(|| "it hasn't been read".to_owned());
            let saved =
                file.and_then(|file| Download::new("library", ENDING, MEDIA_TYPE, file.into_bytes()).save_new());
            notice.show(saved.unwrap_or_else(|reason| format!("The library can't be saved: {reason}")));
        }
        Some(Choice::Run(command)) => _ = commands.write(command),
        None => {}
    }
    Ok(())
}

impl Panel {
    fn grid(&mut self, ui: &mut Ui, tokens: &Tokens) -> Option<Choice> {
        ui.small(match (self.found.0.len(), &self.removing) {
            (0, _) if self.query.is_empty() => "Open an .excalidrawlib file, or add what you have selected.",
            (0, _) => "No shape has these words.",
            (_, Some(_)) => "Click the shapes to remove. You can't undo that.",
            (_, None) if widgets::is_phone(ui.ctx()) => "Type to search. Tap a shape to add it.",
            (_, None) => "Type to search. Click a shape, or drag it onto the board.",
        });
        let (height, mut choice) = ((ui.ctx().content_rect().height() - AROUND_PX).max(CELL_PX), None);
        let list = ScrollArea::vertical().max_height(height).min_scrolled_height(height);
        list.show_rows(ui, CELL_PX, self.found.0.len().div_ceil(COLUMNS), |ui, rows| {
            let rows: Vec<_> =
                self.found.0.chunks(COLUMNS).take(rows.end).skip(rows.start).map(<[_]>::to_vec).collect();
            for row in rows {
                ui.horizontal(|ui| {
                    row.into_iter().for_each(|entry| choice = self.cell(ui, tokens, entry).or(choice.take()))
                });
            }
        });
        choice
    }

    fn cell(&mut self, ui: &mut Ui, tokens: &Tokens, entry: Arc<Entry>) -> Option<Choice> {
        // On a phone, a drag scrolls.
        let sense = if widgets::is_phone(ui.ctx()) { Sense::click() } else { Sense::click_and_drag() };
        let (rect, response) = ui.allocate_exact_size(egui::Vec2::splat(CELL_PX), sense);
        let is_marked = self.removing.as_ref().is_some_and(|marked| marked.contains(&entry.id));
        let (fill, line) = match (is_marked, response.hovered()) {
            (true, _) => (tokens.selected, tokens.warning),
            (_, true) => (tokens.hover, tokens.accent),
            _ => (tokens.canvas, tokens.border),
        };
        ui.painter().rect(rect, 7.0, fill, (1.0, line), egui::StrokeKind::Inside);
        if let Some(picture) = self.thumbnails.get(&entry) {
            let size = picture.size_vec2() * (CELL_PX - 4.0) / picture.size_vec2().max_elem();
            egui::Image::new(picture).paint_at(ui, egui::Rect::from_center_size(rect.center(), size));
        }
        if entry.name.is_empty() {
            controls::name(&response, "Shape")
        } else {
            widgets::tooltip(tokens, &response, &entry.name, "")
        }
        if let Some(marked) = &mut self.removing {
            if response.clicked() && !marked.remove(&entry.id) {
                marked.insert(entry.id);
            }
            return None;
        }
        let is_press = |event: &Event| matches!(event, Event::PointerButton { pos, pressed: true, .. } if response.interact_rect.contains(*pos));
        if sense.senses_drag() && ui.input(|input| input.events.iter().any(is_press)) {
            self.held = Some(entry.clone());
        }
        response.clicked().then(|| Choice::Place(entry, ui.ctx().content_rect().center()))
    }

    fn dropped(&mut self, ui: &Ui) -> Option<Choice> {
        let Some(entry) = self.held.take_if(|_| !ui.input(|input| input.pointer.any_down())) else {
            self.held.iter().for_each(|_| ui.ctx().set_cursor_icon(CursorIcon::Copy));
            return None;
        };
        Some(Choice::Place(
            entry,
            ui.ctx().pointer_latest_pos().filter(|at| ui.ctx().layer_id_at(*at) != Some(ui.layer_id()))?,
        ))
    }

    fn buttons(&mut self, ui: &mut Ui, tokens: &Tokens) -> Option<Choice> {
        let mut is_clicked = |label| widgets::secondary_button(ui, tokens, label).clicked();
        if let Some(marked) = &mut self.removing {
            if is_clicked("Mark all") {
                marked.extend(self.found.0.iter().map(|entry| entry.id));
            }
            let is_confirmed = widgets::confirmation(ui, tokens, &format!("Remove {}", marked.len()))?;
            return self.removing.take().filter(|_| is_confirmed).map(|marked| Choice::Remove(Vec::from_iter(marked)));
        }
        let add = Command::Toggle(Open::Ask(Question::ShapeName));
        let offers = [("Add…", Choice::Run(add)), ("Open…", Choice::Run(Command::ChooseFile)), ("Save", Choice::Save)];
        let chosen = offers.map(|(label, choice)| is_clicked(label).then_some(choice));
        self.removing = is_clicked("Remove…").then(BTreeSet::new);
        chosen.into_iter().flatten().next()
    }
}
