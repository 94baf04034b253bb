//! What people choose about an exported image.

use super::{Item, Link, excalidraw};
use crate::{
    board::{Content, Drawn, Look, Rgb},
    drawing::{Layer, paint::text_layer, paper::Paper, theme::Theme},
};
use bevy::prelude::*;

/// As a resource, this has the choices in the export dialog.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq)]
pub struct ImageOptions {
    /// Leaves out the editable drawing, which also has what is covered or cropped.
    pub omits_drawing: bool,
    /// Without a choice, a light image is transparent if the drawing's file was.
    pub is_transparent: Option<bool>,
    pub is_dark: bool,
    /// Makes each page of a PDF document one picture.
    pub is_flat: bool,
    /// The pixels for each of the board's. Without a choice, a PNG image has two, and an SVG image one.
    pub scale: Option<f32>,
}

impl ImageOptions {
    /// Returns the elements as the image shows them, and the colour behind them unless it is transparent.
    pub(super) fn apply(self, items: &[Item], background: Option<Rgb>) -> (Vec<Item>, Option<Rgb>) {
        let paper = Paper { theme: if self.is_dark { Theme::Dark } else { Theme::Light }, background };
        let is_transparent =
            self.is_transparent.unwrap_or_else(|| !self.is_dark && excalidraw::is_transparent(items, background));
        let shown = items.iter().cloned().map(|mut item| {
            if let Some(page) = item.fields.as_ref().and_then(Link::of).filter(|link| link.is_embedded) {
                item.drawn.text = item.drawn.text.or_else(|| Content::tidied(&page.address));
            }
            item.drawn.look = look_on(paper, &item.drawn);
            item.drawn.look.opacity = item.drawn.look.opacity.min(super::brightness(item.fields.as_ref(), paper));
            item
        });
        (shown.collect(), (!is_transparent).then(|| rgb(paper.color())))
    }
}

fn look_on(paper: Paper, Drawn { kind, look, .. }: &Drawn) -> Look {
    let color = |layer| rgb(paper.color_of(layer));
    Look {
        color: color(Layer::Ink(look.color)),
        fill: look.fill.map(|fill| color(Layer::Fill(fill, 1.0))),
        label_color: Some(color(text_layer(*kind, look))),
        ..*look
    }
}

fn rgb(color: Color) -> Rgb {
    color.to_srgba().to_u8_array_no_alpha()
}
