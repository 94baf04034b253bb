//! Draws small pictures of a document's pages, one at a time, as they come into sight.

use crate::{
    formats::pdf::Reader,
    platform::{job::Job, pdf_worker::messages::Drawing},
};
use bevy_egui::egui::{ColorImage, Context, TextureHandle, TextureOptions, Vec2};
use bevy_quorum::prelude::AppWaker;
use bytes::Bytes;
use std::collections::BTreeMap;

/// Beyond this many thumbnails, those out of sight are dropped.
const KEPT_MAX: usize = 100;

/// `Key` names a page, and its document if there are several.
pub struct PageThumbnails<Key> {
    /// A page that can't be drawn has no picture.
    drawn: BTreeMap<Key, Option<TextureHandle>>,
    in_sight: Vec<Wanted<Key>>,
    reader: Reader,
    job: Job<(Reader, Key, Option<ColorImage>)>,
}

#[derive(Clone, Copy)]
pub struct Wanted<Key> {
    pub key: Key,
    pub page: u16,
    /// In the panels' points.
    pub size: Vec2,
}

impl<Key: Copy + Ord + Send + 'static> PageThumbnails<Key> {
    pub fn with_reader(reader: Reader) -> Self {
        Self { drawn: BTreeMap::new(), in_sight: Vec::new(), reader, job: Job::default() }
    }

    pub fn get(&mut self, wanted: Wanted<Key>) -> Option<&TextureHandle> {
        self.in_sight.push(wanted);
        self.drawn.get(&wanted.key)?.as_ref()
    }

    /// Draws the next picture that was missing in this frame, if its file is there.
    pub fn update(
        &mut self,
        context: &Context,
        mut file_of: impl FnMut(Key) -> Option<Bytes>,
        waker: Option<&AppWaker>,
    ) {
        if let Some((reader, key, image)) = self.job.take() {
            self.reader = reader;
            self.drawn.insert(key, image.map(|image| context.load_texture("page", image, TextureOptions::LINEAR)));
            context.request_repaint();
        }
        let in_sight = std::mem::take(&mut self.in_sight);
        if self.drawn.len() > KEPT_MAX {
            self.drawn.retain(|key, _| in_sight.iter().any(|wanted| wanted.key == *key));
        }
        let mut missing =
            in_sight.into_iter().filter(|wanted| self.job.is_idle() && !self.drawn.contains_key(&wanted.key));
        let Some((Wanted { key, page, size }, file)) = missing.find_map(|wanted| Some((wanted, file_of(wanted.key)?)))
        else {
            return;
        };
        let size = [size.x, size.y].map(|side| (side * context.pixels_per_point()).ceil() as u16);
        let mut reader = std::mem::take(&mut self.reader);
        self.job.start(waker, async move {
            let drawing = Drawing { page, page_size: size.map(u32::from), size, ..Drawing::default() };
            let picture = reader.draw(&file, drawing).await.ok();
            let image =
                picture.map(|picture| ColorImage::from_rgba_premultiplied(size.map(usize::from), &picture.bytes));
            (reader, key, image)
        });
    }
}

/// Returns the largest size with a page's proportions that fits into a space.
pub fn fitted(page: bevy::math::Vec2, space: Vec2) -> Vec2 {
    let page = Vec2::from(page.to_array());
    (page * (space / page).min_elem()).round().max(Vec2::splat(1.0))
}
