//! The dialog in which people choose which pages of a document to add.

use crate::{
    board::sheets::SHEETS_MAX,
    drawing::theme::Tokens,
    formats::pdf::Document,
    panels::{
        controls,
        line_field::{LineField, Purpose},
        notice::capitalised,
        page_thumbnails::{PageThumbnails, Wanted, fitted},
        widgets,
    },
    transfer::documents::DocumentAnswer,
};
use bevy_egui::egui::{self, Align2, Color32, FontId, Key, Sense, StrokeKind, Ui, Vec2, vec2};
use bevy_quorum::prelude::AppWaker;
use std::collections::BTreeSet;

const PURPOSE: Purpose = Purpose { label: "Pages to add", length_max: 8_192, holds_focus: true };
const WIDTH_PX: f32 = 620.0;
/// The size of a thumbnail, if the window has space for it.
const PICTURE_PX: Vec2 = vec2(132.0, 160.0);
/// What a cell adds to that, with the page's number.
const AROUND_PICTURE_PX: Vec2 = vec2(12.0, 26.0);
/// The height of everything else in the dialog, and of the space around it.
const AROUND_GRID_PX: f32 = 330.0;
const GRID_HEIGHT_MIN_PX: f32 = 90.0;

pub struct Chooser {
    typed: String,
    /// All pages are chosen at first. A click then means "this page", not "all but this page".
    is_untouched: bool,
    thumbnails: PageThumbnails<u16>,
}

impl Chooser {
    pub fn new(document: &Document) -> Self {
        let thumbnails = PageThumbnails::with_reader(document.reader());
        Self { typed: document.numbers.write(&document.numbers.all()), is_untouched: true, thumbnails }
    }

    pub fn show(
        &mut self,
        context: &egui::Context,
        tokens: &Tokens,
        document: &Document,
        field: &mut LineField,
        waker: Option<&AppWaker>,
    ) -> Option<DocumentAnswer> {
        let mut answer = None;
        let stays = widgets::dialog(context, tokens, "Add pages", WIDTH_PX, |ui| {
            ui.spacing_mut().item_spacing = vec2(8.0, 8.0);
            ui.label(format!("Which pages of “{}”? Type them, as in 1-3, 7, or click them.", document.name));
            let typed = field.show(ui, tokens, PURPOSE, &self.typed, waker);
            let is_edited = std::mem::replace(&mut self.typed, typed) != self.typed;
            self.is_untouched &= !is_edited;
            let parsed = document.numbers.parse(&self.typed);
            let chosen = parsed.clone().unwrap_or_default();
            if let Some(page) = self.grid(ui, tokens, document, &chosen, is_edited) {
                let before = if std::mem::take(&mut self.is_untouched) { &BTreeSet::new() } else { &chosen };
                self.typed = document.numbers.write(&(before ^ &[page].into()));
                // The field starts again with that text.
                field.hide();
            }
            self.thumbnails.update(context, |_| Some(document.file.clone()), waker);

            let too_many = (chosen.len() > SHEETS_MAX).then(|| format!("a board can show at most {SHEETS_MAX} pages"));
            let problem = parsed.err().or(too_many);
            match &problem {
                Some(problem) => widgets::warning(ui, tokens, &capitalised(problem)),
                None => {
                    let count =
                        format!("{} of {}. The others never leave this device.", chosen.len(), document.sizes.len());
                    controls::text(context, &count);
                    ui.small(count);
                }
            }
            answer = match (widgets::confirmation(ui, tokens, "Add"), field.key) {
                (Some(false), _) | (_, Some(Key::Escape)) => Some(DocumentAnswer::Cancel),
                (Some(true), _) | (_, Some(Key::Enter)) if problem.is_none() => {
                    Some(DocumentAnswer::Pages(chosen.into_iter().collect()))
                }
                _ => None,
            };
        });
        if stays { answer } else { Some(DocumentAnswer::Cancel) }
    }

    /// Returns the page that was clicked.
    fn grid(
        &mut self,
        ui: &mut Ui,
        tokens: &Tokens,
        document: &Document,
        chosen: &BTreeSet<u16>,
        is_edited: bool,
    ) -> Option<u16> {
        let height = (ui.ctx().content_rect().height() - AROUND_GRID_PX).max(GRID_HEIGHT_MIN_PX);
        let picture = PICTURE_PX * ((height - AROUND_PICTURE_PX.y) / PICTURE_PX.y).min(1.0);
        let cell = picture + AROUND_PICTURE_PX;
        let step = cell + ui.spacing().item_spacing;
        let columns = ((ui.available_width() / step.x) as usize).max(1);
        let rows = document.sizes.len().div_ceil(columns);
        let mut list = widgets::scroll_area(height.min(rows as f32 * step.y)).id_salt(document.file.as_ptr());
        if let Some(first) = chosen.first().filter(|_| is_edited) {
            list = list.vertical_scroll_offset((usize::from(*first) / columns) as f32 * step.y);
        }
        let mut clicked = None;
        list.show_rows(ui, cell.y, rows, |ui, rows| {
            for row in rows {
                let pages = (row * columns..document.sizes.len().min((row + 1) * columns)).map(|page| page as u16);
                ui.horizontal(|ui| {
                    for page in pages {
                        if self.cell(ui, tokens, document, page, picture, chosen.contains(&page)) {
                            clicked = Some(page);
                        }
                    }
                });
            }
        });
        clicked
    }

    /// Returns whether the page was clicked.
    fn cell(
        &mut self,
        ui: &mut Ui,
        tokens: &Tokens,
        document: &Document,
        page: u16,
        space: Vec2,
        is_chosen: bool,
    ) -> bool {
        let (cell, response) = ui.allocate_exact_size(space + AROUND_PICTURE_PX, Sense::click());
        let size = fitted(document.sizes[usize::from(page)], space);
        let picture = egui::Rect::from_center_size(cell.center_top() + vec2(0.0, space.y / 2.0 + 4.0), size);
        if let Some(texture) = self.thumbnails.get(Wanted { key: page, page, size }) {
            let tint = if is_chosen { Color32::WHITE } else { Color32::LIGHT_GRAY };
            egui::Image::new(texture).tint(tint).paint_at(ui, picture);
        }
        let border = if is_chosen { (3.0, tokens.accent) } else { (1.0_f32, tokens.border) };
        ui.painter().rect_stroke(picture, 2.0, border, StrokeKind::Outside);
        let number = document.numbers.get(page);
        let font = FontId::proportional(widgets::TEXT_PX);
        ui.painter().text(cell.center_bottom(), Align2::CENTER_BOTTOM, number, font, tokens.text);
        controls::name(&response, &format!("Page {number}"));
        response.clicked()
    }
}
