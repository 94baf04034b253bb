//! The colours of the light and dark themes, the palette, and the pen widths.

use crate::board::Rgb;
use bevy::{color::Oklcha, prelude::*, window::WindowTheme};
use bevy_egui::egui::Color32;

#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Theme {
    #[default]
    Light,
    Dark,
}

#[derive(Clone, Copy, Debug)]
pub struct Tokens {
    pub canvas: Color32,
    pub panel: Color32,
    pub border: Color32,
    pub hover: Color32,
    pub selected: Color32,
    /// Selection outlines, main buttons and links.
    pub accent: Color32,
    pub text: Color32,
    pub weak_text: Color32,
    pub good: Color32,
    pub warning: Color32,
    pub error: Color32,
    pub grid: Color32,
    pub shadow: Color32,
    /// Covers the board while a dialog is open.
    pub backdrop: Color32,
}

const fn rgb(hex: u32) -> Color32 {
    Color32::from_rgb((hex >> 16) as u8, (hex >> 8) as u8, hex as u8)
}

const LIGHT: Tokens = Tokens {
    canvas: rgb(0xff_ffff),
    panel: rgb(0xff_ffff),
    border: rgb(0xe6_e8ee),
    hover: rgb(0xf1_f2f7),
    selected: rgb(0xe3_e2fe),
    accent: rgb(0x54_50c9),
    text: rgb(0x1e_2129),
    weak_text: rgb(0x64_697a),
    good: rgb(0x2b_8a3e),
    warning: rgb(0xc7_6a00),
    error: rgb(0xc9_2a2a),
    grid: rgb(0xd4_d8e2),
    shadow: Color32::from_black_alpha(28),
    backdrop: Color32::from_black_alpha(56),
};

const DARK: Tokens = Tokens {
    canvas: rgb(0x12_1212),
    panel: rgb(0x23_2329),
    border: rgb(0x35_3540),
    hover: rgb(0x31_313b),
    selected: rgb(0x40_3e6a),
    accent: rgb(0xa8_a5ff),
    text: rgb(0xe9_e9f0),
    weak_text: rgb(0x9d_9eae),
    good: rgb(0x69_db7c),
    warning: rgb(0xff_c078),
    error: rgb(0xff_8787),
    grid: rgb(0x33_333b),
    shadow: Color32::from_black_alpha(110),
    backdrop: Color32::from_black_alpha(130),
};

/// The quick colours come first.
pub const PALETTE: [(Rgb, &str); 15] = [
    ([0x1e, 0x1e, 0x1e], "Black"),
    ([0xe0, 0x31, 0x31], "Red"),
    ([0x2f, 0x9e, 0x44], "Green"),
    ([0x19, 0x71, 0xc2], "Blue"),
    ([0xf0, 0x8c, 0x00], "Orange"),
    ([0x86, 0x8e, 0x96], "Grey"),
    ([0xc2, 0x25, 0x5c], "Pink"),
    ([0x9c, 0x36, 0xb5], "Grape"),
    ([0x67, 0x41, 0xd9], "Violet"),
    ([0x3b, 0x5b, 0xdb], "Indigo"),
    ([0x0c, 0x85, 0x99], "Cyan"),
    ([0x09, 0x92, 0x68], "Teal"),
    ([0x66, 0xa8, 0x0f], "Lime"),
    ([0xfc, 0xc4, 0x19], "Yellow"),
    ([0x84, 0x64, 0x4c], "Brown"),
];
/// The colours inside shapes. The quick ones come first.
pub const FILLS: [(Rgb, &str); 11] = [
    ([0xff, 0xc9, 0xc9], "Light red"),
    ([0xb2, 0xf2, 0xbb], "Light green"),
    ([0xa5, 0xd8, 0xff], "Light blue"),
    ([0xff, 0xec, 0x99], "Light yellow"),
    ([0xe9, 0xec, 0xef], "Light grey"),
    ([0xff, 0xd8, 0xa8], "Light orange"),
    ([0xfc, 0xc2, 0xd7], "Light pink"),
    ([0xd0, 0xbf, 0xff], "Light violet"),
    ([0x99, 0xe9, 0xf2], "Light cyan"),
    ([0xea, 0xdd, 0xd7], "Light brown"),
    ([0xd8, 0xf5, 0xa2], "Light lime"),
];
/// The colours behind a drawing.
pub const BACKGROUNDS: [(Rgb, &str); 5] = [
    ([0xf1, 0xf3, 0xf5], "Grey"),
    ([0xe7, 0xf5, 0xff], "Blue"),
    ([0xeb, 0xfb, 0xee], "Green"),
    ([0xff, 0xf9, 0xdb], "Yellow"),
    ([0xff, 0xf0, 0xf6], "Pink"),
];
/// The number of colours that are always visible.
pub const QUICK_COLORS: usize = 5;
pub const QUICK_FILLS: usize = 5;
/// Pen widths, in board pixels.
pub const WIDTHS: [(f32, &str); 3] = [(2.0, "Thin"), (4.0, "Medium"), (8.0, "Bold")];
/// How opaque an element can be, in percent.
pub const OPACITIES: [(u8, &str); 4] = [(25, "25 %"), (50, "50 %"), (75, "75 %"), (100, "Opaque")];
/// The colours assigned to people. White text is readable on all of them.
pub const PEOPLE: [Rgb; 12] = [
    [0x1b, 0x6e, 0xc2],
    [0xc9, 0x2a, 0x2a],
    [0x2b, 0x7a, 0x3e],
    [0x9c, 0x36, 0xb5],
    [0xb3, 0x5a, 0x00],
    [0x0b, 0x72, 0x85],
    [0xa6, 0x1e, 0x4d],
    [0x5f, 0x3d, 0xc4],
    [0x5c, 0x6e, 0x0c],
    [0x36, 0x4f, 0xc7],
    [0x7a, 0x4f, 0x2f],
    [0x08, 0x7f, 0x5b],
];

/// The opacity of strokes that somebody here has been unable to see for a while.
pub const PENDING_OPACITY: f32 = 0.6;
/// The opacity of strokes under the eraser.
pub const ERASING_OPACITY: f32 = 0.25;

impl Theme {
    pub fn tokens(self) -> &'static Tokens {
        match self {
            Self::Light => &LIGHT,
            Self::Dark => &DARK,
        }
    }

    pub fn other(self) -> Self {
        match self {
            Self::Light => Self::Dark,
            Self::Dark => Self::Light,
        }
    }

    /// Returns the colour of ink on this canvas. The dark theme turns dark ink light.
    pub fn ink(self, color: Rgb) -> Color {
        let color = Color::srgb_u8(color[0], color[1], color[2]);
        if self == Self::Light {
            return color;
        }
        let mut bright = Oklcha::from(color);
        bright.lightness =
            if bright.lightness < 0.6 { 1.0 - bright.lightness * 0.5 } else { bright.lightness.max(0.65) };
        Color::from(bright)
    }

    /// Returns the colour inside a shape. The dark theme turns light colours dark, so that ink stays readable on them.
    pub fn fill(self, color: Rgb) -> Color {
        let color = Color::srgb_u8(color[0], color[1], color[2]);
        if self == Self::Light {
            return color;
        }
        let mut dark = Oklcha::from(color);
        dark.lightness = 1.15 - dark.lightness * 0.9;
        dark.chroma *= 0.8;
        Color::from(dark)
    }

    /// Returns the colour of ink in egui's format.
    pub fn swatch(self, color: Rgb) -> Color32 {
        to_egui(self.ink(color))
    }

    /// Returns the colour inside a shape in egui's format.
    pub fn fill_swatch(self, color: Rgb) -> Color32 {
        to_egui(self.fill(color))
    }
}

pub fn to_egui(color: Color) -> Color32 {
    let [r, g, b, _] = color.to_srgba().to_u8_array();
    Color32::from_rgb(r, g, b)
}

impl From<WindowTheme> for Theme {
    fn from(theme: WindowTheme) -> Self {
        match theme {
            WindowTheme::Light => Self::Light,
            WindowTheme::Dark => Self::Dark,
        }
    }
}
