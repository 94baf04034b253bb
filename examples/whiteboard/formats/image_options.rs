//! What people choose about an exported image.

use super::{Item, Link, excalidraw};
use crate::{
    board::{Content, Drawn, Look, Rgb, ShapeKind},
    drawing::{Layer, hit, paint::text_layer, paper::Paper, theme::Theme},
};
use bevy::prelude::*;

const MIDDLE_LIGHTNESS: f32 = 0.58;

/// As a resource, this has the choices in the export dialog.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq)]
pub struct ImageOptions {
    /// Puts the editable drawing into the image. That also has what is covered or cropped.
    pub includes_drawing: bool,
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
        let is_darkened = paper.ink_theme() == Theme::Dark;
        let is_light = |item: &&Item| is_darkened && (item.picture.is_some() || item.document.is_some());
        let light_areas: Vec<Rect> = items.iter().filter(is_light).map(|item| item.drawn.area.bounds()).collect();
        let shown = items.iter().cloned().map(|mut item| {
            if let Some(page) = item.fields.as_ref().and_then(Link::of).filter(|link| link.is_embedded) {
                item.drawn.text = item.drawn.text.or_else(|| Content::tidied(&page.address));
            }
            item.drawn.look = look_among(&light_areas, paper, &item.drawn);
            item
        });
        // A transparent picture was made for light paper.
        let pictures = items.iter().filter(|item| is_darkened && item.picture.is_some());
        let backs = pictures.filter_map(|item| back_of(&item.drawn, rgb(paper.light().color())));
        (backs.map(Item::from).chain(shown).collect(), (!is_transparent).then(|| rgb(paper.color())))
    }
}

/// Writing on a page or a picture keeps its colours. A line across the edge gets a tone that can be seen on both sides.
fn look_among(light_areas: &[Rect], paper: Paper, drawn: &Drawn) -> Look {
    let bounds = drawn.area.bounds();
    let is_light = light_areas.iter().any(|area| area.contains(bounds.center()));
    let look = look_on(if is_light { paper.light() } else { paper }, drawn);
    let is_across = light_areas.iter().any(|area| hit::overlap(*area, bounds))
        && !light_areas.iter().any(|area| hit::encloses(*area, bounds));
    if !is_across || look.fill.is_some() {
        return look;
    }
    let middle = |color: Rgb| rgb(Oklcha::from(Theme::Light.ink(color)).with_lightness(MIDDLE_LIGHTNESS).into());
    Look { color: middle(look.color), label_color: look.label_color.map(middle), ..look }
}

fn back_of(picture: &Drawn, color: Rgb) -> Option<Drawn> {
    let look = Look { fill: Some(color), has_sharp_corners: true, ..Look::plain(color, 1) };
    let back = Drawn::shape(ShapeKind::Rectangle, picture.area, look, None).ok()?;
    Some(Drawn { clip: picture.clip, lies_on: picture.lies_on, ..back })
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
