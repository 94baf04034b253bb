//! What people can choose about an element's appearance.

use super::{
    Bends, Rgb, STEPS_PER_PX,
    element::{Aspect, Property},
    stored,
};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};
use std::mem::discriminant;

/// The opacity of the highlighter in percent, and its width in board pixels.
const HIGHLIGHTER_OPACITY: u8 = 40;
const HIGHLIGHTER_WIDTH_PX: f32 = 20.0;

/// What people can choose about an element's appearance. Strokes use only the colour, the width and the opacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    pub color: Rgb,
    /// In grid steps.
    pub width: u16,
    /// The colour inside a shape.
    pub fill: Option<Rgb>,
    /// In percent. Larger values mean 100.
    pub opacity: u8,
    pub line: LineStyle,
    /// Whether the line looks drawn by hand.
    pub is_sketchy: bool,
    /// Whether a rectangle has sharp instead of round corners.
    pub has_sharp_corners: bool,
    /// The font size of the text inside a shape, in grid steps.
    pub text_size: u16,
    pub fill_style: FillStyle,
    /// The opacity of the fill alone, in percent.
    pub fill_opacity: u8,
    /// Without a choice, a text's lines begin at its edge, and a label's are centred.
    pub text_align: Option<Align>,
    /// Where a label lies in its shape.
    pub vertical_align: Align,
    /// Without one, a label has the colour of the line.
    pub label_color: Option<Rgb>,
    /// Without one, a sketchy element has handwriting.
    pub typeface: Option<Typeface>,
    /// Without a choice, an arrow has the heads and bends of its [route](super::Route).
    pub start_head: Option<Head>,
    pub end_head: Option<Head>,
    pub bends: Option<Bends>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LineStyle {
    #[default]
    Solid,
    Dashed,
    Dotted,
}

/// How the inside of a shape is coloured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FillStyle {
    Solid,
    Hachure,
    CrossHatch,
    Zigzag,
}

/// Left, centre and right, or top, middle and bottom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Align {
    Start,
    Middle,
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Typeface {
    /// The first three are the fonts of stored boards. The others are Excalidraw's, and break lines as it does.
    Hand,
    Sans,
    Mono,
    /// Excalifont in an element that looks drawn by hand, and otherwise Nunito.
    Matching,
    Excalifont,
    Nunito,
    Cascadia,
    Virgil,
    Helvetica,
    ComicShanns,
    LilitaOne,
}

impl Typeface {
    /// Returns which of the first three this resembles: handwriting, plain letters or a fixed width.
    pub fn kind(self) -> Self {
        match self {
            Self::Hand | Self::Excalifont | Self::Virgil => Self::Hand,
            Self::Mono | Self::Cascadia | Self::ComicShanns => Self::Mono,
            Self::Sans | Self::Matching | Self::Nunito | Self::Helvetica | Self::LilitaOne => Self::Sans,
        }
    }

    pub fn is_excalidraws(self) -> bool {
        self != self.kind()
    }

    /// Returns how many times as many vertices its letters take as [`Content::cost`](super::Content::cost) says.
    pub fn cost_factor(self) -> u64 {
        1 + u64::from(self.is_excalidraws())
    }
}

/// What an arrow has at one end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Head {
    None,
    Arrow,
    Triangle,
    HollowTriangle,
    Dot,
    Circle,
    Bar,
    Diamond,
    HollowDiamond,
    /// This and the next two are the crow's feet of database diagrams.
    One,
    Many,
    OneOrMany,
}

impl Look {
    pub fn highlighter(color: Rgb) -> Self {
        Self { opacity: HIGHLIGHTER_OPACITY, ..Self::plain(color, super::steps(HIGHLIGHTER_WIDTH_PX)) }
    }

    /// The look of a picture, of which only the opacity matters.
    pub const PICTURE: Self = Self::plain([0; 3], 1);
    pub const PARTS: usize = 17;

    /// Returns the look of a solid, opaque line.
    pub const fn plain(color: Rgb, width: u16) -> Self {
        let text_size = 20 * STEPS_PER_PX as u16;
        Self {
            color,
            width,
            fill: None,
            opacity: 100,
            line: LineStyle::Solid,
            is_sketchy: false,
            has_sharp_corners: false,
            text_size,
            fill_style: FillStyle::Solid,
            fill_opacity: 100,
            text_align: None,
            vertical_align: Align::Middle,
            label_color: None,
            typeface: None,
            start_head: None,
            end_head: None,
            bends: None,
        }
    }

    /// Returns the parts that people change and undo separately.
    pub fn parts(self) -> [LookChange; Self::PARTS] {
        [
            LookChange::Color(self.color),
            LookChange::Width(self.width),
            LookChange::Fill(self.fill),
            LookChange::Opacity(self.opacity),
            LookChange::Line(self.line),
            LookChange::Sketchy(self.is_sketchy),
            LookChange::SharpCorners(self.has_sharp_corners),
            LookChange::TextSize(self.text_size),
            LookChange::FillStyle(self.fill_style),
            LookChange::FillOpacity(self.fill_opacity),
            LookChange::TextAlign(self.text_align),
            LookChange::VerticalAlign(self.vertical_align),
            LookChange::LabelColor(self.label_color),
            LookChange::Typeface(self.typeface),
            LookChange::StartHead(self.start_head),
            LookChange::EndHead(self.end_head),
            LookChange::Bends(self.bends),
        ]
    }

    /// Returns the typeface of the letters, even if nobody has chosen one.
    pub fn shown_typeface(&self) -> Typeface {
        match (self.typeface, self.is_sketchy) {
            (None, true) => Typeface::Hand,
            (None, false) => Typeface::Sans,
            (Some(Typeface::Matching), true) => Typeface::Excalifont,
            (Some(Typeface::Matching), false) => Typeface::Nunito,
            (Some(chosen), _) => chosen,
        }
    }

    /// Returns the width of the line in board pixels.
    pub fn width_px(&self) -> f32 {
        f32::from(self.width) / STEPS_PER_PX
    }

    /// Returns the size of the font in board pixels.
    pub fn text_px(&self) -> f32 {
        f32::from(self.text_size) / STEPS_PER_PX
    }

    /// Returns the opacity as a share of one.
    pub fn opacity(&self) -> f32 {
        f32::from(self.opacity.min(100)) / 100.0
    }
}

/// A change of one part of a [`Look`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LookChange {
    Color(Rgb),
    Width(u16),
    Fill(Option<Rgb>),
    Opacity(u8),
    Line(LineStyle),
    Sketchy(bool),
    SharpCorners(bool),
    TextSize(u16),
    FillStyle(FillStyle),
    FillOpacity(u8),
    TextAlign(Option<Align>),
    VerticalAlign(Align),
    LabelColor(Option<Rgb>),
    Typeface(Option<Typeface>),
    StartHead(Option<Head>),
    EndHead(Option<Head>),
    Bends(Option<Bends>),
}

impl LookChange {
    /// Returns which of the [`Look::parts`] this changes.
    pub fn part(self) -> usize {
        let is_same = |part: &Self| discriminant(part) == discriminant(&self);
        Look::PICTURE.parts().iter().position(is_same).expect("a look has all parts")
    }

    pub fn apply(self, look: Look) -> Look {
        match self {
            Self::Color(color) => Look { color, ..look },
            Self::Width(width) => Look { width, ..look },
            Self::Fill(fill) => Look { fill, ..look },
            Self::Opacity(opacity) => Look { opacity, ..look },
            Self::Line(line) => Look { line, ..look },
            Self::Sketchy(is_sketchy) => Look { is_sketchy, ..look },
            Self::SharpCorners(has_sharp_corners) => Look { has_sharp_corners, ..look },
            Self::TextSize(text_size) => Look { text_size, ..look },
            Self::FillStyle(fill_style) => Look { fill_style, ..look },
            Self::FillOpacity(fill_opacity) => Look { fill_opacity, ..look },
            Self::TextAlign(text_align) => Look { text_align, ..look },
            Self::VerticalAlign(vertical_align) => Look { vertical_align, ..look },
            Self::LabelColor(label_color) => Look { label_color, ..look },
            Self::Typeface(typeface) => Look { typeface, ..look },
            Self::StartHead(start_head) => Look { start_head, ..look },
            Self::EndHead(end_head) => Look { end_head, ..look },
            Self::Bends(bends) => Look { bends, ..look },
        }
    }
}

/// An element's look, and which commands last changed it. Opaque strokes have this once somebody changes it.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(version = 2, migrate = stored::style)]
pub struct Style {
    pub look: Look,
    /// The writer of each [part](Look::parts), or zero if nobody has changed it.
    pub writers: [LogIndex; Look::PARTS],
}

impl Style {
    pub fn new(look: Look) -> Self {
        Self { look, writers: Default::default() }
    }

    /// Returns the look or a part of it, and the command that last changed that.
    pub fn property(&self, aspect: Aspect) -> Option<(Property, LogIndex)> {
        Some(match aspect {
            Aspect::LookPart(part) => (Property::LookPart(*self.look.parts().get(part)?), self.writers[part]),
            _ => (Property::Look(self.look.into()), self.writers.into_iter().max()?),
        })
    }

    /// Returns the style after a command has changed a property.
    pub fn with(mut self, property: &Property, writer: LogIndex) -> Self {
        match *property {
            Property::Look(look) => self = look.style([writer; stored::LOOK_PARTS]),
            Property::LookPart(change) => (self.look, self.writers[change.part()]) = (change.apply(self.look), writer),
            _ => {}
        }
        self
    }
}
