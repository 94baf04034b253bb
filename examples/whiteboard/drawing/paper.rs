//! The colour behind the drawing in the window, and the colours that depend on it.

use super::{Layer, theme::Theme};
use crate::board::Rgb;
use bevy::{color::Oklcha, prelude::*};
use bevy_egui::egui::Color32;

/// A background with less lightness is dark.
const DARK_MAX: f32 = 0.5;
/// How much of the way to black or white the dots on a coloured background go.
const GRID_CONTRAST: f32 = 0.14;
/// How much darker than a fill of the same colour a background is in the dark theme.
const DARKENING: f32 = 0.07;

/// This person's theme, and the board's background.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq)]
pub struct Paper {
    pub theme: Theme,
    pub background: Option<Rgb>,
}

impl Paper {
    /// Returns the theme for the drawing. A drawing with a dark background keeps its colours, which were chosen for it.
    pub fn ink_theme(self) -> Theme {
        if self.has_dark_background() { Theme::Light } else { self.theme }
    }

    /// Returns the paper for pages and pictures, which keep their colours in the dark theme.
    pub fn light(self) -> Self {
        Self { theme: Theme::Light, ..self }
    }

    pub fn color(self) -> Color {
        match (self.background, self.ink_theme()) {
            (None, _) => from_egui(self.theme.tokens().canvas),
            (Some(color), Theme::Light) => Theme::Light.fill(color),
            (Some(color), Theme::Dark) => Theme::Dark.fill(color).darker(DARKENING),
        }
    }

    pub fn color_of(self, layer: Layer) -> Color {
        let theme = self.ink_theme();
        match layer {
            Layer::Fill(color, _) => theme.fill(color),
            Layer::Ink(color) => theme.ink(color),
            Layer::Faint(color, share) => self.faint(theme.ink(color), share),
        }
    }

    /// Returns the colour of the dots behind the drawing.
    pub fn grid(self, opacity: f32) -> Color {
        match self.background {
            None => self.faint(from_egui(self.theme.tokens().grid), opacity),
            Some(_) if is_dark(self.color()) => self.faint(Color::WHITE, GRID_CONTRAST * opacity),
            Some(_) => self.faint(Color::BLACK, GRID_CONTRAST * opacity),
        }
    }

    /// Mixes a colour with the paper's. The result looks translucent, but a stroke's overlaps don't show.
    fn faint(self, color: Color, opacity: f32) -> Color {
        Color::from(self.color().to_srgba().mix(&color.to_srgba(), opacity))
    }

    fn has_dark_background(self) -> bool {
        self.background.is_some_and(|color| is_dark(Theme::Light.fill(color)))
    }
}

fn is_dark(color: Color) -> bool {
    Oklcha::from(color).lightness < DARK_MAX
}

fn from_egui(color: Color32) -> Color {
    Color::srgb_u8(color.r(), color.g(), color.b())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ink_that_suits_a_background_is_readable_in_both_themes() {
        let (black, white) = ([0x1e; 3], [0xff; 3]);
        for (background, ink) in [(None, black), (Some([0xff, 0xf9, 0xdb]), black), (Some([0x12; 3]), white)] {
            for theme in [Theme::Light, Theme::Dark] {
                let paper = Paper { theme, background };
                let [behind, ink, grid] = [paper.color(), paper.color_of(Layer::Ink(ink)), paper.grid(1.0)]
                    .map(|it| Oklcha::from(it).lightness);
                assert!((behind - ink).abs() > 0.5 && (0.05..0.2).contains(&(behind - grid).abs()), "{paper:?}");
                assert!(theme == Theme::Light || behind < DARK_MAX, "{paper:?}");
            }
        }
    }
}
