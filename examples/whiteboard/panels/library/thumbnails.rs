//! Draws small pictures of the library's shapes, as they come into sight.

use crate::{
    drawing::{fonts, theme::Theme},
    formats::{self, ImageOptions, library::Entry},
    panels::export::decode_preview,
    platform::job::Job,
};
use bevy_egui::egui::{ColorImage, Context, TextureHandle, TextureOptions};
use bevy_quorum::prelude::AppWaker;
use std::{collections::BTreeMap, sync::Arc};

const SIDE_PX: f32 = 144.0;
/// The number of pictures that are drawn at once, because a page draws them between its frames.
const BATCH_MAX: usize = 8;
const KEPT_MAX: usize = 600;

#[derive(Default)]
pub struct Thumbnails {
    /// A shape that can't be drawn has no picture.
    drawn: BTreeMap<u128, Option<TextureHandle>>,
    wanted: Vec<Arc<Entry>>,
    job: Job<Vec<(u128, Option<ColorImage>)>>,
    /// The theme, and the number of fonts that had arrived.
    drawn_with: (Theme, usize),
}

impl Thumbnails {
    pub fn get(&mut self, entry: &Arc<Entry>) -> Option<&TextureHandle> {
        self.wanted.extend((!self.drawn.contains_key(&entry.id)).then(|| entry.clone()));
        self.drawn.get(&entry.id)?.as_ref()
    }

    /// Draws the pictures that were missing in this frame.
    pub fn update(&mut self, context: &Context, theme: Theme, waker: Option<&AppWaker>) {
        if self.drawn_with != (theme, fonts::loaded()) || self.drawn.len() > KEPT_MAX {
            *self = Self { drawn_with: (theme, fonts::loaded()), ..Self::default() };
            context.request_repaint();
        }
        for (id, picture) in self.job.take().into_iter().flatten() {
            self.drawn
                .insert(id, picture.map(|picture| context.load_texture("shape", picture, TextureOptions::LINEAR)));
            context.request_repaint();
        }
        let wanted: Vec<_> =
            self.wanted.drain(..).filter(|it| !self.drawn.contains_key(&it.id)).take(BATCH_MAX).collect();
        if self.job.is_idle() && !wanted.is_empty() {
            self.job.start(waker, async move {
                let mut pictures = Vec::new();
                for entry in wanted {
                    pictures.push((entry.id, draw(&entry, theme).await));
                }
                pictures
            });
        }
    }
}

async fn draw(entry: &Entry, theme: Theme) -> Option<ColorImage> {
    let options = ImageOptions { is_transparent: Some(true), is_dark: theme == Theme::Dark, ..ImageOptions::default() };
    let items = formats::read(entry.drawing().as_bytes()).ok()?.items;
    decode_preview(&formats::preview(&items, None, options, SIDE_PX).await.ok()?).ok()
}
