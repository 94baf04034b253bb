//! The small pictures in the list of pages and slides: a document's page, and a sketch of what is drawn on it.

use super::page_thumbnails::{PageThumbnails, Wanted, fitted};
use crate::{
    board::{Drawn, Kind, Record, ShapeKind},
    drawing::{hit, theme::Theme},
    formats::pdf::Reader,
    transfer::document_files::{DocumentFiles, SourcePage},
};
use bevy::math::Vec2;
use bevy_egui::egui::{self, Color32, Context, Painter, Pos2, Rect, StrokeKind, Ui};
use bevy_quorum::prelude::{AppWaker, Room};

/// A sketch has this many elements, with this many points each.
const ELEMENTS_MAX: usize = 300;
const POINTS_MAX: usize = 24;

pub struct SlideThumbnails(PageThumbnails<SourcePage>);

impl Default for SlideThumbnails {
    fn default() -> Self {
        Self(PageThumbnails::with_reader(Reader::default()))
    }
}

impl SlideThumbnails {
    /// Paints a slide into the middle of a space. `elements` are all on the board.
    pub fn paint(&mut self, ui: &Ui, theme: Theme, space: Rect, slide: &Record, elements: &[&Record]) {
        let area = slide.drawn.area;
        let bounds = area.bounds();
        let picture = Rect::from_center_size(space.center(), fitted(bounds.size().max(Vec2::ONE), space.size()));
        let scale = picture.width() / bounds.width().max(1.0);
        let ink_theme = if slide.drawn.sheet.is_some() { Theme::Light } else { theme };
        ui.painter().rect(picture, 0.0, ink_theme.tokens().canvas, (1.0, theme.tokens().grid), StrokeKind::Outside);
        if let Some(source) = SourcePage::of(slide) {
            let size = egui::Vec2::from((area.px().size() * scale).max(Vec2::ONE).to_array());
            // Twice the pixels keep small print from becoming noise.
            if let Some(texture) = self.0.get(Wanted { key: source, page: source.page, size: 2.0 * size }) {
                let turned = egui::Image::new(texture).rotate(area.angle(), egui::Vec2::splat(0.5));
                turned.paint_at(ui, Rect::from_center_size(picture.center(), size));
            }
        }
        let painter = ui.painter().with_clip_rect(picture.intersect(ui.clip_rect()));
        let place = |point: Vec2| picture.min + egui::Vec2::from(((point - bounds.min) * scale).to_array());
        let inside = elements.iter().map(|record| &record.drawn);
        let inside = inside.filter(|drawn| !drawn.is_frame() && hit::overlap(bounds, drawn.area.bounds()));
        inside.take(ELEMENTS_MAX).for_each(|drawn| sketch(&painter, ink_theme, drawn, place));
    }

    pub fn update(&mut self, context: &Context, files: &mut DocumentFiles, room: &Room, waker: Option<&AppWaker>) {
        self.0.update(context, |source| files.get(source.document, room), waker);
    }
}

/// Texts and pictures become plain boxes.
fn sketch(painter: &Painter, theme: Theme, drawn: &Drawn, place: impl Fn(Vec2) -> Pos2) {
    let color = theme.swatch(drawn.look.color).gamma_multiply(drawn.look.opacity());
    let bounds = drawn.area.bounds();
    let whole = Rect::from_min_max(place(bounds.min), place(bounds.max));
    match drawn.kind {
        Kind::Picture => painter.rect_filled(whole, 0.0, Color32::GRAY),
        Kind::Shape(ShapeKind::Text) => painter.rect_filled(whole, 0.0, color.gamma_multiply(0.4)),
        _ => {
            let line = drawn.turned_line();
            let step = line.grid().len().div_ceil(POINTS_MAX).max(1);
            let points = line.points().step_by(step).chain(line.points().last());
            painter.line(points.map(|point| place(point.into())).collect(), (1.0, color))
        }
    };
}
