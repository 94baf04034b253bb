//! Draws the board's elements on the pages of a new document.

use super::{
    POINTS_PER_PX,
    file::{self, File},
    fonts, paths, pictures,
};
use crate::{
    board::Rgb,
    drawing,
    formats::{Item, Link, MARGIN_PX, visible_part},
};
use bevy::math::{Affine2, Rect, Vec2};
use pdf_writer::{
    Content, Name, Ref, Str,
    types::{ActionType, AnnotationType},
};

/// Readers refuse larger pages.
const SIDE_MAX_POINTS: f32 = 14_400.0;

#[derive(Default)]
pub struct Writer {
    pages: Vec<Ref>,
    file: File,
    fonts: fonts::Fonts,
    pictures: pictures::Pictures,
}

impl Writer {
    /// Adds a page that shows an area of the board upright, if that is turned by `angle`.
    pub async fn add_page(
        &mut self,
        area: Rect,
        angle: f32,
        items: &[&Item],
        paper: Option<Rgb>,
        scale: f32,
    ) -> Result<(), String> {
        for picture in items.iter().filter_map(|item| item.picture.clone()).collect::<Vec<_>>() {
            self.pictures.embed(&mut self.file, picture).await.map_err(|error| error.to_string())?;
        }
        let page = self.page(area, angle, items, paper, scale);
        self.pages.push(page);
        super::check_size(self.file.pdf.len())
    }

    pub fn finish(mut self) -> Result<Vec<u8>, String> {
        self.fonts.embed(&mut self.file).ok_or("a font can't be embedded")?;
        Ok(self.file.finish(self.pages))
    }

    fn page(&mut self, area: Rect, angle: f32, items: &[&Item], paper: Option<Rgb>, scale: f32) -> Ref {
        let turn_back = |point: Vec2| area.center() + Vec2::from_angle(-angle).rotate(point - area.center());
        let scale = (scale * POINTS_PER_PX).min(SIDE_MAX_POINTS / area.size().max_element());
        // A page's origin is at its bottom.
        let to_page =
            Affine2::from_scale(Vec2::new(scale, -scale)) * Affine2::from_translation(-area.min.with_y(area.max.y));
        let on_page = |it: Rect| {
            rectangle(Rect::from_corners(to_page.transform_point2(it.min), to_page.transform_point2(it.max)))
        };
        let mut content = Content::new();
        if paper.is_some() || !items.is_empty() {
            content.transform(to_page.to_cols_array());
            turn(&mut content, -angle, area.center());
        }
        if let Some(color) = paper {
            paths::set_color(&mut content, color);
            content.rect(area.min.x, area.min.y, area.width(), area.height()).fill_nonzero();
        }
        items.iter().for_each(|item| self.element(&mut content, item));
        let links = items.iter().filter_map(|item| {
            let (target, id) = (Link::of(item.fields.as_ref()?)?.target()?, self.file.next());
            let Rect { min, max } = drawing::bounds(&item.drawn);
            let place = on_page(Rect::from_corners(turn_back(min), turn_back(max)));
            let mut link = self.file.pdf.annotation(id);
            link.subtype(AnnotationType::Link).rect(place).border(0.0, 0.0, 0.0, None);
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
            self.file.draw_group(content, parts, rectangle(item.drawn.bounds().inflate(MARGIN_PX)));
        } else {
            self.parts(content, item);
        }
        content.restore_state();
    }

    fn parts(&mut self, content: &mut Content, Item { drawn, picture, fields, hidden_letters, .. }: &Item) {
        turn(content, drawn.area.angle(), drawn.area.px().center());
        if let Some(picture) = picture {
            self.pictures.draw(content, picture, drawn.area, fields.as_ref().and_then(visible_part));
        }
        paths::draw(&mut self.file, content, drawn);
        self.fonts.write(content, drawn, hidden_letters);
    }
}

pub fn turn(content: &mut Content, angle: f32, middle: Vec2) {
    if angle != 0.0 {
        content.transform(
            (Affine2::from_angle_translation(angle, middle) * Affine2::from_translation(-middle)).to_cols_array(),
        );
    }
}

fn rectangle(Rect { min, max }: Rect) -> pdf_writer::Rect {
    pdf_writer::Rect::new(min.x, min.y, max.x, max.y)
}
