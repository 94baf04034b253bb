//! Writes a board as a PDF document with a page for each frame, and reads the pages of documents.

mod file;
mod fonts;
mod paths;
mod pictures;
mod read;

pub use read::{brightness, is_pdf, read_pdf};

use super::{Item, Link, counted, frame, visible_part};
use crate::{
    board::Rgb,
    drawing::{self, hit, in_reading_order},
};
use bevy::math::{Affine2, Rect, Vec2};
use file::File;
use pdf_writer::{
    Content, Name, Ref, Str,
    types::{ActionType, AnnotationType},
};

const POINTS_PER_PX: f32 = 0.75;
/// Readers refuse larger pages.
const SIDE_MAX_POINTS: f32 = 14_400.0;
const PAGES_MAX: usize = 1_000;
/// Frames that overlap repeat what is inside them.
const BYTES_MAX: usize = 256 << 20;

/// Returns a document with these elements, which are ordered from bottom to top. Without frames, it has one page.
pub async fn write(items: &[Item], paper: Option<Rgb>, scale: f32) -> Result<Vec<u8>, String> {
    let (areas, mut document, mut pages) = (page_areas(items), Document::default(), Vec::new());
    if areas.len() > PAGES_MAX {
        return Err(format!("a PDF document can have at most {PAGES_MAX} frames; export a selection"));
    }
    let bounds: Vec<_> = items.iter().map(|item| drawing::bounds(&item.drawn)).collect();
    for area in areas {
        // A page doesn't show its own frame, or a piece of its neighbour's.
        let shows = |(item, bounds): &(&Item, &Rect)| {
            if item.drawn.is_frame() { hit::encloses(area, **bounds) } else { hit::overlap(area, **bounds) }
        };
        let shown: Vec<_> = items.iter().zip(&bounds).filter(shows).map(|(item, _)| item).collect();
        for picture in shown.iter().filter_map(|item| item.picture.clone()).collect::<Vec<_>>() {
            document.pictures.embed(&mut document.file, picture).await.map_err(|error| error.to_string())?;
        }
        pages.push(document.page(area, &shown, paper, scale));
        if document.file.pdf.len() > BYTES_MAX {
            return Err(format!("a PDF document can have at most {} MB; export a selection", BYTES_MAX >> 20));
        }
    }
    document.fonts.embed(&mut document.file).ok_or("a font can't be embedded")?;
    Ok(document.file.finish(pages))
}

/// Returns a warning without a full stop if some elements are on no page.
pub fn omissions(items: &[Item]) -> Option<String> {
    let areas = page_areas(items);
    let is_outside = |bounds: &Rect| !areas.iter().take(PAGES_MAX).any(|area| hit::overlap(*area, *bounds));
    let count = items.iter().map(|item| drawing::bounds(&item.drawn)).filter(is_outside).count();
    (count > 0).then(|| format!("Each frame is a page, so the document lacks {} outside them", counted(count)))
}

fn page_areas(items: &[Item]) -> Vec<Rect> {
    let frames = items.iter().filter(|item| item.drawn.is_frame()).map(|item| (item.id, item.drawn.area.px()));
    let areas: Vec<_> =
        in_reading_order(frames).into_iter().map(|(_, area)| area).filter(|it| !it.is_empty()).collect();
    if areas.is_empty() { vec![frame(items)] } else { areas }
}

#[derive(Default)]
struct Document {
    file: File,
    fonts: fonts::Fonts,
    pictures: pictures::Pictures,
}

impl Document {
    fn page(&mut self, area: Rect, items: &[&Item], paper: Option<Rgb>, scale: f32) -> Ref {
        let scale = (scale * POINTS_PER_PX).min(SIDE_MAX_POINTS / area.size().max_element());
        // A page's origin is at its bottom.
        let to_page =
            Affine2::from_scale(Vec2::new(scale, -scale)) * Affine2::from_translation(-area.min.with_y(area.max.y));
        let on_page = |it: Rect| {
            rectangle(Rect::from_corners(to_page.transform_point2(it.min), to_page.transform_point2(it.max)))
        };
        let mut content = Content::new();
        content.transform(to_page.to_cols_array());
        if let Some(color) = paper {
            paths::set_color(&mut content, color);
            content.rect(area.min.x, area.min.y, area.width(), area.height()).fill_nonzero();
        }
        items.iter().for_each(|item| self.element(&mut content, item));
        let links = items.iter().filter_map(|item| {
            let (target, id) = (Link::of(item.fields.as_ref()?)?.target()?, self.file.next());
            let mut link = self.file.pdf.annotation(id);
            link.subtype(AnnotationType::Link).rect(on_page(drawing::bounds(&item.drawn))).border(0.0, 0.0, 0.0, None);
            link.action().action_type(ActionType::Uri).uri(Str(target.as_bytes()));
            Some(id)
        });
        let links: Vec<_> = links.collect();
        let (contents, id) = (self.file.stream(&content.finish()), self.file.next());
        let mut page = self.file.pdf.page(id);
        page.parent(file::PAGES).media_box(on_page(area)).contents(contents).annotations(links);
        page.pair(Name(b"Resources"), file::RESOURCES);
        id
    }

    fn element(&mut self, content: &mut Content, item: &Item) {
        content.save_state();
        if let Some(frame) = item.drawn.clip.map(|frame| frame.px()) {
            content.rect(frame.min.x, frame.min.y, frame.width(), frame.height()).clip_nonzero().end_path();
        }
        if item.drawn.look.opacity() < 1.0 {
            // Parts of the same element don't shine through each other.
            let mut parts = Content::new();
            self.parts(&mut parts, item);
            self.file.set_opacity(content, item.drawn.look.opacity());
            self.file.draw_group(content, parts, rectangle(item.drawn.bounds().inflate(super::MARGIN_PX)));
        } else {
            self.parts(content, item);
        }
        content.restore_state();
    }

    fn parts(&mut self, content: &mut Content, Item { drawn, picture, fields, .. }: &Item) {
        turn(content, drawn.area.angle(), drawn.area.px().center());
        if let Some(picture) = picture {
            self.pictures.draw(content, picture, drawn.area, fields.as_ref().and_then(visible_part));
        }
        paths::draw(&mut self.file, content, drawn);
        self.fonts.write(content, drawn);
    }
}

fn turn(content: &mut Content, angle: f32, middle: Vec2) {
    if angle != 0.0 {
        content.transform(
            (Affine2::from_angle_translation(angle, middle) * Affine2::from_translation(-middle)).to_cols_array(),
        );
    }
}

fn rectangle(Rect { min, max }: Rect) -> pdf_writer::Rect {
    pdf_writer::Rect::new(min.x, min.y, max.x, max.y)
}
