//! Finds what looks different on the board than in Excalidraw, so that people aren't left to discover it.

use super::style::{HEADS, color};
use crate::{
    board::{Drawn, GROUPS_MAX, Kind, Look, ShapeKind, TEXT_BYTES_MAX},
    drawing::letters::Font,
    formats::{colors::css_color, counted, json::Object},
};

/// Something that the board can't show. It is saved again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Difference {
    UnknownKind,
    EmbeddedPage,
    AbsentPicture,
    PictureInSvg,
    LongText,
    Letters,
    IntricateLine,
    Arrowhead,
    Color,
    DeepGroups,
}

/// Something that won't be saved as it came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Loss {
    /// The element is damaged, too large, or off the board.
    Element,
    Picture,
    Data,
    Precision,
    Conversion,
}

impl Loss {
    /// Returns whether a saved file would lack something that people miss.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn is_gap(self) -> bool {
        matches!(self, Self::Element | Self::Picture | Self::Data)
    }

    /// Returns a sentence about this many elements.
    pub fn sentence(self, elements: usize) -> String {
        let elements = counted(elements);
        match self {
            Self::Element => format!("{elements} had to be left out: damaged, too large, or beyond the board's edge."),
            Self::Picture => format!("The picture of {elements} is damaged, or not in PNG, JPEG, WebP, GIF or SVG."),
            Self::Data => format!("Some data of {elements} is too large to keep."),
            Self::Precision => format!("To save space, the points of {elements} are rounded to an eighth of a pixel."),
            Self::Conversion => format!("The picture of {elements} is converted, scaled down, or loses its metadata."),
        }
    }
}

impl Difference {
    /// Completes the sentence "The board can't show…".
    pub fn name(self) -> String {
        match self {
            Self::UnknownKind => "unknown kinds of elements",
            Self::EmbeddedPage => "embedded pages",
            Self::AbsentPicture => "pictures that the file doesn't contain",
            Self::PictureInSvg => "photos or HTML inside SVG pictures",
            Self::LongText => return format!("more than {TEXT_BYTES_MAX} bytes of a text"),
            Self::Letters => "some letters",
            Self::IntricateLine => "the style of very intricate lines",
            Self::Arrowhead => "some arrowheads",
            Self::Color => "some colours",

            Self::DeepGroups => return format!("more than {GROUPS_MAX} levels of groups"),
        }
        .to_owned()
    }

    pub fn of_text(text: &str, look: &Look) -> impl Iterator<Item = Self> + use<> {
        found([
            (Self::LongText, text.trim_end().len() + 3 * text.matches('\t').count() > TEXT_BYTES_MAX),
            (Self::Letters, !text.is_ascii() && Font::of(look).first_missing(text).is_some()),
        ])
    }

    /// Compares an element with what the board has made of it.
    pub(super) fn of_element(element: &Object, drawn: &Drawn) -> impl Iterator<Item = Self> + use<> {
        let kind = element.text("type").unwrap_or_default();
        let is_page = matches!(&*kind, "embeddable" | "iframe");
        let is_known = is_page || matches!(&*kind, "rectangle" | "text" | "image");
        let is_strange = |end: &&str| element.present(end).is_some() && HEADS.read(element, end).is_none();
        let is_unreadable =
            |name: &&str| element.text(name).is_some_and(|it| !it.is_empty() && css_color(&it).is_none());
        // The board has no opacity for a line alone.
        let is_pale = drawn.look.fill.is_some() && color(element, "strokeColor").is_some_and(|(_, share)| share < 100);
        let text = element.text("text").or_else(|| element.text("name")).unwrap_or_default();
        found([
            (Self::UnknownKind, drawn.kind == Kind::Shape(ShapeKind::Rectangle) && !is_known),
            (Self::EmbeddedPage, is_page),
            (Self::IntricateLine, drawn.kind == Kind::Stroke && kind != "freedraw"),
            (Self::Arrowhead, kind == "arrow" && ["startArrowhead", "endArrowhead"].iter().any(is_strange)),
            (Self::Color, is_pale || ["strokeColor", "backgroundColor"].iter().any(is_unreadable)),
        ])
        .chain(Self::of_text(&text, &drawn.look))
    }
}

fn found<const N: usize>(checks: [(Difference, bool); N]) -> impl Iterator<Item = Difference> {
    checks.into_iter().filter_map(|(difference, applies)| applies.then_some(difference))
}
