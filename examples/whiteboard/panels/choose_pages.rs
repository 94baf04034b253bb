//! The dialog in which people choose which pages of a document to add.

use super::{
    controls,
    line_field::{LineField, Purpose},
    notice::capitalised,
    widgets,
};
use crate::{
    board::sheets::SHEETS_MAX,
    drawing::theme::{Theme, Tokens},
    editor::Open,
    formats::pdf::{Document, Reader, page_ranges},
    platform::{job::Job, pdf_worker::messages::Drawing},
    transfer::draw_queue::DrawQueue,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, Align2, Color32, ColorImage, FontId, Key, Sense, StrokeKind, TextureHandle, TextureOptions, Ui},
};
use bevy_quorum::prelude::AppWaker;
use std::collections::{BTreeMap, BTreeSet};

const PURPOSE: Purpose = Purpose { label: "Pages to add", length_max: 8_192, holds_focus: true };
const WIDTH_PX: f32 = 620.0;
/// The size of a thumbnail, and of its cell with the page's number.
const PICTURE_PX: Vec2 = Vec2::new(132.0, 160.0);
const CELL_PX: egui::Vec2 = egui::vec2(144.0, 186.0);

/// The dialog for one document.
#[derive(Default)]
pub struct Chooser {
    field: LineField,
    typed: String,
    /// The thumbnails in sight. A page that can't be drawn has none.
    thumbnails: BTreeMap<u16, Option<TextureHandle>>,
    reader: Reader,
    job: Job<(Reader, u16, Option<ColorImage>)>,
}

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    waker: Option<Res<AppWaker>>,
    mut open: ResMut<Open>,
    mut queue: ResMut<DrawQueue>,
    mut state: Local<Option<Chooser>>,
) -> Result {
    let choice = match (queue.documents.offered(), &mut *state) {
        (None, None) => None,
        (Some(document), None) => {
            *state = Some(Chooser { typed: format!("1-{}", document.sizes.len()), ..default() });
            *open = Open::ChoosePages;
            contexts.ctx_mut()?.request_repaint();
            None
        }
        (Some(document), Some(chooser)) if *open == Open::ChoosePages => {
            chooser.show(contexts.ctx_mut()?, theme.tokens(), document, waker.as_deref())
        }
        (_, Some(_)) => Some(Vec::new()),
    };
    if let Some(pages) = choice {
        queue.documents.choose(pages);
        state.take().iter_mut().for_each(|chooser| chooser.field.hide());
        if *open == Open::ChoosePages {
            *open = Open::Nothing;
        }
    }
    Ok(())
}

impl Chooser {
    /// Returns the pages once this person has decided. There are none if they have cancelled.
    fn show(
        &mut self,
        context: &egui::Context,
        tokens: &Tokens,
        document: &Document,
        waker: Option<&AppWaker>,
    ) -> Option<Vec<u16>> {
        let mut choice = None;
        let stays = widgets::dialog(context, tokens, "Add pages", WIDTH_PX, |ui| {
            ui.spacing_mut().item_spacing = egui::vec2(8.0, 8.0);
            ui.label(format!("Which pages of “{}”? Type them, as in 1-3, 7, or click them.", document.name));
            let typed = self.field.show(ui, tokens, PURPOSE, &self.typed, waker);
            let is_edited = std::mem::replace(&mut self.typed, typed) != self.typed;
            let parsed = page_ranges::parse(&self.typed, document.sizes.len());
            let chosen = parsed.clone().unwrap_or_default();
            let in_sight = self.grid(ui, tokens, document, &chosen, is_edited);
            self.draw_thumbnails(ui.ctx(), document, &in_sight, waker);

            let too_many = (chosen.len() > SHEETS_MAX).then(|| format!("a board can show at most {SHEETS_MAX} pages"));
            let problem = parsed.err().or(too_many);
            match &problem {
                Some(problem) => widgets::warning(ui, tokens, &capitalised(problem)),
                None => {
                    _ = ui.small(format!(
                        "{} of {}. The others never leave this device.",
                        chosen.len(),
                        document.sizes.len()
                    ))
                }
            }
            match (widgets::confirmation(ui, tokens, "Add"), self.field.key) {
                (Some(false), _) | (_, Some(Key::Escape)) => choice = Some(Vec::new()),
                (Some(true), _) | (_, Some(Key::Enter)) if problem.is_none() => {
                    choice = Some(chosen.into_iter().collect())
                }
                _ => {}
            }
        });
        if stays { choice } else { Some(Vec::new()) }
    }

    /// Returns the pages in sight.
    fn grid(
        &mut self,
        ui: &mut Ui,
        tokens: &Tokens,
        document: &Document,
        chosen: &BTreeSet<u16>,
        is_edited: bool,
    ) -> Vec<u16> {
        let step = CELL_PX + ui.spacing().item_spacing;
        let columns = ((ui.available_width() / step.x) as usize).max(1);
        let mut list = widgets::scroll_area(0.48 * ui.ctx().content_rect().height()).id_salt(document.file.as_ptr());
        if let Some(first) = chosen.first().filter(|_| is_edited) {
            list = list.vertical_scroll_offset((usize::from(*first) / columns) as f32 * step.y);
        }
        let mut in_sight = Vec::new();
        list.show_rows(ui, CELL_PX.y, document.sizes.len().div_ceil(columns), |ui, rows| {
            in_sight =
                (rows.start * columns..document.sizes.len().min(rows.end * columns)).map(|page| page as u16).collect();
            for row in in_sight.chunks(columns) {
                ui.horizontal(|ui| row.iter().for_each(|page| self.cell(ui, tokens, document, *page, chosen)));
            }
        });
        in_sight
    }

    fn cell(&mut self, ui: &mut Ui, tokens: &Tokens, document: &Document, page: u16, chosen: &BTreeSet<u16>) {
        let (cell, response) = ui.allocate_exact_size(CELL_PX, Sense::click());
        let middle = cell.center_top() + egui::vec2(0.0, PICTURE_PX.y / 2.0 + 4.0);
        let picture = egui::Rect::from_center_size(middle, thumbnail_size(document, page).to_array().into());
        let is_chosen = chosen.contains(&page);
        if let Some(Some(texture)) = self.thumbnails.get(&page) {
            let tint = if is_chosen { Color32::WHITE } else { Color32::LIGHT_GRAY };
            egui::Image::new(texture).tint(tint).paint_at(ui, picture);
        }
        let border = if is_chosen { (3.0, tokens.accent) } else { (1.0_f32, tokens.border) };
        ui.painter().rect_stroke(picture, 2.0, border, StrokeKind::Outside);
        ui.painter().text(
            cell.center_bottom(),
            Align2::CENTER_BOTTOM,
            page + 1,
            FontId::proportional(widgets::TEXT_PX),
            tokens.text,
        );
        controls::name(&response, &format!("Page {}", page + 1));
        if response.clicked() {
            self.typed = page_ranges::write(&(chosen ^ &[page].into()));
            // The field starts again with that text.
            self.field.hide();
        }
    }

    fn draw_thumbnails(
        &mut self,
        context: &egui::Context,
        document: &Document,
        in_sight: &[u16],
        waker: Option<&AppWaker>,
    ) {
        if let Some((reader, page, image)) = self.job.take() {
            self.reader = reader;
            self.thumbnails
                .insert(page, image.map(|image| context.load_texture("page", image, TextureOptions::LINEAR)));
            context.request_repaint();
        }
        self.thumbnails.retain(|page, _| in_sight.contains(page));
        let Some(&page) = in_sight.iter().find(|page| self.job.is_idle() && !self.thumbnails.contains_key(page)) else {
            return;
        };
        let size = (thumbnail_size(document, page) * context.pixels_per_point()).ceil().as_u16vec2().to_array();
        let file = document.file.clone();
        let mut reader = std::mem::take(&mut self.reader);
        self.job.start(waker, async move {
            let picture = reader.draw(&file, Drawing { page, page_size: size.map(u32::from), size, ..default() }).await;
            let image =
                picture.ok().map(|picture| ColorImage::from_rgba_premultiplied(size.map(usize::from), &picture.bytes));
            (reader, page, image)
        });
    }
}

fn thumbnail_size(document: &Document, page: u16) -> Vec2 {
    let size = document.sizes[usize::from(page)];
    (size * (PICTURE_PX / size).min_element()).round().max(Vec2::ONE)
}
